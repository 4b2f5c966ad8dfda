"""Guest peers for the process tests, and a raw TLS client for the guest port."""

import base64
import contextlib
import os
import select
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
import urllib.parse
from typing import Any

import cluster
import people

CREDENTIALS_HEAD = b"brusio guest\n\x01"
PKCS8_ED25519_HEAD = bytes.fromhex("302e020100300506032b657004220420")
HELLO, PULL, INQUIRE, RENAME, WELCOME, DONE, CHANGED = 0, 2, 7, 8, 9, 10, 15
HELLO_MESSAGE = bytes([HELLO, 5, 0, 0, 0])
DENIED_MESSAGE = bytes([DONE, 3])


def invite(nodes: cluster.Cluster, channel: str, node: int = 1, **more: str) -> str:
    """Returns the link of a new invitation."""
    return str(people.ask(nodes.client(node), "POST", "/v1/invitations", {"channels": [channel], **more}, 201)["link"])


def addresses_of(link: str) -> list[str]:
    return urllib.parse.parse_qs(urllib.parse.urlsplit(link).fragment)["at"][0].split(",")


def port_of(link: str) -> int:
    return int(addresses_of(link)[0].rsplit(":", 1)[1])


def with_port(link: str, port: int) -> str:
    """Returns the link with another guest address."""
    return f"{link.split('&at=')[0]}&at=127.0.0.1:{port}"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data = data

    def take(self, length: int) -> bytes:
        taken, self.data = self.data[:length], self.data[length:]
        return taken

    def varint(self) -> int:
        byte = self.take(1)[0]
        return byte if byte < 128 else byte - 128 + 128 * self.varint()

    def counted(self) -> bytes:
        return self.take(self.varint())


def pem(label: str, der: bytes) -> str:
    return f"-----BEGIN {label}-----\n{base64.encodebytes(der).decode()}-----END {label}-----\n"


class Guest(cluster.Cluster):
    """The peer that `brusio join` starts. Its directory is a local cluster with one node."""

    def __init__(self) -> None:
        super().__init__(1)

    def join(self, *words: str) -> "Guest":
        self.disconnect()
        self.succeed("join", *words)
        self.learn()
        return self

    def run_daemon(self, *words: str) -> "subprocess.Popen[bytes]":
        """Starts the stopped peer without `brusio join`, as a service manager would."""
        with open(os.path.join(self.directory, "node-1.log"), "ab") as log:
            starts = self.log(1).count("running as a guest")
            daemon = subprocess.Popen(
                [cluster.BRUSIOD, "--guest", "--data", os.path.join(self.directory, "node-1"), "--token-file",
                 os.path.join(self.directory, "token"), "--http", f"127.0.0.1:{self.http_port(1)}", *words], stderr=log)
        cluster.wait_for("the guest runs", lambda: self.log(1).count("running as a guest") > starts)
        return daemon

    def own(self) -> cluster.Client:
        client: cluster.Client = self.client(1)
        return client

    def await_state(self, state: str) -> None:
        cluster.wait_for(f"the guest is {state}",
                         lambda: people.ask(self.own(), "GET", "/v1/cluster")["state"] == state)

    def await_contact(self) -> None:
        cluster.wait_for("the guest knows another guest's address",
                         lambda: b"\nbrusio_guest_contacts 1\n" in self.own().ask("GET", "/metrics").body)

    def certificate_file(self) -> str:
        """Writes the device's key and certificate chain as PEM, and returns the file's path."""
        with open(os.path.join(self.directory, "node-1", "guest.credentials"), "rb") as stream:
            reader = Reader(stream.read())
        reader.take(len(CREDENTIALS_HEAD) + 32)
        key = reader.take(32)
        reader.counted()
        reader.varint()
        reader.take(64)
        chain = Reader(reader.counted())
        path = os.path.join(self.scratch, "device.pem")
        with open(path, "w", encoding="ascii") as out:
            out.write(pem("PRIVATE KEY", PKCS8_ED25519_HEAD + key))
            out.write(pem("CERTIFICATE", chain.counted()) + pem("CERTIFICATE", chain.counted()))
        return path


class Relay(socketserver.ThreadingTCPServer):
    """Forwards connections to a loopback port, and breaks each after `bytes_max` bytes."""
    daemon_threads = True

    def __init__(self, target: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target, self.bytes_max = target, 1 << 30
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, client_address: Any) -> None:
        moved = 0
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            while moved < self.bytes_max:
                source = select.select([request, server], [], [])[0][0]
                if not (data := source.recv(1024)):
                    break
                (server if source is request else request).sendall(data)
                moved += len(data)

    def end(self) -> None:
        self.shutdown()
        self.server_close()


class Connection:
    """A TLS connection to a port on the loopback interface. It does not verify the server."""

    def __init__(self, port: int, certificate: str | None, version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.maximum_version = version
        if certificate is not None:
            context.load_cert_chain(certificate)
        plain = socket.create_connection(("127.0.0.1", port), cluster.ANSWER_SECONDS)
        self.socket = context.wrap_socket(plain)
        self.stream = self.socket.makefile("rb")

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.stream.close()
        self.socket.close()

    def receive(self) -> bytes | None:
        """Returns the next message, or None if the server has closed the connection. Skips notifications."""
        try:
            head = self.stream.read(4)
            message = self.stream.read(struct.unpack(">I", head)[0]) if head else None
        except (ssl.SSLError, ConnectionError):
            return None
        return self.receive() if message == bytes([CHANGED, 0]) else message

    def ask(self, message: bytes) -> bytes | None:
        """Returns the reply, or None if the server closes the connection."""
        try:
            self.socket.sendall(struct.pack(">I", len(message)) + message)
        except (ssl.SSLError, ConnectionError):
            return None
        return self.receive()

    def channels(self, of_control: bool = False) -> dict[str, int]:
        """Greets the server, and returns the space ID of each granted channel, or of its control channel."""
        reader = Reader(self.ask(HELLO_MESSAGE) or b"")
        if reader.take(2)[:1] != bytes([WELCOME]):
            raise AssertionError("the server did not answer the greeting")
        reader.counted()
        listed, spaces = Reader(reader.counted()), {}
        while listed.data:
            name = listed.counted().decode()
            for is_control in (True, False):
                space = int.from_bytes(listed.take(8), "big")
                listed.varint()
                if is_control == of_control:
                    spaces[name] = space
        return spaces

    def pull(self, space: int) -> bytes | None:
        """Requests everything in a space."""
        return self.ask(bytes([PULL]) + varint(space) + bytes([0, 0, 1, 0, 1, 0]))
