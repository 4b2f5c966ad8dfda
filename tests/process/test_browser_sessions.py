"""A browser that signed in at one node is known at every node, until it signs out or the token changes."""

import json
import os
import secrets
import socket

import cluster
import guests
import people


class BrowserSessionsTest(cluster.ClusterTest):
    NODES = 2

    def ask(self, node: int, cookie: str | None, path: str = "/nodes") -> int:
        return self.cluster.client(node).ask("GET", path, Authorization=None, Cookie=cookie).status

    def sign_in(self, client: cluster.Client, token: str) -> str:
        answer = client.ask("POST", "/v1/session", json.dumps({"token": token}).encode(), Authorization=None)
        return self.expect(answer, 204).headers["Set-Cookie"].split(";")[0]

    def check_sign_out(self, clients: list[cluster.Client], token: str) -> tuple[str, str]:
        """Returns the cookie that was signed out at the first client, and one of the same token that was not."""
        def statuses(cookie: str) -> set[int]:
            return {client.ask("GET", "/v1/channels", Authorization=None, Cookie=cookie).status for client in clients}

        first, other = self.sign_in(clients[0], token), self.sign_in(clients[0], token)
        cluster.wait_for("all nodes accept the session", lambda: statuses(first) == {200})
        renewal = clients[-1].ask("GET", "/v1/session", Authorization=None, Cookie=first)
        renewed = renewal.headers["Set-Cookie"].split(";")[0]
        with socket.create_connection(("127.0.0.1", clients[-1].port), cluster.ANSWER_SECONDS) as stream:
            stream.sendall(f"GET /v1/events HTTP/1.1\r\nHost: t\r\nCookie: {first}\r\n\r\n".encode())
            self.assertIn("200 OK", people.read_until(stream, "\r\n\r\n"))
            self.expect(clients[0].ask("DELETE", "/v1/session", Authorization=None, Cookie=renewed), 204)
            self.expect(clients[0].ask("GET", "/v1/channels", Authorization=None, Cookie=first), 401)
            people.read_until(stream, "0\r\n\r\n")  # the last chunk
        cluster.wait_for("all nodes refuse the session", lambda: statuses(first) == statuses(renewed) == {401})
        self.assertEqual(statuses(other), {200})
        return first, other

    def test_signing_out_ends_only_that_session_on_every_node(self) -> None:
        root = self.cluster.client(1)
        people.write(root, "films", "creates the keyspace")
        named = people.ask(root, "POST", "/v1/tokens", {"name": "viewer", "role": "read"}, 201)["token"]
        personal = people.ask(root, "POST", "/v1/people", {"name": "Ada", "channels": ["films"]}, 201)["token"]
        pairs = [self.check_sign_out([root, self.cluster.client(2)], token)
                 for token in (self.cluster.token, named, personal)]
        self.cluster.restart(2)
        for ended, other in pairs:
            cluster.wait_for("the session works", lambda cookie=other: self.ask(2, cookie, "/v1/channels") == 200)
            self.assertEqual(self.ask(2, ended, "/v1/channels"), 401)

    def test_signing_out_ends_the_session_on_a_guest(self) -> None:
        peer = guests.Guest()
        self.addCleanup(peer.end)
        peer.join(guests.invite(self.cluster, "films"))
        self.check_sign_out([peer.client(1)], peer.token)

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
