"""Blocking pops and consumer groups on a cluster of real processes, also while the primary is killed."""

import collections
import itertools
import signal
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports
from differential.connection import Connection

NODES = 3
SECONDS = 60
JOBS_PER_PHASE = 100
NOT_APPLIED = ("TRYAGAIN", "CLUSTERDOWN")


class QueueTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.ports = ports.free(NODES)
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", redis_ports=self.ports,
                                     lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        self.nodes.settle()
        self.primary = self.nodes.client(1).primary("jobs")
        self.survivors = [node for node in self.nodes.numbers() if node != self.primary]

    def client(self, node: int) -> redis.Redis:
        client = redis.Redis(port=self.ports[node - 1], password=self.nodes.token, socket_timeout=SECONDS,
                             decode_responses=True)
        self.addCleanup(client.close)
        return client

    def await_blocked(self, node: int, count: int) -> None:
        client = self.client(node)
        cluster.wait_for(f"{count} blocked clients", lambda: client.info("clients")["blocked_clients"] == count)

    def block(self, node: int, line: str) -> Connection:
        """Sends a command, and returns when the node reports that it is blocked."""
        before = self.client(node).info("clients")["blocked_clients"]
        connection = Connection(self.ports[node - 1], self.nodes.token, 2)
        self.addCleanup(connection.close)
        connection.send([line.encode().split()])
        self.await_blocked(node, before + 1)
        return connection

    def await_writable(self, client: redis.Redis) -> None:
        def write() -> bool:
            try:
                return bool(client.set("probe", 1))
            except redis.ResponseError:
                return False
        cluster.wait_for("a new primary accepts writes", write)

    def test_blocked_clients_keep_waiting_through_a_failover(self) -> None:
        gateway, writer = self.survivors[0], self.client(self.survivors[1])
        writer.xadd("events", {"n": "old"}, id="1-0")
        writer.xgroup_create("events", "group", "$")
        pop = self.block(gateway, "BLPOP other jobs 0")
        move = self.block(gateway, "BLMOVE waiting active LEFT RIGHT 0")
        read = self.block(gateway, "XREAD BLOCK 0 STREAMS events $")
        consumer = self.block(gateway, "XREADGROUP GROUP group worker BLOCK 0 STREAMS events >")
        self.nodes.kill(self.primary)
        self.await_writable(writer)
        writer.rpush("jobs", "a")
        writer.rpush("waiting", "b")
        writer.xadd("events", {"n": "new"}, id="2-0")

        self.assertEqual(pop.read(), [b"*", b"$jobs", b"$a"])
        self.assertEqual(move.read(), b"$b")
        entry = [b"*", [b"*", b"$events", [b"*", [b"*", b"$2-0", [b"*", b"$n", b"$new"]]]]]
        self.assertEqual([read.read(), consumer.read()], [entry, entry])
        self.assertEqual(writer.lrange("active", 0, -1), ["b"])
        self.assertEqual(writer.xpending("events", "group")["consumers"], [{"name": "worker", "pending": 1}])

    def test_a_client_that_has_disconnected_takes_no_element(self) -> None:
        gateway, writer = self.survivors[0], self.client(self.survivors[0])
        gone = self.block(gateway, "BRPOP jobs 0")
        waiting = self.block(gateway, "BRPOP jobs 0")
        gone.close()
        self.await_blocked(gateway, 1)
        writer.lpush("jobs", "a", "b")
        self.assertEqual(waiting.read(), [b"*", b"$jobs", b"$a"])
        self.assertEqual(writer.lrange("jobs", 0, -1), ["b"])

    def test_the_idle_workers_of_a_killed_node_take_no_job(self):
        victim, other = self.survivors
        for _ in range(20):
            self.block(victim, "BRPOP jobs 0")
        waiting = self.block(other, "BRPOP jobs 0")
        self.nodes.kill_silently(victim)
        writer = self.client(self.primary)
        writer.lpush("jobs", "a", "b")
        self.assertEqual(waiting.read(), [b"*", b"$jobs", b"$a"])
        self.assertEqual(writer.lrange("jobs", 0, -1), ["b"])

    def lose_no_flowing_job(self, victim, disturb):
        """Workers at `victim` pop while a producer pushes through another node and `disturb` runs."""
        threads = cluster.Threads()
        numbers = itertools.count()
        acknowledged, delivered = [], []
        other = self.client(self.survivors[1])

        def produce():
            job = str(next(numbers))
            other.lpush("jobs", job)
            acknowledged.append(job)

        def pop(client):
            try:
                if popped := client.brpop("jobs", timeout=1):
                    delivered.append(popped[1])
            except (redis.ResponseError, redis.ConnectionError):
                threads.stopping.wait(0.05)

        def repeat(function, *arguments):
            while not threads.stopping.is_set():
                function(*arguments)

        threads.start(repeat, produce)
        for _ in range(4):
            threads.start(repeat, pop, self.client(victim))
        try:
            cluster.wait_for("jobs flow", lambda: len(delivered) >= JOBS_PER_PHASE)
            disturb()
        finally:
            threads.stop()
        self.assertEqual(sorted(delivered + other.lrange("jobs", 0, -1)), sorted(acknowledged))

    def test_a_planned_stop_loses_no_job(self):
        self.lose_no_flowing_job(self.survivors[0], lambda: self.nodes.stop_node(self.survivors[0]))

    def test_a_pause_loses_no_job(self):
        victim, writer = self.survivors[0], self.client(self.survivors[1])

        def pause():
            self.nodes.send(victim, signal.SIGSTOP)
            self.await_writable(writer)
            self.nodes.send(victim, signal.SIGCONT)
            self.nodes.settle()

        self.lose_no_flowing_job(victim, pause)

    def test_each_job_is_delivered_once_while_the_primary_is_killed(self) -> None:
        """The clients use the surviving nodes, so no reply may be lost and no outcome may be unknown."""
        threads = cluster.Threads()
        numbers = itertools.count()
        acknowledged: list[str] = []
        delivered: dict[str, list[str]] = collections.defaultdict(list)
        observer = self.client(self.survivors[0])
        observer.xgroup_create("events", "group", "0", mkstream=True)

        def produce(client: redis.Redis) -> None:
            job = str(next(numbers))
            client.pipeline().lpush("jobs", job).xadd("events", {"job": job}).execute()
            acknowledged.append(job)

        def pop(client: redis.Redis) -> None:
            if popped := client.brpop("jobs", timeout=0.1):
                delivered["list"].append(popped[1])

        def consume(client: redis.Redis) -> None:
            for _, entries in client.xreadgroup("group", str(id(client)), {"events": ">"}, count=3, block=100):
                delivered["stream"].extend(fields["job"] for _, fields in entries)

        def repeat(step: typing.Callable[[redis.Redis], None], client: redis.Redis, group: cluster.Threads) -> None:
            while not group.stopping.is_set():
                try:
                    step(client)
                except redis.ResponseError as error:
                    if not any(code in str(error) for code in NOT_APPLIED):
                        raise

        def await_jobs(count: int) -> None:
            cluster.wait_for(f"{count} jobs are delivered", lambda: threads.problems or producers.problems or all(
                len(delivered[kind]) >= count for kind in ("list", "stream")))

        producers = cluster.Threads()
        self.addCleanup(threads.stopping.set)
        self.addCleanup(producers.stopping.set)
        for node in self.survivors:
            producers.start(repeat, produce, self.client(node), producers)
            threads.start(repeat, pop, self.client(node), threads)
            threads.start(repeat, consume, self.client(node), threads)
        await_jobs(JOBS_PER_PHASE)
        self.nodes.kill(self.primary)
        await_jobs(len(acknowledged) + JOBS_PER_PHASE)
        producers.stop()
        await_jobs(len(acknowledged))
        threads.stop()

        self.assertCountEqual(delivered["list"], acknowledged)
        self.assertCountEqual(delivered["stream"], acknowledged)
        self.nodes.restart(self.primary)
        self.nodes.settle()
        for node in self.nodes.numbers():
            client = self.client(node)
            self.assertEqual(client.llen("jobs"), 0)
            self.assertEqual(client.xlen("events"), len(acknowledged))
            self.assertEqual(client.xpending("events", "group")["pending"], len(acknowledged))


if __name__ == "__main__":
    unittest.main()
