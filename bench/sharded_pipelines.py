"""Compares the CPU time of pipelined SET commands with one primary and with shards, on three nodes."""

import argparse
import binascii
import contextlib
import json
import os
import random
import selectors
import socket
import statistics
import subprocess
import tempfile

import servers

SLOTS = 16384
OK = b"+OK\r\n"
KEYS = [b"key-%d" % number for number in range(servers.KEYS)]
# Whether the clients send each command to its primary, the number of connections, and the depth of a pipeline.
CASES = ((True, 48, 16), (True, 3, 256), (False, 48, 16), (False, 3, 256))

Target = tuple[int, list[bytes]]  # a port, and the keys to write there


def connect(port: int, token: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.sendall(f"AUTH {token}\r\n".encode())
    assert connection.recv(len(OK)) == OK
    return connection


def own_keys(port: int, token: str) -> list[bytes]:
    """Returns the keys that belong to the node with this Redis Cluster port."""
    with connect(port, token) as connection, connection.makefile("rb") as replies:
        connection.sendall(b"CLUSTER NODES\r\n")
        spans = [span.split(b"-") for span in next(line for line in replies if b"myself" in line).split()[8:]]
    slots = {slot for span in spans for slot in range(int(span[0]), int(span[-1]) + 1)}
    return [key for key in KEYS if binascii.crc_hqx(key, 0) % SLOTS in slots]


def targets(group: servers.Servers, finds_primary: bool) -> list[Target]:
    if not finds_primary:
        return [(port, KEYS) for port in group.ports["redis"]]
    nodes = json.loads(servers.read_text(f"{group.directory}/cluster.json"))["nodes"]
    ports = [node["redis_cluster_port"] for node in nodes]
    return [(port, keys) for port in ports if (keys := own_keys(port, group.token))]


def encode(keys: list[bytes]) -> bytes:
    value = b"v" * servers.VALUE_BYTES
    return b"".join(b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n" % (len(key), key, len(value), value)
                    for key in keys)


def send_all(pipelines: dict[socket.socket, list[bytes]], depth: int) -> None:
    """Each connection sends its next pipeline when it has the replies to the previous one."""
    with selectors.DefaultSelector() as selector:
        for connection, left in pipelines.items():
            connection.sendall(left.pop())
            selector.register(connection, selectors.EVENT_READ, (connection, bytearray()))
        while selector.get_map():
            for ready, _ in selector.select():
                connection, replies = ready.data
                replies += connection.recv(1 << 16) or b"the connection was closed"
                assert (OK * depth).startswith(replies), replies
                if len(replies) < len(OK) * depth:
                    continue
                replies.clear()
                if pipelines[connection]:
                    connection.sendall(pipelines[connection].pop())
                else:
                    selector.unregister(connection)


def measure(group: servers.Servers, case: tuple[bool, int, int], writes: int) -> float:
    """Returns the microseconds of CPU time per write on all nodes, including the flush to LMDB."""
    finds_primary, connections, depth = case
    places = targets(group, finds_primary)
    rounds = max(1, writes // (connections * depth))
    with contextlib.ExitStack() as stack:
        pipelines = {stack.enter_context(connect(port, group.token)):
                     [encode(random.choices(keys, k=depth)) for _ in range(rounds)]
                     for port, keys in (places[number % len(places)] for number in range(connections))}
        before = group.cpu_seconds()
        send_all(pipelines, depth)
    servers.wait_until("the flush to LMDB", group.is_flushed)
    return (group.cpu_seconds() - before) * 1e6 / (rounds * connections * depth)


def shard(build: str, group: servers.Servers) -> None:
    subprocess.run([os.path.join(build, "brusio"), "keyspaces", "change", "default", "--dir", group.directory,
                    "--strategy", "consistent", "--replication-factor", "3", "--pipeline-order", "slot", "--yes"],
                   check=True, stdout=subprocess.DEVNULL)
    servers.wait_until("three primaries", lambda: len(targets(group, True)) == servers.GROUP)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the programs")
    parser.add_argument("--writes", type=int, default=300_000, help="in each run (default: %(default)s)")
    parser.add_argument("--runs", type=int, default=3, help="of which the median counts (default: %(default)s)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = servers.Bench(options.build, directory)
        try:
            groups = [bench.start_brusio("commit"), bench.start_brusio("commit")]
            shard(options.build, groups[1])
            os.sched_setaffinity(0, servers.LOADING)
            for group in groups:
                measure(group, CASES[0], options.writes)  # creates most of the keys
            print("| Commands go to | Connections | Pipeline | One primary, µs | Sharded, µs | Ratio |")
            print("| --- " + "| ---: " * 5 + "|")
            for case in CASES:
                runs = [[measure(group, case, options.writes) for group in groups] for _ in range(options.runs)]
                single, sharded = (statistics.median(run[side] for run in runs) for side in (0, 1))
                ratio = sharded / single
                print(f"| {'Their primary' if case[0] else 'Any node'} | {case[1]} | {case[2]} | {single:.1f} "
                      f"| {sharded:.1f} | {ratio:.2f} |", flush=True)
        finally:
            bench.end()


if __name__ == "__main__":
    main()
