"""A popped element returns unless its reply has reached the client."""

import concurrent.futures
import contextlib
import ctypes
import os
import signal
import socket
import struct
from collections.abc import Callable

import redis  # type: ignore[import]

import cluster
import daemons
import ports

LARGE = b"x" * 100_000  # exceeds the client's socket buffer, but not the node's
SO_ATTACH_FILTER = 26


def drop_all_packets(connection: socket.socket) -> None:
    """Makes the connection behave as if its machine had lost power."""
    return_zero = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
    connection.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HL", 1, ctypes.addressof(return_zero)))


class Redelivery(cluster.ClusterTest):
    def start(self, count: int, *options: str) -> None:
        self.ports = ports.free(count)
        self.nodes = daemons.Daemons(count, *options, redis_ports=self.ports)
        self.addCleanup(self.nodes.end)
        self.own_clusters = [self.nodes]
        self.nodes.start()

    def client(self, node: int = 1, database: int = 0) -> redis.Redis:
        client = redis.Redis(port=self.ports[node - 1], db=database, password=self.nodes.token,
                             socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def pop_unread(self, key: str, database: int = 0, element: bytes = LARGE, lines: str = "LPOP {}") -> socket.socket:
        """Adds an element and pops it, on a connection that reads nothing."""
        client = self.client(1, database)
        client.rpush(key, element)
        connection = socket.socket()
        self.addCleanup(connection.close)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.settimeout(cluster.ANSWER_SECONDS)
        connection.connect(("127.0.0.1", self.ports[0]))
        connection.sendall(f"AUTH {self.nodes.token}\nSELECT {database}\n{lines.format(key)}\n".encode())
        cluster.wait_for("the pop has run", lambda: not client.exists(key))
        return connection

    def await_timeouts(self) -> None:
        """Breaks a connection, and waits until its element wakes a blocked client. Earlier pops are then due too."""
        self.pop_unread("broken").close()
        client = self.client()
        self.assertEqual(cluster.wait_for("the element returns", lambda: client.blpop("broken", 5)), (b"broken", LARGE))

    def pop_and_vanish(self, key: str) -> None:
        """Pops an element for a worker that has vanished. After a subscription, TCP waits longest for it."""
        client = self.client()
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.ports[0]), cluster.ANSWER_SECONDS))
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.sendall(f"AUTH {self.nodes.token}\nSUBSCRIBE c\nUNSUBSCRIBE c\nBLPOP {key} 0\n".encode())
        cluster.wait_for("the worker blocks", lambda: client.info("clients")["blocked_clients"] == 1)
        drop_all_packets(connection)
        client.rpush(key, "job")
        cluster.wait_for("the pop has run", lambda: not client.exists(key))

    def test_only_an_undelivered_element_returns(self) -> None:
        self.start(1)
        client = self.client()
        client.rpush("read", *range(4))
        self.assertEqual([client.lpop("read"), client.lpop("read")], [b"0", b"1"])
        self.assertEqual(client.pipeline(False).lpop("read").publish("c", "m").lpop("read").execute(), [b"2", 0, b"3"])
        self.pop_unread("quit", element=b"small", lines="LPOP {}\nQUIT")
        self.pop_unread("muted", element=b"small", lines="CLIENT REPLY OFF\nLPOP {}\nQUIT")
        self.pop_unread("slow")
        self.pop_and_vanish("vanished")
        client.rpush("reset", *range(20))
        for number in range(20):  # Jedis closes with a reset, which discards a delayed acknowledgment
            with socket.create_connection(("127.0.0.1", self.ports[0]), cluster.ANSWER_SECONDS) as connection:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                for line, reply in ((f"AUTH {self.nodes.token}", "+OK"), ("PING", "+PONG"),
                                    ("LPOP reset", f"${len(str(number))}\r\n{number}")):
                    connection.sendall(f"{line}\n".encode())
                    with connection.makefile("rb") as replies:
                        self.assertEqual(replies.read(len(reply) + 2), f"{reply}\r\n".encode())
        self.await_timeouts()
        self.assertEqual(cluster.wait_for("the vanished worker's job returns", client.keys), [b"vanished"])
        self.assertIn(b"\nbrusio_redis_returned_elements_total 2\n", self.nodes.client(1).ask("GET", "/metrics").body)

    def create_sharded_database(self) -> int:
        fields = {"name": "sharded", "strategy": "consistent", "replication_factor": 1}
        self.assertEqual(self.nodes.client(1).post("/v1/keyspaces", fields).status, 201)
        return int(self.nodes.client(1).ask("GET", "/v1/keyspaces/sharded").json()["keyspace"]["id"])

    def test_a_flush_of_several_shards_needs_no_request_per_slot(self) -> None:
        self.start(3)
        sharded = self.create_sharded_database()
        self.nodes.settle()
        for number in range(10):
            self.pop_unread(f"flushed-{number}", sharded)
        series = 'brusio_requests_total{kind="run",outcome="ok"}'
        before = self.nodes.client(1).metrics()[series]
        self.client(1, sharded).flushdb()
        self.assertLess(self.nodes.client(1).metrics()[series] - before, 1000)

    def test_a_reply_in_the_socket_of_a_crashed_node_returns_unless_it_was_flushed(self) -> None:
        self.start(1)
        sharded = self.create_sharded_database()
        for database in sharded, 5:
            self.pop_unread("flushed", database)
            self.client(1, database).flushdb()
            self.pop_unread("kept", database)
        self.nodes.kill(1)
        self.nodes.restart(1)
        self.await_timeouts()
        for database in sharded, 5:
            client = self.client(1, database)
            self.assertEqual(cluster.wait_for("the element returns", client.keys), [b"kept"])

    def work(self, node: int, taken: list[int]) -> None:
        client = self.client(node)
        with contextlib.suppress(redis.ConnectionError):
            while True:
                taken.append(int(client.blpop("jobs")[1]))

    def interrupt_workers(self, node: int, taken: list[int], step: Callable[[int], object]) -> None:
        """Runs a step that ends the node's process while its workers are busy."""
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            goal = len(taken) + 50
            workers = [pool.submit(self.work, node, taken) for _ in range(4)]
            cluster.wait_for("jobs are taken", lambda: len(taken) >= goal)
            step(node)
            for worker in workers:
                worker.result()

    def stop_all(self, last: int) -> None:
        for node in sorted(self.nodes.numbers(), key=lambda node: node == last):
            self.nodes.send(node, signal.SIGTERM)
        for node in self.nodes.numbers():
            self.assertEqual(self.nodes.processes[node].wait(daemons.ENDS_SECONDS), 0)

    def remove(self, node: int) -> None:
        self.expect(self.nodes.client(1).ask("DELETE", f"/v1/nodes/{node}"), 202)
        self.assertEqual(self.nodes.processes[node].wait(daemons.ENDS_SECONDS), 0)

    def test_planned_steps_neither_lose_nor_repeat_a_job(self) -> None:
        self.start(3)
        self.nodes.set_lease(cluster.DEFAULT_LEASE_MS)  # a restarted cluster waits for one lease
        jobs = list(range(50_000))
        taken: list[int] = []
        self.client().rpush("jobs", *jobs)
        for node in self.nodes.numbers():
            self.interrupt_workers(node, taken, self.nodes.stop_node)
            self.nodes.restart(node)
            self.nodes.settle()
        self.interrupt_workers(2, taken, self.stop_all)
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        self.nodes.await_serving(*self.nodes.numbers())
        self.nodes.settle()
        self.interrupt_workers(3, taken, self.remove)
        self.await_timeouts()
        self.assertCountEqual(taken + [int(job) for job in self.client().lrange("jobs", 0, -1)], jobs)

    def kill_after_pops(self, node: int, key: str) -> None:
        """Kills the node as soon as a pipeline of pops has its replies, which is before their confirmation."""
        client = self.client(node)
        client.rpush(key, "a", "b", "c", "kept")
        self.assertEqual(client.pipeline(False).lpop(key).lpop(key, 2).execute(), [b"a", [b"b", b"c"]])
        self.nodes.kill(node)

    def test_a_restarted_node_confirms_the_pops_in_its_file(self) -> None:
        self.start(1)
        self.kill_after_pops(1, "jobs")
        self.nodes.restart(1)
        self.await_timeouts()
        self.assertEqual(self.client().lrange("jobs", 0, -1), [b"kept"])

    def test_the_other_members_confirm_the_pops_of_a_killed_node(self) -> None:
        self.start(3, "--io-threads", "2")
        self.nodes.set_lease(cluster.DEFAULT_LEASE_MS)
        for node in self.nodes.numbers():
            self.kill_after_pops(node, f"jobs-{node}")
            os.remove(self.nodes.path(f"node-{node}/delivery-notes"))
            self.nodes.restart(node)
            self.nodes.settle()
        self.await_timeouts()
        for node in self.nodes.numbers():
            self.assertEqual(self.client().lrange(f"jobs-{node}", 0, -1), [b"kept"])

    def test_a_released_mutex_keeps_one_token_if_the_notes_are_lost(self) -> None:
        self.start(1)
        self.client().rpush("mutex", "token")
        self.assertEqual(self.client().lpop("mutex"), b"token")
        self.nodes.kill(1)
        os.remove(self.nodes.path("node-1/delivery-notes"))
        self.nodes.restart(1)
        self.client().rpush("mutex", "token")
        self.await_timeouts()
        self.assertEqual(self.client().lrange("mutex", 0, -1), [b"token"])

    def test_a_stop_does_not_wait_for_a_node_that_has_exited(self) -> None:
        """The last health report of that node stays current for a whole lease, and `cluster stop` waits no longer."""
        nodes = self.new_cluster(3)
        pid = nodes.pid(3)
        os.kill(pid, signal.SIGTERM)
        cluster.wait_for("node 3 exits", lambda: not cluster.is_alive(pid))
        nodes.stop()
