"""Cuts the power of three virtual machines, each with another file system, while clients write."""

import contextlib
import itertools
import random
import socket
import threading
import unittest

import redis

import cluster
import machines

FILE_SYSTEMS = {1: "ext4", 2: "xfs", 3: "btrfs"}
ALL = tuple(FILE_SYSTEMS)
WRITES = 200  # at least, before each cut
WRITES_SECONDS = 300
WRITE = "redis.call('set', KEYS[1], ARGV[1]) return redis.call('sadd', KEYS[2], KEYS[1])"


class LostWrites(AssertionError):
    pass


def value_of(key: bytes) -> bytes:
    generator = random.Random(key)
    return generator.randbytes(generator.choice([20, 20, 900, 5000, 40_000]))


class PowerCutsTest(machines.NodesTest):
    def start(self, durability: str, *prefix: str) -> None:
        self.acknowledged: list[bytes] = []
        self.numbers = itertools.count()
        self.create_nodes(FILE_SYSTEMS, "--durability", durability)
        self.nodes.prefixes = [prefix] * len(ALL)
        self.nodes.start()

    def write(self, client: redis.Redis, stopping: threading.Event) -> None:
        try:
            while not stopping.is_set():
                key = b"key-%d" % next(self.numbers)
                client.eval(WRITE, 2, key, "index", value_of(key))
                self.acknowledged.append(key)
        except redis.RedisError:
            if not stopping.is_set():
                raise

    def cut_during_writes(self, *nodes: int) -> None:
        goal = len(self.acknowledged) + random.randrange(WRITES, 2 * WRITES)
        clients = [self.nodes.redis(node) for node in ALL * 2]
        sockets = [client.connection._sock for client in clients]
        writers = cluster.Threads()
        for client in clients:
            writers.start(self.write, client, writers.stopping)
        try:
            cluster.wait_for("enough writes", lambda: len(self.acknowledged) >= goal or writers.problems,
                             WRITES_SECONDS)
            self.nodes.cut_power(*nodes)
        finally:
            writers.stopping.set()
            for connection in sockets:  # a machine without power closes no connection
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)
            writers.join()

    def power_on(self, *nodes: int) -> None:
        for node in nodes:
            self.nodes.spawn(node)
        self.nodes.await_serving(*nodes)
        if len(self.nodes.running()) == len(ALL):
            self.nodes.settle()

    def expect_writes(self, keys: list[bytes], *nodes: int) -> None:
        """Each node must have these writes. Any other write must be either complete or absent."""
        for node in nodes:
            cluster.wait_for("a read", lambda node=node: self.nodes.client(node).get("absent").status == 404)
            with self.nodes.redis(node) as client:
                index, size = client.pipeline().smembers("index").dbsize().execute()
                if lost := set(keys) - index:
                    raise LostWrites(f"node {node} has lost {len(lost)} of {len(keys)} acknowledged writes")
                self.assertEqual(size, len(index) + 1)
                present = sorted(index)
                for first in range(0, len(present), 100):
                    batch = present[first:first + 100]
                    self.assertEqual([key for key, got in zip(batch, client.mget(batch)) if got != value_of(key)], [])
            self.assertNotRegex(self.nodes.log(node), machines.DAMAGE)

    def cut_all_and_resume_without(self, absent: int) -> None:
        others = [node for node in ALL if node != absent]
        self.cut_during_writes(*ALL)
        self.power_on(*others)
        self.expect_writes(self.acknowledged, *others)
        self.power_on(absent)
        self.expect_writes(self.acknowledged, absent)

    def test_commit_keeps_every_write_on_any_two_nodes(self) -> None:
        self.start("commit")
        for absent in ALL:
            self.cut_all_and_resume_without(absent)

    def test_quorum_keeps_every_write_on_any_two_nodes(self) -> None:
        self.start("quorum")
        for absent in ALL:
            self.cut_all_and_resume_without(absent)

    def test_interval_keeps_the_writes_that_are_synced_or_on_a_running_node(self) -> None:
        self.start("interval")
        self.cut_during_writes(1, 2)
        self.power_on(1, 2)
        self.expect_writes(self.acknowledged, *ALL)
        with self.nodes.redis(1) as client:
            client.eval(WRITE, 2, b"synced", "index", value_of(b"synced"))
            self.assertEqual(client.execute_command("WAITAOF", 1, 2, 0), [1, 2])
        synced = [*self.acknowledged, b"synced"]
        self.cut_during_writes(*ALL)
        self.power_on(*ALL)
        self.expect_writes(synced, *ALL)

    def test_the_check_fails_without_fsync(self) -> None:
        self.start("commit", "env", "LD_PRELOAD=libeatmydata.so")
        # The empty cluster must survive, so that it can be asked. The kernel must not save the writes on its own,
        # which Btrfs on node 3 would still do.
        for machine in self.nodes.machines.values():
            machine.run("sysctl -w vm.dirty_writeback_centisecs=0 && sync")
        with self.assertRaises(LostWrites) as raised:
            self.cut_all_and_resume_without(3)
        print(raised.exception)


if __name__ == "__main__":
    unittest.main()
