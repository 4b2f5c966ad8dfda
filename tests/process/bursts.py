"""Random mixes of bursts against three nodes with a memory limit.

Each node gets a cgroup of its own where that is permitted. Elsewhere it gets the options that it would derive from the
limit. In both cases its private memory is sampled. The sanitizers multiply that memory, so use an optimized build.
"""

import contextlib
import functools
import http.client
import os
import random
import re
import socket
import ssl
import subprocess
import threading
import time
import unittest
import unittest.mock

import cluster
import daemons
import ports

PROGRAM = os.path.join(os.environ.get("BRUSIO_OPTIMIZED_DIR", cluster.BUILD), "brusiod")
MIB = 1 << 20
MARK = b"end-of-the-replies\r\n"
SECONDS = 300
PATIENCE_SECONDS = 100  # a node refuses a request that has waited for memory for this long
HTTP_TIMEOUT_SECONDS = 30
SMALL_SECONDS = 10
TIMEOUTS_MAX = 4  # of one HTTP client; together they outlast PATIENCE_SECONDS
VALUE = os.urandom(MIB)
LIMIT_ERROR = rb"^-ERR .*(more than|limit of) \d+ (MiB|records)"


def pack(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def exchange(link, request):
    """Returns the start and the length of the replies."""
    link.sendall(request)
    first, last, length = b"", b"", 0
    while not last.endswith(MARK):
        piece = link.recv(256 << 10)
        if not piece:
            raise ConnectionError(f"the node closed the connection after {request[:40]!r}")
        if not first:  # sent earlier, the mark would share the fate of a request that is refused
            link.sendall(pack("ECHO", MARK[:-2]))
        first, last, length = first or piece[:200], last[-32:] + piece[-32:], length + len(piece)
    return first, length


def private_mib(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8") as stream:
        found = re.search(r"RssAnon:\s*(\d+)", stream.read())
    return int(found[1]) >> 10 if found else 0


def in_cgroup(test, name, mib):
    """Returns the start of a command that runs in a new cgroup below this process's own, or [] if there can be none."""
    with open("/proc/self/cgroup", encoding="utf-8") as stream:
        own = dict(line.strip().split(":", 2)[1:] for line in stream)
    parent, limit = ("memory" + own["memory"], "limit_in_bytes") if "memory" in own else (own.get("", ""), "max")
    group = f"/sys/fs/cgroup/{parent}/brusio-{os.getpid()}-{name}"

    def is_removed():
        with contextlib.suppress(OSError):
            os.rmdir(group)
        return not os.path.exists(group)
    try:
        os.mkdir(group)
        test.addCleanup(cluster.wait_for, "the cgroup is empty", is_removed)
        with open(f"{group}/memory.{limit}", "w", encoding="utf-8") as stream:
            stream.write(str(mib * MIB))
    except OSError:
        return []
    return ["sh", "-c", 'echo $$ >"$0"/cgroup.procs && exec "$@"', group]


class Threads(cluster.Threads):
    def join(self):
        """A burst can take minutes on a busy machine. The timeouts of the sockets end one that hangs."""
        for thread in self.threads:
            thread.join()
        super().join()


class Nodes(daemons.Daemons):
    tls = None

    def enable_tls(self):
        certificate, key = self.path("certificate.pem"), self.path("key.pem")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-keyout", key, "-out", certificate, "-subj", "/CN=test", "-addext",
                        "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        self.options += ("--https-certificate", certificate, "--https-key", key, "--redis-tls")
        self.tls = ssl.create_default_context(cafile=certificate)

    def new_client(self, node):
        client = super().new_client(node)
        if self.tls:
            client.connection = http.client.HTTPSConnection("127.0.0.1", self.http_port(node), timeout=SECONDS,
                                                            context=self.tls)
        return client

    def command(self, *words, **options):
        environment = {**os.environ, "BRUSIO_TOKEN": self.token,
                       "BRUSIO_ENDPOINT": f"{'https' if self.tls else 'http'}://127.0.0.1:{self.http_port(1)}",
                       "BRUSIO_CA_FILE": self.path("certificate.pem") if self.tls else ""}
        return cluster.run_program(cluster.BRUSIO, *words, environment=environment, seconds=SECONDS, **options)

    def connect(self, node, database=0):
        link = socket.create_connection(("127.0.0.1", self.redis_ports[node - 1]), SECONDS)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.tls:
            link = self.tls.wrap_socket(link, server_hostname="127.0.0.1")
        exchange(link, pack("AUTH", self.token) + pack("SELECT", database))
        return link


class BurstTest(unittest.TestCase):
    """Each burst would need more than the limit if a node took all of it at once."""

    def start(self, rng):
        prefixes = [in_cgroup(self, node, self.mib) for node in range(3)]
        options = ["--io-threads", "2"] if rng.random() < 0.5 else []
        if not all(prefixes):
            options += ["--memory", f"{self.mib // 4}MiB", "--request-memory", f"{self.mib * 5 // 8 - 16}MiB"]
        # The usual temporary directory can be a tmpfs, whose files would count against the nodes' memory limit.
        with unittest.mock.patch("tempfile.tempdir", "/var/tmp"):
            self.nodes = Nodes(3, *options, "--redis-outage", "error", prefixes=prefixes,
                               redis_ports=ports.free(3))
        self.addCleanup(self.nodes.end)
        self.nodes.programs = dict.fromkeys(self.nodes.numbers(), PROGRAM)
        if rng.random() < 0.5:
            self.nodes.enable_tls()
        self.nodes.start()
        with self.nodes.connect(1) as link:
            exchange(link, pack("MSET", "small", "kept", "value", VALUE * 4) + pack("SETBIT", "bits", 4_000_000_000, 1))
            for start in range(0, 8000, 1000):
                fields = range(start, start + 1000)
                exchange(link, pack("HSET", "hash", *(word for n in fields for word in (n, VALUE[:1000]))))
                exchange(link, pack("MSET", *(word for n in fields for word in (f"name:{n:0400}", 1))))
        self.nodes.succeed("keyspaces", "create", "copy")
        self.nodes.succeed("backup", self.nodes.path("first"), "--keyspace", "default")

    def at_once(self, node, mib_each, request, expected, reply_bytes=0):
        def send(link):
            begun = time.monotonic()
            with link:
                first, length = exchange(link, request)
            if first.startswith(b"-TRYAGAIN") and time.monotonic() > begun + PATIENCE_SECONDS:
                return
            self.assertRegex(first, expected)
            self.assertGreater(length, reply_bytes)
        threads = Threads()
        for link in [self.nodes.connect(node) for _ in range(min(300, self.mib // mib_each))]:
            threads.start(send, link)
        threads.join()

    def burst_writes(self, node):
        self.at_once(node, 2, pack("SET", "written", VALUE), rb"^\+OK")

    def burst_long_strings(self, node):
        self.at_once(node, 40, pack("SET", "long", VALUE * 10), rb"^\+OK")

    def burst_transactions(self, node):
        request = pack("MULTI") + pack("SET", "queued", VALUE[:20000]) * 200 + pack("EXEC")
        self.at_once(node, 8, request, rb"^\+OK", 2800)

    def burst_gets(self, node):
        self.at_once(node, 4, pack("GET", "value"), rb"^\$4194304", 4 * MIB)

    def burst_collections(self, node):
        self.at_once(node, 8, pack("HGETALL", "hash"), rb"^\*16000", 8_000_000)

    def burst_listings(self, node):
        self.at_once(node, 4, pack("KEYS", "name:*"), rb"^\*8000\r", 3_200_000)

    def burst_replies_of_writes(self, node):
        script = "redis.call('INCR', 'count') return redis.call('GET', 'value')"
        self.at_once(node, 4, pack("EVAL", script, 0), rb"^\$4194304", 4 * MIB)

    def burst_scripts(self, node):
        script = "local t = {} for i = 1, 8000 do t[i] = string.rep('x', 1000) .. i end return #t"
        self.at_once(node, 8, pack("EVAL_RO", script, 0), rb"^:8000")

    def burst_impossible(self, node):
        for request in (pack("BITOP", "NOT", "inverse", "bits"), pack("MGET", *["value"] * 60),
                        pack("EVAL", "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e5) .. i end", 0),
                        pack("SET", "huge", VALUE * 65)):
            self.at_once(node, self.mib // 2, request, LIMIT_ERROR)

    def burst_stalled_subscribers(self, node):
        with contextlib.ExitStack() as stack:
            for _ in range(self.mib // 8):
                link = stack.enter_context(self.nodes.connect(node))
                link.sendall(pack("SUBSCRIBE", "news"))
                link.recv(100)
            self.at_once(1, self.mib, pack("PUBLISH", "news", VALUE[:100_000]) * 200, rb"^:\d")

    def burst_stalled_readers(self, node):
        with contextlib.ExitStack() as stack:
            for _ in range(self.mib // 64):
                stack.enter_context(self.nodes.connect(node)).sendall(pack("HGETALL", "hash") * 10)
            self.at_once(node, self.mib // 4, pack("HGETALL", "hash"), rb"^\*16000", 8_000_000)

    def burst_http(self, node):
        timeouts = []

        def is_answered(number):
            begun = time.monotonic()
            with contextlib.closing(self.nodes.new_client(node)) as client:
                answer = client.put("posted", VALUE * 2) if number % 2 else client.get("value")
            if answer.status == 504 and time.monotonic() >= begun + HTTP_TIMEOUT_SECONDS:
                timeouts.append(number)
                self.assertLessEqual(timeouts.count(number), TIMEOUTS_MAX)
                return False
            self.assertTrue(answer.status < 300 or answer.headers["Retry-After"], (answer.status, answer.body[:200]))
            return True
        threads = Threads()
        for number in range(self.mib // 4):
            threads.start(cluster.wait_for, "a reply", functools.partial(is_answered, number), SECONDS)
        threads.join()
        print(f"{len(timeouts)} HTTP requests timed out and were retried", flush=True)

    def burst_backup(self, _node):
        ran = self.nodes.command("backup", self.nodes.path("backup"), "--keyspace", "default")
        self.assertTrue(ran.status == 0 or "overwrote more than" in repr(ran), ran)

    def burst_restore(self, _node):
        def is_restored():
            ran = self.nodes.command("restore", self.nodes.path("first"), "--keyspace", "copy", "--replace")
            # Behind a long queue, a request can exceed its HTTP timeout.
            self.assertTrue(ran.status == 0 or (ran.status == 5 and "restore again" in repr(ran)), ran)
            return ran.status == 0
        cluster.wait_for("the restore succeeds", is_restored, SECONDS)

    def sample(self, ended):
        while not ended.wait(0.01):
            self.peak = max(self.peak, *(private_mib(self.nodes.pid(node)) for node in self.nodes.numbers()))

    def probe(self, node, ended):
        with self.nodes.connect(node) as link:
            while not ended.wait(0.05):
                begun = time.monotonic()
                self.assertRegex(exchange(link, pack("GET", "small"))[0], rb"^\$4\r\nkept")
                self.slowest = max(self.slowest, time.monotonic() - begun)

    def mix(self, bursts):
        self.peak, self.slowest, begun = 0, 0, time.monotonic()
        watchers, senders, ended = Threads(), Threads(), threading.Event()
        watchers.start(self.sample, ended)
        for node in self.nodes.numbers():
            watchers.start(self.probe, node, ended)
        for name, node in bursts:
            senders.start(getattr(self, name), node)
        try:
            senders.join()
        finally:
            ended.set()
            print(f"{bursts}: {time.monotonic() - begun:.0f} s, peak {self.peak} MiB, slowest GET {self.slowest:.2f} s",
                  flush=True)
            watchers.join()
        self.assertLess(self.peak, self.mib)
        self.assertLess(self.slowest, SMALL_SECONDS)

    def run_seed(self, seed, mib, together=4, groups=None):
        """Runs every burst once, in random groups and through random nodes, or only the first groups."""
        rng, self.mib = random.Random(seed), mib
        self.start(rng)
        print(f"seed {seed}, {mib} MiB, {[word for word in self.nodes.options if word.startswith('--')]}", flush=True)
        bursts = [(name, rng.randint(1, 3)) for name in dir(self) if name.startswith("burst_")]
        rng.shuffle(bursts)
        try:
            for start in range(0, len(bursts), together)[:groups]:
                self.mix(bursts[start:start + together])
            for node in self.nodes.numbers():
                self.assertNotRegex(self.nodes.log(node), r"Node \d+ is down")
                cluster.wait_for("the memory returns to the system",
                                 lambda node=node: private_mib(self.nodes.pid(node)) < mib // 4)
        except BaseException:
            self.nodes.print_logs()
            raise
