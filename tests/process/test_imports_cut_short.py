"""Imports that end between two pieces, or within one: the same command again completes them, and doubles nothing."""

import http.server
import json
import os
import subprocess
import threading
import unittest
from typing import Any

import cluster
import daemons

BOOKMARKS = 1100
UNDATED = 20  # the first of them
TEXT = "Worth reading again. " * 190  # some 200 bookmarks with such a text are a piece
ROOM_BYTES = 4 << 20  # less than their texts alone, however soon the store flushes them


class Cutter(http.server.ThreadingHTTPServer):
    """Passes requests on to a node, which it kills while that works on the second piece of an import."""

    def __init__(self, network: daemons.Daemons) -> None:
        super().__init__(("127.0.0.1", 0), Passing)
        self.network = network
        self.pieces = 0


class Passing(http.server.BaseHTTPRequestHandler):
    server: Cutter
    protocol_version = "HTTP/1.1"

    def pass_on(self) -> None:
        network = self.server.network
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_import = self.path.startswith("/v1/annotations/import")
        self.server.pieces += is_import
        client = network.new_client(1)
        if is_import and self.server.pieces == 2:
            client.connection.request(self.command, self.path, body, {"Authorization": self.headers["Authorization"]})
            network.kill(1)
            client.close()
            self.close_connection = True
            return
        answer = client.ask(self.command, self.path, body)
        client.close()
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        self.wfile.write(answer.body)

    do_GET = do_POST = pass_on

    def log_message(self, format: str, *arguments: Any) -> None:  # noqa: A002
        pass


class ImportsCutShort(unittest.TestCase):
    def start(self, *options: str) -> None:
        self.network = daemons.Daemons(1, *options)
        self.addCleanup(self.network.end)
        self.network.start()
        self.path = self.network.path("bookmarks.html")
        with open(self.path, "w", encoding="utf-8") as stream:
            stream.write("<!DOCTYPE NETSCAPE-Bookmark-file-1>\n<DL><p>\n")
            for number in range(BOOKMARKS):
                date = f' ADD_DATE="{1700000000 + number}"' if number >= UNDATED else ""
                stream.write(f'<DT><A HREF="https://example.org/{number}"{date}>Page {number}</A>\n<DD>{TEXT}\n')
            stream.write("</DL><p>\n")

    def bring_in(self, port: int, status: int = 0) -> Any:
        environment = {**os.environ, "BRUSIO_TOKEN": self.network.token, "BRUSIO_ENDPOINT": f"http://127.0.0.1:{port}"}
        ran = subprocess.run([cluster.BRUSIO, "annotate", "import", self.path, "--channel", "kept", "--json"],
                             env=environment, capture_output=True, timeout=cluster.COMMAND_SECONDS, check=False)
        self.assertEqual(ran.returncode == 0, status == 0, ran)
        return json.loads(ran.stdout if status == 0 else ran.stderr or ran.stdout)

    def expect_completed(self) -> None:
        """By the next import; the one after that changes nothing."""
        port = self.network.http_port(1)
        second = self.bring_in(port)
        self.assertEqual(second["created"] + second["unchanged"], BOOKMARKS, second)
        self.assertGreater(second["created"], 0)
        self.assertGreater(second["unchanged"], UNDATED)
        self.assertEqual(self.bring_in(port)["unchanged"], BOOKMARKS)
        channels = self.network.client(1).ask("GET", "/v1/channels").json()["channels"]
        self.assertEqual([(channel["name"], channel["annotations"]) for channel in channels], [("kept", BOOKMARKS)])

    def test_a_node_that_is_killed_within_a_piece(self) -> None:
        self.start()
        with Cutter(self.network) as cutter:
            threading.Thread(target=cutter.serve_forever, daemon=True).start()
            refused = self.bring_in(cutter.server_port, status=1)
            cutter.shutdown()
        self.assertRegex(refused["message"], "^after [0-9]+ annotations: .* import the rest")
        self.network.restart(1)
        self.expect_completed()

    def test_a_store_that_is_full(self) -> None:
        self.start("--store-bytes-max", str(ROOM_BYTES))
        refused = self.bring_in(self.network.http_port(1), status=1)
        self.assertRegex(refused["message"], "^after [0-9]+ annotations: .* import the rest")
        self.network.stop_node(1)
        self.network.options = ()
        self.network.restart(1)
        self.expect_completed()


if __name__ == "__main__":
    unittest.main()
