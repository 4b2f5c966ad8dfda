#!/usr/bin/python3
"""Checks that the CPU time grows linearly with the number of clients that share a channel, a key or a node.

usage: [BRUSIO_BUILD_DIR=build/release] bench/many_clients.py [--clients 10000] [--node 1] [SCENARIO...]

Runs each scenario on three nodes, with a tenth of the clients and with all of them. Node 1 is the primary. Prints the
CPU time of all event loops, and exits with status 1 if it grows more than 15 times or if a node is marked as down.
"""

import argparse
import contextlib
import os
import pathlib
import re
import resource
import socket
import sys
from collections.abc import Callable

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "process"))

import cluster  # noqa: E402
import daemons  # noqa: E402
import ports  # noqa: E402
from bursts import pack  # noqa: E402

GROWTH_MAX = 15
CLIENTS_PER_HTTP_WATCH = 20  # a node serves 10,000 Redis clients, but only 512 event streams
SPARE_CONNECTIONS = 10
KEYS = [f"key:{number}" for number in range(20)]
END = b"end-of-test"


def await_end(link: socket.socket, end: bytes = END) -> bytes:
    received = b""
    while end not in received:
        piece = link.recv(64 << 10)
        if not piece or re.search(rb"^-[A-Z]", piece, re.MULTILINE):
            raise ConnectionError(piece[:200] or "the node closed the connection")
        received += piece
    return received


def call(link: socket.socket, request: bytes) -> bytes:
    link.sendall(request + pack("ECHO", END))
    return await_end(link)


class Crowd(contextlib.ExitStack):
    """The clients of one scenario at one node, and a writer at the same node."""

    def __init__(self, nodes: daemons.Daemons, node: int, count: int) -> None:
        super().__init__()
        self.nodes, self.node, self.count = nodes, node, count
        self.links: list[socket.socket] = []
        self.writer = self.log_in()

    def open(self, port: int) -> socket.socket:
        return self.enter_context(socket.create_connection(("127.0.0.1", port), cluster.ANSWER_SECONDS))

    def log_in(self, request: bytes = b"") -> socket.socket:
        link = self.open(self.nodes.redis_ports[self.node - 1])
        call(link, pack("HELLO", 3, "AUTH", "default", self.nodes.token) + request)
        return link

    def connect(self, request: bytes = b"") -> None:
        self.links = [self.log_in(request) for _ in range(self.count)]

    def await_count(self, field: bytes, count: int) -> None:
        line = b"%s:%d\r" % (field, count)
        cluster.wait_for(line.decode(), lambda: line in call(self.writer, pack("INFO", "clients")))

    def block(self, request: Callable[[int], bytes]) -> None:
        self.connect()
        for number, link in enumerate(self.links):
            link.sendall(request(number))
        self.await_count(b"blocked_clients", self.count)

    def await_all(self, end: bytes = END) -> None:
        for link in self.links:
            await_end(link, end)

    def serve_each(self, request: bytes) -> None:
        for _ in range(self.count // 10):
            call(self.writer, request * 10)
        self.await_all()

    def disconnect(self) -> None:
        for link in self.links:
            link.close()
        self.await_count(b"connected_clients", 1)


def broadcast(crowd: Crowd, *subscription: str) -> None:
    crowd.connect(pack(*subscription))
    call(crowd.writer, pack("PUBLISH", "news", bytes(30_000) + END))
    crowd.await_all()


def tracked_keys(crowd: Crowd, *options: str) -> None:
    crowd.connect(pack("CLIENT", "TRACKING", "ON", *options) + pack("MGET", *KEYS))
    for request in pack("SET", KEYS[0], 1), pack("FLUSHDB"):
        call(crowd.writer, request)
        crowd.await_all(b"invalidate")


def redirections(crowd: Crowd) -> None:
    crowd.connect()
    for link, receiver in zip(crowd.links, reversed(crowd.links)):
        identity = call(receiver, pack("CLIENT", "ID")).split()[0][1:]
        call(link, pack("CLIENT", "TRACKING", "ON", "REDIRECT", identity))


def watched_key(crowd: Crowd) -> None:
    crowd.connect(pack("WATCH", "watched"))
    for link in crowd.links:
        link.sendall(pack("MULTI") + pack("INCR", "watched") + pack("EXEC") + pack("ECHO", END))
    crowd.await_all()


def blocked_key(crowd: Crowd) -> None:
    crowd.block(lambda _: pack("BLPOP", "queue", 0))
    crowd.serve_each(pack("RPUSH", "queue", END))


def consumer_group(crowd: Crowd) -> None:
    call(crowd.writer, pack("DEL", "stream") + pack("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM"))
    crowd.block(lambda name: pack("XREADGROUP", "GROUP", "group", name, "COUNT", 1, "BLOCK", 0,
                                  "STREAMS", "stream", ">"))
    crowd.serve_each(pack("XADD", "stream", "*", "job", END))


def lock(crowd: Crowd) -> None:
    """All clients try to take the lock, and try again when its release is announced."""
    attempt = pack("SET", "lock", 1, "NX", "EX", 600)
    crowd.connect(attempt + pack("SUBSCRIBE", "released"))
    call(crowd.writer, pack("DEL", "lock") + pack("PUBLISH", "released", END))
    for link in crowd.links:
        await_end(link)
        link.sendall(attempt + pack("ECHO", END))
    crowd.await_all()


def http_watch(crowd: Crowd) -> None:
    for _ in range(crowd.count // CLIENTS_PER_HTTP_WATCH):
        link = crowd.open(crowd.nodes.http_port(crowd.node))
        link.sendall(b"GET /v1/watch/default?prefix=%s&from=0 HTTP/1.1\r\nHost: localhost\r\n"
                     b"Authorization: Bearer %s\r\n\r\n" % (END, crowd.nodes.token.encode()))
        await_end(link, b"event: current")
        crowd.links.append(link)
    for number in range(20):
        call(crowd.writer, pack("SET", END, number))
        crowd.await_all()


SCENARIOS: dict[str, Callable[[Crowd], None]] = {
    "channel": lambda crowd: broadcast(crowd, "SUBSCRIBE", "news"),
    "pattern": lambda crowd: broadcast(crowd, "PSUBSCRIBE", "n*"),
    "tracked-keys": tracked_keys,
    "tracked-prefix": lambda crowd: tracked_keys(crowd, "BCAST", "PREFIX", "key:"),
    "redirections": redirections,
    "watched-key": watched_key,
    "blocked-key": blocked_key,
    "blocked-hang-up": lambda crowd: crowd.block(lambda _: pack("BLPOP", "empty", 0)),
    "consumer-group": consumer_group,
    "lock": lock,
    "http-watch": http_watch,
    "reconnect": lambda crowd: crowd.connect(pack("INFO")),  # the handshake of ioredis
}


def cpu_ms(nodes: daemons.Daemons) -> float:
    return sum(int(pathlib.Path(f"/proc/{nodes.pid(node)}/schedstat").read_bytes().split()[0]) / 1e6
               for node in nodes.numbers())


def measure(nodes: daemons.Daemons, node: int, name: str, count: int) -> float:
    with Crowd(nodes, node, count) as crowd:
        before = cpu_ms(nodes)
        SCENARIOS[name](crowd)
        crowd.disconnect()
    return cpu_ms(nodes) - before


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=10000)
    parser.add_argument("--node", type=int, default=1, choices=(1, 2))
    parser.add_argument("scenarios", nargs="*", default=list(SCENARIOS), help=", ".join(SCENARIOS))
    arguments = parser.parse_args()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    nodes = daemons.Daemons(3, "--durability", "interval", redis_ports=ports.free(3),
                            lease_ms=cluster.DEFAULT_LEASE_MS).start()
    counts, has_failed = (arguments.clients // 10, arguments.clients - SPARE_CONNECTIONS), False
    for name in arguments.scenarios:
        few, many = (measure(nodes, arguments.node, name, count // 10 * 10) for count in counts)
        print(f"{name:16}{few:7.0f} ms{many:7.0f} ms{many / few:6.1f} times", flush=True)
        has_failed |= many > GROWTH_MAX * few
    for line in re.findall(r".*Node \d+ is down.*", "".join(map(nodes.log, nodes.numbers()))):
        print(line)
        has_failed = True
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
