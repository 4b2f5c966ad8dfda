"""docs/redis/commands.md lists exactly the commands that a node serves. To generate the page again, run:

    BRUSIO_UPDATE_DOCS=yes tools/run-tests command_index
"""

import collections
import os
import unittest

import cluster
import doc_pages
import ports
from differential.connection import Connection

PAGE = doc_pages.ROOT / "docs/redis/commands.md"
HEAD = """# Redis command index

This page is generated from the server's command table. `help COMMAND` in `redis-cli` shows a command's syntax.

| Group | Commands |
| --- | --- |
"""


class CommandIndex(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--redis-port", ports.redis_block())

    def test_the_page_lists_every_command(self) -> None:
        connection = Connection(self.cluster.described[0]["redis_port"], self.cluster.token, 2)
        self.addCleanup(connection.close)
        reply = connection.require(b"COMMAND", b"DOCS")
        groups = collections.defaultdict(list)
        for name, fields in zip(reply[1::2], reply[2::2]):
            groups[fields[fields.index(b"$group") + 1][1:].decode()].append(name[1:].decode().upper())
        page = HEAD + "".join(f"| {group} | `{'` `'.join(sorted(groups[group]))}` |\n" for group in sorted(groups))
        if os.environ.get("BRUSIO_UPDATE_DOCS"):
            PAGE.write_text(page, encoding="utf-8")
        self.assertEqual(doc_pages.read(PAGE), page, __doc__)


if __name__ == "__main__":
    unittest.main()
