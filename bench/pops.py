"""Compares the throughput of a job queue with and without the redelivery of pops, on three nodes."""

import argparse
import os
import statistics
import subprocess
import tempfile

import servers

PIPELINES = (1, 16)


def measure(bench: servers.Bench, group: servers.Servers, pipeline: int, commands: int) -> dict[str, float]:
    side = servers.Side("brusio", f"redis-batch:queue:{pipeline}:0:0", commands=pipeline)
    result = bench.drive(group, side, commands)
    servers.wait_until("the flush to LMDB", group.is_flushed)
    return result


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the programs")
    parser.add_argument("--commands", type=int, default=100_000, help="in each run (default: %(default)s)")
    parser.add_argument("--runs", type=int, default=5, help="of which the median counts (default: %(default)s)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = servers.Bench(options.build, directory)
        try:
            groups = [bench.start_brusio("commit"), bench.start_brusio("commit")]
            subprocess.run([os.path.join(options.build, "brusio"), "keyspaces", "change", "default", "--dir",
                            groups[0].directory, "--pops", "once"], check=True, stdout=subprocess.DEVNULL)
            print("| Pipeline | `once`, per second | `redeliver`, per second | Ratio | `once`, µs | `redeliver`, µs |")
            print("| ---: " * 6 + "|")
            for pipeline in PIPELINES:
                runs = [[measure(bench, group, pipeline, options.commands) for group in groups]
                        for _ in range(options.runs)]
                rates, costs = ([statistics.median(run[side][name] for run in runs) for side in (0, 1)]
                                for name in ("per_second", "cpu_us"))
                print(f"| {pipeline} | {rates[0]:,.0f} | {rates[1]:,.0f} | {rates[1] / rates[0]:.2f} "
                      f"| {costs[0]:.1f} | {costs[1]:.1f} |", flush=True)
        finally:
            bench.end()


if __name__ == "__main__":
    main()
