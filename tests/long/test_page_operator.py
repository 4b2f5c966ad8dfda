"""What an operator does on the page, in a browser and on three nodes with Redis clients."""

import unittest

import pages
import test_redis


class OperatorPageTest(test_redis.RedisTest):
    @classmethod
    def setUpClass(cls) -> None:
        pages.browser()  # skips the test before the nodes start
        super().setUpClass()

    def test_cluster_reports(self) -> None:
        assert self.cluster is not None
        self.addCleanup(self.cluster.start)  # the script kills a node
        pages.run_script("operator.mjs", self.cluster)

    def test_values(self) -> None:
        assert self.cluster is not None
        pages.run_script("values.mjs", self.cluster)


if __name__ == "__main__":
    unittest.main()
