"""Where Valkey 9.1 differs from Redis, and Brusio follows Redis. docs/redis/differences.md has the list for users."""

import re

from .connection import is_error
from .grammar import Difference, Reply

# Valkey rejects hexadecimal scores. Most rounds would end at one, so they are generated in decimal.
REPLACED_WORDS = {b"0x10": b"16"}

# Each pattern and its replacement are applied to the errors of both servers, and the round continues.
REWORDINGS = [
    (rb"\bValkey\b", b"Redis"),
    (rb"\bserver\.(?=\w)", b"redis."),
    (rb" script: \w+, on @", b" script: on @"),
    (rb"^(-NOSCRIPT No matching script\.) Please use EVAL\.", rb"\1"),
    (rb"(?s)^-ERR member .* does not exist", b"-ERR could not decode requested zset member"),
]

DIFFERENCES = [
    Difference("BITCOUNT accepts a start without an end", r"^BITCOUNT \S+ \S+$", brusio="syntax error"),
    Difference("A past expiry time publishes `expired`", "^events", redis="b'expired'", brusio="b'del'"),
    Difference("The arguments of field expiry are parsed differently", "^H(P?EXPIRE(AT)?|[GS]ETEX) ", redis="-ERR",
               brusio="-ERR"),
    Difference("A field can expire after the year 4200", "^H(P?EXPIRE(AT)?|[GS]ETEX) ", brusio="invalid expire time"),
]


def reworded(reply: Reply) -> Reply:
    """Gives the errors in a reply the wording that is common to both servers."""
    if isinstance(reply, list):
        return [reworded(element) for element in reply]
    if is_error(reply):
        for pattern, replacement in REWORDINGS:
            reply = re.sub(pattern, replacement, reply)
    return reply
