"""What a scoped token can see and change, and what happens to open connections when a token stops being valid."""

from __future__ import annotations

import pathlib
import signal
import socket
import subprocess
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports


class AccessTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = daemons.Daemons(1, "--durability", "interval", redis_ports=ports.free(1))
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        self.root = self.nodes.client(1)

    def create_token(self, name: str, **scope: object) -> str:
        answer = self.expect(self.root.post("/v1/tokens", dict(scope, name=name, role="write")), 201)
        return str(answer.json()["token"])

    def http(self, token: str) -> cluster.Client:
        client = cluster.Client(self.nodes.http_port(1), token)
        self.addCleanup(client.close)
        return client

    def redis(self, token: str) -> redis.Redis:
        client = redis.Redis(port=self.nodes.redis_ports[0], password=token)
        self.addCleanup(client.close)
        return client

    def send(self, port: int, request: str, expected: bytes) -> socket.socket:
        """Opens a connection, sends a request and waits until the reply contains `expected`."""
        connection = socket.create_connection(("127.0.0.1", port), cluster.ANSWER_SECONDS)
        self.addCleanup(connection.close)
        connection.sendall(request.encode())
        self.read_until(connection, expected)
        return connection

    def read_until(self, connection: socket.socket, expected: bytes) -> bytes:
        received = b""
        while expected not in received:
            more = connection.recv(4096)
            self.assertTrue(more, f"the connection closed after {received!r}")
            received += more
        return received

    def watch(self, token: str) -> socket.socket:
        request = f"GET /v1/watch/default HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n"
        return self.send(self.nodes.http_port(1), request, b"\r\n\r\n")

    def begin_upload(self, token: str) -> socket.socket:
        """Sends the headers of a PUT, but not its one-byte body."""
        request = f"PUT /v1/kv/default/late HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n" \
                  "Content-Length: 1\r\nExpect: 100-continue\r\n\r\n"
        return self.send(self.nodes.http_port(1), request, b"100 Continue\r\n\r\n")

    def expect_upload_refused(self, upload: socket.socket) -> None:
        upload.sendall(b"1")
        self.assertRegex(self.read_until(upload, b"\r\n"), b"^HTTP/1.1 401")

    def log_in(self, token: str) -> socket.socket:
        return self.send(self.nodes.redis_ports[0], f"AUTH {token}\r\n", b"+OK\r\n")

    def reload_with(self, token: str) -> None:
        with open(self.nodes.path("token"), "w", encoding="utf-8") as stream:
            stream.write(token)
        before = self.nodes.log(1).count("the settings were read again")
        self.nodes.send(1, signal.SIGHUP)
        cluster.wait_for("it has reloaded", lambda: self.nodes.log(1).count("the settings were read again") > before)

    def expect_working(self, connection: socket.socket, watch: socket.socket, key: str) -> None:
        connection.sendall(f"SET {key} 1\r\n".encode())
        self.read_until(connection, b"+OK\r\n")
        self.read_until(watch, key.encode())

    def test_replacing_the_root_token_closes_its_connections_only(self) -> None:
        old, named = self.nodes.token, self.create_token("shop")
        root_connection, root_watch, upload = self.log_in(old), self.watch(old), self.begin_upload(old)
        named_connection, named_watch = self.log_in(named), self.watch(named)
        self.reload_with(old)
        self.expect_working(root_connection, root_watch, "unchanged")
        self.reload_with("the-new-root-token")
        self.expect_working(named_connection, named_watch, "replaced")
        self.assertEqual(root_connection.recv(1), b"")
        self.assertNotIn(b"replaced", self.read_until(root_watch, b"0\r\n\r\n"))
        self.expect_upload_refused(upload)

    def test_revoking_a_token_stops_its_upload(self) -> None:
        upload = self.begin_upload(self.create_token("shop"))
        self.expect(self.root.ask("DELETE", "/v1/tokens/shop"), 204)
        self.expect_upload_refused(upload)

    def test_a_forbidden_command_changes_nothing(self) -> None:
        self.expect(self.root.post("/v1/keyspaces", {"name": "other"}), 201)
        root = self.redis(self.nodes.token)
        shop = self.redis(self.create_token("shop", keyspaces=["default"], prefix="shop:"))
        root.mset({"shop:a": 1, "foreign": 1})
        for command in ("DEL shop:a foreign", "UNLINK shop:a foreign", "MSET shop:a 2 foreign 2",
                        "RENAME shop:a foreign", "FLUSHALL"):
            with self.subTest(command):
                with self.assertRaises(redis.exceptions.NoPermissionError):
                    shop.execute_command(*command.split())
                self.assertEqual(root.mget("shop:a", "foreign"), [b"1", b"1"])
        with shop.pipeline(transaction=False) as pipeline:
            pipeline.set("shop:b", 1).delete("shop:a", "foreign").set("shop:c", 1).execute(raise_on_error=False)
        self.assertEqual(root.exists("shop:a", "shop:b", "shop:c"), 3)
        self.assertTrue(shop.flushdb())
        self.assertEqual(root.keys(), [b"foreign"])

    def test_a_forbidden_import_changes_nothing(self) -> None:
        path = self.nodes.path("keys.csv")
        with open(path, "w", encoding="utf-8") as stream:
            stream.write("key,value\nshop:a,1\nforeign,1\n")
        ran = cluster.run_program(cluster.BRUSIO, "import", path, environment={
            "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.nodes.http_port(1)}",
            "BRUSIO_TOKEN": self.create_token("shop", prefix="shop:")})
        self.assertNotEqual(ran.status, 0, ran)
        self.expect(self.root.get("shop:a"), 404)

    def test_redis_reports_omit_what_is_outside_the_scope(self) -> None:
        self.expect(self.root.post("/v1/keyspaces", {"name": "other"}), 201)
        root = self.redis(self.nodes.token)
        root.mset({"shop:a": 1, "foreign": 1})
        self.assertEqual(root.info("keyspace")["db0"]["keys"], 2)
        for name, token in (("shop", self.create_token("shop", prefix="shop:")),
                            ("elsewhere", self.create_token("elsewhere", keyspaces=["other"]))):
            scoped = self.redis(token)
            self.assertNotIn("db0", scoped.info("keyspace"))
            self.assertEqual([client["user"] for client in scoped.client_list()], [name])
        self.assertEqual(len(root.client_list()), 3)
        self.assertEqual(self.redis(self.create_token("all", keyspaces=["default"])).info()["db0"]["keys"], 2)

    def test_wrong_bearer_tokens_throttle_all_but_generated_tokens(self) -> None:
        def status(token: str) -> int:
            return self.http(token).ask("GET", "/nodes").status

        named = self.create_token("named")
        self.assertEqual({status(f"brusio_{number:040}") for number in range(20)}, {401})
        self.assertEqual(status("misconfigured"), 401)
        cluster.wait_for("the repeats are throttled", lambda: 429 in {status("misconfigured") for _ in range(20)})
        self.assertEqual(status(self.nodes.token), 200)
        self.assertTrue(self.redis(self.nodes.token).ping())
        guesses = (f"guess-{number}" for number in range(1000))
        cluster.wait_for("the root token is throttled like a guess",
                         lambda: {status(next(guesses)) for _ in range(20)} == {429} == {status(self.nodes.token)})
        self.assertEqual(status(named), 200)
        cluster.wait_for("the root token is accepted again", lambda: status(self.nodes.token) == 200)

    def test_the_token_for_prometheus_reads_metrics_but_no_key(self) -> None:
        self.expect(self.root.put("cart", b"private"), 201)
        fields = {"name": "prometheus", "role": "read", "prefix": "no-keys:"}
        scraper = self.http(self.expect(self.root.post("/v1/tokens", fields), 201).json()["token"])
        self.expect_error(scraper.get("cart"), 403)
        names = [{line.split(b" ")[0] for line in self.expect(client.ask("GET", "/metrics"), 200).body.splitlines()}
                 for client in (self.root, scraper)]
        self.assertLessEqual(names[0], names[1])

    def test_the_process_list_shows_no_secret_of_a_command(self) -> None:
        stalled = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(stalled.close)
        stalled.settimeout(cluster.ANSWER_SECONDS)
        url = f"redis://:hunter2@127.0.0.1:{stalled.getsockname()[1]}"
        for option in ["--token", self.nodes.token], ["--token=" + self.nodes.token]:
            with subprocess.Popen([cluster.BRUSIO, "import", url, *option, "--endpoint",
                                   f"http://127.0.0.1:{self.nodes.http_port(1)}"], stderr=subprocess.DEVNULL) as child:
                with stalled.accept()[0]:
                    shown = pathlib.Path(f"/proc/{child.pid}/cmdline").read_text(encoding="utf-8")
                    child.kill()
            self.assertIn("import", shown)
            self.assertNotRegex(shown, f"hunter2|{self.nodes.token}")

    def test_channels_are_hidden_from_a_token_without_their_keyspace(self) -> None:
        note = {"channel": "private-plans", "link": "https://example.org/", "text": "t"}
        self.expect(self.root.post("/v1/annotations", note), 201)
        shop = self.http(self.create_token("shop", keyspaces=["default"]))
        notes = self.http(self.create_token("notes", keyspaces=["annotations"]))
        for path in ("/v1/peers", "/v1/keyspaces/annotations"):
            self.assertNotIn(b"private-plans", self.expect(shop.ask("GET", path), 200).body)
            self.assertIn(b"private-plans", self.expect(notes.ask("GET", path), 200).body)
        path = "/v1/keyspaces/annotations%2Fprivate-plans/stability"
        self.expect_error(shop.ask("GET", path), 403)
        self.expect(notes.ask("GET", path), 200)


if __name__ == "__main__":
    unittest.main()
