"""List commands."""

from ..grammar import Command, Difference, Family

FAMILY = Family(
    type="list",
    create="RPUSH $1 (<member>... | <member>*10 | <member>*300)",
    read=(Command("LRANGE $1 0 -1"), Command("LLEN $1")),
    pools={"end": ["LEFT", "RIGHT"]},
    commands=[
        Command("LPUSH <list> (<member>... | <value>)", 4),
        Command("RPUSH <list> (<member>... | <member>*100)", 4),
        Command("LPUSHX <list> <member>..."),
        Command("RPUSHX <list> <member>..."),
        Command("LPOP <list> [<count>]"),
        Command("RPOP <list> [<count>]"),
        Command("LMPOP (#<list>... | #<list>... | <count> <list>) <end> [COUNT <count>]"),
        Command("LLEN <list>"),
        Command("LINDEX <list> <index>"),
        Command("LSET <list> (0 | 1 | 50 | -1 | -3 | 1000 | -1000) <value>"),
        Command("LRANGE <list> <index> <index>", 2),
        Command("LTRIM <list> <index> <index>"),
        Command("LINSERT <list> (BEFORE | AFTER) <member> <member>", 2),
        Command("LREM <list> <index> <member>", 2),
        Command("LPOS <list> <member> [RANK <index>] [COUNT <count>] [MAXLEN <count>]", 3),
        Command("LMOVE <list> <list> <end> <end>", 2),
        Command("RPOPLPUSH <list> <list>"),
        Command("BLPOP <list>... <timeout>"),
        Command("BRPOP <list>... <timeout>"),
        Command("BLMPOP <timeout> #<list>... <end> [COUNT <count>]"),
        Command("BLMOVE <list> <list> <end> <end> <timeout>"),
        Command("BRPOPLPUSH <list> <list> <timeout>"),
    ],
    differences=[
        Difference("Scripts may call blocking commands", r"\bB[LRZ]", redis="not allowed from script", until=(7, 2)),
        Difference("A huge timeout overflowed", "^B", redis="is negative", brusio="is out of range", until=(7, 2)),
    ],
)
