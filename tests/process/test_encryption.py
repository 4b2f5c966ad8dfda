"""The traffic between two nodes is encrypted, unless one of them has --plain-peers."""

from __future__ import annotations

import os
import socket
import struct
import threading
import unittest

import cluster
import daemons

ALL_PROTOCOLS = 3
ETHERNET_BYTES = 14
HEARD_BYTES_LEAST = 20000
SECRET = b"a value that nobody else may read"


class Listener:
    """Keeps what passes over the loopback interface to and from some ports, as long as it is needed."""

    def __init__(self, ports: set[int]) -> None:
        self.ports = ports
        self.seen = bytearray()
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
        self.socket.bind(("lo", 0))
        self.socket.settimeout(0.1)
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self.listen)
        self.thread.start()

    def listen(self) -> None:
        while not self.ends.is_set():
            try:
                packet = self.socket.recv(1 << 17)
            except TimeoutError:
                continue
            head = ETHERNET_BYTES + 4 * (packet[ETHERNET_BYTES] & 15)
            if self.ports & set(struct.unpack_from(">HH", packet, head)):
                self.seen += packet[head:]

    def end(self) -> None:
        self.ends.set()
        self.thread.join()
        self.socket.close()


class Encryption(unittest.TestCase):
    def write_and_read(self, nodes: daemons.Daemons) -> None:
        self.assertEqual(nodes.client(1).put("key", SECRET).status, 201)
        self.assertEqual(nodes.client(2).get("key").body, SECRET)

    def overheard(self, *options: str) -> bytearray:
        """What a value's way from one node to another shows."""
        nodes = daemons.Daemons(2, *options)
        self.addCleanup(nodes.end)
        nodes.start()
        listener = Listener({nodes.peer_port(1), nodes.peer_port(2)})
        self.addCleanup(listener.end)
        self.write_and_read(nodes)

        # The capture drops packets while other tests fill the loopback interface, so the write is repeated.
        def has_heard_enough() -> bool:
            nodes.client(1).put("key", SECRET)
            return SECRET in listener.seen or (not options and len(listener.seen) > HEARD_BYTES_LEAST)

        cluster.wait_for("the writes were heard", has_heard_enough)
        nodes.stop()
        return listener.seen

    @unittest.skipUnless(os.geteuid() == 0, "only root may listen to what others send")
    def test_a_listener_learns_no_value(self) -> None:
        self.assertNotIn(SECRET, self.overheard())
        self.assertIn(SECRET, self.overheard("--plain-peers"))

    def test_both_kinds_work_together(self) -> None:
        nodes = daemons.Daemons(3)
        self.addCleanup(nodes.end)
        for node, options in ((1, ("--plain-peers",)), (2, ()), (3, ())):
            nodes.options = options
            nodes.spawn(node)
            nodes.await_serving(node)
        self.write_and_read(nodes)


if __name__ == "__main__":
    unittest.main()
