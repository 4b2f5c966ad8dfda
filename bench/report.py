#!/usr/bin/python3
"""Runs the benchmarks of docs/reference/performance.md, and prints the results as Markdown tables.

usage: bench/report.py [--only compare drain bytes nodes shards sizes rate growth zones pauses survey]
                       [--rounds 5] [--seconds 3] [--cases WORD ...]
                       [--records 1000 10000 ...] [--growth DIRECTORY] [--out DIRECTORY] [--into PAGE ...]
                       [--bench build/release]

--out (default build/report) receives tables.md, results.jsonl and the comparison chart ratios.svg. --into replaces
the marked tables in those pages, and the chart next to the comparison. If a part fails, the parts before it are
still written.
--growth keeps the filled stores for later runs. --cases limits the comparison to the workloads whose names contain
one of the words.

Redis and etcd come from the Debian packages redis-tools and etcd-server. Set REDIS_SERVER or ETCD to use other
binaries, such as Valkey.
"""

import argparse
import contextlib
import json
import os
import platform
import re
import shutil
import sys
import tempfile
import typing

import chart
import compare
import pauses
import run_survey
import scale
import servers
import shard_scaling
import zones
from survey import runner, tables

PARTS = ("compare", "drain", "bytes", "nodes", "shards", "sizes", "rate", "growth", "zones", "pauses", "survey")
RECORDS = (1000, 10000, 100000, 1000000)
BULLMQ_PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../tools/npm/node_modules/bullmq")


def machine() -> str:
    with open("/proc/cpuinfo", encoding="utf-8") as stream:
        model = re.search(r"^model name\s*: (.*)$", stream.read(), re.MULTILINE)
    return (f"{len(servers.PROCESSORS)} CPUs ({model.group(1) if model else platform.machine()}), "
            f"Linux {platform.release().partition('-')[0]}")


def chosen_cases(arguments: argparse.Namespace) -> list[compare.Case]:
    return [case for case in compare.CASES
            if "compare" in arguments.only and any(word in case.name for word in arguments.cases)]


def missing_programs(arguments: argparse.Namespace) -> list[str]:
    sides = [side for case in chosen_cases(arguments) for side in case.sides]
    runs_bullmq = "drain" in arguments.only or any(side.load.startswith(servers.BULLMQ) for side in sides)
    runs_zones = "zones" in arguments.only
    runs_redis = bool(sides) or runs_bullmq or runs_zones or "bytes" in arguments.only or "survey" in arguments.only
    wanted = {servers.redis_program(): runs_redis,
              os.environ.get("ETCD", "etcd"): (runs_zones or "pauses" in arguments.only
                                               or any(side.servers == "etcd" for side in sides)),
              "node": runs_bullmq}
    missing = [name for name, is_wanted in wanted.items() if is_wanted and shutil.which(name) is None]
    return missing + (["BullMQ"] if runs_bullmq and not os.path.isdir(BULLMQ_PACKAGE) else [])


@contextlib.contextmanager
def open_bench(arguments: argparse.Namespace, counts_copies: bool = False) -> typing.Iterator[servers.Bench]:
    with tempfile.TemporaryDirectory(prefix="brusio-bench-") as directory:
        bench = servers.Bench(os.path.abspath(arguments.bench), directory, counts_copies)
        try:
            yield bench
        finally:
            bench.end()


class Report:
    def __init__(self, arguments: argparse.Namespace):
        self.arguments = arguments
        self.tables = {"machine": [machine()]}
        self.results: list[dict[str, object]] = []
        self.image = ""

    def add(self, name: str, lines: list[str]) -> None:
        self.tables[name] = lines
        print("\n".join(["", *lines]), flush=True)

    def compare(self, bench: servers.Bench) -> None:
        rows = []
        for case in chosen_cases(self.arguments):
            results = compare.run_case(bench, case, self.arguments.rounds, self.arguments.seconds)
            rows.append((case, results))
            print(f"{case.name}: {compare.ratio(results):.2f}", file=sys.stderr, flush=True)
            self.results += [{"bench": "compare", "case": case.name, "servers": side.servers, "depth": side.depth,
                              **result} for side, result in zip(case.sides, results)]
        self.add("compare", compare.table(rows))
        names = [f"{case.name} / {case.sides[1].servers.partition(',')[0]}" for case, _ in rows]
        self.image = chart.ratios("Throughput of Brusio relative to other servers", [
            (name, compare.ratio(results)) for name, (_, results) in zip(names, rows)])

    def scale(self, bench: servers.Bench, growth: str) -> None:
        scaling = scale.Scale(bench, self.arguments.rounds, self.arguments.seconds)
        # by_size is last, because it leaves gigabytes of large values in the cluster that at_a_rate also uses.
        measures = {"nodes": scaling.by_nodes, "rate": scaling.at_a_rate, "sizes": scaling.by_size}
        for name, measure in measures.items():
            if name in self.arguments.only:
                self.add(name, measure())
        if "growth" in self.arguments.only:
            self.add("growth", scaling.by_records(growth, self.arguments.records))
        self.results += scaling.results

    def write(self) -> None:
        out = self.arguments.out
        os.makedirs(out, exist_ok=True)
        with open(os.path.join(out, "tables.md"), "w", encoding="utf-8") as stream:
            stream.write("\n\n".join("\n".join(lines) for lines in self.tables.values()) + "\n")
        with open(os.path.join(out, "results.jsonl"), "w", encoding="utf-8") as stream:
            stream.writelines(json.dumps(result) + "\n" for result in self.results)
        if self.image:
            with open(os.path.join(out, "ratios.svg"), "w", encoding="utf-8") as stream:
                stream.write(self.image)

    def write_into(self, page: str) -> None:
        with open(page, encoding="utf-8") as stream:
            text = stream.read()
        for name, lines in self.tables.items():
            before, mark, rest = text.partition(f"<!-- {name} -->\n")
            if mark:
                text = before + mark + "\n".join(lines) + "\n" + rest[rest.index("<!-- end -->"):]
        with open(page, "w", encoding="utf-8") as stream:
            stream.write(text)
        if self.image and "<!-- compare -->" in text:
            shutil.copy(os.path.join(self.arguments.out, "ratios.svg"), os.path.splitext(page)[0] + ".svg")


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--cases", nargs="+", default=[""])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--records", type=int, nargs="+", default=list(RECORDS))
    parser.add_argument("--growth")
    parser.add_argument("--out", default="build/report")
    parser.add_argument("--into", nargs="+", default=[])
    parser.add_argument("--bench", default="build/release")
    return parser.parse_args()


def measure(arguments: argparse.Namespace, report: Report) -> None:
    with open_bench(arguments) as bench:
        if "compare" in arguments.only:
            report.compare(bench)
        report.scale(bench, os.path.abspath(arguments.growth or os.path.join(bench.directory, "growth")))
    if "drain" in arguments.only:
        with open_bench(arguments) as bench:
            report.add("drain", compare.drain_table(bench))
    if "bytes" in arguments.only:
        with open_bench(arguments, counts_copies=True) as bench:
            report.add("bytes", compare.bytes_table(bench))
    if "shards" in arguments.only:
        with open_bench(arguments) as bench:
            report.add("shards", shard_scaling.table(bench, arguments.rounds * arguments.seconds))
    if "zones" in arguments.only:
        report.add("zones", zones.table(os.path.abspath(arguments.bench)))
    if "pauses" in arguments.only:
        report.add("pauses", pauses.table(os.path.abspath(arguments.bench), arguments.rounds))
    if "survey" in arguments.only:
        results = run_survey.measure(arguments.bench, runner.Inputs(), [""])
        report.add("survey", tables.summary(results))
        run_survey.require_success(results)


def main() -> None:
    arguments = read_arguments()
    if missing := missing_programs(arguments):
        raise SystemExit(f"cannot find {' and '.join(missing)}: run `tools/install-deps bench`, or skip "
                         "the comparison with --only nodes sizes rate growth")
    report = Report(arguments)
    try:
        measure(arguments, report)
    finally:
        report.write()
        for page in arguments.into:
            report.write_into(page)


if __name__ == "__main__":
    main()
