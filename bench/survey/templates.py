"""Expands the variables and repetitions in the steps of a case."""

import dataclasses
import functools
import hashlib
import itertools
import json
import random
import re
import typing

from survey import groups, scripts

VARIABLE = re.compile(r"\{([a-z_0-9]+)(?::([a-z_0-9]+))?\}")
REPETITION = re.compile(r"<([^<>]+)>\*(all|\d+)")
NOISE_BYTES = 1 << 20
# All serial numbers have eight digits, so they can be part of a stream ID or a Unix time.
FIRST_SERIAL = 10_000_000

# The words of a step. Binary words are decoded as Latin-1.
Step = list[str]


class Draw(typing.NamedTuple):
    """The random choices for one request. Every variable follows from them, so both servers get the same values."""
    size: int
    copies: int  # of each fixture
    copy: int
    position: int  # below the size
    serial: int  # greater than in any earlier draw

    def scattered(self, end: int) -> int:
        """Returns a number below `end` that is unrelated to the position."""
        return (self.serial * 0x9e3779b97f4a7c15 % (1 << 64) >> 16) % end


def member(position: int) -> str:
    return f"member:{position:08}"


DRAWN_VARIABLES: dict[str, typing.Callable[[Draw], object]] = {
    "size": lambda draw: draw.size,
    "half": lambda draw: draw.size // 2,
    "tenth": lambda draw: draw.size // 10,
    "last": lambda draw: draw.size - 1,
    "last_bit": lambda draw: 8 * draw.size - 1,
    "index": lambda draw: draw.position,
    "index_plus_9": lambda draw: draw.position + 9,
    "client": lambda draw: draw.position,  # in the commands of a crowd
    "digit": lambda draw: draw.position % 10,
    "bit": lambda draw: 8 * draw.position + draw.scattered(8),
    "member": lambda draw: member(draw.position),
    "shifted_member": lambda draw: member(draw.position + draw.size // 2),
    "entry": lambda draw: f"{draw.position + 1}-1",
    "random": lambda draw: draw.scattered(draw.size),
    "longitude": lambda draw: f"8.{draw.scattered(10 ** 6):06}",
    "latitude": lambda draw: f"47.{draw.scattered(10 ** 12) // 10 ** 6:06}",
    "serial": lambda draw: draw.serial,
    # The serial number of `size` requests ago, if each of them has used the same copy.
    "old_serial": lambda draw: draw.serial - draw.size * draw.copies,
}


@dataclasses.dataclass
class Expander:
    rng: random.Random
    value_bytes: int
    key_names: set[str]  # the variables that stand for a key
    constants: dict[str, str]
    dump: typing.Callable[[str], str]  # returns the DUMP payload of a key

    def __post_init__(self) -> None:
        self.noise = self.rng.randbytes(NOISE_BYTES // 2).hex()
        self.serials = itertools.count(FIRST_SERIAL)
        self.cached_dump = functools.lru_cache(maxsize=1)(self.dump)

    def draw(self, size: int, copies: int, copy: int) -> Draw:
        return Draw(size, copies, copy % copies, self.rng.randrange(size), next(self.serials))

    def text(self, draw: Draw, length: int) -> str:
        start = draw.scattered(NOISE_BYTES // 2)
        return (self.noise * (1 + (start + length) // NOISE_BYTES))[start:start + length]

    def json_text(self, draw: Draw) -> str:
        name = self.text(draw, self.value_bytes)
        return json.dumps([{"id": i, "name": name, "score": i + 0.5} for i in range(max(draw.size // 10, 2))])

    def with_argument(self, draw: Draw, name: str, argument: str) -> str:
        if name == "bytes":
            return self.text(draw, int(argument))
        if name == "dump":
            return self.cached_dump(self.variable(draw._replace(copy=0), argument))
        source = scripts.SCRIPTS[argument]
        return {"lua": source, "sha": hashlib.sha1(source.encode()).hexdigest()}[name]

    def variable(self, draw: Draw, name: str) -> str:
        if name in DRAWN_VARIABLES:
            return str(DRAWN_VARIABLES[name](draw))
        if name in self.key_names:
            return f"{name}:{draw.size}:{draw.copy}"
        if name in ("value", "blob"):
            return self.text(draw, self.value_bytes if name == "value" else draw.size)
        return self.json_text(draw) if name == "json_text" else self.constants[name]

    def words(self, template: str, draw: Draw) -> list[str]:
        def substitute(match: re.Match[str]) -> str:
            return self.with_argument(draw, match[1], match[2]) if match[2] else self.variable(draw, match[1])
        return [VARIABLE.sub(substitute, word) if "{" in word else word for word in template.split()]

    def at_each_index(self, draw: Draw) -> typing.Iterator[Draw]:
        return (Draw(draw.size, draw.copies, draw.copy, position, next(self.serials)) for position in range(draw.size))

    def repetitions(self, draw: Draw, count: str) -> typing.Iterator[Draw]:
        if count == "all":
            return self.at_each_index(draw)
        return (self.draw(draw.size, draw.copies, draw.copy + offset) for offset in range(int(count)))

    def step(self, template: str, draw: Draw) -> Step:
        """In an HTTP request, commas separate the repetitions."""
        first, *rest = REPETITION.split(template)
        words = self.words(first, draw)
        for repeated, count, following in zip(rest[::3], rest[1::3], rest[2::3]):
            parts = [self.words(repeated, other) for other in self.repetitions(draw, count)]
            words += [",".join(map(" ".join, parts))] if words[0] == "http" else itertools.chain(*parts)
            words += self.words(following, draw)
        return words

    def steps(self, templates: str, draw: Draw) -> list[Step]:
        steps: list[Step] = []
        for template in groups.split_steps(templates):
            draws = self.at_each_index(draw) if template.startswith("each ") else iter([draw])
            steps += (self.step(template.removeprefix("each "), each) for each in draws)
        return steps
