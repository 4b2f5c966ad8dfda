// The named choices of a run: its settings, its workloads and the faults that it adds to its scene.
//
// Each value is a hash of the seed and the choice's name. Choices are therefore independent, and a
// new one changes no other. The value 0 always means "off" or "as in production".
#ifndef BRUSIO_SIM_CLUSTER_CHOICES_H
#define BRUSIO_SIM_CLUSTER_CHOICES_H

#include "base/limit.h"
#include "base/slice.h"

// Each row has the identifier, the name, the percentage of seeds in which the value is not 0, and
// the range of the value in those seeds. The values of the environment are log-uniform.
#define CHOICE_TABLE(X)                                                                            \
    X(INTERVAL, "durability-interval", 30, 1, 1)                                                   \
    X(QUORUM, "durability-quorum", 40, 1, 1)                                                       \
    X(MIXED_DURABILITY, "mixed-durability", 25, 1, 1)                                              \
    X(ONE_PRIMARY, "one-primary", 40, 1, 1)                                                        \
    X(ZONES, "zones", 15, 2, 4)                                                                    \
    X(UPGRADE, "upgrade", 15, 1, 1)                                                                \
    X(AUTO_MINIMUM, "auto-minimum", 50, 1, 1)                                                      \
    X(FSYNC_US, "fsync-us", 50, 50, 500000)                                                        \
    X(ROUND_TRIP_US, "round-trip-us", 25, 100, 300000)                                             \
    X(LINK_MBIT, "link-mbit", 15, 10, 10000)                                                       \
    X(KEYSPACE_COUNT, "keyspace-count", 8, 2, 64)                                                  \
    X(REDIS_PORT, "redis-port", 75, 1, 1)                                                          \
    X(CLUSTER_PORT, "cluster-port", 4, 1, 1)                                                       \
    X(MISS_ONE_IN, "miss-one-in", 40, 2, 8)                                                        \
    X(HARSH_CACHE, "harsh-cache", 25, 1, 1)                                                        \
    X(SLOW_FETCHES, "slow-fetches", 33, 1, 1)                                                      \
    X(RANGE_ITEMS, "range-items", 75, 1, 3)                                                        \
    X(IDLE_HOURS, "idle-hours", 1, 1, 1)                                                           \
    X(FAILOVERS, "failovers", 12, 1, 1)                                                            \
    X(DAMAGED_PAGES, "damaged-pages", 12, 1, 1)                                                    \
    X(EXHAUSTED_DISKS, "exhausted-disks", 12, 1, 1)                                                \
    X(REBUILDS, "rebuilds", 20, 1, 1)                                                              \
    X(MAINTENANCE, "maintenance", 50, 1, 1)                                                        \
    X(RAISED_EPOCHS, "raised-epochs", 20, 1, 1)                                                    \
    X(LONG_STEPS, "long-steps", 66, 1, 1)                                                          \
    X(RANDOM_FAULTS, "random-faults", 100, 1, 1)                                                   \
    X(OPTIMISTIC, "optimistic", 8, 1, 1)                                                           \
    X(COMMANDS, "commands", 20, 1, 1)                                                              \
    X(REGISTERS, "registers", 50, 1, 1)                                                            \
    X(TRANSACTIONS, "transactions", 40, 1, 1)                                                      \
    X(KEYSPACES, "keyspaces", 12, 1, 1)                                                            \
    X(COUNTERS, "counters", 66, 1, 1)                                                              \
    X(JOBS, "jobs", 40, 1, 1)                                                                      \
    X(PUBSUB, "pubsub", 40, 1, 1)                                                                  \
    X(RENAMES, "renames", 50, 1, 1)                                                                \
    X(EDITS, "edits", 8, 1, 1)                                                                     \
    X(EXPIRY, "expiry", 40, 1, 1)                                                                  \
    X(SETTINGS, "settings", 60, 1, 1)                                                              \
    X(SIZE_LIMIT_KIB, "size-limit-kib", 12, 12, 48)                                                \
    X(BIT_ROT, "bit-rot", 35, 1, 1)                                                                \
    X(UNGUARDED, "unguarded", 25, 1, 1)                                                            \
    X(PIPELINES, "pipelines", 25, 1, 1)                                                            \
    X(GROUPS, "groups", 80, 1, 1)                                                                  \
    X(WORKERS, "workers", 25, 1, 1)                                                                \
    X(REDELIVERY, "redelivery", 70, 1, 1)                                                          \
    X(LIFETIMES, "lifetimes", 30, 1, 1)                                                            \
    X(LISTINGS, "listings", 30, 1, 1)                                                              \
    X(BACKUPS, "backups", 30, 1, 1)                                                                \
    X(RESTORES, "restores", 15, 1, 1)                                                              \
    X(CROWDS, "crowds", 12, 1, 1)                                                                  \
    X(BYSTANDER_KB, "bystander-kb", 4, 100, 1000)                                                  \
    X(SENTINELS, "sentinels", 15, 1, 1)                                                            \
    X(ACCOUNT_KIB, "account-kib", 25, 4, 256)                                                      \
    X(GOSSIP, "gossip", 12, 1, 1)                                                                  \
    X(MERGES, "merges", 75, 1, 1)                                                                  \
    X(FIRST_WINS, "first-wins", 20, 1, 1)                                                          \
    X(RETRIES, "retries", 30, 1, 1)                                                                \
    X(WATCHED_KEYS, "watched-keys", 75, 2, 3)                                                      \
    X(HANG_UPS, "hang-ups", 30, 1, 1)                                                              \
    X(SLOW_LINKS, "slow-links", 20, 1, 1)                                                          \
    X(SMALL_MESSAGES, "small-messages", 12, 1, 1)                                                  \
    X(ANY_FAULTS, "any-faults", 25, 1, 4)                                                          \
    X(HEAL_QUORUM, "heal-quorum", 40, 1, 1)                                                        \
    X(FEW_NODES, "few-nodes", 8, 1, 2)                                                             \
    X(SINGLE_FAULTS, "single-faults", 8, 1, 4)                                                     \
    X(PLANNED_STEPS, "planned-steps", 30, 1, 1)                                                    \
    X(LIVENESS, "liveness", 3, 1, 5)                                                               \
    X(MINORITY, "minority", 12, 1, 9)                                                              \
    X(CRASHES, "crashes", 2, 1, 4)                                                                 \
    X(BUSY, "busy", 2, 1, 5)                                                                       \
    X(DAMAGE, "damage", 3, 1, 1)                                                                   \
    X(RECOVERY, "recovery", 10, 1, 6)                                                              \
    X(EVICTION, "eviction", 2, 1, EVICTION_POLICY_COUNT)                                           \
    X(REAL_ENGINE, "real-engine", 15, 1, 1)

// A pinned value that is drawn from the choice's range.
#define CHOICE_ANY UINT32_MAX

enum choice {
#define X(id, name, percent, least, most) CHOICE_##id,
    CHOICE_TABLE(X)
#undef X
        CHOICE_FIRST_LIMIT,
#ifdef BRUSIO_MUTANTS
    CHOICE_COUNT = CHOICE_FIRST_LIMIT + LIMIT_COUNT // one for each row of base/limit.h
#else
    CHOICE_COUNT = CHOICE_FIRST_LIMIT
#endif
};

// A zeroed struct pins nothing.
struct choices {
    unsigned of[CHOICE_COUNT];
    bool is_pinned[CHOICE_COUNT];
};

const char *choice_name(enum choice choice);

// Returns whether the choice can have other values than 0 and 1.
bool choice_has_values(enum choice choice);

// Returns a seed for the random decisions of whatever the choice enables.
uint64_t choice_seed(enum choice choice, uint64_t seed);

static inline void choices_pin(struct choices *choices, enum choice choice, unsigned value)
{
    choices->of[choice] = value;
    choices->is_pinned[choice] = true;
}

// Pins a choice that is written as NAME=VALUE, or as NAME, which `is_on` then decides. Returns
// false if the name or the value is invalid. Turning off "others" turns off every choice that is
// not pinned yet, except for the random faults.
bool choices_parse(struct choices *choices, const char *text, bool is_on);

// Returns whether two pinned choices exclude each other, and then sets `pair`.
bool choices_find_conflict(const struct choices *choices, enum choice pair[2]);

// Draws the values that are not pinned.
void choices_draw(struct choices *choices, uint64_t seed);

#endif
