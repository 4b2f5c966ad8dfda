"""Generates random commands from syntax descriptions that resemble those of the Redis manual.

    WORD            the word itself
    <name>          a word from the pool of that name (see Family.pools and COMMON_POOLS)
    (a | b c)       one of the alternatives
    [a | b c]       one of the alternatives, or nothing
    x...            x one to three times, and occasionally up to 40 times
    x*12            x exactly 12 times
    #x              the number of words that x produces, followed by these words

Some commands are then made invalid: they lose their last words, gain a word, or have a word replaced.
"""

import dataclasses
import random
import re
import typing

Words = list[bytes]
Reply = typing.Any  # see connection.py
Pool = typing.Sequence[str | bytes | int] | typing.Callable[[random.Random], object]
Producer = typing.Callable[["Generator"], Words]
Normalizer = typing.Callable[[Reply, Words], Reply]

MUTATED_SHARE = 0.12
FOREIGN_KEY_SHARE = 0.08
# None of these is a short TTL or a long timeout, which would make a run depend on timing.
INVALID_WORDS = [b"x", b"", b"-1", b"1x", b"99999999999999999999", b"nan"]
INT64_MAX = 2 ** 63 - 1
NEVER = (INT64_MAX,)  # a version that no server has

COMMON_POOLS: dict[str, Pool] = {
    "value": ["a", "b", "hello", "", "0", "7", "-3", "10", b"\x00\xff\r\n", "v" * 200, "w" * 3000],
    # Members over 128 bytes are stored outside their page. The long ones here differ only in their last byte.
    "member": lambda rng: rng.choice(["a", "b", "c", "d", "", "1", "2", "-5", b"\xff\x00", "m" * 200 + "1",
                                      "m" * 200 + "2", f"member-{rng.randrange(300)}"]),
    "many": lambda rng: f"member-{rng.randrange(300)}",
    "index": [0, 0, 1, 2, 3, 5, 50, 1000, -1, -1, -2, -3, -50, -1000, INT64_MAX, -INT64_MAX],
    "count": [0, 1, 1, 2, 2, 3, 10, 1000, -1],
    "increment": [0, 1, 1, -1, 5, -20, INT64_MAX, -INT64_MAX - 1, "1.5", "+1", "01", " 1"],
    # Binary fractions, for which Redis' long double arithmetic is exact.
    "float": ["0", "1", "-1", "0.5", "-2.25", "1e2", "1.5E1", ".5", "3.", "+4", " 1", "1 "],
    "pattern": ["*", "a*", "?", "[a-c]", "member-1*", "*1", "nothing"],
    "timeout": ["0.002", "0.002", "0.002", "2e-3", "-0.5"],
}


@dataclasses.dataclass
class Command:
    """`syntax` starts with the name of the command. A command can have several descriptions."""

    syntax: str
    weight: float = 1
    # Maps the replies of both servers to what must be equal. It is not called for errors.
    normalize: Normalizer | None = None
    # Commands that follow this one, for example to delete a key that it changed at random. $1 is its first argument.
    then: tuple[str, ...] = ()
    # The command is generated only if the real server has at least this version.
    since: tuple[int, ...] = ()
    # Valkey has the command only from this version on.
    valkey_since: tuple[int, ...] = ()
    may_mutate: bool = True

    @property
    def name(self) -> str:
        return self.syntax.split()[0]


@dataclasses.dataclass
class Difference:
    """An accepted difference. The patterns are searched in the command and in the repr of each reply.

    The servers may hold different data afterwards, so the rest of the round is not compared.
    """

    reason: str
    command: str
    redis: str = ""
    brusio: str = ""
    # If set, Redis itself has behaved like Brusio since this version. Otherwise the docs list the difference.
    until: tuple[int, ...] | None = None
    # If set, the difference is accepted only in this mode, such as "multi".
    mode: str | None = None
    # If set, Redis has changed in this version, and Brusio behaves like Redis 7 or Valkey.
    since: tuple[int, ...] = ()


@dataclasses.dataclass
class Family:
    commands: list[Command]
    # The name of the family's type, as TYPE returns it. <hash> then produces hash1, hash2, hash3, or sometimes a key of
    # another type. <key> produces a key of any type.
    type: str | None = None
    # Creates the key $1 at the start of a round. Semicolons separate commands.
    create: str = ""
    # Commands that return the whole content of the key $1, to compare the data at the end of a round.
    read: tuple[Command, ...] = ()
    pools: dict[str, Pool] = dataclasses.field(default_factory=dict)
    differences: list[Difference] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Call:
    words: Words
    normalize: Normalizer | None = None
    is_follow_up: bool = False  # it comes from `Command.then`

    def __str__(self) -> str:
        """The command as redis-cli accepts it."""
        def quoted(word: bytes) -> str:
            if re.fullmatch(rb"[!#-&(-\[\]-~]+", word):
                return word.decode()
            return '"' + "".join(chr(c) if 32 <= c < 127 and c not in b'"\\' else f"\\x{c:02x}" for c in word) + '"'
        return " ".join(map(quoted, self.words))


def with_count(words: Words) -> Words:
    return [b"%d" % len(words), *words]


def parse(syntax: str) -> Producer:
    tokens = re.findall(r"<[\w-]+>|\.\.\.|(?<=[>)])\*\d+|[][()|#]|[^][()|\s<]+", syntax)[::-1]

    def sequence() -> Producer:
        parts = []
        while tokens and tokens[-1] not in ("|", ")", "]"):
            parts.append(repetition())
        return lambda generator: [word for part in parts for word in part(generator)]

    def repetition() -> Producer:
        part = atom()
        if not tokens or not re.fullmatch(r"\.\.\.|\*\d+", tokens[-1]):
            return part
        suffix = tokens.pop()
        times = None if suffix == "..." else int(suffix[1:])
        return lambda generator: [word for _ in range(times or generator.repetitions()) for word in part(generator)]

    def atom() -> Producer:
        token = tokens.pop()
        if token == "#":
            counted = repetition()
            return lambda generator: with_count(counted(generator))
        if token in ("(", "["):
            choices = [sequence()]
            while tokens.pop() == "|":
                choices.append(sequence())
            return lambda generator: ([] if token == "[" and generator.rng.random() < 0.5
                                      else generator.rng.choice(choices)(generator))
        if token.startswith("<"):
            return lambda generator: [generator.draw(token[1:-1])]
        return lambda generator: [token.encode()]

    producer = sequence()
    if tokens:
        raise ValueError(f"unbalanced brackets in {syntax!r}")
    return producer


class Generator:
    """Produces the commands of one family. `families` supplies the keys of the other types."""

    def __init__(self, family: Family, families: list[Family], version: tuple[int, ...],
                 replaced_words: dict[bytes, bytes]) -> None:
        self.rng = random.Random()
        self.replaced_words = replaced_words
        self.typed = {other.type: other for other in families if other.type is not None}
        self.commands = [command for command in family.commands
                         if command.since <= version and not (9,) <= version < command.valkey_since]
        self.pools = dict(COMMON_POOLS)
        for other in [*families, family]:
            self.pools.update(other.pools)
        self.producers: dict[str, Producer] = {}

    def repetitions(self) -> int:
        return self.rng.randint(4, 40) if self.rng.random() < 0.05 else self.rng.randint(1, 3)

    def draw(self, name: str) -> bytes:
        if name == "key" or name in self.typed:
            if name == "key" or self.rng.random() < FOREIGN_KEY_SHARE:
                name = self.rng.choice(list(self.typed))
            return f"{name}{self.rng.choice((1, 1, 2, 2, 3))}".encode()
        pool = self.pools[name]
        word = pool(self.rng) if callable(pool) else self.rng.choice(pool)
        encoded = word if isinstance(word, bytes) else str(word).encode()
        return self.replaced_words.get(encoded, encoded)

    def expand(self, syntax: str, arguments: typing.Sequence[bytes] = ()) -> Words:
        if syntax not in self.producers:
            self.producers[syntax] = parse(syntax)
        named = {b"$%d" % number: word for number, word in enumerate(arguments, 1)}
        return [named.get(word, word) for word in self.producers[syntax](self)]

    def mutate(self, words: Words) -> Words:
        kind = self.rng.randrange(4)
        if kind == 0:
            return [word.lower() if word.isalpha() else word for word in words]
        if kind == 1 or len(words) == 1:
            return [*words, self.rng.choice(INVALID_WORDS)]
        at = self.rng.randrange(1, len(words))
        return words[:at] if kind == 2 else [*words[:at], self.rng.choice(INVALID_WORDS), *words[at + 1:]]

    def round(self, seed: str, length: int) -> tuple[list[Call], list[Call]]:
        """Returns the commands that create the initial keys, and at least `length` commands of the family."""
        self.rng.seed(seed)
        setup = [Call(self.expand(syntax, [f"{name}{number}".encode()]))
                 for name, family in self.typed.items() for number in (1, 2) if self.rng.random() < 0.8
                 for syntax in family.create.split(";")]
        calls: list[Call] = []
        while len(calls) < length:
            command = self.rng.choices(self.commands, [command.weight for command in self.commands])[0]
            words = self.expand(command.syntax)
            if command.may_mutate and self.rng.random() < MUTATED_SHARE:
                words = self.mutate(words)
            calls.append(Call(words, command.normalize))
            calls += [Call(self.expand(syntax, words[1:]), is_follow_up=True) for syntax in command.then]
        return setup, calls
