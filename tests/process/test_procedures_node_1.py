"""Follows each recovery procedure with node 1 as the victim or the survivor."""

import unittest

import cluster
import procedures


class Procedures(cluster.ClusterTest):
    pass


procedures.add_tests(Procedures, 1)

if __name__ == "__main__":
    unittest.main()
