"""`brusio backup`, `restore` and `digest`."""

from __future__ import annotations

import os
import shutil
import tempfile
from typing import Any

import cluster
import daemons
import ports
import reverse_proxy
from test_endpoints import Stand

KEYS = 400
PAIRS = 8
BACKUPS = 6


class Backup(cluster.ClusterTest):
    NODES = 3

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio-process-")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)

    def path(self, name: str) -> str:
        return os.path.join(self.scratch, name)

    def digests(self, among: Any = None, *options: str) -> dict[str, tuple[int, str]]:
        """Returns the number of keys and the digest of each keyspace."""
        answer = (among or self.cluster).succeed("--json", "digest", *options).json()
        return {each["name"]: (each["keys"], each["digest"]) for each in answer["keyspaces"]}

    def make(self, name: str, *options: str) -> None:
        self.cluster.succeed("keyspaces", "create", name, *options)

    def backed_up(self, *options: str) -> bytes:
        path = self.path("saved")
        self.assertTrue(self.cluster.succeed("--json", "backup", path, *options).json()["one_moment"])
        with open(path, "rb") as stream:
            return stream.read()

    def test_another_cluster_gets_equal_contents_and_settings(self) -> None:
        self.make("parts", "--strategy", "consistent", "--replication-factor", "2")
        self.make("loose", "--mode", "optimistic", "--retention", "3d")
        self.make("notes", "--mode", "optimistic", "--family")
        client = self.cluster.client(1)
        for keyspace in ("default", "parts", "loose", "notes/home"):
            for number in range(KEYS):
                value = os.urandom(number)
                self.assertEqual(client.kv("PUT", f"k{number}", value, keyspace=keyspace).status, 201)
        client.kv("DELETE", "k7", keyspace="parts")
        client.kv("PUT", b"\x00\xff", b"x" * (3 << 20), keyspace="parts")
        self.backed_up()
        other = self.new_cluster(1)
        other.succeed("restore", self.path("saved"))
        digests = self.digests()
        self.assertEqual(digests["parts"][0], KEYS)
        self.assertNotEqual(digests["parts"], digests["default"])
        self.assertEqual(self.digests(other), digests)

        def settings(of: Any) -> dict[str, Any]:
            told = {each["name"]: each for each in of.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]}
            return {name: (each.get("strategy"), each.get("replication_factor"), each.get("retention_ms"))
                    for name, each in told.items()}

        self.assertEqual(settings(other), settings(self.cluster))

    def test_a_backup_includes_recent_optimistic_writes_at_any_node(self) -> None:
        self.make("fresh", "--mode", "optimistic")
        for node in (1, 2, 3):
            for number in range(KEYS):
                self.cluster.client(node).kv("PUT", f"{node}-{number}", b"new", keyspace="fresh")
        self.backed_up("--keyspace", "fresh")
        self.assertEqual(self.digests(None, "--keyspace", "fresh")["fresh"][0], 3 * KEYS)
        other = self.new_cluster(1)
        other.succeed("restore", self.path("saved"))
        self.assertEqual(self.digests(other)["fresh"][0], 3 * KEYS)

    def test_a_backup_is_a_consistent_snapshot(self) -> None:
        """A client writes one key and then another. No backup contains the second write without the first, even if
        the keys are on different nodes."""
        self.make("moments", "--strategy", "consistent", "--replication-factor", "1")
        writers = cluster.Threads()
        failures: list[str] = []

        def write(pair: int) -> None:
            clients = [self.cluster.new_client(pair % 3 + 1), self.cluster.new_client((pair + 1) % 3 + 1)]
            number = 0
            while not writers.stopping.is_set():
                number += 1
                for name, client in zip("ab", clients):
                    if client.kv("PUT", f"{name}{pair}", str(number), keyspace="moments").status not in (201, 204):
                        failures.append(f"{name}{pair}")
            for client in clients:
                client.close()

        for pair in range(PAIRS):
            writers.start(write, pair)
        try:
            for number in range(BACKUPS):
                self.backed_up("--keyspace", "moments")
                name = f"copy-{number}"
                self.cluster.succeed("restore", self.path("saved"), "--keyspace", name)
                client = self.cluster.client(1)
                for pair in range(PAIRS):
                    first, second = (int(client.kv("GET", f"{key}{pair}", keyspace=name).body or 0) for key in "ab")
                    self.assertIn(first - second, (0, 1), (number, pair))
        finally:
            writers.stop()
        self.assertEqual(failures, [])

    def test_a_backup_of_shards_fails_if_a_node_cannot_be_paused(self) -> None:
        nodes = daemons.Daemons(3)
        self.addCleanup(nodes.end)
        nodes.prefixes = [[], [], ["env", f"BRUSIOD_ADVERTISE_HTTP=127.0.0.1:{ports.free(1)[0]}"]]
        nodes.start()
        node = ("--endpoint", f"http://127.0.0.1:{nodes.http_port(1)}", "--token", nodes.token)
        nodes.succeed(*node, "keyspaces", "create", "parts", "--strategy", "consistent", "--replication-factor", "2")
        nodes.settle()
        ran = nodes.command(*node, "backup", self.path("saved"))
        self.assertEqual((ran.status, os.listdir(self.scratch)), (5, []), ran)
        self.assertIn("at one moment", ran.errors)
        nodes.succeed(*node, "backup", self.path("saved"), "--keyspace", "default")
        nodes.succeed(*node, "digest")

    def test_an_optimistic_keyspace_is_read_many_keys_at_a_time(self) -> None:
        self.make("many", "--mode", "optimistic")
        rows = "key,value\n" + "".join(f"key{number},1\n" for number in range(KEYS))
        self.cluster.succeed("import", "-", "--keyspace", "many", standard_input=rows.encode())
        paths = []

        class Counting(reverse_proxy.Handler):
            def parse_request(self) -> bool:
                is_valid = super().parse_request()
                paths.append(self.path)
                return is_valid

        proxy = reverse_proxy.ReverseProxy(self.cluster.http_port(1))
        self.addCleanup(proxy.stop)
        proxy.RequestHandlerClass = Counting
        self.assertEqual(self.digests(None, "--endpoint", proxy.url, "--keyspace", "many")["many"][0], KEYS)
        self.assertLess(len(paths), KEYS / 10)

    def test_a_backup_fails_if_a_proxy_does_not_know_a_route(self) -> None:
        client = self.cluster.client(1)
        for route in ("/v1/counters", "/v1/time-limit", "/v1/lineage", "/v1/registry"):
            def forward(method: str, path: str, unknown: str = route) -> tuple[int, dict[str, Any]]:
                answer = client.ask(method, path)
                return (404, {"message": f"no route {path}"}) if path == unknown else (answer.status, answer.json())

            with self.subTest(route=route), Stand(forward) as proxy:
                ran = self.cluster.command("--endpoint", proxy.endpoint, "backup", self.path("saved"))
                proxy.shutdown()
                self.assertEqual((ran.status, os.listdir(self.scratch), proxy.asked[-1][1]), (1, [], route), ran)

    def test_a_damaged_file_is_refused_before_anything_is_written(self) -> None:
        self.make("good")
        self.cluster.succeed("put", "--keyspace", "good", "a", "1" * 1000)
        whole = self.backed_up("--keyspace", "good")
        middle = len(whole) // 2
        flipped = whole[:middle] + bytes([whole[middle] ^ 1]) + whole[middle + 1:]
        for bytes_, why in ((whole[:-1], "truncated"), (whole[:middle], "truncated"), (whole[:16], "truncated"),
                            (flipped, "damaged between bytes"), (whole + b"\n", "after the end"),
                            (b"", "empty"), (b'{"key":"a"}\n', "not a backup"),
                            (whole.replace(b"backup 3", b"backup 4", 1), "newer")):
            with self.subTest(why=why, length=len(bytes_)):
                ran = self.cluster.command("restore", "-", "--keyspace", "bad", standard_input=bytes_)
                self.assertEqual(ran.status, 1)
                self.assertIn(why, ran.errors)
        self.assertNotIn("bad", self.digests())
        self.cluster.succeed("restore", "-", "--keyspace", "bad", standard_input=whole)
        self.assertEqual(self.digests()["bad"], self.digests()["good"])

    def test_a_piped_backup_is_copied_to_tmpdir(self) -> None:
        self.make("piped")
        with tempfile.TemporaryDirectory() as directory:
            os.utime(directory, (0, 0))
            self.cluster.succeed("restore", "-", "--keyspace", "repiped", environment={"TMPDIR": directory},
                                 standard_input=self.backed_up("--keyspace", "piped"))
            self.assertEqual((os.stat(directory).st_mtime > 0, os.listdir(directory)), (True, []))

    def test_existing_keys_are_replaced_only_with_the_option(self) -> None:
        self.make("kept")
        self.cluster.succeed("put", "--keyspace", "kept", "a", "1")
        self.cluster.succeed("put", "--keyspace", "kept", "b", "1")
        before = self.digests(None, "--keyspace", "kept")
        self.backed_up("--keyspace", "kept")
        self.cluster.succeed("delete", "--keyspace", "kept", "a")
        self.cluster.succeed("put", "--keyspace", "kept", "b", "2")
        self.cluster.succeed("put", "--keyspace", "kept", "c", "2")
        ran = self.cluster.command("restore", self.path("saved"))
        self.assertEqual(ran.status, 1)
        self.assertIn("'kept' is not empty", ran.errors)
        self.assertNotEqual(self.digests(None, "--keyspace", "kept"), before)
        self.cluster.succeed("restore", "--replace", self.path("saved"))
        self.assertEqual(self.digests(None, "--keyspace", "kept"), before)
