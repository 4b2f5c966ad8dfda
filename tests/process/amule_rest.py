"""The REST interface of aMule 3.1, as its reference describes it, over files that a test makes up.

https://github.com/amule-org/amule/blob/master/docs/api/REFERENCE.md
"""

import http.server
import json
import threading
import urllib.parse
from typing import Any

PASSWORD = "correct horse"
TOKEN = "header.payload.signature"


class Rest:
    """A server on loopback; `calls` are the methods and paths that it was asked, in order."""

    def __init__(self, host: str = "127.0.0.1") -> None:
        self.shared: dict[str, dict[str, Any]] = {}
        self.downloads: dict[str, dict[str, Any]] = {}
        self.calls: list[tuple[str, str]] = []
        self.role = "admin"
        self.token = TOKEN  # changing it expires the sessions
        self.answers = threading.Event()  # cleared: it hears, and says nothing
        self.answers.set()
        rest = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                length = int(self.headers.get("Content-Length") or 0)
                body = json.loads(self.rfile.read(length)) if length else {}
                rest.calls.append((self.command, self.path))
                rest.answers.wait()
                status, reply = rest.answer(self.command, self.path, self.headers.get("Authorization"), body)
                text = json.dumps(reply).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(text)))
                try:
                    self.end_headers()
                    self.wfile.write(text)
                except ConnectionError:  # whoever asked has gone
                    self.close_connection = True

            do_GET = do_POST = do_PATCH = answer  # noqa: N815

            def log_message(self, format: str, *args: object) -> None:  # pylint: disable=redefined-builtin
                pass

        self.server = http.server.ThreadingHTTPServer((host, 0), Handler)
        self.address = f"http://{host}:{self.server.server_port}"
        self.thread = threading.Thread(target=self.server.serve_forever, daemon=True)
        self.thread.start()

    def end(self) -> None:
        self.server.shutdown()
        self.server.server_close()
        self.thread.join()

    def add(self, name: str, file_hash: str, size: int, shared: bool = True) -> None:
        # aMule's own links may say where the file is.
        link = f"ed2k://|file|{urllib.parse.quote(name)}|{size}|{file_hash.upper()}|/|sources,192.0.2.7:4662|/"
        row = {"hash": file_hash, "name": name, "ed2k_link": link, "size_bytes": size}
        (self.shared if shared else self.downloads)[file_hash] = {**row, "my_comment": "", "my_rating": 0}

    def say(self, file_hash: str, comment: str, rating: int) -> None:
        self.shared[file_hash].update(my_comment=comment, my_rating=rating)

    def said(self) -> dict[str, tuple[str, int]]:
        return {file_hash: (file["my_comment"], file["my_rating"]) for file_hash, file in self.shared.items()}

    @staticmethod
    def refuse(status: int, code: str) -> tuple[int, Any]:
        return status, {"error": {"code": code, "message": f"{code} it is"}}

    def answer(self, method: str, target: str, token: str | None, body: dict[str, Any]) -> tuple[int, Any]:
        path, _, query = target.partition("?")
        arguments = dict(urllib.parse.parse_qsl(query))
        parts = path.split("/")[3:]
        if not path.startswith("/api/v1/"):
            return self.refuse(404, "not_found")
        if parts == ["auth", "login"]:
            if body != {"password": PASSWORD}:
                return self.refuse(401, "unauthorized")
            return 200, {"role": self.role, "expires_at": 1, "session_id": "x", "token": self.token}
        if token != f"Bearer {self.token}":
            return self.refuse(401, "unauthorized")
        if parts in (["shared"], ["downloads"]):
            return 200, self.list_of(parts[0], arguments)
        file = self.shared.get(parts[1]) if parts[0] == "shared" else None
        if file is None:
            return self.refuse(404, "not_found")
        if method == "PATCH":
            if set(body) != {"my_comment", "my_rating"} or len(body["my_comment"]) > 50:
                return self.refuse(400, "bad_request")
            file.update(body)
        return 200, file

    def list_of(self, name: str, arguments: dict[str, str]) -> dict[str, Any]:
        """The rows of a list do not say what one thinks of the file."""
        files = self.shared if name == "shared" else self.downloads
        offset, limit = int(arguments.get("offset", 0)), int(arguments.get("limit", 100))
        rows = [{key: value for key, value in files[file_hash].items() if not key.startswith("my_")}
                for file_hash in sorted(files)]
        return {name: rows[offset:offset + limit], "total": len(rows), "offset": offset, "limit": limit}
