"""Bundles that are larger than any single request or reply, streamed through the CLI and over HTTP."""

import http.client
import json
import os
import pathlib
import subprocess
import unittest

import cluster
import daemons

VALUES = 9
VALUE_BYTES = 4 << 20
PATH = "/v1/keyspaces/photos/bundle"


class LargeBundles(unittest.TestCase):
    def setUp(self) -> None:
        self.network = daemons.Daemons(1)
        self.addCleanup(self.network.end)
        self.network.start()

    def brusio(self, *words: str, stdin: bytes = b"", status: int = 0) -> str:
        environment = {**os.environ, "BRUSIO_TOKEN": self.network.token,
                       "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.network.http_port(1)}"}
        ran = subprocess.run([cluster.BRUSIO, *words], env=environment, input=stdin, capture_output=True,
                             timeout=cluster.COMMAND_SECONDS, check=False)
        self.assertEqual(ran.returncode, status, ran.stderr)
        return (ran.stdout or ran.stderr).decode()

    def abandon_download(self) -> int:
        connection = http.client.HTTPConnection("127.0.0.1", self.network.http_port(1))
        connection.request("GET", PATH, headers={"Authorization": f"Bearer {self.network.token}"})
        response = connection.getresponse()
        response.close()
        connection.close()
        return response.status

    def test_a_bundle_of_more_than_32_mib_is_exported_and_imported(self) -> None:
        self.brusio("keyspaces", "create", "photos", "--mode", "optimistic")
        for number in range(VALUES):
            self.brusio("put", f"photo{number}", "-", "--keyspace", "photos", stdin=os.urandom(VALUE_BYTES))
        # A node runs four transfers at a time, so these would block the export unless each one is cancelled.
        for _ in range(5):
            cluster.wait_for("a transfer can start", lambda: self.abandon_download() == 200)

        file = pathlib.Path(self.network.path("bundle"))
        self.brusio("bundle", "export", str(file), "--keyspace", "photos")
        bundle = file.read_bytes()
        self.assertGreater(len(bundle), VALUES * VALUE_BYTES)
        done = json.loads(self.brusio("bundle", "import", str(file), "--keyspace", "photos", "--json"))
        self.assertEqual((done["operations"], done["closed"]), (VALUES, True))
        self.assertIn("damaged", self.brusio("bundle", "import", "-", "--keyspace", "photos", stdin=bundle[:-1],
                                             status=1))


if __name__ == "__main__":
    unittest.main()
