"""Formats the results of the survey."""

import statistics

import servers
from survey.rounds import Result

WORST_SHOWN = 5
HEADING = "   ratio   Brusio µs   other µs     size  case"


def line(result: Result) -> str:
    name = f"{result.size:8}  {result.group}: {result.case.name}"
    if result.failure:
        return f"{'FAILED':>31} {name}: {result.failure}"
    ratio, reference = (f"{result.ratio:.2f}", f"{result.reference_us:.1f}") if result.ratio else ("", "")
    stalls = f" (stall {' and '.join(f'{stall:.0f}' for stall in result.stalls_ms)} ms)" if result.stalls_ms else ""
    remark = f" ({result.remark})" if result.remark else ""
    return f"{ratio:>8} {result.brusio_us:11.1f} {reference:>10} {name}{stalls}{remark}"


def mean_row(name: str, results: list[Result]) -> list[str]:
    ratios = [result.ratio for result in results if result.ratio]
    if not ratios:
        return []
    return [f"| {name} | {len(ratios)} | **{statistics.geometric_mean(ratios):.2f}** | "
            f"{sum(ratio > 5 for ratio in ratios)} | {sum(ratio > 10 for ratio in ratios)} |"]


def means(results: list[Result]) -> list[str]:
    commands = [result for result in results if result.case.is_redis]
    return [f"| Cases | Number | CPU time relative to {servers.redis_name()} | Above 5 | Above 10 |",
            "| --- | ---: | ---: | ---: | ---: |",
            *mean_row("All Redis commands", commands),
            *mean_row("Frequent Redis commands", [result for result in commands if result.case.frequent]),
            *mean_row("HTTP requests", [result for result in results if result.case.request.startswith("http ")]),
            *mean_row("Backups, restores and other jobs",
                      [result for result in results if result.case.request.startswith("brusio ")])]


def worst_frequent(results: list[Result]) -> list[str]:
    frequent = [result for result in results if result.case.frequent and result.ratio]
    frequent.sort(key=lambda result: -(result.ratio or 0))
    return [f"| Worst frequent commands | Size | CPU (µs) | {servers.redis_name()} (µs) | Ratio |",
            "| --- | ---: | ---: | ---: | ---: |",
            *(f"| `{result.case.name}` | {result.size:,} | {result.brusio_us:.1f} | {result.reference_us:.1f} | "
              f"{result.ratio:.1f} |" for result in frequent[:WORST_SHOWN])]


def summary(results: list[Result]) -> list[str]:
    return [*means(results), "", *worst_frequent(results)]
