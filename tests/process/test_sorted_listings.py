"""Sorted prefix and range listings of strong keyspaces, over HTTP and with `brusio list`."""

import base64
import typing

import cluster
import test_redis

Json = dict[str, typing.Any]

TREE: dict[typing.Any, str] = {
    "app/a": "1", "app/db/host": "h", "app/db/port": "5432", "app/web/": "", "app/z": "26", "apple": "x", "b": "y"}


def key_of(entry: Json) -> bytes:
    return entry["key"].encode() if "key" in entry else base64.b64decode(entry["key_base64"])


class SortedListingsTest(test_redis.RedisTest):
    def setUp(self) -> None:
        self.http = self.cluster.client(2)
        self.redis = self.new_client(1)
        self.redis.flushdb()

    def page(self, **arguments: str | int) -> Json:
        return self.expect(self.http.page(**arguments), 200).json()

    def keys(self, **arguments: str | int) -> list[bytes]:
        return [key_of(entry) for entry in self.http.pages(**arguments)]

    def test_keys_are_in_byte_order_and_ranges_are_half_open(self) -> None:
        keys = [b"", b"\x00", b"a", b"a" * 65536, b"ab", b"b", b"b\xff", b"c" * 481, b"\xff"]
        self.redis.mset({key: "v" for key in keys})
        self.assertEqual(self.keys(limit=2), keys)
        self.assertEqual(self.keys(start="a", end="b", limit=1), keys[2:5])
        self.assertEqual(self.keys(prefix="b", start="b\x00"), [b"b\xff"])
        self.assertEqual(self.keys(start="b", end="a"), [])
        self.assertIsNone(self.page(prefix="a", limit=3)["cursor"])

    def test_a_paged_string_looks_like_any_other(self) -> None:
        value = "a" * 30000
        for key in "k", "k" * 600:
            self.redis.append(key, value)
        self.assertEqual([(entry["key"], entry["type"], entry["size"], entry["value"])
                          for entry in self.http.pages(values="true")],
                         [(key, "string", len(value), value) for key in ("k", "k" * 600)])
        self.assertEqual([entry["size"] for entry in self.http.pages()], [len(value)] * 2)
        self.assertEqual(len(list(self.redis.scan_iter(_type="string"))), 2)
        before = self.http.get("k")
        self.redis.setrange("k", 0, "b")
        after = self.http.get("k")
        self.assertEqual((before.body, after.body), (value.encode(), b"b" + value[1:].encode()))
        self.assertNotEqual(before.etag, after.etag)

    def test_a_delimiter_groups_keys_like_directories(self) -> None:
        self.redis.mset(TREE)
        page = self.page(prefix="app/", delimiter="/", limit=2)
        self.assertEqual(([key_of(entry) for entry in page["keys"]], page["prefixes"]),
                         ([b"app/a"], [{"prefix": "app/db/"}]))
        page = self.page(prefix="app/", delimiter="/", cursor=page["cursor"])
        self.assertEqual(([key_of(entry) for entry in page["keys"]], page["prefixes"], page["cursor"]),
                         ([b"app/z"], [{"prefix": "app/web/"}], None))

    def test_entries_have_types_ttls_and_values(self) -> None:
        self.redis.set("binary", b"\xff\x00")
        self.redis.set("expired", "v", px=1)
        self.redis.set("expiring", "text", ex=1000)
        self.redis.rpush("list", *range(2000))
        cluster.wait_for("the key to expire", lambda: self.keys(prefix="expired") == [])
        binary, expiring, collection = self.page(values="true")["keys"]
        self.assertEqual((binary["value_base64"], binary["size"], "ttl_ms" in binary), ("/wA=", 2, False))
        self.assertEqual((expiring["value"], expiring["etag"]), ("text", self.http.get("expiring").etag))
        self.assertTrue(0 < expiring["ttl_ms"] <= 1000000 and expiring["expires"].endswith("Z"), expiring)
        self.assertEqual((collection["type"], "value" in collection), ("list", False))
        self.assertNotIn("value", self.page(prefix="expiring")["keys"][0])

    def test_large_values_end_a_page_early(self) -> None:
        values = {"a": "a" * 700000, "b": "b" * (8 << 20), "c": "c"}
        for key, value in values.items():
            self.redis.set(key, value)
        self.assertEqual(len(self.page(values="true")["keys"]), 2)
        lines = self.cluster.succeed("list", "--values").output.splitlines()
        self.assertTrue(lines == [f"{key}\t{value}" for key, value in values.items()])

    def test_a_scoped_token_sees_only_its_part_of_the_tree(self) -> None:
        self.redis.mset(TREE)
        answer = self.http.post("/v1/tokens", {"name": "scoped", "role": "read", "prefix": "app/db/"})
        scoped = cluster.Client(self.cluster.http_port(2), self.expect(answer, 201).json()["token"])
        self.addCleanup(scoped.close)
        self.assertEqual([key_of(entry) for entry in scoped.pages(start="a", values="true", limit=1)],
                         [b"app/db/host", b"app/db/port"])
        page = scoped.page(prefix="app/", delimiter="/").json()
        self.assertEqual((page["keys"], page["prefixes"]), ([], [{"prefix": "app/db/"}]))
        self.assertEqual(len(scoped.pages(cursor=self.page(limit=1, start="")["cursor"])), 2)
        self.expect_error(scoped.page(prefix="b", delimiter="/"), 403)

    def test_a_cursor_of_a_listing_by_slot_still_works(self) -> None:
        self.redis.mset(TREE)
        first_slot = "AAA"
        self.assertFalse(self.page(cursor=first_slot)["sorted"])
        self.assertEqual(sorted(self.keys(cursor=first_slot, limit=2)), [key.encode() for key in TREE])
        self.expect_error(self.http.page(cursor=first_slot, delimiter="/"), 400)

    def test_invalid_parameters_are_refused(self) -> None:
        for query in ("values=yes", "start=%", "end=" + "x" * 481, "delimiter=%zz", "cursor=gA"):
            self.expect_error(self.http.ask("GET", "/v1/kv/default?" + query), 400, query)
        self.cluster.succeed("keyspaces", "create", "notes", "--mode", "optimistic")
        self.assertIn("optimistic", self.expect_error(self.http.page("notes", delimiter="/"), 400)["message"])

    def test_the_index_survives_a_compaction(self) -> None:
        self.redis.mset(TREE)
        self.cluster.succeed("compact")
        self.assertEqual(self.keys(), [key.encode() for key in TREE])

    def test_the_command_line_lists_ranges_trees_and_values(self) -> None:
        self.redis.mset(TREE)
        tree = ("list", "--prefix", "app/", "--delimiter", "/")
        self.assertEqual(self.cluster.succeed(*tree, "--values").output, "app/a\t1\napp/db/\napp/web/\napp/z\t26\n")
        self.assertEqual(self.cluster.succeed("list", "--start", "app/z", "--end", "b").output, "app/z\napple\n")
        result = self.cluster.succeed("--json", *tree, "--limit", "3").json()
        self.assertEqual((len(result["keys"]), result["prefixes"], result["more"]),
                         (1, [{"prefix": "app/db/"}, {"prefix": "app/web/"}], True))

    def test_a_listing_continues_across_moves_a_failover_and_a_new_node(self) -> None:
        nodes = self.new_cluster(3)
        nodes.set_lease(cluster.DEFAULT_LEASE_MS)
        keys = [f"key/{number:03}" for number in range(120)]
        self.write_all(dict.fromkeys(keys, "v"), nodes)
        listed: list[str] = []
        arguments: Json = {"limit": 30}

        def take_page() -> bool:
            answer = nodes.client(2).page(**arguments)
            if answer.status == 200:
                listed.extend(entry["key"] for entry in answer.json()["keys"])
                arguments["cursor"] = answer.json()["cursor"]
            return answer.status == 200

        def add_node() -> None:
            nodes.add()
            nodes.settle()

        for change in (lambda: None, lambda: self.set_strategy("consistent", 2, nodes), add_node,
                       lambda: nodes.kill(1)):
            change()
            cluster.wait_for("the next page", take_page)
        self.assertEqual((listed, arguments["cursor"]), (keys, None))
