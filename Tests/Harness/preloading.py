"""Libraries that tests load into the programs, to watch them or to make their system calls fail."""

import os
import subprocess

from Harness.cluster import ROOT

OUT = ROOT / ".build" / "preloaded"
FLAGS = ["-std=c11", "-O2", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC"]


def library(*sources, linked=()):
    """The path of the library made of these C files and headers, which is built unless it is newer than they are."""
    path = OUT / f"{sources[0].stem}.so"
    if not path.exists() or any(source.stat().st_mtime > path.stat().st_mtime for source in sources):
        OUT.mkdir(parents=True, exist_ok=True)
        # Another process of the test run may be loading it.
        draft = path.with_suffix(f".{os.getpid()}")
        files = [source for source in sources if source.suffix == ".c"]
        subprocess.run(["gcc", *FLAGS, "-o", draft, *files, *(f"-l{name}" for name in linked)], check=True)
        draft.replace(path)
    return str(path)
