"""A node is frozen while clients ask it: what they asked is not done when it wakes, over what was written since."""

import signal
import socket
import unittest

import cluster
import daemons

KEYS = 6
HALF = 40


class Waiting:
    """A connection that sends bytes by hand, and reads one answer at a time."""

    def __init__(self, client: cluster.Client) -> None:
        self.host = f"Host: localhost\r\nAuthorization: Bearer {client.token}\r\n"
        self.socket = socket.create_connection(("127.0.0.1", client.port), timeout=cluster.ANSWER_SECONDS)
        self.stream = self.socket.makefile("rb")

    def put(self, key: str, value: str) -> bytes:
        return (f"PUT /v1/kv/default/{key} HTTP/1.1\r\n{self.host}Content-Length: {len(value)}\r\n\r\n"
                f"{value}").encode()

    def send(self, *requests: bytes) -> None:
        self.socket.sendall(b"".join(requests))

    def status(self) -> int:
        """Of the next answer; 0 when the connection has ended instead."""
        try:
            line = self.stream.readline()
            length = 0
            while line and (header := self.stream.readline().strip()):
                name, _, value = header.partition(b":")
                length = int(value) if name.lower() == b"content-length" else length
            self.stream.read(length)
        except ConnectionResetError:
            return 0
        return int(line.split()[1]) if line else 0

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


class PauseTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = daemons.Daemons(3, "--durability", "interval", lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        spread = b'{"strategy": "full", "primaries": "spread"}'
        self.assertEqual(self.nodes.client(1).ask("PATCH", "/v1/keyspaces/default", spread).status, 200)

    def connect(self, node: int) -> Waiting:
        waiting = Waiting(self.nodes.client(node))
        self.addCleanup(waiting.close)
        return waiting

    def keys_of(self, primary: int) -> list[str]:
        """Keys whose writes this node orders."""
        keys: list[str] = []
        for number in range(1000):
            key = f"key-{number}"
            if self.nodes.client(1).primary(key) == primary:
                keys.append(key)
            if len(keys) == KEYS:
                return keys
        raise AssertionError(f"node {primary} is nobody's primary")

    def freeze_and_wake(self, frozen: int, keys: list[str]) -> None:
        """All ways in which a request can wait for a node that does not run."""
        kept, piped, half_body, half_head = (self.connect(frozen) for _ in range(4))
        for waiting in (kept, piped, half_body):
            waiting.send(waiting.put(keys[0], "first"))
            self.assertIn(waiting.status(), (201, 204))
        body = half_body.put(keys[3], "old" * 1000)
        head = half_head.put(keys[4], "old")
        half_body.send(body[:-HALF])
        half_head.send(head[:HALF])
        self.nodes.client(frozen).nodes()  # the node has read what it has got
        self.nodes.send(frozen, signal.SIGSTOP)
        kept.send(kept.put(keys[0], "old"))
        piped.send(piped.put(keys[1], "old"), piped.put(keys[2], "old"))
        half_body.send(body[-HALF:])
        half_head.send(head[HALF:])
        late, gone = self.connect(frozen), self.connect(frozen)
        late.send(late.put(keys[5], "old"))
        gone.send(gone.put(keys[5], "old"))
        gone.close()
        other = self.nodes.client(frozen % 3 + 1)
        cluster.wait_for("others have taken over",
                         lambda: all(other.put(key, b"new").status in (201, 204) for key in keys))
        self.nodes.send(frozen, signal.SIGCONT)
        for waiting in (kept, piped, half_body, half_head, late):
            self.assertEqual(waiting.status(), 503)
        self.assertEqual(piped.status(), 0)

    def expect_new(self, keys: list[str]) -> None:
        for node in self.nodes.numbers():
            client = self.nodes.client(node)
            cluster.wait_for(f"node {node} serves", lambda asks=client: asks.get(keys[0]).status == 200)
            for key in keys:
                self.assertEqual(client.get(key).body, b"new", f"{key} through node {node}")

    def test_a_primary_that_wakes_does_nothing_old(self) -> None:
        keys = self.keys_of(2)
        self.freeze_and_wake(2, keys)
        self.expect_new(keys)
        # Its clients are served again, over connections that it had before and asked nothing, too.
        self.expect(self.nodes.client(2).put(keys[0], b"newest"), 204)

    def test_a_gateway_that_wakes_passes_nothing_old_on(self) -> None:
        keys = self.keys_of(3)
        self.freeze_and_wake(2, keys)
        self.expect_new(keys)
        self.expect(self.nodes.client(2).put(keys[0], b"newest"), 204)


if __name__ == "__main__":
    unittest.main()
