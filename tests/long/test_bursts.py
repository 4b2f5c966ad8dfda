"""Three nodes with 256 MiB each survive a mix of bursts. tests/release tries all bursts, fresh seeds and 1 GiB."""

import re
import unittest

import bursts
import cluster
import ports

STRING_MIB = 90


class Bursts(bursts.BurstTest):
    def test_small_nodes(self):
        self.run_seed(3, 256, together=7, groups=1)


def used_bytes(nodes):
    return float(re.search(rb"(?m)^brusio_store_used_bytes\S* (\S+)", nodes.client(1).ask("GET", "/metrics").body)[1])


class Replay(unittest.TestCase):
    def test_a_large_write_is_in_memory_only_once(self):
        nodes = bursts.Nodes(1, "--memory", "64MiB", "--request-memory", "144MiB", redis_ports=ports.free(1),
                             lease_ms=cluster.DEFAULT_LEASE_MS)
        self.addCleanup(nodes.end)
        nodes.programs = {1: bursts.PROGRAM}
        nodes.start()
        length = STRING_MIB << 20

        def within_limit(condition):
            self.assertLess(bursts.private_mib(nodes.pid(1)), STRING_MIB * 7 // 4)
            return condition
        with nodes.connect(1) as link:
            link.sendall(bursts.pack("SETBIT", "bits", 8 * length - 1, 1) + bursts.pack("BITOP", "NOT", "not", "bits"))
            # The flush starts after the WAL is synced, and the kill then interrupts it.
            cluster.wait_for("the flush has begun", lambda: within_limit(used_bytes(nodes) > 4 << 20))
            nodes.kill(1)
        nodes.spawn(1)
        cluster.wait_for("the node serves again", lambda: within_limit(nodes.serves(1)))
        with nodes.connect(1) as link:
            self.assertRegex(bursts.exchange(link, bursts.pack("STRLEN", "not"))[0], b"^:%d\r" % length)


if __name__ == "__main__":
    unittest.main()
