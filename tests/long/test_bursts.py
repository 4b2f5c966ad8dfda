"""Three nodes with 256 MiB each survive a mix of bursts. tests/release tries all bursts, fresh seeds and 1 GiB."""

import contextlib
import itertools
import random
import ssl
import threading
import time
import unittest
import unittest.mock

import bursts
import cluster
import ports

STRING_MIB = 90
FETCH_THREADS = 32
QUEUED = 128
SLOW_CLIENTS = 40  # of each kind; disconnecting them in turn would take longer than the timeout


class Bursts(bursts.BurstTest):
    def test_small_nodes(self):
        self.run_seed(3, 256, together=7, groups=1)

    def test_slow_clients_do_not_hold_up_a_healthy_one(self):
        self.mib = 256
        self.start(random.Random(0))
        upload = bursts.pack("SET", "upload", bursts.VALUE * 4)[:50_000]
        for node in 1, 2:
            for request in bursts.pack("SUBSCRIBE", "news"), upload, bursts.pack("GET", "value") * 4:
                for _ in range(SLOW_CLIENTS):
                    self.enterContext(self.nodes.connect(node)).sendall(request)
        for node, size in itertools.product(self.nodes.numbers(), (100_000, 1_000_000)):
            value = bursts.VALUE[:size]
            with self.nodes.connect(node) as link:
                link.settimeout(bursts.SMALL_SECONDS)
                self.assertRegex(bursts.exchange(link, bursts.pack("PUBLISH", "news", value) * 2)[0], rb"^:\d")
                self.assertRegex(bursts.exchange(link, bursts.pack("SET", "page", value))[0], rb"^\+OK")
                self.assertGreater(bursts.exchange(link, bursts.pack("GET", "page"))[1], size)
            self.assertLess(bursts.private_mib(self.nodes.pid(node)), self.mib)

    def test_slow_uploads_do_not_hold_up_a_large_one(self):
        self.mib = 256
        self.start(random.Random(0))
        value, ended, threads = bursts.VALUE * 6, threading.Event(), bursts.Threads()
        ticks = []
        self.addCleanup(threads.join)
        self.addCleanup(ended.set)

        def trickle(link, request):
            """Sends half of the request at 1 MB/s, and then slows down, but never stalls."""
            link.settimeout(0.1)
            sent = 0
            with link, contextlib.suppress(ConnectionError, ssl.SSLError):
                while not ended.wait(0.1):
                    ticks.append(link)
                    with contextlib.suppress(TimeoutError):
                        sent += link.send(request[sent:sent + (100_000 if sent < len(value) / 2 else 8000)])
        for _ in range(8):
            threads.start(trickle, self.nodes.connect(1), bursts.pack("SET", "upload", value))
            posting = self.nodes.new_client(1).connection
            posting.request("PUT", "/v1/kv/default/upload",
                            headers={"Authorization": f"Bearer {self.nodes.token}", "Content-Length": len(value)})
            threads.start(trickle, posting.sock, value)
        client = self.nodes.client(1)
        cluster.wait_for("each upload has offered 3 MB", lambda: len(ticks) > 30 * len(threads.threads))
        with self.nodes.connect(1) as link:
            for size in 100_000, 3_000_000, len(value):
                begun = time.monotonic()
                self.assertRegex(bursts.exchange(link, bursts.pack("SET", "page", value[:size]))[0], rb"^\+OK")
                self.assertLess(client.put("page", value[:size]).status, 300)
                self.assertEqual(len(client.get("page").body), size)
                self.assertLess(time.monotonic() - begun, bursts.SMALL_SECONDS)
        self.assertLess(bursts.private_mib(self.nodes.pid(1)), self.mib)

    def test_a_burst_through_one_node_does_not_hold_up_the_clients_of_another(self):
        self.mib = 1024
        self.start(random.Random(0))
        queued = bursts.pack("EVAL", "redis.call('INCR', 'count') return redis.call('GET', 'value')", 0)
        other = bursts.pack("EVAL", "redis.call('SET', 'copy', ARGV[1]) return redis.call('INCRBY', 'count', 0)", 0,
                            bursts.VALUE)
        threads = bursts.Threads()
        with self.nodes.connect(3) as link:
            def count(request):
                return int(bursts.exchange(link, request)[0].split()[0][1:])
            threads.start(self.at_once, 2, self.mib // QUEUED, queued, rb"^\$4194304")
            cluster.wait_for("the queue has formed", lambda: count(bursts.pack("INCRBY", "count", 0)) >= QUEUED // 8)
            counts = [count(bursts.pack("INCRBY", "count", 0)), *(count(other) for _ in range(5))]
        threads.join()
        self.assertLess(max(after - before for before, after in itertools.pairwise(counts)), QUEUED // 3, counts)


def store_metric(nodes, name):
    return nodes.client(1).metrics()[f"brusio_store_{name}"]


class UncachedValues(unittest.TestCase):
    def test_worker_threads_keep_no_copies(self):
        with unittest.mock.patch("tempfile.tempdir", "/var/tmp"):  # a tmpfs evicts nothing
            nodes = bursts.Nodes(1, "--memory", "64MiB", "--request-memory", "1GiB", redis_ports=ports.free(1),
                                 lease_ms=cluster.DEFAULT_LEASE_MS)
        self.addCleanup(nodes.end)
        nodes.programs = {1: bursts.PROGRAM}
        nodes.start()
        with nodes.connect(1) as link:
            for key in range(FETCH_THREADS):
                bursts.exchange(link, bursts.pack("SET", key, bursts.VALUE * 4))
        cluster.wait_for("the flush to LMDB", lambda: store_metric(nodes, "backlog_bytes") == 0)
        nodes.kill(1)
        cluster.evict_stores(nodes.path(""))
        nodes.spawn(1)
        cluster.wait_for("the node serves again", lambda: nodes.serves(1))
        links = [self.enterContext(nodes.connect(1)) for _ in range(FETCH_THREADS)]
        for key, link in enumerate(links):
            link.sendall(bursts.pack("GETRANGE", key, -1, -1))
        for link in links:
            self.assertEqual(link.recv(100), b"$1\r\n%s\r\n" % bursts.VALUE[-1:])
        self.assertGreater(store_metric(nodes, "fetches_total"), 0)
        self.assertLess(bursts.private_mib(nodes.pid(1)), 100)


class Replay(unittest.TestCase):
    def test_a_large_write_is_in_memory_only_once(self):
        nodes = bursts.Nodes(1, "--memory", "64MiB", "--request-memory", "144MiB", redis_ports=ports.free(1),
                             lease_ms=cluster.DEFAULT_LEASE_MS)
        self.addCleanup(nodes.end)
        nodes.programs = {1: bursts.PROGRAM}
        nodes.start()
        length = STRING_MIB << 20

        def within_limit(condition):
            self.assertLess(bursts.private_mib(nodes.pid(1)), STRING_MIB * 7 // 4)
            return condition
        with nodes.connect(1) as link:
            link.sendall(bursts.pack("SETBIT", "bits", 8 * length - 1, 1) + bursts.pack("BITOP", "NOT", "not", "bits"))
            # The flush starts after the WAL is synced, and the kill then interrupts it.
            cluster.wait_for("the flush has begun", lambda: within_limit(store_metric(nodes, "used_bytes") > 4 << 20))
            nodes.kill(1)
        nodes.spawn(1)
        cluster.wait_for("the node serves again", lambda: within_limit(nodes.serves(1)))
        with nodes.connect(1) as link:
            self.assertRegex(bursts.exchange(link, bursts.pack("STRLEN", "not"))[0], b"^:%d\r" % length)


if __name__ == "__main__":
    unittest.main()
