"""Starts brusio, Redis and etcd on this machine, and generates load on them.

All servers are pinned to one CPU, and the load generator uses the others. Throughput therefore reflects the total CPU
cost of an operation across a group of servers, regardless of how well they parallelize.
"""

import base64
import contextlib
import dataclasses
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import typing
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "process"))

from ports import free as free_ports  # noqa: E402

KEYS = 100000
ETCD_KEYS = 10000  # etcd would need a minute to load more
VALUE_BYTES = 100
CONNECTIONS = 50
SECTOR_BYTES = 512
GROUP = 3
BARE = "libmicrohttpd"
BULLMQ = "redis-bullmq:"  # a load name; the number of replicas to wait for follows
# A Redis server's --appendfsync, by the second part of its group's name. The group "memory" has no file.
FSYNC = {"file": "everysec", "synced": "always"}
PROCESSORS = sorted(os.sched_getaffinity(0))
SERVING = PROCESSORS[:1]
LOADING = PROCESSORS[1:] or PROCESSORS


def device_statistics(directory: str) -> str:
    device = os.stat(directory).st_dev
    return f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat"


def written_bytes(directory: str) -> int:
    """Returns the bytes that have reached the directory's block device, from any process."""
    os.sync()
    return int(read_text(device_statistics(directory)).split()[6]) * SECTOR_BYTES


def read_text(path: str) -> str:
    with open(path, encoding="utf-8") as stream:
        return stream.read()


def number_after(name: str, text: str) -> float:
    """Returns the number that follows `name` at the start of a line."""
    return float(re.findall(rf"^{name} (\S+)", text, re.MULTILINE)[0])


@dataclasses.dataclass
class Servers:
    """A group of running server processes and their ports."""
    pids: list[int]
    ports: dict[str, list[int]]  # by protocol; the primary's port comes first
    token: str = ""
    directory: str = ""  # brusio only: the cluster's directory

    def cpu_seconds(self) -> float:
        ticks = sum(int(field) for pid in self.pids
                    for field in read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK")

    def metric(self, name: str) -> list[float]:
        """For brusio only. Returns the value of a metric on each node."""
        values = []
        for port in self.ports["http"]:
            request = urllib.request.Request(f"http://127.0.0.1:{port}/metrics",
                                             headers={"Authorization": f"Bearer {self.token}"})
            with urllib.request.urlopen(request, timeout=10) as answer:
                values.append(number_after(name, answer.read().decode()))
        return values

    def is_flushed(self) -> bool:
        """For brusio only. Returns True if the memtables are empty, which they become seconds after the last write."""
        return not any(self.metric("brusio_store_backlog_bytes"))


@dataclasses.dataclass
class Side:
    servers: str
    load: str
    reads: bool = False  # requests may go to any server of the group
    depth: int = 1
    commands: int = 1  # per operation
    connections: int = CONNECTIONS
    fill: str = ""  # the kind of batch.c that prepares the data
    trial: int = 2000  # operations of the run that estimates the throughput

    def keys(self) -> int:
        return ETCD_KEYS if self.servers == "etcd" else KEYS


def redis_program() -> str:
    """Debian's redis-tools installs the server binary as redis-check-rdb."""
    return os.environ.get("REDIS_SERVER") or shutil.which("redis-server") or "redis-check-rdb"


def redis_name() -> str:
    """Returns the name under which the tables list that server."""
    return "Valkey" if "valkey" in os.path.basename(redis_program()) else "Redis"


def wait_until(what: str, holds: typing.Callable[[], bool]) -> None:
    for _ in range(600):
        with contextlib.suppress(OSError):
            if holds():
                return
        time.sleep(0.1)
    raise SystemExit(f"timed out after 60 s: {what}")


def primary_of(http_port: int, token: str) -> int:
    """Returns the node id of the primary of the keyspace `default`."""
    request = urllib.request.Request(f"http://127.0.0.1:{http_port}/nodes_for_key/key",
                                     headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return int(json.load(answer)["primary"])


def on_processors(processors: list[int], command: list[str]) -> list[str]:
    return ["taskset", "--cpu-list", ",".join(map(str, processors))] + command


class Bench:
    """Manages the running servers and their temporary directory."""

    def __init__(self, build: str, directory: str, counts_copies: bool = False):
        self.build = build
        self.directory = directory
        self.drive_path = os.path.join(build, "bench", "drive")
        self.serving, self.loading = SERVING, LOADING
        self.processes: list[subprocess.Popen[bytes]] = []
        self.clusters: list[str] = []
        self.running: dict[str, Servers] = {}
        self.filled: set[tuple[str, str]] = set()
        self.environment = dict(os.environ)
        if counts_copies:
            self.environment.update(LD_PRELOAD=os.path.join(build, "bench", "libcopy_counter.so"),
                                    COPY_COUNTER_DIRECTORY=directory)

    def copied_bytes(self, servers: Servers) -> int:
        """Returns how many bytes the servers have copied in memory (copy_counter.c)."""
        total = 0
        for pid in servers.pids:
            with open(os.path.join(self.directory, str(pid)), "rb") as stream:
                total += struct.unpack("Q", stream.read())[0]
        return total

    def spawn(self, name: str, command: list[str]) -> int:
        directory = os.path.join(self.directory, name)
        os.makedirs(directory)
        with open(os.path.join(directory, "log"), "wb") as log:
            # Linux shares a CPU between sessions, so give each server its own, as brusio's nodes have.
            process = subprocess.Popen(on_processors(self.serving, command), cwd=directory, stdout=log, stderr=log,
                                       env=self.environment, start_new_session=True)
        self.processes.append(process)
        return process.pid

    def route_to(self, port: int) -> int:
        """Returns the port through which the other servers reach a server's `port`."""
        return port

    def stop_brusio(self, directory: str) -> None:
        subprocess.run([os.path.join(self.build, "brusio"), "cluster", "stop", "--dir", directory], check=False,
                       stdout=subprocess.DEVNULL)
        shutil.rmtree(directory, ignore_errors=True)
        self.clusters.remove(directory)

    def end(self) -> None:
        for directory in list(self.clusters):
            self.stop_brusio(directory)
        for process in self.processes:
            process.send_signal(signal.SIGKILL)
            process.wait()

    # --- the servers

    def start_brusio(self, durability: str, nodes: int = GROUP) -> Servers:
        directory = tempfile.mkdtemp(prefix="brusio-", dir=self.directory)
        subprocess.run(on_processors(self.serving, [
            os.path.join(self.build, "brusio"), "cluster", "start", "--nodes", str(nodes), "--dir", directory,
            "--http-port", "0", "--redis-port", str(free_ports(nodes)[0]), "--durability", durability]),
            check=True, stdout=subprocess.DEVNULL, env=self.environment)
        self.clusters.append(directory)
        # All nodes share one saturated CPU, which must not cause a failover.
        subprocess.run([os.path.join(self.build, "brusio"), "lease", "10s", "--dir", directory], check=True,
                       stdout=subprocess.DEVNULL)
        with open(os.path.join(directory, "cluster.json"), encoding="utf-8") as stream:
            running = json.load(stream)["nodes"]
        with open(os.path.join(directory, "token"), encoding="utf-8") as stream:
            token = stream.read().strip()
        primary = primary_of(running[0]["http_port"], token)
        running.sort(key=lambda node: bool(node["node_id"] != primary))
        return Servers([node["pid"] for node in running],
                       {"http": [node["http_port"] for node in running],
                        "redis": [node["redis_port"] for node in running]}, token, directory)

    def redis_server(self) -> str:
        """Returns a link to the Redis server, because one binary acts according to the name that it is run as."""
        program = os.path.join(self.directory, "redis-server")
        if not os.path.exists(program):
            os.symlink(os.path.abspath(shutil.which(redis_program()) or redis_program()), program)
        return program

    def start_redis(self, how: str) -> Servers:
        ports = free_ports(GROUP)
        program = self.redis_server()
        pids = []
        for number, port in enumerate(ports):
            command = [program, "--port", str(port), "--bind", "127.0.0.1", "--save", "",
                       "--repl-diskless-sync-delay", "0", "--appendonly", "yes" if how in FSYNC else "no",
                       "--appendfsync", FSYNC.get(how, "no"), "--auto-aof-rewrite-percentage", "0",
                       "--client-output-buffer-limit", "replica 0 0 0"]
            if number > 0:
                command += ["--replicaof", "127.0.0.1", str(self.route_to(ports[0]))]
            pids.append(self.spawn(f"redis-{how}-{number}", command))

        def all_follow() -> bool:
            with socket.create_connection(("127.0.0.1", ports[0]), 5) as client:
                client.sendall(b"INFO replication\r\n")
                return client.recv(65536).count(b"state=online") == GROUP - 1
        wait_until("the Redis replicas are not online", all_follow)
        return Servers(pids, {"redis": ports})

    def start_etcd(self) -> Servers:
        peers = free_ports(GROUP)
        clients = free_ports(GROUP)
        routes = [self.route_to(port) for port in peers]
        cluster = ",".join(f"n{number}=http://127.0.0.1:{port}" for number, port in enumerate(routes))
        program = os.environ.get("ETCD", "etcd")
        pids = []
        for number, (peer, client) in enumerate(zip(peers, clients)):
            pids.append(self.spawn(f"etcd-{number}", [
                program, "--name", f"n{number}", "--data-dir", "data", "--initial-cluster", cluster,
                "--initial-cluster-state", "new", "--listen-peer-urls", f"http://127.0.0.1:{peer}",
                "--initial-advertise-peer-urls", f"http://127.0.0.1:{routes[number]}",
                "--listen-client-urls", f"http://127.0.0.1:{client}",
                "--advertise-client-urls", f"http://127.0.0.1:{client}"]))

        def takes_writes() -> bool:
            body = json.dumps({"key": base64.b64encode(b"a").decode(), "value": ""}).encode()
            with urllib.request.urlopen(f"http://127.0.0.1:{clients[-1]}/v3/kv/put", body, 5) as answer:
                return bool(answer.status == 200)
        wait_until("etcd does not accept writes", takes_writes)
        return Servers(pids, {"etcd": clients})

    def start_bare(self) -> Servers:
        ports = free_ports(GROUP)
        program = os.path.join(self.build, "bench", "bare_http")
        pids = [self.spawn(f"bare-{number}", [program, str(port), str(VALUE_BYTES)])
                for number, port in enumerate(ports)]

        def all_listen() -> bool:
            for port in ports:
                socket.create_connection(("127.0.0.1", port), 5).close()
            return True
        wait_until("libmicrohttpd is not listening", all_listen)
        return Servers(pids, {"http": ports})

    def servers(self, name: str) -> Servers:
        """Returns the named group of servers. The first call starts it and loads the keys."""
        if name not in self.running:
            kind, _, how = name.partition(", ")
            if kind == "brusio":
                self.running[name] = self.start_brusio(how)
            elif kind == redis_name():
                self.running[name] = self.start_redis(how)
            elif kind == "etcd":
                self.running[name] = self.start_etcd()
            else:
                self.running[name] = self.start_bare()
            if kind != BARE:
                fill = Side(name, "etcd-fill") if kind == "etcd" else Side(name, "redis-fill", depth=16)
                self.drive(self.running[name], fill, fill.keys())
        return self.running[name]

    def prepare(self, side: Side) -> Servers:
        """Returns the side's servers, with the data that its load expects."""
        group = self.servers(side.servers)
        if side.fill and (side.servers, side.fill) not in self.filled:
            self.filled.add((side.servers, side.fill))
            self.drive(group, Side(side.servers, f"redis-fill:{side.fill}:100:{KEYS}:0", commands=100, connections=4),
                       1 if side.fill == "script" else KEYS)
        return group

    def settle(self) -> None:
        """Waits until no server has deferred work, which would slow down the next measurement."""
        clusters = [group for group in self.running.values() if group.directory]
        wait_until("brusio has not flushed its memtables", lambda: all(group.is_flushed() for group in clusters))

    # --- the load

    def drive(self, servers: Servers, side: Side, operations: int, value_bytes: int = VALUE_BYTES,
              per_second: float = 0) -> dict[str, float]:
        ports = servers.ports[side.load.partition("-")[0]]
        command = [self.drive_path, side.load, ",".join(map(str, ports if side.reads else ports[:1])),
                   str(side.connections), str(side.depth), str(max(1, operations // side.commands)),
                   str(side.keys()), str(value_bytes), str(per_second)]
        if side.load.startswith(BULLMQ):
            command = ["node", os.path.join(os.path.dirname(os.path.abspath(__file__)), "bullmq.mjs"), str(ports[0]),
                       str(operations), str(side.connections), side.load.removeprefix(BULLMQ)]
        worked = servers.cpu_seconds()
        output = subprocess.run(on_processors(self.loading, command + ([servers.token] if servers.token else [])),
                                check=True, stdout=subprocess.PIPE).stdout
        result: dict[str, float] = json.loads(output)
        result["per_second"] *= side.commands
        result["cpu_us"] = (servers.cpu_seconds() - worked) * 1e6 / operations
        return result
