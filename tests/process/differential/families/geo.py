"""Geo commands. They use the keys of sorted sets, so they also meet scores that are no geohashes."""

import random

from ..grammar import Command, Family, Reply, Words

CENTERS = [(13.4, 52.5), (-179.9, 0.1), (10.1, 84.0), (-58.4, -34.6)]
CENTER = "(FROMMEMBER <place> | FROMLONLAT <longitude> <latitude>)"
SHAPE = "(BYRADIUS <length> <unit> | BYBOX <length> <length> <unit>)"
# Redis does not specify which members ANY selects, so its COUNT here exceeds their number.
SELECTION = "[ASC | DESC] [COUNT (1 | 3 | 0) | COUNT 1000 ANY | ANY]"
DETAILS = "[WITHDIST] [WITHHASH] [WITHCOORD]"


def coordinate(rng: random.Random, axis: int) -> str:
    if rng.random() < 0.01:
        return rng.choice(["181", "-200", "inf", "x"])
    value = rng.choice(CENTERS)[axis] + rng.uniform(-1, 1) * rng.choice([0.001, 0.09])
    return f"{value:.7f}"


def rounded(reply: Reply, words: Words) -> Reply:
    """Rounds coordinates, whose last digits depend on the version of Redis."""
    if isinstance(reply, list):
        return [rounded(element, words) for element in reply]
    whole, point, fraction = reply.partition(b".")
    return whole + point + fraction[:9] if fraction.isdigit() else reply


def found(reply: Reply, words: Words) -> Reply:
    """Ignores the order of the members unless the command asks for one."""
    reply = rounded(reply, words)
    if not isinstance(reply, list) or {b"ASC", b"DESC"} & {word.upper() for word in words}:
        return reply
    return [reply[0], *sorted(reply[1:], key=repr)]


FAMILY = Family(
    pools={
        "longitude": lambda rng: coordinate(rng, 0),
        "latitude": lambda rng: coordinate(rng, 1),
        "place": lambda rng: f"place-{rng.randrange(12)}",
        "length": [0, 1, 150, 150, 900, 4000, 4000, "2.5e3", -1],
        "unit": ["m", "km", "km", "KM", "mi", "ft", "yd"],
        "geo": ["geo1", "geo1", "geo1", "geo1", "geo2", "string1"],
    },
    commands=[
        Command("GEOADD <geo> [NX | XX | NX XX] [CH] (<longitude> <latitude> <place>)...", 4),
        Command("GEOADD <geo> (<longitude> <latitude> <many>)*30", 2, may_mutate=False),
        Command("GEODIST <geo> <place> <place> [<unit>]"),
        Command("GEOHASH (<geo> | <zset>) [(<place> | <member>)...]"),
        Command("GEOPOS (<geo> | <zset>) [(<place> | <member>)...]", normalize=rounded),
        Command(f"GEOSEARCH <geo> {CENTER} {SHAPE} {SELECTION} {DETAILS}", 5, normalize=found),
        Command(f"GEOSEARCH <geo> ({CENTER} | {SHAPE})*2 ASC WITHDIST", normalize=found),
        Command(f"GEOSEARCHSTORE (<geo> | <key>) <geo> {CENTER} {SHAPE} {SELECTION} [WITHHASH]"),
        Command(f"GEOSEARCHSTORE distances <geo> {CENTER} {SHAPE} STOREDIST", then=("DEL distances",)),
        Command(f"GEORADIUS <geo> <longitude> <latitude> <length> <unit> {SELECTION} ({DETAILS} | STORE geo2)",
                2, normalize=found),
        Command(f"GEORADIUS_RO <geo> <longitude> <latitude> <length> <unit> {DETAILS} [STORE geo2]", normalize=found),
        Command(f"GEORADIUSBYMEMBER <geo> <place> <length> <unit> {SELECTION} {DETAILS} [STORE geo2]", normalize=found),
        Command(f"GEORADIUSBYMEMBER_RO <geo> <place> <length> <unit> {SELECTION} {DETAILS}", normalize=found),
    ],
)
