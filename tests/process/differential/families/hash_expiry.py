"""The TTLs of hash fields. For older servers, test_field_expiry.py replays a recording of this family."""

from ..grammar import INT64_MAX, NEVER, Command, Difference, Family, Reply, Words
from ..replies import sign, unordered_pairs

FIXED_SECONDS = 4_000_000_000
FIELDS = "FIELDS #<field>..."
PAIRS = "FIELDS (1 <field> <digit> | 2 (<field> <digit>)*2 | 5 (<field> <digit>)*5)"
TIME = "EX <field-ttl> | PX <field-ttl> | EXAT <field-time> | PXAT <field-time-ms>"


def signs(reply: Reply, words: Words) -> Reply:
    return [sign(item, words) for item in reply]


def fixed_times(reply: Reply, words: Words) -> Reply:
    """Keeps the times that were given as Unix times. The others depend on the clock."""
    least = FIXED_SECONDS * (1000 if words[0].upper() == b"HPEXPIRETIME" else 1)
    return [reply[0], *(item if int(item[1:]) >= least else sign(item, words) for item in reply[1:])]


FAMILY = Family(
    pools={
        "field": ["a", "a", "b", "b", "c", "d", "1", "fields", "member-7"],
        "digit": range(10),
        "field-ttl": [5_000_000] * 6 + [0, INT64_MAX],
        "field-time": [FIXED_SECONDS, FIXED_SECONDS + 1, FIXED_SECONDS + 2] * 2 + [1, 2 ** 46 // 1000 + 1],
        "field-time-ms": [FIXED_SECONDS * 1000 + ms for ms in (0, 1, 999, 1000, 1500)] + [0, 2 ** 46 - 1, 2 ** 46],
    },
    commands=[
        Command("HSET <hash> (<field> <digit>)...", 4),
        Command("HDEL <hash> <field>", 0.5),
        Command("HINCRBY <hash> <field> <digit>"),
        Command("HINCRBYFLOAT <hash> <field> <digit>", 0.5),
        Command("HGETALL <hash>", normalize=unordered_pairs),
        Command("RENAME <hash> <hash>", 0.3),
        Command("COPY <hash> <hash> REPLACE", 0.5),
        # With a TTL, the result of GT and LT would depend on the clock.
        Command(f"HEXPIRE <hash> <field-ttl> [NX | XX] {FIELDS}", since=(7, 4)),
        Command(f"HPEXPIRE <hash> <field-ttl> [NX | XX] {FIELDS}", since=(7, 4)),
        Command(f"HEXPIREAT <hash> <field-time> [NX | XX | GT | LT] {FIELDS}", 2, since=(7, 4)),
        Command(f"HPEXPIREAT <hash> <field-time-ms> [NX | XX | GT | LT] {FIELDS}", 3, since=(7, 4)),
        Command(f"HPEXPIREAT <hash> <field-time-ms> [GT | LT] {FIELDS} (GT | LT | {FIELDS})", since=(8, 8),
                valkey_since=NEVER),
        Command(f"HPERSIST <hash> {FIELDS}", since=(7, 4)),
        Command(f"HTTL <hash> {FIELDS}", normalize=signs, since=(7, 4)),
        Command(f"HPTTL <hash> {FIELDS}", normalize=signs, since=(7, 4)),
        Command(f"HEXPIRETIME <hash> {FIELDS}", 2, normalize=fixed_times, since=(7, 4)),
        Command(f"HPEXPIRETIME <hash> {FIELDS}", 3, normalize=fixed_times, since=(7, 4)),
        Command(f"HGETDEL <hash> {FIELDS}", since=(8,)),
        Command(f"HGETEX <hash> [{TIME} | PERSIST] {FIELDS}", 2, since=(8,)),
        Command(f"HGETEX <hash> [PERSIST] {FIELDS} ({TIME} | KEEPTTL)", 0.5, since=(8, 8), valkey_since=NEVER),
        Command(f"HSETEX <hash> [FNX | FXX] [{TIME} | KEEPTTL] {PAIRS}", 4, since=(8,)),
        Command(f"HSETEX <hash> [FNX | KEEPTTL] {PAIRS} ({TIME} | FXX | PERSIST)", since=(8, 8), valkey_since=NEVER),
    ],
    differences=[
        Difference("The errors were reworded", "^H(P?EXPIRE(AT)?|[GS]ETEX) ", redis="-ERR", brusio="-ERR",
                   until=(8, 8)),
    ],
)
