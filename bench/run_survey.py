#!/usr/bin/python3
"""Measures the CPU time of every command and interface on one node, beside one Redis or Valkey server.

Without words, it runs all cases of bench/survey/cases. Set REDIS_SERVER to choose the reference server.
It exits with an error if Brusio refuses a request, or if the replies of the two servers differ.
"""

import argparse
import dataclasses
import os
import typing

from survey import groups, rounds, runner, tables


def measure(build: str, inputs: runner.Inputs, words: typing.Sequence[str]) -> list[rounds.Result]:
    """Prints each result as soon as its group has ended."""
    print(f"Sizes {inputs.sizes.small} and {inputs.sizes.large}, values of {inputs.value_bytes} bytes")
    print(tables.HEADING, flush=True)
    results = []
    for result in runner.run(os.path.abspath(build), inputs, words):
        print(tables.line(result), flush=True)
        results.append(result)
    return results


def require_success(results: list[rounds.Result]) -> None:
    if failed := [result for result in results if result.failure]:
        raise SystemExit("\n".join(["These cases have failed:", *map(tables.line, failed)]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", help="the directory of brusiod and brusio")
    parser.add_argument("words", nargs="*", default=[""], help="run the cases and groups whose names contain one")
    parser.add_argument("--seed", type=int, help="draw other sizes and values")
    parser.add_argument("--sizes", type=int, nargs=2, metavar=("SMALL", "LARGE"))
    arguments = parser.parse_intermixed_args()
    inputs = runner.Inputs() if arguments.seed is None else runner.draw_inputs(arguments.seed)
    if arguments.sizes:
        inputs = dataclasses.replace(inputs, sizes=groups.Sizes(*arguments.sizes))
    results = measure(arguments.build, inputs, arguments.words)
    print("", *tables.summary(results), sep="\n")
    require_success(results)


if __name__ == "__main__":
    main()
