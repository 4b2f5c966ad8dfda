"""What tests/process/ports.py promises to the tests that start servers."""

import os
import socket
import tempfile
import unittest
import unittest.mock

import ports


class Ports(unittest.TestCase):
    def setUp(self):
        """Uses a private counter, because the suites that run meanwhile rely on the shared one not to wrap around."""
        self.own_port = ports.free(1)[0]  # only the shared counter keeps a port from those suites
        scratch = tempfile.TemporaryDirectory(prefix="brusio-ports-")
        self.addCleanup(scratch.cleanup)
        turn = unittest.mock.patch.object(ports, "TURN", os.path.join(scratch.name, "turn"))
        turn.start()
        self.addCleanup(turn.stop)

    def test_none_is_one_that_connections_begin_at(self):
        with open("/proc/sys/net/ipv4/ip_local_port_range", encoding="ascii") as stream:
            least = int(stream.read().split()[0])
        self.assertLess(ports.MOST, least)
        self.assertTrue(all(ports.LEAST <= port <= ports.MOST for port in ports.free(8)))

    def test_what_was_given_is_not_given_again_soon(self):
        given = [port for _ in range(100) for port in ports.free(3)]
        self.assertEqual(len(set(given)), len(given))

    def test_a_port_that_is_listened_on_is_not_given(self):
        with unittest.mock.patch.multiple(ports, LEAST=self.own_port, MOST=self.own_port):
            with socket.create_server(("127.0.0.1", self.own_port)):
                self.assertRaisesRegex(AssertionError, "no 1 ports", ports.free, 1)
            self.assertEqual(ports.free(1), [self.own_port])

    def test_the_allocator_skips_a_busy_port_and_uses_most_of_its_range(self):
        with unittest.mock.patch.object(ports, "is_free", lambda port: port != self.own_port):
            given = {port for _ in range(ports.MOST - ports.LEAST) for port in ports.free(1)}
        self.assertNotIn(self.own_port, given)
        self.assertGreater(len(given), (ports.MOST - ports.LEAST) // 2)


if __name__ == "__main__":
    unittest.main()
