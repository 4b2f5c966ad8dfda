"""Measures how brusio scales with the number of nodes, the value size, the request rate and the number of keys."""

import json
import os
import statistics
import subprocess

import servers

Result = dict[str, float]

NODES = (1, 2, 3, 5, 8)
VALUE_BYTES = (10, 100, 1000, 10000, 100000, 1 << 20)
SHARES = (0.2, 0.5, 0.8)  # fractions of the maximum throughput
SET = servers.Side("brusio, interval", "redis-set", True)
GET = servers.Side("brusio, interval", "redis-get", True)


class Scale:
    def __init__(self, bench: servers.Bench, rounds: int, seconds: float):
        self.bench = bench
        self.rounds = rounds
        self.seconds = seconds
        self.results: list[dict[str, object]] = []

    def measure(self, what: str, group: servers.Servers, side: servers.Side, value_bytes: int = 100,
                per_second: float = 0) -> Result:
        self.bench.settle()
        trial = self.bench.drive(group, side, max(100, 200000 // value_bytes), value_bytes)
        count = max(200, int((per_second or trial["per_second"]) * self.seconds))
        rounds = [self.bench.drive(group, side, count, value_bytes, per_second) for _ in range(self.rounds)]
        result = {key: statistics.median(each[key] for each in rounds) for key in rounds[0]}
        self.results.append({"bench": what, "nodes": len(group.pids), "load": side.load, "value_bytes": value_bytes,
                             "asked_per_second": per_second, **result})
        return result

    def by_nodes(self) -> list[str]:
        lines = ["| Nodes | CPU per write | CPU per read |", "| ---: | ---: | ---: |"]
        for nodes in NODES:
            group = self.bench.start_brusio("interval", nodes)
            write, read = self.measure("nodes", group, SET), self.measure("nodes", group, GET)
            lines.append(f"| {nodes} | {write['cpu_us']:.0f} µs | {read['cpu_us']:.1f} µs |")
            self.bench.stop_brusio(group.directory)
        return lines

    def by_size(self) -> list[str]:
        group = self.bench.servers(SET.servers)
        lines = ["| Value size (bytes) | CPU per write | Writes/s | p99 |",
                 "| ---: | ---: | ---: | ---: |"]
        for value_bytes in VALUE_BYTES:
            result = self.measure("sizes", group, SET, value_bytes)
            lines.append(f"| {value_bytes:,} | {result['cpu_us']:,.0f} µs | {result['per_second']:,.0f} "
                         f"| {result['p99_us'] / 1000:.1f} ms |")
        return lines

    def at_a_rate(self) -> list[str]:
        group = self.bench.servers(SET.servers)
        most = self.measure("rate", group, SET)["per_second"]
        lines = ["| Writes/s | p50 | p99 | p99.9 |", "| ---: | ---: | ---: | ---: |"]
        for share in SHARES:
            rate = round(most * share, -2)
            result = self.measure("rate", group, SET, per_second=rate)
            lines.append(f"| {rate:,.0f} ({share:.0%} of the maximum) | {result['p50_us'] / 1000:.2f} ms "
                         f"| {result['p99_us'] / 1000:.2f} ms | {result['p999_us'] / 1000:.2f} ms |")
        return lines

    def by_records(self, directory: str, records: list[int]) -> list[str]:
        """bench_growth generates its own load, and its nodes may use all CPUs."""
        program = os.path.join(self.bench.build, "bench", "bench_growth")
        output = subprocess.run([program, directory, *map(str, records)], check=True, stdout=subprocess.PIPE).stdout
        results = [json.loads(line) for line in output.splitlines()]
        self.results += results
        found = {(each["durability"], each["records"]): each for each in results}
        lines = ["| Keys | Writes/s, `interval` | CPU per write | Writes/s, `commit` | CPU per write |",
                 "| ---: | ---: | ---: | ---: | ---: |"]
        for count in sorted(records):
            of_count = [found[durability, count] for durability in ("interval", "commit")]
            cells = [f"{each['per_second']:,.0f} | {each['cpu_us_per_put']:.0f} µs" for each in of_count]
            lines.append(f"| {count:,} | {' | '.join(cells)} |")
        return lines
