"""Where Redis clients connect, who is admitted, which commands exist and how long a connection stays."""

import os
import pathlib
import shutil
import socket
import ssl
import stat
import subprocess
import time
import unittest
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import namespaces
import ports

REMOTE = "198.18.0.1"


class RedisListeners(cluster.ClusterTest):
    def setUp(self) -> None:
        self.port, = ports.free(1)
        self.nodes = daemons.Daemons(1)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.path = self.nodes.path("redis.sock")
        self.tcp = "--redis", f"127.0.0.1:{self.port}"

    def start(self, *options: str) -> None:
        self.nodes.options = options
        self.nodes.start()

    def connect(self, host: str = "127.0.0.1", **options: Any) -> redis.Redis:
        return self.enterContext(redis.Redis(host, self.port, single_connection_client=True, **options))

    def open(self, address: Any, request: bytes = b"") -> socket.socket:
        connection = self.enterContext(socket.socket(socket.AF_UNIX if address == self.path else socket.AF_INET))
        connection.settimeout(cluster.ANSWER_SECONDS)
        connection.connect(address)
        connection.sendall(request)
        return connection

    def exchange(self, address: Any, request: bytes) -> bytes:
        return self.open(address, request).makefile("rb").read()

    def refusal(self, *options: str) -> str:
        """Starts a second node, which must fail, and returns its output."""
        ran = cluster.run_program(cluster.BRUSIOD, "--data", self.nodes.path("other"), "--http", "127.0.0.1:0",
                                  "--listen", "127.0.0.1:0", "--token-file", self.nodes.path("token"),
                                  "--key-file", self.nodes.path("key"), "--init", *options)
        shutil.rmtree(self.nodes.path("other"), ignore_errors=True)
        self.assertNotEqual(ran.status, 0)
        return ran.errors

    def test_a_socket_serves_without_a_tcp_port_and_is_replaced_after_a_crash(self) -> None:
        self.start("--redis-socket", self.path, "--redis-socket-mode", "0760")
        self.assertEqual(stat.S_IMODE(os.stat(self.path).st_mode), 0o760)
        self.assertIn(b"-NOAUTH", self.exchange(self.path, b"GET key\r\nQUIT\r\n"))
        client = self.connect(unix_socket_path=self.path, password=self.nodes.token)
        self.assertEqual(client.config_get("unixsocket*") | client.config_get("port"),
                         {"unixsocket": self.path, "unixsocketperm": "760", "port": "0"})
        described = client.client_info()
        self.assertEqual((described["addr"], described["flags"]), (f"{self.path}:0", "U"))
        client.rpush("jobs", "x" * 1000000, "kept")
        self.assertEqual(len(client.lpop("jobs")), 1000000)
        self.assertIn("another process listens on it", self.refusal("--redis-socket", self.path))
        self.nodes.kill(1)
        self.nodes.restart(1)
        client = self.connect(unix_socket_path=self.path, password=self.nodes.token)
        self.assertEqual(client.lindex("jobs", -1), b"kept")
        self.assertLess(self.nodes.stop_node(1), 5)
        self.assertFalse(os.path.exists(self.path))

    def test_a_socket_stays_plain_beside_tls(self) -> None:
        certificate, key = self.nodes.path("certificate.pem"), self.nodes.path("key.pem")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-keyout", key, "-out", certificate,
                        "-subj", "/CN=localhost"], check=True, capture_output=True)
        self.nodes.options = (*self.tcp, "--redis-tls", "--https-certificate", certificate, "--https-key", key,
                              "--redis-socket", self.path, "--redis-no-password")
        self.nodes.spawn(1)
        cluster.wait_for("the node serves", lambda: " serves, " in self.nodes.log(1))
        self.assertEqual(self.exchange(self.path, b"SET key 1\r\nQUIT\r\n"), b"+OK\r\n+OK\r\n")
        self.assertEqual(self.connect(ssl=True, ssl_cert_reqs=ssl.CERT_NONE).get("key"), b"1")

    def test_bad_values_are_refused_and_no_other_file_is_replaced(self) -> None:
        pathlib.Path(self.path).write_text("data")
        for options, message in ((("--redis-socket", self.path), "is not a socket"),
                                 (("--redis-socket", self.nodes.path("none/redis.sock")), "directory does not exist"),
                                 (("--redis-socket", "x" * 108), "1 to 107 bytes"),
                                 (("--redis-socket-mode", "788"), "octal permissions"),
                                 (("--redis-disabled-commands", "config|set"), "list whole commands"),
                                 (("--redis-slowlog-log-slower-than", "-2"), "microseconds"),
                                 (("--redis", f"127.0.0.1:{self.port},127.0.0.2"), "--redis")):
            self.assertIn(message, self.refusal(*options))
        self.assertEqual(pathlib.Path(self.path).read_text(), "data")

    def test_protected_mode_admits_only_local_clients_without_a_password(self) -> None:
        try:
            namespaces.leave_for_own_network()
        except namespaces.Impossible as why:
            self.skipTest(str(why))
        namespaces.ip("address", "add", REMOTE, "dev", "lo")
        self.start("--redis", f"127.0.0.1:{self.port}, {REMOTE}:{self.port}", "--redis-socket", self.path,
                   "--redis-no-password", "--redis-protected-mode")
        for address in ("127.0.0.1", self.port), self.path:
            self.assertEqual(self.exchange(address, b"SET key 1\r\nQUIT\r\n"), b"+OK\r\n+OK\r\n")
        for before in b"", b"HELLO 3\r\n", b"AUTH default any\r\n", f"AUTH {self.nodes.token}\r\nRESET\r\n".encode():
            self.assertRegex(self.exchange((REMOTE, self.port), before + b"FLUSHALL\r\nPING\r\n"),
                             rb"(^|\n)-DENIED Redis is running in protected mode[^\n]*\n$")
        client = self.connect(REMOTE, password=self.nodes.token)
        self.assertEqual(client.get("key"), b"1")
        self.assertEqual(client.config_get("protected-mode") | client.config_get("bind"),
                         {"protected-mode": "yes", "bind": f"127.0.0.1 {REMOTE}"})

    def test_the_timeout_closes_only_idle_connections(self) -> None:
        self.start(*self.tcp, "--redis-no-password", "--redis-idle-timeout-s", "1")
        address = "127.0.0.1", self.port
        exempt = [self.open(address, request) for request in
                  (b"BLPOP jobs 0\r\n", b"SUBSCRIBE news\r\n", f"AUTH {self.nodes.token}\r\nMONITOR\r\n".encode())]
        active = self.connect(password=self.nodes.token)
        self.assertEqual(active.config_get("timeout"), {"timeout": "1"})
        cluster.wait_for("all are connected", lambda: len(active.client_list()) == 4)
        survivors, began = {each["id"] for each in active.client_list()}, time.monotonic()
        exempt[2].recv(1 << 16)
        self.assertEqual(self.exchange(address, b"") + self.exchange(address, b"MULTI\r\n"), b"+OK\r\n")
        self.assertGreater(time.monotonic() - began, 2)
        remaining = {each["id"] for each in self.connect(password=self.nodes.token).client_list()}
        self.assertEqual(len(survivors & remaining), len(exempt))
        self.assertTrue(self.connect(password=self.nodes.token).config_set("timeout", 0))
        self.assertEqual(self.connect().config_get("timeout"), {"timeout": "0"})

    def test_disabled_commands_are_unknown_everywhere(self) -> None:
        self.start(*self.tcp, "--redis-no-password", "--redis-disabled-commands", "FLUSHDB, keys,Debug",
                   "--redis-disabled-commands", "info")
        self.assertIn("lists Debug, but there is no such command", self.nodes.log(1))
        client = self.connect()
        client.set("key", 1)
        for command in "FLUSHDB", "KEYS *", "info":
            self.assertRaisesRegex(redis.ResponseError, "^unknown command", client.execute_command, *command.split())
            self.assertRaisesRegex(redis.ResponseError, "Unknown Redis command called from script", client.eval,
                                   "return redis.call(unpack(ARGV))", 0, *command.split())
        self.assertRegex(self.exchange(("127.0.0.1", self.port), b"MULTI\r\nDEL key\r\nFLUSHDB\r\nEXEC\r\nQUIT\r\n"),
                         rb"-ERR unknown command 'FLUSHDB'.*\n-EXECABORT")
        self.assertNotIn("flushdb", client.command())
        self.assertEqual(client.eval("return redis.call('get', 'key')", 0), b"1")
        self.assertTrue(client.flushall())
        self.assertIsNone(client.get("key"))

    def test_multi_can_be_disabled_and_the_slow_log_is_configured(self) -> None:
        self.start(*self.tcp, "--redis-no-password", "--redis-disabled-commands", "multi",
                   "--redis-slowlog-log-slower-than", "0", "--redis-slowlog-max-len", "1")
        self.assertRegex(self.exchange(("127.0.0.1", self.port), b"MULTI\r\nINCR n\r\nEXEC\r\nQUIT\r\n"),
                         rb"^-ERR unknown command 'MULTI'.*\n:1\r\n-ERR EXEC without MULTI")
        self.assertEqual(self.connect().slowlog_len(), 1)

    def test_the_number_of_databases_can_be_lowered(self) -> None:
        self.start(*self.tcp, "--redis-no-password", "--redis-databases", "2")
        self.assertEqual(self.exchange(("127.0.0.1", self.port), b"SELECT 1\r\nSELECT 2\r\nQUIT\r\n"),
                         b"+OK\r\n-ERR DB index is out of range\r\n+OK\r\n")
        self.assertEqual(self.connect().config_get("databases"), {"databases": "2"})

    def test_a_wildcard_covers_its_own_family_and_no_host_covers_both(self) -> None:
        try:
            namespaces.leave_for_own_network()
        except namespaces.Impossible as why:
            self.skipTest(str(why))
        both, four, six = ports.free(3)
        self.start("--redis", f":{both},0.0.0.0:{four},[::]:{six}", "--redis-no-password")

        def address_seen(host: str, port: int) -> str | None:
            with redis.Redis(host, port) as client:
                try:
                    return str(client.client_info()["addr"].rpartition(":")[0])
                except redis.ConnectionError:
                    return None
        self.assertEqual([address_seen(host, port) for port in (both, four, six) for host in ("127.0.0.1", "::1")],
                         ["127.0.0.1", "[::1]", "127.0.0.1", None, None, "[::1]"])

    def test_a_writer_may_ask_for_the_keyspace_events_that_are_in_effect(self) -> None:
        self.start(*self.tcp, "--redis-no-password")
        writer, admin, name = self.connect(), self.connect(password=self.nodes.token), "notify-keyspace-events"
        reader = self.nodes.client(1).post("/v1/tokens", {"name": "reader", "role": "read"}).json()["token"]
        self.assertTrue(writer.config_set(name, "KEA"))
        self.assertEqual(admin.config_get(name), {name: ""})
        for client, words in ((writer, (name, "En")), (writer, (name, "Ex", "timeout", 1)), (writer, ("timeout", 1)),
                              (self.connect(password=reader), (name, "Ex"))):
            self.assertRaisesRegex(redis.ResponseError, "no permissions", client.config_set, *words)
        admin.config_set(name, "n")
        self.assertTrue(writer.config_set(name, "En"))
        self.assertRaisesRegex(redis.ResponseError, "no permissions", writer.execute_command, "SHUTDOWN")

    def test_the_command_for_a_new_node_has_the_redis_and_sentinel_settings(self) -> None:
        sentinel, = ports.free(1)
        self.start(*self.tcp, "--sentinel", f":{sentinel}", "--sentinel-public", "--redis-socket", self.path,
                   "--redis-disabled-commands", "KEYS FLUSHALL", "--io-threads", "1")
        address = f"other.example:{self.nodes.peer_port(1) + 7}"
        words = cluster.run_program(cluster.BRUSIO, "--endpoint", f"127.0.0.1:{self.nodes.http_port(1)}", "--json",
                                    "--token-file", self.nodes.path("token"), "nodes", "add", address,
                                    "--no-wait").json()["command"]
        self.assertEqual(words[words.index("--join") + 2:],
                         ["--redis", f"127.0.0.1:{self.port + 7}", "--sentinel", f":{sentinel + 7}",
                          "--sentinel-public", "--redis-disabled-commands", "KEYS FLUSHALL", "--io-threads", "1"])


if __name__ == "__main__":
    unittest.main()
