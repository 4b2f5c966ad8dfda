#include "base/memory_account.h"

enum {
    KIB = 1 << 10,
    MIB = 1 << 20,
    RECORD_BYTES = 9 * MIB // the largest value, with its key and the pages that refer to it
};

struct share_rule {
    unsigned numerator;
    unsigned denominator;
    size_t min;
    size_t max;
};

static const struct share_rule rules[SHARE_COUNT] = {
    [SHARE_SMALL] = {1, 2048, 1, 64 * KIB},
    [SHARE_MEDIUM] = {1, 96, 1, 2 * MIB},
    [SHARE_COMMAND] = {1, 12, RECORD_BYTES, 64 * MIB},
    [SHARE_READ] = {1, 8, RECORD_BYTES, 256 * MIB},
    [SHARE_WRITE] = {1, 8, RECORD_BYTES, 256 * MIB},
    [SHARE_SOLE_WRITE] = {2, 3, RECORD_BYTES, 256 * MIB},
    [SHARE_RECORDS] = {1, 2048, 32 * KIB, 2 * MIB},
    [SHARE_SCRIPT] = {1, 8, 16 * MIB, 128 * MIB},
    [SHARE_INPUT] = {1, 32, KIB, 128 * MIB},
    [SHARE_OUTPUT] = {1, 8, 1, 256 * MIB},
    [SHARE_CLIENTS] = {1, 3, 24 * MIB, 768 * MIB},
    [SHARE_HTTP] = {1, 16, MIB, 64 * MIB},
    [SHARE_WAITING] = {1, 4, MIB, 1024 * MIB},
    [SHARE_TAIL] = {1, 32, KIB, 128 * MIB},
    [SHARE_RECEIPTS] = {1, 32, MIB, 128 * MIB},
    [SHARE_SNAPSHOT] = {1, 8, RECORD_BYTES, 256 * MIB},
    [SHARE_HISTORY] = {1, 32, MIB, 64 * MIB},
    [SHARE_MESSAGES] = {1, 8, RECORD_BYTES, 64 * MIB},
    [SHARE_INDEX] = {1, 8, MIB, 512 * MIB},
};

const char *const memory_use_names[USE_COUNT] = {
    [USE_INPUT] = "input",     [USE_REPLIES] = "replies",
    [USE_PUSHES] = "pushes",   [USE_CONNECTIONS] = "connections",
    [USE_HTTP] = "http",       [USE_WAITING] = "waiting",
    [USE_READS] = "reads",     [USE_REPLICATION] = "replication",
    [USE_BACKUPS] = "backups", [USE_INDEX] = "index",
};

size_t memory_share_of(uint64_t account_bytes, enum memory_share share)
{
    const struct share_rule *rule = &rules[share];
    uint64_t part = account_bytes / rule->denominator * rule->numerator;
    return part < rule->min ? rule->min : part > rule->max ? rule->max : (size_t)part;
}

void memory_account_init(struct memory_account *account, uint64_t bytes)
{
    *account = (struct memory_account){.bytes = bytes != 0 ? bytes : MEMORY_ACCOUNT_BYTES_MAX};
    for (enum memory_share share = 0; share < SHARE_COUNT; share++)
        account->shares[share] = memory_share_of(account->bytes, share);
}

size_t memory_account_used(const struct memory_account *account)
{
    size_t bytes = 0;
    for (enum memory_use use = 0; use < USE_COUNT; use++)
        bytes += account->used[use];
    return bytes;
}
