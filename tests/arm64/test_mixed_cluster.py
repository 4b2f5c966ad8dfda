"""Node 1 runs on arm64 with 16 KiB pages, and nodes 2 and 3 run on this machine."""

import random
import unittest

import machines

# The names have bytes above 127, because `char` is unsigned on arm64 and signed on x86-64.
FIELDS = {bytes([4 * i, 255 - i]): random.Random(i).randbytes((9, 900, 20_000)[i % 3]) for i in range(60)}
SCORES = {name: (i - 30) / 7 for i, name in enumerate(FIELDS)}


class MixedClusterTest(machines.NodesTest):
    def setUp(self) -> None:
        self.create_nodes({1: "ext4"})
        self.nodes.start()

    def write(self, node: int, prefix: bytes) -> None:
        with self.nodes.redis(node) as client:
            client.mset({prefix + name: value for name, value in FIELDS.items()})
            client.hset(prefix + b"hash", mapping=FIELDS)
            client.zadd(prefix + b"scores", SCORES)

    def expect_everywhere(self, prefix: bytes) -> None:
        for node in self.nodes.numbers():
            with self.nodes.redis(node) as client:
                self.assertEqual(client.mget([prefix + name for name in FIELDS]), list(FIELDS.values()))
                self.assertEqual(client.hmget(prefix + b"hash", list(FIELDS)), list(FIELDS.values()))
                self.assertEqual(client.zrange(prefix + b"scores", 0, -1, withscores=True), list(SCORES.items()))
            self.assertNotRegex(self.nodes.log(node), machines.DAMAGE)

    def test_each_architecture_is_the_primary_and_catches_up(self) -> None:
        primaries = set()
        for node in self.nodes.numbers():
            primaries.add(self.nodes.client(node).primary("key"))
            self.write(node, b"with %d" % node)
            self.nodes.stop_node(node)
            self.write(node % 3 + 1, b"without %d" % node)
            self.nodes.restart(node)
            self.nodes.settle()
            self.expect_everywhere(b"with %d" % node)
            self.expect_everywhere(b"without %d" % node)
        self.assertGreater(primaries, {1})

    def test_the_architectures_exchange_their_data_directories(self) -> None:
        self.write(1, b"before")
        for node in self.nodes.numbers():
            self.nodes.stop_node(node)
        self.nodes.machines[1].run("mv /disk/node /shared/moved && mv /shared/node-2 /disk/node && "
                                   "mv /shared/moved /shared/node-2")
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        self.nodes.await_serving(*self.nodes.numbers())
        self.nodes.settle()
        self.write(1, b"after")
        self.expect_everywhere(b"before")
        self.expect_everywhere(b"after")


if __name__ == "__main__":
    unittest.main()
