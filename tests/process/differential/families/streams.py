"""Stream commands."""

from ..grammar import Command, Difference, Family, Reply, Words
from ..replies import shape

LAST_ID = f"{2 ** 64 - 1}-{2 ** 64 - 1}"
TRIM = "MAXLEN [=] <length> | MINID [=] <id>"
MODE = "KEEPREF | DELREF | ACKED | ACKED"
IDS = "IDS (1 <id> | 3 <id>*3 | <count> <id>)"
BLOCK = "BLOCK (2 | 2 | 2 | -1)"
CLAIM_OPTIONS = "[IDLE <idle> | TIME (1000 | -5)] [RETRYCOUNT <count>] [FORCE] [JUSTID] [LASTID <id>]"
TIME_FIELDS = (b"$idle", b"$inactive", b"$seen-time", b"$active-time")
INTERNAL_FIELDS = (b"$radix-tree-keys", b"$radix-tree-nodes")
# Redis 8.8 describes idempotent producers and XNACK, which Brusio does not have.
FIELDS_OF_8_8 = (b"$idmp-duration", b"$idmp-maxsize", b"$pids-tracked", b"$iids-tracked", b"$iids-added",
                 b"$iids-duplicates", b"$nacked-count")
# Redis 7.0 lacks the first two fields, and miscounts the other two after trimming.
FIELDS_SINCE_7_2 = (b"$inactive", b"$active-time", b"$entries-read", b"$lag")


def coarse(time: Reply) -> Reply:
    """The times in these commands are either nearly equal or weeks apart."""
    return time if time == b":-1" else len(time) // 7


def without_idle_times(reply: Reply, words: Words) -> Reply:
    """For the extended form of XPENDING."""
    return reply if len(words) == 3 else [reply[0], *([*row[:3], coarse(row[3]), row[4]] for row in reply[1:])]


def described(reply: Reply, ignored: tuple[bytes, ...]) -> Reply:
    """For XINFO."""
    if not isinstance(reply, list):
        return reply
    result = []
    for name, value in zip([None, *reply], reply):
        if name in TIME_FIELDS:
            value = coarse(value)
        elif name == b"$pending" and isinstance(value, list):
            value = [value[0], *([*row[:-2], coarse(row[-2]), row[-1]] for row in value[1:])]
        if name not in ignored and value not in ignored:
            result.append(described(value, ignored))
    return result


def without_unused_consumers(reply: Reply) -> Reply:
    """Redis 7.0 does not create a consumer that has read or claimed nothing."""
    if not isinstance(reply, list):
        return reply
    return [without_unused_consumers(item) for item in reply if not (
        isinstance(item, list) and (b"$idle" in item or b"$seen-time" in item) and b":0" in item)]


def info(reply: Reply, _words: Words) -> Reply:
    return without_unused_consumers(described(reply, INTERNAL_FIELDS + FIELDS_SINCE_7_2 + FIELDS_OF_8_8))


def complete_info(reply: Reply, _words: Words) -> Reply:
    return described(reply, INTERNAL_FIELDS + FIELDS_OF_8_8)


FAMILY = Family(
    type="stream",
    create="XADD $1 1-* a 1;" * 3 + "XADD $1 2-* <member> <value>;" * 4 + "XGROUP CREATE $1 g1 0;"
           "XREADGROUP GROUP g1 alice COUNT (1 | 3 | 5) STREAMS $1 >",
    read=(Command("XINFO STREAM $1 FULL COUNT 0", normalize=info),),
    pools={
        "id": lambda rng: rng.choice([f"{rng.randint(1, 3)}-{rng.randint(0, 4)}"] * 12 + [
            rng.randint(0, 4), rng.randint(0, 4), "0-0", "9-0", "-", "+", "1-", "1-*", "(1-1", "$", ">"]),
        "new-id": ["2-*"] * 3 + ["3-*"] * 8 + ["3-9", "4", "4-*", "0-0", "0-*", "-", "3-x"],
        "bound": lambda rng: rng.choice(["", "", "("]) + rng.choice([
            "-", "+", "0-0", LAST_ID, str(rng.randint(0, 4)), *[f"{rng.randint(1, 3)}-{rng.randint(0, 4)}"] * 5]),
        "length": [0, 1, 3, 5, 8, 100, 100, -1],
        "group": ["g1"] * 6 + ["g2", "g2", "g" * 200],
        "consumer": ["alice", "alice", "bob", "al", "", "c" * 200],
        "idle": [0, 0, 0, 0, -1, 5_000_000_000],
        "min-idle": [0, 0, 0, 0, -1, 1_000_000_000],
    },
    commands=[
        Command("XADD <stream> [NOMKSTREAM] <new-id> (<member> <value>)...", 6),
        Command(f"XADD <stream> ({TRIM}) [NOMKSTREAM | LIMIT <count> | MAXLEN 5] <new-id> <member> <value>", 2),
        Command("XADD scratch * <member> <value>", 0.3, normalize=shape, then=("XLEN $1", "DEL $1")),
        Command(f"XADD scratch ({LAST_ID} | 5-{2 ** 64 - 1}) a 1", 0.3,
                then=("XADD scratch (5-* | 6-*) a 2", "DEL scratch")),
        Command(f"XTRIM <stream> ({TRIM}) [LIMIT <count>]"),
        Command("XTRIM <stream> (MAXLEN ~ (100 | 1000) | MINID ~ 1-0) [LIMIT <count>]", 0.5),
        Command("XDEL <stream> <id>...", 2),
        *(Command(pattern, 2, since=(8, 8), valkey_since=(9, 2)) for pattern in (
            f"XDELEX <stream> [{MODE}] {IDS} [{MODE}]", f"XACKDEL <stream> <group> [{MODE}] {IDS}",
            f"XTRIM <stream> ({TRIM}) ({MODE})", f"XADD <stream> ({MODE}) [{TRIM}] <new-id> <member> <value>")),
        Command("XLEN <stream>"),
        Command("XRANGE <stream> (<bound> <bound> | - +) [COUNT <count>]", 2),
        Command("XREVRANGE <stream> (<bound> <bound> | + -) [COUNT <count>]", 2),
        Command("XSETID <stream> <id> [ENTRIESADDED <length>] [MAXDELETEDID <id>]"),
        Command("XREAD [COUNT <count>] STREAMS (<stream> (<id> | $) | <stream>*2 (<id> | $)*2)", 3),
        Command(f"XREAD {BLOCK} STREAMS (<stream> (<id> | $) | <stream>*2 (<id> | $)*2)", 0.5),
        Command("XREAD (NOACK | GROUP g1 alice) STREAMS <stream> 0", 0.2),
        Command(f"XREAD [COUNT <count>] [{BLOCK}] STREAMS <stream>*2 + (+ | <id>)", 2, since=(9,)),
        Command(f"XREADGROUP GROUP <group> <consumer> {BLOCK} STREAMS <stream> (> | <id>)", 0.5),
        Command("XREADGROUP GROUP <group> <consumer> [COUNT <count>] [NOACK] STREAMS"
                " (<stream> (> | > | 0 | <id>) | <stream>*2 (> | <id>)*2)", 6),
        Command("XREADGROUP COUNT 1 NOACK STREAMS <stream> >", 0.1),
        Command("XACK <stream> <group> <id>...", 2),
        Command("XPENDING <stream> <group>"),
        Command("XPENDING <stream> <group> [IDLE <min-idle>] (<bound> <bound> | - +) <count> [<consumer>]", 3,
                normalize=without_idle_times),
        Command(f"XCLAIM <stream> <group> <consumer> <min-idle> <id>... {CLAIM_OPTIONS}", 4),
        Command("XAUTOCLAIM <stream> <group> <consumer> <min-idle> (<bound> | 0) [COUNT <count>] [JUSTID]", 3),
        Command("XGROUP CREATE <stream> <group> (<id> | $ | 0) [MKSTREAM] [ENTRIESREAD <length>]", 2),
        Command("XGROUP SETID <stream> <group> (<id> | $ | 0) [ENTRIESREAD <length>]"),
        Command("XGROUP DESTROY <stream> <group>", 0.4),
        Command("XGROUP CREATECONSUMER <stream> <group> <consumer>"),
        Command("XGROUP DELCONSUMER <stream> <group> <consumer>"),
        Command("XINFO STREAM <stream> [FULL [COUNT <count>]]", 2, normalize=info),
        Command("XINFO GROUPS <stream>", 0.3, normalize=info),
        Command("XINFO CONSUMERS <stream> <group>", normalize=info),
        Command("XINFO (CONSUMERS <stream> <group> | GROUPS <stream> | STREAM <stream> FULL)", 5,
                normalize=complete_info, since=(7, 2, 11)),
    ],
    differences=[
        Difference("The lag is never negative", "^XINFO", redis=r"lag', b':-"),
        Difference("An empty read creates the consumer", "^XINFO GROUPS|^XGROUP CREATECONSUMER", until=(7, 2)),
        Difference("An empty read creates the consumer", "^events", brusio="createconsumer", until=(7, 2)),
        Difference("XREAD accepts the id +", r"^XREAD.* \+", redis="Invalid stream ID", until=(9,)),
        Difference("Valkey finds no last entry once the newest has been deleted", r"^XREAD .* \+", redis="^b'_"),
        Difference("Scripts may use BLOCK", "^XREAD", redis="not allowed with BLOCK", until=(8,)),
        Difference("The error was reworded", "^XREAD", redis="Unbalanced XREAD", brusio="Unbalanced", until=(7, 2)),
        Difference("The error was corrected", "^XADD", redis="too large", brusio="equal or smaller", until=(7, 2)),
        Difference("XSETID checks the deleted ids", "^XSETID", brusio="current max_deleted", until=(7, 2)),
    ],
)
