"""Prepares the servers for the cases of a group, and sends them the same requests."""

import contextlib
import dataclasses
import os
import random
import typing

import servers
from survey import clients, groups, meters, templates
from survey.templates import Draw, Step

# Requests for small fixtures rotate among copies, so that a pipeline does not use one key only.
COPIES_MAX = 64
COPIED_ELEMENTS = 6400
# A blocked client sends its commands this often, which bounds the requests of its case.
BLOCKED_REPEATS = 300


@dataclasses.dataclass
class Side:
    """One server's part in a case."""
    meter: meters.Meter
    client: clients.Client
    crowd: clients.Crowd
    request: str

    def settle(self, window_seconds: float) -> None:
        self.meter.settle(window_seconds, self.crowd.drain)


class Session:
    """The first server is Brusio. The second, if there is one, is the reference."""

    def __init__(self, build: str, directory: str, group: groups.Group, running: list[servers.Servers],
                 rng: random.Random, value_bytes: int):
        self.program = os.path.join(build, "brusio")
        self.group = group
        self.running = running
        self.fixtures = groups.read_fixtures()
        self.created: list[tuple[groups.Fixture, int]] = []  # with their sizes
        self.unsupported: set[str] = set()  # the fixtures that the reference is too old for
        self.turn = 0
        self.expander = templates.Expander(rng, value_bytes, {"scratch", *self.fixtures},
                                           {"directory": directory, "token": running[0].token}, self.dump)

    @contextlib.contextmanager
    def connect(self, server: servers.Servers) -> typing.Iterator[clients.Client]:
        with contextlib.closing(clients.Client(server, self.program)) as client:
            yield client

    def dump(self, key: str) -> str:
        """Returns the payload that an application would bring along from the reference server."""
        with self.connect(self.running[-1]) as client:
            return client.call([["DUMP", key]]).partition(b"\r\n")[2][:-2].decode("latin-1")

    def copies(self, size: int) -> int:
        return max(self.group.copies, min(COPIES_MAX, COPIED_ELEMENTS // size))

    def draw(self, size: int) -> Draw:
        self.turn += 1
        return self.expander.draw(size, self.copies(size), self.turn)

    def for_each_copy(self, steps: str, size: int) -> list[Step]:
        return [step for _ in range(self.copies(size)) for step in self.expander.steps(steps, self.draw(size))]

    def perform_everywhere(self, steps: list[Step]) -> None:
        for server in self.running:
            with self.connect(server) as client:
                client.perform_untimed(steps)

    def create(self, name: str, size: int) -> None:
        steps = self.for_each_copy(self.fixtures[name].create, size)
        self.created.append((self.fixtures[name], size))
        for server in self.running:
            try:
                with self.connect(server) as client:
                    client.perform_untimed(steps)
            except clients.Refused:
                if server is self.running[0]:
                    raise
                self.unsupported.add(name)

    def set_up(self, size: int, plan: list[tuple[groups.Case, int]]) -> None:
        """Runs the group's setup for `size`, and creates the fixtures of the cases, each for the size beside it."""
        for steps in self.group.setup:
            self.perform_everywhere(self.expander.steps(steps, self.draw(size)))
        for reference in self.running[1:]:
            with self.connect(reference) as client:
                for steps in self.group.reference_setup:
                    client.perform_untimed(self.expander.steps(steps, self.draw(size)))
        needed = {(name, its_size) for case, its_size in plan for name in case.keys() if name in self.fixtures}
        for name, its_size in sorted(needed):
            self.create(name, its_size)

    def warm_up(self) -> None:
        """Brusio's cache keeps a page for long only after its second use."""
        with self.connect(self.running[0]) as client:
            for fixture, size in 2 * self.created:
                client.perform_untimed(self.for_each_copy(fixture.warm, size))

    def crowd_pipelines(self, case: groups.Case, size: int) -> list[bytes]:
        repeats = BLOCKED_REPEATS if case.blocked else 1
        draws = self.expander.at_each_index(self.draw(size)) if case.crowd or case.blocked else iter([])
        return [clients.encode(self.expander.steps(case.crowd or case.blocked, draw)) * repeats for draw in draws]

    def open_side(self, stack: contextlib.ExitStack, server: servers.Servers, request: str, once: list[Step],
                  crowd: list[bytes]) -> Side:
        side = Side(meters.Meter(server), stack.enter_context(self.connect(server)),
                    stack.enter_context(contextlib.closing(clients.Crowd())), request)
        side.client.perform_untimed(once)
        for pipeline in crowd:
            side.crowd.add(clients.Client(server, self.program), pipeline)
        return side

    @contextlib.contextmanager
    def open_case(self, case: groups.Case, size: int) -> typing.Iterator[list[Side]]:
        """Yields a side for each server that takes part, and deletes the scratch keys afterwards."""
        self.expander.constants["case"] = str(self.draw(size).serial)
        once = self.expander.steps(case.once, self.draw(size))
        crowd = self.crowd_pipelines(case, size)
        requests = [case.request, "" if case.keys() & self.unsupported else case.reference_request]
        with contextlib.ExitStack() as stack:
            if "scratch" in case.keys():
                stack.callback(self.perform_everywhere, self.for_each_copy("DEL {scratch}", size))
            yield [self.open_side(stack, server, request, once, crowd)
                   for server, request in zip(self.running, requests) if request]
