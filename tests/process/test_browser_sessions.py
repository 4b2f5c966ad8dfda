"""A browser that signed in at one node is known at every node, until the token changes."""

import json
import os
import secrets

import cluster
import guests


class BrowserSessionsTest(cluster.ClusterTest):
    NODES = 2

    def ask(self, node: int, cookie: str | None, path: str = "/nodes") -> int:
        return self.cluster.client(node).ask("GET", path, Authorization=None, Cookie=cookie).status

    def test_guest_nodes_on_the_same_host_do_not_replace_the_cookie(self) -> None:
        assert self.cluster is not None
        peers = [guests.Guest(), guests.Guest()]
        for peer in peers:
            self.addCleanup(peer.end)
            peer.join(guests.invite(self.cluster, "films"))
        names = set()
        for nodes in self.cluster, *peers:
            signed_in = nodes.client(1).ask("POST", "/v1/session", json.dumps({"token": nodes.token}).encode())
            cookie = signed_in.headers["Set-Cookie"].split(";")[0]
            self.expect(nodes.client(1).ask("GET", "/v1/channels", Authorization=None, Cookie=cookie), 200)
            names.add(cookie.split("=")[0])
        self.assertEqual(len(names), 3, names)

    def test_counts_everywhere_and_after_a_start_until_the_token_changes(self) -> None:
        signed_in = self.cluster.client(1).ask(
            "POST", "/v1/session", json.dumps({"token": self.cluster.token}).encode(), Authorization=None)
        self.expect(signed_in, 204)
        cookie = signed_in.headers["Set-Cookie"].split(";")[0]
        self.assertEqual([self.ask(1, None), self.ask(1, cookie), self.ask(2, cookie)], [401, 200, 200])
        self.cluster.restart(2)
        self.assertEqual(self.ask(2, cookie), 200)
        self.cluster.stop()
        with open(os.path.join(self.cluster.directory, "token"), "w", encoding="utf-8") as stream:
            stream.write(secrets.token_hex(16) + "\n")
        self.cluster.start()
        self.assertEqual([self.ask(1, cookie), self.ask(2, cookie)], [401, 401])
