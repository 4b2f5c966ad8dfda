"""The places from which `brusio import` takes the data of Redis: clusters, pipes and TLS."""

import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import threading
import typing

import redis  # type: ignore[import]

import cluster
import ports
import redis_servers
import test_redis

KEYS = [f"key:{number}".encode() for number in range(100)]
MARK = b"0123456789abcdef0123456789abcdef01234567"


class SourceTest(test_redis.RedisTest):
    NODES = 1

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio-redis-")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.target = self.new_client(1)
        self.target.flushall()

    def connect(self, server: redis_servers.Server, **options: typing.Any) -> redis.Redis:
        client = redis.Redis(port=server.port, **options)
        self.addCleanup(client.close)
        return client

    def start_filled(self, *options: typing.Any) -> redis_servers.Server:
        server = redis_servers.start(self, self.scratch, *options)
        self.connect(server).mset(dict.fromkeys(KEYS, "old"))
        return server

    def imported(self, source: str, *options: str, **how: typing.Any) -> list[str]:
        """Checks that all keys arrive, and returns the codes of the warnings."""
        self.target.flushall()
        if "--ignore" in options:
            self.assertEqual((self.cluster.command("import", source, **how).status, self.target.dbsize()), (4, 0))
        report = self.cluster.succeed("--json", "import", source, *options, **how).json()
        self.assertEqual((report["keys"], sorted(self.target.keys())), (len(KEYS), sorted(KEYS)))
        return [warning["code"] for warning in report["warnings"] if warning["code"] != "unsupported_command"]

    def assert_refused(self, source: str, message: str, **how: typing.Any) -> None:
        self.target.flushall()
        ran = self.cluster.command("import", source, **how)
        self.assertEqual((ran.status != 0, message in ran.errors, "secret" in ran.errors, self.target.dbsize()),
                         (True, True, False, 0), ran)

    def start_shards(self) -> tuple[list[redis_servers.Server], list[redis.Redis]]:
        """Starts a Redis Cluster of two primaries, in which the last hash slot is not served."""
        buses = ports.free(2)
        servers = [redis_servers.start(self, tempfile.mkdtemp(dir=self.scratch), "--cluster-enabled", "yes",
                                       "--cluster-port", str(bus), "--cluster-require-full-coverage", "no")
                   for bus in buses]
        clients = [self.connect(server) for server in servers]
        clients[0].execute_command("CLUSTER", "ADDSLOTSRANGE", 0, 7999)
        clients[1].execute_command("CLUSTER", "ADDSLOTSRANGE", 8000, 16382)
        clients[0].execute_command("CLUSTER", "MEET", "127.0.0.1", servers[1].port, buses[1])
        for client in clients:
            cluster.wait_for("the shards have met", lambda client=client: all(
                line in client.execute_command("CLUSTER", "INFO") for line in (b"state:ok", b"assigned:16383")))
        for key in KEYS:
            clients[clients[0].execute_command("CLUSTER", "KEYSLOT", key) >= 8000].rpush(key, 1)
        return servers, clients

    def test_all_shards_of_a_cluster_are_imported(self) -> None:
        servers, clients = self.start_shards()
        url = f"redis://127.0.0.1:{servers[1].port}"
        self.assertEqual(self.imported(url, "--ignore", "missing_slots"), ["missing_slots"])
        clients[1].execute_command("CLUSTER", "ADDSLOTS", 16383)
        self.assertEqual(self.imported(url), [])
        self.assertIn("compared 100 keys", self.cluster.succeed("import", url, "--compare").output)
        clients[0].execute_command("CLUSTER", "SETSLOT", 0, "MIGRATING", clients[1].execute_command("CLUSTER", "MYID"))
        self.assert_refused(url, "resharding")
        servers[0].process.kill()
        servers[0].process.wait()
        self.assert_refused(url, f"127.0.0.1:{servers[0].port}")

    def test_the_output_of_redis_cli_is_imported(self) -> None:
        server = self.start_filled()
        piped = subprocess.run(["redis-cli", "-p", str(server.port), "--rdb", "-"], check=True, capture_output=True)
        for newlines in (b"", b"\n\n"):
            self.assertEqual(self.imported("-", standard_input=piped.stdout + newlines), [])
        self.assert_refused("-", "other data follows", standard_input=piped.stdout * 2)

    def test_newlines_after_the_end_mark_are_ignored(self) -> None:
        self.connect(self.start_filled()).save()
        snapshot = pathlib.Path(self.scratch, "dump.rdb").read_bytes()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            def act_like_redis_7_0_0() -> None:
                with listener.accept()[0] as connection:
                    while b"SYNC" not in connection.recv(4096):
                        connection.sendall(b"-ERR This instance has cluster support disabled\r\n")
                    connection.sendall(b"\n$EOF:" + MARK + b"\r\n" + snapshot + MARK + b"\n")
                    connection.recv(1)
                for _ in ("ACL LIST", "CONFIG GET"):
                    with listener.accept()[0] as connection:
                        while connection.recv(4096):
                            connection.sendall(b"-ERR unknown command\r\n")
            threading.Thread(target=act_like_redis_7_0_0, daemon=True).start()
            self.assertEqual(self.imported(f"redis://127.0.0.1:{listener.getsockname()[1]}"), [])

    def test_the_user_of_a_replica_is_sufficient(self) -> None:
        server = self.start_filled()
        client = self.connect(server)
        client.execute_command("ACL", "SETUSER", "replica", "on", ">secret", "+psync", "+replconf", "+ping")
        url = f"valkey://replica:secret@127.0.0.1:{server.port}"
        self.assertEqual(self.imported(url, "--ignore", "unknown_shards"), ["unknown_shards", "unknown_users"])
        client.execute_command("ACL", "SETUSER", "replica", "+cluster|nodes")
        self.assertEqual(self.imported(url), ["unknown_users"])
        client.execute_command("ACL", "SETUSER", "replica", "+info", "+scan")
        self.assertIn("compared 100 keys", self.cluster.succeed("import", url, "--compare").output)

    def test_a_server_that_forbids_replication_is_scanned(self) -> None:
        """Redis 6 lacks PEXPIRETIME."""
        hidden = ("SYNC", "PSYNC", "REPLCONF", "CLUSTER", "CONFIG", "PEXPIRETIME", "FUNCTION")
        server = self.start_filled(*(word for name in hidden for word in ("--rename-command", name, "")))
        url = f"redis://127.0.0.1:{server.port}"
        self.connect(server).expire(KEYS[0], 9000)
        self.assertEqual(self.imported(url, "--ignore", "unknown_functions"), ["unknown_functions", "scanned"])
        self.assertIn(self.target.ttl(KEYS[0]), range(8000, 9001))
        self.assertEqual(self.cluster.command("import", url, "--compare").status, 4)
        self.cluster.succeed("import", url, "--compare", "--ignore", "unknown_functions")
        self.assertIn("without --follow", self.cluster.command("import", url, "--follow").errors)

    def test_a_wrong_url_is_not_printed(self) -> None:
        for url in ("redis+sentinel://:secret@127.0.0.1", "redis://secret:1#2@127.0.0.1", "redis://:secret/1@127.0.0.1",
                    "redis://127.0.0.1?password=secret"):
            self.assert_refused(url, "the URL m")

    def test_a_client_certificate_is_presented(self) -> None:
        certificate, key = (os.path.join(self.scratch, name) for name in ("certificate.pem", "private key.pem"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                        "-out", certificate], check=True, capture_output=True)
        server = redis_servers.start(self, self.scratch, "--tls-cert-file", certificate, "--tls-key-file", key,
                                     "--tls-ca-cert-file", certificate, port_option="--tls-port")
        self.connect(server, host="127.0.0.1", ssl=True, ssl_ca_certs=certificate, ssl_certfile=certificate,
                     ssl_keyfile=key).mset(dict.fromkeys(KEYS, 1))
        url = f"rediss://127.0.0.1:{server.port}?ssl_ca_certs={certificate}"
        self.assert_refused(url, "ssl_certfile")
        self.assert_refused(url.removesuffix(certificate), "CA cert")
        self.assertEqual(self.imported(f"{url}&ssl_certfile={certificate}&ssl_keyfile={key.replace(' ', '%20')}"), [])
