"""Current client libraries keep working while each node in turn is killed, paused and restarted.

The stalls that docs/redis/client-libraries.md reports are written to build/clients/stalls-*.txt.
"""

import collections
import re
import signal
import time
import unittest

import redis  # type: ignore[import]

import applications
import cluster
import sentinels

PAUSE_SECONDS = 2
LONG_STALL_SECONDS = 10  # the report names the workload and its last error
SINGLE_NODE = 1  # the node of the clients that have one address
# Only cluster clients know how to handle these replies.
REFUSAL = re.compile("TRYAGAIN|CLUSTERDOWN|outcome unknown", re.IGNORECASE)


def setup(mode, ports):
    return mode + "=" + ",".join(f"127.0.0.1:{port}" for port in ports)


class RoutineEvents(cluster.ClusterTest):
    def start_applications(self, commands):
        token = self.nodes.client(1).post("/v1/tokens", {"name": "app", "role": "write", "scripts": True}).json()
        self.applications = applications.Applications()
        self.addCleanup(self.applications.end)
        self.applications.start(commands, token["token"])

    def kill(self, node):
        self.nodes.kill(node)
        self.applications.await_progress(except_mode="single" if node == SINGLE_NODE else None)
        self.nodes.restart(node)

    def pause(self, node):
        self.nodes.send(node, signal.SIGSTOP)
        time.sleep(PAUSE_SECONDS)
        self.nodes.send(node, signal.SIGCONT)

    def restart(self, node):
        self.nodes.stop_node(node)
        self.nodes.restart(node)

    def measure(self, event):
        """Returns the longest stall by library and mode."""
        stalls = collections.defaultdict(float)
        for node in self.nodes.numbers():
            print(f"{event.__name__} node {node}", flush=True)
            began = time.monotonic()
            event(node)
            returned = time.monotonic()
            self.nodes.settle()
            self.applications.await_progress()
            for name in self.applications.successes:
                library, mode, _ = name.split("/")
                since = returned if (event, mode, node) == (self.kill, "single", SINGLE_NODE) else began
                seconds = self.applications.longest_stall(name, since)
                stalls[library, mode] = max(stalls[library, mode], seconds)
                if seconds > LONG_STALL_SECONDS:
                    error = dict(self.applications.errors).get(name)
                    self.notes.append(f"{name} stalled {seconds:.1f} s at {event.__name__} {node}: {error}\n")
        return stalls

    def check_results(self):
        self.assertEqual({(name, text) for name, text in self.applications.errors
                          if "lost write" in text or ("/cluster/" not in name and REFUSAL.search(text))}, set())
        with redis.Redis("127.0.0.1", self.nodes.redis_ports[0], password=self.nodes.token,
                         decode_responses=True) as client:
            for name, successes in self.applications.successes.items():
                if name.endswith("/list"):
                    acknowledged = {success.value for success in successes}
                    self.assertEqual(acknowledged - set(client.lrange(name, 0, -1)), set(), name)

    def run_events(self, title, *setups):
        self.start_applications(applications.all_commands(setups))
        self.nodes.set_lease(cluster.DEFAULT_LEASE_MS)
        self.notes = []
        columns = [self.measure(event) for event in (self.kill, self.pause, self.restart)]
        lines = [f"{library}, {mode}: {' / '.join(f'{column[library, mode]:.1f}' for column in columns)}\n"
                 for library, mode in sorted(columns[0])]
        (applications.INSTALLED / f"stalls-{title}.txt").write_text("".join(lines + self.notes))
        self.check_results()

    def test_one_primary(self):
        self.nodes = sentinels.start(self)
        self.run_events("one-primary", setup("single", [self.nodes.redis_ports[SINGLE_NODE - 1]]),
                        setup("sentinel", self.nodes.sentinel_ports), setup("cluster", self.nodes.redis_cluster_ports))

    def test_spread_primaries(self):
        self.nodes = sentinels.start(self)
        self.assertEqual(self.nodes.client(1).ask("PATCH", "/v1/keyspaces/default", b'{"primaries": "spread"}').status,
                         200)
        self.nodes.settle()
        self.run_events("spread-primaries", setup("cluster", self.nodes.redis_cluster_ports))

    def test_glide_takes_all_addresses_if_the_nodes_report_replicas(self):
        self.nodes = sentinels.start(self, "--report-replica")
        self.start_applications([applications.python("redis_workloads.py", setup("single", self.nodes.redis_ports))])
        self.check_results()


if __name__ == "__main__":
    unittest.main()
