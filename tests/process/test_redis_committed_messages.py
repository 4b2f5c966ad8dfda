"""The messages of a script or a transaction are delivered if and only if its writes commit."""

import concurrent.futures
import contextlib
import itertools
import socket
import struct
import unittest

import cluster
import routine_events
from routine_events import run

SCRIPT = b"redis.call('rpush', KEYS[1], ARGV[1]) return redis.call('publish', 'news', ARGV[1])"


def script(key, text):
    return [b"EVAL", SCRIPT, b"1", key, text]


def read_until_end(subscriber):
    return list(iter(lambda: subscriber.read()[-1], b"$end"))


class CommittedMessagesTest(routine_events.RoutineEventsCase):
    def shard(self):
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":2}')
        self.await_replicas(2)

    def write_until_closed(self, node, name):
        with contextlib.suppress(ConnectionError):
            writer = self.connect(node)
            for number in itertools.count():
                writer.pipeline([script(b"k", b"%d.%d" % (name, number))])

    def test_a_replica_and_another_node_get_every_message_when_the_primary_dies(self):
        self.shard()
        victim = self.primary()
        others = [node for node in (1, 2, 3) if node != victim]
        subscribers = [self.connect(node, "SUBSCRIBE news") for node in others]
        reader = self.connect(others[0])
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            writers = [pool.submit(self.write_until_closed, victim, name) for name in range(8)]
            try:
                cluster.wait_for("the writers have begun", lambda: int(run(reader, "LLEN k")[1:]) > 200)
            finally:
                self.nodes.kill(victim)
        for writer in writers:
            writer.result()
        reader.require(*script(b"k", b"end"))
        for subscriber in subscribers:
            self.assertEqual(read_until_end(subscriber), run(reader, "LRANGE k 0 -2")[1:])

    def test_a_client_that_hangs_up_leaves_no_write_without_its_message(self):
        subscriber = self.connect(3, "SUBSCRIBE news")
        for number in range(100):
            writer, text = self.connect(2), b"%d" % number
            writer.send([[b"MULTI"], [b"PUBLISH", b"news", text], [b"RPUSH", b"k", text], [b"EXEC"]])
            writer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", number % 2, 0))
            writer.close()
        commands = b"MULTI,PING,LRANGE k 0 -1,SPUBLISH a b,PUBLISH +slave x,PUBLISH news end,ECHO e,DEL k,EXEC"
        _, pong, stored, shard, refused, _, echo, deleted = self.connect(2).pipeline(
            [line.split() for line in commands.split(b",")])[-1]
        self.assertEqual([pong, shard, refused[:7], echo, deleted], [b"+PONG", b":0", b"-NOPERM", b"$e", b":1"])
        self.assertEqual(read_until_end(subscriber), stored[1:])

    def test_one_publisher_keeps_its_order_across_shards_and_plain_messages(self):
        self.shard()
        subscribers = [self.connect(node, "SUBSCRIBE news") for node in (1, 2, 3)]
        texts = [b"%d" % number + b"." * (300_000 if number % 20 == 1 else 0) for number in range(150)] + [b"end"]
        self.connect(2).pipeline([script(b"k%d" % number, text) if number % 3 else [b"PUBLISH", b"news", text]
                                  for number, text in enumerate(texts)])
        for subscriber in subscribers:
            self.assertTrue(read_until_end(subscriber) == [b"$" + text for text in texts[:-1]])

    def test_subscribers_are_disconnected_when_the_only_copy_fails(self):
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":1}')
        self.await_replicas(1)
        subscriber = self.connect(3, "SUBSCRIBE news")
        self.nodes.kill(2)
        self.assertRaises(ConnectionError, subscriber.read)


if __name__ == "__main__":
    unittest.main()
