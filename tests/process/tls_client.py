"""A TLS 1.3 client that can send KeyUpdate messages, which Python's ssl module cannot. It calls OpenSSL directly."""

import ctypes
import select
import socket

import cluster

REPLY_BYTES_MAX = 4096


class Pointer(ctypes.c_void_p):
    """ctypes converts a plain c_void_p result to an int, which it would truncate when passing it back."""


class Client:
    """Performs the handshake on a connected socket, which the caller still owns."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.openssl = ctypes.CDLL("libssl.so.3")
        for name in ("TLS_client_method", "SSL_CTX_new", "SSL_new"):
            getattr(self.openssl, name).restype = Pointer
        self.context = self.openssl.SSL_CTX_new(self.openssl.TLS_client_method())
        self.session = self.openssl.SSL_new(self.context)
        self.openssl.SSL_set_fd(self.session, connection.fileno())
        while self.openssl.SSL_connect(self.session) != 1:
            self.await_data()

    def close(self) -> None:
        self.openssl.SSL_free(self.session)
        self.openssl.SSL_CTX_free(self.context)

    def await_data(self) -> None:
        assert select.select([self.connection], [], [], cluster.ANSWER_SECONDS)[0], "the server sent nothing"
        assert self.connection.recv(1, socket.MSG_PEEK), "the server closed the connection"

    def ask(self, request: bytes) -> bytes:
        """Sends everything that is pending in one TCP segment, and returns the first record of the reply."""
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        assert self.openssl.SSL_write(self.session, request, len(request)) == len(request)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
        reply = ctypes.create_string_buffer(REPLY_BYTES_MAX)
        while (length := self.openssl.SSL_read(self.session, reply, REPLY_BYTES_MAX)) <= 0:
            self.await_data()
        return reply.raw[:length]

    def ask_after_key_update(self, request: bytes, update_server_key: bool) -> bytes:
        assert self.openssl.SSL_key_update(self.session, int(update_server_key)) == 1
        return self.ask(request)
