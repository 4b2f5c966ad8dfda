"""Bitmap commands."""

from ..grammar import INT64_MAX, Command, Difference, Family

GET = "GET <bit-type> <field-offset>"
WRITE = "(SET | INCRBY) <bit-type> <field-offset> <field-value>"

FAMILY = Family(
    pools={
        "bit": [0, 1, 1, 2],
        "bit-offset": [0, 1, 7, 8, 63, 64, 100, 1601, 30000, -1, 2 ** 32],
        "bit-type": ["u1", "i1", "u4", "i5", "u8", "i8", "i16", "u31", "u63", "i63", "i64", "u64", "i0", "x8"],
        "field-offset": [0, 0, 3, 8, 61, 100, "#0", "#1", "#3", "#-1", 2 ** 32],
        # Redis saturates values below -2 ** 62 in the wrong direction.
        "field-value": [0, 1, -1, 15, 127, 128, -129, 1000, 2 ** 62, INT64_MAX, -2 ** 62],
        "ones": [b"\xff", b"\xff" * 20, b"\xff" * 17 + b"\xf0", b"\x00" * 17 + b"\x01"],
    },
    commands=[
        Command("SET <string> <ones>"),
        Command("SETBIT <string> <bit-offset> <bit>", 2),
        Command("GETBIT <string> <bit-offset>"),
        Command("BITCOUNT <string> [<index> <index> [BYTE | BIT]]", 3),
        Command("BITPOS <string> <bit> [<index> [<index> [BYTE | BIT]]]", 3),
        Command("BITOP (AND | OR | XOR) <key> <string>...", 2),
        Command("BITOP NOT <key> <string> [<string>]"),
        Command(f"BITFIELD <string> [({GET} | {WRITE} | OVERFLOW (WRAP | SAT | FAIL))...]", 2),
        Command(f"BITFIELD <string> OVERFLOW (WRAP | SAT | FAIL) {WRITE} [{GET}]", 4),
        Command(f"BITFIELD_RO <string> [{GET}] [{GET} | {WRITE}]"),
    ],
    differences=[
        Difference("The arguments are checked before the key", "^BIT(COUNT|POS)", brusio="-ERR",
                   redis="':(0|-1)'|WRONGTYPE", until=(7, 4)),
    ],
)
