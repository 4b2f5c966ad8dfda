"""Reads need no request, and the short writes or messages of clients share one. No client can tell the difference."""

import contextlib
import os
import signal
import unittest

import cluster
import ports
from differential.connection import Connection

OK = b"+OK"


def words(lines):
    return [line.encode().split() for line in lines.split(",")]


@contextlib.contextmanager
def paused(pid):
    """The node finds everything that is sent meanwhile in one turn."""
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


class SingleNode(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, token=None):
        connection = Connection(self.cluster.described[0]["redis_port"], token or self.cluster.token, 3)
        self.addCleanup(connection.close)
        return connection

    def create_token(self, name, prefix):
        return self.cluster.succeed("--json", "tokens", "create", name, "--role", "write", "--prefix",
                                    prefix).json()["token"]

    def requests(self):
        return sum(count for series, count in self.cluster.client(1).metrics().items()
                   if series.startswith('brusio_requests_total{kind="run"'))


class DirectReads(SingleNode):
    def test_reads_of_every_type_need_no_request(self):
        client = self.connect()
        client.pipeline(words("SET s v,HSET h f v,RPUSH l a b,SADD t m,ZADD z 1 m,XADD x 1-1 f v"))
        reads = words("GET s,MGET s none,HGET h f,LRANGE l 0 0,SISMEMBER t m,ZRANK z m,XLEN x,OBJECT ENCODING none")
        reads.append([b"EVAL_RO", b"return redis.call('get', KEYS[1])", b"1", b"s"])
        expected = [b"$v", [b"*", b"$v", b"_"], b"$v", [b"*", b"$a"], b":1", b":0", b":1", b"_", b"$v"]
        self.assertEqual(client.pipeline(reads), expected)
        for read, reply in zip(reads, expected, strict=True):
            # A read becomes a request if the machine is so busy that it loses its turn.
            def is_direct(read=read, reply=reply):
                before = self.requests()
                self.assertEqual(client.pipeline([read, read]), [reply, reply])
                return self.requests() == before
            cluster.wait_for(f"{read} runs directly", is_direct)

    def test_a_read_that_cannot_run_directly_keeps_its_place_and_counts_once(self):
        client = self.connect()
        large = b"x" * (3 << 20)
        client.pipeline([[b"SET", b"large", large], *words("SET small v,RPUSH list a,CONFIG RESETSTAT")])
        client.pipeline(words("STRLEN small"))
        replies = client.pipeline(words("GET small,GET list,GET none,GET large,GET small"))
        self.assertRegex(replies.pop(1), b"^-WRONGTYPE")
        self.assertEqual(replies, [b"$v", b"_", b"$" + large, b"$v"])
        info = client.require(b"INFO", b"stats", b"commandstats")
        self.assertRegex(info, rb"cmdstat_get:calls=5,.*failed_calls=1\b")
        self.assertRegex(info, rb"keyspace_hits:5\r\nkeyspace_misses:1\r")

    def test_inline_commands_and_long_argument_lists_mix_with_other_reads(self):
        client = self.connect()
        client.pipeline(words("MSET a 1 b 2"))
        client.pipeline(words("STRLEN a"))
        get = b"*2\r\n$3\r\nGET\r\n$1\r\na\r\n"
        client.socket.sendall(b"GET b\r\n" + get + b"GET b\r\nGET a\r\n" + get)
        self.assertEqual([client.read() for _ in range(5)], [b"$2", b"$1", b"$2", b"$1", b"$1"])
        many = [[b"MGET", *[key] * count] for key, count in ((b"a", 100), (b"b", 100), (b"a", 500), (b"b", 1))]
        self.assertEqual(client.pipeline(many), [[b"*", *[b"$1" if read[1] == b"a" else b"$2"] * len(read[1:])]
                                                 for read in many])

    def test_each_read_stays_within_the_tokens_prefix(self):
        self.connect().pipeline(words("MSET own:key 1 secret 2"))
        replies = self.connect(self.create_token("reader", "own:")).pipeline(
            words("GET own:key,GET secret,GET own:key,MGET own:key secret"))
        self.assertEqual([reply[:7] for reply in replies], [b"$1", b"-NOPERM", b"$1", b"-NOPERM"])


class WriteGroups(SingleNode):
    def together(self, pipelines, tokens=None):
        """Sends each pipeline on its own connection, and returns the replies and the number of requests."""
        clients = [self.connect((tokens or {}).get(number)) for number in range(len(pipelines))]
        before = self.requests()
        with paused(self.cluster.pid(1)):
            for client, pipeline in zip(clients, pipelines):
                client.send(pipeline)
        replies = [[client.read() for _ in pipeline] for client, pipeline in zip(clients, pipelines)]
        return replies, self.requests() - before

    def test_clients_share_requests_and_get_their_own_replies(self):
        pipelines = [words(f"SET own{n} {n},INCRBY own{n} 100,INCR all") for n in range(40)]

        def is_shared():
            self.connect().require(b"DEL", b"all")
            replies, requests = self.together(pipelines)
            self.assertEqual([each[:2] for each in replies], [[OK, b":%d" % (n + 100)] for n in range(40)])
            self.assertCountEqual([each[2] for each in replies], [b":%d" % n for n in range(1, 41)])
            return requests <= 10
        cluster.wait_for("the writes share requests", is_shared)

    def test_a_failure_affects_only_its_own_client(self):
        self.cluster.succeed("time-limit", "200ms")
        self.addCleanup(self.cluster.succeed, "time-limit", "10s")
        endless = [[b"EVAL", b"redis.call('set', 'never', 1) while true do end", b"0"]]
        self.connect().pipeline([*words("RPUSH typed a"), [b"SCRIPT", b"LOAD", endless[0][1]]])
        tokens = {4: self.create_token("writer", "own:")}
        failures = {b"-WRONGTYPE": words("INCR typed"), b"-NOSCRIPT": words(f"EVALSHA {'0' * 40} 0"),
                    b"-ERR the script was stopped": endless, b"-ERR string exceeds": words("SETRANGE far 999999999 x")}
        for position in 0, 2:
            for error, failing in failures.items():
                self.connect().require(b"DEL", b"count")
                pipelines = [words("INCR count")] * 7
                pipelines[position] = failing
                replies = [each[0] for each in self.together(pipelines, tokens)[0]]
                self.assertEqual(replies.pop(4)[:7], b"-NOPERM")
                self.assertEqual(replies.pop(position)[:len(error)], error)
                self.assertCountEqual(replies, [b":%d" % n for n in range(1, 6)])
                self.assertEqual(self.connect().pipeline(words("MGET count never")), [[b"*", b"$5", b"_"]])

    def test_a_blocked_client_gets_its_element_before_another_clients_pop(self):
        worker, observer = self.connect(), self.connect()
        worker.send(words("BLPOP jobs 0"))
        cluster.wait_for("the worker is blocked", lambda: b"blocked_clients:1" in observer.require(b"INFO", b"clients"))
        replies, _ = self.together([words("RPUSH jobs one"), words("LPOP jobs"), words("INCR beside")])
        self.assertEqual((worker.read(), replies), ([b"*", b"$jobs", b"$one"], [[b":1"], [b"_"], [b":1"]]))


class SharedMessages(cluster.ClusterTest):
    NODES = 2
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node):
        connection = Connection(self.cluster.described[node]["redis_port"], self.cluster.token, 2)
        self.addCleanup(connection.close)
        return connection

    def test_each_publisher_gets_the_counts_of_its_own_messages(self):
        """Channel n has n subscribers on the other node. A long message and PUBSUB interrupt the sharing."""
        subscribers = [self.connect(1) for _ in range(4)]
        for number, subscriber in enumerate(subscribers):
            for channel in range(number + 1, 5):
                subscriber.require(b"SUBSCRIBE", b"%d" % channel)
        channels = [[(client + step) % 5 for step in range(client % 3 + 1)] for client in range(12)]
        pipelines = [[[b"PUBLISH", b"%d" % channel, b"x" * (20000 if client == 7 else 1)] for channel in own]
                     for client, own in enumerate(channels)]
        publishers, asker = [self.connect(0) for _ in pipelines], self.connect(0)
        with paused(self.cluster.pid(1)):
            for number, (publisher, pipeline) in enumerate(zip(publishers, pipelines, strict=True)):
                publisher.send(pipeline)
                if number == 3:
                    asker.send(words("PUBSUB NUMSUB 3"))
        self.assertEqual([[publisher.read() for _ in own] for publisher, own in zip(publishers, channels, strict=True)],
                         [[b":%d" % channel for channel in own] for own in channels])
        self.assertEqual(asker.read(), [b"*", b"$3", b":3"])
        expected = [b"$%d" % channel for own in channels for channel in own if channel > 0]
        self.assertCountEqual([subscribers[0].read()[2] for _ in expected], expected)


if __name__ == "__main__":
    unittest.main()
