"""Performs the steps of a case on one server."""

import http.client
import re
import select
import socket
import subprocess
import typing

import servers
import single_server
from survey import groups
from survey.templates import Step

# Replies are not parsed. The reply to an ECHO marks the end of a pipeline.
END_COMMAND = single_server.encode(["ECHO", "end-of-survey-pipeline"])
END_REPLY = END_COMMAND[END_COMMAND.rindex(b"$"):]
ERROR_REPLY = re.compile(rb"(?:^|\r\n)-([A-Z]{3,} [ -~]*)\r\n")
SEARCHED_REPLY_BYTES = 100_000
TIMEOUT_SECONDS = 600
UNTIMED_PIPELINE_STEPS = 500


class Refused(Exception):
    """A server has answered a step with an error."""


def encode(commands: typing.Iterable[Step]) -> bytes:
    return b"".join(single_server.encode([word.encode("latin-1") for word in command]) for command in commands)


class Client:
    def __init__(self, server: servers.Servers, program: str):
        """`program` is the path of the command-line program."""
        self.server = server
        self.program = program
        self.web: typing.Optional[http.client.HTTPConnection] = None
        self.socket = socket.create_connection(("127.0.0.1", server.ports["redis"][0]), TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.call([["AUTH", server.token]])

    def close(self) -> None:
        self.socket.close()
        if self.web is not None:
            self.web.close()

    def send(self, pipeline: bytes) -> None:
        self.socket.sendall(pipeline + END_COMMAND)

    def has_reply(self) -> bool:
        poller = select.poll()
        poller.register(self.socket, select.POLLIN)
        return bool(poller.poll(0))

    def receive(self) -> bytes:
        replies = bytearray()
        while not replies.endswith(END_REPLY):
            part = self.socket.recv(1 << 18)
            if not part:
                raise ConnectionError(f"the server has closed the connection after {bytes(replies[-200:])!r}")
            replies += part
        if error := ERROR_REPLY.search(replies, 0, SEARCHED_REPLY_BYTES):
            raise Refused(error[1].decode())
        return bytes(replies[:-len(END_REPLY)])

    def exchange(self, pipeline: bytes) -> bytes:
        self.send(pipeline)
        return self.receive()

    def call(self, commands: list[Step]) -> bytes:
        return self.exchange(encode(commands))

    def iterate(self, scan: Step) -> bytes:
        """Repeats a SCAN until its iteration ends, and returns the keys."""
        keys: list[bytes] = []
        while True:
            lines = self.call([scan]).split(b"\r\n")
            keys += lines[5::2]
            if lines[2] == b"0":
                return b"".join(key + b"\r\n" for key in keys)
            scan = [scan[0], lines[2].decode(), *scan[2:]]

    def request(self, method: str, path: str, *body: str) -> bytes:
        if self.web is None:
            self.web = http.client.HTTPConnection("127.0.0.1", self.server.ports["http"][0], timeout=TIMEOUT_SECONDS)
        self.web.request(method, path, " ".join(body) or None, {"Authorization": f"Bearer {self.server.token}"})
        response = self.web.getresponse()
        text = response.read()
        if response.status >= 300:
            raise Refused(f"{response.status} {text[:200].decode(errors='replace')}")
        return text

    def run_program(self, words: list[str]) -> None:
        ran = subprocess.run([self.program, *words, "--token", self.server.token,
                              "--endpoint", f"http://127.0.0.1:{self.server.ports['http'][0]}"],
                             stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=False)
        if ran.returncode != 0:
            raise Refused(ran.stderr.decode(errors="replace").strip())

    def perform_other(self, step: Step) -> bytes:
        """Performs a step that is not a Redis command. Returns the body of an HTTP response, or nothing."""
        kind, *words = step
        if kind == "http":
            return self.request(*words)
        if kind == "brusio":
            self.run_program(words)
        else:
            with open(words[0], "a", encoding="utf-8") as stream:
                print(*words[1:], file=stream)
        return b""

    def perform_untimed(self, steps: list[Step]) -> None:
        """A server without HTTP is the reference, which skips everything but Redis commands."""
        commands: list[Step] = []
        for step in steps:
            is_command = step[0] not in groups.OTHER_STEPS
            if commands and (not is_command or len(commands) == UNTIMED_PIPELINE_STEPS):
                self.call(commands)
                commands = []
            if is_command:
                commands.append(step)
            elif "http" in self.server.ports:
                self.perform_other(step)
        self.call(commands)


class Crowd:
    """Clients that have sent their commands, and discard whatever the server sends them."""

    def __init__(self) -> None:
        self.clients: dict[int, Client] = {}
        self.poller = select.epoll()

    def add(self, client: Client, pipeline: bytes) -> None:
        self.clients[client.socket.fileno()] = client
        self.poller.register(client.socket, select.EPOLLIN)
        client.socket.sendall(pipeline)

    def drain(self) -> None:
        for descriptor, _ in self.poller.poll(0):
            self.clients[descriptor].socket.recv(1 << 22)

    def close(self) -> None:
        for client in self.clients.values():
            client.close()
        self.poller.close()
