#!/usr/bin/python3
"""Sells the same seats from an office and two offline vans, and tells each customer the outcome.

The office is a one-node cluster. The north van is an invited device without the cluster key, and is revoked in the
end. The south van is a roaming peer that never connects again, and exchanges bundle files instead. On one machine, a
node is offline while no other one runs.
"""

import argparse
import contextlib
import dataclasses
import http.client
import json
import pathlib
import secrets
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator

START_SECONDS = 60
WISHES = {
    "office": {"Carla": ["1A"], "Dario": ["2A"], "Elena": ["5A"]},
    "north": {"Fabio": ["2A", "2B"], "Giulia": ["3A", "3B"]},
    "south": {"Hugo": ["3A"], "Irene": ["4A"]},
}


@dataclasses.dataclass
class Booking:
    customer: str
    wish: str
    keys: list[str]
    version: str


class Node:
    """One brusiod process."""

    def __init__(self, name: str, build: pathlib.Path, directory: pathlib.Path) -> None:
        self.name, self.build, self.directory = name, build, directory
        self.token = directory / "token"
        # A bound socket reserves a port while the node is stopped, and still lets the node listen on it.
        self.sockets = [socket.socket(), socket.socket()]
        for each in self.sockets:
            each.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            each.bind(("127.0.0.1", 0))
        self.http_address, self.peer_address = (f"127.0.0.1:{each.getsockname()[1]}" for each in self.sockets)

    @contextlib.contextmanager
    def running(self, *options: str, ready: str = "/v1/keyspaces/seats/stability") -> Iterator[None]:
        log = self.directory / f"{self.name}.log"
        command = [str(self.build / "brusiod"), "--data", self.name, "--http", self.http_address,
                   "--listen", self.peer_address, "--token-file", "token", "--key-file", "key", *options]
        with log.open("w") as output, subprocess.Popen(command, cwd=self.directory, stderr=output) as process:
            try:
                deadline = time.monotonic() + START_SECONDS
                while not self.answers(ready):
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise SystemExit(f"the node {self.name} did not start:\n{log.read_text()}")
                    time.sleep(0.05)
                yield
            finally:
                process.terminate()

    def answers(self, path: str) -> bool:
        try:
            return self.request("GET", path)[0].status == 200
        except OSError:
            return False

    def request(self, method: str, path: str, body: str | None = None) -> tuple[http.client.HTTPResponse, str]:
        token = self.token.read_text().strip()
        with contextlib.closing(http.client.HTTPConnection(self.http_address)) as connection:
            connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
            response = connection.getresponse()
            return response, response.read().decode()

    def command(self, *words: str) -> str:
        ran = subprocess.run([self.build / "brusio", *words], cwd=self.directory, capture_output=True, text=True,
                             check=False)
        if ran.returncode != 0:
            raise SystemExit(ran.stderr)
        return ran.stdout.strip()

    def brusio(self, *words: str) -> str:
        return self.command("--endpoint", self.http_address, "--token-file", str(self.token), *words)

    @contextlib.contextmanager
    def joined(self, *link: str) -> Iterator[None]:
        """Runs the node as an invited device, which has a token of its own. Only the first start needs the link."""
        url = json.loads(self.command("join", *link, "--dir", self.name, "--json"))["url"]
        self.http_address, self.token = url.split("/")[2], self.directory / self.name / "token"
        try:
            yield
        finally:
            self.command("cluster", "stop", "--dir", self.name)


def book(node: Node, customer: str, seats: list[str], instead_of: str | None = None) -> list[Booking]:
    """Requests all of the seats or none, if they are free as far as this node knows."""
    wish = " and ".join(seats)
    conditions = [{"key": seat, "exists": False} for seat in seats]
    writes = [{"op": "put", "key": seat, "value": customer} for seat in seats]
    if instead_of is not None:
        wish += f" instead of {instead_of}"
        conditions.append({"key": instead_of, "value": customer})
        writes.append({"op": "delete", "key": instead_of})
    transaction = {"keyspace": "seats", "if": conditions, "then": writes}
    response, body = node.request("POST", "/v1/txn", json.dumps(transaction))
    if response.status != 200:
        raise SystemExit(f"cannot book {wish}: {body}")
    result = json.loads(body)
    print(f"{node.name}: {customer}, we {'have requested' if result['succeeded'] else 'cannot offer'} {wish}.")
    return [Booking(customer, wish, [each["key"] for each in writes], result["version"])] if result["succeeded"] else []


def sell(node: Node) -> list[Booking]:
    return [booking for customer, seats in WISHES[node.name].items() for booking in book(node, customer, seats)]


def await_outcome(node: Node, booking: Booking) -> str:
    _, body = node.request("GET", f"/v1/writes/seats/{booking.keys[0]}?version={booking.version}&wait=60")
    outcome = str(json.loads(body).get("outcome"))
    if outcome not in ("final", "rejected"):
        raise SystemExit(f"the booking of {booking.customer} has no outcome after a minute: {body}")
    return outcome


def tell_customers(node: Node, bookings: list[Booking]) -> None:
    """A rejected booking is dismissed once its customer knows."""
    for booking in bookings:
        if await_outcome(node, booking) == "final":
            print(f"{node.name}: {booking.customer}, we confirm {booking.wish}.")
            continue
        print(f"{node.name}: {booking.customer}, we cannot confirm {booking.wish}: a seat went to someone else.")
        for key in booking.keys:
            node.request("DELETE", f"/v1/writes/seats/{key}?version={booking.version}")


def seating(node: Node) -> str:
    changes = json.loads(node.request("GET", "/v1/changes/seats?outcomes=false")[1])["changes"]
    return ", ".join(sorted({f"{each['key']} {each['value']}" for each in changes if each["event"] == "put"}))


def run_day(office: Node, north: Node, south: Node) -> None:
    as_peer = ("--peer", "--join", office.peer_address)
    with office.running("--init", ready="/readyz"):
        office.brusio("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins", "--anti-entropy", "1s")
        tell_customers(office, book(office, "Anna", ["1A"]) + book(office, "Bruno", ["1B"]))
        link = office.brusio("invite", "--keyspace", "seats", "--name", north.name)
        with north.joined(link), south.running(*as_peer):
            print("The vans have received the keyspace, and leave.")
        tell_customers(office, sell(office))
    with north.joined():
        north_bookings = [*sell(north), *book(north, "Anna", ["5A"], instead_of="1A"),
                          *book(north, "Bruno", ["5B"], instead_of="1B")]
    with south.running(*as_peer):
        south_bookings = sell(south)
        south.brusio("bundle", "export", "--keyspace", "seats", "from-south.bundle")
    with office.running():
        print("The north van returns.")
        with north.joined():
            tell_customers(north, north_bookings)
        print("A courier brings the south van's bundle, and takes one back.")
        office.brusio("bundle", "import", "--keyspace", "seats", "from-south.bundle")
        for booking in south_bookings:
            await_outcome(office, booking)
        office.brusio("bundle", "export", "--keyspace", "seats", "to-south.bundle")
    with south.running(*as_peer):
        south.brusio("bundle", "import", "--keyspace", "seats", "to-south.bundle")
        tell_customers(south, south_bookings)


def run_night(office: Node, north: Node) -> None:
    print("The north van is stolen.")
    with north.joined():
        book(north, "Thief", ["6A"])
    with office.running(ready="/readyz"):
        office.brusio("devices", "revoke", north.name)
        print(office.brusio("devices"))
        with north.joined():
            print(f"The revoked van still shows: {seating(north)}.")
        print(f"Sold: {seating(office)}.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path(__file__).parent / "../build",
                        help="directory with brusio and brusiod")
    build = parser.parse_args().build.resolve()
    if not (build / "brusiod").exists():
        raise SystemExit(f"{build} has no brusiod; run 'make build' first")
    with tempfile.TemporaryDirectory(prefix="brusio-seats-") as name:
        directory = pathlib.Path(name)
        for secret in ("token", "key"):
            (directory / secret).write_text(secrets.token_hex(32))
        office, north, south = (Node(seller, build, directory) for seller in WISHES)
        run_day(office, north, south)
        run_night(office, north)


if __name__ == "__main__":
    main()
