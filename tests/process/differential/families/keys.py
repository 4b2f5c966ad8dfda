"""Commands that work on keys of any type."""

from ..grammar import INT64_MAX, Command, Difference, Family
from ..replies import shape, sign

CONDITIONS = "[NX | XX | GT | LT] [XX | GT | LT]"

FAMILY = Family(
    pools={
        # A TTL either outlasts the test or is invalid. Each relative TTL is new, so that GT and LT never compare two
        # TTLs that differ only by the time between two commands.
        "seconds": lambda rng: rng.choice([rng.randrange(10 ** 5, 10 ** 9)] * 5 + [0, -1, INT64_MAX]),
        "milliseconds": lambda rng: rng.choice([rng.randrange(10 ** 8, 10 ** 12)] * 5 + [0, -1, INT64_MAX]),
        "unix-seconds": [33177117420, 33177117420, 33177117421, 44177117420, 0, -1, INT64_MAX],
        "unix-milliseconds": [33177117420000, 33177117420000, 33177117420499, 44177117420500, 0, -1],
        # A string, a list and a hash, as DUMP of Redis 7.0 returns them.
        "payload": [bytes.fromhex("0004746578740a007cf3266dcab5a531"),
                    bytes.fromhex("1201020d0d0000000200816102816202ff0a0068eb0a891341bbb1"),
                    bytes.fromhex("100d0d0000000200816602817602ff0a0020f13d442354089d")],
    },
    commands=[
        Command("SET <string> <value>", 3),
        Command("DEL <key> [<key>]", 0.5),
        Command("UNLINK <key> [<key>]", 0.5),
        Command("EXISTS <key>..."),
        Command("TOUCH <key>..."),
        Command("TYPE <key>"),
        Command("RENAME <key> <key>"),
        Command("RENAMENX <key> <key>"),
        Command("COPY <key> <key> [DB 0] [REPLACE]", 3),
        Command(f"EXPIRE <key> <seconds> {CONDITIONS}"),
        Command(f"PEXPIRE <key> <milliseconds> {CONDITIONS}"),
        Command(f"EXPIREAT <key> <unix-seconds> {CONDITIONS}"),
        Command(f"PEXPIREAT <key> <unix-milliseconds> {CONDITIONS}"),
        Command("PEXPIREAT <key> <unix-milliseconds>", then=("EXPIRETIME $1", "PEXPIRETIME $1"), may_mutate=False),
        Command("PERSIST <key>"),
        Command("TTL <key>", normalize=sign),
        Command("PTTL <key>", normalize=sign),
        Command("EXPIRETIME <key>", normalize=sign),
        Command("PEXPIRETIME <key>", normalize=sign),
        Command("DUMP <key>", 0.5, normalize=shape, may_mutate=False),
        Command("RESTORE <key> (0 | 1 | 33177117420000) <payload> ABSTTL [REPLACE]", 2, may_mutate=False),
        Command("SET <key> <value> [NX | XX] [GET] (EXAT | PXAT) 1", since=(8, 8), may_mutate=False),
        Command("RESTORE <key> (0 | -1 | <milliseconds>) <value> [REPLACE] [ABSTTL] [IDLETIME <count> | FREQ <count>]"),
    ],
    differences=[
        Difference("RESTORE rejects a TTL that overflows", f"^RESTORE .* {INT64_MAX} ", brusio="invalid expire time"),
    ],
)
