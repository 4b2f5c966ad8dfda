"""GET /metrics: what Prometheus collects, and what the board for Grafana and the docs make of it."""

from __future__ import annotations

import json
import os
import re
import unittest

import cluster
import doc_pages

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
WITH_HTTPS = {"brusio_certificate_end_seconds"}
LINE = re.compile(r'([a-z_]+)(?:\{((?:[a-z]+="(?:[^"\\]|\\.)*",?)*)\})? (\S+)')


class Metrics(cluster.ClusterTest):
    NODES = 3

    def measure(self, node: int = 1) -> dict[str, float]:
        """By name and labels, as they are written."""
        answer = self.cluster.client(node).ask("GET", "/metrics")
        self.assertEqual((answer.status, answer.headers["Content-Type"].partition(";")[0]), (200, "text/plain"))
        values = {}
        for line in answer.body.decode().splitlines():
            if not line.startswith("#"):
                found = LINE.fullmatch(line)
                assert found is not None, line
                values[line.rpartition(" ")[0]] = float(found.group(3))
        return values

    def test_requests_are_counted_by_kind_and_outcome(self) -> None:
        before = self.measure()
        client = self.cluster.client(1)
        for number in range(5):
            client.put(f"key-{number}", b"value")
        client.get("key-0")
        client.get("no such key")
        after = self.measure()

        def grown(name: str) -> float:
            return after[name] - before.get(name, 0)

        self.assertEqual(grown('brusio_requests_total{kind="put",outcome="ok"}'), 5)
        self.assertEqual(grown('brusio_requests_total{kind="read",outcome="not_found"}'), 1)
        self.assertEqual(grown('brusio_request_duration_seconds_count{kind="read"}'), 2)
        self.assertEqual(grown('brusio_request_duration_seconds_bucket{kind="put",le="+Inf"}'), 5)

    def test_failed_nodes_are_seen(self) -> None:
        tolerance = 'brusio_nodes_that_may_fail{keyspace="default"}'
        self.assertEqual(self.measure()[tolerance], 1)
        self.addCleanup(self.recover_all)
        self.fail_node(2)
        self.fail_node(3)
        cluster.wait_for("no other may fail", lambda: self.measure()[tolerance] == 0)
        self.assertEqual(self.measure(3)["brusio_serving"], 0)

    def test_only_who_has_the_token_sees_them(self) -> None:
        stranger = cluster.Client(self.cluster.http_port(1), "wrong")
        self.addCleanup(stranger.close)
        self.assertEqual(stranger.ask("GET", "/metrics").status, 401)

    def test_what_the_board_and_the_docs_name_is_there(self) -> None:
        names = {re.split("[{ ]", name)[0] for name in self.measure()}
        for file in ("packaging/grafana.json", "packaging/prometheus-rules.yaml", "docs/operating/monitoring.md"):
            with open(os.path.join(ROOT, file), encoding="utf-8") as stream:
                text = stream.read()
            if file.endswith(".json"):
                json.loads(text)
            named = set(re.findall(r"\b(?:brusio|process)_[a-z_]+", text))
            self.assertGreater(len(named), 5, file)
            self.assertEqual(named - names - WITH_HTTPS, set(), file)

    def test_the_reference_lists_every_metric_with_its_type(self) -> None:
        text = self.cluster.client(1).ask("GET", "/metrics").body.decode()
        exported = re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M)
        documented = doc_pages.table_rows(doc_pages.read("docs/reference/metrics.md"))
        self.assertEqual({name: kind for name, kind, _ in documented if name not in WITH_HTTPS}, dict(exported))


if __name__ == "__main__":
    unittest.main()
