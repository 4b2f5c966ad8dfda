"""Counts the packets and fsyncs per write in sharded clusters of several sizes, with the same load per node.

The packet count is that of the whole network namespace, so the machine must be otherwise idle.
"""

import contextlib
import http.client
import itertools
import json
import os
import selectors
import socket
import subprocess
import time
import typing

import servers

NODES = (3, 12, 24)
SIMULATED_NODES = (3, 64)
CLIENTS_PER_NODE = 32
KEYS_PER_NODE = 256
CLIENT_PACKETS = 2  # a request and its reply
IDLE_SECONDS = 4


def get(group: servers.Servers, port: int, path: str) -> str:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        connection.request("GET", path, headers={"Authorization": f"Bearer {group.token}"})
        return connection.getresponse().read().decode()


def count_packets() -> int:
    lines = [line.split() for line in servers.read_text("/proc/net/netstat").splitlines() if line.startswith("TcpExt")]
    return int(lines[1][lines[0].index("TCPOrigDataSent")])


def count_fsyncs(group: servers.Servers) -> float:
    return sum(servers.number_after("brusio_log_syncs_total", get(group, port, "/metrics"))
               for port in group.ports["http"])


def commands_by_port(group: servers.Servers) -> dict[int, list[bytes]]:
    """Returns for each node's Redis port some SET commands for keys of which that node is the primary."""
    port_of = {json.loads(get(group, http_port, "/v1/nodes"))["answered_by"]["node_id"]: redis_port
               for http_port, redis_port in zip(group.ports["http"], group.ports["redis"])}
    commands: dict[int, list[bytes]] = {port: [] for port in port_of.values()}
    for number in range(KEYS_PER_NODE * len(commands)):
        primary = json.loads(get(group, group.ports["http"][0], f"/nodes_for_key/key-{number}"))["primary"]
        commands[port_of[primary]].append(b"SET key-%d %s\r\n" % (number, b"v" * servers.VALUE_BYTES))
    return commands


def write_for(clients: selectors.BaseSelector, seconds: float) -> int:
    """Lets each client answer every reply with its next command. Returns the number of replies."""
    writes = 0
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for client, _ in clients.select(seconds):
            if (reply := os.read(client.fd, 1024)) != b"+OK\r\n":
                raise SystemExit(f"a write to the sharded cluster failed: {reply!r}")
            os.write(client.fd, next(client.data))
            writes += 1
    return writes


def idle_packets_per_second() -> float:
    """Heartbeats grow with the square of the nodes, whereas the writes of nodes that share a CPU do not grow."""
    packets = count_packets()
    time.sleep(IDLE_SECONDS)
    return (count_packets() - packets) / IDLE_SECONDS


def measure(group: servers.Servers, seconds: float) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        clients = stack.enter_context(selectors.DefaultSelector())
        for port, commands in commands_by_port(group).items():
            supply = itertools.cycle(commands)
            for _ in range(CLIENTS_PER_NODE):
                client = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
                client.sendall(f"AUTH {group.token}\r\n".encode())
                clients.register(client, selectors.EVENT_READ, supply)
        heartbeats = idle_packets_per_second() * seconds
        write_for(clients, 1)
        fsyncs, packets = count_fsyncs(group), count_packets()
        writes = write_for(clients, seconds)
        packets, fsyncs = count_packets() - packets, count_fsyncs(group) - fsyncs
    shards = json.loads(get(group, group.ports["http"][0], "/v1/keyspaces/default"))["keyspace"]["shards"]
    return {"shards": shards, "packets": packets / writes - CLIENT_PACKETS, "fsyncs": fsyncs / writes,
            "heartbeats": heartbeats / writes}


def run(bench: servers.Bench, *words: str) -> bytes:
    return subprocess.run([os.path.join(bench.build, words[0]), *words[1:]], check=True, stdout=subprocess.PIPE).stdout


def row(label: str, result: typing.Mapping[str, float]) -> str:
    heartbeats = f"{result['heartbeats']:.2f}" if "heartbeats" in result else ""
    return f"| {label} | {result['shards']} | {result['packets']:.2f} | {heartbeats} | {result['fsyncs']:.2f} |"


def table(bench: servers.Bench, seconds: float) -> list[str]:
    lines = ["| Nodes | Shards | Packets per write | Of these, heartbeats | fsyncs per write |",
             "| ---: | ---: | ---: | ---: | ---: |"]
    for nodes in NODES:
        group = bench.start_brusio("commit", nodes)
        run(bench, "brusio", "keyspaces", "change", "default", "--strategy", "consistent", "--replication-factor", "3",
            "--dir", group.directory)
        lines.append(row(str(nodes), measure(group, seconds)))
        bench.stop_brusio(group.directory)
    for nodes in SIMULATED_NODES:
        lines.append(row(f"{nodes}, simulated", json.loads(run(bench, "brusio-sim", "shards", "--nodes", str(nodes)))))
    return lines
