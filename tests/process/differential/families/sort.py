"""SORT and SORT_RO."""

from ..grammar import Command, Difference, Family

OPTIONS = "[LIMIT <index> <index>] [GET <lookup>] [GET <lookup>] [ASC | DESC]"

FAMILY = Family(
    pools={
        "id": [1, 2, 3, 4, 5, 6, 10, -1, "2.5", "1e1"],
        "weight": ["1", "1", "2", "-3", "0.5", "10", "", "inf", " 4"],
        "lookup": ["#", "weight-*", "object-*->field", "object-*", "weight-*->field", "object-*->", "constant"],
        "weight-key": [f"weight-{number}" for number in range(1, 7)],
        "object-key": [f"object-{number}" for number in range(1, 7)],
    },
    commands=[
        Command("RPUSH ids <id>...", 2),
        Command("SADD id-set <id>...", 2),
        Command("SET <weight-key> <weight>", 2),
        Command("HSET <object-key> field <weight>", 2),
        Command(f"SORT (ids | id-set | <key>) [ALPHA] {OPTIONS} [STORE (sorted | <key>)]", 4),
        Command(f"SORT_RO (ids | id-set | <key>) [ALPHA] {OPTIONS} [STORE sorted]", 2),
        Command(f"SORT (ids | id-set) BY (weight-* | object-*->field) {OPTIONS} [STORE sorted]", 4, may_mutate=False),
        # The order of a set without sorting, and of equal weights with ALPHA, is unspecified.
        Command(f"SORT (ids | list1) BY nosort {OPTIONS} [STORE sorted]", 2),
        Command("SORT id-set BY nosort [DESC] STORE sorted", may_mutate=False),
        Command("SORT (ids | id-set) BY weight-* ALPHA GET weight-* [DESC]", may_mutate=False),
    ],
    differences=[
        Difference("A weight may not start with a space", "^SORT", redis="converted into double", since=(7, 4)),
    ],
)
