"""Normalizers, which remove from a reply what may differ between two correct servers."""

from .grammar import Reply, Words


def unordered(reply: Reply, _words: Words) -> Reply:
    """Ignores the order of the elements."""
    return [reply[0], *sorted(reply[1:], key=repr)] if isinstance(reply, list) else reply


def unordered_pairs(reply: Reply, _words: Words) -> Reply:
    """Ignores the order of the pairs in a map or in a flat array."""
    if not isinstance(reply, list):
        return reply
    return [reply[0], len(reply), *sorted(zip(reply[1::2], reply[2::2]), key=repr)]


def shape(reply: Reply, words: Words) -> Reply:
    """Keeps only types and lengths of aggregates, for replies that are random."""
    if isinstance(reply, list):
        return [reply[0], *(shape(element, words) for element in reply[1:])]
    return reply if reply.startswith(b"_") else reply[:1]


def sign(reply: Reply, _words: Words) -> Reply:
    """Treats all positive integers as equal, for replies that depend on the clock."""
    return b":positive" if isinstance(reply, bytes) and reply.startswith(b":") and int(reply[1:]) > 0 else reply


def scanned(reply: Reply, words: Words) -> Reply:
    """Ignores the order in the reply to SCAN or SSCAN. COUNT must be large enough to finish in one call."""
    return [*reply[:2], unordered(reply[2], words)]


def scanned_pairs(reply: Reply, words: Words) -> Reply:
    """Like `scanned`, for HSCAN and ZSCAN."""
    return [*reply[:2], unordered_pairs(reply[2], words)]
