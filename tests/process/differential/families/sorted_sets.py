"""Sorted-set commands."""

import random

from .. import replies
from ..grammar import Command, Difference, Family

COMBINE = "[WEIGHTS <weight> <weight>] [AGGREGATE (SUM | MIN | MAX)]"
LIMIT = "[LIMIT <count> <count>]"


def score(rng: random.Random) -> str:
    """Binary fractions, whose sums and products both servers print in the same way."""
    return rng.choice(["0", "1", "1", "2", "2.5", "-3", "-0.25", "inf", "-inf", "+7", "1e2", "0x10",
                       str(rng.randrange(100)), str(rng.randrange(100))])


def bound(rng: random.Random) -> str:
    return rng.choice(["", "", "("]) + rng.choice(["-inf", "+inf", "inf", "0", "1", "2.5", "-3", "10", "50", "1e3", ""])


def member_bound(rng: random.Random) -> str:
    member = rng.choice(["", "a", "b", "c", "m" * 200, "m" * 200 + "1", f"member-{rng.randrange(300)}"])
    return rng.choice(["-", "+", "[" + member, "[" + member, "(" + member, "(" + member])


def by_member(syntax: str) -> Command:
    """Ranges by member are defined only if all scores are equal, so they use a key of their own."""
    return Command(syntax, may_mutate=False)


FAMILY = Family(
    type="zset",
    create="ZADD $1 (<score> <member>)...",
    read=(Command("ZRANGE $1 0 -1 WITHSCORES"),),
    pools={
        "score": score,
        "weight": [1, 2, 0, "0.5", "inf", 3],
        "bound": bound,
        "lex": member_bound,
        "draws": [0, 1, 2, 5, 1000, -1, -7],
    },
    commands=[
        Command("ZADD <zset> (<score> <member>)...", 4),
        Command("ZADD <zset> (<score> <many>)*80", 2),
        Command("ZADD <zset> [NX | XX] [GT | LT] [CH] (<score> <member>)...", 4),
        Command("ZADD <zset> [NX | XX] [GT | LT | XX] INCR <score> <member> [<score> <member>]", 2),
        Command("ZINCRBY <zset> <score> <member>", 2),
        Command("ZREM <zset> <member>...", 2),
        Command("ZCARD <zset>"),
        Command("ZSCORE <zset> <member>"),
        Command("ZMSCORE <zset> <member>..."),
        Command("ZRANK <zset> <member>", may_mutate=False),
        Command("ZREVRANK <zset> <member>", may_mutate=False),
        Command("ZRANK <zset> <member> [WITHSCORE]", since=(7, 2)),
        Command("ZREVRANK <zset> <member> [WITHSCORE]", since=(7, 2)),
        Command("ZSCAN <zset> 0 [MATCH <pattern>] COUNT 100000", normalize=replies.scanned_pairs, may_mutate=False),
        Command("ZSCAN <zset> 0 NOSCORES COUNT 100000 [NOVALUES]", normalize=replies.scanned, may_mutate=False,
                since=(8,)),
        Command("ZRANDMEMBER <zset> [<draws> [WITHSCORES]]", normalize=replies.shape),
        Command("ZPOPMIN <zset> [<count>]"),
        Command("ZPOPMAX <zset> [<count>]"),
        Command("BZPOPMIN <zset>... <timeout>", may_mutate=False),
        Command("BZPOPMAX <zset>... <timeout>", may_mutate=False),
        Command("ZMPOP #<zset>... (MIN | MAX) [COUNT <count>]"),
        Command("BZMPOP <timeout> #<zset>... (MIN | MAX) [COUNT <count>]"),
        Command("ZRANGE <zset> <index> <index> [REV] [WITHSCORES] [LIMIT 0 (1 | -1)]", 2),
        Command(f"ZRANGE <zset> <bound> <bound> BYSCORE [REV] {LIMIT} [WITHSCORES] [BYLEX | REV | REV]", 3),
        Command("ZRANGESTORE <zset> <zset> <index> <index> [REV]"),
        Command(f"ZRANGESTORE <zset> <zset> <bound> <bound> BYSCORE [REV] {LIMIT}"),
        Command("ZREVRANGE <zset> <index> <index> [WITHSCORES]"),
        Command(f"ZRANGEBYSCORE <zset> <bound> <bound> [WITHSCORES] {LIMIT}", 2),
        Command(f"ZREVRANGEBYSCORE <zset> <bound> <bound> [WITHSCORES] {LIMIT}", 2),
        Command("ZCOUNT <zset> <bound> <bound>"),
        Command("ZREMRANGEBYRANK <zset> <index> <index>"),
        Command("ZREMRANGEBYSCORE <zset> <bound> <bound>"),
        by_member("ZADD words (0 <member>)..."),
        by_member("ZADD words (0 <many>)*80"),
        by_member(f"ZRANGE words (<lex> | a) <lex> BYLEX [REV] {LIMIT} [WITHSCORES]"),
        by_member(f"ZRANGESTORE <zset> words <lex> <lex> BYLEX [REV] {LIMIT}"),
        by_member(f"ZRANGEBYLEX words <lex> <lex> {LIMIT}"),
        by_member(f"ZREVRANGEBYLEX words <lex> <lex> {LIMIT}"),
        by_member("ZLEXCOUNT words <lex> (<lex> | <lex> | +x)"),
        by_member("ZREMRANGEBYLEX words <lex> <lex>"),
        Command(f"ZUNION #(<zset> [<zset>]) {COMBINE} [WITHSCORES]", 2),
        Command(f"ZINTER #(<zset> [<zset>]) {COMBINE} [WITHSCORES]", 2),
        Command("ZDIFF #<zset>... [WITHSCORES]"),
        Command(f"ZUNIONSTORE <zset> #(<zset> <zset> [<key>]) {COMBINE}"),
        Command(f"ZINTERSTORE <zset> #(<zset> <zset> [<key>]) {COMBINE}"),
        Command("ZDIFFSTORE <zset> #(<zset> [<key>])"),
        Command("ZINTERCARD #(<zset> [<key>]) [LIMIT <count>]"),
    ],
    differences=[
        Difference("Brusio stores the score -0 as 0", r"^B?Z", redis=r"[$,]\d*-0\b(?!\.)"),
        Difference("A negative offset can select members", "^Z.*RANGE.* LIMIT -", since=(7, 4)),
    ],
)
