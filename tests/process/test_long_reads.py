"""Reads that take long or wait for the disk do not hold up other clients."""

import concurrent.futures
import re

import cluster
import test_redis

# Returns the value of a key, and how often one of 100 other keys had a different one.
REREADING_SCRIPT = """
local first, changes = redis.call('get', KEYS[1]), 0
for i = 1, tonumber(ARGV[1]) do
    for _ = 1, 100000 do end
    if redis.call('get', KEYS[1] .. ':' .. i % 100) ~= first then changes = changes + 1 end
end
return {first, changes}
"""
ROUNDS = 1000
WRITES_DURING_READ_MIN = 10
FIELDS = 20000


class LongReadsTest(test_redis.RedisTest):
    def replica(self) -> int:
        primary = self.cluster.client(1).primary("key")
        return next(node for node in self.cluster.numbers() if self.cluster.described[node - 1]["node_id"] != primary)

    def test_writes_commit_while_a_script_reads_a_snapshot_at_a_replica(self) -> None:
        self.cluster.settle()
        reader, other, writer = self.new_client(self.replica()), self.new_client(self.replica()), self.new_client(1)
        keys = ["counter", *(f"counter:{number}" for number in range(100))]
        writes = 0
        writer.mset(dict.fromkeys(keys, writes))
        reader.eval_ro(REREADING_SCRIPT, 1, "counter", 1)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            read = pool.submit(reader.eval_ro, REREADING_SCRIPT, 1, "counter", ROUNDS)
            while not read.done():
                writes += 1
                writer.mset(dict.fromkeys(keys, writes))
                self.assertEqual(other.eval_ro("return 1", 0), 1)
        first, changes = read.result()
        self.assertEqual(changes, 0)
        self.assertGreaterEqual(writes - int(first), WRITES_DURING_READ_MIN)

    def fetches(self, node: int) -> int:
        text = self.cluster.client(node).ask("GET", "/metrics").body.decode()
        return int(re.findall(r"^brusio_store_fetches_total (\d+)", text, re.M)[0])

    def test_worker_threads_read_what_is_not_in_the_page_cache(self) -> None:
        node = self.replica()
        fields = {b"field-%d" % number: b"%0200d" % number for number in range(FIELDS)}
        self.new_client(1).hset("hash", mapping=fields)
        cluster.wait_for("the flush to LMDB", lambda: re.search(
            rb"^brusio_store_backlog_bytes 0$", self.cluster.client(node).ask("GET", "/metrics").body, re.M))
        self.cluster.kill(node)
        cluster.evict_stores(self.cluster.directory)
        self.cluster.restart(node)
        self.cluster.settle()
        faults = self.major_faults(node)
        self.assertEqual(self.new_client(node).hgetall("hash"), fields)
        if self.major_faults(node) - faults > FIELDS // 100:  # a RAM disk evicts nothing
            self.assertGreater(self.fetches(node), 0)

    def major_faults(self, node: int) -> int:
        with open(f"/proc/{self.cluster.described[node - 1]['pid']}/stat", encoding="utf-8") as stream:
            return int(stream.read().rpartition(")")[2].split()[9])
