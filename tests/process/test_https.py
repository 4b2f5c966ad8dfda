"""Nodes with a certificate speak HTTPS, and take a new one while they run."""

from __future__ import annotations

import contextlib
import http.server
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import unittest
import urllib.request

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import tls_client

NAMES = "subjectAltName=DNS:localhost,IP:127.0.0.1"
SYSTEM_AUTHORITIES = "/etc/ssl/certs"


class Https(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes = daemons.Daemons(1)
        self.addCleanup(self.nodes.end)
        self.certificate, self.key = self.nodes.path("certificate.pem"), self.nodes.path("key.pem")
        self.nodes.options = ("--https-certificate", self.certificate, "--https-key", self.key)
        self.make("ec", "-pkeyopt", "ec_paramgen_curve:P-256")

    def make(self, *kind: str, name: str = "localhost", days: int = 30) -> None:
        """A certificate that vouches for itself."""
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", *kind, "-keyout", self.key, "-out",
                        self.certificate, "-days", str(days), "-subj", f"/CN={name}", "-addext", NAMES],
                       check=True, capture_output=True)

    def address(self) -> str:
        return f"https://127.0.0.1:{self.nodes.http_port(1)}"

    def answers(self) -> bool:
        """To who trusts only the certificate that is in the file now."""
        try:
            context = ssl.create_default_context(cafile=self.certificate)
            with urllib.request.urlopen(self.address() + "/readyz", context=context) as answer:
                return bool(answer.status == 200)
        except OSError:
            return False

    def start(self) -> None:
        self.nodes.spawn(1)
        cluster.wait_for("it answers over HTTPS", self.answers)

    def run_brusio(self, *words: str, authorities: str, text: str = "") -> cluster.Command:
        return cluster.run_program(cluster.BRUSIO, *words, standard_input=text.encode(), environment={
            **os.environ, "BRUSIO_ENDPOINT": self.address(), "BRUSIO_TOKEN": self.nodes.token,
            "BRUSIO_CA_FILE": authorities})

    def test_the_command_line_trusts_who_is_vouched_for(self) -> None:
        self.start()
        value = "x" * (1 << 20)
        path = self.nodes.path("value")
        with open(path, "w", encoding="utf-8") as stream:
            stream.write(value)
        self.assertEqual(self.run_brusio("put", "key", "--file", path, authorities=self.certificate).status, 0)
        self.assertEqual(self.run_brusio("get", "key", authorities=self.certificate).output, value)
        self.assertEqual(self.run_brusio("get", "key", authorities="").status, 5)

    def test_a_ca_file_replaces_the_authorities_of_the_system(self) -> None:
        if cluster.run_program("unshare", "--mount", "test", "-d", SYSTEM_AUTHORITIES).status != 0:
            self.skipTest(f"the test needs a mount namespace and {SYSTEM_AUTHORITIES}")
        unrelated = shutil.copy(self.certificate, self.nodes.path("unrelated.pem"))
        self.make("ec", "-pkeyopt", "ec_paramgen_curve:P-256", name="public")
        self.start()
        system = self.nodes.path("system")
        os.mkdir(system)
        shutil.copy(self.certificate, os.path.join(system, "ca-certificates.crt"))
        for authorities, status in (("", 0), (unrelated, 5)):
            ran = cluster.run_program(
                "unshare", "--mount", "sh", "-c", f'mount --bind "$0" {SYSTEM_AUTHORITIES} && exec "$@"', system,
                cluster.BRUSIO, "nodes", "--endpoint", self.address(),
                environment={"BRUSIO_TOKEN": self.nodes.token, "BRUSIO_CA_FILE": authorities})
            self.assertEqual(ran.status, status, ran)

    def test_the_command_line_suggests_https(self) -> None:
        self.start()
        endpoint = self.address().replace("https:", "http:")
        for words in (["nodes"], ["put", "key", "value"]):
            ran = self.run_brusio(*words, "--endpoint", endpoint, authorities="")
            self.assertIn("if the node uses HTTPS", ran.errors)

    def test_the_command_line_waits_for_the_handshake_of_its_only_node(self) -> None:
        self.start()
        os.kill(self.nodes.pid(1), signal.SIGSTOP)
        resumption = threading.Timer(11, os.kill, (self.nodes.pid(1), signal.SIGCONT))
        resumption.start()
        self.addCleanup(resumption.join)
        ran = self.run_brusio("nodes", authorities=self.certificate)
        self.assertEqual(ran.status, 0, ran)

    def test_successive_writes_share_a_connection_and_are_never_resent(self) -> None:
        """The server answers one write on each connection, and closes it during the next."""
        writes, dropped, connections = [], [], set()

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version, has_answered = "HTTP/1.1", False

            def do_GET(self) -> None:
                connections.add(self.client_address)
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

            def do_PUT(self) -> None:
                writes.append(self.path)
                self.rfile.read(int(self.headers["Content-Length"]))
                if self.has_answered:
                    dropped.append(self.path)
                else:
                    self.wfile.write(b'HTTP/1.1 201 Created\r\nETag: "1"\r\nContent-Length: 2\r\n\r\n{}')
                self.close_connection, self.has_answered = self.has_answered, True

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", self.nodes.http_port(1)), Handler)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        keys = [f"key{number}" for number in range(6)]
        ran = self.run_brusio("menu", authorities=self.certificate, text="".join(f"2\n{key}\nv\n" for key in keys))
        self.assertEqual([path.rpartition("/")[2] for path in writes], keys, ran)
        self.assertTrue(dropped)
        self.assertLess(len(connections), len(keys), "the probes share the connections too")

    def test_a_new_certificate_counts_after_a_reload(self) -> None:
        settings = pathlib.Path(self.nodes.path("brusiod.conf"))
        settings.touch()
        self.nodes.options += ("--config", str(settings))
        self.start()
        self.make("rsa:2048")
        self.reload()
        self.assertTrue(self.answers())
        with open(self.key, "w", encoding="utf-8") as stream:
            stream.write("damaged")
        settings.write_text("log-format = json\n", encoding="utf-8")
        warning = re.compile("warning cannot reload the settings.*no PEM private key")
        self.nodes.send(1, signal.SIGHUP)
        cluster.wait_for("it says what is wrong", lambda: warning.search(self.nodes.log(1)))
        self.nodes.send(1, signal.SIGHUP)
        cluster.wait_for("it warns in the previous format", lambda: len(warning.findall(self.nodes.log(1))) == 2)
        self.assertTrue(self.answers())
        self.assertEqual(self.run_brusio("nodes", authorities=self.certificate).status, 0)

    def test_changed_files_are_loaded_without_a_signal_once_they_match(self) -> None:
        self.start()
        certificate, key = self.certificate, self.key
        self.certificate, self.key = certificate + ".new", key + ".new"
        self.make("rsa:2048")
        os.replace(self.key, key)
        cluster.wait_for("it reports the mismatch", lambda: "does not match the certificate" in self.nodes.log(1))
        self.assertEqual(self.run_brusio("nodes", authorities=certificate).status, 0)
        self.assertFalse(self.answers())
        os.symlink(self.certificate, certificate + ".link")
        os.replace(certificate + ".link", certificate)
        cluster.wait_for("it has the new certificate", self.answers)

    def redis(self) -> redis.Redis:
        """A client that trusts only the certificate that is in the file now."""
        client = redis.Redis(port=self.nodes.redis_ports[0], password=self.nodes.token, ssl=True,
                             ssl_ca_certs=self.certificate, ssl_check_hostname=True,
                             socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def redis_answers(self) -> bool:
        try:
            return bool(self.redis().ping())
        except redis.exceptions.ConnectionError:
            return False

    def test_redis_clients_speak_tls(self) -> None:
        self.nodes.redis_ports = list(ports.free(1))
        self.nodes.options += ("--redis-tls",)
        self.start()
        held, value = self.redis().client(), os.urandom(3 << 20)
        with held.pipeline(transaction=False) as pipeline:
            for number in range(500):
                pipeline.set(f"key-{number}", number)
            pipeline.set("large", value)
            self.assertEqual(len(pipeline.execute()), 501)
        self.assertEqual(held.get("large"), value)
        typed = subprocess.run(["redis-cli", "--tls", "--cacert", self.certificate, "-h", "localhost", "-p",
                                str(self.nodes.redis_ports[0]), "--no-auth-warning", "-a", self.nodes.token, "get",
                                "key-499"], capture_output=True, text=True, check=True)
        self.assertEqual(typed.stdout, "499\n")
        with self.assertRaises(redis.exceptions.ConnectionError):
            redis.Redis(port=self.nodes.redis_ports[0], password=self.nodes.token).ping()
        self.make("rsa:2048", days=20)
        self.reload()
        self.assertTrue(self.redis_answers())
        self.assertTrue(held.ping())

    def start_with_redis(self) -> dict[int, bytes]:
        """Returns both TLS ports, each with a request that needs no token."""
        self.nodes.redis_ports = list(ports.free(1))
        self.nodes.options += ("--redis-tls",)
        self.start()
        return {self.nodes.http_port(1): b"HEAD /livez HTTP/1.1\r\nHost: x\r\n\r\n",
                self.nodes.redis_ports[0]: b"PING\r\n"}

    def connect(self, port: int) -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", port), cluster.ANSWER_SECONDS)
        self.addCleanup(connection.close)
        return connection

    def test_a_burst_of_half_sent_values_delays_no_small_command(self) -> None:
        """The values exceed the memory for all clients' buffers."""
        self.nodes.options += ("--request-memory", "64MiB")
        self.start_with_redis()
        bystander, context = self.redis(), ssl.create_default_context(cafile=self.certificate)
        bystander.set("k", "kept")
        request = b"*3\r\n$5\r\nSETNX\r\n$1\r\nk\r\n$1000000\r\n%s\r\n" % bytes(1000000)
        writers = [self.enterContext(context.wrap_socket(self.connect(self.nodes.redis_ports[0]),
                                                         server_hostname="127.0.0.1")) for _ in range(32)]
        for writer in writers:
            writer.sendall(f"AUTH {self.nodes.token}\r\n".encode())
            self.assertEqual(writer.recv(5), b"+OK\r\n")
        threads = cluster.Threads()

        def write(writer: ssl.SSLSocket) -> None:
            sent = 600000
            writer.sendall(request[:sent])
            while not threads.stopping.wait(0.1):  # a silent writer would be disconnected as stalled
                sent += writer.send(request[sent:sent + 1])
            writer.sendall(request[sent:])
            self.assertEqual(writer.recv(4), b":0\r\n")

        for writer in writers:
            threads.start(write, writer)
        cluster.wait_for("most writers wait", lambda: bystander.info("memory")["request_memory_waits"] >= 24)
        self.assertEqual(bystander.get("k"), b"kept")
        self.assertLess(bystander.memory_stats()["clients.normal"], 16 << 20)
        threads.stop()
        self.assertNotIn("disconnecting", self.nodes.log(1))

    def reload(self) -> None:
        before = self.nodes.log(1).count("the settings were read again")
        self.nodes.send(1, signal.SIGHUP)
        cluster.wait_for("it has reloaded", lambda: self.nodes.log(1).count("the settings were read again") > before)

    def test_a_handshake_survives_reloads(self) -> None:
        """With RSA key exchange, the server needs its private key again after the client's second message."""
        self.make("rsa:2048")
        context = ssl.create_default_context(cafile=self.certificate)
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers("AES128-GCM-SHA256")
        for port in self.start_with_redis():
            connection, incoming, outgoing = self.connect(port), ssl.MemoryBIO(), ssl.MemoryBIO()
            client = context.wrap_bio(incoming, outgoing, server_hostname="127.0.0.1")
            while True:
                with contextlib.suppress(ssl.SSLWantReadError):
                    client.do_handshake()
                    break
                connection.sendall(outgoing.read())
                received = connection.recv(1 << 16)
                self.assertTrue(received, "the server closed the connection")
                incoming.write(received)
                self.reload()
                self.reload()

    def test_a_request_after_a_key_update_is_answered(self) -> None:
        for port, request in self.start_with_redis().items():
            with contextlib.closing(tls_client.Client(self.connect(port))) as client:
                self.assertTrue(client.ask(request))
                for update_server_key in (False, True):
                    self.assertTrue(client.ask_after_key_update(request, update_server_key))

    def test_tls_before_version_1_2_is_refused(self) -> None:
        self.make("rsa:2048")
        for port in self.start_with_redis():
            for version, status in (("-tls1", 1), ("-tls1_1", 1), ("-tls1_2", 0), ("-tls1_3", 0)):
                ran = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{port}", version, "-cipher",
                                      "ALL:@SECLEVEL=0"], input=b"", capture_output=True, check=False)
                self.assertEqual(ran.returncode, status, (port, version))

    def test_an_unfinished_redis_handshake_times_out(self) -> None:
        self.start_with_redis()
        established = self.redis().client()
        identifier = established.client_id()
        silent, partial = (self.connect(self.nodes.redis_ports[0]) for _ in range(2))
        partial.sendall(b"\x16\x03\x01")
        self.assertEqual((silent.recv(1), partial.recv(1)), (b"", b""))
        self.assertEqual(established.client_id(), identifier)

    def test_the_log_says_when_it_ends_soon(self) -> None:
        self.make("ec", "-pkeyopt", "ec_paramgen_curve:P-256", days=20)
        self.start()
        cluster.wait_for("it says so", lambda: "certificate expires in " in self.nodes.log(1))

    def test_a_metric_reports_the_expiry_time(self) -> None:
        self.start()
        request = urllib.request.Request(self.address() + "/metrics",
                                         headers={"Authorization": f"Bearer {self.nodes.token}"})
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=self.certificate)) as answer:
            self.assertRegex(answer.read().decode(), r"(?m)^brusio_certificate_end_seconds [1-9]")

    def test_files_that_cannot_be_used_are_named(self) -> None:
        for spoil, said in ((self.key, "key.pem contains no PEM"), (self.certificate, "no PEM certificate")):
            self.make("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
            with open(spoil, "w", encoding="utf-8") as stream:
                stream.write("")
            self.nodes.spawn(1)
            self.assertEqual(self.nodes.processes[1].wait(daemons.ENDS_SECONDS), 1)
            self.assertIn(said, self.nodes.log(1))


if __name__ == "__main__":
    unittest.main()
