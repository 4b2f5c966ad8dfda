"""Compares the hit rate of a cache with those of Redis' allkeys-lru and of an exact LRU that hold as many keys.

Usage: python3 bench/hit_rate.py BUILD_DIRECTORY [KEYS_HELD [ZIPF_EXPONENT]]

The workload has ten times as many keys as fit, and writes a key after each miss. Brusio serves all reads at its
replicas. The first half of the requests warms the cache. REDIS_SERVER names another server, such as valkey-server.
"""

import collections
import random
import socket
import sys
import tempfile
import time

import servers

PIPELINE = 100
REQUESTS_PER_KEY = 20
VALUE = b"v" * 200
# Redis measures idle time in whole seconds, so a faster run would make it evict at random.
REDIS_SECONDS = 120


class Connection:
    def __init__(self, port: int, token: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.replies = self.socket.makefile("rb")
        if token:
            self.run([b"AUTH " + token.encode()])

    def read(self) -> bytes:
        """Returns an empty string for null."""
        line = self.replies.readline()
        if line[:1] in (b"-", b""):
            raise SystemExit(f"a command failed: {line!r}")
        if line[:1] != b"$":
            return line[1:-2]
        return self.replies.read(int(line[1:]) + 2)[:-2] if int(line[1:]) >= 0 else b""

    def run(self, commands: list[bytes]) -> list[bytes]:
        self.socket.sendall(b"".join(command + b"\r\n" for command in commands))
        return [self.read() for _ in commands]

    def write(self, keys: list[int]) -> None:
        self.run([b"SET key:%09d %s" % (key, VALUE) for key in keys])


def limit_to(primary: Connection, held: int) -> None:
    """Fills the cache with keys that the workload never reads, and makes their size the limit."""
    primary.run([b"CONFIG SET maxmemory 100gb maxmemory-policy allkeys-lru"])
    for first in range(10 * held, 11 * held, PIPELINE):
        primary.write(list(range(first, first + PIPELINE)))
    used = primary.run([b"INFO memory"])[0].partition(b"used_memory:")[2].split()[0]
    primary.run([b"CONFIG SET maxmemory " + used])


def measure(group: servers.Servers, batches: list[list[int]], held: int) -> tuple[list[int], int]:
    """Returns the misses of each batch, and the number of keys at the end."""
    primary, *replicas = (Connection(port, group.token) for port in group.ports["redis"])
    readers, pause = (replicas, 0.0) if group.directory else ([primary], REDIS_SECONDS / len(batches))
    if not group.directory:  # Redis counts its replication buffers as used memory
        for replica in replicas:
            replica.run([b"REPLICAOF NO ONE"])
        primary.run([b"CONFIG SET repl-backlog-size 16kb"])
    limit_to(primary, held)
    misses = []
    for number, batch in enumerate(batches):
        values = readers[number % len(readers)].run([b"GET key:%09d" % key for key in batch])
        primary.write([key for key, value in zip(batch, values) if not value])
        misses.append(values.count(b""))
        time.sleep(pause)
    return misses, int(primary.run([b"DBSIZE"])[0])


def simulate_exact_lru(batches: list[list[int]], held: int) -> tuple[list[int], int]:
    cache: collections.OrderedDict[int, None] = collections.OrderedDict()
    misses = []
    for batch in batches:
        misses.append(sum(key not in cache for key in batch))
        for key in batch:
            cache[key] = None
            cache.move_to_end(key)
        while len(cache) > held:
            cache.popitem(last=False)
    return misses, len(cache)


def report(name: str, misses: list[int], keys: int) -> None:
    warm = misses[len(misses) // 2:]
    print(f"| {name} | {keys:,} | {100 - 100 * sum(warm) / (len(warm) * PIPELINE):.1f} % |", flush=True)


def main(build: str, keys_held: str = "20000", exponent: str = "0.99") -> None:
    held = int(keys_held)
    weights = [rank ** -float(exponent) for rank in range(1, 10 * held + 1)]
    keys = random.Random(1).choices(range(10 * held), weights, k=REQUESTS_PER_KEY * held)
    batches = [keys[first:first + PIPELINE] for first in range(0, len(keys), PIPELINE)]
    print("| Cache | Keys held | Hit rate |\n| --- | ---: | ---: |")
    report("Exact LRU", *simulate_exact_lru(batches, held))
    with tempfile.TemporaryDirectory() as directory:
        bench = servers.Bench(build, directory)
        try:
            report("Brusio", *measure(bench.start_brusio("interval"), batches, held))
            report(servers.redis_name(), *measure(bench.start_redis("memory"), batches, held))
        finally:
            bench.end()


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 4:
        raise SystemExit(__doc__)
    main(*sys.argv[1:])
