"""Measures one case in several rounds, in which the servers take turns."""

import dataclasses
import statistics
import typing

from survey import clients, groups, meters
from survey.session import BLOCKED_REPEATS, Session, Side
from survey.templates import Step

DEPTH = 16  # requests per pipeline
MEASURED_ROUNDS = 3
# Trial rounds come first, and warm the caches. The first has one request. Each sizes the next, up to these limits.
REQUEST_LIMITS = (32, 1024)
ROUND_US = 15_000
STALL_MEASURED_FROM_US = 10_000
# How long a server must be at rest before its work for a round counts as done. Deleted keys and pages are freed in
# steps with pauses between them, and that can follow any round of few and large writes.
SHORT_REST_SECONDS = 0.002
LONG_REST_SECONDS = 0.03
FLUSH_REST_SECONDS = 0.15


@dataclasses.dataclass
class Result:
    """The times are per request."""
    group: str
    case: groups.Case
    size: int
    brusio_us: float = 0
    written_bytes: float = 0
    reference_us: typing.Optional[float] = None
    stalls_ms: list[float] = dataclasses.field(default_factory=list)  # of Brusio and the reference
    remark: str = ""  # why the reference has no time
    failure: str = ""

    @property
    def ratio(self) -> typing.Optional[float]:
        return self.brusio_us / self.reference_us if self.reference_us else None


class Sample(typing.NamedTuple):
    cpu_us: float
    written_bytes: float
    replies: bytes


class Round(typing.NamedTuple):
    before: list[Step]
    requests: dict[str, list[list[Step]]]  # by their template


class Disagreement(Exception):
    """The replies of the two servers differ."""


def check_agreement(comparison: groups.Comparison, ours: bytes, theirs: bytes) -> None:
    views: dict[groups.Comparison, typing.Callable[[bytes], object]] = {
        groups.Comparison.EXACT: bytes,
        groups.Comparison.UNORDERED: lambda replies: sorted(replies.split(b"\r\n")),
        groups.Comparison.LENGTH: lambda replies: replies.count(b"\r\n"),
        groups.Comparison.TYPE: lambda replies: replies[:1]}
    if views[comparison](ours) != views[comparison](theirs):
        start = max(0, next((i for i, (a, b) in enumerate(zip(ours, theirs)) if a != b), 0) - 20)
        raise Disagreement(f"the replies differ: {ours[start:start + 60]!r} and {theirs[start:start + 60]!r}")


class Measurement:
    def __init__(self, session: Session, result: Result, sides: list[Side]):
        self.session = session
        self.result = result
        self.case = result.case
        self.sides = sides

    def new_round(self, count: int) -> Round:
        planned = Round([], {side.request: [] for side in self.sides})
        for _ in range(count):
            draw = self.session.draw(self.result.size)
            planned.before.extend(self.session.expander.steps(self.case.before, draw))
            for template, requests in planned.requests.items():
                requests.append(self.session.expander.steps(template, draw))
        return planned

    def sender(self, side: Side, requests: list[list[Step]]) -> typing.Callable[[], bytes]:
        """Encodes the requests in advance, so that the server does not idle between them."""
        if self.case.iterates:
            return lambda: b"".join(side.client.iterate(scan) for scan, in requests)
        if side.meter.is_brusio and not self.case.is_redis:
            return lambda: b"".join(side.client.perform_other(step) for steps in requests for step in steps)
        depth = DEPTH if self.case.is_redis else 1
        pipelines = [clients.encode(step for steps in requests[first:first + depth] for step in steps)
                     for first in range(0, len(requests), depth)]
        return lambda: b"".join(map(side.client.exchange, pipelines))

    def rest_seconds(self, count: int) -> float:
        if "FLUSH" in self.case.request + self.case.before:
            return FLUSH_REST_SECONDS
        return LONG_REST_SECONDS if count < DEPTH or self.case.before else SHORT_REST_SECONDS

    def prepare(self, side: Side, planned: Round) -> None:
        side.client.perform_untimed(planned.before)
        side.settle(self.rest_seconds(len(planned.requests[side.request])))

    def sample(self, side: Side, planned: Round) -> Sample:
        requests = planned.requests[side.request]
        send = self.sender(side, requests)
        self.prepare(side, planned)
        start_us, start_bytes = side.meter.direct_us() + meters.programs_us(), side.meter.written_bytes()
        replies = send()
        side.settle(self.rest_seconds(len(requests)))
        return Sample((side.meter.direct_us() + meters.programs_us() - start_us) / len(requests),
                      (side.meter.written_bytes() - start_bytes) / len(requests), replies)

    def run_round(self, count: int) -> list[Sample]:
        """Drops the reference if it refuses a request, because an older release lacks some commands."""
        planned = self.new_round(count)
        samples = [self.sample(self.sides[0], planned)]
        try:
            samples += [self.sample(side, planned) for side in self.sides[1:]]
        except clients.Refused as refusal:
            self.result.remark = f"the reference replies {refusal}"
            del self.sides[1:]
        if len(samples) > 1 and self.case.is_redis:
            check_agreement(self.case.compare, samples[0].replies, samples[1].replies)
        return samples

    def request_count(self, cost_us: float, limit: int) -> int:
        if self.case.before:  # two requests of a round must not use the same key
            limit = min(limit, self.session.copies(self.result.size) if "{scratch}" in self.case.request else 1)
        if self.case.blocked:
            limit = min(limit, BLOCKED_REPEATS // (len(REQUEST_LIMITS) + MEASURED_ROUNDS))
        count = max(1, min(limit, int(ROUND_US / cost_us)))
        return count // DEPTH * DEPTH or count

    def stall_ms(self, side: Side, planned: Round) -> float:
        """Returns the most CPU time that passes while another client waits for a SET."""
        longest_us = 0.0
        self.prepare(side, planned)
        with self.session.connect(side.meter.server) as bystander:
            side.client.send(clients.encode(planned.requests[side.request][0]))
            start_us = side.meter.total_us()
            while not longest_us or not side.client.has_reply():
                bystander.call([["SET", "bystander", "x"]])
                end_us = side.meter.total_us()
                longest_us, start_us = max(longest_us, end_us - start_us), end_us
            side.client.receive()
            bystander.call([["DEL", "bystander"]])
        return longest_us / 1000

    def run(self) -> None:
        count = 1
        for limit in REQUEST_LIMITS:
            count = self.request_count(max(sample.cpu_us for sample in self.run_round(count)), limit)
        rounds = [self.run_round(count) for _ in range(MEASURED_ROUNDS)]
        self.result.brusio_us = statistics.median(samples[0].cpu_us for samples in rounds)
        self.result.written_bytes = statistics.median(samples[0].written_bytes for samples in rounds)
        if len(self.sides) > 1:
            self.result.reference_us = statistics.median(samples[1].cpu_us for samples in rounds)
        if self.case.is_redis and not self.case.iterates and self.result.brusio_us >= STALL_MEASURED_FROM_US:
            planned = self.new_round(1)
            self.result.stalls_ms = [self.stall_ms(side, planned) for side in self.sides]


def measure(session: Session, case: groups.Case, size: int) -> Result:
    """The result lacks the time of Brusio's flush, which comes after the whole group."""
    result = Result(session.group.name, case, size)
    try:
        with session.open_case(case, size) as sides:
            Measurement(session, result, sides).run()
    except (clients.Refused, Disagreement) as error:
        result.failure = str(error)
    return result


def try_once(session: Session, case: groups.Case, size: int) -> None:
    """Sends Brusio one request without timing it. Raises clients.Refused if that fails."""
    with session.open_case(case, size) as sides:
        measurement = Measurement(session, Result(session.group.name, case, size), sides)
        planned = measurement.new_round(1)
        sides[0].client.perform_untimed(planned.before)
        measurement.sender(sides[0], planned.requests[case.request])()
