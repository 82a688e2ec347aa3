"""Event loops run until the process ends, so what they use must last as long."""

import os
import subprocess

# Preloaded, this runs after all exit handlers, and does what a loop may do at that moment.
LATE_CONNECTION = """
#include <openssl/ssl.h>
#include <unistd.h>
__attribute__((destructor)) static void connect_late(void) { if (!SSL_CTX_new(TLS_client_method())) _exit(9); }
"""


def test_openssl_still_works_while_a_command_exits(cluster, tmp_path):
    """Its exit handler used to free locks that a loop then took, which crashed one command in thousands."""
    library = tmp_path / "late.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-", "-o", library, "-lssl"], input=LATE_CONNECTION, text=True, check=True)
    environment = {**os.environ, **cluster.settings, "LD_PRELOAD": str(library)}
    done = subprocess.run([cluster.binaries / "newswire", "topics", "list"], env=environment, capture_output=True, timeout=60)
    assert done.returncode == 0, done.stderr
