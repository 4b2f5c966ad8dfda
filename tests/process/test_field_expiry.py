"""The TTLs of hash fields: replies, events, tracking, backups and exports.

Debian 12's Redis lacks these commands, so the replies are compared with a recording of Redis 8.8. To record it again,
run `python3 test_field_expiry.py PORT` against an empty server on localhost.
"""

import json
import os
import shlex
import sys
import tempfile

import cluster
import test_redis
from differential.comparison import Server
from differential.connection import Connection, is_error
from differential.families import FAMILIES
from differential.grammar import Call, Generator

RECORDING = os.path.join(cluster.ROOT, "tests", "formats", "field-expiry-redis-8.8.txt")
RECORDED_COMMANDS = 900
FAMILY = FAMILIES["hash_expiry"]
LATER_MS = 4_000_000_000_123


def transcribe(server: Server, line: str) -> str:
    """Runs a command, and returns it with its reply and its events."""
    words = [word.encode() for word in shlex.split(line)]
    normalize = next((each.normalize for each in FAMILY.commands if each.name == words[0].decode().upper()), None)
    reply = server.client.pipeline([words])[0]
    if normalize is not None and not is_error(reply):
        reply = normalize(reply, words)
    outcome = json.dumps([reply, *server.take_events()], default=bytes.decode)
    return f"{line} -> {outcome}\n"


def record(server: Server) -> None:
    _, calls = Generator(FAMILY, list(FAMILIES.values()), (8, 8), {}).round("recording", RECORDED_COMMANDS)
    with open(RECORDING, "w", encoding="ascii") as file:
        for call in [Call([b"MSET", b"string1", b"1", b"string2", b"2"]), *calls]:
            file.write(transcribe(server, str(call)))


class FieldExpiryTest(test_redis.RedisTest):
    def setUp(self) -> None:
        self.client = self.new_client(1)
        self.client.flushdb()
        self.call = self.client.execute_command

    def new_server(self, node: int) -> Server:
        server = Server(self.cluster.described[node - 1]["redis_port"], self.cluster.token, 2)
        self.addCleanup(server.close)
        return server

    def test_replies_and_events_equal_those_of_redis(self) -> None:
        server = self.new_server(2)
        server.take_events()
        with open(RECORDING, encoding="ascii") as file:
            for line in file:
                self.assertEqual(transcribe(server, line.partition(" -> ")[0]), line)

    def test_fields_that_nobody_reads_expire_with_events(self) -> None:
        subscriber = self.new_server(3).subscriber
        self.client.hset("h", mapping={"a": 1, "b": 2})
        for field, expected in ("a", [b"$hexpired"]), ("b", [b"$hexpired", b"$del"]):
            self.call("HPEXPIRE", "h", 20, "FIELDS", 1, field)
            while subscriber.read()[-1] != b"$hexpire":
                pass
            self.assertEqual([subscriber.read()[-1] for _ in expected], expected)
        self.assertEqual(self.client.exists("h"), 0)

    def test_expiry_invalidates_a_cached_hash(self) -> None:
        cache = Connection(self.cluster.described[1]["redis_port"], self.cluster.token, 3)
        self.addCleanup(cache.close)
        # NOLOOP suppresses the invalidation for the write, so only the expiry can cause one.
        cache.require(b"CLIENT", b"TRACKING", b"ON", b"BCAST", b"NOLOOP")
        cache.send([b"HSET h kept 1".split(), b"HSETEX h PX 200 FIELDS 1 a 1".split()])
        while cache.read() != [b">", b"$invalidate", [b"*", b"$h"]]:
            pass
        cluster.wait_for("the field has expired", lambda: self.client.hkeys("h") == [b"kept"])

    def test_backups_and_exports_keep_the_times(self) -> None:
        fields = [b"", b"\xff" * 300, *(b"%d" % number for number in range(3000))]
        self.client.hset("h", mapping=dict.fromkeys([*fields, b"kept"], "value"))
        self.call("HPEXPIREAT", "h", LATER_MS, "FIELDS", len(fields), *fields)
        self.call("HPEXPIREAT", "h", LATER_MS + 1, "FIELDS", 1, "7")
        digest = self.cluster.succeed("--json", "digest", "--keyspace", "default").json()["keyspaces"]
        for save, load, name in (("backup", "restore", "saved"), ("export", "import", "saved.jsonl"),
                                 ("export", "import", "saved.csv"), ("export", "import", "saved.resp")):
            with self.subTest(name), tempfile.TemporaryDirectory(prefix="brusio-process-") as scratch:
                self.cluster.succeed(save, os.path.join(scratch, name), "--keyspace", "default")
                self.client.delete("h")
                self.cluster.succeed(load, os.path.join(scratch, name), "--keyspace", "default")
                self.assertEqual(self.call("HPEXPIRETIME", "h", "FIELDS", 3, "", "7", "kept"),
                                 [LATER_MS, LATER_MS + 1, -1])
                self.assertEqual(self.cluster.succeed("--json", "digest", "--keyspace", "default").json()["keyspaces"],
                                 digest)


if __name__ == "__main__":
    record(Server(int(sys.argv[1]), None, 2))
