#!/usr/bin/python3
"""Sells the same seats from an office and two offline vans, and tells each customer the outcome.

The office is a one-node cluster, and the vans are roaming peers. The north van synchronizes over the network. The south
van never connects again, and exchanges bundle files instead. On one machine, a node is offline while no other one runs.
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
    "office": {"Anna": "1A", "Bruno": "1B", "Carla": "1A"},
    "north": {"Dario": "1A", "Elena": "2A", "Fabio": "2B"},
    "south": {"Giulia": "1B", "Hugo": "2A", "Irene": "3A"},
}


@dataclasses.dataclass
class Booking:
    customer: str
    seat: str
    version: str


class Node:
    """One brusiod process."""

    def __init__(self, name: str, build: pathlib.Path, directory: pathlib.Path) -> None:
        self.name, self.build, self.directory = name, build, directory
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

    def request(self, method: str, path: str, body: str | None = None,
                headers: dict[str, str] | None = None) -> tuple[http.client.HTTPResponse, str]:
        token = (self.directory / "token").read_text()
        with contextlib.closing(http.client.HTTPConnection(self.http_address)) as connection:
            connection.request(method, path, body, {"Authorization": f"Bearer {token}", **(headers or {})})
            response = connection.getresponse()
            return response, response.read().decode()

    def brusio(self, *words: str) -> None:
        subprocess.run([self.build / "brusio", "--endpoint", self.http_address, "--token-file", "token", *words],
                       cwd=self.directory, stdout=subprocess.DEVNULL, check=True)


def sell(node: Node) -> list[Booking]:
    """Books the seats that are free as far as this node knows."""
    bookings = []
    for customer, seat in WISHES[node.name].items():
        response, body = node.request("PUT", f"/v1/kv/seats/{seat}", customer, {"If-None-Match": "*"})
        if response.status == 201:
            bookings.append(Booking(customer, seat, response.headers["ETag"].strip('"')))
            print(f"{node.name}: {customer}, we have requested seat {seat}.")
        elif response.status == 412:
            print(f"{node.name}: {customer}, seat {seat} is taken.")
        else:
            raise SystemExit(f"cannot book seat {seat}: {body}")
    return bookings


def await_outcome(node: Node, booking: Booking) -> str:
    _, body = node.request("GET", f"/v1/writes/seats/{booking.seat}?version={booking.version}&wait=60")
    outcome = str(json.loads(body).get("outcome"))
    if outcome not in ("final", "rejected"):
        raise SystemExit(f"the booking of {booking.customer} has no outcome after a minute: {body}")
    return outcome


def tell_customers(node: Node, bookings: list[Booking]) -> list[str]:
    """Returns the confirmed seats. A rejected booking is dismissed once its customer knows."""
    confirmed = []
    for booking in bookings:
        if await_outcome(node, booking) == "final":
            print(f"{node.name}: {booking.customer}, seat {booking.seat} is confirmed.")
            confirmed.append(booking.seat)
        else:
            print(f"{node.name}: {booking.customer}, seat {booking.seat} went to someone else.")
            node.request("DELETE", f"/v1/writes/seats/{booking.seat}?version={booking.version}")
    return confirmed


def run_day(office: Node, north: Node, south: Node) -> list[str]:
    as_van = ("--peer", "--join", office.peer_address)
    with office.running("--init", ready="/readyz"):
        office.brusio("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins", "--anti-entropy", "1s")
        with north.running(*as_van), south.running(*as_van):
            print("The vans have received the keyspace, and leave.")
        confirmed = tell_customers(office, sell(office))
    with north.running(*as_van):
        north_bookings = sell(north)
    with south.running(*as_van):
        south_bookings = sell(south)
        south.brusio("bundle", "export", "--keyspace", "seats", "from-south.bundle")
    with office.running():
        print("The north van returns.")
        with north.running(*as_van):
            confirmed += tell_customers(north, north_bookings)
        print("A courier brings the south van's bundle, and takes one back.")
        office.brusio("bundle", "import", "--keyspace", "seats", "from-south.bundle")
        for booking in south_bookings:
            await_outcome(office, booking)
        office.brusio("bundle", "export", "--keyspace", "seats", "to-south.bundle")
    with south.running(*as_van):
        south.brusio("bundle", "import", "--keyspace", "seats", "to-south.bundle")
        return confirmed + tell_customers(south, south_bookings)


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
        confirmed = run_day(*(Node(seller, build, directory) for seller in WISHES))
    if len(confirmed) != len(set(confirmed)):
        raise SystemExit(f"a seat was confirmed twice: {sorted(confirmed)}")
    print(f"{len(confirmed)} seats are confirmed, none of them twice.")


if __name__ == "__main__":
    main()
