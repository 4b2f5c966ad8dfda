"""Long commands, backlogs and large replies on a cluster with the default lease: clients wait, and nothing fails."""

import hashlib
import selectors
import socket

import redis  # type: ignore[import]

import cluster
import ports

# Runs for ARGV[1] seconds, whatever the speed of the machine.
SPIN = ("local stop = os.clock() + ARGV[1] while os.clock() < stop do end return redis.call('incr', 'runs')")
ENDLESS = "redis.call('set', 'endless', 1) while true do end"


class LongCommandsTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def setUp(self):
        super().setUp()
        self.primary = self.cluster.client(1).primary("runs")
        self.gateway, self.other = (node for node in self.cluster.numbers() if node != self.primary)
        self.connect(1).flushall()

    def port(self, node):
        return self.cluster.described[node - 1]["redis_port"]

    def connect(self, node):
        client = redis.Redis(port=self.port(node), password=self.cluster.token, socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def send(self, node, *command):
        connection = redis.Connection(port=self.port(node), password=self.cluster.token,
                                      socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(connection.disconnect)
        connection.send_command(*command)
        return connection

    def await_busy(self):
        """Returns when the primary no longer answers."""
        def is_busy():
            with socket.create_connection(("127.0.0.1", self.port(self.primary)), 0.3) as probe:
                probe.sendall(b"PING\r\n")
                try:
                    return not probe.recv(1)
                except TimeoutError:
                    return True
        cluster.wait_for("the primary is busy", is_busy)

    def set_time_limit(self, limit):
        self.addCleanup(self.cluster.succeed, "time-limit", "10s")
        self.cluster.succeed("time-limit", limit)
        self.cluster.settle()

    def test_scripts_longer_than_the_lease_only_make_other_clients_wait(self):
        self.use_default_lease()
        self.cluster.settle()
        epoch = self.cluster.client(self.gateway).metrics()["brusio_epoch"]
        subscriber = self.send(self.primary, "SUBSCRIBE", "news")
        subscriber.read_response()
        worker = self.send(self.other, "BRPOP", "jobs", 0)
        writes = [self.send(node, "PING") for node in self.cluster.numbers()]
        self.assertEqual([write.read_response() for write in writes], [b"PONG"] * 3)
        scripts = [self.send(self.gateway, "EVAL", SPIN, 0, 6.5)]
        self.await_busy()
        scripts.append(self.send(self.other, "EVAL", SPIN, 0, 1.5))
        # The forwarded data fills the primary's sockets for longer than a peer may otherwise leave them unread.
        for write in writes:
            write.send_command("SET", "key", "x" * 1000000)
        publishers = [self.send(self.gateway, "PUBLISH", "news", "x" * 3000) for _ in range(200)]
        self.assertEqual([publisher.read_response() for publisher in publishers], [1] * 200)
        self.assertEqual([write.read_response() for write in writes], [b"OK"] * 3)
        self.assertEqual(sorted(script.read_response() for script in scripts), [1, 2])
        self.connect(self.gateway).lpush("jobs", "job")
        self.assertEqual(worker.read_response(), [b"jobs", b"job"])
        self.assertEqual(self.cluster.client(self.gateway).metrics()["brusio_epoch"], epoch)
        self.assertGreater(self.cluster.client(self.primary).metrics()["brusio_busy_seconds_total"], 7)

    def test_a_node_stays_ready_between_long_scripts(self):
        self.use_default_lease()
        self.cluster.settle()
        scripts = [self.send(self.gateway, "EVAL", SPIN, 0, 1.5) for _ in range(3)]
        while not all(script.can_read() for script in scripts):
            answer = self.cluster.client(self.primary).ask("GET", "/readyz?check=serving")
            self.assertEqual(answer.status, 200, answer)

    def test_a_write_whose_client_has_given_up_does_not_run(self):
        self.use_default_lease()
        direct = self.send(self.primary, "PING")
        direct.read_response()
        script = self.send(self.gateway, "EVAL", SPIN, 0, 4)
        self.await_busy()
        direct.send_command("SET", "direct", "old")
        forwarded = self.send(self.other, "SET", "forwarded", "old")
        self.assertFalse(forwarded.can_read(timeout=1.5))
        direct.disconnect()
        forwarded.disconnect()
        self.assertEqual(script.read_response(), 1)
        self.connect(self.other).set("later", 1)
        self.assertEqual(self.connect(self.other).mget("direct", "forwarded"), [None, None])

    def test_a_stopped_script_has_no_effect_and_is_reported(self):
        self.set_time_limit("300ms")
        client = self.connect(self.gateway)
        before = self.cluster.client(self.gateway).metrics()["brusio_redis_stopped_total"]
        replies = client.pipeline(transaction=False).set("first", 1).eval(ENDLESS, 0).set("last", 1).execute(False)
        self.assertRegex(str(replies[1]), "time limit of 300 ms.*'brusio time-limit'")
        self.assertEqual(client.mget("first", "endless", "last"), [b"1", None, b"1"])
        self.assertEqual(self.cluster.client(self.gateway).metrics()["brusio_redis_stopped_total"], before + 1)
        self.assertIn(f"eval {hashlib.sha1(ENDLESS.encode()).hexdigest()} from", self.cluster.log(self.gateway))
        self.assertIn(ENDLESS.encode(), b" ".join(entry["command"] for entry in client.slowlog_get()))

    def test_the_time_limit_covers_a_whole_transaction(self):
        client = self.connect(self.gateway)
        client.rpush("list", *range(20000))
        self.set_time_limit("200ms")
        transaction = client.pipeline().set("before", 1)
        for _ in range(5000):
            transaction.lpos("list", "missing")
        self.assertRaisesRegex(redis.ResponseError, "the transaction was stopped", transaction.execute)
        self.assertIsNone(client.get("before"))

    def test_a_burst_of_large_replies_disconnects_only_a_client_that_does_not_read(self):
        size = 8000000
        self.connect(self.primary).set("large", "x" * size)
        readers = selectors.DefaultSelector()
        self.addCleanup(readers.close)
        for _ in range(40):
            reader = self.enterContext(socket.create_connection(("127.0.0.1", self.port(self.primary))))
            reader.sendall(f"AUTH {self.cluster.token}\r\nGET large\r\n".encode())
            readers.register(reader, selectors.EVENT_READ, [size])
        while readers.get_map():
            ready = readers.select(cluster.ANSWER_SECONDS)
            self.assertTrue(ready, "a reply is incomplete")
            for key, _ in ready:
                received = len(key.fileobj.recv(1 << 20))
                self.assertGreater(received, 0)
                key.data[0] -= received
                if key.data[0] <= 0:
                    readers.unregister(key.fileobj)
                    key.fileobj.close()
        stalled = [self.send(self.primary, "MGET", *["large"] * 7) for _ in range(6)]
        cluster.wait_for("a stalled client is disconnected",
                         lambda: "it has stopped reading or sending" in self.cluster.log(self.primary))
        for connection in stalled:
            connection.disconnect()
        self.assertTrue(self.connect(self.primary).ping())

    def test_a_pipelined_pop_leaves_a_pushed_element_to_an_earlier_waiter(self):
        client = self.connect(self.primary)
        waiter = self.send(self.primary, "BLPOP", "turn", 0)
        cluster.wait_for("the client is blocked", lambda: client.info("clients")["blocked_clients"] == 1)
        self.assertEqual(client.pipeline(transaction=False).rpush("turn", "token").lpop("turn").execute(), [1, None])
        self.assertEqual(waiter.read_response(), [b"turn", b"token"])

    def test_a_flush_ends_the_wait_for_a_consumer_group(self):
        client = self.connect(self.gateway)
        client.xgroup_create("stream", "group", mkstream=True)
        waiter = self.send(self.gateway, "XREADGROUP", "GROUP", "group", "a", "BLOCK", 0, "STREAMS", "stream", ">")
        cluster.wait_for("the client is blocked", lambda: client.info("clients")["blocked_clients"] == 1)
        client.flushall()
        self.assertTrue(waiter.can_read(timeout=20))
        self.assertRaises(redis.ResponseError, waiter.read_response)
