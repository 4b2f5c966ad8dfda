"""Virtual arm64 machines, and clusters whose nodes run in them.

Killing QEMU loses the machine's page cache, as a power cut does. The virtual disk has no volatile cache of its own.
The machines are connected only to a bridge in the test's own network namespace, which needs root.
"""

import functools
import os
import pathlib
import re
import shlex
import signal
import subprocess

import redis

import cluster
import daemons
import namespaces
import ports

BUILD = pathlib.Path(os.environ["BRUSIO_ARM64_DIR"])
DISK_BYTES = 4 << 30
BOOT_SECONDS = 300
# Repair would hide a bad store from the clients, so the tests also search the logs.
DAMAGE = "damaged|corrupt"
CONSOLE = "/bin/busybox stty -echo; echo booted; while read -r line; do eval $line; done"


def host(number: int) -> str:
    return f"198.18.0.{number}"


@functools.cache
def create_network() -> None:
    namespaces.leave_for_own_network()
    namespaces.ip("link", "add", "bridge", "address", namespaces.Network.hardware(namespaces.TEST_NUMBER),
                  "type", "bridge")
    namespaces.ip("address", "add", f"{host(namespaces.TEST_NUMBER)}/24", "dev", "bridge")
    namespaces.ip("link", "set", "bridge", "up")
    for number in 1, 2, 3:
        namespaces.ip("tuntap", "add", f"tap{number}", "mode", "tap")
        namespaces.ip("link", "set", f"tap{number}", "master", "bridge", "up")


class Machine:
    """A machine with its own disk at /disk, the arm64 build at /build, and `directory` at /shared."""

    def __init__(self, number: int, file_system: str, directory: str) -> None:
        create_network()
        self.number = number
        self.file_system = file_system
        self.directory = directory
        self.disk = pathlib.Path(directory, f"node-{number}.img")
        self.console = pathlib.Path(directory, f"node-{number}.log")
        self.qemu: subprocess.Popen | None = None
        with self.disk.open("wb") as disk:
            disk.truncate(DISK_BYTES)
        # Btrfs is usually created with the page size of the machine that mounts it.
        options = ["--sectorsize", "16k"] if file_system == "btrfs" else []
        subprocess.run([f"mkfs.{file_system}", "-q", *options, self.disk], check=True, capture_output=True)

    def boot(self) -> None:
        command = [
            "qemu-system-aarch64", "-M", "virt", "-cpu", "neoverse-n1", "-m", "2048", "-no-reboot", "-nodefaults",
            "-display", "none", "-serial", "stdio", "-kernel", BUILD / "vmlinuz", "-initrd", BUILD / "initrd",
            "-append", f'quiet panic=-1 mitigations=off cryptomgr.notests rdinit=/bin/busybox -- sh -fc "{CONSOLE}"',
            "-drive", f"file={self.disk},format=raw,if=virtio,cache=unsafe",
            "-virtfs", f"local,path={BUILD},mount_tag=build,security_model=none,readonly=on",
            "-virtfs", f"local,path={self.directory},mount_tag=shared,security_model=none",
            "-netdev", f"tap,id=net,ifname=tap{self.number},script=no,downscript=no",
            "-device", f"virtio-net-pci,netdev=net,romfile=,mac={namespaces.Network.hardware(self.number)}"]
        with self.console.open("ab") as console:
            offset = console.tell()
            self.qemu = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=console, stderr=console, text=True)
        self.await_output("booted", offset, BOOT_SECONDS)
        self.run("/bin/busybox --install -s /bin && mkdir -p /proc /sys /tmp /usr /etc /disk /build /shared")
        self.run("mount -t proc proc /proc && mount -t sysfs sys /sys && mount -t devtmpfs dev /dev")
        # Several modules share dependencies, which cannot be loaded twice.
        self.run(f"(cd /modules; find virtio_blk virtio_net 9pnet_virtio 9p {self.file_system} -type f) | sort | "
                 "awk '!seen[substr($0, index($0, \"-\"))]++ { print \"/modules/\" $0 }' | xargs -n 1 insmod")
        self.run(f"mount -t {self.file_system} /dev/vda /disk")
        self.run("mount -t 9p -o cache=loose build /build && mount -t 9p shared /shared")
        self.run("ln -s /build/sysroot/lib /lib && ln -s /build/sysroot/usr/lib /usr/lib")
        self.run("echo 127.0.0.1 localhost >/etc/hosts && ip link set lo up")
        self.run(f"ip address add {host(self.number)}/24 dev eth0 && ip link set eth0 up")

    def await_output(self, pattern: str, offset: int, seconds: int) -> re.Match:
        def search() -> re.Match | None:
            output = self.console.read_bytes()[offset:].decode(errors="replace")
            if self.qemu.poll() is not None:
                raise AssertionError(f"machine {self.number} has stopped:\n{output}")
            return re.search(pattern, output)
        return cluster.wait_for(f"machine {self.number} prints {pattern}", search, seconds)

    def run(self, command: str, seconds: int = cluster.COMMAND_SECONDS) -> str:
        """Runs a shell command, which must succeed, and returns the console's output during that time."""
        offset = self.console.stat().st_size
        print(f"{command}; echo [exit $?]", file=self.qemu.stdin, flush=True)
        ended = self.await_output(r"\[exit (\d+)\]", offset, seconds)
        if ended[1] != "0":
            raise AssertionError(f"`{command}` failed on machine {self.number}:\n{ended.string}")
        return ended.string[:ended.start()]

    def cut_power(self) -> None:
        if self.qemu:
            self.qemu.kill()
            self.qemu.communicate()
            self.qemu = None


class Nodes(daemons.Daemons):
    """Three nodes. Those in `file_systems` run in virtual machines, and the others are native processes."""

    def __init__(self, file_systems: dict[int, str], *options: str) -> None:
        super().__init__(3, "--memory", "16MiB", *options, redis_ports=ports.free(3),
                         hosts=[host(node if node in file_systems else namespaces.TEST_NUMBER) for node in (1, 2, 3)])
        self.machines = {node: Machine(node, kind, self.directory) for node, kind in file_systems.items()}

    def role(self, node: int) -> list[str]:
        """Even the first lease is long, because emulated nodes are slow."""
        if node == 1 and node not in self.processes:
            return ["--init", "--lease-ms", str(self.lease_ms)]
        return [word for other in self.numbers() if other != node
                for word in ("--join", self.address(other, self.peer_port(other)))]

    def spawn(self, node: int) -> None:
        if node not in self.machines:
            super().spawn(node)
            return
        self.disconnect()
        machine = self.machines[node]
        if not machine.qemu:
            machine.boot()
        command = [*self.prefixes[node - 1], "/build/brusiod", "--data", "/disk/node",
                   "--token-file", "/shared/token", "--key-file", "/shared/key",
                   "--http", self.address(node, self.http_port(node)),
                   "--listen", self.address(node, self.peer_port(node)),
                   "--redis", self.address(node, self.redis_ports[node - 1]), *self.role(node), *self.options]
        machine.run(f"{shlex.join(command)} & node=$!")
        self.processes[node] = machine.qemu

    def stop_node(self, node: int) -> None:
        if node in self.machines:
            self.machines[node].run("kill $node && wait $node")
        else:
            super().stop_node(node)

    def cut_power(self, *nodes: int) -> None:
        """Freezes all machines first, so that none outlives another."""
        for node in nodes:
            self.send(node, signal.SIGSTOP)
        for node in nodes:
            self.machines[node].cut_power()

    def redis(self, node: int) -> redis.Redis:
        """Waits for the Redis port, which a node that was cut off reopens shortly after it serves again."""
        def connect() -> redis.Redis | None:
            try:
                return redis.Redis(self.hosts[node - 1], self.redis_ports[node - 1], password=self.token,
                                   socket_timeout=cluster.ANSWER_SECONDS, single_connection_client=True)
            except redis.ConnectionError:
                return None
        return cluster.wait_for(f"node {node} accepts Redis clients", connect)

    def end(self) -> None:
        for machine in self.machines.values():
            machine.cut_power()
        super().end()


class NodesTest(cluster.ClusterTest):
    def create_nodes(self, file_systems: dict[int, str], *options: str) -> None:
        self.nodes = Nodes(file_systems, *options)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
