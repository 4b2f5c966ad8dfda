"""Small file systems in memory, for tests that fill a disk."""

import errno
import os
import subprocess
import unittest


def mount(test: unittest.TestCase, path: str, size_bytes: int) -> None:
    """Mounts a file system at `path` until the test ends, or skips the test."""
    os.makedirs(path, exist_ok=True)
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_bytes}", "none", path], check=False,
                             capture_output=True)
    if mounted.returncode != 0:
        test.skipTest("mounting needs root")
    test.addCleanup(lambda: subprocess.run(["umount", "--lazy", path], check=True))


def grow(path: str) -> bool:
    """Appends up to 1 MiB to the file. Returns False if its file system is full."""
    with open(path, "ab", buffering=0) as stream:
        try:
            stream.write(bytes(1 << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
            return False
    return True


def fill_together(*directories: str) -> list[str]:
    """Like `fill`, but fills the file systems at the same rate."""
    growing = paths = [os.path.join(directory, "filler") for directory in directories]
    while growing:
        growing = [path for path in growing if grow(path)]
    return paths


def fill(directory: str) -> str:
    """Takes all free space of the directory's file system, as another program might. Returns the file that has it."""
    return fill_together(directory)[0]
