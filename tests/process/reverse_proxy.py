"""A small reverse proxy that serves one node under a sub-path and buffers responses as nginx does by default."""

import contextlib
import http.client
import http.server
import threading

import cluster

PREFIX = "/brusio"
ADDRESS = "127.0.0.2"  # the source address of its connections to the node


class Handler(http.server.BaseHTTPRequestHandler):
    server: "ReverseProxy"

    def forward(self) -> None:
        if not self.path.startswith(PREFIX + "/"):
            self.send_error(404)
            return
        chain = [*self.headers.get_all("X-Forwarded-For", []), self.client_address[0]]
        headers = {**dict(self.headers.items()), "X-Forwarded-For": ", ".join(chain), "X-Forwarded-Proto": "https",
                   "X-Forwarded-Prefix": PREFIX, "X-Forwarded-Host": self.headers["Host"], "Host": "upstream"}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        node = http.client.HTTPConnection("127.0.0.1", self.server.node_port, timeout=cluster.ANSWER_SECONDS,
                                          source_address=(ADDRESS, 0))
        # Either side may close an event stream at any time.
        with contextlib.closing(node), contextlib.suppress(OSError, http.client.IncompleteRead):
            node.request(self.command, self.path.removeprefix(PREFIX), body or None, headers)
            self.relay(node.getresponse())

    do_GET = do_POST = forward

    def relay(self, response: http.client.HTTPResponse) -> None:
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        self.end_headers()
        read = response.read1 if response.getheader("X-Accel-Buffering") == "no" else response.read
        while data := read(1 << 16):
            self.wfile.write(data)

    def log_message(self, *_: object, **__: object) -> None:
        """Keeps the access log out of the test output."""


class ReverseProxy(http.server.ThreadingHTTPServer):
    def __init__(self, node_port: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.node_port = node_port
        self.url = f"http://127.0.0.1:{self.server_port}{PREFIX}/"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
