"""Brusio and a real Redis server must reply alike to random commands. See differential/__init__.py.

BRUSIO_REDIS_SERVER names another server program than Debian's. BRUSIO_DIFFERENTIAL_SEEDS=FIRST-LAST selects the seeds.
"""

import itertools
import os
import re
import subprocess
import tempfile
import typing
import unittest

import cluster
import ports
import redis_servers
import test_redis_replies
from differential import valkey
from differential.comparison import MODES, Comparison, Server
from differential.connection import Connection
from differential.families import FAMILIES
from differential.grammar import Generator

ROUND_COMMANDS = 60
REPORTS_MAX = 5
# These commands have no counterpart in Redis 7, write its files, end the connection, or make it a replica. Other suites
# test them.
NOT_COMPARED = {"BGSAVE", "CHECKED", "DELEX", "DELIFEQ", "IMPORT", "PSYNC", "QUIT", "REPLCONF", "SAVE", "SHUTDOWN",
                "SYNC", "WAITAOF"}


def seeds() -> range:
    first, _, last = os.environ.get("BRUSIO_DIFFERENTIAL_SEEDS", "1-3").partition("-")
    return range(int(first), int(last or first) + 1)


class DifferentialTest(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())
    redis_port: int
    version: tuple[int, ...]
    is_valkey: bool

    @classmethod
    def setUpClass(cls) -> None:
        program = redis_servers.find_program()
        super().setUpClass()
        cls.redis_port = ports.free(1)[0]
        scratch = tempfile.TemporaryDirectory(prefix="brusio-redis-")
        cls.addClassCleanup(scratch.cleanup)
        # Redis checks the timeouts of blocked clients `hz` times per second. SORT ALPHA uses the locale.
        server = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(cls.redis_port), "--save", "",
                                   "--dir", scratch.name, "--hz", "200"], executable=program, stdout=subprocess.DEVNULL,
                                  env={**os.environ, "LC_ALL": "C"})
        cls.addClassCleanup(server.wait)
        cls.addClassCleanup(server.kill)
        cluster.wait_for("redis-server listens", lambda: not ports.is_free(cls.redis_port))
        connection = Connection(cls.redis_port, None, 2)
        info = connection.require(b"INFO", b"server")
        version = re.search(rb"valkey_version:([\d.]+)", info) or re.search(rb"redis_version:([\d.]+)", info)
        cls.version = tuple(map(int, version.group(1).split(b".")))
        cls.is_valkey = b"valkey_version:" in info
        connection.close()

    def connect(self, protocol: int) -> Comparison:
        redis = Server(self.redis_port, None, protocol)
        self.addCleanup(redis.close)
        brusio = Server(self.cluster.described[0]["redis_port"], self.cluster.token, protocol)
        self.addCleanup(brusio.close)
        return Comparison(redis, brusio, list(FAMILIES.values()), self.version, self.is_valkey, protocol)

    def command_names(self) -> set[str]:
        connection = Connection(self.cluster.described[0]["redis_port"], self.cluster.token, 2)
        self.addCleanup(connection.close)
        return {entry[1][1:].decode().upper() for entry in connection.require(b"COMMAND")[1:]}

    def compare_family(self, name: str) -> None:
        generator = Generator(FAMILIES[name], list(FAMILIES.values()), self.version,
                              valkey.REPLACED_WORDS if self.is_valkey else {})
        reports: dict[str, str] = {}
        for protocol in (2, 3):
            comparison = self.connect(protocol)
            for seed, mode in itertools.product(seeds(), MODES):
                setup, calls = generator.round(f"{seed} {protocol} {mode}", ROUND_COMMANDS)
                mismatch = comparison.run(setup, calls, mode)
                if mismatch is not None and mismatch.subject not in reports and len(reports) < REPORTS_MAX:
                    shrunk = comparison.shrink(setup, calls, mode, mismatch)
                    reports[mismatch.subject] = f"Seed {seed}, RESP{protocol}, {mode}:\n{shrunk}"
            self.doCleanups()
        if reports:
            self.fail("\n" + "\n".join(reports.values()))

    def test_approximate_trimming_keeps_as_many_entries(self) -> None:
        lines = []
        for width in (1, 30, 100, 700, 5000):
            for number in range(1, 250):
                fields = f"event {'x' * width} jobId {number * 37}" + " prev waiting" * (number % 3 == 0)
                lines += [f"XADD trimmed MAXLEN ~ 20 {number * 9}-{number % 4} {fields}", "XLEN trimmed"]
            lines.append("DEL trimmed")
        replies = []
        for port, token in ((self.redis_port, None), (self.cluster.described[0]["redis_port"], self.cluster.token)):
            connection = Connection(port, token, 2)
            self.addCleanup(connection.close)
            replies.append(list(connection.pipeline([line.encode().split() for line in lines])))
        for line, expected, found in zip(lines, *replies):
            self.assertEqual(found, expected, line)

    def test_every_command_is_compared(self) -> None:
        """Commands that concern the connection or the server are in the fixed script of test_redis_replies.py."""
        generated = {command.name for family in FAMILIES.values() for command in family.commands}
        scripted = {line.split()[0] for line in test_redis_replies.BLOCKS.splitlines() if line}
        self.assertEqual(self.command_names() - generated - scripted - NOT_COMPARED, set())


def family_test(name: str) -> typing.Callable[[DifferentialTest], None]:
    return lambda test: test.compare_family(name)


for family_name in FAMILIES:
    setattr(DifferentialTest, f"test_{family_name}", family_test(family_name))

if __name__ == "__main__":
    unittest.main()
