"""Where Valkey 9.1 differs from Redis, and Brusio follows Redis. docs/redis/differences.md has the list for users."""

import re

from .connection import is_error
from .grammar import Difference, Reply

# Valkey rejects hexadecimal scores, and accepts field TTLs after the year 4200. An accepted difference ends its round,
# and these words are frequent, so the generator replaces them.
REPLACED_WORDS = {b"0x10": b"16", b"%d" % 2 ** 46: b"%d" % (2 ** 46 - 1),
                  b"%d" % (2 ** 46 // 1000 + 1): b"%d" % (2 ** 46 // 1000)}

# Each pattern and its replacement are applied to the errors of both servers, and the round continues.
REWORDINGS = [
    (rb"\bValkey\b", b"Redis"),
    (rb"\bserver\.(?=\w)", b"redis."),
    (rb" script: \w+, on @", b" script: on @"),
    (rb"^(-NOSCRIPT No matching script\.) Please use EVAL\.", rb"\1"),
    (rb"(?s)^-ERR member .* does not exist", b"-ERR could not decode requested zset member"),
    (rb"BYRADIUS, BYBOX and BYPOLYGON", b"BYRADIUS and BYBOX"),
    (rb"(Unknown|calling) Redis command", rb"\1 command"),
    (rb"Lua redis lib command", b"Command"),
    (rb"Could not find scripting engine '(\w+)'", rb"Unexpected engine in script shebang: #!\1"),
    (rb"this redis lib call", b"this call"),
    (rb"Error registering functions: ERR Library names", b"Function names"),
    (rb"Error registering functions: ERR (?=Function already exists)", b""),
]

FIELD_COMMANDS = "^H(P?EXPIRE(AT|TIME)?|P?TTL|PERSIST|GETDEL|[GS]ETEX) "
TWO_MEMBERS = r'\{".*":.*,".*":'
TWO_STREAMS = r".*\$stream\d.*\$stream\d"

DIFFERENCES = [
    Difference("BITCOUNT accepts a start without an end", r"^BITCOUNT \S+ \S+$", brusio="syntax error"),
    Difference("A past expiry time publishes `expired`", "^events", redis="b'expired'", brusio="b'del'"),
    Difference("A field's past expiry time publishes `hexpired`", "^events", redis="b'hexpired'", brusio="b'hdel'"),
    Difference("Invalid arguments of the commands on fields get other errors", FIELD_COMMANDS,
               redis="^b.-(ERR|WRONGTYPE)", brusio="^b.-(ERR|WRONGTYPE)"),
    Difference("HGETDEL and the commands that read TTLs ignore the word FIELDS", FIELD_COMMANDS,
               brusio="Mandatory argument FIELDS"),
    Difference("HEXPIRETIME rounds to the nearest second, and not up", "^HEXPIRETIME", redis=r":400000000\d'",
               brusio=r":400000000[1-9]'"),
    Difference("GETEX validates the time before it finds the key", "^GETEX", redis="-ERR (invalid expire|value is not)",
               brusio="^b'(_|-WRONGTYPE)"),
    Difference("Lua tables have another order", r"^EVAL.*(cjson\.encode|cmsgpack\.pack).*verbatim_string",
               redis="format.*string", brusio="string.*format"),
    Difference("Lua tables have another order", r"^EVAL.*cjson\.decode\(ARGV", redis=TWO_MEMBERS, brusio=TWO_MEMBERS),
    Difference("The names of functions are checked after the library has run", "^FUNCTION LOAD", redis="-ERR",
               brusio="Function (already exists|names can)"),
    Difference("A script's unknown subcommand gets the error of a client", "", redis="unknown subcommand",
               brusio="Unknown command called from script", mode="lua"),
    Difference("XREAD omits one of two streams if its newest entry has been deleted", r"^XREAD .* \+",
               redis=f"^(?!{TWO_STREAMS})", brusio=TWO_STREAMS),
]


def normalized(reply: Reply) -> Reply:
    """Gives errors a common wording, and removes the lag of consumer groups, which differs from that of Redis 8."""
    if isinstance(reply, list):
        return [normalized(element) for previous, element in zip([None, *reply], reply) if previous != b"$lag"]
    if is_error(reply):
        for pattern, replacement in REWORDINGS:
            reply = re.sub(pattern, replacement, reply)
    return reply
