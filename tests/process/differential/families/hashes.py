"""Hash commands."""

from ..grammar import Command, Difference, Family
from ..replies import scanned, scanned_pairs, shape, unordered, unordered_pairs

FAMILY = Family(
    type="hash",
    create="HSET $1 ((<member> <value>)... | (<many> <value>)*150)",
    read=(Command("HGETALL $1", normalize=unordered_pairs), Command("HLEN $1")),
    pools={"sample": [0, 1, 2, 5, 100, 1000, -1, -3, -200, -2 ** 63, -2 ** 63, "1.5"]},
    commands=[
        Command("HSET <hash> (<member> (<value> | <number>))...", 4),
        Command("HMSET <hash> (<member> <value>)..."),
        Command("HSETNX <hash> <member> <value>"),
        Command("HGET <hash> <member>", 2),
        Command("HMGET <hash> <member>..."),
        Command("HDEL <hash> (<member>... | <many>*100)", 3),
        Command("HLEN <hash>"),
        Command("HSTRLEN <hash> <member>"),
        Command("HEXISTS <hash> <member>"),
        Command("HKEYS <hash>", normalize=unordered),
        Command("HVALS <hash>", normalize=unordered),
        Command("HGETALL <hash>", normalize=unordered_pairs),
        Command("HINCRBY <hash> <member> <increment>", 3),
        Command("HINCRBYFLOAT <hash> <member> (<float> | <float> | <float> | inf)", 3),
        Command("HRANDFIELD <hash> [<sample> [WITHVALUES]]", 2, normalize=shape),
        Command("HSCAN <hash> 0 [MATCH <pattern>] COUNT 10000 [COUNT 0 | TYPE hash | MATCH]", 2,
                normalize=scanned_pairs, may_mutate=False),
        Command("HSCAN <hash> 0 NOVALUES [MATCH <pattern>] COUNT 10000 [NOSCORES]", normalize=scanned,
                may_mutate=False, since=(8,)),
        Command("HSCAN <hash> (x | 1x | 99999999999999999999)", 0.3, may_mutate=False),
    ],
    differences=[
        Difference("Only Valkey has NOSCORES", "^[HZ]SCAN.* NOSCORES", redis="syntax error", since=(7, 4)),
    ],
)
