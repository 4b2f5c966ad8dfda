"""Strategy changes, drills, watches and the demo must not mislead the operator or disturb other clients."""

import os
import socket
import subprocess
from typing import Any

import cluster
from test_event_streams import read_until
from test_typed_text import BARE, Terminal


class DrillTest(cluster.ClusterTest):
    NODES = 3
    LEASE_MS = cluster.DEFAULT_LEASE_MS
    cluster: Any

    def setUp(self) -> None:
        self.addCleanup(self.recover_all)

    def open_watch(self, node: int) -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", self.cluster.http_port(node)), cluster.ANSWER_SECONDS)
        self.addCleanup(connection.close)
        connection.sendall(f"GET /v1/watch/default HTTP/1.0\r\nAuthorization: Bearer {self.cluster.token}\r\n\r\n"
                           .encode())
        return connection

    def expect_closed(self, connection: socket.socket) -> None:
        """Reads to the end of the stream. A second heartbeat means that the node keeps it open."""
        text = b""
        while piece := connection.recv(4096):
            text += piece
            self.assertLess(text.count(b":\n\n"), 2)

    def test_the_copies_exist_when_a_strategy_change_returns(self) -> None:
        client = self.cluster.client(1)
        for method, path in (("POST", "/set_replication_strategy"), ("PATCH", "/v1/keyspaces/default")):
            self.set_strategy("consistent", 1)
            answer = self.expect(client.ask(method, path, b'{"strategy": "full"}'), 200).json()
            self.assertEqual((answer["copies_held"], answer["moves_left"]), (3, 0))
        values = {f"key-{number}": "value" for number in range(10)}
        self.write_all(values)
        for node in (1, 2, 3):
            self.fail_node(node)
        self.recover_node(3)
        self.expect_values(values)

    def test_a_move_that_cannot_finish_is_reported(self) -> None:
        self.set_strategy("consistent", 2)
        self.fail_node(3)
        self.assertIn("the move is still running", self.cluster.succeed("strategy", "full").output)
        self.assertRegex(self.cluster.succeed("nodes", "ls").output, "node 3 is in a drill: .* still votes")

    def test_a_watch_leaves_a_failed_node(self) -> None:
        self.set_strategy("full")
        connection = self.open_watch(1)
        self.assertIn(b" 200 ", read_until(connection, b"\n\n"))
        path = os.path.join(self.cluster.scratch, "watched")
        with open(path, "wb") as output:
            program = subprocess.Popen([cluster.BRUSIO, "--dir", self.cluster.directory, "watch"], stdout=output)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)

        def has_printed(key: str) -> bool:
            with open(path, encoding="utf-8") as stream:
                return f"put {key} " in stream.read()

        cluster.wait_for("the watch to start", lambda: self.cluster.client(2).put("one", b"") and has_printed("one"))
        self.fail_node(1, through=2)
        self.expect(self.cluster.client(2).put("two", b""), 201)
        self.expect_closed(connection)
        self.assertIn(b" 503 ", read_until(self.open_watch(1), b"unavailable"))
        cluster.wait_for("the change from another endpoint", lambda: has_printed("two"))

    def test_a_watch_ends_without_a_quorum(self) -> None:
        self.set_strategy("full")
        connection = self.open_watch(1)
        self.assertIn(b" 200 ", read_until(connection, b"\n\n"))
        self.addCleanup(self.cluster.start)
        self.cluster.kill(2)
        self.cluster.kill(3)
        self.expect_closed(connection)
        self.assertIn(b" 503 ", read_until(self.open_watch(1), b"cut_off"))

    def test_the_demo_asks_first_and_leaves_other_keyspaces_alone(self) -> None:
        self.set_strategy("full")
        client = self.cluster.client(1)
        terminal = Terminal([cluster.BRUSIO, "demo", "--dir", self.cluster.directory], BARE)
        terminal.wait_for("Continue? [y/N]")
        terminal.type("n\n")
        self.assertIn("nothing was changed", terminal.finish())
        terminal = Terminal([cluster.BRUSIO, "demo", "--dir", self.cluster.directory], BARE)
        terminal.wait_for("Continue? [y/N]")
        terminal.type("y\n")
        strategies = set()
        while terminal.read():
            strategies.add(client.ask("GET", "/v1/keyspaces/default").json()["keyspace"]["strategy"])
        output = terminal.finish()
        self.assertEqual((terminal.process.returncode, strategies), (0, {"full"}), output)

    def test_the_menu_lists_keys_and_quits(self) -> None:
        self.write_all({"menu/a": "1", "other": "2"})
        output = self.cluster.succeed("menu", standard_input=b"l\nmenu/\nq\n2\nafter-quit\nvalue\n").output
        self.assertIn("menu/a\n", output)
        self.assertNotIn("other\n", output)
        self.expect_values({"after-quit": None})
