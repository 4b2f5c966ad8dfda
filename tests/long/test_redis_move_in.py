"""Moves a Redis with running BullMQ workers to Brusio and back, with the commands of docs/redis/migration.md.

Brusio's primary is killed twice during the copy.

BRUSIO_MOVE_IN_KEYS sets the number of further keys. The test prints how long the application was stopped.
"""

import os
import pathlib
import subprocess
import tempfile
import time
import unittest

import redis  # type: ignore[import]

import cluster
import ports
import redis_servers
import task_pages

KEYS = int(os.environ.get("BRUSIO_MOVE_IN_KEYS", "10000"))
COPY_SECONDS = 1800
FILL_KEYS = 1000
FILL = """for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
    local text = redis.sha1hex(i)
    if i % 2 == 0 then redis.call('set', 'filler:' .. i, text:rep(5), 'ex', 86400)
    else redis.call('hset', 'filler:' .. i, 'a', text, 'b', text, 'c', text, 'd', text, 'e', text) end
end"""
HAS_BULLMQ = os.path.isdir(os.path.join(cluster.ROOT, "tools", "npm", "node_modules", "bullmq"))


class Application:
    def __init__(self, test: unittest.TestCase, log: pathlib.Path, *words: str) -> None:
        self.log = log
        script = os.path.join(cluster.ROOT, "tests", "clients", "bullmq_steady.mjs")
        with log.open("wb") as output:
            self.process = test.enterContext(
                subprocess.Popen(["node", script, *words], stdin=subprocess.PIPE, stdout=output, bufsize=0))
        test.addCleanup(self.process.kill)

    def jobs(self, event: str) -> list[int]:
        return [int(line.split()[1]) for line in self.log.read_text().split("\n")[:-1] if line.startswith(event)]

    def start(self) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(b"start\n")
        cluster.wait_for("the application runs a job", lambda: self.jobs("ran"))

    def stop(self) -> None:
        self.process.communicate(timeout=cluster.COMMAND_SECONDS)
        assert self.process.returncode == 0


def kill_primary(nodes: cluster.Cluster) -> None:
    def primary_at(node: int) -> int | None:
        return nodes.client(node).ask("GET", "/nodes_for_key/any").json().get("primary")

    primary = cluster.wait_for("there is a primary", lambda: primary_at(1))
    nodes.kill(primary)
    cluster.wait_for("another node takes over", lambda: primary_at(primary % 3 + 1) not in (None, primary))
    nodes.restart(primary)


@unittest.skipUnless(HAS_BULLMQ, "BullMQ is not installed: run tools/install-deps test-long")
class MoveIn(cluster.ClusterTest):
    def test_every_job_runs_once(self) -> None:
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-move-in-")))
        source_port = redis_servers.start(self, str(scratch)).port
        source = self.enterContext(redis.Redis(port=source_port))
        for first in range(0, KEYS, FILL_KEYS):
            source.eval(FILL, 0, first, min(first + FILL_KEYS, KEYS) - 1)
        nodes = self.new_cluster(3, "--redis-port", ports.redis_block())
        old_url = f"redis://127.0.0.1:{source_port}"
        new_url = f"redis://:{nodes.token}@127.0.0.1:{nodes.described[0]['redis_port']}"
        old, new = Application(self, scratch / "old", old_url), Application(self, scratch / "new", new_url)
        back = Application(self, scratch / "back", old_url, "drain")
        page = task_pages.Page(self, "docs/redis/migration.md", nodes, old_url)
        old.start()

        page.start("Rehearsing").succeed(COPY_SECONDS)
        nodes.succeed("put", "rehearsal", "1")
        follower = page.start("Following")
        cluster.wait_for("the copy begins", lambda: nodes.client(1).get("rehearsal").status == 404, COPY_SECONDS)
        kill_primary(nodes)
        follower.await_output("following", COPY_SECONDS)
        nodes.settle()
        source.client_kill_filter(_type="slave")
        kill_primary(nodes)
        nodes.settle()
        offset = source.info()["master_repl_offset"]
        cluster.wait_for("the copy catches up", lambda: source.info().get("slave0", {}).get("offset", 0) >= offset)

        stopped = time.monotonic()
        old.stop()
        follower.finish_following()
        finished = time.monotonic()
        page.start("Switching").succeed(COPY_SECONDS)
        comparison = time.monotonic() - finished
        new.start()
        print(f"With {KEYS} keys, the application was stopped for {time.monotonic() - stopped - comparison:.2f} s, "
              f"and for {comparison:.2f} s more during the comparison.", flush=True)
        cluster.wait_for("Brusio runs the delayed jobs of Redis",
                         lambda: set(old.jobs("added")) <= {*old.jobs("ran"), *new.jobs("ran")})
        new.stop()

        page.start("Moving back to Redis").succeed(COPY_SECONDS)
        back.start()
        back.stop()

        added, ran = (sorted(old.jobs(event) + new.jobs(event) + back.jobs(event)) for event in ("added", "ran"))
        self.assertEqual(added, list(range(1, len(added) + 1)))
        self.assertEqual(ran, added)
        self.assertEqual(source.zcard("bull:orders:completed"), len(added))
        others = {key for key in source.keys() if not key.startswith(b"bull:")}
        self.assertEqual(others, {b"filler:%d" % number for number in range(KEYS)})


if __name__ == "__main__":
    unittest.main()
