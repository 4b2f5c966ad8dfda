"""Hundreds of browsers follow one node, some of them without reading."""

import json
import socket
import subprocess
import time

import cluster

READERS = 300
SILENT = 20


def follow(port: int, token: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port), timeout=cluster.ANSWER_SECONDS)
    connection.sendall(f"GET /v1/events HTTP/1.1\r\nHost: t\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
    return connection


def read_until(connection: socket.socket, words: bytes) -> bytes:
    """All that has come until `words` have; fails when they do not."""
    seen = b""
    until = time.monotonic() + cluster.DEADLINE_SECONDS
    while words not in seen:
        piece = connection.recv(65536)
        if not piece or time.monotonic() > until:
            raise AssertionError(f"the stream ends without {words!r}: {seen[-500:]!r}")
        seen += piece
    return seen


class EventStreamsTest(cluster.ClusterTest):
    NODES = 1

    def test_hundreds_follow_one_node(self) -> None:
        client = self.cluster.client(1)
        readers = []
        for _ in range(READERS):
            readers.append(follow(client.port, client.token))
            self.addCleanup(readers[-1].close)
        for reader in readers[SILENT:]:
            self.assertIn(b" 200 ", read_until(reader, b"event: cluster").splitlines()[0])
        note = {"channel": "news", "link": "https://example.org/", "text": "read by many"}
        written = self.expect(client.post("/v1/annotations", note), 201).json()["annotation"]
        for reader in readers[SILENT:]:
            self.assertIn(b"event: annotation", read_until(reader, json.dumps(written["id"]).encode()))
        self.expect(client.write("key", "value"), 200)

    def test_a_scoped_token_receives_cluster_events_but_no_annotations(self) -> None:
        client = self.cluster.client(1)
        token = {"name": "scoped", "role": "read", "keyspaces": ["default"]}
        scoped = follow(client.port, self.expect(client.post("/v1/tokens", token), 201).json()["token"])
        unscoped = follow(client.port, client.token)
        for reader in scoped, unscoped:
            self.addCleanup(reader.close)
            self.assertIn(b" 200 ", read_until(reader, b"event: cluster").splitlines()[0])
        note = {"channel": "secret", "link": "https://example.org/", "text": "not for everyone"}
        self.expect(client.post("/v1/annotations", note), 201)
        read_until(unscoped, b"event: annotation")
        self.expect(client.post("/v1/keyspaces", {"name": "afterwards"}), 201)
        self.assertNotIn(b"event: annotation", read_until(scoped, b"afterwards"))


class WatchTest(cluster.ClusterTest):
    NODES = 3

    def watch(self, node: int, query: str = "", until: str = "") -> list[tuple[str, str, dict[str, str]]]:
        """The events, with their ids, up to the first one that has these words."""
        client = self.cluster.client(node)
        with socket.create_connection(("127.0.0.1", client.port), timeout=cluster.ANSWER_SECONDS) as connection:
            connection.sendall(f"GET /v1/watch/default{query} HTTP/1.0\r\nHost: t\r\n"
                               f"Authorization: Bearer {client.token}\r\n\r\n".encode())
            text = read_until(connection, until.encode()).decode().split("\r\n\r\n")[1]
        events = []
        for event in text.split("\n\n"):
            fields = dict(line.split(": ", 1) for line in event.splitlines() if ": " in line)
            if "event" in fields and "data" in fields:
                events.append((fields["event"], fields.get("id", ""), json.loads(fields["data"])))
        return events

    def test_every_node_tells_each_keys_versions_in_order(self) -> None:
        writers = self.cluster.all_clients()
        self.expect(writers[0].put("watched", b"0"), 201)
        begins = {node: self.watch(node, "?from=0", "event: current")[-1][1] for node in self.cluster.numbers()}
        tags = [writers[number % 3].put("watched", b"%d" % number).etag.strip('"') for number in range(1, 30)]
        self.expect(writers[1].delete("watched"), 200)
        for node, begin in begins.items():
            events = self.watch(node, f"?prefix=watch&from={begin}", "event: delete")
            self.assertEqual([change["version"] for name, _, change in events if name == "put"], tags, node)
            self.assertEqual([change["replaced"] for _, _, change in events][1:], tags)

    def test_the_program_prints_changes(self) -> None:
        program = subprocess.Popen([cluster.BRUSIO, "--dir", self.cluster.directory, "watch", "--prefix", "seen/"],
                                   stdout=subprocess.PIPE, text=True)
        self.addCleanup(program.stdout.close)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        client = self.cluster.client(1)
        printed: list[str] = []
        threads = cluster.Threads()
        threads.start(lambda: printed.extend(program.stdout.readline() for _ in range(2)))

        def is_printed() -> bool:
            client.put("unseen", b"")
            client.put("seen/a b", b"")
            return len(printed) == 2

        cluster.wait_for("both lines", is_printed)
        threads.join()
        self.assertRegex(printed[0], "^put seen/a b [0-9a-f]+-[0-9]+\n$")
        client.ask("PUT", "/v1/kv/default/seen%2Fshort?ttl=1", b"")
        lines = iter(program.stdout.readline, "")
        self.assertRegex(next(line for line in lines if line.startswith("expired")),
                         "^expired seen/short [0-9a-f]+-[0-9]+\n$")

    def test_who_comes_back_after_a_restart_is_told_all(self) -> None:
        self.use_default_lease()
        client = self.cluster.client(1)
        for number in range(5):
            client.put(f"all/{number}", b"")
        begin = self.watch(2, "?from=0", "event: current")[-1][1]
        self.cluster.kill(2)
        client.delete("all/0")
        self.cluster.restart(2)
        self.cluster.settle()
        events = self.watch(2, f"?prefix=all/&from={begin}", "event: current")
        self.assertEqual([name for name, _, _ in events], ["reset"] + ["put"] * 4 + ["current"])
        self.assertEqual({change.get("key") for _, _, change in events[1:-1]}, {f"all/{n}" for n in range(1, 5)})
