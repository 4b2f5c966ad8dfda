"""CLIENT, client-side caching, MONITOR, CONFIG, shard channels and Sentinel, on a cluster of three nodes."""

import unittest

import redis  # type: ignore[import]
import redis.sentinel  # type: ignore[import]

import cluster
import ports
from differential.connection import Connection

OK = b"+OK"
FLUSH = [b">", b"$invalidate", b"_"]


def invalidation(*keys):
    return [b">", b"$invalidate", [b"*", *(b"$" + key for key in keys)]]


def run(connection, line):
    return connection.pipeline([line.encode().split()])[0]


class ConnectionsTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def port(self, node):
        return self.cluster.described[node - 1]["redis_port"]

    def connect(self, node, *commands, protocol=3, token=None):
        connection = Connection(self.port(node), token or self.cluster.token, protocol)
        self.addCleanup(connection.close)
        for command in commands:
            connection.require(*command.encode().split())
        return connection

    def create_token(self, name, *options):
        token = self.cluster.succeed("--json", "tokens", "create", name, "--role", "write", *options).json()["token"]
        for node in self.cluster.numbers():
            client = cluster.Client(self.cluster.http_port(node), token)
            self.addCleanup(client.close)
            cluster.wait_for("the node knows the token", lambda: client.ask("GET", "/v1/nodes").status != 401)
        return token

    def names(self, connection, options=""):
        lines = run(connection, "CLIENT LIST " + options)[len(b"=txt:"):].splitlines()
        return sorted(name for line in lines if (name := line.split(b" name=")[1].split(b" ")[0]))

    def test_client_list_covers_all_nodes_and_filters(self):
        long_name = "n" * 5000
        first = self.connect(1, "CLIENT SETNAME a")
        second = self.connect(2, "CLIENT SETNAME b", "SUBSCRIBE news")
        third = self.connect(3, "CLIENT SETNAME " + long_name)
        ids = [run(connection, "CLIENT ID")[1:].decode() for connection in (first, second, third)]
        self.assertEqual(self.names(first), [b"a", b"b", long_name.encode()])
        self.assertEqual(self.names(first, "TYPE pubsub"), [b"b"])
        self.assertEqual(self.names(first, "TYPE replica"), [])
        self.assertEqual(self.names(third, f"ID {ids[1]} {ids[0]} {ids[1]} 1"), [b"a", b"b"])
        self.assertEqual(run(first, "CLIENT LIST ID"), b"-ERR syntax error")

        scoped = self.connect(1, "CLIENT SETNAME scoped", token=self.create_token("lister", "--prefix", "x:"))
        self.assertEqual(self.names(scoped), [b"scoped"])
        self.assertEqual(run(scoped, "ACL WHOAMI"), b"$lister")
        self.assertEqual(run(scoped, f"CLIENT KILL ID {ids[1]}"), b":0")

        third.send([[b"BLPOP", b"nothing", b"0"]])
        cluster.wait_for("the client is unblocked", lambda: run(first, f"CLIENT UNBLOCK {ids[2]}") == b":1")
        self.assertEqual(third.read(), b"_")
        self.assertEqual(run(first, "CLIENT KILL TYPE pubsub"), b":0")
        self.assertEqual(run(first, f"CLIENT KILL ID {ids[1]}"), b":1")
        self.assertRaises(ConnectionError, second.read)

    def test_shard_channels_are_separate_from_channels(self):
        sharded, plain = self.connect(2), self.connect(3, "PSUBSCRIBE ro*")
        publisher = self.connect(1)
        self.assertEqual(run(sharded, "SSUBSCRIBE room"), [b">", b"$ssubscribe", b"$room", b":1"])
        self.assertEqual(run(publisher, "PUBSUB SHARDCHANNELS"), [b"*", b"$room"])
        self.assertEqual(run(publisher, "PUBSUB SHARDNUMSUB room"), [b"*", b"$room", b":1"])
        self.assertEqual(publisher.pipeline([[b"PUBLISH", b"room", b"1"], [b"SPUBLISH", b"room", b"2"]]), [b":1"] * 2)
        self.assertEqual(sharded.read(), [b">", b"$smessage", b"$room", b"$2"])
        self.assertEqual(plain.read()[-1], b"$1")
        self.assertEqual(run(plain, "PING"), b"+PONG")
        self.assertEqual(run(sharded, "SUNSUBSCRIBE"), [b">", b"$sunsubscribe", b"$room", b":0"])

    def test_a_write_on_any_node_invalidates_a_read_key_once(self):
        writer = self.connect(3, "HSET cache:hash f 1", "SET cache:string 1")
        for node in self.cluster.numbers():
            reader = self.connect(node, "GET cache:string", "CLIENT TRACKING ON", "GET cache:string",
                                  "HGET cache:hash f", "GET cache:last")
            for command in "INCR cache:string", "INCR cache:string", "HINCRBY cache:hash f 1":
                run(writer, command)
            self.assertEqual([reader.read(), reader.read()],
                             [invalidation(b"cache:string"), invalidation(b"cache:hash")])
            run(writer, "FLUSHDB")
            self.assertEqual(reader.read(), FLUSH)

    def test_an_expiry_invalidates(self):
        reader = self.connect(2, "SET brief 1", "GET brief", "CLIENT TRACKING ON", "GET brief")
        self.connect(1, "PEXPIRE brief 1")
        self.assertEqual(reader.read(), invalidation(b"brief"))

    def test_a_transaction_is_tracked_from_its_execution(self):
        writer = self.connect(1)
        reader = self.connect(2, "CLIENT TRACKING ON OPTIN", "GET opt:unmarked", "CLIENT CACHING YES", "MULTI",
                              "GET opt:marked")
        run(writer, "SET opt:marked 1")
        self.assertEqual(run(reader, "EXEC"), [b"*", b"$1"])
        run(writer, "SET opt:unmarked 1")
        run(writer, "SET opt:marked 2")
        self.assertEqual(reader.read(), invalidation(b"opt:marked"))

    def test_a_cache_never_keeps_an_old_value_while_reads_race_with_writes(self):
        writer, reader = self.connect(1, "SET race 0"), self.connect(2, "CLIENT TRACKING ON")
        for last in range(3, 150, 3):
            writer.send([[b"INCR", b"race"]] * 3)
            cached = None
            while cached != b"$%d" % last:
                if cached is not None:
                    self.assertEqual(reader.read(), invalidation(b"race"))
                cached = run(reader, "GETRANGE race 0 -1")
                while isinstance(cached, list):
                    cached = reader.read()
            self.assertEqual([writer.read() for _ in range(3)][-1], b":%d" % last)

    def test_broadcasts_are_redirected_and_stay_within_the_scope(self):
        token = self.create_token("cacher", "--prefix", "mine:")
        receiver = self.connect(2, protocol=2, token=token)
        target = run(receiver, "CLIENT ID")[1:].decode()
        run(receiver, "SUBSCRIBE __redis__:invalidate")
        tracker = self.connect(2, f"CLIENT TRACKING ON BCAST REDIRECT {target}", token=token)
        self.assertIn(b"overlaps", run(tracker, f"CLIENT TRACKING ON BCAST REDIRECT {target} PREFIX m"))
        foreign = run(self.connect(2), "CLIENT ID")[1:].decode()
        self.assertIn(b"does not exist", run(tracker, f"CLIENT TRACKING ON BCAST REDIRECT {foreign}"))
        writer = self.connect(1, "MSET theirs:a 1 mine:a 1")
        self.assertEqual(receiver.read(), [b"*", b"$message", b"$__redis__:invalidate", [b"*", b"$mine:a"]])
        run(writer, f"CLIENT KILL ID {target}")
        self.assertRaises(ConnectionError, receiver.read)
        run(writer, "SET mine:b 1")
        self.assertEqual(tracker.read(), [b">", b"$tracking-redir-broken", b":" + target.encode()])

    def test_a_broadcast_has_one_message_for_each_prefix(self):
        reader = self.connect(2, "CLIENT TRACKING ON BCAST PREFIX a: PREFIX b: PREFIX unused:")
        self.connect(1, "MSET a:1 1 b:1 1 c:1 1 a:2 1")
        self.assertEqual([reader.read(), reader.read()], [invalidation(b"a:1", b"a:2"), invalidation(b"b:1")])
        self.assertEqual(run(reader, "PING"), b"+PONG")

    def test_the_oldest_tracked_keys_are_invalidated_at_the_limit(self):
        admin = self.connect(2, "CLIENT TRACKING ON BCAST PREFIX x: PREFIX y:")
        self.addCleanup(run, admin, "CONFIG SET tracking-table-max-keys 1000000")
        first = self.connect(2, "CLIENT TRACKING ON", "MGET old:1 old:2 old:3")
        second = self.connect(2, "CLIENT TRACKING ON", "GET old:3")
        self.assertIn(b"tracking_total_keys:3\r\ntracking_total_items:4\r\ntracking_total_prefixes:2\r\n",
                      run(admin, "INFO stats"))
        self.assertEqual(run(admin, "CONFIG SET tracking-table-max-keys 2"), OK)
        self.assertEqual(first.read(), invalidation(b"old:1"))
        self.assertEqual(run(second, "GET old:4"), b"_")
        self.assertEqual(first.read(), invalidation(b"old:2"))
        self.assertIn(b"tracking_total_keys:2\r\ntracking_total_items:3\r\n", run(admin, "INFO stats"))

    def test_a_key_whose_changes_the_node_cannot_see_is_invalidated_at_once(self):
        self.cluster.succeed("keyspaces", "create", "loose", "--mode", "optimistic")
        reader = self.connect(1)
        number = run(reader, "INFO databases").split(b":loose")[0].rsplit(b"db", 1)[1].decode()
        cluster.wait_for("the node stores the keyspace", lambda: run(reader, "SELECT " + number) == OK)
        self.assertIn(b"BCAST needs", run(reader, "CLIENT TRACKING ON BCAST"))
        self.assertEqual(run(reader, "CLIENT TRACKING ON"), OK)
        self.assertEqual([run(reader, "GET k"), reader.read()], [b"_", invalidation(b"k")])

    def test_monitor_needs_an_administrator_and_hides_tokens(self):
        token = self.create_token("monitored")
        self.assertIn(b"NOPERM", run(self.connect(1, token=token), "MONITOR"))
        monitor = self.connect(1, "MONITOR")
        self.connect(1, token=token).pipeline([[b"SET", b"k", b'a"\r\n\xff'], [b"GET", b"k"]])
        self.assertEqual([monitor.read().split(b"] ")[1] for _ in range(3)],
                         [b'"HELLO" "3"' + b' "(redacted)"' * 3, rb'"SET" "k" "a\"\r\n\xff"', b'"GET" "k"'])

    def test_monitor_and_the_slow_log_hide_passwords_in_settings(self):
        admin = self.connect(1, "CONFIG SET slowlog-log-slower-than 0")
        self.addCleanup(run, admin, "CONFIG SET slowlog-log-slower-than 10000")
        monitor = self.connect(1, "MONITOR")
        run(admin, "CONFIG SET maxclients 10000 masterauth hunter2")
        self.assertIn(b'"10000" "masterauth" "(redacted)"', monitor.read())
        self.assertEqual(run(admin, "SLOWLOG GET 1")[1][4][-3:], [b"$10000", b"$masterauth", b"$(redacted)"])

    def test_a_monitor_does_not_see_the_command_that_ends_it(self):
        monitor = self.connect(1, "MONITOR")
        self.assertEqual(run(monitor, "RESET"), b"+RESET")
        self.assertEqual(run(monitor, f"AUTH {self.cluster.token}"), OK)

    def test_config_set_changes_all_settings_or_none(self):
        admin = self.connect(1)
        self.assertEqual(run(admin, "CONFIG SET slowlog-max-len 5 MAXMEMORY-policy noeviction"), OK)
        self.assertIn(b"always 'yes'", run(admin, "CONFIG SET slowlog-max-len 6 appendonly no"))
        self.assertEqual(run(admin, "CONFIG GET SLOWLOG-MAX*"), [b"%", b"$slowlog-max-len", b"$5"])

    def test_the_event_new_reports_only_created_keys(self):
        listener = self.connect(2, "CONFIG SET notify-keyspace-events En", "SUBSCRIBE __keyevent@0__:new")
        self.addCleanup(run, self.connect(2), "CONFIG SET notify-keyspace-events E")
        self.connect(1, "SET new:a 1", "SET new:a 2", "RPUSH new:b 1", "RPUSH new:b 2", "DEL new:a", "SET new:a 3")
        self.assertEqual([listener.read()[-1] for _ in range(3)], [b"$new:a", b"$new:b", b"$new:a"])

    def test_keymiss_reports_the_reads_of_a_nodes_clients(self):
        listener = self.connect(2, "CONFIG SET notify-keyspace-events Em", "SUBSCRIBE __keyevent@0__:keymiss")
        self.addCleanup(run, self.connect(2), "CONFIG SET notify-keyspace-events E")
        self.connect(2, "SET miss:hit 1", "GET miss:hit", "GET miss:a", "MGET miss:hit miss:b", "DEL miss:none",
                     "MULTI", "INCR miss:hit", "HLEN miss:c", "EXEC")
        self.assertEqual([listener.read()[-1] for _ in range(3)], [b"$miss:a", b"$miss:b", b"$miss:c"])

    def test_memory_stats(self):
        client = redis.Redis(port=self.port(1), password=self.cluster.token)
        self.addCleanup(client.close)
        stats = client.memory_stats()
        self.assertGreaterEqual(stats["peak.allocated"], stats["total.allocated"])
        self.assertGreater(stats["total.allocated"], stats["clients.normal"])

    def test_every_node_is_a_sentinel_for_the_same_master(self):
        login = {"password": self.create_token("application", "--prefix", "app:")}
        addresses = [("127.0.0.1", self.port(node)) for node in self.cluster.numbers()]
        for address in addresses:
            sentinel = redis.sentinel.Sentinel([address], sentinel_kwargs=login, **login)
            self.addCleanup(sentinel.sentinels[0].close)
            cluster.wait_for("the node knows the others", lambda: len(sentinel.sentinels[0].sentinel_sentinels(
                "mymaster")) == 2)
            self.assertEqual(sentinel.discover_slaves("mymaster"), [])
            self.assertEqual(sentinel.discover_master("mymaster"), addresses[0])
        connection = self.connect(2, "SUBSCRIBE +switch-master", token=login["password"])
        self.assertEqual(run(connection, "SENTINEL GET-MASTER-ADDR-BY-NAME other"), b"_")
        self.assertEqual(run(connection, "ROLE")[1::2], [b"$master", [b"*"]])
        self.assertIn(b"NOPERM", run(self.connect(1), "PUBLISH +switch-master forged"))

    def test_a_scoped_token_subscribes_to_sentinel_events_but_receives_no_other_messages(self):
        listener = self.connect(2, protocol=2, token=self.create_token("jedis", "--prefix", "app:"))
        self.assertEqual(run(listener, "SUBSCRIBE +switch-master +sdown -sdown +slave"),
                         [b"*", b"$subscribe", b"$+switch-master", b":1"])
        self.assertEqual([listener.read()[2] for _ in range(3)], [b"$+sdown", b"$-sdown", b"$+slave"])
        self.connect(1, "PUBLISH -sdown secret")
        self.assertEqual(run(listener, "PING"), [b"*", b"$pong", b"$"])


if __name__ == "__main__":
    unittest.main()
