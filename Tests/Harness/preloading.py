"""The tests' own C: mostly libraries that they load into the programs, to watch them or to make their system calls fail."""

import os
import subprocess

from Harness.cluster import ROOT

OUT = ROOT / ".build" / "preloaded"
FLAGS = ["-std=c11", "-O2", "-Wall", "-Wextra", "-Werror"]


def library(*sources, linked=()):
    """The path of the library made of these C files and headers."""
    return built(OUT / f"{sources[0].stem}.so", sources, linked, "-shared", "-fPIC")


def program(*sources, linked=()):
    """The path of the program made of these C files and headers."""
    return built(OUT / sources[0].stem, sources, linked)


def built(path, sources, linked, *flags):
    """Builds `path`, unless it is newer than its sources."""
    if not path.exists() or any(source.stat().st_mtime > path.stat().st_mtime for source in sources):
        OUT.mkdir(parents=True, exist_ok=True)
        # Another process of the test run may be loading it.
        draft = path.with_suffix(f".{os.getpid()}")
        files = [source for source in sources if source.suffix == ".c"]
        subprocess.run(["gcc", *FLAGS, *flags, "-o", draft, *files, *(f"-l{name}" for name in linked)], check=True)
        draft.replace(path)
    return str(path)
