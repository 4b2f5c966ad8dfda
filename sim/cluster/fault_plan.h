// The faults of one run, drawn before it begins: what, when, for how long.
//
// Promise: a plan depends on its generator alone, and each fault carries a seed of its own, so that
// a fault can be left out and the others stay what they were.
//
// Invariants
//  1. Faults are numbered from 1 on, in order of round and time.
//
// A mixed seed draws its own mix: often only one or two kinds of faults, so that no kind is hidden
// behind the others (Groce et al., "Swarm testing", 2012). Others follow their scene (scene.h).
#ifndef BRUSIO_SIM_CLUSTER_FAULT_PLAN_H
#define BRUSIO_SIM_CLUSTER_FAULT_PLAN_H

#include "sim/cluster/choices.h"
#include "sim/cluster/scene.h"
#include "sim/ports/held_kinds.h"

#include <stddef.h>

#define FAULTS_MAX 480
#define FAULT_ROUNDS_MAX 3

// Name, text, and how often it is drawn among the others.
#define FAULT_TABLE(X)                                                                             \
    X(DRILL, "drill", 12)      /* an operator fails or recovers a node */                          \
    X(STRATEGY, "strategy", 4) /* another strategy or factor */                                    \
    X(SLOW_DISK, "slow disk", 3)                                                                   \
    X(CRASH, "crash", 6)                    /* of one process */                                   \
    X(CRASH_SEVERAL, "crash of several", 2) /* at once; each starts again on its own */            \
    X(POWER_LOSS, "power loss", 1)          /* of the whole cluster */                             \
    X(SHUT_DOWN, "orderly end", 4)          /* of a process that others take over from */          \
    X(LEAVE, "leave", 3)                    /* a node is removed, and comes back empty */          \
    X(STOP, "stop", 5)                      /* a process stands still and goes on */               \
    X(CLOCK_RATE, "clock rate", 3)          /* within the bound that leases assume */              \
    X(SPLIT, "split", 3)                    /* in two, in both directions */                       \
    X(SPLIT_ONE_WAY, "one-way split", 2)    /* one part is not heard by the other */               \
    X(PAIR_APART, "pair apart", 3)          /* two nodes do not hear each other */                 \
    X(CUT_OFF, "cut off", 4)                /* one node from all others */                         \
    X(NET_STORM, "net storm", 3)            /* much loss, repetition and delay */                  \
    X(KINDS_LATE, "late messages", 5)       /* of some kinds, overtaken by others */               \
    X(KINDS_LOST, "lost messages", 3)       /* of some kinds */                                    \
    X(DISK_BREAKS, "broken disk", 2)        /* a batch fails, and the node ends */                 \
    X(DISK_FULL, "full disk", 2)                                                                   \
    X(READS_FAIL, "failing reads", 1)                                                              \
    X(PAGE_DAMAGED, "damaged page", 0)      /* of a store whose node is made anew then */          \
    X(POWER_OF_ONE, "power loss of one", 0) /* of a node with durability `interval` */             \
    X(JOIN, "join", 0)                      /* one more node; as many as the run has yet */        \
    X(STOP_ALL, "stop of all", 0)           /* in order, one by one; most come back */             \
    X(DISK_LOOP, "disk lost in a loop", 0)  /* of a node that starts anew each time */             \
    X(OLD_COPY, "old copy", 0)              /* of a node's stores is put back */                   \
    X(RAISED_EPOCH, "raised epoch", 0)      /* as a restore does (rule 48) */                      \
    X(LONG_STEP, "long step", 0)            /* one or several, which send BUSY (rule 56) */        \
    X(SETTINGS, "settings", 0)     /* a handover, a regroup, or another lease or option */         \
    X(SLOW_LINKS, "slow links", 0) /* to and from one node */                                      \
    X(SCRUB, "scrub", 0)                                                                           \
    X(BIT_ROT, "bit rot", 0)               /* of a few records on one node */                      \
    X(BLACKOUT, "blackout", 0)             /* a power loss of all nodes that spares nothing */     \
    X(REBUILD, "rebuild", 0)               /* of a data store that has lost a page */              \
    X(SMALL_MESSAGES, "small messages", 0) /* are all that one node can send */

enum fault_kind {
#define X(name, text, weight) FAULT_##name,
    FAULT_TABLE(X)
#undef X
        FAULT_KIND_COUNT
};

// The kinds from here on are drawn into no mix: runs add them to some plans, and leave the draws of
// the others as they are.
#define FAULT_KINDS_MIXED ((unsigned)FAULT_STOP_ALL)

// The presets `strong`, `commands` and `optimistic` draw only the kinds below this number.
#define FAULT_KINDS_OF_PRESETS ((unsigned)FAULT_SETTINGS)

// The kinds that a choice adds to a plan. The last row has the choice CHOICE_COUNT.
extern const struct chosen_fault {
    enum choice choice;
    enum fault_kind kind;
} chosen_faults[];

// "power loss"; never NULL.
const char *fault_name(enum fault_kind kind);

// A set of kinds, one bit for each.
#define FAULT_KIND_BIT(kind) (UINT64_C(1) << (kind))

// Whom a fault hits, of those whom its kind can hit.
enum fault_aim {
    FAULT_AIM_ANY,
    FAULT_AIM_VICTIM,   // the one that the fault names
    FAULT_AIM_OTHERS,   // all but the victim
    FAULT_AIM_ORDERER,  // who orders a key's writes, or should
    FAULT_AIM_FOLLOWERS // for a crash of several: all but the primary of the first slot
};

// What a drill asks for. By default it fails a node that is up and recovers any other.
enum fault_drill { FAULT_DRILL_TOGGLE, FAULT_DRILL_FAIL, FAULT_DRILL_RECOVER };

struct fault {
    unsigned number;
    unsigned round;
    enum fault_kind kind;
    uint64_t at_us;    // since its round began
    uint64_t lasts_us; // of what ends
    uint64_t seed;     // of whatever else it draws
    enum fault_aim aim;
    uint64_t victim; // its node's index, modulo how many nodes there are
    // For late or lost messages: a bit for each kind of which every message is affected. With 0,
    // the kinds and the affected share are drawn.
    message_kinds messages;
    enum fault_drill drill;
    bool needs_clients;   // the fault matters only if transactions are sent as it begins
    bool awaits_failover; // it is postponed until all nodes know that the victim is not up
    bool left_out;
};

struct fault_plan {
    struct fault faults[FAULTS_MAX];
    unsigned count;
    unsigned rounds;
    uint64_t round_us[FAULT_ROUNDS_MAX];
    bool hot;            // faults mostly hit the primary of a key
    uint64_t victim;     // of the whole run, where the scene has one
    message_kinds held;  // message kinds of which some are late, or lost; 0: any
    bool is_unguarded;   // faults may destroy the last copy of a write (ledger.h)
    bool exhausts_disks; // a full disk has no reserve
    bool optimistic;     // those of optimistic keyspaces, too
};

// `joins` of the faults are FAULT_JOIN, at most FAULT_JOINS_MAX.
#define FAULT_JOINS_MAX 40
void fault_plan_draw(struct fault_plan *plan, struct rng *rng, const struct scene *scene,
                     unsigned joins);

// A plan of these kinds (not none) and of nothing else, for a mixed scene.
void fault_plan_draw_only(struct fault_plan *plan, struct rng *rng, const struct scene *scene,
                          uint64_t kinds);

// Some faults of a kind beside the plan, each of some node. The plan's other faults stay what they
// are, with other numbers.
void fault_plan_add(struct fault_plan *plan, struct rng *rng, enum fault_kind kind);

// Adds a crash and a restart of the first node.
void fault_plan_add_first_crash(struct fault_plan *plan, struct rng *rng);

// Starts the last round with a crash of all nodes but the primary, and postpones its other faults.
// The primary keeps its clients, and their writes time out with an unknown outcome.
void fault_plan_add_lone_primary(struct fault_plan *plan, struct rng *rng);

// A fault that is not there is ignored.
void fault_plan_leave_out(struct fault_plan *plan, unsigned number);

#endif
