"""FUNCTION and FCALL."""

import random

from ..grammar import Command, Difference, Family, Reply, Words

# Redis 8.0 crashes in FUNCTION FLUSH after a function has passed nil to redis.call.
BODIES = [
    "return {keys, args}", "return redis.call('incr', keys[1] or 'k')", "return redis.call('get', keys[1] or 'k')",
    "calls = calls + 1 return calls", "error('oops')", "return redis.call('nothing')", "return KEYS", "x = 1",
    "return cjson.encode({bit.band(7, #args)})", "return redis.register_function('late', print)",
    "return loading.register_function('late', function() end)", "redis.setresp(3) return {map = {a = 1}}",
]
# Each {0} stands for a function's name, and each {1} for a function.
REGISTRATIONS = [
    "redis.register_function('{0}', {1})", "redis.register_function{{function_name = '{0}', callback = {1}}}",
    "redis.register_function{{function_name = '{0}', callback = {1}, flags = {{'no-writes'}}, description = 'Reads'}}",
    "redis.register_function{{FUNCTION_NAME = '{0}', callback = {1}, flags = {{'allow-stale', 'ALLOW-OOM'}}}}",
]
MISTAKES = [
    "redis.register_function()", "redis.register_function('f')", "redis.register_function('f', 1)",
    "redis.register_function({}, 1)", "redis.register_function('a-b', function() end)", "redis.register_function{}",
    "redis.register_function{function_name = 'f'}", "redis.register_function{function_name = {}}",
    "redis.register_function{callback = 1}", "redis.register_function{description = {}}",
    "redis.register_function{flags = 1}", "redis.register_function{flags = {'x'}}", "redis.register_function{x = 1}",
    "redis.register_function{[true] = 1}", "redis.call('ping')", "math.random()", "redis.log = 1", "y = 1", "+",
]
BAD_FIRST_LINES = ["", "#!lua", "#!lua name=", "#!lua name=a-b", "#!js name=x", "#!lua name=a name=b", "#!lua x=y"]
NAMES = ["first", "second", "third", "fourth", "fifth", "sixth"]


def library(rng: random.Random) -> str:
    first_line = rng.choice(["#!lua name=one", "#!LUA  NAME=two", "#!lua name=Three"])
    lines = [rng.choice(BAD_FIRST_LINES) if rng.random() < 0.1 else first_line, "local calls, loading = 0, redis"]
    for name in rng.choices(NAMES, k=rng.choice([0, 1, 1, 2, 2, 3])):
        lines.append(rng.choice(REGISTRATIONS).format(name, f"function(keys, args) {rng.choice(BODIES)} end"))
    return "\n".join(lines + ([rng.choice(MISTAKES)] if rng.random() < 0.2 else []))


def deeply_unordered(reply: Reply, words: Words) -> Reply:
    if not isinstance(reply, list):
        return reply
    items = [deeply_unordered(item, words) for item in reply[1:]]
    return [reply[0], *(sorted(items, key=repr) if all(isinstance(item, list) for item in items) else items)]


FAMILY = Family(
    pools={"library": library, "function": [*NAMES, "FIRST"], "library-name": ["one", "two", "Three", "three"]},
    commands=[
        Command("FUNCTION LOAD [REPLACE | REPLACE | REPLACE | NOW] <library>", 12, may_mutate=False),
        Command("FCALL <function> #[<key> | <string>] [<value>]", 12),
        Command("FCALL_RO <function> #[<string>] [<value>]", 4),
        Command("FUNCTION LIST [LIBRARYNAME (t* | ONE | *)] [WITHCODE | LIBRARYNAME | x]", 2,
                normalize=deeply_unordered, may_mutate=False),
        Command("FUNCTION DELETE <library-name>", may_mutate=False),
        Command("FUNCTION (STATS | KILL | FLUSH [ASYNC | LATER | SYNC NOW])", may_mutate=False),
        Command("FUNCTION RESTORE <value> [APPEND | MERGE | FLUSH NOW]", 0.5, may_mutate=False),
    ],
    differences=[
        Difference("Inside MULTI, no call may follow a change of the libraries", "^FCALL|^FUNCTION",
                   brusio="EXECABORT|cannot call a function", mode="multi"),
        Difference("Either of several existing functions may be named", "^FUNCTION LOAD",
                   redis=r"Function \w+ already", brusio=r"Function \w+ already"),
    ],
)
