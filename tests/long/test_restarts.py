"""Cursors stay short and valid while a roaming peer is killed again and again."""

import shutil
import unittest

import test_first_wins
from test_first_wins import OFFICE, VAN

RUNS = 70
SNAPSHOT_RUN = 20
CURSOR_CHARACTERS_MAX = 850  # a list of all origins would take over 1,000


class Restarts(test_first_wins.Case):
    def follow(self, cursor: str, keys: set[str]) -> str:
        """Reads the changes in small pages from alternating nodes."""
        node = VAN
        while True:
            page = self.changes(node, cursor, "limit=7&outcomes=false")
            self.assertEqual(page["reset"], cursor == "")
            keys.update(change["key"] for change in page["changes"])
            cursor, node = page["cursor"], OFFICE + VAN - node
            self.assertLess(len(cursor), CURSOR_CHARACTERS_MAX)
            if not page["more"]:
                return cursor

    def test_mirrors_get_all_writes_also_of_a_restored_directory(self) -> None:
        self.open_shop(first_wins=True)
        directory, snapshot = self.nodes.path(f"node-{VAN}"), self.nodes.path("snapshot")
        keys: set[str] = set()
        oldest = cursor = self.follow("", keys)
        for run in range(RUNS):
            self.nodes.kill(VAN)
            if run == SNAPSHOT_RUN:
                shutil.copytree(directory, snapshot)
            elif run == RUNS - 2:
                shutil.rmtree(directory)
                shutil.move(snapshot, directory)
            self.nodes.restart(VAN)
            self.write(VAN, f"seat-{run}", "Anna")
            if run % 4 == 3 or run == RUNS - 1:
                self.settle()
                cursor = self.follow(cursor, keys)
        self.assertEqual(keys, {f"seat-{run}" for run in range(RUNS)})
        self.nodes.kill(OFFICE)
        self.nodes.restart(OFFICE)
        for start, expected in (("", keys), (oldest, keys), (cursor, set())):
            found: set[str] = set()
            self.follow(start, found)
            self.assertEqual(found, expected)


if __name__ == "__main__":
    unittest.main()
