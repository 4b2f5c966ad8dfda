"""Measures the servers' CPU time per page of a sorted listing, and per insert and overwrite, as a keyspace grows.

Usage: python3 bench/listings.py BUILD_DIRECTORY NODES KEYS...
"""

import http.client
import random
import socket
import sys
import tempfile
import typing

import servers

PIPELINE = 200
PAGES = 2000
VALUE = b"v" * 100


def key_of(number: int) -> bytes:
    """Consecutive numbers give keys that are scattered over 4,096 directories."""
    text = b"%08x" % (number * 2654435761 % (1 << 32))
    return b"user/" + text[:3] + b"/" + text[3:]


def query_of(kind: str, number: int) -> str:
    key = key_of(number).decode()
    return {"keys": f"start={key}", "values": f"start={key}&values=true", "no match": f"prefix={key}-",
            "directories": f"prefix=user/&delimiter=/&start={key}"}[kind]


def cpu_us(group: servers.Servers, count: int, work: typing.Callable[[], None]) -> float:
    before = group.cpu_seconds()
    work()
    return (group.cpu_seconds() - before) * 1e6 / count


def write(group: servers.Servers, numbers: range) -> None:
    with socket.create_connection(("127.0.0.1", group.ports["redis"][0])) as connection:
        replies = connection.makefile("rb")
        connection.sendall(f"AUTH {group.token}\r\n".encode())
        assert replies.readline() == b"+OK\r\n"
        for at in range(0, len(numbers), PIPELINE):
            keys = [key_of(number) for number in numbers[at:at + PIPELINE]]
            connection.sendall(b"".join(b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n"
                                        % (len(key), key, len(VALUE), VALUE) for key in keys))
            received = replies.read(5 * len(keys))
            assert received == b"+OK\r\n" * len(keys), received
    servers.wait_until("the flush to LMDB", group.is_flushed)


def list_pages(group: servers.Servers, kind: str) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", group.ports["http"][0])
    for _ in range(PAGES):
        connection.request("GET", "/v1/kv/default?limit=100&" + query_of(kind, random.getrandbits(32)),
                           headers={"Authorization": "Bearer " + group.token})
        response = connection.getresponse()
        assert b'"sorted":true' in response.read(), response.status
    connection.close()


def measure(group: servers.Servers, stored: int, keys: int) -> list[float]:
    """Grows the keyspace from `stored` to `keys` keys, overwrites the new ones, and lists pages."""
    added = range(stored, keys)
    writes = [cpu_us(group, len(added), lambda: write(group, added)) for _ in ("insert", "overwrite")]
    pages = [cpu_us(group, PAGES, lambda: list_pages(group, kind))
             for kind in ("keys", "values", "directories", "no match")]
    return writes + pages


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    sizes = sorted(map(int, sys.argv[3:]))
    print("| Keys | Insert | Overwrite | 100 keys | 100 keys with values | 100 common prefixes | No match |")
    print("| ---: " * 7 + "|")
    with tempfile.TemporaryDirectory() as directory:
        bench = servers.Bench(sys.argv[1], directory)
        try:
            group = bench.start_brusio("interval", int(sys.argv[2]))
            for stored, keys in zip([0, *sizes], sizes):
                cells = [f"{each:.1f} µs" for each in measure(group, stored, keys)]
                print(f"| {keys:,} | {' | '.join(cells)} |", flush=True)
        finally:
            bench.end()


if __name__ == "__main__":
    main()
