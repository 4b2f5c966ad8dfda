"""SAVE, BGSAVE, save points and a shutdown keep a snapshot file current that a real Redis loads."""

import concurrent.futures
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import redis_servers


class RedisSaves(cluster.ClusterTest):
    def setUp(self) -> None:
        self.port, = ports.free(1)
        self.nodes = daemons.Daemons(1, redis_ports=[self.port])
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.file = pathlib.Path(self.nodes.path("redis/dump.rdb"))
        self.file.parent.mkdir()

    def start(self, *options: str) -> redis.Redis:
        self.nodes.options = ("--redis-no-password", "--redis-snapshot-file", str(self.file), *options)
        self.nodes.spawn(1)
        cluster.wait_for("the node serves", lambda: " serves, " in self.nodes.log(1))
        return self.connect()

    def connect(self, **options: Any) -> redis.Redis:
        return self.enterContext(redis.Redis("127.0.0.1", self.port, **options))

    def send(self, command: str) -> socket.socket:
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.port), cluster.ANSWER_SECONDS))
        connection.sendall(f"AUTH {self.nodes.token}\r\n".encode())
        self.assertEqual(connection.recv(5), b"+OK\r\n")
        connection.sendall(f"{command}\r\n".encode())
        return connection

    def saved(self, key: str, db: int = 0) -> Any:
        """Returns the value that Redis finds in a copy of the file."""
        directory = tempfile.mkdtemp(dir=self.nodes.directory)
        shutil.copy(self.file, directory)
        with redis.Redis(port=redis_servers.start(self, directory).port, db=db) as reader:
            cluster.wait_for("Redis has loaded the file", lambda: reader.info("persistence")["loading"] == 0)
            return reader.get(key)

    def test_a_save_that_would_omit_a_keyspace_leaves_the_file_unchanged(self) -> None:
        client = self.start()
        self.expect(self.nodes.client(1).post("/v1/keyspaces", {"name": "orders"}), 201)
        self.assertTrue(client.save())
        before = self.file.read_bytes()
        self.nodes.client(1).put("order", b"paid", keyspace="orders")
        client.set("key", 1)
        self.assertRaisesRegex(redis.ResponseError, "keyspaces change orders --database", client.save)
        self.assertEqual(self.file.read_bytes(), before)
        self.expect(self.nodes.client(1).ask("PATCH", "/v1/keyspaces/orders", b'{"database": 5}'), 200)
        self.assertTrue(client.save())
        self.assertEqual(self.saved("order", db=5), b"paid")

    def test_save_and_bgsave_write_the_file_that_lastsave_reports(self) -> None:
        self.file.write_bytes(b"old")
        os.utime(self.file, (1000, 1000))
        client = self.start()
        self.assertEqual(client.lastsave().timestamp(), 1000)
        self.assertEqual(client.config_get("d*"),
                         {"dir": str(self.file.parent), "dbfilename": "dump.rdb", "databases": "16"})
        self.connect(db=3).set("key", 1)
        self.assertEqual(client.info("persistence")["rdb_changes_since_last_save"], 1)
        self.assertTrue(client.bgsave())
        cluster.wait_for("LASTSAVE advances", lambda: client.lastsave().timestamp() > 1000)
        expected = {"rdb_changes_since_last_save": 0, "rdb_bgsave_in_progress": 0, "rdb_last_bgsave_status": "ok"}
        self.assertLessEqual(expected.items(), client.info("persistence").items())
        self.assertEqual(self.saved("key", db=3), b"1")
        pipeline = client.pipeline(transaction=False).bgsave().info("persistence").bgsave().set("key", 2).save()
        _, info, again, _, has_saved = pipeline.execute(raise_on_error=False)
        self.assertEqual((info["rdb_bgsave_in_progress"], str(again), has_saved),
                         (1, "Background save already in progress", True))
        self.assertEqual(self.saved("key"), b"2")
        reader = self.nodes.client(1).post("/v1/tokens", {"name": "reader", "role": "read"}).json()["token"]
        self.assertRaisesRegex(redis.ResponseError, "no permissions", self.connect(password=reader).save)

    def test_a_failed_save_is_reported_everywhere(self) -> None:
        client = self.start()
        before = client.lastsave()
        self.file.parent.rmdir()
        self.assertRaisesRegex(redis.ResponseError, "cannot save the snapshot: .*No such file", client.save)
        self.assertEqual((client.lastsave(), client.info("persistence")["rdb_last_bgsave_status"]), (before, "err"))
        self.nodes.send(1, signal.SIGTERM)
        self.assertEqual(self.nodes.processes[1].wait(daemons.ENDS_SECONDS), 1)
        self.assertEqual(self.nodes.log(1).count(f"cannot save {self.file}"), 2)

    def test_save_points_pause_for_nine_times_as_long_as_a_save(self) -> None:
        programs = pathlib.Path(self.nodes.path("programs"))
        programs.mkdir()
        self.nodes.programs[1] = shutil.copy(cluster.BRUSIOD, programs)
        (programs / "brusio").write_text(f'#!/bin/sh\nsleep 0.2\nexec {cluster.BRUSIO} "$@"\n')
        (programs / "brusio").chmod(0o755)
        client = self.start("--redis-save", "900 1  1 2")
        self.assertEqual(client.config_get("save"), {"save": "900 1 1 2"})
        times = []
        for number in 1, 2:
            client.pipeline(transaction=False).set("other", 1).set("key", number).execute()
            cluster.wait_for("the node saves", lambda: client.info("persistence")["rdb_changes_since_last_save"] == 0)
            times.append(time.monotonic())
        self.assertGreater(times[1] - times[0], 1.8)
        self.assertEqual(self.saved("key"), b"2")

    def test_the_save_at_a_shutdown_has_every_acknowledged_write(self) -> None:
        client = self.start()
        blocked = self.send("BLPOP jobs 0")

        def count() -> int:
            with socket.create_connection(("127.0.0.1", self.port)) as connection:
                acknowledged = 0
                try:
                    while connection.send(b"INCR counter\r\n") and (reply := connection.recv(100)):
                        acknowledged = int(reply[1:])
                except ConnectionError:
                    pass
                return acknowledged
        with concurrent.futures.ThreadPoolExecutor() as pool:
            counters = [pool.submit(count) for _ in range(3)]
            cluster.wait_for("the clients write", lambda: int(client.get("counter") or 0) > 20)
            self.nodes.stop_node(1)
            self.assertEqual(int(self.saved("counter")), max(counter.result() for counter in counters))
        self.assertEqual(blocked.recv(100), b"")

    def test_shutdown_follows_its_arguments_and_the_save_points(self) -> None:
        client = self.start("--redis-save", "off")
        self.assertRaisesRegex(redis.ResponseError, "no permissions", client.execute_command, "SHUTDOWN")
        for refused in "SHUTDOWN SAVE NOSAVE", "SHUTDOWN ABORT", "CONFIG SET save 60", "CONFIG SET save \"0 1\"":
            self.assertRegex(self.send(refused).recv(1000), b"^-ERR")
        for points, command, saves in (("", "SHUTDOWN", False), ("900 1", "SHUTDOWN NOSAVE", False),
                                       ("", "SHUTDOWN NOW SAVE", True), ("900 1", "SHUTDOWN", True)):
            self.file.unlink(missing_ok=True)
            self.connect(password=self.nodes.token).config_set("save", points)
            self.assertEqual(self.send(command).recv(100), b"")
            self.assertEqual((self.nodes.processes[1].wait(daemons.ENDS_SECONDS), self.file.exists()), (0, saves))
            self.nodes.restart(1)

    def test_a_save_works_with_a_certificate_for_another_name(self) -> None:
        certificate, key = self.nodes.path("certificate.pem"), self.nodes.path("key.pem")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-keyout", key, "-out", certificate, "-subj", "/CN=cache"], check=True, capture_output=True)
        client = self.start("--https-certificate", certificate, "--https-key", key)
        self.assertEqual((client.set("key", 1), client.save(), self.saved("key")), (True, True, b"1"))
        ran = cluster.run_program(cluster.BRUSIO, "get", "key", environment={
            "BRUSIO_ENDPOINT": f"https://127.0.0.1:{self.nodes.http_port(1)}", "BRUSIO_TOKEN": self.nodes.token,
            "BRUSIO_PINNED_KEY": f"sha256//{'A' * 43}="})
        self.assertRegex(ran.errors, "public key")

    def test_without_the_file_nothing_looks_saved(self) -> None:
        self.nodes.options = ("--redis-no-password",)
        self.nodes.start()
        client = self.connect()
        before = client.lastsave()
        client.set("key", 1)
        self.assertRaisesRegex(redis.ResponseError, "^unknown command 'SAVE'.*redis-snapshot-file", client.save)
        self.assertIn(b"redis-snapshot-file", self.send("SHUTDOWN SAVE").recv(1000))
        self.assertIn(b"redis-snapshot-file", self.send('CONFIG SET save "60 1"').recv(1000))
        cluster.wait_for("a second passes", lambda: client.time()[0] > before.timestamp())
        self.assertEqual((client.lastsave(), client.info("persistence")["rdb_changes_since_last_save"]), (before, 1))
        for options, message in ((("--redis-save", "60 1"), "requires --redis-snapshot-file"),
                                 (("--redis-save", "60"), "pairs of seconds and changes"),
                                 (("--redis-snapshot-file", "data/"), "path of a file"),
                                 (("--redis-snapshot-file", "dump.rdb", "--join", f"127.0.0.1:{self.port}"),
                                  "single node")):
            ran = cluster.run_program(*self.nodes.processes[1].args, "--check-config", *options)
            self.assertIn(message, ran.errors)


if __name__ == "__main__":
    unittest.main()
