"""The settings that correspond to those of redis.conf, and the files from which nodes and clients take the token."""

import os
import pathlib
import socket
import time
import unittest
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import ports


class RedisSettings(cluster.ClusterTest):
    def start(self, *options: str) -> None:
        self.port, = ports.free(1)
        self.nodes = daemons.Daemons(1, *options, redis_ports=[self.port])
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def restart(self, *options: str) -> None:
        self.nodes.stop_node(1)
        self.nodes.options = options
        self.nodes.restart(1)

    def connect(self, **options: Any) -> redis.Redis:
        return self.enterContext(redis.Redis("127.0.0.1", self.port, single_connection_client=True, **options))

    def exchange(self, request: bytes) -> bytes:
        with socket.create_connection(("127.0.0.1", self.port), cluster.ANSWER_SECONDS) as connection:
            connection.sendall(request)
            return connection.makefile("rb").read()

    def test_the_first_refused_client_makes_the_log_name_the_setting(self) -> None:
        self.start()
        for _ in range(2):
            self.assertIn(b"-NOAUTH", self.exchange(b"GET key\r\nQUIT\r\n"))
        self.assertEqual(self.nodes.log(1).count("BRUSIOD_REDIS_NO_PASSWORD=yes"), 1)

    def test_a_client_without_a_password_gets_data_commands_and_scripts(self) -> None:
        self.start("--redis-no-password")
        self.assertRegex(self.nodes.log(1), "warning.*redis-no-password is set")
        client, root = self.connect(db=3), self.connect(password=self.nodes.token)
        self.assertEqual(client.eval("return redis.call('incr', KEYS[1])", 1, "counter"), 1)
        self.assertTrue(client.mset({f"key{number}": "x" * 20000 for number in range(20)}))
        self.assertEqual(client.client_kill_filter(_id=root.client_id()), 0)
        for command in "CONFIG SET maxmemory 1", "MONITOR", "SLOWLOG RESET":
            self.assertRaisesRegex(redis.ResponseError, "no permissions", client.execute_command, *command.split())
        self.assertTrue(root.config_set("slowlog-max-len", 5))
        self.expect(self.nodes.client(1).get("key", Authorization=None), 401)
        replies = self.exchange(f"AUTH other\r\nAUTH {self.nodes.token}\r\nAUTH default other\r\nSLOWLOG RESET\r\n"
                                "AUTH shop other\r\nRESET\r\nINCR number\r\nQUIT\r\n".encode())
        self.assertRegex(replies, rb"^-ERR AUTH .* without any password.*\n\+OK\r\n\+OK\r\n-NOPERM.*\n-WRONGPASS.*\n"
                                  rb"\+RESET\r\n:1\r\n")

    def test_an_http_request_to_the_redis_port_runs_no_command(self) -> None:
        self.start("--redis-no-password")
        for line in "POST / HTTP/1.1", "GET /?a='b HTTP/1.0", "SET /key HTTP/1.1", "PRI * HTTP/2.0":
            reply = self.exchange(f"{line}\r\nHost: redis\r\nSET header 1\r\n\r\nSET body 1\r\nQUIT\r\n".encode())
            self.assertRegex(reply, rb"^-ERR Protocol error: this is a Redis port[^\n]*\n$")
        self.assertEqual(self.exchange(b"DBSIZE\r\nSET version HTTP/1.1\r\nQUIT\r\n"), b":0\r\n+OK\r\n+OK\r\n")

    def test_the_redis_password_does_not_open_the_http_port(self) -> None:
        self.start()
        pathlib.Path(self.nodes.path("password")).write_text("change me")
        self.restart("--redis-password-file", self.nodes.path("password"))
        for password in "change me", self.nodes.token:
            self.assertTrue(self.connect(password=password).config_set("slowlog-max-len", 5))
        self.assertIn(b"-WRONGPASS", self.exchange(b"AUTH change\r\nQUIT\r\n"))
        self.expect(self.nodes.client(1).get("key", Authorization="Bearer change me"), 401)

    def test_the_limit_applies_to_old_and_new_databases(self) -> None:
        self.start("--redis-no-password")
        self.connect(db=1).set("key", 1)
        self.nodes.client(1).post("/v1/keyspaces", {"name": "orders"})
        self.restart("--redis-no-password", "--redis-maxmemory", "1mb", "--redis-maxmemory-policy", "allkeys-lru",
                     "--redis-keyspace-events", "Ex")
        self.connect(db=2).set("key", 1)

        def limits() -> dict[str, tuple[int, str]]:
            listed = self.nodes.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]
            return {each["name"]: (each["size_limit_bytes"], each["eviction"]) for each in listed}
        expected = dict.fromkeys(("default", "db1", "db2"), (1 << 20, "allkeys-lru")) | {"orders": (0, "noeviction")}
        cluster.wait_for("the databases have the limit", lambda: limits() == expected)
        self.assertEqual(self.connect(password=self.nodes.token).config_get("notify-*"),
                         {"notify-keyspace-events": "xE"})

    def test_a_default_never_overrides_the_choice_for_a_database(self) -> None:
        def options(limit: str) -> tuple[str, ...]:
            return "--redis-no-password", "--pops", "once", "--redis-maxmemory", limit

        def settings() -> dict[str, tuple[int, str]]:
            listed = self.nodes.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]
            return {each["name"]: (each["size_limit_bytes"] >> 20, each["pops"]) for each in listed}
        self.start(*options("1mb"))
        self.connect(db=1).set("key", 1)
        cluster.wait_for("the node has applied its settings",
                         lambda: os.path.exists(self.nodes.path("node-1/applied-defaults")))
        choice = b'{"pops": "redeliver", "size_limit_bytes": 0}'
        self.expect(self.nodes.client(1).ask("PATCH", "/v1/keyspaces/db1", choice), 200)
        self.restart(*options("1mb"))
        self.restart(*options("2mb"))
        cluster.wait_for("the node names the database", lambda: "database 1 keeps its own value" in self.nodes.log(1))
        self.assertEqual(settings(), {"default": (2, "once"), "db1": (0, "redeliver")})
        self.nodes.add_place()
        self.nodes.redis_ports = ()
        self.nodes.restart(2)
        cluster.wait_for("the new node names it", lambda: "database 1 keeps its own value" in self.nodes.log(2))
        self.assertEqual(settings(), {"default": (2, "once"), "db1": (0, "redeliver")})

    def test_a_lasting_outage_closes_connections_except_on_the_cluster_port(self) -> None:
        self.port, *others = ports.free(6)
        nodes = daemons.Daemons(3, "--redis-no-password", redis_ports=[self.port, *others[:2]],
                                redis_cluster_ports=others[2:], lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.start()
        idle = self.enterContext(socket.create_connection(("127.0.0.1", self.port), cluster.ANSWER_SECONDS))
        routing = self.enterContext(socket.create_connection(("127.0.0.1", others[2]), cluster.ANSWER_SECONDS))
        nodes.kill_silently(2, 3)
        cluster.wait_for("the node has lost its lease", lambda: not nodes.serves(1))
        lasting = time.monotonic() + 5
        cluster.wait_for("the outage has lasted", lambda: time.monotonic() > lasting)
        for command in b"GET key", b"BRPOP jobs 1", b"PUBLISH news 1", b"EVAL return 0", b"FLUSHALL":
            self.assertEqual(self.exchange(b"PING\r\n%s\r\nPING\r\n" % command), b"+PONG\r\n")
        self.assertEqual(idle.recv(1), b"")
        routing.sendall(b"GET key\r\n")
        self.assertRegex(routing.recv(100), b"^-CLUSTERDOWN")

    def test_a_replaced_token_file_is_loaded_without_a_signal(self) -> None:
        self.start()
        pathlib.Path(self.nodes.path("token")).write_text("")
        cluster.wait_for("the node warns", lambda: "cannot load the changed root token" in self.nodes.log(1))
        self.expect(self.nodes.client(1).get("key"), 404)
        pathlib.Path(self.nodes.path("new")).write_text("a-new-token\n")
        os.replace(self.nodes.path("new"), self.nodes.path("token"))
        cluster.wait_for("the old token is refused", lambda: self.nodes.client(1).get("key").status == 401)
        self.assertTrue(self.connect(password="a-new-token").ping())

    def test_the_command_line_finds_the_node_in_its_settings(self) -> None:
        self.start()
        address, token = f"127.0.0.1:{self.nodes.http_port(1)}", self.nodes.path("token")
        config = pathlib.Path(self.nodes.path("brusiod.conf"))
        config.write_text(f"memory = 1GiB\r\nHTTP = :{self.nodes.http_port(1)} # all\r\ntoken_file = '{token}'\r\n")
        for environment in {"BRUSIOD_CONFIG": str(config)}, {"BRUSIOD_HTTP": address, "BRUSIOD_TOKEN_FILE": token}:
            ran = cluster.run_program(cluster.BRUSIO, "put", "key", "1", environment=environment)
            self.assertEqual((ran.status, ran.errors), (0, ""))
            # A named endpoint may be another machine, which must not get the local token.
            ran = cluster.run_program(cluster.BRUSIO, "--endpoint", address, "get", "key", environment=environment)
            self.assertEqual((ran.status, ran.output), (1, ""))


if __name__ == "__main__":
    unittest.main()
