#include "sim/cluster/choices.h"

#include "base/hash.h"
#include "base/number.h"
#include "model/keyspace_options.h"

#include <string.h>

__extension__ typedef unsigned __int128 choice_set;

#define BIT(id) ((choice_set)1 << CHOICE_##id)

#define SCRIPTS (BIT(SINGLE_FAULTS) | BIT(LIVENESS) | BIT(MINORITY) | BIT(CRASHES) | BIT(BUSY))
#define HARDWARE (BIT(FSYNC_US) | BIT(ROUND_TRIP_US) | BIT(LINK_MBIT))
#define ENVIRONMENT (HARDWARE | BIT(KEYSPACE_COUNT))
#define STORAGE                                                                                    \
    (BIT(INTERVAL) | BIT(QUORUM) | BIT(MIXED_DURABILITY) | BIT(MISS_ONE_IN) | BIT(HARSH_CACHE) |   \
     BIT(RANGE_ITEMS) | BIT(REAL_ENGINE))
#define CHECKED_KEYS                                                                               \
    (BIT(REGISTERS) | BIT(TRANSACTIONS) | BIT(JOBS) | BIT(PIPELINES) | BIT(WORKERS) |              \
     BIT(LIFETIMES) | BIT(LISTINGS) | BIT(BACKUPS) | BIT(RESTORES) | BIT(PUBSUB) | BIT(RETRIES) |  \
     BIT(GROUPS) | BIT(EDITS))

_Static_assert(CHOICE_FIRST_LIMIT <= 128, "a choice_set has a bit for each choice");

// Without a shorter patience, a run with restores ends with ten idle minutes. Only the few runs
// with `redelivery` have pending pops.
#define LIMIT_PERCENT(limit)                                                                       \
    ((limit) == LIMIT_STAGING_PATIENCE_MS ? 90 : (limit) == LIMIT_POP_PART_BYTES ? 60 : 20)

static const struct {
    const char *name;
    unsigned percent;
    unsigned least;
    unsigned most;
} choice_rows[CHOICE_COUNT] = {
#define X(id, name, percent, least, most) {name, percent, least, most},
    CHOICE_TABLE(X)
#undef X
#ifdef BRUSIO_MUTANTS
#define X(id, name, least, most) {name, LIMIT_PERCENT(LIMIT_##id), least, most},
        LIMIT_TABLE(X)
#undef X
#endif
};

// The only combinations that never run. An earlier row takes precedence.
static const struct {
    enum choice choice;
    choice_set excluded;
} conflicts[] = {
    // The optimistic workload has its own phases, and its roaming peers serve no strong keyspace.
    {CHOICE_OPTIMISTIC, ~(STORAGE | BIT(RANDOM_FAULTS) | BIT(ZONES) | BIT(SLOW_FETCHES) |
                          BIT(MERGES) | BIT(FIRST_WINS) | HARDWARE)},
    // These scripts revert, give up or evict any key of the keyspace, and end the run.
    {CHOICE_DAMAGE, ~(STORAGE | BIT(ONE_PRIMARY))},
    {CHOICE_RECOVERY, ~(STORAGE | BIT(ONE_PRIMARY))},
    {CHOICE_EVICTION, ~(STORAGE | BIT(ONE_PRIMARY))},
    {CHOICE_INTERVAL, BIT(QUORUM)},
    // A run has one script, which needs three nodes.
    {CHOICE_FEW_NODES, SCRIPTS},
    // These scripts have bounds in milliseconds. The third assigns the zones itself.
    {CHOICE_BUSY, SCRIPTS | HARDWARE},
    {CHOICE_CRASHES, SCRIPTS | HARDWARE},
    {CHOICE_LIVENESS, SCRIPTS | HARDWARE | BIT(ZONES)},
    {CHOICE_SINGLE_FAULTS, SCRIPTS | HARDWARE},
    // FLUSHDB would delete the keys of these workloads.
    {CHOICE_COMMANDS, CHECKED_KEYS | BIT(COUNTERS) | BIT(RENAMES)},
    // Their keys with a TTL must live until they expire.
    {CHOICE_SIZE_LIMIT_KIB, BIT(REGISTERS) | BIT(LIFETIMES) | BIT(EDITS)},
    // A run with a strong workload has one optimistic keyspace.
    {CHOICE_GOSSIP, BIT(FIRST_WINS)},
    // Both use the ledger's tags.
    {CHOICE_FIRST_WINS, BIT(MERGES)},
    // Both set the size of the memory account.
    {CHOICE_ACCOUNT_KIB, BIT(BYSTANDER_KB)},
    // Both replace the scene.
    {CHOICE_IDLE_HOURS, BIT(FAILOVERS)},
};

const char *choice_name(enum choice choice)
{
    return choice_rows[choice].name;
}

bool choice_has_values(enum choice choice)
{
    return choice_rows[choice].most > 1;
}

uint64_t choice_seed(enum choice choice, uint64_t seed)
{
    return hash64(slice_of_text(choice_rows[choice].name), seed);
}

bool choices_parse(struct choices *choices, const char *text, bool is_on)
{
    size_t length = strcspn(text, "=");
    bool is_rest = !is_on && strcmp(text, "others") == 0;
    for (enum choice choice = CHOICE_INTERVAL; choice < CHOICE_COUNT; choice++) {
        uint64_t value = is_on ? CHOICE_ANY : 0;
        if (is_rest && !choices->is_pinned[choice] && choice != CHOICE_RANDOM_FAULTS)
            choices_pin(choices, choice, 0);
        if (!slice_equal(slice_of(text, length), slice_of_text(choice_rows[choice].name)))
            continue;
        if (text[length] == '=' &&
            (!is_on || !number_parse(text + length + 1, choice_rows[choice].least,
                                     choice_rows[choice].most, &value)))
            return false;
        choices_pin(choices, choice, (unsigned)value);
        return true;
    }
    return is_rest;
}

// Finds two choices that are on and exclude each other, of which at least `pinned` are pinned.
static bool find_conflict(const struct choices *choices, int pinned, enum choice pair[2])
{
    for (size_t i = 0; i < sizeof conflicts / sizeof *conflicts; i++) {
        pair[0] = conflicts[i].choice;
        for (pair[1] = CHOICE_INTERVAL; pair[1] < CHOICE_FIRST_LIMIT; pair[1]++)
            if (pair[0] != pair[1] && (conflicts[i].excluded >> pair[1] & 1) != 0 &&
                choices->of[pair[0]] != 0 && choices->of[pair[1]] != 0 &&
                choices->is_pinned[pair[0]] + choices->is_pinned[pair[1]] >= pinned)
                return true;
    }
    return false;
}

bool choices_find_conflict(const struct choices *choices, enum choice pair[2])
{
    return find_conflict(choices, 2, pair);
}

static unsigned draw_value(enum choice choice, uint64_t hash)
{
    unsigned least = choice_rows[choice].least;
    unsigned most = choice_rows[choice].most;
    if (choice < CHOICE_FIRST_LIMIT && (ENVIRONMENT >> choice & 1) != 0) {
        // Each doubling of the value is equally likely.
        unsigned doublings = (unsigned)(32 - __builtin_clz((most - 1) / least));
        unsigned shift = (unsigned)(hash % doublings);
        hash /= doublings;
        least = most >> (shift + 1) > least ? most >> (shift + 1) : least;
        most >>= shift;
    }
    return least + (unsigned)(hash % (most - least + 1));
}

void choices_draw(struct choices *choices, uint64_t seed)
{
    enum choice pair[2];
    for (enum choice choice = CHOICE_INTERVAL; choice < CHOICE_COUNT; choice++) {
        uint64_t hash = choice_seed(choice, seed);
        if (!choices->is_pinned[choice] || choices->of[choice] == CHOICE_ANY)
            choices->of[choice] =
                choices->is_pinned[choice] || hash % 100 < choice_rows[choice].percent
                    ? draw_value(choice, hash / 100)
                    : 0;
    }
    while (find_conflict(choices, 1, pair) || find_conflict(choices, 0, pair))
        choices->of[pair[choices->is_pinned[pair[1]] ? 0 : 1]] = 0;
    // These clients need an optimistic keyspace.
    if (choices->of[CHOICE_GOSSIP] == 0 && choices->of[CHOICE_OPTIMISTIC] == 0)
        choices->of[CHOICE_MERGES] = 0;
    // Only a single primary forms groups.
    if (choices->of[CHOICE_ONE_PRIMARY] == 0 && !choices->is_pinned[CHOICE_GROUPS])
        choices->of[CHOICE_GROUPS] = 0;
    if (choices->of[CHOICE_WORKERS] == 0)
        choices->of[CHOICE_REDELIVERY] = 0;
    // These replace the script's faults, and the workers have the checks for them.
    if (choices->of[CHOICE_WORKERS] == 0 || choices->of[CHOICE_SINGLE_FAULTS] == 0)
        choices->of[CHOICE_PLANNED_STEPS] = 0;
    // Each keyspace adds to the cost of an idle hour, and dozens would exceed a run's time limit.
    enum { IDLE_KEYSPACES_MAX = 4 };
    if (choices->of[CHOICE_IDLE_HOURS] != 0 && !choices->is_pinned[CHOICE_KEYSPACE_COUNT] &&
        choices->of[CHOICE_KEYSPACE_COUNT] > IDLE_KEYSPACES_MAX)
        choices->of[CHOICE_KEYSPACE_COUNT] = IDLE_KEYSPACES_MAX;
#ifdef BRUSIO_MUTANTS
    // This limit admits about one write per commit. With slow commits, the script's clients would
    // overload even a healthy cluster.
    enum { SHARD_BYTES = CHOICE_FIRST_LIMIT + LIMIT_SHARD_BYTES, SLOW_COMMIT_US = 20 * 1000 };
    if (choices->of[CHOICE_MINORITY] != 0 && !choices->is_pinned[SHARD_BYTES] &&
        choices->of[CHOICE_ROUND_TRIP_US] + choices->of[CHOICE_FSYNC_US] >= SLOW_COMMIT_US)
        choices->of[SHARD_BYTES] = 0;
#endif
}
