"""Helpers for the tests of people, invitations and moderation."""

import json
import socket
import time
import urllib.parse
from typing import Any

import cluster

LINK = "https://example.org/film"


def ask(client: cluster.Client, method: str, path: str, fields: Any = None, status: int = 200) -> Any:
    """Sends a JSON request, checks the status, and returns the parsed response."""
    answer = client.ask(method, path, None if fields is None else json.dumps(fields).encode())
    if answer.status != status:
        raise AssertionError(f"{method} {path} must return {status}, but returns {answer!r}")
    return answer.json() if answer.body else None


def write(client: cluster.Client, channel: str, text: str, **more: Any) -> Any:
    fields = {"channel": channel, "link": LINK, "text": text, **more}
    return ask(client, "POST", "/v1/annotations", fields, 201)["annotation"]


def notes(client: cluster.Client, channel: str) -> dict[str, Any]:
    """Returns the channel's notes by their text, and no notes if the client cannot see the channel."""
    answer = client.ask("GET", "/v1/annotations?channel=" + channel)
    return {note["text"]: note for note in answer.json()["annotations"]} if answer.status == 200 else {}


def await_texts(client: cluster.Client, channel: str, *texts: str) -> None:
    cluster.wait_for(f"port {client.port} shows {texts} in {channel}",
                     lambda: set(notes(client, channel)) == set(texts))


def channels(client: cluster.Client) -> dict[str, Any]:
    answer = client.ask("GET", "/v1/channels")
    return {channel["name"]: channel for channel in answer.json()["channels"]} if answer.status == 200 else {}


def ask_index(client: cluster.Client, path: str) -> Any:
    """Repeats a listing until the node answers it from its indexes, without a scan."""
    def scans() -> float:
        return float(sum(count for series, count in client.metrics().items()
                         if series.startswith('brusio_requests_total{kind="scan"')))

    def listing() -> Any:
        before = scans()
        answer = ask(client, "GET", path)
        return answer if scans() == before else None
    return cluster.wait_for(f"an index answers {path}", listing)


def secret_of(link: str) -> str:
    return urllib.parse.parse_qs(urllib.parse.urlsplit(link).fragment)["invite"][0]


def follow(client: cluster.Client, path: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", client.port), timeout=cluster.ANSWER_SECONDS)
    connection.sendall(f"GET {path} HTTP/1.1\r\nHost: t\r\nAuthorization: Bearer {client.token}\r\n\r\n".encode())
    return connection


def read_until(connection: socket.socket, text: str) -> str:
    """Returns what was read. The socket's timeout is not enough, because a stream sends keep-alive comments."""
    deadline = time.monotonic() + cluster.DEADLINE_SECONDS
    seen = b""
    while text.encode() not in seen:
        piece = connection.recv(65536) if time.monotonic() < deadline else b""
        if not piece:
            raise AssertionError(f"the stream has ended or timed out without {text!r}: {seen[-500:]!r}")
        seen += piece
    return seen.decode(errors="replace")


class PeopleTest(cluster.ClusterTest):
    def client_of(self, token: str, node: int = 1, nodes: Any = None) -> cluster.Client:
        client = cluster.Client((nodes or self.cluster).http_port(node), token)
        self.addCleanup(client.close)
        return client

    def add_person(self, name: str, channel: str, role: str = "write", nodes: Any = None) -> tuple[str, cluster.Client]:
        """Returns the id of a new person, and a client with their token for node 1."""
        fields = {"name": name, "channels": [channel], "role": role}
        added = ask((nodes or self.cluster).client(1), "POST", "/v1/people", fields, 201)
        return added["person"]["id"], self.client_of(added["token"], 1, nodes)

    def at_node(self, client: cluster.Client, node: int, channel: str, nodes: Any = None) -> cluster.Client:
        """Returns a client with the same token for another node, once that node grants it the channel."""
        other = self.client_of(client.token, node, nodes)
        cluster.wait_for(f"node {node} grants {channel}", lambda: channel in channels(other))
        return other
