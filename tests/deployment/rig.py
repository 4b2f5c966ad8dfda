"""What the parts of `make test-deployment` share. They run only inside the script `sandbox`."""

import os
import pathlib
import re
import shlex
import sys
import textwrap
import unittest

import cluster
import doc_pages

CANNOT_RUN = 77
STEP_SECONDS = 900
STATE = pathlib.Path("/state")

if "SANDBOX_SCRATCH" not in os.environ:
    sys.exit("run these tests with tools/test-deployment, because they reconfigure the system that they run on")


def attempt(script: str, *prefix: str) -> cluster.Command:
    return cluster.run_program(*prefix, "bash", "-eo", "pipefail", "-c", script, seconds=STEP_SECONDS)


def run(script: str, *prefix: str) -> str:
    ran = attempt(script, *prefix)
    if ran.status != 0:
        raise AssertionError(f"{script}\nexits with {ran.status}:\n{ran.output[-3000:]}{ran.errors[-3000:]}")
    return str(ran.output.strip())


def await_success(script: str, *prefix: str, seconds: int = 120) -> None:
    cluster.wait_for(script, lambda: attempt(f"({script}) || {{ sleep 0.5; false; }}", *prefix).status == 0, seconds)


def await_platform(name: str, script: str, log: pathlib.Path) -> None:
    """A platform that does not start says nothing about Brusio, so the whole part counts as not tested."""
    try:
        await_success(script, seconds=240)
    except AssertionError:
        print(f"\nThis host cannot run {name}:", *log.read_text().splitlines()[-5:], sep="\n", flush=True)
        os._exit(CANNOT_RUN)


def start_daemon(name: str, script: str) -> pathlib.Path:
    """The daemon ends with the sandbox. Returns its log."""
    log = STATE / f"{name}.log"
    run(f"setsid --fork bash -c {shlex.quote(script)} </dev/null &>>{log}")
    return log


def blocks(page: str, heading: str, language: str = "sh") -> list[str]:
    """Returns the code blocks of a section of docs/operating, including those in lists."""
    section = re.split(r"^#+ ", doc_pages.read(f"docs/operating/{page}").partition(f"# {heading}\n")[2], flags=re.M)[0]
    found = [textwrap.dedent(text) for text in re.findall(rf"```{language}\n(.*?) *```", section, re.S)]
    assert found, f"{page} has no such block under '{heading}'"
    return found


def start_docker(*options: str) -> None:
    log = start_daemon("dockerd", f"dockerd --data-root {STATE}/docker --exec-opt native.cgroupdriver=cgroupfs "
                       + " ".join(options))
    await_platform("Docker", "docker info", log)


def build_image() -> None:
    """The packages replace the Containerfile's build stage, which `make test-image` runs."""
    _, build, final = doc_pages.read("packaging/Containerfile").split("\nFROM ", 2)
    (STATE / "Containerfile").write_text(f"FROM scratch AS build\nCOPY . /source/build/deb/\nFROM {final}")
    run(f"tar -C /systems/base -c . | docker import - {build.split()[0]}\n"
        "for options in '--tag brusio' '--target redis --tag brusio:redis'; do\n"
        "    DOCKER_BUILDKIT=0 docker build --network none $options --file - /source/build/deb "
        f"<{STATE}/Containerfile\ndone")


class Test(unittest.TestCase):
    def assert_prints(self, script: str, expected: str, *prefix: str) -> None:
        self.assertEqual(run(script, *prefix), expected, script)
