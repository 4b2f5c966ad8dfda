"""Compares brusio with other servers under the same load.

The servers alternate in every round, so that a change in the machine's speed affects all of them equally.
"""

import dataclasses
import statistics

import servers

Result = dict[str, float]


@dataclasses.dataclass
class Case:
    name: str
    sides: list[servers.Side]


def side(name: str, load: str, reads: bool = False, depth: int = 1) -> servers.Side:
    return servers.Side(name, load, reads, depth)


INTERVAL = "brusio, interval"
COMMIT = "brusio, commit"
REDIS = servers.redis_name()
SYNCED = f"{REDIS}, synced"
ZIPF = 0


def batch(name: str, kind: str, commands: int = 1, keys: int = servers.KEYS, fsync: bool = False,
          connections: int = servers.CONNECTIONS) -> Case:
    """Returns a case from batch.c. Redis gets one WAIT per pipeline."""
    pair = (COMMIT, SYNCED) if fsync else (INTERVAL, REDIS)
    return Case(name, [servers.Side(group, f"redis-batch:{kind}:{commands}:{keys}:{waits}", commands=commands,
                                    connections=connections) for waits, group in enumerate(pair)])


CASES = [
    Case("read", [side(INTERVAL, "redis-get", True), side(REDIS, "redis-get", True)]),
    Case("read, pipeline of 16", [side(INTERVAL, "redis-get", True, 16), side(REDIS, "redis-get", True, 16)]),
    Case("replicated write", [side(INTERVAL, "redis-set"), side(REDIS, "redis-set-wait")]),
    batch("replicated write, pipeline of 16", "set", 16),
    batch("pipeline of 16, Zipf keys", "set", 16, ZIPF),
    batch("pipeline of 16, 10 keys", "set", 16, 10),
    batch("pipeline of 16, half reads", "half", 16),
    Case("replicated write, fsync", [side(COMMIT, "redis-set"), side(SYNCED, "redis-set-wait")]),
    Case("replicated write, fsync", [side(COMMIT, "redis-set"), side("etcd", "etcd-put", True)]),
    batch("fsync, pipeline of 16, Zipf keys", "set", 16, ZIPF, fsync=True),
    batch("fsync, one client", "set", fsync=True, connections=1),
    batch("fsync, one client, 100 mixed", "half", 100, fsync=True, connections=1),
    Case("95% reads, 5% writes", [side(INTERVAL, "redis-mixed"), side(REDIS, "redis-mixed")]),
    Case("linearizable read", [side(INTERVAL, "redis-get", True), side("etcd", "etcd-get", True)]),
    Case("read over HTTP", [side(INTERVAL, "http-get", True), side(servers.BARE, "http-get")]),
    batch("LPUSH and LPOP, one key", "list"),
    batch("HSET, one key", "hset"),
    batch("SADD, one key", "sadd"),
    batch("XADD, one key", "xadd"),
    batch("ZADD, one key", "zadd"),
    batch("rate-limiter script", "limit"),
    Case("BullMQ jobs", [side(INTERVAL, f"{servers.BULLMQ}0"), side(REDIS, f"{servers.BULLMQ}2")]),
    batch("write of 16 KB", "wide", keys=5000),
    batch("small writes beside 8 MB ones", "large"),
]


def run_case(bench: servers.Bench, case: Case, rounds: int, seconds: float) -> list[Result]:
    """Returns each side's medians over all rounds."""
    results: list[list[Result]] = [[] for _ in case.sides]
    counts = [0] * len(case.sides)
    for place, each in enumerate(case.sides):
        trial = bench.drive(bench.servers(each.servers), each, 2000 * each.depth * min(each.commands, 16))
        counts[place] = max(2000, int(trial["per_second"] * seconds))
    for _ in range(rounds):
        for place, each in enumerate(case.sides):
            results[place].append(bench.drive(bench.servers(each.servers), each, counts[place]))
    return [{key: statistics.median(one[key] for one in of_side) for key in of_side[0]} for of_side in results]


def ratio(results: list[Result]) -> float:
    return results[0]["per_second"] / results[1]["per_second"]


def table(rows: list[tuple[Case, list[Result]]]) -> list[str]:
    lines = ["| Workload | Server | Requests/s | CPU per request | p50 | p99 | p99.9 | Ratio |",
             "| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |"]
    for case, results in rows:
        for place, (each, result) in enumerate(zip(case.sides, results)):
            first = place == 0
            lines.append(f"| {case.name if first else ''} | {each.servers} | {result['per_second']:,.0f} "
                         f"| {result['cpu_us']:.1f} µs | {result['p50_us'] / 1000:.2f} ms "
                         f"| {result['p99_us'] / 1000:.2f} ms | {result['p999_us'] / 1000:.2f} ms "
                         f"| {f'**{ratio(results):.2f}**' if first else ''} |")
    return lines
