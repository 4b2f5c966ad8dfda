"""HyperLogLog commands. The final comparison of the data checks that both servers write the same strings."""

from ..grammar import Command, Family

# PFCOUNT stores its result in the string only in Redis, so these commands overwrite that part on both servers.
RESET_CACHE = ("PFADD $1", "SETRANGE $1 8 <stale-cache>")

FAMILY = Family(
    pools={
        "counter": ["visitors", "visitors", "buyers", "buyers", "readers", "string1", "list1"],
        "visitor": lambda rng: f"visitor-{rng.getrandbits(rng.randrange(1, 60))}",
        "stale-cache": [b"\x00" * 7 + b"\x80"],
    },
    commands=[
        Command("PFADD <counter> [<member>...]", 3),
        Command("PFADD <counter> <visitor>*1000"),
        Command("PFCOUNT <counter>", 3, then=RESET_CACHE, may_mutate=False),
        Command("PFCOUNT <counter> <counter>...", 2, may_mutate=False),
        Command("PFMERGE <counter> [<counter>...]", 2),
    ],
)
