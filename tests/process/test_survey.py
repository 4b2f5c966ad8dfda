"""The survey in bench/survey has a case for every Redis command, and Brusio accepts all of its cases."""

import random
import sys
import tempfile
import unittest

import cluster
import doc_pages
import ports
from differential.connection import Connection

sys.path.append(str(doc_pages.ROOT / "bench"))

import servers  # noqa: E402
from survey import groups, rounds  # noqa: E402
from survey.session import Session  # noqa: E402

SIZE = 10
VALUE_BYTES = 20


class SessionWithOneCopy(Session):
    def copies(self, size: int) -> int:
        return 1


class Survey(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--redis-port", ports.redis_block(), "--durability", "interval")

    def test_every_command_has_a_case_or_a_reason(self) -> None:
        connection = Connection(self.cluster.described[0]["redis_port"], self.cluster.token, 2)
        self.addCleanup(connection.close)
        commands = {name[1:].decode().upper() for name in connection.require(b"COMMAND", b"DOCS")[1::2]}
        self.assertEqual(commands - groups.timed_commands(), groups.untimed_commands(),
                         "add a case in bench/survey/cases, or correct shared/untimed.txt there")

    def try_group(self, group: groups.Group, directory: str) -> None:
        node = servers.Servers([self.cluster.pid(1)], {"redis": [self.cluster.described[0]["redis_port"]],
                                                       "http": [self.cluster.http_port(1)]}, self.cluster.token)
        session = SessionWithOneCopy(cluster.BUILD, directory, group, [node], random.Random(0), VALUE_BYTES)
        session.perform_everywhere([["FLUSHDB"]])
        session.set_up(SIZE, [(case, SIZE) for case in group.cases])
        session.warm_up()
        for case in group.cases:
            with self.subTest(case.name):
                rounds.try_once(session, case, SIZE)

    def test_every_case_runs(self) -> None:
        for group in groups.read_groups():
            with self.subTest(group.name), tempfile.TemporaryDirectory() as directory:
                self.try_group(group, directory)


if __name__ == "__main__":
    unittest.main()
