"""The example in examples/seat-map."""

import json
import os
import re
import signal
import subprocess
import tempfile
import unittest
import uuid

import cluster
import pages


class SeatMap(unittest.TestCase):
    def setUp(self) -> None:
        pages.browser()

    def start_cluster(self, count: int) -> cluster.Cluster:
        nodes = cluster.Cluster(count)
        self.addCleanup(nodes.end)
        return nodes.start()

    def test_phones_in_a_browser(self) -> None:
        nodes, spare = self.start_cluster(2), self.start_cluster(1)
        pages.run_script("seat_map.mjs", nodes, BRUSIO_SPARE_FILES=spare.directory,
                         BRUSIO_SPARE_PAGE=f"http://127.0.0.1:{spare.http_port(1)}")

    def test_the_demo_survives_a_killed_node_and_cleans_up(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        demo = self.enterContext(subprocess.Popen(
            ["node", os.path.join(cluster.ROOT, "examples/seat-map/demo.mjs"), "--port", "0",
             "--brusio", cluster.BRUSIO], stdout=subprocess.PIPE, text=True, env={**os.environ, "TMPDIR": scratch}))
        self.addCleanup(demo.terminate)
        backend = cluster.Client(int(re.findall(r"http://127.0.0.1:(\d+)", demo.stdout.readline())[0]), "")
        self.addCleanup(backend.close)

        def is_final(seat: str, edit: str) -> bool:
            body = {"phone": edit, "edits": [{"id": edit, "booking": edit, "name": "Anna", "to": seat, "after": []}]}
            answer = backend.ask("POST", "/sync", json.dumps(body).encode(), Content_Type="application/json")
            return answer.status == 200 and any(
                change["key"] == f"seat/{seat}" and change["final"] for change in answer.json()["changes"])

        first, second = str(uuid.uuid4()), str(uuid.uuid4())
        cluster.wait_for("a booking is final", lambda: is_final("A1", first))
        self.assertEqual(cluster.run_program(*demo.stdout.readline().partition(": ")[2].split()).status, 0)
        cluster.wait_for("a booking is final without the first node", lambda: is_final("A2", second))
        demo.send_signal(signal.SIGINT)
        self.assertEqual(demo.wait(cluster.COMMAND_SECONDS), 0)
        self.assertEqual((os.listdir(scratch), cluster.pids_naming(scratch)), ([], []))


if __name__ == "__main__":
    unittest.main()
