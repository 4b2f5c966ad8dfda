// Clients of a simulated cluster that move amounts between accounts, each transfer as one group of
// changes, and look at all accounts as one group of reads, through random nodes.
//
// Each transfer notes its number in a journal, in the same group. Whoever looks must find every
// number once at most, all that were acknowledged before, none that was refused, and in each
// account just what the journal says: else a group was done in part, or twice, or not at all.
#ifndef BRUSIO_SIM_RUNS_GROUP_LOAD_H
#define BRUSIO_SIM_RUNS_GROUP_LOAD_H

#include "sim/cluster/cluster_sim.h"

#define GROUP_LOAD_ACCOUNTS 4
#define GROUP_LOAD_TRANSFERS_MAX 4096

struct transfer {
    uint8_t from;
    uint8_t to;
    int64_t amount;
    bool refused;   // it had no effect
    uint32_t acked; // how many were acknowledged by then, with it; 0: it was not
};

// A read of one key, in the end.
struct last_read {
    bool is_open;
    bool failed;
    struct buf value;
};

struct group_load {
    struct cluster_sim *cluster;
    struct rng rng;
    unsigned left; // groups that clients still begin
    unsigned in_progress;
    uint64_t think_us_max;
    uint32_t acked;
    uint32_t count;
    struct transfer transfers[GROUP_LOAD_TRANSFERS_MAX];
    struct last_read reads[GROUP_LOAD_ACCOUNTS + 1];
};

void group_load_init(struct group_load *load, struct cluster_sim *cluster, uint64_t seed);
// After the cluster has gone: its requests are answered then.
void group_load_release(struct group_load *load);

// Begins its clients, which go on from answer to answer until so many groups are used up.
void group_load_start(struct group_load *load, unsigned groups, uint64_t think_us_max);
void group_load_stop(struct group_load *load);
bool group_load_ended(const struct group_load *load);

// Once all is at rest: groups must be done, where the newest map lets them; then looks at each key
// by itself, through each node, and deletes it.
void group_load_check(struct group_load *load);

#endif
