"""Mixes bursts by seeds that no earlier run has tried. Set BRUSIO_SEED to repeat a printed seed."""

import os
import secrets
import unittest

import bursts


def seed():
    return int(os.environ.get("BRUSIO_SEED", secrets.randbelow(1 << 32)))


class Bursts(bursts.BurstTest):
    def test_256_mib(self):
        self.run_seed(seed(), 256)

    def test_256_mib_with_seven_bursts_at_once(self):
        self.run_seed(seed(), 256, together=7)

    def test_1_gib(self):
        self.run_seed(seed(), 1024)


if __name__ == "__main__":
    unittest.main()
