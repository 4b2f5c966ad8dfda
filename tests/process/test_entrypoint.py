"""The image's entry point, in namespaces that stand in for a container. tests/deployment uses a real engine."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tarfile
import tempfile
import time
import unittest
from typing import Any

import redis  # type: ignore[import]

import cluster
import namespaces
import redis_servers

SCRIPT = pathlib.Path(cluster.ROOT, "packaging", "container-entrypoint")
OPEN = {"BRUSIOD_REDIS_NO_PASSWORD": "yes"}
TAG = {"BRUSIO_REPLACES_REDIS": "yes", "BRUSIOD_HTTP": ""}
REDIS_CONF = "\ufeff# A cache and a queue\r\nmaxmemory 0\r\ninclude policy.*\r\n"
# The kinds of Redis service in the Compose files of popular applications: the command, the container's variables,
# whether /data is a volume, the client's password, and settings that must be in effect.
SERVICES: dict[str, tuple[str, dict[str, str], bool, str, dict[str, str]]] = {
    "only the image (Outline, Immich)": ("", TAG, False, "", {}),
    "a volume (Mastodon, Paperless-ngx)": ("", TAG, True, "", {}),
    "an append-only file (NetBox)": ("redis-server --appendonly yes", OPEN, True, "", {"appendonly": "yes"}),
    "options without the program (authentik)": ("--save 60 1 --timeout 300", TAG, True, "", {"timeout": "300"}),
    "no persistence (SearXNG)": ("redis-server --save '' --appendonly no", TAG, False, "", {}),
    "the variables of Bitnami's image":
        ("", {**TAG, "REDIS_PASSWORD": "secret", "REDIS_EXTRA_FLAGS": "--maxclients 99"},
         True, "secret", {"maxclients": "99"}),
    "a password through a shell (Chatwoot)":
        ("""sh -c 'redis-server --requirepass "$SECRET"' """, {"SECRET": "two words"}, True, "two words", {}),
    "a password and a policy (Langfuse)":
        ("--requirepass secret --maxmemory-policy noeviction", {}, False, "secret", {"maxmemory-policy": "noeviction"}),
    "a cache (PostHog)": ("redis-server --maxmemory-policy allkeys-lru --maxmemory 200mb", OPEN, True, "",
                          {"maxmemory": str(200 << 20), "maxmemory-policy": "allkeys-lru"}),
    "a configuration file (Sentry)": ("redis-server redis.conf", OPEN, True, "", {"maxmemory-policy": "volatile-lru"}),
    "the flags of Valkey's image": ("valkey-server", {"VALKEY_EXTRA_FLAGS": "--requirepass secret --maxclients 99"},
                                    True, "secret", {"maxclients": "99"})}


def kill_container(container: subprocess.Popen[bytes]) -> None:
    """unshare outlives the processes inside only if it is not killed itself. The next test needs their ports."""
    def has_ended() -> bool:
        if container.poll() is not None:
            return True
        for child in cluster.children_of(container.pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
        return False
    cluster.wait_for("the container ends", has_ended)


class Entrypoint(unittest.TestCase):
    network: namespaces.Network

    @classmethod
    def setUpClass(cls) -> None:
        try:
            cls.network = namespaces.Network(1)
        except namespaces.Impossible as why:
            raise unittest.SkipTest(str(why)) from None
        cls.addClassCleanup(cls.network.end)

    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-entrypoint-")))
        self.own, self.data, self.volume = (self.root / name for name in ("own", "data", "volume"))
        self.input = b""
        self.further_volumes: dict[pathlib.Path, pathlib.Path] = {}
        for directory in self.own, self.volume, self.root / "bin":
            directory.mkdir()
        script = re.sub(r"(?m)^redis=.*", f"redis={self.root}/data:{self.root}/other", SCRIPT.read_text())
        script = script.replace("/var/lib/brusio", str(self.own))
        for name in "entrypoint", "redis-server":
            (self.root / "bin" / name).write_text(script)
            (self.root / "bin" / name).chmod(0o755)
        self.replace_anonymous_volume()

    def replace_anonymous_volume(self) -> None:
        self.own_source = self.root / "volumes" / os.urandom(32).hex() / "_data"
        self.own_source.mkdir(parents=True)

    def spawn(self, command: str, variables: dict[str, str], has_volume: bool = True) -> None:
        mounts = f"mount --bind {self.own_source} {self.own}"
        if has_volume:
            mounts += f" && mkdir -p {self.data} && mount --bind {self.volume} {self.data}"
            mounts += f" && cd {self.data}" * (self.data.name == "data")
        elif self.data.exists():
            self.data.rmdir()
        for point, source in self.further_volumes.items():
            mounts += f" && mkdir -p {point} && mount --bind {source} {point}"
        environment = {**os.environ, "PATH": f"{self.root}/bin:{cluster.BUILD}:{os.environ['PATH']}",
                       "BRUSIOD_DATA": f"{self.own}/node", "BRUSIOD_HTTP": ":5000", "BRUSIOD_LEASE_MS": "10s",
                       "BRUSIOD_TOKEN_FILE": f"{self.own}/token", "BRUSIOD_KEY_FILE": f"{self.own}/key", **variables}
        # Without this capability, the node stays root, even if this machine has a user brusio.
        words = [*self.network.prefixes()[0], "unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c",
                 f'{mounts} && exec setpriv --bounding-set -setgid entrypoint "$@"', "-", *shlex.split(command)]
        with (self.root / "log").open("wb") as log:
            self.container = subprocess.Popen(words, env=environment, cwd="/", stdin=subprocess.PIPE, stdout=log,
                                              stderr=log)
        assert self.container.stdin is not None
        with self.container.stdin as pipe:
            pipe.write(self.input)
        self.addCleanup(kill_container, self.container)

    def log(self) -> str:
        return (self.root / "log").read_text()

    def start(self, command: str = "", variables: dict[str, str] = OPEN, has_volume: bool = True,
              **options: Any) -> redis.Redis:
        self.spawn(command, variables, has_volume)
        client = self.enterContext(redis.Redis(self.network.hosts()[0], **options))

        def serves() -> bool:
            self.assertIsNone(self.container.poll(), self.log())
            try:
                return client.dbsize() >= 0
            except redis.RedisError:
                return False
        cluster.wait_for("the node serves", serves)
        return client

    def run_inside(self, *words: str) -> str:
        return subprocess.run([*self.network.prefixes()[0], *words], capture_output=True, text=True, check=True).stdout

    def start_locked(self, command: str, variables: dict[str, str]) -> None:
        """Starts a node that must refuse a client from another machine that has no password."""
        self.spawn(command, variables)
        cluster.wait_for("the node serves", lambda: " serves" in self.log() or self.container.poll() is not None)
        with redis.Redis(self.network.hosts()[0]) as client:
            self.assertRaisesRegex(redis.RedisError, "(?i)auth|DENIED", client.set, "key", "value")

    def stop(self, number: int = signal.SIGTERM) -> int:
        os.kill(cluster.children_of(self.container.pid)[0], number)
        return self.container.wait(cluster.DEADLINE_SECONDS)

    def expect_refusal(self, command: str, pattern: str, variables: dict[str, str] = OPEN) -> None:
        self.spawn(command, variables)
        self.assertIn(self.container.wait(cluster.DEADLINE_SECONDS), (1, 2), self.log())
        self.assertRegex(self.log(), pattern)

    def save_snapshot(self, count: int) -> bytes:
        server = redis_servers.start(self, str(self.volume))
        with redis.Redis("127.0.0.1", server.port, db=2) as client:
            client.mset({f"key{number}": number for number in range(count)})
            client.save()
        return (self.volume / "dump.rdb").read_bytes()

    def test_users_become_tokens_that_follow_the_configuration(self) -> None:
        def logs_in(name: str | None, password: str | None) -> bool:
            with redis.Redis(self.network.hosts()[0], username=name, password=password) as client:
                try:
                    return client.get("shop:a") is None
                except redis.RedisError:
                    return False
        users = self.volume / "users.acl"
        users.write_text("user default off\nuser shop on >first ~shop:* +@read\nuser former on nopass ~* +get\n")
        self.spawn("redis-server --requirepass unused --aclfile users.acl", TAG)

        def answers() -> bool:
            with redis.Redis(self.network.hosts()[0], username="shop", password="first") as client:
                try:
                    return client.dbsize() == 0
                except redis.RedisError as error:
                    self.assertNotIn("invalid username-password", str(error))
                    return False
        cluster.wait_for("the node serves", answers)
        self.assertEqual([logs_in("former", "any"), logs_in(None, None), logs_in(None, "unused")], [True, False, False])
        kill_container(self.container)
        users.write_text("user default on >root ~shop:* +get\nuser shop on >second ~shop:* +@read\n")
        self.spawn("redis-server --aclfile users.acl", TAG)
        cluster.wait_for("the users are updated", lambda: "the tokens now match" in self.log())
        logins = ((None, "root"), ("shop", "second"), ("shop", "first"), ("former", "any"), (None, None))
        self.assertEqual([logs_in(*login) for login in logins], [True, True, False, False, False])
        kill_container(self.container)
        users.write_text("user shop on >second ~a:* ~b:* +@read\n")
        self.spawn("redis-server --aclfile users.acl", TAG)
        self.assertEqual(self.container.wait(cluster.COMMAND_SECONDS), 2)
        self.assertIn("no token can express '~a:* ~b:*' of the user 'shop'", self.log())

    def test_the_services_of_popular_applications(self) -> None:
        for name, (command, variables, has_volume, password, settings) in SERVICES.items():
            with self.subTest(name):
                self.setUp()
                (self.volume / "redis.conf").write_text(REDIS_CONF)
                (self.volume / "policy.conf").write_text("maxmemory-policy volatile-lru")
                client = self.start(command, variables, has_volume, password=password or None)
                cluster.wait_for("the settings apply", lambda: settings.items() <= client.config_get().items())
                client.set("order", "paid")
                self.stop(signal.SIGKILL)
                if has_volume:
                    self.replace_anonymous_volume()
                client = self.start(command, variables, has_volume, password=password or None)
                self.assertEqual(client.get("order"), b"paid")
                self.stop(signal.SIGKILL)

    def test_a_removed_password_or_limit_no_longer_applies(self) -> None:
        client = self.start("--requirepass secret --maxmemory 1mb --port 7000", {}, password="secret", port=7000)
        cluster.wait_for("the limit applies", lambda: client.config_get("maxmemory")["maxmemory"] != "0")
        supervisor = cluster.children_of(self.container.pid)[0]
        self.assertNotIn("secret", pathlib.Path(f"/proc/{supervisor}/cmdline").read_text())
        self.assertEqual(self.stop(), 0)
        client = self.start(variables={}, password=(self.volume / "brusio" / "token").read_text())
        cluster.wait_for("the limit is gone", lambda: client.config_get("maxmemory")["maxmemory"] == "0")
        self.assertRaises(redis.RedisError, client.auth, "secret")

    def test_every_unusable_setting_is_named_before_anything_is_created(self) -> None:
        self.expect_refusal("redis-server --replicaof primary 6379 --save '' --tls-port 1",
                            "(?s)'replicaof'.*'tls-port'")
        self.expect_refusal("redis-server missing.conf", "missing.conf")
        (self.root / "loop.conf").write_text(f"include {self.root}/loop.conf")
        self.expect_refusal(f"{self.root}/loop.conf", "more than 64 files")
        self.assertEqual(os.listdir(self.volume), [])

    def test_no_option_of_brusiod_is_taken_for_one_of_redis(self) -> None:
        options = re.findall(r"^ +(--[a-z-]+)", cluster.run_program(cluster.BRUSIOD, "--help").output, re.M)
        self.assertIn("--durability", options)
        self.expect_refusal(" ".join(f"{option}=x" for option in options if option != "--config"), "(?m)^brusiod: ")

    def test_single_node_defaults_apply_only_without_cluster_settings(self) -> None:
        self.start("--durability interval").set("key", 1)
        self.stop()
        self.setUp()
        self.spawn("", {"BRUSIOD_INIT": "yes", "BRUSIOD_LISTEN": "127.0.0.1:5100",
                        "BRUSIOD_JOIN": "127.0.0.1:5100,127.0.0.1:5101"})
        cluster.wait_for("the node waits", lambda: "no cluster yet" in self.log() or " serves" in self.log())
        self.assertNotIn(" serves", self.log())

    def test_a_node_leaves_only_an_anonymous_volume(self) -> None:
        for is_anonymous in True, False:
            self.setUp()
            if not is_anonymous:
                self.own_source = self.own_source.rename(self.root / "named")
            self.start(has_volume=False).set("order", "paid")
            token = (self.own_source / "token").read_text()
            self.stop()
            self.assertEqual(self.start(password=token).get("order"), b"paid")
            self.assertEqual(((self.volume / "brusio" / "node").exists(), (self.own_source / "node").exists()),
                             (is_anonymous, not is_anonymous))
            self.stop()

    def test_a_snapshot_is_imported_once_and_clients_get_loading_meanwhile(self) -> None:
        snapshot = self.save_snapshot(3000)
        shim = self.root / "bin" / "brusio"
        shim.write_text(f'#!/bin/sh\ncase "$*" in *" import "*) touch {shim}.waits; sleep 999 ;; esac\n'
                        f'exec {cluster.BUILD}/brusio "$@"\n')
        shim.chmod(0o755)
        self.spawn("", OPEN)
        cluster.wait_for("the import begins", shim.with_suffix(".waits").exists)
        with redis.Redis(self.network.hosts()[0], password="any", db=2) as client:
            self.assertEqual(client.info()["loading"], 1)
            self.assertRaises(redis.BusyLoadingError, client.get, "key0")
            with socket.create_connection((self.network.hosts()[0], 6379), cluster.ANSWER_SECONDS) as connection:
                connection.sendall(b"HELLO 3\r\nCLIENT SETNAME a\r\nSUBSCRIBE a b a\r\nUNSUBSCRIBE b\r\n")
                connection.shutdown(socket.SHUT_WR)
                replies = b" ".join(connection.makefile("rb").read().split())
            self.assertRegex(replies, rb"^%7 .* proto :3 .*OK >3 .* a :1 .* b :2 .* a :2 .* unsubscribe .1 b :1$")
        self.assertEqual(self.stop(), 128 + signal.SIGTERM)
        shim.unlink()
        client = self.start(db=2)
        self.assertEqual(client.dbsize(), 3000)
        client.delete("key0")
        self.stop()
        self.assertEqual(self.start(db=2).dbsize(), 2999)
        self.assertEqual((self.volume / "dump.rdb").read_bytes(), snapshot)

    def test_later_writes_of_redis_stop_the_start_until_a_remedy_is_followed(self) -> None:
        self.save_snapshot(10)
        self.start(db=2).set("brusio", 1)
        self.stop()
        os.utime(self.volume / "dump.rdb")  # as a copy of the volume does
        self.assertEqual(self.start(db=2).dbsize(), 11)
        self.stop()
        snapshot = self.save_snapshot(20)
        self.expect_refusal("", f"Redis has written.*remove {self.data}/brusio/node.*remove dump.rdb")
        (self.volume / "dump.rdb").unlink()
        self.assertEqual(self.start(db=2).dbsize(), 11)
        self.stop()
        (self.volume / "dump.rdb").write_bytes(snapshot)
        shutil.rmtree(self.volume / "brusio/node")
        self.assertEqual(self.start(db=2).dbsize(), 20)

    def test_an_older_snapshot_of_the_node_stops_the_start_until_it_is_imported(self) -> None:
        client = self.start("", TAG)
        client.set("order", "paid")
        client.save()
        backup = (self.volume / "dump.rdb").read_bytes()
        saved = int(time.time())
        cluster.wait_for("the next second begins", lambda: int(time.time()) > saved)
        client.set("order", "deleted by mistake")
        self.assertEqual(self.stop(), 0)
        (self.volume / "dump.rdb").write_bytes(backup)
        self.expect_refusal("", "an older snapshot has replaced", TAG)
        shutil.rmtree(self.volume / "brusio/node")
        self.assertEqual(self.start("", TAG).get("order"), b"paid")

    def test_redis_gets_the_keys_back_with_or_without_an_append_only_file(self) -> None:
        for append_only, single_file in ("no", False), ("yes", False), ("yes", True):
            with self.subTest(append_only=append_only, single_file=single_file):
                self.setUp()
                if single_file:
                    (self.volume / "appendonly.aof").touch()
                for state in "paid", "shipped":
                    self.start(f"--appendonly {append_only}", TAG).set("order", state)
                    self.assertEqual(self.stop(), 0)
                server = redis_servers.start(self, str(self.volume), "--appendonly", append_only)
                with redis.Redis("127.0.0.1", server.port) as client:
                    cluster.wait_for("Redis has loaded", lambda: not client.info()["loading"])
                    self.assertEqual(client.getset("order", "returned"), b"shipped")
                    client.shutdown(save=append_only == "no")
                server.process.wait()
                self.expect_refusal(f"--appendonly {append_only}", "Redis has written", TAG)

    def test_redis_does_not_replay_its_former_append_only_file_after_going_back(self) -> None:
        def count_in_redis() -> int:
            server = redis_servers.start(self, str(self.volume), "--appendonly", "yes")
            with redis.Redis("127.0.0.1", server.port) as client:
                cluster.wait_for("Redis has loaded", lambda: not client.info()["loading"])
                count = client.incr("count")
                client.shutdown(nosave=True)
            server.process.wait()
            return int(count)

        self.assertEqual(count_in_redis(), 1)
        for count in 2, 5:
            shutil.rmtree(self.volume / "brusio/node", ignore_errors=True)
            self.assertEqual(self.start("--appendonly yes", TAG).incr("count"), count)
            self.stop()
            self.assertEqual((count_in_redis(), count_in_redis()), (count + 1, count + 2))
        self.assertEqual(len(list(self.volume.glob("appendonlydir/brusio.*"))), 2)

    def test_an_interrupted_first_start_is_repeated(self) -> None:
        for secret in "token", "key":
            (self.own_source / secret).write_text(secret * 8)
        self.expect_refusal("env brusiod --listen 127.0.0.1:5100", "there is no node in this directory")
        self.assertTrue((self.own_source / "node/voter/data.mdb").exists())
        for _ in range(2):
            self.start("--init")
            self.stop()

    def test_a_node_without_a_record_compares_the_times_and_keeps_the_snapshot(self) -> None:
        self.start().set("order", "paid")
        self.stop()
        (self.volume / "brusio/redis-files").unlink()
        snapshot = self.save_snapshot(10)
        for shift in -60, 60:
            for path in (self.volume / "brusio/node").rglob("*"):
                os.utime(path, (time.time() + shift,) * 2)
            if shift < 0:
                self.expect_refusal("", "Redis has written")
        self.assertEqual(self.start().get("order"), b"paid")
        self.assertEqual((self.volume / "dump.rdb.not-imported").read_bytes(), snapshot)

    def test_the_volume_of_b76c10f0_opens_whole_and_stays_locked(self) -> None:
        """That release imported ten keys into database 2 from the snapshot beside it, and then took two writes."""
        for variables in {}, TAG:
            with self.subTest(variables):
                self.setUp()
                with tarfile.open(f"{cluster.ROOT}/tests/formats/b76c10f0-volumes.tar.xz") as archive:
                    archive.extractall(self.root)
                client = self.start("--requirepass secret", variables, password="secret")
                self.assertEqual((client.get("later"), client.lrange("queue", 0, -1)), (b"value", [b"a", b"b"]))
                self.assertEqual(client.info("keyspace")["db2"]["keys"], 10)
                self.stop()
                self.start_locked("", variables)
                self.stop()

    def test_the_volume_of_75289f6e_opens_whole_and_needs_no_password(self) -> None:
        """That release's tag imported ten keys into database 2, took two writes, and saved them for Redis."""
        with tarfile.open(f"{cluster.ROOT}/tests/formats/75289f6e-volumes.tar.xz") as archive:
            archive.extractall(self.root)
        client = self.start("--appendonly yes", TAG)
        self.assertEqual((client.get("later"), client.lrange("queue", 0, -1)), (b"value", [b"a", b"b"]))
        self.assertEqual(client.info("keyspace")["db2"]["keys"], 10)

    def test_imported_keys_must_fit_into_maxmemory(self) -> None:
        self.save_snapshot(20000)
        self.expect_refusal("--maxmemory 1mb --maxmemory-policy allkeys-lru", "Raise maxmemory to at least 2mb")
        self.assertEqual(self.start("--maxmemory 2mb --maxmemory-policy allkeys-lru", db=2).dbsize(), 20000)

    def test_the_volume_of_another_image_is_used_or_named(self) -> None:
        self.save_snapshot(10)
        self.data = self.root / "unknown"
        self.expect_refusal("", f"To import them, pass '--dir {self.data}'", TAG)
        self.data = self.root / "other"
        self.assertEqual(self.start("", TAG, db=2).dbsize(), 10)

    def test_an_empty_volume_does_not_hide_the_files_in_that_of_another_image(self) -> None:
        self.save_snapshot(10)
        (self.root / "empty").mkdir()
        self.further_volumes[self.data] = self.root / "empty"
        self.data = self.root / "other"
        self.assertEqual(self.start("", TAG, db=2).dbsize(), 10)

    def test_the_tag_opens_no_node_that_was_locked(self) -> None:
        self.start("", TAG)
        self.stop()
        for variables in {}, TAG:
            self.start_locked("", variables)
            self.stop()
        self.assertIn("has required a password or a token before", self.log())
        self.start("", {**TAG, **OPEN})

    def test_the_tag_stays_locked_beside_a_password_that_it_cannot_translate(self) -> None:
        self.start_locked("", {**TAG, "REDIS_HOST_PASSWORD": "secret"})
        self.assertIn("REDIS_HOST_PASSWORD may hold", self.log())
        self.assertNotIn("secret", self.log())

    def test_protected_mode_admits_local_clients_unless_the_variable_overrides_it(self) -> None:
        self.start_locked("--protected-mode yes --unixsocket redis.sock", TAG)
        for address in ("-h", "127.0.0.1"), ("-s", f"{self.volume}/redis.sock"):
            self.assertEqual(self.run_inside("redis-cli", *address, "set", "key", "value"), "OK\n")
        self.stop()
        self.start("--protected-mode yes", {**TAG, **OPEN})
        self.assertIn("overrides 'protected-mode yes'", self.log())

    def wait_for_node_alone(self) -> int:
        """Returns the node's pid, once the supervisor's other children have ended."""
        supervisor = cluster.children_of(self.container.pid)[0]
        cluster.wait_for("the supervisor has one child", lambda: len(cluster.children_of(supervisor)) == 1)
        return cluster.children_of(supervisor)[0]

    def test_the_tag_keeps_its_other_ports_private_and_follows_the_settings(self) -> None:
        self.start("--save '' --logfile redis.log --lua-time-limit 30000", TAG)
        ports = {line.split()[3] for line in self.run_inside("ss", "-Hltn").splitlines()}
        public = [port for port in ports if not re.fullmatch(r"127\.0\.0\.1:\d{5}", port)]
        self.assertEqual([port.rpartition(":")[2] for port in public], ["6379"])
        self.assertIn("durability 'interval'", self.log())
        command = ("env", f"BRUSIOD_CONFIG={self.own_source}/address.conf",
                   f"BRUSIOD_TOKEN_FILE={self.volume}/brusio/token", f"{cluster.BUILD}/brusio", "time-limit")
        cluster.wait_for("the time limit applies", lambda: "30" in self.run_inside(*command))
        self.assertIn(" serves", (self.volume / "redis.log").read_text())
        peer_address = (self.volume / "brusio/peer-address").read_text()
        self.wait_for_node_alone()
        self.run_inside(*command, "45s")
        self.stop()
        self.start("--appendfsync everysec --lua-time-limit 30000", TAG)
        self.assertIn(peer_address, self.run_inside("ss", "-Hltn"))
        node = self.wait_for_node_alone()
        self.assertIn("45", self.run_inside(*command))
        self.assertIn("--durability interval", pathlib.Path(f"/proc/{node}/cmdline").read_text().replace("\0", " "))

    def test_an_append_only_file_is_imported_in_place_of_the_snapshot(self) -> None:
        for release in "redis-6.2.6", "redis-8.8.0":
            with self.subTest(release):
                self.setUp()
                shutil.copytree(f"{cluster.ROOT}/tests/formats/aof/{release}", self.volume, dirs_exist_ok=True)
                log = max(self.volume.glob("**/appendonly*.aof"))
                with log.open("ab") as file:
                    file.write(b"*2\r\n$6\r\nSELECT\r\n$1\r\n2\r\n*2\r\n$4\r\nINCR\r\n$6\r\nscript\r\n")
                complete = log.read_bytes()
                log.write_bytes(complete + b"damage")
                self.expect_refusal("--appendonly yes", f"(?s)byte {len(complete)}.*cannot import all of")
                log.write_bytes(complete + b"*2\r\n$4\r\nIN")
                self.expect_refusal("", "add '--appendonly yes'")
                self.expect_refusal("--appendonly yes --aof-load-truncated no", "set 'aof-load-truncated yes'")
                self.assertEqual(self.start("--appendonly yes", db=2).get("script"), b"2")
                self.assertIn("incomplete command", self.log())
                self.stop()

    def test_a_file_that_cannot_be_imported_whole_stops_the_start(self) -> None:
        snapshot = self.save_snapshot(10)
        (self.volume / "dump.rdb").write_bytes(snapshot[:-20])
        self.expect_refusal("", "cannot import all of")
        shutil.copy(pathlib.Path(cluster.ROOT, "tests/formats/rdb/redis-8.8.0.rdb"), self.volume / "dump.rdb")
        self.expect_refusal("", "(?s)arrays are not supported.*cannot import all of")
        parts = self.volume / "appendonlydir"
        parts.mkdir()
        (self.volume / "dump.rdb").rename(parts / "base.rdb")
        self.expect_refusal("--appendonly yes", "(?s)appendonly.aof.manifest.*cannot import all of")
        (parts / "appendonly.aof.manifest").write_text("file base.rdb seq 1 type b\n")
        self.expect_refusal("--appendonly yes", "(?s)arrays are not supported.*cannot import all of")
        shutil.rmtree(parts)
        (self.volume / "old.rdb").write_bytes(snapshot)
        self.expect_refusal("--dbfilename old.rdb", "only a single node", {"BRUSIOD_JOIN": "127.0.0.1:5101"})
        self.assertEqual(self.start("--dbfilename old.rdb", db=2).dbsize(), 10)

    def test_paths_follow_dir_and_settings_may_come_from_standard_input(self) -> None:
        (self.volume / "a/b").mkdir(parents=True)
        (self.volume / "a/limit.conf").write_text("maxclients 77\naclfile users.acl\ndir b\n")
        (self.volume / "a/b/users.acl").write_text("user default on >secret ~* &* +@all\n")
        self.input = b'dir a\ninclude limit.conf\ndbfilename ""\ntimeout 5\n'
        client = self.start("redis-server --timeout 300 -", TAG, password="secret")
        self.assertLessEqual({"maxclients": "77", "timeout": "300", "dir": f"{self.data}/a/b"}.items(),
                             client.config_get().items())

    def test_the_tag_admits_only_private_addresses_and_lets_them_shut_it_down(self) -> None:
        client = self.start("", TAG)
        for address, reply in ("203.0.113.9", "DENIED.*BRUSIOD_REDIS_NO_PASSWORD"), ("172.32.0.1", "DENIED"), \
                              ("172.31.0.1", "PONG"), ("2001:db8::9", "DENIED"), ("fd00::9", "PONG"):
            self.run_inside("ip", "address", "add", address, "dev", "lo", *["nodad"] * (":" in address))
            self.assertRegex(subprocess.run([*self.network.prefixes()[0], "redis-cli", "-h", address, "ping"],
                                            capture_output=True, text=True, check=False).stdout, reply)
        client.shutdown()
        self.assertEqual(self.container.wait(cluster.DEADLINE_SECONDS), 0)
        self.start("", {**TAG, **OPEN})
        self.assertEqual(self.run_inside("redis-cli", "-h", "203.0.113.9", "ping"), "PONG\n")

    def test_the_snapshot_has_the_format_of_the_server_whose_files_it_replaces(self) -> None:
        for fields, command, header in ((b"\xfa\x09redis-ver\x056.2.6", "XADD events * a 1", b"REDIS0009"),
                                        (b"\xfa\x0avalkey-ver\x059.1.0", "HEXPIRE h 999 FIELDS 1 a", b"VALKEY080")):
            self.setUp()
            (self.volume / "dump.rdb").write_bytes(b"REDIS0009" + fields + b"\xff" + bytes(8))
            for _ in range(2):
                client = self.start("", TAG)
                client.hset("h", "a", 1)
                client.execute_command(command)
                self.assertEqual(self.stop(), 0)
                self.assertEqual((self.volume / "dump.rdb").read_bytes()[:9], header)

    def test_redis_refuses_the_files_that_a_killed_shutdown_leaves(self) -> None:
        for append_only in "no", "yes":
            self.setUp()
            command, programs = f"--appendonly {append_only}", self.root / "bin"
            shutil.copy(cluster.BRUSIOD, programs)  # a node runs the exporter that is beside it
            (programs / "brusio").symlink_to(cluster.BRUSIO)
            client = self.start(command, TAG)
            client.set("order", "paid")
            client.save()
            client.set("order", "shipped")
            (programs / "brusio").unlink()
            (programs / "brusio").write_text(f"#!/bin/sh\ntouch {programs}/saves\nsleep 999\n")
            (programs / "brusio").chmod(0o755)
            os.kill(cluster.children_of(self.container.pid)[0], signal.SIGTERM)
            cluster.wait_for("the last save begins", (programs / "saves").exists)
            cluster.wait_for("the supervisor has followed", lambda: append_only == "no" or subprocess.run(
                ["grep", "-rq", "Start it again", self.volume / "appendonlydir"], check=False).returncode == 0)
            self.stop(signal.SIGKILL)
            (programs / "brusio").unlink()
            (programs / "brusio").symlink_to(cluster.BRUSIO)
            ran = subprocess.run(["redis-server", "--port", "0", "--unixsocket", "socket", *command.split()],
                                 executable=redis_servers.find_program(), cwd=self.volume, capture_output=True,
                                 timeout=cluster.COMMAND_SECONDS, check=False)
            self.assertEqual((ran.returncode != 0, b"Start it again" in ran.stdout), (True, True), ran)
            self.assertIn(b"paid", (self.volume / "dump.rdb.outdated").read_bytes())
            self.start(command, TAG)
            cluster.wait_for("the node saves", lambda: not (self.volume / "dump.rdb.outdated").exists())
            self.assertIn(b"shipped", (self.volume / "dump.rdb").read_bytes())
            self.stop()


if __name__ == "__main__":
    unittest.main()
