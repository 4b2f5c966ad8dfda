"""Runs the groups of cases, each on a new Brusio node beside a new reference server."""

import contextlib
import dataclasses
import os
import random
import resource
import tempfile
import typing

import servers
import single_server
from survey import groups, meters, rounds
from survey.session import Session

# The cases up to this size share one pair of servers, and the larger ones another.
SMALL_SIZE_MAX = 1000
# A group that writes less than this is not charged for the idle time of Brusio's other threads.
WRITTEN_BYTES_MIN = 1 << 20


@dataclasses.dataclass(frozen=True)
class Inputs:
    seed: int = 0
    sizes: groups.Sizes = groups.Sizes(10, 100_000)
    value_bytes: int = 20


def draw_inputs(seed: int) -> Inputs:
    rng = random.Random(seed)
    return Inputs(seed, groups.Sizes(rng.randint(10, 60), rng.randint(40_000, 140_000)), rng.randint(8, 120))


@contextlib.contextmanager
def open_session(build: str, group: groups.Group, inputs: Inputs) -> typing.Iterator[Session]:
    with tempfile.TemporaryDirectory(prefix="brusio-survey-") as directory:
        bench = servers.Bench(build, directory)
        try:
            running = [
                single_server.start_brusio(bench, "brusio", [os.path.join(build, "brusiod")], "--init",
                                           "--lease-ms", "20s"),
                single_server.start_other(bench, "reference", [bench.redis_server()], "--save", "",
                                          "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0",
                                          "--enable-debug-command", "local")]
            yield Session(build, directory, group, running, random.Random(f"{inputs.seed} {group.name}"),
                          inputs.value_bytes)
        finally:
            bench.end()


def measure_plan(session: Session, size: int, plan: list[tuple[groups.Case, int]]) -> list[rounds.Result]:
    """Divides the time of Brusio's other threads among the cases by the bytes that they have written to the WAL."""
    meter = meters.Meter(session.running[0])
    session.set_up(size, plan)
    meter.wait_for_flush()
    session.warm_up()
    start_us, start_bytes = meter.deferred_us(), meter.written_bytes()
    results = [rounds.measure(session, case, its_size) for case, its_size in plan]
    meter.wait_for_flush()
    us_per_byte = (meter.deferred_us() - start_us) / max(meter.written_bytes() - start_bytes, WRITTEN_BYTES_MIN)
    for result in results:
        result.brusio_us += result.written_bytes * us_per_byte
    return results


def run(build: str, inputs: Inputs, words: typing.Sequence[str] = ("",)) -> typing.Iterator[rounds.Result]:
    """Measures the cases whose name, or whose group's name, contains one of the words."""
    _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))
    for group in groups.read_groups():
        chosen = [(case, size) for case in group.cases for size in case.concrete_sizes(inputs.sizes)
                  if any(word in group.name or word in case.name for word in words)]
        for is_small, group_size in (True, inputs.sizes.small), (False, inputs.sizes.large):
            plan = [(case, size) for case, size in chosen
                    if is_small == (size <= SMALL_SIZE_MAX and size != inputs.sizes.large)]
            if plan:
                with open_session(build, group, inputs) as session:
                    yield from measure_plan(session, group_size, plan)
