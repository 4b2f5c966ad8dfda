"""The references of commands and settings match the programs. To generate the pages again, run:

    BRUSIO_UPDATE_DOCS=yes tools/run-tests generated_pages
"""

import collections
import os
import re
import unittest

import cluster
import doc_pages
import ports
from differential.connection import Connection

COMMON_HELP = re.compile(r"^  --(json|help|version) .*\n|\n(Connection options|Exit codes):\n(?: .*\n)+", re.M)
HEAD = """# Redis command index

This page is generated from the server's command table. `help COMMAND` in `redis-cli` shows a command's syntax.

| Group | Commands |
| --- | --- |
"""


def help_of(*command: str) -> str:
    return cluster.run_program(*command, "--help").output


def fenced(text: str) -> str:
    return f"```text\n{text.strip()}\n```\n"


class GeneratedPages(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--redis-port", ports.redis_block())

    def check(self, path: str, text: str) -> None:
        if os.environ.get("BRUSIO_UPDATE_DOCS"):
            (doc_pages.ROOT / path).write_text(text, encoding="utf-8")
        self.assertEqual(doc_pages.read(path), text, __doc__)

    def test_settings(self) -> None:
        head = "# Settings\n\nThis page is generated from `brusiod --help`.\n\n"
        self.check("docs/reference/settings.md", head + fenced(help_of(cluster.BRUSIOD)))

    def test_commands(self) -> None:
        overview = cluster.run_program(cluster.BRUSIO, "help", "all").output
        listed = overview[:overview.index("\nConnection options:")]
        names = re.findall(r"^  ([a-z-]+(?: [a-z]+(?= ))?)", listed, re.M)
        self.assertGreater(len(names), 50)
        page = "# Commands\n\nThis page is generated from the help texts of `brusio`.\n\n"
        page += fenced(help_of(cluster.BRUSIO)) + "\n## help all\n\n" + fenced(overview)
        for name in names:
            text = help_of(cluster.BRUSIO, *name.split())
            self.assertIn(f"Usage: brusio {name}", text)
            page += f"\n## {name}\n\n" + fenced(re.sub(r"\nOptions:\n(?! )", "", COMMON_HELP.sub("", text)))
        self.check("docs/reference/commands.md", page)

    def test_redis_commands(self) -> None:
        connection = Connection(self.cluster.described[0]["redis_port"], self.cluster.token, 2)
        self.addCleanup(connection.close)
        reply = connection.require(b"COMMAND", b"DOCS")
        groups = collections.defaultdict(list)
        for name, fields in zip(reply[1::2], reply[2::2]):
            groups[fields[fields.index(b"$group") + 1][1:].decode()].append(name[1:].decode().upper())
        page = HEAD + "".join(f"| {group} | `{'` `'.join(sorted(groups[group]))}` |\n" for group in sorted(groups))
        self.check("docs/redis/commands.md", page)


if __name__ == "__main__":
    unittest.main()
