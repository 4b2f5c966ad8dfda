"""Sidekiq, Celery and BullMQ resume after their node fails, through Sentinel and through HAProxy.

BRUSIO_FAILURES selects the failures, separated by spaces: cut (the default), kill and power.
BRUSIO_KILLS and BRUSIO_CUTS set the numbers of failures in the test of redelivery.
"""

import contextlib
import importlib.util
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import namespaces
import slow_disks

PORT = 6379
START_SECONDS = 120
# The outage is below 5 s on a quiet machine. Tests share a loaded one.
OUTAGE_SECONDS_MAX = 15
# Celery drops a task that it could not store, and a reply that it had not read when it closed its connection.
CELERY_LOSSES_PER_FAILURE_MAX = 2
SPIN = "local stop = os.clock() + ARGV[1] while os.clock() < stop do end return redis.call('incr', 'runs')"
APPLICATIONS = os.path.join(cluster.ROOT, "tests", "clients", "failover")
HAS_ALL = (importlib.util.find_spec("celery") and shutil.which("sidekiq") and shutil.which("haproxy")
           and os.path.isdir(os.path.join(cluster.ROOT, "tools", "npm", "node_modules", "bullmq")))


def end_group(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


@unittest.skipUnless(HAS_ALL, "Celery, Sidekiq, BullMQ or HAProxy is not installed: run tools/install-deps test-long")
class Failover(cluster.ClusterTest):
    def prepare_nodes(self, cleanups, *options):
        self.added, self.arrived, self.finished, self.output = {}, set(), {}, []
        self.programs: list[tuple[str, subprocess.Popen[str]]] = []
        try:
            self.network = namespaces.Network(3)
        except namespaces.Impossible as why:
            self.skipTest(f"no network of its own for each node: {why}")
        cleanups.callback(self.network.end)
        self.nodes = daemons.Daemons(3, *options, hosts=self.network.hosts(),
                                     prefixes=self.network.prefixes(), redis_ports=[PORT] * 3,
                                     lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        cleanups.callback(self.nodes.end)

    def start_nodes(self, cleanups):
        self.prepare_nodes(cleanups, "--durability", "interval")
        self.nodes.start()

    def spawn(self, cleanups, name, *command, **environment):
        """Starts a program, and records when it finishes each job and when that job was added."""
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   env={**os.environ, **environment}, text=True, start_new_session=True)
        cleanups.callback(end_group, process)
        self.programs.append((name, process))

        def follow():
            with process.stdout:
                for line in process.stdout:
                    if line.startswith("done "):
                        self.finished.setdefault(name, []).append((time.time(), float(line.split()[1])))
                    elif line.startswith("added "):
                        self.added.setdefault(name, []).append(float(line.split()[1]))
                    elif line.startswith("arrived "):
                        self.arrived.add(float(line.split()[1]))
                    elif "INFO" not in line and "Redis#sadd" not in line:
                        self.output.append(f"{time.time():.1f} {name}: {line}")
        threading.Thread(target=follow, daemon=True).start()

    def start_proxy(self, cleanups):
        """Starts HAProxy with the manual's configuration, except that all clients begin on node 1."""
        with open(os.path.join(cluster.ROOT, "docs/redis/high-availability.md"), encoding="utf-8") as page:
            text = re.search(r"```haproxy\n(.*?)```", page.read(), re.DOTALL).group(1)
        text = text.replace("balance leastconn", "balance first").replace("bind :", "bind 127.0.0.1:")
        for node in self.nodes.numbers():
            text = text.replace(f"node-{node}.example:{PORT} port 5000",
                                f"{self.network.host(node)}:{PORT} port {self.nodes.http_port(node)}")
        with open(self.nodes.path("haproxy.cfg"), "w", encoding="utf-8") as file:
            file.write(text)
        self.spawn(cleanups, "HAProxy", "haproxy", "-db", "-f", file.name)

    def start_applications(self, cleanups, way, addresses):
        arguments = [way, self.nodes.token, *addresses]
        self.spawn(cleanups, f"BullMQ, {way}", "node", os.path.join(APPLICATIONS, "bullmq.mjs"), *arguments)
        self.start_popping_applications(cleanups, way, addresses)

    def start_popping_applications(self, cleanups, way, addresses):
        busy = self.nodes.path("busy")
        for part in "producer", "worker":
            self.spawn(cleanups, f"Celery, {way}", sys.executable, os.path.join(APPLICATIONS, "celery_app.py"), part,
                       way, self.nodes.token, *addresses, BUSY_FILE=busy)
        self.spawn(cleanups, f"Sidekiq, {way}", "sidekiq", "--require", os.path.join(APPLICATIONS, "sidekiq_app.rb"),
                   "--queue", way, "--concurrency", "2", WAY=way, TOKEN=self.nodes.token, ADDRESSES=" ".join(addresses),
                   BUSY_FILE=busy)

    def fail_first_node(self, failure):
        if failure == "cut":
            self.network.cut([1], [2, 3])
            return
        if failure == "power":
            self.network.cut_way(1, namespaces.TEST_NUMBER)
            self.network.cut([1], [2, 3])
        self.nodes.kill_silently(1)

    def await_jobs(self, added_after, seconds):
        """Returns when each application first finished a job that was added after that time."""
        def first_times():
            return {name: done for name, jobs in list(self.finished.items())
                    for done, added in reversed(jobs) if added > added_after}
        try:
            cluster.wait_for("all applications finish jobs", lambda: len(first_times()) == 6, seconds)
        except AssertionError:
            print("".join(self.output[-200:]), first_times(), flush=True)
            raise
        return first_times()

    def measure(self, cleanups, failure):
        self.start_nodes(cleanups)
        self.start_proxy(cleanups)
        self.start_applications(cleanups, "sentinel", [f"{host}:{PORT}" for host in self.network.hosts()])
        self.start_applications(cleanups, "proxy", [f"127.0.0.1:{PORT}"])
        self.await_jobs(0, START_SECONDS)
        self.await_jobs(time.time(), START_SECONDS)
        self.fail_first_node(failure)
        failed = time.time()
        outages = {name: round(done - failed, 1) for name, done in self.await_jobs(failed, 30).items()}
        print(f"{failure}: seconds until a new job is finished: {dict(sorted(outages.items()))}", flush=True)
        self.await_jobs(time.time(), 30)
        self.assertLess(max(outages.values()), OUTAGE_SECONDS_MAX, "".join(self.output[-200:]))

    def test_haproxy_keeps_the_clients_of_a_busy_node(self):
        def is_proxied():
            with contextlib.suppress(redis.ConnectionError):
                return client.ping()

        with contextlib.ExitStack() as cleanups:
            self.start_nodes(cleanups)
            self.start_proxy(cleanups)
            client = cleanups.enter_context(redis.Redis(port=PORT, password=self.nodes.token, socket_timeout=60))
            cluster.wait_for("HAProxy forwards", is_proxied)
            for runs in 1, 2:
                self.assertEqual(client.eval(SPIN, 0, 3), runs)

    def await_progress(self):
        goals = {name: len(self.finished.get(name, ())) + 10 for name in ("Celery, sentinel", "Sidekiq, sentinel")}

        def has_progressed() -> bool:
            exited = [name for name, process in self.programs if process.poll() is not None]
            self.assertEqual(exited, [], "".join(self.output[-200:]))
            return all(len(self.finished.get(name, ())) >= goal for name, goal in goals.items())

        cluster.wait_for("the workers finish jobs", has_progressed, START_SECONDS)

    def connect(self):
        return redis.Redis(self.network.host(1), PORT, password=self.nodes.token, socket_timeout=60)

    def fail_primary(self, failure):
        with self.connect() as client:
            host, _ = client.sentinel_get_master_addr_by_name("mymaster")
        node = self.network.hosts().index(os.fsdecode(host)) + 1
        if failure == "kill":
            self.nodes.kill(node)
            self.nodes.restart(node)
        else:
            # The links fail one by one. In the other order, a reply whose note has reached a member could be lost in
            # transit, which the guarantees allow.
            self.network.cut([node], [other for other in self.nodes.numbers() if other != node])
            self.network.cut_way(node, namespaces.TEST_NUMBER)
            self.await_progress()
            self.network.heal()
            self.network.introduce(node, namespaces.TEST_NUMBER, self.network.hardware(namespaces.TEST_NUMBER))
        self.nodes.settle()

    def not_run(self, name, jobs):
        return jobs - {added for _, added in self.finished[name]}

    def count_lost(self, accepted: dict[str, set[float]]) -> dict[str, int]:
        """Returns how many jobs of each application have neither run nor are stored, and prints all outcomes."""
        with self.connect() as client:
            stored = repr([client.hvals("unacked"), client.lrange("celery-sentinel", 0, -1)])
        lost = {}
        for name, jobs in accepted.items():
            runs = [added for _, added in self.finished[name]]
            are_stored = [f"({job},)" in stored for job in self.not_run(name, jobs)]
            lost[name] = are_stored.count(False)
            print(f"{name}: {len(jobs)} jobs, {len(runs) - len(set(runs))} repeated, {are_stored.count(True)} still "
                  f"stored, {lost[name]} neither run nor stored")
        return lost

    def test_every_job_reaches_a_worker_with_redelivery(self):
        def missing():
            return {name: lost for name, jobs in accepted.items() if (lost := self.not_run(name, jobs) - self.arrived)}

        failures = ["kill"] * int(os.environ.get("BRUSIO_KILLS", 2)) + ["cut"] * int(os.environ.get("BRUSIO_CUTS", 1))
        with contextlib.ExitStack() as cleanups:
            self.prepare_nodes(cleanups)
            disks = slow_disks.SlowDisks(self.nodes, delay_ms=2)
            for node in self.nodes.numbers():
                disks.set_slow(node)
            self.nodes.start()
            with open(self.nodes.path("busy"), "wb") as busy:
                addresses = [f"{host}:{PORT}" for host in self.network.hosts()]
                self.start_popping_applications(cleanups, "sentinel", addresses)
            for failure in failures:
                self.await_progress()
                self.fail_primary(failure)
            os.remove(busy.name)
            accepted = {name: set(jobs) for name, jobs in self.added.items()}
            with contextlib.suppress(AssertionError):
                cluster.wait_for("all jobs have arrived", lambda: not missing(), START_SECONDS)
            self.await_progress()
            lost = self.count_lost(accepted)
            self.assertEqual(missing(), {}, "".join(self.output[-200:]))
            self.assertLessEqual(lost["Celery, sentinel"], CELERY_LOSSES_PER_FAILURE_MAX * len(failures))

    def test_job_queues_resume(self):
        for failure in os.environ.get("BRUSIO_FAILURES", "cut").split():
            with self.subTest(failure), contextlib.ExitStack() as cleanups:
                self.measure(cleanups, failure)


if __name__ == "__main__":
    unittest.main()
