"""Runs make in this checkout."""

import fcntl
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD_SECONDS = 1800


def make(*arguments: str) -> None:
    """Suites take turns, because `make install` and `make deb` configure the same build directory differently."""
    with open(ROOT / "Makefile", "rb") as makefile:
        fcntl.flock(makefile, fcntl.LOCK_EX)
        subprocess.run(["make", *arguments], cwd=ROOT, check=True, stdout=subprocess.DEVNULL, timeout=BUILD_SECONDS)
