"""The page writes what its user saw and meant while other clients write too, in a browser and on three nodes."""

import unittest

import pages
import test_redis


class WritesPageTest(test_redis.RedisTest):
    @classmethod
    def setUpClass(cls) -> None:
        pages.browser()  # skips the test before the nodes start
        super().setUpClass()

    def run_script(self, script: str) -> None:
        assert self.cluster is not None
        pages.run_script(script, self.cluster)

    def test_keys(self) -> None:
        self.run_script("key_writes.mjs")

    def test_notes(self) -> None:
        self.run_script("note_writes.mjs")

    def test_random_edits(self) -> None:
        self.run_script("random_edits.mjs")


if __name__ == "__main__":
    unittest.main()
