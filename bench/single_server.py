"""Starts single servers without replicas, for the benchmarks that control each process."""

import os
import socket
import subprocess
import typing

import servers

TOKEN = "bench-token-0123456789"


def encode(words: typing.Sequence[object]) -> bytes:
    texts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(texts) + b"".join(b"$%d\r\n%s\r\n" % (len(text), text) for text in texts)


class Connection:
    """Sends pipelines of Redis commands, and exits if one fails."""

    def __init__(self, server: servers.Servers):
        self.socket = socket.create_connection(("127.0.0.1", server.ports["redis"][0]))
        self.replies = self.socket.makefile("rb")
        self.run([("AUTH", TOKEN)])

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def skip_reply(self) -> None:
        line = self.replies.readline()
        if not line or line.startswith(b"-"):
            raise ConnectionError(f"a command has failed: {line.decode().strip() or 'the server has closed'}")
        if line.startswith(b"$") and int(line[1:]) >= 0:
            self.replies.read(int(line[1:]) + 2)
        elif line.startswith(b"*"):
            for _ in range(int(line[1:])):
                self.skip_reply()

    def run(self, commands: typing.Sequence[typing.Sequence[object]]) -> None:
        self.socket.sendall(b"".join(map(encode, commands)))
        for _ in commands:
            self.skip_reply()


def wait_for_writes(name: str, server: servers.Servers) -> None:
    def takes_writes() -> bool:
        connection = Connection(server)
        try:
            connection.run([("DEL", "absent")])
        finally:
            connection.close()
        return True
    servers.wait_until(f"{name} does not accept writes", takes_writes)


def write_secret(directory: str, name: str) -> str:
    path = os.path.join(directory, name)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as stream:
        stream.write(TOKEN if name == "token" else TOKEN + name)
    return path


def start_brusio(bench: servers.Bench, name: str, program: list[str], *options: str) -> servers.Servers:
    """`program` runs brusiod. The options must include --init or --join."""
    http, peer, redis = servers.free_ports(3)
    pid = bench.spawn(name, [
        *program, "--data", "data", "--http", f"127.0.0.1:{http}", "--listen", f"127.0.0.1:{peer}",
        "--redis", f"127.0.0.1:{redis}", "--token-file", write_secret(bench.directory, "token"),
        "--key-file", write_secret(bench.directory, "key"), "--durability", "interval", *options])
    server = servers.Servers([pid], {"http": [http], "peer": [peer], "redis": [redis]}, TOKEN)
    wait_for_writes(name, server)
    return server


def start_other(bench: servers.Bench, name: str, program: list[str], *options: str) -> servers.Servers:
    """Starts a server that has the options of Redis."""
    port, = servers.free_ports(1)
    pid = bench.spawn(name, [*program, "--bind", "127.0.0.1", "--port", str(port), "--dir", ".",
                             "--requirepass", TOKEN, *options])
    server = servers.Servers([pid], {"redis": [port]}, TOKEN)
    wait_for_writes(name, server)
    return server


def run_brusio(bench: servers.Bench, server: servers.Servers, *words: str) -> None:
    subprocess.run([os.path.join(bench.build, "brusio"), *words, "--token", TOKEN,
                    "--endpoint", f"http://127.0.0.1:{server.ports['http'][0]}"],
                   check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
