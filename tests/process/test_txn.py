"""POST /v1/txn and `brusio txn`, and long keys and collections over HTTP and on the command line."""

import base64
import json
import typing
import uuid

import cluster
import test_redis

Json = dict[str, typing.Any]


def put(key: str, value: str, **more: typing.Any) -> Json:
    return {"op": "put", "key": key, "value": value, **more}


def get(key: str) -> Json:
    return {"op": "get", "key": key}


class TxnTest(test_redis.RedisTest):
    def setUp(self) -> None:
        self.http = self.cluster.client(2)
        self.redis = self.new_client(1)
        self.redis.flushdb()

    def send(self, body: Json, **headers: str) -> cluster.Answer:
        return self.http.ask("POST", "/v1/txn", json.dumps(body), **headers)

    def run_txn(self, body: Json, **headers: str) -> Json:
        return self.expect(self.send(body, **headers), 200).json()

    def new_token(self, role: str, **scope: typing.Any) -> str:
        answer = self.http.post("/v1/tokens", {"name": uuid.uuid4().hex[:8], "role": role, **scope})
        return "Bearer " + self.expect(answer, 201).json()["token"]

    def test_conditions_choose_the_branch(self) -> None:
        etag = self.http.put("a", b"1").headers["ETag"]
        self.redis.rpush("list", "")
        holding = [{"key": "a", "etag": etag}, {"key": "a", "etag": etag.strip('"')}, {"key": "a", "value": "1"},
                   {"key": "list", "exists": True}, {"key": "b", "exists": False}]
        for failing in ({"key": "a", "etag": "1-1"}, {"key": "a", "value": "2"}, {"key": "b", "value": ""},
                        {"key": "list", "value": ""}, {"key": "a", "exists": False}, {"key": "b", "exists": True}):
            reply = self.run_txn({"if": [*holding, failing], "then": [put("b", "2")], "else": [get("a")]})
            self.assertEqual((reply["succeeded"], reply["failed_condition"]), (False, len(holding)))
            self.assertEqual(reply["results"], [{**get("a"), "existed": True, "etag": etag, "type": "string",
                                                 "value": "1"}])
        reply = self.run_txn({"if": holding, "else": [put("c", "3")],
                              "then": [put("b", "2", ttl=100), get("b"), {"op": "delete", "key": "a"}, get("a")]})
        self.assertTrue(reply["succeeded"])
        self.assertEqual([result["existed"] for result in reply["results"]], [False, True, True, False])
        self.assertEqual({result["etag"] for result in reply["results"][:2]}, {self.http.get("b").headers["ETag"]})
        self.assertEqual(self.redis.mget("a", "b", "c"), [None, b"2", None])
        self.assertGreater(self.redis.ttl("b"), 0)

    def test_concurrent_transfers_lose_nothing(self) -> None:
        self.redis.mset({"from": 45, "to": 0})

        def transfer(node: int) -> None:
            client, left = self.cluster.new_client(node), 15
            while left > 0:
                read = client.post("/v1/txn", {"then": [get("from"), get("to")]}).json()["results"]
                source, target = (int(result["value"]) for result in read)
                self.assertEqual(source + target, 45)
                left -= client.post("/v1/txn", {
                    "if": [{"key": result["key"], "etag": result["etag"]} for result in read],
                    "then": [put("from", str(source - 1)), put("to", str(target + 1))]}).json()["succeeded"]
            client.close()

        threads = cluster.Threads()
        for node in (1, 2, 3):
            threads.start(transfer, node)
        threads.join()
        self.assertEqual(self.redis.mget("from", "to"), [b"0", b"45"])

    def test_a_retry_returns_the_original_reply(self) -> None:
        key = str(uuid.uuid4())
        body = {"if": [{"key": "a", "exists": False}], "then": [get("b"), put("a", "1")]}
        first = self.run_txn(body, Idempotency_Key=key)
        self.redis.mset({"a": "later", "b": "later"})
        self.assertEqual(self.run_txn(body, Idempotency_Key=key), first)
        self.expect_error(self.send({"then": [put("a", "other")]}, Idempotency_Key=key), 422)
        self.assertEqual((self.redis.get("a"), self.redis.dbsize()), (b"later", 2))
        self.cluster.succeed("digest", "--keyspace", "default")

    def test_tokens_are_limited_by_role_and_scope(self) -> None:
        reader = self.new_token("read")
        scoped = self.new_token("write", keyspaces=["default"], prefix="app:")
        cluster.wait_for("the tokens", lambda: self.send({"then": [get("app:")]}, Authorization=scoped).status == 200)
        self.run_txn({"then": [get("a")]}, Authorization=reader)
        absent = [{"key": "app:a", "exists": False}]
        self.expect_error(self.send({"if": absent, "else": [put("a", "1")]}, Authorization=reader), 403)
        for outside in ({"if": [{"key": "a", "exists": False}]}, {"if": absent, "else": [get("a")]}):
            self.expect_error(self.send({**outside, "then": [put("app:a", "1")]}, Authorization=scoped), 403)
        for path in ("/v1/collections/default/a", "/v1/kv/default/" + "k" * 600):
            self.expect_error(self.http.ask("GET", path, Authorization=scoped), 403)
        self.assertEqual(self.redis.dbsize(), 0)
        self.run_txn({"then": [put("app:a", "1")]}, Authorization=scoped)

    def test_errors_name_the_cause(self) -> None:
        self.expect(self.http.post("/v1/keyspaces", {"name": "loose", "mode": "optimistic"}), 201)
        cases: list[tuple[Json, str]] = [
            ({}, "empty"), ({"than": []}, "than"), ({"then": [get("a"), 1]}, "then[1]"),
            ({"then": [{"op": "set", "key": "a"}]}, '"op"'), ({"then": [put("a", "1", ttl=0)]}, "ttl"),
            ({"if": [{"key": "a"}]}, "exactly one"), ({"if": [{"key": "a", "etag": "x"}]}, "ETag"),
            ({"then": [get("a")] * 1001}, "1000"), ({"then": [get("k" * 65537)]}, "65536"),
            ({"then": [get("a")], "else": [get("a")]}, "requires a condition"),
            ({"keyspace": "loose", "then": [get("a")]}, "optimistic")]
        for body, cause in cases:
            self.assertIn(cause, self.expect_error(self.send(body), 400)["message"])
        for method in ("PUT", "GET", "DELETE"):
            self.assertIn("480", self.expect_error(self.http.kv(method, "k" * 481, keyspace="loose"), 400)["message"])

    def test_spread_keyspaces_need_a_hash_tag(self) -> None:
        self.cluster.succeed("keyspaces", "create", "spread", "--strategy", "consistent", "--replication-factor", "2")
        cluster.wait_for("the keyspace", lambda: self.http.ask("GET", "/v1/kv/spread").status == 200)
        answer = self.send({"keyspace": "spread", "then": [put("a", "1"), put("b", "2")]})
        self.assertIn("hash tag", self.expect_error(answer, 409)["message"])
        self.assertEqual(self.http.kv("GET", "a", keyspace="spread").status, 404)
        self.assertTrue(self.run_txn({"keyspace": "spread", "then": [put("{t}a", "1"), put("{t}b", "2")]})["succeeded"])

    def test_the_command_prints_results_and_reports_a_failed_condition(self) -> None:
        text = json.dumps({"if": [{"key": "a", "exists": False}], "then": [put("a", "x\ty")], "else": [get("a")]})
        self.assertRegex(self.cluster.succeed("txn", text).output, r"^created\ta\t[0-9a-f]+-[0-9a-f]+\n$")
        again = self.cluster.command("txn", "-", standard_input=text.encode("utf-16"))
        self.assertEqual(again.status, 4)
        self.assertRegex(again.output, r"^found\ta\t\S+\tx\\\S+y\n$")
        self.assertFalse(self.cluster.command("--json", "txn", text).json()["succeeded"])
        self.assertEqual([self.cluster.command("txn", *words).status for words in ((), ("{",))], [2, 1])

    def test_long_keys(self) -> None:
        key = "k" * 24000
        once = {"If_None_Match": "*", "Idempotency_Key": str(uuid.uuid4())}
        etags = {self.expect(self.http.put(key, b"1", **once), 201).headers["ETag"] for _ in range(2)}
        self.assertEqual(etags, {self.http.get(key).headers["ETag"]})
        self.expect(self.http.put(key, b"2", If_None_Match="*"), 412)
        self.expect(self.http.put(key, b"2", If_Match=f'"1-1", {etags.pop()}'), 204)
        self.assertEqual(self.redis.get(key), b"2")
        self.cluster.succeed("put", key, "3", "--ttl", "1h")
        self.assertEqual(self.cluster.succeed("get", key).output, "3")
        self.assertGreater(self.redis.ttl(key), 0)
        self.assertEqual(self.cluster.succeed("list").output, key + "\n")
        self.cluster.succeed("delete", key)
        longest = b"\xff" * 65536
        self.run_txn({"then": [{"op": "put", "key_base64": base64.b64encode(longest).decode(), "value": "4"}]})
        self.assertEqual(self.redis.mget(key, longest), [None, b"4"])

    def pages(self, path: str, member: str) -> list[Json]:
        page = self.expect(self.http.ask("GET", path), 200).json()
        items = page[member]
        while page["cursor"] is not None:
            self.assertLess(len(items), 1000, "the cursor does not advance")
            page = self.expect(self.http.ask("GET", f"{path}&cursor={page['cursor']}"), 200).json()
            items += page[member]
        return items

    def test_listings_continue_after_a_long_key(self) -> None:
        keys = ["{t}" + "k" * 600 + str(number) for number in range(3)]
        self.redis.mset(dict.fromkeys(keys, ""))
        self.assertCountEqual([item["key"] for item in self.pages("/v1/kv/default?limit=1", "keys")], keys)

    def test_collections_are_read_in_pages(self) -> None:
        words = [str(number) for number in range(300)]
        self.redis.rpush("list", *words)
        self.redis.sadd("set", *words)
        self.redis.hset("hash", mapping=dict.fromkeys(words, b"\xff"))
        self.redis.zadd("zset", {word: int(word) + 0.5 for word in words})
        pipeline = self.redis.pipeline()
        for word in words:
            pipeline.xadd("stream", {"n": word}, id=f"1-{word}")
        pipeline.execute()
        expected: dict[str, list[Json]] = {
            "list": [{"value": word} for word in words], "set": [{"member": word} for word in words],
            "hash": [{"field": word, "value_base64": "/w=="} for word in words],
            "zset": [{"member": word, "score": f"{word}.5"} for word in words],
            "stream": [{"id": f"1-{word}", "fields": [{"field": "n", "value": word}]} for word in words]}
        for name, items in expected.items():
            compare = self.assertCountEqual if name in ("set", "hash") else self.assertEqual
            compare(self.pages(f"/v1/collections/default/{name}?limit=70", "items"), items)
            printed = self.cluster.succeed("--json", "get", name).json()
            self.assertEqual((printed["type"], printed["count"], printed["complete"]), (name, 300, True))
            compare(printed["items"], items)
            self.assertIn("/v1/collections", self.expect_error(self.http.get(name), 409)["message"])
        self.assertTrue(self.cluster.succeed("get", "stream").output.startswith("1-0\tn\t0\n1-1\tn\t1\n"))
        self.redis.set("string", "")
        listed = self.cluster.succeed("--json", "list").json()["keys"]
        self.assertCountEqual([(item["key"], item["type"]) for item in listed],
                              [(name, name) for name in (*expected, "string")])
        for path, status in (("string", 409), ("absent", 404), ("list?cursor=x", 400), ("", 400)):
            self.expect_error(self.http.ask("GET", f"/v1/collections/default/{path}"), status)
