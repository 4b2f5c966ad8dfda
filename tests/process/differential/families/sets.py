"""Set commands."""

from ..grammar import Command, Family
from ..replies import scanned, shape, unordered

FAMILY = Family(
    type="set",
    create="SADD $1 (<member>... | <member>*8 | <many>*200)",
    read=(Command("SMEMBERS $1", normalize=unordered), Command("SCARD $1")),
    commands=[
        Command("SADD <set> (<member>... | <member>... | <many>*100)", 5),
        Command("SREM <set> (<member>... | <many>*100)", 2),
        Command("SCARD <set>"),
        Command("SISMEMBER <set> <member>"),
        Command("SMISMEMBER <set> <member>..."),
        Command("SMEMBERS <set>", normalize=unordered),
        Command("SMOVE <set> <set> <member>", 3),
        Command("SPOP <set> [<count>]", normalize=shape, then=("SCARD $1", "DEL $1")),
        Command("SRANDMEMBER <set> [<sample>]", 2, normalize=shape),
        Command("SINTER <set>...", normalize=unordered),
        Command("SUNION <set>...", normalize=unordered),
        Command("SDIFF <set>...", normalize=unordered),
        Command("SINTERSTORE <set> <set>..."),
        Command("SUNIONSTORE <set> <set>..."),
        Command("SDIFFSTORE <set> <set>..."),
        Command("SINTERCARD (#<set>... | #<set>... | <count> <set>) [LIMIT <count>]", 2),
        Command("SSCAN <set> 0 [MATCH <pattern>] COUNT 10000", normalize=scanned, may_mutate=False),
    ],
)
