"""Runs one sequence of commands on both servers and compares replies, data and keyspace events."""

import dataclasses
import os
import re

from . import valkey
from .connection import Connection, is_error
from .grammar import Call, Family, Reply, Words
from .replies import sign, unordered

BATCH_COMMANDS = 8
SHRINK_RUNS_MAX = 150
LAST_KEY = b"end-of-round"


def run_alone(connection: Connection, calls: list[Call], _protocol: int) -> list[Reply]:
    return [connection.pipeline([call.words])[0] for call in calls]


def run_pipelined(connection: Connection, calls: list[Call], _protocol: int) -> list[Reply]:
    return connection.pipeline([call.words for call in calls])


def run_in_multi(connection: Connection, calls: list[Call], _protocol: int) -> list[Reply]:
    """If EXEC fails, its error stands for the reply of each command that was queued."""
    batches: list[list[Words]] = []
    for call in calls:
        # A follow-up undoes a random change, so it must not be aborted without the command that it follows.
        if not batches or (len(batches[-1]) >= BATCH_COMMANDS and not call.is_follow_up):
            batches.append([])
        batches[-1].append(call.words)
    replies = []
    for batch in batches:
        _, *queued, executed = connection.pipeline([[b"MULTI"], *batch, [b"EXEC"]])
        replies += executed[1:] if isinstance(executed, list) else [r if is_error(r) else executed for r in queued]
    return replies


def with_sorted_tables(reply: Reply) -> Reply:
    """Sorts the maps and sets in a reply. They have passed through Lua tables, which have no order."""
    if not isinstance(reply, list):
        return reply
    items = [with_sorted_tables(item) for item in reply[1:]]
    if reply[0] == b"%":
        items = [item for pair in sorted(zip(items[::2], items[1::2]), key=repr) for item in pair]
    return [reply[0], *(sorted(items, key=repr) if reply[0] == b"~" else items)]


def run_from_lua(connection: Connection, calls: list[Call], protocol: int) -> list[Reply]:
    script = b"redis.setresp(%d) return redis.pcall(unpack(ARGV))" % protocol
    replies = connection.pipeline([[b"EVAL", script, b"0", *call.words] for call in calls])
    return [with_sorted_tables(reply) for reply in replies]


MODES = {"alone": run_alone, "pipelined": run_pipelined, "multi": run_in_multi, "lua": run_from_lua}


def abbreviated(text: str) -> str:
    return re.sub(r"(.)\1{99,}", lambda run: f"{run[1]}{{{len(run[0])}}}", text)


@dataclasses.dataclass
class Mismatch:
    subject: str  # the name of a command, "data" or "events"
    detail: str
    redis: Reply
    brusio: Reply

    def __str__(self) -> str:
        """Shows the replies from shortly before their first difference."""
        redis, brusio = abbreviated(repr(self.redis)), abbreviated(repr(self.brusio))
        start = max(0, len(os.path.commonprefix([redis, brusio])) - 100)
        shown = slice(start, start + 300)
        return f"{abbreviated(self.detail)}\n    Redis:  {redis[shown]}\n    Brusio: {brusio[shown]}"


class Server:
    def __init__(self, port: int, password: str | None, protocol: int) -> None:
        self.client = Connection(port, password, protocol)
        self.client.require(b"CONFIG", b"SET", b"notify-keyspace-events", b"KEAn")
        self.subscriber = Connection(port, password, 2)
        self.subscriber.require(b"PSUBSCRIBE", b"__keyspace@0__:*")

    def close(self) -> None:
        self.client.close()
        self.subscriber.close()

    def keys(self) -> list[bytes]:
        return sorted(key[1:] for key in self.client.require(b"KEYS", b"*")[1:])

    def take_events(self) -> list[tuple[bytes, bytes]]:
        """Returns the events and their keys since the last call."""
        self.client.require(b"SET", LAST_KEY, b"")
        events = []
        while True:
            *_, channel, event = self.subscriber.read()
            key = channel.partition(b":")[2]
            if key != LAST_KEY:
                events.append((event[1:], key))
            elif event == b"$set":
                return events


class Comparison:
    def __init__(self, redis: Server, brusio: Server, families: list[Family], version: tuple[int, ...],
                 is_valkey: bool, protocol: int) -> None:
        self.servers = (redis, brusio)
        self.is_valkey = is_valkey
        self.protocol = protocol
        self.readers = {f"+{family.type}".encode(): family.read for family in families}
        self.differences = [difference for family in families for difference in family.differences
                            if difference.since <= version and (difference.until is None or version < difference.until)]
        if is_valkey:
            self.differences += valkey.DIFFERENCES

    def is_accepted(self, mismatch: Mismatch, mode: str) -> bool:
        return any(difference.mode in (None, mode)
                   and re.search(difference.command, mismatch.detail, re.IGNORECASE)
                   and re.search(difference.redis, repr(mismatch.redis))
                   and re.search(difference.brusio, repr(mismatch.brusio)) for difference in self.differences)

    def compare_replies(self, calls: list[Call], mode: str) -> Mismatch | None:
        # Valkey 9.1.0 can stop replying in a pipeline of over 16 KiB with blocking commands, so only Brusio gets one.
        modes = ("alone" if self.is_valkey and mode == "pipelined" else mode, mode)
        replies = [MODES[name](server.client, calls, self.protocol) for name, server in zip(modes, self.servers)]
        for call, *pair in zip(calls, *replies, strict=True):
            if call.normalize is not None and not any(map(is_error, pair)):
                pair = [call.normalize(reply, call.words) for reply in pair]
            if self.is_valkey:
                pair = [valkey.normalized(reply) for reply in pair]
            if pair[0] != pair[1]:
                return Mismatch(call.words[0].decode().upper(), str(call), *pair)
        return None

    def compare_data(self) -> Mismatch | None:
        redis = self.servers[0]
        keys = redis.keys()
        calls = [Call([b"KEYS", b"*"], unordered)]
        for key, kind in zip(keys, redis.client.pipeline([[b"TYPE", key] for key in keys])):
            calls += [Call([b"TYPE", key]), Call([b"PTTL", key], sign)]
            calls += [Call([key if word == "$1" else word.encode() for word in command.syntax.split()],
                           command.normalize) for command in self.readers[kind]]
        mismatch = self.compare_replies(calls, "pipelined")
        return mismatch and dataclasses.replace(mismatch, subject="data")

    def compare_events(self) -> Mismatch | None:
        redis, brusio = (server.take_events() for server in self.servers)
        for key in sorted({key for _, key in redis + brusio}):
            pair = [[event for event, name in events if name == key] for events in (redis, brusio)]
            if pair[0] != pair[1]:
                return Mismatch("events", f"events of {key!r}", *pair)
        return None if redis == brusio else Mismatch("events", "events of all keys", redis, brusio)

    def run(self, setup: list[Call], calls: list[Call], mode: str) -> Mismatch | None:
        """Starts without keys, scripts and functions. Returns the first mismatch that is not an accepted one."""
        for server in self.servers:
            server.client.require(b"DEL", LAST_KEY, *server.keys())
            server.client.require(b"SCRIPT", b"FLUSH")
            server.client.require(b"FUNCTION", b"FLUSH")
        mismatch = self.compare_replies(setup, "pipelined")
        for server in self.servers:
            server.take_events()
        mismatch = mismatch or self.compare_replies(calls, mode) or self.compare_data() or self.compare_events()
        return None if mismatch is None or self.is_accepted(mismatch, mode) else mismatch

    def shrink(self, setup: list[Call], calls: list[Call], mode: str, mismatch: Mismatch) -> str:
        """Removes commands for as long as the mismatch remains, and returns a report."""
        parts, runs = [setup, calls], 0
        for part in (1, 0):
            size = len(parts[part])
            while size > 0 and runs < SHRINK_RUNS_MAX:
                for start in reversed(range(0, len(parts[part]), size)):
                    shorter = list(parts)
                    shorter[part] = parts[part][:start] + parts[part][start + size:]
                    found = self.run(shorter[0], shorter[1], mode)
                    runs += 1
                    if found is not None and found.detail == mismatch.detail:
                        parts, mismatch = shorter, found
                size //= 2
        lines = [abbreviated(str(call))[:300] for call in parts[0] + parts[1]]
        return "\n".join(f"  {line}" for line in [*lines, f"Mismatch: {mismatch}"])
