"""String commands."""

from ..grammar import INT64_MAX, Command, Difference, Family

EXPIRY = "EX <seconds> | PX <milliseconds> | EXAT <unix-seconds> | PXAT <unix-milliseconds>"

FAMILY = Family(
    type="string",
    create="SET $1 <value>",
    read=(Command("GET $1"),),
    pools={
        "offset": [0, 0, 1, 3, 20, 5000, -1],
        "text": ["ohmytext", "mynewtext", "abcabcabc", "cab", ""],
        "number": [0, 5, -5, "2.5", INT64_MAX, -INT64_MAX - 1],
    },
    commands=[
        Command("GET <string>", 2),
        Command("SET <string> (<value> | <number> | <text>)", 4),
        Command(f"SET <string> <value> [NX | XX] [GET] [{EXPIRY} | KEEPTTL]", 4),
        Command(f"SET <string> <value> (NX | XX | GET | KEEPTTL | PERSIST | {EXPIRY})*2"),
        Command("SETNX <string> <value>"),
        Command("SETEX <string> <seconds> <value>"),
        Command("PSETEX <string> <milliseconds> <value>"),
        Command("GETSET <string> <value>"),
        Command("GETDEL <string>"),
        Command(f"GETEX <string> [{EXPIRY} | PERSIST] [PERSIST | KEEPTTL]", 2),
        Command("MGET <string>..."),
        Command("MSET (<string> <value>)*2"),
        Command("MSETNX (<string> <value>) [<string> <value>]"),
        Command("MSETEX (1 <string> <value> | 2 (<string> <value>)*2) [NX | XX] [EX (9999 | 0) | KEEPTTL | GET]", 2,
                since=(8, 4), valkey_since=(9, 1)),
        Command("STRLEN <string>"),
        Command("APPEND <string> <value>"),
        Command("GETRANGE <string> <index> <index>", 2),
        Command("SUBSTR <string> <index> <index>"),
        Command("SETRANGE <string> <offset> <value>"),
        Command("INCR <string>"),
        Command("DECR <string>"),
        Command("INCRBY <string> <increment>"),
        Command("DECRBY <string> <increment>"),
        Command("INCRBYFLOAT <string> <float>", 2),
        Command("LCS <string> <string> [LEN] [IDX] [MINMATCHLEN <count>] [WITHMATCHLEN]", 2),
    ],
    differences=[
        Difference("Brusio adds in decimal, without rounding", r"^H?INCRBYFLOAT", r"^b'\$-?\d{15}", r"^b'\$-?\d{15}"),
        Difference("Valkey words the errors differently from Redis", "^MSETEX", "^b'-ERR", "numkeys|pairs", since=(9,)),
        Difference("MSETEX orders its events as in Valkey", "^events", "b'expire', b'set'", since=(8, 4), until=(9,)),
        Difference("LCS has a size limit", r"^LCS", brusio="^b.-ERR .*(too long|limit|memory)"),
    ],
)
