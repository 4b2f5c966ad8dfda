"""COMMAND describes each command as Valkey does, because cluster clients route and cache by that description.

To record the reply of another Valkey release, start it without a password and run this file with VALKEY_PORT set.
"""

import os
import unittest

import cluster
import doc_pages
import ports
from differential.connection import Connection

RECORDING = doc_pages.ROOT / "tests/formats/command-valkey-9.1.0.txt"
# The other flags describe the server's internals, such as its speed or what it accepts while it loads.
CLIENT_FLAGS = {b"+write", b"+readonly", b"+blocking", b"+pubsub", b"+movablekeys", b"+no_auth", b"+no_mandatory_keys"}
NOT_IN_VALKEY = {"checked", "delex", "import", "sentinel", "xackdel", "xdelex"}
# These administer Valkey's own users, modules, cluster and allocator.
PARTLY_SUPPORTED = {"acl", "cluster", "latency", "memory", "module"}
MISSING_SUBCOMMANDS = {"client|capa", "client|import-source", "client|pause", "client|unpause",
                       "command|getkeysandflags", "config|rewrite", "script|debug"}


def text(reply):
    """Keeps all types, and ignores the order of sets of words and the notes of key specifications."""
    if isinstance(reply, bytes):
        return reply.decode()
    kind, *items = reply
    if items[:1] == [b"$notes"]:
        items = items[2:]
    if kind == b"~" and all(isinstance(item, bytes) for item in items):
        items.sort()
    return f"{kind.decode()}({' '.join(map(text, items))})"


def describe(commands):
    described = {}
    for _, name, arity, flags, first, last, step, _, tips, key_specs, subcommands in commands[1:]:
        fields = arity, [flags[0], *CLIENT_FLAGS.intersection(flags)], first, last, step, tips, key_specs
        described[name[1:].decode()] = " ".join(map(text, fields))
        described.update(describe(subcommands))
    return described


def record(port):
    valkey = Connection(port, None, 3)
    rows = sorted(describe(valkey.require(b"COMMAND")).items())
    valkey.close()
    RECORDING.write_text("".join(f"{name} {fields}\n" for name, fields in rows), encoding="utf-8")


class CommandInfo(cluster.ClusterTest):
    NODES = 1
    ARGUMENTS = ("--redis-port", ports.redis_block())
    maxDiff = None

    def setUp(self):
        super().setUp()
        if "VALKEY_PORT" in os.environ:
            record(int(os.environ["VALKEY_PORT"]))
        self.connection = Connection(self.cluster.described[0]["redis_cluster_port"], self.cluster.token, 3)
        self.addCleanup(self.connection.close)
        self.own = describe(self.connection.require(b"COMMAND"))
        self.valkey = dict(line.split(" ", 1) for line in doc_pages.read(RECORDING).splitlines())

    def test_arity_flags_tips_and_keys_match_valkey(self):
        differences = [f"{name}: {fields}, but Valkey has {self.valkey.get(name)}" for name, fields in self.own.items()
                       if name.split("|")[0] not in NOT_IN_VALKEY and fields != self.valkey.get(name)]
        self.assertFalse(differences, "\n" + "\n".join(differences))

    def test_subcommands_match_valkey(self):
        parents = self.own.keys() - PARTLY_SUPPORTED
        self.assertEqual({name for name in self.valkey.keys() - self.own.keys() if name.split("|")[0] in parents},
                         MISSING_SUBCOMMANDS)

    def test_subcommands_are_found_by_name(self):
        self.assertEqual(describe(self.connection.require(b"COMMAND", b"INFO", b"XGROUP|create")),
                         {"xgroup|create": self.valkey["xgroup|create"]})
        self.assertEqual(self.connection.require(b"COMMAND", b"INFO", b"get|x", b"xgroup|", b"|", b""),
                         [b"*"] + [b"_"] * 4)
        self.assertCountEqual([name[1:].decode() for name in self.connection.require(b"COMMAND", b"LIST")[1:]],
                              self.own)
        self.assertIn(b"$xgroup|create", self.connection.require(b"COMMAND", b"DOCS", b"xgroup")[2][-1])

    def test_the_list_is_filtered(self):
        self.assertCountEqual(self.connection.require(*b"COMMAND LIST FILTERBY PATTERN XGROUP|C*".split())[1:],
                              [b"$xgroup|create", b"$xgroup|createconsumer"])
        self.assertEqual(self.connection.require(*b"COMMAND LIST FILTERBY MODULE json".split()), [b"*"])


if __name__ == "__main__":
    unittest.main()
