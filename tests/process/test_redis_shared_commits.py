"""The writes of a pipeline share few commits, and its replies are those of separate commands."""

import re
import signal
import typing
import unittest

import cluster
import routine_events
from routine_events import run


def repeated(lines: str, count: int) -> list[list[bytes]]:
    return [line.replace("#", str(number)).encode().split() for number in range(count) for line in lines.split(",")]


class SharedCommitsTest(routine_events.RoutineEventsCase):
    def total(self, node: int, pattern: str) -> float:
        text = self.nodes.client(node).ask("GET", "/metrics").body.decode()
        return sum(map(float, re.findall(rf"^brusio_{pattern} (\S+)$", text, re.MULTILINE)))

    def submit(self, node: int, commands: list[list[bytes]]) -> tuple[typing.Any, float]:
        """Returns the replies, and the number of requests that they needed."""
        connection, requests = self.connect(node), 'requests_total{kind="run".*}'
        before = self.total(node, requests)
        return connection.pipeline(commands), self.total(node, requests) - before

    def check_messages(self, name: str) -> None:
        for node in 1, 2, 3:
            channel = f"{name}{node}"
            subscribers = [self.connect(each, f"SUBSCRIBE {channel}") for each in (1, 2, 3)]
            self.connect(2, f"SSUBSCRIBE {channel}")
            replies, requests = self.submit(node, repeated(
                f"SET k #,PUBLISH {channel} #,GET k,SELECT 0,SPUBLISH {channel} x,PUBLISH none x", 40))
            self.assertEqual(replies, [reply for number in range(40)
                                       for reply in (b"+OK", b":3", b"$%d" % number, b"+OK", b":1", b":0")])
            self.assertIn(requests, range(1, 20))
            _, requests = self.submit(node, repeated(f"MULTI,PUBLISH {channel} #,SET k #,EXEC", 40))
            self.assertIn(requests, range(1, 20))
            for subscriber in subscribers:
                self.assertEqual([int(subscriber.read()[-1][1:]) for _ in range(80)], [*range(40)] * 2)

    def test_messages_share_the_commit_and_count_their_receivers(self) -> None:
        self.check_messages("whole")
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":2}')
        self.await_replicas(2)
        self.check_messages("sharded")

    def test_a_refused_command_fails_neither_its_neighbors_nor_their_messages(self) -> None:
        self.connect(3, "SUBSCRIBE c")
        replies, _ = self.submit(2, repeated("SET k v,INCR k,PUBLISH c x,PUBLISH +slave x,DEL k,PUBLISH c x,"
                                             "BLPOP k 0.01,PUBLISH c x,SELECT x", 2))
        self.assertEqual([reply[:3] for reply in replies],
                         [b"+OK", b"-ER", b":1", b"-NO", b":1", b":1", b"_", b":1", b"-ER"] * 2)

    def test_a_node_that_stops_sends_the_replies_that_wait_for_a_count(self) -> None:
        self.change_keyspace(b'{"strategy":"consistent","replication_factor":1}')
        self.await_replicas(1)
        primary = self.primary()
        gateway, paused = (node for node in (1, 2, 3) if node != primary)
        writer, subscriber = self.connect(gateway), self.connect(gateway, "SUBSCRIBE c")
        self.nodes.send(paused, signal.SIGSTOP)
        self.addCleanup(self.nodes.send, paused, signal.SIGCONT)
        writer.send(repeated("INCR k,PUBLISH c x,INCR k", 1))
        subscriber.read()
        self.assertEqual(writer.read(), b":1")
        self.nodes.stop_node(gateway)
        self.assertIn(writer.read(), (b":0", b":1"))

    def test_a_request_takes_1024_commands(self) -> None:
        observer = self.connect(2)
        self.connect(2).send(repeated("BLPOP none 0", 1) + repeated("TIME", 1100))
        cluster.wait_for("the commands have joined the blocked one",
                         lambda: b"cmdstat_time:calls=1023," in run(observer, "INFO commandstats"))
        replies, _ = self.submit(2, repeated("INCR n,MULTI,GET n,EXEC", 1500))
        self.assertEqual([reply[-1] for reply in replies[3::4]], [b"$%d" % (number + 1) for number in range(1500)])

    def test_the_values_that_a_pipeline_reads_after_its_write_are_not_replicated(self) -> None:
        primary, page = self.primary(), b"v" * 10_000
        self.connect(primary).require(b"SET", b"page", page)
        for node in 1, 2, 3:
            before = self.total(primary, "peer_sent_bytes_total")
            replies, _ = self.submit(node, repeated("INCR hits", 1) + repeated("GET page,GET hits", 50))
            self.assertTrue(replies == [b":%d" % node] + [b"$" + page, b"$%d" % node] * 50)
            self.assertLess(self.total(primary, "peer_sent_bytes_total") - before, 10 * len(page))


if __name__ == "__main__":
    unittest.main()
