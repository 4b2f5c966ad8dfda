"""Three nodes with 256 MiB each survive a mix of bursts. tests/release tries all bursts, fresh seeds and 1 GiB."""

import unittest

import bursts


class Bursts(bursts.BurstTest):
    def test_small_nodes(self):
        self.run_seed(3, 256, together=7, groups=1)


if __name__ == "__main__":
    unittest.main()
