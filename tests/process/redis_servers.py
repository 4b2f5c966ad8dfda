"""Real Redis servers for tests."""

import dataclasses
import shutil
import subprocess
import unittest

import cluster
import ports


@dataclasses.dataclass
class Server:
    port: int
    process: subprocess.Popen[bytes]


def start(test: unittest.TestCase, directory: str, *options: str, port_option: str = "--port") -> Server:
    """Runs a server on a free port until the test ends, or skips the test."""
    # One binary acts according to the name that it is run as. Debian's redis-tools has it under the second name.
    program = shutil.which("redis-server") or shutil.which("redis-check-rdb")
    if program is None:
        test.skipTest("Redis is not installed: run tools/install-deps test")
    port = ports.free(1)[0]
    process = subprocess.Popen(["redis-server", "--port", "0", port_option, str(port), "--bind", "127.0.0.1",
                                "--save", "", "--dir", directory, "--repl-diskless-sync-delay", "0", *options],
                               executable=program, stdout=subprocess.DEVNULL)
    test.addCleanup(process.wait)
    test.addCleanup(process.kill)
    cluster.wait_for("redis-server listens", lambda: not ports.is_free(port))
    return Server(port, process)
