"""Compares the write latency of Brusio, etcd and Redis in three emulated zones, also with one bad disk."""

import json
import os
import secrets
import signal
import sys
import tempfile
import typing
import urllib.request

import servers

ROUND_TRIP_US = 1000
SYNC_US = 2000
IOPS = 3000
WRITES_PER_SECOND = 150
PACED_CONNECTIONS = 200  # enough for the writes of the longest stall
PACED_SECONDS = 32  # four cycles of stalls
SETTLING_SECONDS = 10
BUSY_CONNECTIONS = 4
BUSY_SECONDS = 2
HEALTHY, SLOW, STALLING = signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2  # see emulated_disk.c
PRIMARY, FOLLOWER = 0, 1


class Case(typing.NamedTuple):
    name: str
    server: int
    fault: signal.Signals


CASES = [Case("Healthy", FOLLOWER, HEALTHY), Case("A follower stalls", FOLLOWER, STALLING),
         Case("A follower is slow", FOLLOWER, SLOW), Case("The primary is slow", PRIMARY, SLOW)]


def fetch(port: int, path: str, token: str = "", body: bytes | None = None) -> typing.Any:
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body,
                                     {"Authorization": f"Bearer {token}"} if token else {})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


class Zones(servers.Bench):
    """Runs each server on an emulated disk, whose pid stands for the server, and behind an emulated link."""

    def __init__(self, build: str, directory: str, sync_us: int = SYNC_US) -> None:
        super().__init__(build, directory)
        self.sync_us = sync_us
        self.serving = self.loading = servers.PROCESSORS

    def spawn(self, name: str, command: list[str]) -> int:
        return super().spawn(name, [f"{self.build}/bench/emulated_disk", str(self.sync_us), str(IOPS),
                                    *command])

    def route_to(self, port: int) -> int:
        route = servers.free_ports(1)[0]
        super().spawn(f"link-{route}", [f"{self.build}/bench/emulated_link", str(route), str(port), str(ROUND_TRIP_US)])
        return route

    def secret_file(self, secret: str) -> str:
        with tempfile.NamedTemporaryFile("w", dir=self.directory, delete=False) as stream:
            stream.write(secret)
        return stream.name

    def start_brusio(self, durability: str, nodes: int = servers.GROUP) -> servers.Servers:
        group = servers.Servers([], {"http": [], "redis": []}, secrets.token_hex())
        common = [f"{self.build}/brusiod", "--data", "data", "--durability", durability,
                  "--token-file", self.secret_file(group.token), "--key-file", self.secret_file(secrets.token_hex())]
        joining = ["--init"]

        def is_settled() -> bool:
            states = [fetch(port, "/v1/nodes", group.token) for port in group.ports["http"]]
            return all(state["moves_left"] == 0 and state["answered_by"]["serving"]
                       and all(node["slots_in_sync"] for node in state["nodes"]) for state in states)
        for number in range(nodes):
            http, redis, peer = servers.free_ports(3)
            route = f"127.0.0.1:{self.route_to(peer)}"
            group.pids.append(self.spawn(f"brusio-{number}", [
                *common, *joining, "--http", f"127.0.0.1:{http}", "--redis", f"127.0.0.1:{redis}",
                "--listen", f"127.0.0.1:{peer}", "--advertise-peer", route]))
            group.ports["http"].append(http)
            group.ports["redis"].append(redis)
            joining = ["--join", route]
            servers.wait_until(f"brusio does not serve with --durability {durability}", is_settled)
        return group


def with_primary_first(group: servers.Servers) -> servers.Servers:
    first = 0
    if "http" in group.ports:
        first = servers.primary_of(group.ports["http"][0], group.token) - 1
    elif "etcd" in group.ports:
        states = [fetch(port, "/v3/maintenance/status", body=b"{}") for port in group.ports["etcd"]]
        first = [state["header"]["member_id"] for state in states].index(states[0]["leader"])
    return servers.Servers(group.pids[first:] + group.pids[:first],
                           {name: ports[first:] + ports[:first] for name, ports in group.ports.items()}, group.token)


class System(typing.NamedTuple):
    name: str
    start: typing.Callable[[Zones], servers.Servers]
    load: str


SET = f"redis-batch:set:1:{servers.KEYS}"
SYSTEMS = [System("Brusio, `commit`", lambda zones: zones.start_brusio("commit"), f"{SET}:0"),
           System("Brusio, `quorum`", lambda zones: zones.start_brusio("quorum"), f"{SET}:0"),
           System("etcd", Zones.start_etcd, "etcd-put"),
           *(System(f"{servers.redis_name()}, `WAIT {count}`", lambda zones: zones.start_redis("synced"),
                    f"{SET}:{count}") for count in (2, 1))]


def measure(zones: Zones, group: servers.Servers, load: str, case: Case) -> str:
    """Returns the figures of one row. The throughput of a few seconds would depend on which stalls they include."""
    os.kill(group.pids[case.server], case.fault)
    paced = zones.drive(group, servers.Side("", load, connections=PACED_CONNECTIONS), WRITES_PER_SECOND * PACED_SECONDS,
                        per_second=WRITES_PER_SECOND)
    rate = ""
    if case.fault != STALLING:
        writes = int(BUSY_CONNECTIONS * BUSY_SECONDS * 1e6 / paced["p50_us"]) + 1
        rate = f"{zones.drive(group, servers.Side('', load, connections=BUSY_CONNECTIONS), writes)['per_second']:,.0f}"
    os.kill(group.pids[case.server], HEALTHY)
    return f"{paced['p50_us'] / 1000:.1f} | {paced['p99_us'] / 1000:.1f} | {rate}"


def measure_system(build: str, system: System) -> list[str]:
    print(f"emulated zones: {system.name}", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory(prefix="brusio-bench-", ignore_cleanup_errors=True) as directory:
        zones = Zones(build, directory)
        try:
            group = system.start(zones)
            zones.drive(with_primary_first(group), servers.Side("", system.load, connections=BUSY_CONNECTIONS),
                        WRITES_PER_SECOND * SETTLING_SECONDS, per_second=WRITES_PER_SECOND)
            return [measure(zones, with_primary_first(group), system.load, case) for case in CASES]
        finally:
            zones.end()


def table(build: str) -> list[str]:
    figures = [measure_system(build, system) for system in SYSTEMS]
    return [f"| Disks in three emulated zones | System | p50 (ms) | p99 (ms) | Writes/s, {BUSY_CONNECTIONS} clients |",
            "| --- | --- | ---: | ---: | ---: |",
            *(f"| {case.name} | {system.name} | {rows[number]} |"
              for number, case in enumerate(CASES) for system, rows in zip(SYSTEMS, figures))]
