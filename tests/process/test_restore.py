"""What `brusio restore` brings back besides keys, and what it reports when it cannot."""

import os
from typing import Any

import cluster

FIXTURE = os.path.join(cluster.ROOT, "tests", "formats", "backup-1.backup")
# The output of `brusio digest` on the cluster that the fixture was taken from.
FIXTURE_DIGESTS = {
    "default": "a9aff378b1e2a5e63e6a8d4b939c3acb",
    "orders": "d922721ad217f1b07671f7972aa8afd7",
    "sharded": "7b673cb4ed1224aa2989141d60dfc7a7",
    "carts": "d249889603ad4a012871a9ead182b6bd",
    "team/docs": "0" * 32,
    "team/docs/plans": "436c410d96074fa706b1105bae2794a5",
    "annotations": "0" * 32,
    "annotations/talks": "7485bd51b1f0b96fbfb0a3f71353398c",
}
FIXTURE_LAST_VERSION = 0x9000000007
CHANNELS_MAX = 1024
VALUE_BYTES_MAX = 8 << 20


def keyspaces(nodes: cluster.Cluster) -> dict[str, Any]:
    return {each["name"]: each for each in nodes.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]}


def digests(nodes: cluster.Cluster, *options: str) -> dict[str, str]:
    return {each["name"]: each["digest"] for each in nodes.succeed("--json", "digest", *options).json()["keyspaces"]}


def back_up(nodes: cluster.Cluster, *options: str) -> str:
    path = os.path.join(nodes.scratch, "backup")
    nodes.succeed("backup", path, *options)
    return path


def restore(nodes: cluster.Cluster, path: str, *options: str) -> Any:
    return nodes.succeed("--json", "restore", path, *options).json()


class Restore(cluster.ClusterTest):
    def create(self, nodes: cluster.Cluster, name: str, **settings: Any) -> None:
        self.expect(nodes.client(1).post("/v1/keyspaces", {"name": name, **settings}), 201)

    def expect_omissions(self, outcome: Any, *patterns: str) -> None:
        self.assertEqual(len(outcome["not_restored"]), len(patterns), outcome)
        for omission, pattern in zip(outcome["not_restored"], patterns):
            self.assertRegex(omission, pattern)

    def test_an_automatic_minimum_follows_the_size_of_the_destination(self) -> None:
        source, destination = self.new_cluster(1), self.new_cluster(3)
        source.succeed("keyspaces", "create", "orders")
        self.expect_omissions(restore(destination, back_up(source)))
        for name in "default", "orders":
            restored = keyspaces(destination)[name]
            self.assertEqual((restored["min_in_sync"], restored["min_in_sync_auto"]), (2, True))

    def test_a_backup_in_format_1_restores_whole(self) -> None:
        """No current program writes this format, so the fixture must never be replaced."""
        nodes = self.new_cluster(1)
        outcome = restore(nodes, FIXTURE)
        self.assertEqual(outcome["keys"], 11)
        self.expect_omissions(outcome, "named tokens and the lease")
        self.assertEqual(digests(nodes), FIXTURE_DIGESTS)
        restored = keyspaces(nodes)
        self.assertEqual([restored[name]["id"] for name in ("orders", "sharded", "carts")], [2, 3, 4])
        self.assertEqual((restored["orders"]["primaries"], restored["sharded"]["replication_factor"],
                          restored["carts"]["retention_ms"]), ("one", 1, 3 * 24 * 3600 * 1000))
        greeting = nodes.client(1).get("greeting")
        self.assertEqual(greeting.body, b"hello")
        self.assertGreater(int(greeting.etag.strip('"').split("-")[0], 16), FIXTURE_LAST_VERSION)
        notes = {note["text"]: note for note in nodes.client(1).ask("GET", "/v1/annotations").json()["annotations"]}
        self.assertEqual(notes["answer"]["replies_to"], notes["question"]["id"])
        self.assertEqual(notes["answer"]["signed_by"], "aec3a988160c96449b56974758aeb694")

    def test_options_are_restored_unless_they_name_a_missing_node(self) -> None:
        source, destination = self.new_cluster(2), self.new_cluster(1)
        source.succeed("keyspaces", "create", "cache", "--size-limit", "2MiB", "--preferred-node", "2")
        source.succeed("keyspaces", "change", "cache", "--eviction", "volatile-lru", "--pipeline-order", "slot",
                       "--key-index", "off", "--pops", "once", "--preferred-zone", "east")
        self.expect_omissions(restore(destination, back_up(source)), "preferred_node of keyspace 'cache'")
        self.assertEqual(keyspaces(destination)["default"]["pops"], "redeliver")
        expected = {"size_limit_bytes": 2 << 20, "eviction": "volatile-lru", "pipeline_order": "slot",
                    "key_index": False, "pops": "once", "preferred_zone": "east", "preferred_node": None}
        self.assertEqual({name: keyspaces(destination)["cache"][name] for name in expected}, expected)

    def test_a_revoked_token_is_never_revived(self) -> None:
        """Both clusters stay empty, so only their history distinguishes them from a new cluster."""
        source, destination = self.new_cluster(1), self.new_cluster(1)
        token = source.client(1).post("/v1/tokens", {"name": "ci", "role": "read"}).json()["token"]
        path = back_up(source)
        self.assertEqual(restore(destination, path)["tokens"], ["ci"])
        for nodes in (source, destination):
            self.expect(nodes.client(1).get("key", Authorization=f"Bearer {token}"), 404)
            self.expect_omissions(restore(nodes, path))
            self.expect(nodes.client(1).ask("DELETE", "/v1/tokens/ci"), 204)
            self.expect_omissions(restore(nodes, path, "--replace"), "token 'ci'.*not new")
            self.expect(nodes.client(1).get("key", Authorization=f"Bearer {token}"), 401)

    def test_a_cluster_in_use_keeps_its_settings_and_the_differences_are_listed(self) -> None:
        source, destination = self.new_cluster(2), self.new_cluster(1)
        self.create(source, "first")
        self.create(source, "second", min_in_sync=2)
        self.create(source, "sealed", mode="optimistic", signed=True)
        self.create(source, "last")
        source.client(1).post("/v1/tokens", {"name": "ci", "role": "admin"})
        source.client(1).post("/v1/tokens", {"name": "unused", "role": "read", "keyspaces": ["last"]})
        source.client(1).ask("DELETE", "/v1/keyspaces/last")
        source.succeed("lease", "1500")
        source.succeed("time-limit", "1m")
        source.succeed("annotate", "name", "Owner")
        self.create(destination, "own")
        destination.client(1).put("key", b"1", keyspace="own")
        self.expect_omissions(restore(destination, back_up(source)),
                              "roaming peers cannot join",
                              "Redis database number of keyspace 'first': it was 1024 and is 1029",
                              "min_in_sync of keyspace 'second': it was 2 and is 1", "signed keyspace 'sealed'",
                              "token 'ci'.*not new", "token 'unused'.*deleted", "lease of 1500 ms",
                              "time limit of 60000 ms", "display name 'Owner'")
        self.assertEqual(keyspaces(destination)["second"]["database"], 1025)
        self.assertEqual(destination.client(1).ask("GET", "/v1/tokens").json()["tokens"], [])
        self.assertNotEqual(destination.client(1).ask("GET", "/v1/lease").json()["lease_ms"], 1500)

    def test_the_largest_value_keeps_its_exact_expiry_time(self) -> None:
        nodes = self.new_cluster(1)
        self.expect(nodes.client(1).ask("PUT", "/v1/kv/default/large?ttl=3600", b"x" * VALUE_BYTES_MAX), 201)
        restore(nodes, back_up(nodes, "--keyspace", "default"), "--keyspace", "copy")
        found = digests(nodes)
        self.assertEqual(found["copy"], found["default"])

    def test_channels_are_restored_alone_or_with_their_family_and_reach_every_member(self) -> None:
        """The family replicates so rarely that the commands have to start the exchanges themselves."""
        nodes = self.new_cluster(2)
        self.create(nodes, "docs", mode="optimistic", family=True, rumor_ms=3_600_000, anti_entropy_ms=3_600_000)
        cluster.wait_for("node 2 knows the family", lambda: nodes.client(2).put("key", b"1", keyspace="docs/a").status
                         == 201)
        cases: list[tuple[list[str], list[str]]] = [(["--keyspace", "docs/a"], []), ([], ["--keyspace", "docs"])]
        for saved, selected in cases:
            path = back_up(nodes, *saved)
            self.expect(nodes.client(1).ask("DELETE", "/v1/keyspaces/docs"), 204)
            outcome = restore(nodes, path, *selected)
            self.assertEqual((outcome["keys"], outcome["converged"]), (1, True))
            for client in nodes.all_clients():
                self.expect(client.get("key", keyspace="docs/a"), 200)

    def test_a_node_at_its_channel_limit_is_backed_up(self) -> None:
        nodes = self.new_cluster(1)
        self.create(nodes, "annotations", mode="optimistic", family=True, signed=True)
        for number in range(CHANNELS_MAX):
            self.expect(nodes.client(1).post(f"/v1/keyspaces/annotations%2Fc{number}/subscription"), 200)
        self.create(nodes, "late", mode="optimistic")
        saved = nodes.succeed("--json", "backup", os.devnull).json()["keyspaces"]
        self.assertEqual(len(saved), CHANNELS_MAX + len(("default", "annotations", "late")))

    def test_an_imported_token_needs_a_valid_and_unused_hash(self) -> None:
        client = self.new_cluster(1).client(1)
        fields = {"role": "read", "sha256": "ab" * 32}
        self.assertNotIn("token", self.expect(client.post("/v1/tokens", {"name": "a", **fields}), 201).json())
        self.expect_error(client.post("/v1/tokens", {"name": "b", **fields}), 409)
        self.expect_error(client.post("/v1/tokens", {"name": "b", "role": "read", "sha256": "ab"}), 400)
        self.assertNotIn("sha256", client.ask("GET", "/v1/tokens").json()["tokens"][0])
        self.expect_error(client.post("/v1/counters", {"epoch": 1 << 27}), 400)
