"""Pauses, restarts and handovers cause no Redis error, no needless redirection and no cache flush."""

import signal
import unittest

import cluster
import routine_events
from routine_events import run


def invalidation(key):
    return [b">", b"$invalidate", [b"*", b"$" + key]]


class RoutineEventsTest(routine_events.RoutineEventsCase):
    def test_a_stopping_node_answers_or_closes_and_returns_as_a_replica(self):
        waiter, writer = self.connect(1), self.connect(1)
        waiter.send([[b"BLPOP", b"jobs", b"0"]])
        self.nodes.send(1, signal.SIGTERM)
        with self.assertRaises(ConnectionError):
            while True:
                replies = writer.pipeline([line.split() for line in b"MULTI,SET k 1,PUBLISH c m,EXEC".split(b",")])
                self.assertEqual(replies[-1], [b"*", b"+OK", b":0"])
                self.assertEqual([run(writer, "PUBLISH c m"), run(writer, "GET k")], [b":0", b"$1"])
        self.assertRaises(ConnectionError, waiter.read)
        self.assertEqual(self.nodes.processes[1].wait(60), 0)
        self.connect(3, "SET k 2")
        self.nodes.restart(1)
        self.await_replicas(3)
        self.assertEqual(self.primary(), 2)
        self.await_master(2)
        self.change_keyspace(b'{"preferred_node":1}')
        cluster.wait_for("the preferred node takes over", lambda: self.primary() == 1)

    def test_a_handover_moves_no_client(self):
        self.await_master(1)
        self.expect(self.nodes.client(1).post("/v1/keyspaces/default/handover", {"node_id": 2}), 200)
        cluster.wait_for("all nodes know the primary", lambda: {self.primary(node) for node in (1, 2, 3)} == {2})
        self.assertEqual(run(self.connect(1, ports=self.nodes.redis_cluster_ports), "INCR k"), b":1")
        self.assertIn(b"-MOVED", run(self.connect(3, ports=self.nodes.redis_cluster_ports), "INCR k"))
        self.nodes.stop_node(3)
        self.nodes.restart(3)
        self.await_master(1)
        self.connect(1, "SENTINEL FAILOVER mymaster")
        self.await_master(2)

    def test_only_a_flush_invalidates_everything(self):
        reader = self.connect(1, "CLIENT TRACKING ON", "GET k", "GET marker")
        self.connect(1, "SELECT 3", "SET marker 1")
        self.assertEqual(reader.read(), invalidation(b"marker"))
        self.nodes.stop_node(1)
        with self.assertRaises(ConnectionError):
            self.assertEqual(reader.read(), invalidation(b"k"))
            reader.read()

    def test_a_sharded_keyspace_keeps_keys_cached_and_reports_an_expiry_once(self):
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":2}')
        self.await_replicas(2)
        subscribers = [self.connect(node, "SUBSCRIBE __keyevent@0__:expired", ports=self.nodes.redis_cluster_ports)
                       for node in (1, 2, 3)]
        writer = self.connect(self.primary(), "SET k 1")
        reader = self.connect(self.primary(), "CLIENT TRACKING ON")
        self.assertEqual([run(reader, "GET k") for _ in range(3)], [b"$1"] * 3)
        run(writer, "PEXPIRE k 1")
        self.assertEqual(reader.read(), invalidation(b"k"))
        self.assertEqual(subscribers[self.primary() - 1].read()[-1], b"$k")
        run(writer, "PUBLISH __keyevent@0__:expired end")
        self.assertEqual([each.read()[-1] for each in subscribers], [b"$end"] * 3)

    def test_a_node_tracks_keys_that_it_does_not_store(self):
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":1}')
        self.await_replicas(1)
        primary = self.primary()
        reader = self.connect(primary % 3 + 1, "CLIENT TRACKING ON NOLOOP")

        def stays_cached():
            if reader.pipeline([[b"GET", b"k"], [b"CLIENT", b"GETREDIR"]])[-1] == b":0":
                return True
            reader.read()
            return False

        cluster.wait_for("the node follows the primary's changes", stays_cached)
        self.assertEqual([run(reader, "SET k own"), run(reader, "GET {k}2")], [b"+OK", b"_"])
        self.connect(primary, "SET {k}2 other")
        self.assertEqual(reader.read(), invalidation(b"{k}2"))
        self.nodes.kill(primary)
        self.assertEqual(reader.read(), invalidation(b"k"))


if __name__ == "__main__":
    unittest.main()
