"""Compiles a build directory while tools/run-tests already runs the programs that are linked."""

import os
import re
import subprocess
from collections.abc import Callable, Iterator

# These come first, because the process tests mostly wait and can run beside the compiler.
PROGRAMS = ("brusiod", "brusio", "brusio-sim")
# Ninja prints this line when a step has finished. With Make, the unit tests start after the whole build.
STEP = re.compile(r"\[(\d+)/(\d+)\] (?:Linking C executable (tests/.*))?")
STEPS_PER_REPORT = 100


class BuildError(Exception):
    pass


def build(directory: str, jobs: int, report: Callable[[str], None]) -> Iterator[str]:
    """Yields the real path of each of PROGRAMS when all are up to date, and of each test program when it is linked."""
    yield from build_targets(directory, jobs, report, "the programs", PROGRAMS)
    for program in PROGRAMS:
        yield os.path.realpath(os.path.join(directory, program))
    yield from build_targets(directory, jobs, report, "the unit tests", ("all",))


def build_targets(directory: str, jobs: int, report: Callable[[str], None], title: str,
                  targets: tuple[str, ...]) -> Iterator[str]:
    command = ["cmake", "--build", directory, "--parallel", str(jobs), "--target", *targets]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                          env={**os.environ, "NINJA_STATUS": "[%f/%t] "}) as process:
        assert process.stdout
        for line in process.stdout:
            if step := STEP.match(line):
                if int(step[1]) % STEPS_PER_REPORT == 1:
                    report(f"compiling {title}: step {step[1]} of {step[2]}")
                if step[3]:
                    yield os.path.realpath(os.path.join(directory, step[3]))
            elif not line.startswith("ninja: no work"):
                report(line.rstrip())
    if process.returncode != 0:
        raise BuildError(f"cannot compile {title} in {directory}; the errors are above")
