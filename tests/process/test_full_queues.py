"""Queues that fill a disk. The nodes keep running, restart, and let the queue drain."""

import os

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import small_disks

MIB = 1 << 20
PUSH_BYTES = 300_000


class NodesOnDisks(daemons.Daemons):
    """The directories of these nodes exist before their first start."""

    def role(self, node: int) -> list[str]:
        return super().role(node) if node in self.processes or node > 1 else ["--init"]


class FullQueues(cluster.ClusterTest):
    options: tuple[str, ...] = ()

    def start(self, *disk_mib: int, durability: str = "commit") -> None:
        """Starts a node on each disk."""
        self.ports = ports.free(len(disk_mib))
        self.nodes = NodesOnDisks(len(disk_mib), "--durability", durability, "--lease-ms", "10000", *self.options,
                                  redis_ports=self.ports)
        self.addCleanup(self.nodes.end)
        self.own_clusters = [self.nodes]
        for node, size in enumerate(disk_mib, 1):
            small_disks.mount(self, self.home(node), size * MIB)
        self.nodes.start()
        self.pushed = 0

    def home(self, node: int) -> str:
        return self.nodes.path(f"node-{node}")

    def client(self, node: int = 1) -> redis.Redis:
        client = redis.Redis(port=self.ports[node - 1], password=self.nodes.token, socket_timeout=60)
        self.addCleanup(client.close)
        return client

    @staticmethod
    def job(number: int, size: int) -> bytes:
        return b"%010d" % number + bytes(size - 10)

    def push(self, client: redis.Redis, size: int, push_bytes: int = PUSH_BYTES) -> bool:
        """Returns False if the jobs were refused for lack of space."""
        count = max(1, push_bytes // size)
        try:
            client.rpush("jobs", *(self.job(self.pushed + at, size) for at in range(count)))
        except redis.ResponseError as error:
            self.assertIn("space", str(error))
            return False
        self.pushed += count
        return True

    def fill(self, size: int, push_bytes: int = PUSH_BYTES) -> None:
        client = self.client()
        while self.push(client, size, push_bytes):
            pass

    def drain(self, size: int, node: int = 1) -> None:
        client = self.client(node)
        popped = 0
        while jobs := client.lpop("jobs", max(1, PUSH_BYTES // size)):
            self.assertTrue(jobs == [self.job(popped + at, size) for at in range(len(jobs))])
            popped += len(jobs)
        self.assertEqual(popped, self.pushed)
        self.pushed = 0

    def assert_all_running(self) -> None:
        self.assertEqual([process.poll() for process in self.nodes.processes.values()], [None] * self.nodes.count)

    def check_fill_and_drain(self, disk_mib: list[int], size: int, push_bytes: int = PUSH_BYTES) -> None:
        self.start(*disk_mib)
        self.fill(size, push_bytes)
        self.assertGreater(self.pushed * size, MIB)
        self.assert_all_running()
        self.nodes.kill_silently(1)
        self.nodes.restart(1)
        self.drain(size, node=len(disk_mib))
        cluster.wait_for("there is space again", lambda: self.push(self.client(), size))
        self.assert_all_running()

    def test_small_jobs(self) -> None:
        self.check_fill_and_drain([48], 300)

    def test_jobs_that_waste_most_of_a_page(self) -> None:
        self.check_fill_and_drain([100], 2100)

    def test_large_jobs(self) -> None:
        self.check_fill_and_drain([100], 4 * MIB)

    def test_large_jobs_without_redelivery(self) -> None:
        self.options = ("--pops", "once")
        self.check_fill_and_drain([100], 4 * MIB)

    def test_many_jobs_per_pop_without_redelivery(self) -> None:
        self.options = ("--pops", "once")
        self.check_fill_and_drain([48], 300)

    def test_a_push_that_is_larger_than_the_reserve(self) -> None:
        self.start(80)
        self.assertFalse(self.push(self.client(), 1100, 30 * MIB))
        self.assertTrue(self.push(self.client(), 1100))
        self.drain(1100)

    def test_a_new_node_with_too_little_space_waits_for_deletes(self) -> None:
        self.start(200)
        while self.pushed < 50:
            self.assertTrue(self.push(self.client(), MIB))
        self.nodes.add_place()
        self.ports += ports.free(1)
        small_disks.mount(self, self.home(2), 50 * MIB)
        self.nodes.spawn(2)
        cluster.wait_for("node 2 lacks space", lambda: "node 2 cannot copy its slots" in self.nodes.log(2))
        self.assertTrue(self.push(self.client(), MIB))
        self.assertEqual(self.client().delete("jobs"), 1)
        self.nodes.settle()
        self.assert_all_running()

    def test_three_nodes(self) -> None:
        self.check_fill_and_drain([80, 80, 80], 3000)

    def test_a_node_restarts_after_another_program_filled_its_disk(self) -> None:
        self.start(200, durability="interval")
        client = self.client()
        while self.pushed * 3000 < 30 * MIB:
            self.assertTrue(self.push(client, 3000))
        small_disks.fill(self.home(1))
        self.nodes.kill(1)
        self.nodes.restart(1)
        self.drain(3000)

    def test_a_stopped_node_starts_on_a_full_disk(self) -> None:
        self.start(60)
        self.assertTrue(self.push(self.client(), 3000))
        for _ in range(2):
            self.nodes.stop_node(1)
            small_disks.fill(self.home(1))
            self.nodes.restart(1)
        self.assertEqual(self.client().eval("#!lua flags=allow-oom\nreturn redis.call('incr', KEYS[1])", 1, "key"), 1)
        self.drain(3000)

    def test_a_write_that_is_larger_than_the_log_survives_a_crash(self) -> None:
        self.start(100)
        self.assertTrue(self.push(self.client(), 3 * MIB))
        self.nodes.stop_node(1)
        small_disks.fill(self.home(1))
        self.nodes.restart(1)
        self.client().rename("jobs", "moved")
        self.assertEqual(len(self.client().lmove("moved", "jobs", "LEFT", "LEFT")), 3 * MIB)
        self.client().delete("moved")
        self.assertLess(os.path.getsize(os.path.join(self.home(1), "data", "brusio.log.0")), 3 * MIB)
        self.nodes.kill(1)
        self.nodes.restart(1)
        self.drain(3 * MIB)

    def test_overwrites_do_not_fill_the_disk_with_the_log(self) -> None:
        self.start(80, durability="interval")
        client = self.client()
        for _ in range(400):
            client.set("key", bytes(PUSH_BYTES))
