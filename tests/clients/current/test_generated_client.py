"""A client that openapi-python-client generates from /openapi.json is complete, and works with its defaults."""

import importlib
import inspect
import io
import pathlib
import pkgutil
import subprocess
import sys
import tempfile
import unittest

import cluster

# These operations need one of their optional parameters.
CHOICES = {"get_atom_feed": {"channel": "news"}, "get_atom_feed_url": {"channel": "news"},
           "plan_cluster_change": {"add": "1"}}


def operation(name):
    return importlib.import_module(f"brusio_client.api.default.{name}").sync_detailed


class GeneratedClient(cluster.ClusterTest):
    NODES = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        url = f"http://127.0.0.1:{cls.cluster.http_port(1)}"
        document = cls.cluster.client(1).ask("GET", "/openapi.json")
        cls.paths = document.json()["paths"]
        (folder / "openapi.json").write_bytes(document.body)
        (folder / "settings.yaml").write_text("post_hooks: []\n")
        subprocess.run([sys.executable, "-m", "openapi_python_client", "generate", "--path", "openapi.json",
                        "--meta", "none", "--config", "settings.yaml", "--output-path", "brusio_client"],
                       cwd=folder, check=True)
        sys.path.insert(0, str(folder))
        cls.names = [module.name for module in pkgutil.iter_modules([str(folder / "brusio_client/api/default")])]
        cls.models = importlib.import_module("brusio_client.models")
        cls.types = importlib.import_module("brusio_client.types")
        cls.client = cls.enterClassContext(
            importlib.import_module("brusio_client").AuthenticatedClient(url, cls.cluster.token))

    def call(self, name, *arguments, **options):
        response = operation(name)(*arguments, client=self.client, **options)
        self.assertLess(response.status_code, 300, response.content)
        return response.parsed

    def test_it_has_every_operation(self):
        declared = [each["operationId"].lower()
                    for path in self.paths.values() for each in path.values() if "operationId" in each]
        self.assertCountEqual([name.replace("_", "") for name in self.names if operation(name)], declared)

    def test_keys_in_both_kinds_of_keyspace(self):
        for mode in self.models.CreateKeyspaceBodyMode:
            self.call("create_keyspace", body=self.models.CreateKeyspaceBody(name=mode.value, mode=mode))
            self.call("write_key", mode.value, "a/b c", body=self.types.File(io.BytesIO(b"\0\xff")))
            self.assertEqual(self.call("read_key", mode.value, "a/b c").payload.read(), b"\0\xff")
            self.assertIn("a/b c", str(self.call("list_keys", mode.value).to_dict()))
            self.call("delete_key", mode.value, "a/b c")

    def test_changes_since_a_cursor_in_the_body(self):
        self.cluster.succeed("keyspaces", "create", "feed", "--mode", "optimistic")
        self.call("write_key", "feed", "old", body=self.types.File(io.BytesIO(b"1")))
        cursor = self.types.File(io.BytesIO(self.call("get_changes", "feed").cursor.encode()))
        self.call("write_key", "feed", "new", body=self.types.File(io.BytesIO(b"2")))
        self.assertIn("'new'", str(self.call("get_changes_with_long_cursor", "feed", body=cursor).to_dict()))

    def test_a_transaction(self):
        self.call("write_key", "default", "key", body=self.types.File(io.BytesIO(b"one")))
        body = self.models.RunTransactionBody.from_dict(
            {"if": [{"key": "key", "value": "one"}], "then": [{"op": "put", "key": "key", "value": "two"}]})
        self.assertEqual([self.call("run_transaction", body=body).succeeded for _ in range(2)], [True, False])

    def test_redis_commands(self):
        body = self.models.CallRedisJsonBody(commands=[["INCRBY", "counter", 41], ["INCR", "counter"]])
        self.assertEqual(self.call("call_redis", "default", body=body).to_dict()["replies"], [41, 42])

    def test_an_annotation(self):
        self.call("create_annotation", body=self.models.CreateAnnotationBody(
            channel="news", link="https://example.org/", text="a"))
        self.assertEqual(len(self.call("list_annotations").annotations), 1)

    def test_every_read_without_arguments_is_accepted_and_parsed(self):
        reads = {path["get"]["operationId"].lower() for path in self.paths.values()
                 if "get" in path and "text/event-stream" not in str(path["get"]["responses"])}
        for name in self.names:
            required = [each.name for each in inspect.signature(operation(name)).parameters.values()
                        if each.default is each.empty]
            if name.replace("_", "") in reads and required == ["client"]:
                with self.subTest(name):
                    response = operation(name)(client=self.client, **CHOICES.get(name, {}))
                    self.assertNotEqual(response.status_code, 400, response.content)


if __name__ == "__main__":
    unittest.main()
