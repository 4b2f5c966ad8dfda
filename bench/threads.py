#!/usr/bin/python3
"""Measures the latency of reading a link's notes in a large channel, and the time that a new node needs to sync them.

usage: [BRUSIO_BUILD_DIR=build] bench/threads.py [--notes 100000] [--links 30000] [--asked 1000]

Starts a node in a temporary directory, writes the notes, and requests threads sequentially over one connection. Prints
the minimum, median, 99th percentile and maximum latency. Then a second node joins, and the script prints the time
until that node has all notes, and the CPU time that both nodes used.
"""

import argparse
import os
import random
import sys
import time
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "process"))

import cluster  # noqa: E402
import daemons  # noqa: E402

AT_ONCE = 2000
CONTEXT = "http://www.w3.org/ns/anno.jsonld"


def link_of(number: int) -> str:
    return f"https://site-{number % 997}.example.org/pages/{number}?view=full"


def write_notes(client: cluster.Client, notes: int, links: int) -> None:
    author = client.ask("GET", "/v1/channels").json()["author"]
    for first in range(0, notes, AT_ONCE):
        items = [{"id": f"urn:brusio:annotation:{author}-{number + 1:016x}", "type": "Annotation",
                  "motivation": "commenting", "creator": f"urn:brusio:author:{author}",
                  "created": "2026-03-01T12:30:00.250Z", "modified": "2026-03-01T12:30:00.250Z",
                  "dcterms:isPartOf": {"id": "urn:brusio:channel:bench"},
                  "body": [{"type": "TextualBody", "value": f"note {number}: worth an hour"}],
                  "target": link_of(number % links)} for number in range(first, min(first + AT_ONCE, notes))]
        document = {"@context": CONTEXT, "id": "urn:brusio:bench", "type": "AnnotationPage", "items": items}
        answer = client.post("/v1/annotations/import", document)
        while answer.status == 503:  # the import timed out; a retry continues it
            answer = client.post("/v1/annotations/import", document)
        if answer.status != 200:
            raise SystemExit(f"cannot import the notes: {answer}")


def measure(client: cluster.Client, notes: int, links: int, asked: int) -> list[float]:
    taken = []
    for _ in range(asked):
        number = random.randrange(links)
        path = "/v1/annotations?channel=bench&link=" + urllib.parse.quote(link_of(number), safe="")
        begun = time.perf_counter()
        answer = client.ask("GET", path)
        taken.append((time.perf_counter() - begun) * 1000)
        expected = notes // links + (number < notes % links)
        if answer.json()["total"] != expected:
            raise SystemExit(f"{path}: {answer.json()['total']} notes, not {expected}")
    return sorted(taken)


def cpu_seconds(node: daemons.Daemons) -> float:
    """Returns the total CPU time of all nodes."""
    ticks = 0
    for process in node.processes.values():
        with open(f"/proc/{process.pid}/stat", encoding="utf-8") as stream:
            ticks += sum(map(int, stream.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def fetch(node: daemons.Daemons, notes: int) -> float:
    """Returns the seconds until a new node has all notes. The notes arrive in order."""
    author = node.client(1).ask("GET", "/v1/channels").json()["author"]
    last = f"/v1/annotations/{author}-{notes:016x}?channel=bench"
    begun = time.perf_counter()
    node.spawn(2)
    node.await_serving(2)
    while node.client(2).ask("GET", last).status != 200:
        time.sleep(0.1)
    taken = time.perf_counter() - begun
    channels = node.client(2).ask("GET", "/v1/channels").json()["channels"]
    kept = {channel["name"]: channel["annotations"] for channel in channels}
    if kept.get("bench") != notes:
        raise SystemExit(f"the new node does not have {notes} notes: {kept}")
    return taken


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--notes", type=int, default=100000)
    parser.add_argument("--links", type=int, default=30000)
    parser.add_argument("--asked", type=int, default=1000)
    arguments = parser.parse_args()
    node = daemons.Daemons(2, lease_ms=cluster.DEFAULT_LEASE_MS)
    try:
        node.spawn(1)
        node.await_serving(1)
        begun = time.perf_counter()
        write_notes(node.client(1), arguments.notes, arguments.links)
        print(f"{arguments.notes} notes written in {time.perf_counter() - begun:.1f} s")
        taken = measure(node.client(1), arguments.notes, arguments.links, arguments.asked)
        print(f"thread latency in ms: min {taken[0]:.2f}, median {taken[len(taken) // 2]:.2f}, "
              f"p99 {taken[len(taken) * 99 // 100]:.2f}, max {taken[-1]:.2f}")
        worked = cpu_seconds(node)
        seconds = fetch(node, arguments.notes)
        print(f"a new node synced in {seconds:.1f} s, using {cpu_seconds(node) - worked:.1f} s of CPU time")
    finally:
        node.end()


if __name__ == "__main__":
    main()
