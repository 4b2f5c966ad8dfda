#include "redis_format/acl_commands.h"

#include "base/check.h"
#include "base/text.h"

#include <stdlib.h>

#define ACL_CATEGORIES(X)                                                                          \
    X(KEYSPACE, "keyspace")                                                                        \
    X(READ, "read")                                                                                \
    X(WRITE, "write")                                                                              \
    X(SET, "set")                                                                                  \
    X(SORTEDSET, "sortedset")                                                                      \
    X(LIST, "list")                                                                                \
    X(HASH, "hash")                                                                                \
    X(STRING, "string")                                                                            \
    X(BITMAP, "bitmap")                                                                            \
    X(HYPERLOGLOG, "hyperloglog")                                                                  \
    X(GEO, "geo")                                                                                  \
    X(STREAM, "stream")                                                                            \
    X(PUBSUB, "pubsub")                                                                            \
    X(ADMIN, "admin")                                                                              \
    X(FAST, "fast")                                                                                \
    X(SLOW, "slow")                                                                                \
    X(BLOCKING, "blocking")                                                                        \
    X(DANGEROUS, "dangerous")                                                                      \
    X(CONNECTION, "connection")                                                                    \
    X(TRANSACTION, "transaction")                                                                  \
    X(SCRIPTING, "scripting")

enum acl_category {
#define X(constant, name) ACL_CATEGORY_##constant,
    ACL_CATEGORIES(X)
#undef X
        ACL_CATEGORY_COUNT
};

enum {
#define X(constant, name) ACL_##constant = 1 << ACL_CATEGORY_##constant,
    ACL_CATEGORIES(X)
#undef X
};

static const char *const acl_category_names[ACL_CATEGORY_COUNT] = {
#define X(constant, name) name,
    ACL_CATEGORIES(X)
#undef X
};

static const struct acl_command {
    unsigned number;
    const char *name;
    unsigned categories;
} acl_table[] = {
#define ROW(number, name, categories) {number, name, categories},
#include "redis_format/acl_commands.def"
#undef ROW
};

enum { ACL_ROWS = sizeof acl_table / sizeof *acl_table, ACL_UNLISTED = 0, ACL_NAME_BYTES = 64 };

_Static_assert((int)ACL_ROWS < COMMAND_SET_BITS, "each command has a bit");

static bool is_denied(const struct command_set *denied, unsigned number)
{
    return (denied->bytes[number / 8] >> number % 8 & 1) != 0;
}

static void set_denied(struct command_set *denied, unsigned number, bool denies)
{
    uint8_t bit = (uint8_t)(1u << number % 8);
    denied->bytes[number / 8] = (uint8_t)((denied->bytes[number / 8] & ~bit) | (denies ? bit : 0));
}

static void apply_to_all(struct command_set *denied, bool denies)
{
    memset(denied->bytes, denies ? 0xff : 0, sizeof denied->bytes);
}

static void apply_to_category(struct command_set *denied, unsigned category, bool denies)
{
    for (unsigned i = 0; i < ACL_ROWS; i++)
        if ((acl_table[i].categories >> category & 1) != 0)
            set_denied(denied, acl_table[i].number, denies);
    if (!denies)
        return;
    set_denied(denied, ACL_UNLISTED, true);
    for (unsigned unused = ACL_ROWS + 1; unused < COMMAND_SET_BITS; unused++)
        set_denied(denied, unused, true);
}

// A command includes its subcommands.
static void apply_to_command(struct command_set *denied, const char *name, bool denies)
{
    size_t length = strlen(name);
    for (unsigned i = 0; i < ACL_ROWS; i++)
        if (strncmp(acl_table[i].name, name, length) == 0 &&
            (acl_table[i].name[length] == '\0' || acl_table[i].name[length] == '|'))
            set_denied(denied, acl_table[i].number, denies);
}

static int compare_acl_name(const void *name, const void *row)
{
    return strcmp(name, ((const struct acl_command *)row)->name);
}

static const struct acl_command *find_acl_command(const char *name)
{
    return bsearch(name, acl_table, ACL_ROWS, sizeof *acl_table, compare_acl_name);
}

// Returns ACL_CATEGORY_COUNT if there is none.
static unsigned find_acl_category(const char *name)
{
    unsigned category = 0;
    while (category < ACL_CATEGORY_COUNT && strcmp(acl_category_names[category], name) != 0)
        category++;
    return category;
}

bool acl_commands_apply(struct command_set *denied, struct slice rule)
{
    char name[ACL_NAME_BYTES] = "";
    if (rule.length < 2 || rule.length > sizeof name ||
        (rule.bytes[0] != '+' && rule.bytes[0] != '-'))
        return false;
    bool denies = rule.bytes[0] == '-';
    for (size_t i = 1; i < rule.length; i++)
        name[i - 1] = (char)text_lower(rule.bytes[i]);
    if (strchr(name, '|') != NULL && find_acl_command(name) == NULL)
        return false;
    if (strcmp(name, "@all") == 0)
        apply_to_all(denied, denies);
    else if (name[0] != '@')
        apply_to_command(denied, name, denies);
    else if (find_acl_category(name + 1) < ACL_CATEGORY_COUNT)
        apply_to_category(denied, find_acl_category(name + 1), denies);
    return true;
}

bool acl_commands_apply_all(struct command_set *denied, struct slice rules)
{
    for (size_t start = 0, end = 0; start < rules.length; start = ++end) {
        while (end < rules.length && rules.bytes[end] != ' ')
            end++;
        if (!acl_commands_apply(denied, slice_of(rules.bytes + start, end - start)))
            return false;
    }
    return true;
}

bool acl_commands_deny(const struct command_set *denied, const char *name)
{
    const struct acl_command *command = find_acl_command(name);
    return is_denied(denied, command != NULL ? command->number : ACL_UNLISTED);
}

bool acl_commands_allow_any(const struct command_set *denied, const char *category)
{
    unsigned found = find_acl_category(category);
    CHECK(found < ACL_CATEGORY_COUNT);
    for (unsigned i = 0; i < ACL_ROWS; i++)
        if ((acl_table[i].categories >> found & 1) != 0 && !is_denied(denied, acl_table[i].number))
            return true;
    return false;
}

// --- describing

static unsigned count_acl_differences(const struct command_set *a, const struct command_set *b)
{
    unsigned count = 0;
    for (size_t i = 0; i < sizeof a->bytes; i++)
        count += (unsigned)__builtin_popcount(a->bytes[i] ^ b->bytes[i]);
    return count;
}

// Appends and applies the category's rule that brings `reached` closest to `wanted`. Returns false
// if none saves more than one rule for a single command.
static bool describe_best_category(struct buf *out, struct command_set *reached,
                                   const struct command_set *wanted)
{
    struct command_set best = *reached;
    unsigned before = count_acl_differences(reached, wanted);
    unsigned least = before;
    unsigned chosen = 0;
    for (unsigned rule = 0; rule < 2 * ACL_CATEGORY_COUNT; rule++) {
        struct command_set tried = *reached;
        apply_to_category(&tried, rule / 2, rule % 2 == 1);
        if (count_acl_differences(&tried, wanted) < least &&
            is_denied(&tried, ACL_UNLISTED) == is_denied(wanted, ACL_UNLISTED)) {
            least = count_acl_differences(&tried, wanted);
            best = tried;
            chosen = rule;
        }
    }
    if (least + 1 >= before)
        return false;
    buf_append_format(out, " %c@%s", chosen % 2 == 1 ? '-' : '+', acl_category_names[chosen / 2]);
    *reached = best;
    return true;
}

// Returns false if these rules do not reach `wanted`.
static bool describe_from(struct buf *out, bool denies_all, const struct command_set *wanted)
{
    struct command_set reached;
    apply_to_all(&reached, denies_all);
    buf_append_format(out, "%c@all", denies_all ? '-' : '+');
    while (describe_best_category(out, &reached, wanted))
        continue;
    // A command precedes its subcommands.
    for (unsigned i = 0; i < ACL_ROWS; i++) {
        bool denies = is_denied(wanted, acl_table[i].number);
        if (denies == is_denied(&reached, acl_table[i].number))
            continue;
        buf_append_format(out, " %c%s", denies ? '-' : '+', acl_table[i].name);
        apply_to_command(&reached, acl_table[i].name, denies);
    }
    return is_denied(&reached, ACL_UNLISTED) == is_denied(wanted, ACL_UNLISTED);
}

void acl_commands_describe(struct buf *out, const struct command_set *denied)
{
    struct buf from_all;
    struct buf from_none;
    buf_init(&from_all, SIZE_MAX);
    buf_init(&from_none, SIZE_MAX);
    bool is_all_exact = describe_from(&from_all, false, denied);
    bool is_none_exact = describe_from(&from_none, true, denied);
    bool prefers_all = is_all_exact && (!is_none_exact || from_all.length <= from_none.length);
    buf_append_slice(out, buf_slice(prefers_all ? &from_all : &from_none));
    buf_release(&from_all);
    buf_release(&from_none);
}
