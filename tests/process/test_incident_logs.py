"""What the log and the metrics say after a crash, a flush, or a start with too few descriptors."""

import os
import pathlib
import re
import signal
import time
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports


class IncidentLogs(unittest.TestCase):
    def start(self, *prefix: str) -> None:
        self.nodes = daemons.Daemons(1, redis_ports=ports.free(1), prefixes=[[*prefix]])
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def connect(self, token: str = "", database: int = 0) -> redis.Redis:
        client = redis.Redis(port=self.nodes.redis_ports[0], password=token or self.nodes.token, db=database,
                             socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def start_time(self) -> float:
        text = self.nodes.client(1).ask("GET", "/metrics").body.decode()
        return float(re.findall(r"(?m)^process_start_time_seconds (\S+)", text)[0])

    def test_a_crash_is_reported_without_user_data(self) -> None:
        self.start("prlimit", "--core=0", "env", f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:handle_segv=0")
        self.nodes.set_lease(1000)  # a restart waits for one lease
        release = cluster.run_program(cluster.BRUSIOD, "--version").output.split()[1]
        for number in signal.SIGSEGV, signal.SIGABRT:
            started, before = self.start_time(), len(self.nodes.log(1))
            self.assertAlmostEqual(started, time.time(), delta=cluster.DEADLINE_SECONDS)
            self.connect().eval("return redis.call('set', 'private-key', 'private-value')", 0)
            self.assertEqual(self.start_time(), started)
            self.nodes.send(1, number)
            self.assertEqual(self.nodes.processes[1].wait(daemons.ENDS_SECONDS), -number)
            report = self.nodes.log(1)[before:]
            self.assertIn(f"brusiod {release} has crashed with signal {number.value} ({number.name})", report)
            self.assertRegex(report, r"(?s) was eval\n.*stack frame \d+: [^\n]*brusiod 0x")
            self.assertNotIn("private-", report)
            self.nodes.restart(1)
            self.assertGreater(self.start_time(), started)

    def test_no_thread_blocks_the_signals_of_a_crash(self) -> None:
        def blocks_faults(task: pathlib.Path) -> bool:
            mask = int(re.findall(r"SigBlk:\s*(\w+)", (task / "status").read_text())[0], 16)
            return any(mask >> number - 1 & 1
                       for number in (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE))
        self.start()
        tasks = pathlib.Path(f"/proc/{self.nodes.pid(1)}/task")
        # A thread that is starting blocks all signals for a moment.
        cluster.wait_for("every thread can report a fault", lambda: not any(map(blocks_faults, tasks.iterdir())))

    def test_flushes_and_administrative_commands_name_their_sender(self) -> None:
        self.start()
        created = self.nodes.client(1).post("/v1/tokens", {"name": "shop", "role": "admin"}).json()
        client = self.connect(created["token"], database=2)
        client.set("key", "value")
        client.flushall()
        client.pipeline().flushdb().execute()
        client.config_set("slowlog-max-len", 5)
        client.script_flush()
        self.assertEqual(re.findall(r'client 127\.0\.0\.1:\d+ with the token "shop" sent (\S+) in database 2',
                                    self.nodes.log(1)), ["flushall", "flushdb", "config|set", "script|flush"])

    def test_a_token_can_be_denied_flushes(self) -> None:
        self.start()
        created = cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(1)}",
                                      "--token", self.nodes.token, "--json", "tokens", "create", "shop", "--role",
                                      "write", "--scripts", "--no-flush").json()
        self.assertTrue(created["no_flush"])
        client = self.connect(created["token"])
        client.set("key", "value")
        for flush in (client.flushall, client.flushdb, client.pipeline().flushdb().execute,
                      lambda: client.eval("return redis.call('flushdb')", 0)):
            self.assertRaisesRegex(redis.ResponseError, "--no-flush", flush)
        self.assertEqual(client.delete("key"), 1)
        self.assertIn("may not flush", self.nodes.log(1))

    def test_a_low_descriptor_limit_is_reported(self) -> None:
        self.start("prlimit", "--nofile=1024")
        self.assertIn("allows only 32 Redis clients", self.nodes.log(1))


if __name__ == "__main__":
    unittest.main()
