"""A write and a failure cost no more in a simulated cluster of 64 nodes than in one of three."""

import json
import os
import subprocess
import unittest

BUILD = os.environ.get("BRUSIO_MUTANTS_DIR") or os.environ.get("BRUSIO_BUILD_DIR") or "build"


def simulate(nodes: int) -> dict[str, float]:
    command = [os.path.join(BUILD, "brusio-sim"), "shards", "--nodes", str(nodes)]
    result: dict[str, float] = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    return result


class ShardCost(unittest.TestCase):
    def test_sixty_four_nodes(self) -> None:
        small, large = simulate(3), simulate(64)
        self.assertEqual(large["shards"], 64)
        self.assertLessEqual(large["packets"], 1.5 * small["packets"])
        self.assertLessEqual(large["fsyncs"], 1.5 * small["fsyncs"])
        self.assertLessEqual(large["maps"], 5)
        self.assertEqual(large["paused_shards"], 3)


if __name__ == "__main__":
    unittest.main()
