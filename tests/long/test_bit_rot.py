"""Random bit flips and lost page writes in one node's files, each followed by a rolling restart, lose no key.

BRUSIO_BIT_ROT_ROUNDS sets the number of rounds (200 for a full run), and BRUSIO_BIT_ROT_SEED the seed.
"""

import os
import pathlib
import random
import shutil
import unittest

import cluster
import damaged_nodes

ROUNDS = int(os.environ.get("BRUSIO_BIT_ROT_ROUNDS", "4"))
SEED = int(os.environ.get("BRUSIO_BIT_ROT_SEED", "1"))
KEYS = 200
WRITES_PER_ROUND = 20
VALUE_SIZES = (20, 20, 20, 100, 100, 300, 300, 3000, 9000)
PAGE_BYTES = damaged_nodes.PAGE_BYTES
PAGE_HEADER_BYTES = 32
VICTIM = 1
NODES = (1, 2, 3)
FILE_WEIGHTS = {"data/data.mdb": 16, "data/brusio.log.0": 1, "data/brusio.log.1": 1, "data/brusio.log": 1,
                "voter/data.mdb": 1}


def pages_that_differ(content: bytes, other: bytes) -> list[int]:
    other = other.ljust(len(content), b"\0")
    return [offset for offset in range(0, len(content), PAGE_BYTES)
            if content[offset:offset + PAGE_BYTES] != other[offset:offset + PAGE_BYTES]]


class BitRotTest(damaged_nodes.DamagedNodesTest):
    def setUp(self) -> None:
        self.random = random.Random(SEED)
        self.begin("--min-in-sync", "2")

    def write_keys(self, node: int, count: int) -> None:
        for number in self.random.sample(range(KEYS), count):
            self.put(node, f"key-{number}", self.random.randbytes(self.random.choice(VALUE_SIZES)))

    def damage(self, path: pathlib.Path, earlier: bytes) -> str:
        """Returns a description of the damage."""
        content = path.read_bytes()
        written = pages_that_differ(content, earlier)
        if written and self.random.random() < 0.5:
            page = self.random.choice(written)
            damaged_nodes.overwrite(str(path), page, earlier[page:page + PAGE_BYTES].ljust(PAGE_BYTES, b"\0"))
            return f"a lost write at {page}"
        page = self.random.choice(pages_that_differ(content, b"") or [0])
        offset = page + self.random.randrange(self.random.choice((PAGE_HEADER_BYTES, PAGE_BYTES, PAGE_BYTES)))
        offset %= len(content)
        damaged_nodes.overwrite(str(path), offset, bytes([content[offset] ^ 1 << self.random.randrange(8)]))
        return f"a flipped bit at {offset}"

    def rebuild_by_hand(self) -> None:
        """Only a damaged voter store needs an operator."""
        self.assertEqual(self.nodes.ended(VICTIM), 1)
        self.assertIn("--rebuild", "".join(self.nodes.log(VICTIM).splitlines()[-5:]))
        self.assertTrue(self.has_damaged_voter)
        self.has_damaged_voter = False
        home = pathlib.Path(self.nodes.home(VICTIM))
        (home / "rebuild").unlink(missing_ok=True)
        self.nodes.start_node(VICTIM, "--rebuild", join=2)
        for old in home.glob("*.damaged-*"):
            shutil.rmtree(old)

    def is_settled(self) -> bool:
        if self.nodes.processes[VICTIM].poll() is not None:
            self.rebuild_by_hand()
        try:
            views = [self.nodes.client(node).ask("GET", "/v1/nodes").json() for node in NODES]
        except OSError:
            return False
        return all(view.get("moves_left") == 0 and view["answered_by"]["serving"]
                   and all(member["state"] == "up" and member["voter"] for member in view["nodes"]) for view in views)

    def start_again(self, node: int) -> None:
        self.nodes.launch(node)
        cluster.wait_for("all nodes are in sync", self.is_settled)

    def run_round(self, number: int) -> None:
        name = self.random.choices(list(FILE_WEIGHTS), list(FILE_WEIGHTS.values()))[0]
        path = pathlib.Path(self.nodes.home(VICTIM, name))
        earlier = path.read_bytes()
        self.write_keys(2, WRITES_PER_ROUND)
        # A shutdown would empty the WAL.
        (self.nodes.kill if "log" in name else self.nodes.stop_node)(VICTIM)
        self.has_damaged_voter |= name.startswith("voter")
        print(f"seed {SEED}, round {number}: {self.damage(path, earlier)} of {name}", flush=True)
        self.start_again(VICTIM)
        for node, other in ((2, 3), (3, 2)):
            self.nodes.stop_node(node)
            self.put(other, "missed", self.random.randbytes(8))
            self.start_again(node)
        # Until a scrub, the damaged node itself may return the contents of an outdated page.
        self.expect_all_values(2, 3)
        cluster.wait_for("a scrub that finds no damage", lambda: self.is_settled() and self.verify())
        self.expect_all_values(*NODES)

    def test_no_key_is_lost(self) -> None:
        self.has_damaged_voter = False
        self.write_keys(2, KEYS)
        for number in range(ROUNDS):
            self.run_round(number)


if __name__ == "__main__":
    unittest.main()
