"""Hundreds of clients share a channel, keys or a consumer group. bench/many_clients.py tries thousands."""

import pathlib
import socket
import unittest
from collections.abc import Callable

import bursts
import cluster
import ports
from bursts import exchange, pack

CLIENTS = 900


class ManyClients(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes = bursts.Nodes(1, "--request-memory", "144MiB", "--durability", "interval",
                                  redis_ports=ports.free(1))
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        self.writer, *self.links = (self.enterContext(self.nodes.connect(1)) for _ in range(CLIENTS + 1))
        self.everyone(pack("HELLO", 3))

    def everyone(self, request: bytes) -> None:
        for link in self.links:
            exchange(link, request)

    def cost(self, work: Callable[[], object]) -> int:
        path = pathlib.Path(f"/proc/{self.nodes.pid(1)}/schedstat")
        before = int(path.read_bytes().split()[0])
        work()
        return int(path.read_bytes().split()[0]) - before

    def page_reads_per_request(self, work: Callable[[], object]) -> float:
        """The node repeats a blocked request about once a second, so the total would grow on a slow machine."""
        before = self.nodes.client(1).metrics()
        work()
        added = {name: value - before.get(name, 0) for name, value in self.nodes.client(1).metrics().items()}
        reads = added["brusio_cache_hits_total"] + added["brusio_cache_misses_total"]
        return float(reads / added['brusio_requests_total{kind="run",outcome="ok"}'])

    def expect(self, link: socket.socket, expected: bytes) -> None:
        with link.makefile("rb") as stream:
            self.assertTrue(stream.read(len(expected)) == expected)

    def test_subscribers_share_a_message(self) -> None:
        text = bursts.VALUE[:200_000]
        self.everyone(pack("SUBSCRIBE", "news"))
        exchange(self.writer, pack("PUBLISH", "news", text))
        for link in self.links:
            link.sendall(pack("PING"))
            self.expect(link, b">" + pack("message", "news", text)[1:] + b"+PONG\r\n")

    def test_invalidating_shared_keys_costs_less_than_reading_them(self) -> None:
        def flush() -> None:
            exchange(self.writer, pack("FLUSHDB"))
            self.expect(self.links[0], b">2\r\n$10\r\ninvalidate\r\n_\r\n")
        keys = range(100)
        fill = pack("MSET", *(word for key in keys for word in (key, 1)))
        exchange(self.writer, fill)
        reads = self.cost(lambda: self.everyone(pack("MGET", *keys)))
        self.everyone(pack("CLIENT", "TRACKING", "ON"))
        costs = []  # a busy machine can inflate any one of them
        for _ in range(3):
            self.everyone(pack("MGET", *keys))
            costs.append(self.cost(flush))
            exchange(self.writer, fill)
        self.assertLess(min(costs), reads * 2 // 3)

    def test_an_entry_wakes_one_consumer_of_each_group(self) -> None:
        def block(consumers: range) -> None:
            for name in consumers:
                self.links[name].sendall(pack("XREADGROUP", "GROUP", name % 2, name, "BLOCK", 0, "COUNT", 1,
                                              "STREAMS", "jobs", ">"))

        def consume_in_turn() -> None:
            for first in range(0, CLIENTS, 2):
                block(range(first, first + 2))
                exchange(self.writer, pack("XADD", "jobs", "*", "job", 1))

        def consume_together() -> None:
            block(range(CLIENTS))
            cluster.wait_for("all consumers wait", lambda: b"blocked_clients:%d\r" % CLIENTS
                             in exchange(self.writer, pack("INFO", "clients"))[0])
            for _ in range(CLIENTS // 2):
                exchange(self.writer, pack("XADD", "jobs", "*", "job", 1))
        for group in 0, 1:
            exchange(self.writer, pack("XGROUP", "CREATE", "jobs", group, "$", "MKSTREAM"))
        reads = []  # every consumer that wakes reads pages of the stream
        for consume in consume_in_turn, consume_together:
            reads.append(self.page_reads_per_request(consume))
            for link in self.links:
                self.assertIn(b"\r\njob\r\n", link.recv(1000))
        self.assertLess(reads[1], 2 * reads[0])


if __name__ == "__main__":
    unittest.main()
