"""What Redis tools expect of a node: statistics, the slow log and control over connections."""

import typing
import unittest

import redis  # type: ignore[import]

import cluster
import ports

SECONDS = 60


class MonitoringTest(cluster.ClusterTest):
    NODES = 2
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int = 1, token: str = "") -> redis.Redis:
        client = redis.Redis(port=self.cluster.described[node - 1]["redis_port"], password=token or self.cluster.token,
                             socket_timeout=SECONDS)
        self.addCleanup(client.close)
        return client

    def send(self, node: int, *commands: str) -> typing.Any:
        """Sends a pipeline on a new connection, and returns the connection without reading the replies."""
        connection = self.connect(node).connection_pool.make_connection()
        self.addCleanup(connection.disconnect)
        connection.send_packed_command(connection.pack_commands([command.split() for command in commands]))
        return connection

    def test_info_counts_hits_misses_and_calls(self) -> None:
        for node in self.cluster.numbers():
            client = self.connect(node)
            client.config_resetstat()
            client.set("there", "$-1\r\n_\r\n")
            client.get("there")
            client.get("absent")
            with client.pipeline(transaction=False) as pipeline:
                pipeline.incr("there").get("there").mget("absent", "there", "absent").execute(raise_on_error=False)
            stats, commands = client.info("stats"), client.info("commandstats")
            self.assertEqual((stats["keyspace_hits"], stats["keyspace_misses"]), (3, 3))
            self.assertEqual((commands["cmdstat_get"]["calls"], commands["cmdstat_get"]["failed_calls"]), (3, 0))
            self.assertEqual(commands["cmdstat_incrby"]["failed_calls"], 1)
            self.assertGreater(commands["cmdstat_set"]["usec"], 0)
            self.assertNotIn("cmdstat_get", client.info())

    def test_info_counts_errors_and_latencies(self) -> None:
        client = self.connect(2)
        client.config_resetstat()
        client.set("text", "\r\n-FALSE error\r\n")
        for is_transaction in False, True:
            client.pipeline(is_transaction).get("text").incr("text").llen("text").execute(raise_on_error=False)
        self.assertRaises(redis.ResponseError, client.execute_command, "UNKNOWN")
        self.assertEqual(self.send(2, "INFO errorstats").read_response().split()[2:],
                         [b"errorstat_ERR:count=3", b"errorstat_WRONGTYPE:count=2"])
        info = client.info("all")
        self.assertEqual(info["total_error_replies"], 5)
        for name in "p50", "p99", "p99.9":
            self.assertTrue(1 <= info["latency_percentiles_usec_set"][name] / info["cmdstat_set"]["usec"] <= 1.125)

    def test_info_counts_errors_inside_other_replies(self) -> None:
        client, script = self.connect(2), "return {1, {redis.error_reply('NESTED error')}}"
        client.config_resetstat()
        for command in "EVAL", "EVAL_RO":
            for is_transaction in False, True:
                client.pipeline(is_transaction).execute_command(command, script, 0).get("text").execute()
        for words in ("EVAL", script, 0), ("SET", "text", 1, "EX", 0):
            watching = client.pipeline()
            watching.watch("text")
            watching.multi()
            watching.execute_command(*words).client_id().execute(raise_on_error=False)
        self.assertRaises(redis.ResponseError, client.script_load, "(")
        self.assertEqual(self.send(2, "INFO errorstats").read_response().split()[2:],
                         [b"errorstat_NESTED:count=5", b"errorstat_ERR:count=2"])

    def test_a_script_reads_the_info_of_its_clients_node(self) -> None:
        script = "return {redis.call('INCR', KEYS[1]), redis.call('INFO', 'server'), redis.call('INFO')}"
        for node in self.cluster.numbers():
            client, key = self.connect(node), f"runs:{node}"
            replies = [client.eval(script, 1, key), *client.pipeline().eval(script, 1, key).execute()]
            self.assertEqual([runs for runs, _, _ in replies], [1, 2])
            for _, server, everything in replies:
                self.assertIn(b"tcp_port:%d\r" % self.cluster.described[node - 1]["redis_port"], server)
                self.assertNotIn(b"# Memory", server)
                self.assertIn(b"# Memory", everything)

    def test_a_blocked_client_that_hangs_up_is_no_incident(self) -> None:
        client, incidents = self.connect(1), self.cluster.log(1).count("cannot serve")
        worker = self.send(1, "BLPOP never 0")
        cluster.wait_for("the client blocks", lambda: client.info("clients")["blocked_clients"] == 1)
        worker.disconnect()
        cluster.wait_for("the client is gone", lambda: client.info("clients")["blocked_clients"] == 0)
        self.assertEqual(self.cluster.log(1).count("cannot serve"), incidents)

    def test_info_counts_the_lookups_of_every_type(self) -> None:
        for node in self.cluster.numbers():
            client = self.connect(node)
            client.config_resetstat()
            client.hset("hash", "field", 1)
            client.hget("hash", "absent")
            client.exists("hash", "absent")
            client.pipeline().rpush("list", 1).lrange("list", 0, -1).smembers("absent").getdel("absent").execute()
            client.eval("redis.call('hlen', 'hash') redis.call('zcard', 'absent') redis.call('del', 'list')", 0)
            stats = client.info("stats")
            self.assertEqual((stats["keyspace_hits"], stats["keyspace_misses"]), (4, 4))

    def test_info_counts_expired_keys_on_every_replica(self) -> None:
        clients = [self.connect(node) for node in self.cluster.numbers()]
        for client in clients:
            client.config_resetstat()
        clients[0].set("short", 1, px=10)
        clients[0].set("deleted", 1, ex=1000)
        clients[0].delete("deleted")
        cluster.wait_for("the key to expire",
                         lambda: [each.info("stats")["expired_keys"] for each in clients] == [1, 1])

    def test_the_slow_log_keeps_the_newest_commands(self) -> None:
        client = self.connect(2)
        self.addCleanup(client.config_set, "slowlog-log-slower-than", 10000)
        client.config_set("slowlog-log-slower-than", 0)
        client.config_set("slowlog-max-len", 4)
        with client.pipeline(transaction=False) as pipeline:
            pipeline.set("a", 1).set("b", "x" * 130).delete(*"c" * 40).execute()
        client.publish("channel", "text")
        client.auth(self.cluster.token)
        client.get("a")
        self.assertEqual([entry["command"] for entry in client.slowlog_get(-1)],
                         [b"GET a", b"PUBLISH channel text", b"DEL " + b"c " * 30 + b"... (10 more arguments)",
                          b"SET b " + b"x" * 128 + b"... (2 more bytes)"])

    def test_a_long_pipeline_does_not_hide_a_slow_write(self) -> None:
        client = self.connect(2)
        script = b"local t = os.clock() while os.clock() - t < 0.1 do end return redis.call('set', 'slow', 1)"
        digest = client.script_load(script)
        client.evalsha(digest, 0)
        client.slowlog_reset()
        with client.pipeline(transaction=False) as pipeline:
            pipeline.evalsha(digest, 0)
            for _ in range(150):
                pipeline.set("a", 1)
            pipeline.execute()
        self.assertTrue([entry for entry in client.slowlog_get(-1)
                         if entry["command"].startswith(b"EVALSHA") and entry["duration"] >= 100000])

    def test_a_scoped_token_neither_sees_nor_kills_others(self) -> None:
        created = self.cluster.succeed("--json", "tokens", "create", "shop", "--role", "write", "--prefix", "shop:")
        root, shop = self.connect(1), self.connect(1, created.json()["token"])
        self.addCleanup(root.config_set, "slowlog-log-slower-than", 10000)
        root.config_set("slowlog-log-slower-than", 0)
        self.assertGreater(root.slowlog_len(), 0)
        self.assertEqual(shop.slowlog_get(), [])
        self.assertEqual(shop.client_kill_filter(_id=root.client_id()), 0)
        self.assertEqual(root.client_kill_filter(user="shop"), 1)

    def test_client_kill_closes_the_matching_connections(self) -> None:
        subscriber, bystander = self.send(1, "SUBSCRIBE a"), self.send(1, "CLIENT ID")
        subscriber.read_response()
        own_id = bystander.read_response()
        self.assertEqual(self.connect(1).client_kill_filter(_type="pubsub"), 1)
        self.assertRaises(redis.ConnectionError, subscriber.read_response)
        bystander.send_command("CLIENT", "KILL", "ID", own_id, "SKIPME", "no")
        self.assertEqual(bystander.read_response(), 1)
        self.assertRaises(redis.ConnectionError, bystander.read_response)

    def test_client_unblock_ends_a_wait(self) -> None:
        for node in self.cluster.numbers():
            client = self.connect(node)
            blocked = self.send(node, "CLIENT ID", "BLPOP none 0", "BLPOP none 0", "PING")
            blocked_id = blocked.read_response()
            cluster.wait_for("the first BLPOP to block", lambda: client.client_unblock(blocked_id))
            self.assertIsNone(blocked.read_response())
            cluster.wait_for("the second BLPOP to block", lambda: client.client_unblock(blocked_id, error=True))
            self.assertRaisesRegex(redis.ResponseError, "UNBLOCKED", blocked.read_response)
            self.assertEqual(blocked.read_response(), b"PONG")
            self.assertFalse(client.client_unblock(blocked_id))

    def test_a_blocked_client_ignores_a_value_of_another_type(self) -> None:
        client = self.connect()
        for waiting, arriving in (("BLPOP k 0", "RPUSH k job"), ("BLMOVE k done LEFT LEFT 0", "RPUSH k job"),
                                  ("BZPOPMIN k 0", "ZADD k 1 job"), ("XREAD BLOCK 0 STREAMS k 0", "XADD k * f job")):
            blocked = self.send(2, waiting)
            cluster.wait_for("a blocked client", lambda: self.connect(2).info("clients")["blocked_clients"] == 1)
            client.set("k", "text")
            self.assertRaisesRegex(redis.ResponseError, "WRONGTYPE", client.execute_command, *waiting.split())
            client.delete("k")
            client.execute_command(*arriving.split())
            self.assertIn("job", str(blocked.read_response()))
            client.delete("k")

    def test_a_blocked_consumer_soon_learns_that_its_stream_is_gone(self) -> None:
        client = self.connect()
        client.xgroup_create("stream", "group", mkstream=True)
        blocked = self.send(1, "XREADGROUP GROUP group consumer BLOCK 0 STREAMS stream >")
        cluster.wait_for("a blocked client", lambda: client.info("clients")["blocked_clients"] == 1)
        client.delete("stream")
        self.assertTrue(blocked.can_read(timeout=20))
        self.assertRaisesRegex(redis.ResponseError, "NOGROUP", blocked.read_response)

    def test_client_reply_suppresses_replies(self) -> None:
        connection = self.send(2, "SET n 0", "CLIENT REPLY SKIP", "INCR n", "INCR n", "CLIENT REPLY OFF",
                               *["INCR n", "GET n", "PUBLISH c x", "NOTHING"] * 100, "CLIENT REPLY ON", "GET n")
        self.assertEqual([connection.read_response() for _ in range(4)], [b"OK", 2, b"OK", b"102"])

    def test_client_reply_keeps_the_confirmations_of_subscriptions(self) -> None:
        connection = self.send(1, "CLIENT REPLY OFF", "SUBSCRIBE a", "PING", "UNSUBSCRIBE", "CLIENT REPLY ON")
        self.assertEqual([connection.read_response() for _ in range(3)],
                         [[b"subscribe", b"a", 1], [b"unsubscribe", b"a", 0], b"OK"])

    def test_missing_server_commands_look_unknown_and_give_advice(self) -> None:
        connection = self.send(1, "bgsave")
        self.assertRaisesRegex(redis.ResponseError, "^unknown command 'bgsave': .*backup", connection.read_response)

    def test_an_application_is_told_the_events_that_it_can_subscribe_to(self) -> None:
        token = self.cluster.succeed("--json", "tokens", "create", "spring", "--role", "write").json()["token"]
        with redis.Redis(port=self.cluster.described[0]["redis_port"], password=token) as client:
            self.assertEqual(client.config_get("notify-*"), {"notify-keyspace-events": "AKE"})

    def test_wait_returns_at_once_in_a_script(self) -> None:
        self.assertEqual(self.connect().eval("return redis.call('wait', 1, 0)", 0), 0)
        self.assertEqual(self.connect().wait(1, 0), 1)

    def test_command_getkeys_finds_fixed_and_counted_keys(self) -> None:
        for command, keys in ("MSET a 1 b 2", ["a", "b"]), ("EVAL x 2 a b c", ["a", "b"]), ("GET a", ["a"]):
            self.assertEqual(self.connect().command_getkeys(*command.split()), keys)


if __name__ == "__main__":
    unittest.main()
