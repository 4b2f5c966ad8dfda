"""A minimal Redis client that keeps the type of every reply.

A scalar reply is its type byte followed by its text, such as b":1", b"$hello" or b"-ERR syntax error". An aggregate is
a list that starts with its type byte, such as [b"*", b":1"]. The nulls are b"_" (RESP3), b"_$" and b"_*" (RESP2).
"""

import socket

from .grammar import Reply, Words

TIMEOUT_SECONDS = 60


def is_error(reply: Reply) -> bool:
    return isinstance(reply, bytes) and reply.startswith(b"-")


class Connection:
    def __init__(self, port: int, password: str | None, protocol: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        login = [] if password is None else [b"AUTH", b"default", password.encode()]
        self.require(b"HELLO", b"%d" % protocol, *login)

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def send(self, commands: list[Words]) -> None:
        self.socket.sendall(b"".join(
            b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
            for words in commands))

    def read(self) -> Reply:
        line = self.input.readline()
        if not line:
            raise ConnectionError("the server closed the connection")
        kind, text = line[:1], line[1:-2]
        if kind not in b"$=*~>%":
            return kind + text
        length = int(text)
        if length < 0:
            return b"_" + kind
        if kind in b"$=":
            return kind + self.input.read(length + 2)[:-2]
        return [kind, *(self.read() for _ in range(length * (2 if kind == b"%" else 1)))]

    def pipeline(self, commands: list[Words]) -> list[Reply]:
        self.send(commands)
        return [self.read() for _ in commands]

    def require(self, *words: bytes) -> Reply:
        """Runs a command that must succeed."""
        reply = self.pipeline([list(words)])[0]
        if is_error(reply):
            raise AssertionError(f"{words[0]!r} failed: {reply!r}")
        return reply
