"""Clients that reconnect by themselves, while the node that they talk to is killed: hiredis, ioredis, node-redis and
redis-cli, all against one cluster."""

import contextlib
import os
import socket
import subprocess
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports

NODES = 3
KEYS_EACH = 8  # of a writer, in one pipeline
SECONDS = 60
SCRIPTS = os.path.join(cluster.ROOT, "tests", "clients")
LIBRARIES = os.path.join(cluster.ROOT, "tools", "npm", "node_modules")
WRITERS = {"hiredis": [os.path.join(cluster.BUILD, "tests", "clients", "hiredis_writer")],
           "ioredis": ["node", os.path.join(SCRIPTS, "ioredis.mjs")],
           "node-redis": ["node", os.path.join(SCRIPTS, "node-redis.mjs")]}


def end_writer(process: "subprocess.Popen[str]") -> None:
    process.kill()
    process.wait()
    process.stdout.close()
    with contextlib.suppress(BrokenPipeError):
        process.stdin.close()


def begin_writer(test: unittest.TestCase, *words: str, listening: list[int], token: str) -> "subprocess.Popen[str]":
    """A client of the nodes that listen there, the first one above all."""
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                               env={**os.environ, "BRUSIO_REDIS_PORTS": ",".join(map(str, listening)),
                                    "BRUSIO_TOKEN": token, "REDISCLI_AUTH": token})
    test.addCleanup(end_writer, process)
    return process


class ClientsTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.ports = ports.free(NODES)
        # A node that restarts more slowly than its lease expires is marked as down, and closes its subscriptions.
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", redis_ports=self.ports)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def client(self, node: int) -> redis.Redis:
        client = redis.Redis(port=self.ports[node - 1], password=self.nodes.token, socket_timeout=SECONDS,
                             decode_responses=True)
        self.addCleanup(client.close)
        return client

    def subscriber(self, channel: str) -> socket.socket | None:
        """Of node 1, if it is there."""
        try:
            connection = socket.create_connection(("127.0.0.1", self.ports[0]), timeout=SECONDS)
        except OSError:
            return None
        self.addCleanup(connection.close)
        connection.sendall(f"AUTH {self.nodes.token}\r\nSUBSCRIBE {channel}\r\n".encode())
        heard = b""
        while not heard.endswith(b":1\r\n"):
            heard += connection.recv(1000)
        return connection

    def begin(self, *words: str) -> "subprocess.Popen[str]":
        """A client of node 1."""
        return begin_writer(self, *words, listening=self.ports, token=self.nodes.token)

    def test_they_go_on_when_their_node_was_killed(self) -> None:
        if not os.path.isdir(os.path.join(LIBRARIES, "ioredis")):
            self.skipTest("no ioredis in tools/npm/node_modules: run tools/install-deps test-long")
        writers = {name: self.begin(*command) for name, command in WRITERS.items()}
        typed = self.begin("redis-cli", "-p", str(self.ports[0]))
        other = self.client(2)

        def number_of(key: str) -> int:
            return int(other.get(key) or 0)

        def type_until_done(before: int) -> bool:
            # It says once that the connection was closed, and does not repeat the command.
            typed.stdin.write("INCR typed\n")
            return number_of("typed") > before

        def go_on() -> None:
            for name in WRITERS:
                aim = number_of(f"{name}-0") + 2
                cluster.wait_for(f"{name} goes on", lambda name=name, aim=aim: number_of(f"{name}-0") > aim)
            before = number_of("typed")
            cluster.wait_for("redis-cli goes on", lambda: type_until_done(before))

        go_on()
        self.nodes.kill_silently(1)  # a node that was marked as down would disconnect the early subscriber
        self.nodes.spawn(1)
        # As soon as somebody listens, long before the node serves.
        listener = cluster.wait_for("node 1 takes a subscriber", lambda: self.subscriber("early"))
        self.nodes.await_serving(1)
        go_on()
        other.publish("early", "heard")
        self.assertRegex(listener.recv(1000), b"heard")
        for name, writer in writers.items():
            printed, _ = writer.communicate(timeout=SECONDS)
            self.assertEqual(writer.returncode, 0, name)
            kept = dict(line.split() for line in printed.splitlines())
            self.assertEqual(len(kept), KEYS_EACH, f"{name}: {kept}")
            for node in self.nodes.numbers():
                self.assertEqual(self.client(node).mget(kept), list(kept.values()), f"{name} at node {node}")

        with self.subTest("redis-cli --stat"):
            stat = self.begin("stdbuf", "-oL", "redis-cli", "-p", str(self.ports[1]), "-i", "0.05", "--stat")
            lines = [stat.stdout.readline() for _ in range(4)]
            self.assertRegex(lines[1], "^keys +mem +clients +blocked +requests +connections")
            self.assertRegex(lines[3], rf"^{other.dbsize()} +[0-9.]+M +[0-9]+ +0 +[0-9]+ \(\+[0-9]+\) +[0-9]+")
        with self.subTest("redis-cli -3"):
            map_of_one = self.begin("redis-cli", "-p", str(self.ports[2]), "-3", "--no-raw", "CONFIG", "GET", "save")
            self.assertEqual(map_of_one.communicate(timeout=SECONDS)[0], '1# "save" => ""\n')


if __name__ == "__main__":
    unittest.main()
