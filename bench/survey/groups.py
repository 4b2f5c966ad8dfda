"""Reads the files in cases/. Its README.md has their syntax."""

import dataclasses
import enum
import pathlib
import re
import typing

FOLDER = pathlib.Path(__file__).parent / "cases"
# The first words of the steps that are not Redis commands.
OTHER_STEPS = ("http", "brusio", "append")
KEY_REFERENCE = re.compile(r"\{(?:dump:)?([a-z_]+)\}")


class Comparison(enum.Enum):
    EXACT = "exact"
    UNORDERED = "unordered"
    LENGTH = "length"
    TYPE = "type"


@dataclasses.dataclass(frozen=True)
class Sizes:
    small: int
    large: int


@dataclasses.dataclass(frozen=True)
class Case:
    request: str
    before: str = ""
    once: str = ""
    crowd: str = ""
    blocked: str = ""
    reference: str = ""
    compare: Comparison = Comparison.EXACT
    sizes: str = "small large"
    limit: typing.Optional[int] = None
    iterates: bool = False
    frequent: bool = False

    @property
    def name(self) -> str:
        parts = {"after": self.before or self.once, "beside": self.crowd or self.blocked}
        return self.request + "".join(f", {word} {steps}" for word, steps in parts.items() if steps)

    @property
    def is_redis(self) -> bool:
        return first_words(self.request).isdisjoint(OTHER_STEPS)

    @property
    def reference_request(self) -> str:
        """Is empty if the reference server has nothing comparable."""
        return self.reference or (self.request if self.is_redis else "")

    def concrete_sizes(self, sizes: Sizes) -> list[int]:
        numbers = [int(word) if word.isdigit() else getattr(sizes, word) for word in self.sizes.split()]
        return sorted({min(number, self.limit or number) for number in numbers})

    def keys(self) -> set[str]:
        """Returns the names in braces, among which are those of the case's fixtures."""
        return set(KEY_REFERENCE.findall(" ".join((self.request, self.before, self.once, self.reference))))


@dataclasses.dataclass
class Group:
    name: str
    cases: list[Case] = dataclasses.field(default_factory=list)
    setup: list[str] = dataclasses.field(default_factory=list)
    reference_setup: list[str] = dataclasses.field(default_factory=list)
    copies: int = 1


@dataclasses.dataclass(frozen=True)
class Fixture:
    create: str
    warm: str


def split_steps(steps: str) -> list[str]:
    return steps.split(" ; ") if steps else []


def first_words(steps: str) -> set[str]:
    return {step.removeprefix("each ").split()[0] for step in split_steps(steps)}


def read_lines(path: pathlib.Path) -> list[str]:
    lines = []
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith("include: "):
            lines += read_shared(line.removeprefix("include: "))
        elif line and not line.startswith("#"):
            lines.append(line)
    return lines


def read_shared(name: str) -> list[str]:
    return read_lines(FOLDER / "shared" / f"{name}.txt")


def parse_option(option: str) -> tuple[str, typing.Any]:
    name, has_value, value = option.partition(": ")
    if name == "compare":
        return name, Comparison(value)
    if name == "limit":
        return name, int(value)
    return name, value if has_value else True


def read_group(path: pathlib.Path) -> Group:
    group = Group(path.stem)
    section: list[str] = []
    for line in read_lines(path):
        name, _, value = line.partition(": ")
        if name == "setup":
            group.setup.append(value)
        elif name == "reference setup":
            group.reference_setup.append(value)
        elif name == "copies":
            group.copies = int(value)
        elif line.startswith("["):
            section = line[1:-1].split(" | ")
        else:
            request, *options = line.split(" | ")
            group.cases.append(Case(request, **dict(map(parse_option, section + options))))
    return group


def read_groups() -> list[Group]:
    return [read_group(path) for path in sorted(FOLDER.glob("*.txt"))]


def read_fixtures() -> dict[str, Fixture]:
    fixtures = {}
    for line in read_shared("fixtures"):
        name, _, steps = line.partition(": ")
        create, _, warm = steps.partition(" | warm: ")
        fixtures[name] = Fixture(create, warm or f"DUMP {{{name}}}")
    return fixtures


def timed_commands() -> set[str]:
    """Returns the Redis commands that a case sends, or whose effect on other clients it times."""
    return {word for group in read_groups() for case in group.cases
            for steps in (case.request, case.crowd, case.blocked) for word in first_words(steps)} - set(OTHER_STEPS)


def untimed_commands() -> set[str]:
    return {line.partition(": ")[0] for line in read_shared("untimed")}
