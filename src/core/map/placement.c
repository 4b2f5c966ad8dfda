#include "core/map/placement.h"

#include "base/check.h"
#include "core/map/replica_groups.h"
#include "core/map/transport.h"

#include <stdlib.h>

enum {
    QUOTA_SLACK_PERCENT = 2,
    GROUPS_PER_NODE_MAX = 2,
    // The search for groups ends at this multiple of the unavoidable copies.
    COPIES_FACTOR_GOOD = 2,
    // Beyond this multiple, the slots are scattered instead.
    COPIES_FACTOR_MAX = 3,
    // The search tries fewer variants the more groups there are, which bounds its time.
    VARIANTS_MAX = 64,
    SEARCHED_GROUPS_MAX = 1024
};

// New groups, and how many slots each of them gets from each previous group.
struct proposal {
    struct replica_groups groups;
    struct transport moves;
    uint64_t copies; // the slot replicas to create
};

// Adds the routes that are still of use, and on which each slot needs `copies` new replicas.
static void add_routes_with_copies(struct proposal *proposal, const struct replica_groups *before,
                                   unsigned copies)
{
    struct transport *moves = &proposal->moves;
    for (unsigned from = 0; from < before->count; from++) {
        for (unsigned to = 0; moves->supply[from] > 0 && to < proposal->groups.count; to++) {
            node_set added = proposal->groups.items[to].nodes & ~before->items[from].nodes;
            if (moves->demand[to] > 0 && node_set_count(added) == copies)
                transport_add_route(moves, from, to);
        }
    }
}

static struct proposal propose(const struct quotas *quotas, const struct replica_groups *before,
                               enum grouping grouping, unsigned variant)
{
    struct proposal proposal = {.copies = 0};
    struct transport *moves = &proposal.moves;
    replica_groups_design(quotas, before, grouping, variant, &proposal.groups);
    transport_init(moves, before->count, proposal.groups.count);
    for (unsigned i = 0; i < before->count; i++)
        moves->supply[i] = before->items[i].size;
    for (unsigned i = 0; i < proposal.groups.count; i++)
        moves->demand[i] = proposal.groups.items[i].size;
    // The cheapest routes are filled first, so a slot keeps as many of its replicas as it can.
    for (unsigned copies = 0; copies <= quotas->replicas; copies++) {
        size_t first = moves->route_count;
        add_routes_with_copies(&proposal, before, copies);
        transport_solve(moves);
        for (size_t i = first; i < moves->route_count; i++)
            proposal.copies += copies * moves->routes[i].amount;
    }
    return proposal;
}

static void proposal_release(struct proposal *proposal)
{
    replica_groups_release(&proposal->groups);
    transport_release(&proposal->moves);
}

static struct transport_route *first_used_route(const struct transport *moves, unsigned source)
{
    for (size_t i = 0;; i++) {
        CHECK(i < moves->route_count);
        if (moves->routes[i].source == source && moves->routes[i].amount > 0)
            return &moves->routes[i];
    }
}

// Each route takes consecutive slots of its source, which keeps the slot ranges long.
static void apply_proposal(struct proposal *proposal, const uint16_t *group_of, node_set *table)
{
    struct transport_route *route = proposal->moves.routes;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        if (route->source != group_of[slot] || route->amount == 0)
            route = first_used_route(&proposal->moves, group_of[slot]);
        route->amount--;
        table[slot] = proposal->groups.items[route->sink].nodes;
    }
}

// Returns whether the groups satisfy invariants 1 and 2. `*missing` is the number of slot replicas
// that the nodes lack for their quotas, rounded up.
static bool fits_quotas(const struct quotas *quotas, const struct replica_groups *groups,
                        uint64_t *missing)
{
    uint64_t stored[NODES_MAX + 1] = {0};
    bool fits = true;
    for (unsigned i = 0; i < groups->count; i++) {
        fits = fits && quotas_allow_group(quotas, groups->items[i].nodes);
        node_set nodes = groups->items[i].nodes;
        for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
            stored[id] += groups->items[i].size;
    }
    *missing = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        uint64_t quota = quotas->of[id] * SLOTS / quotas->units;
        uint64_t slack = quota * QUOTA_SLACK_PERCENT / 100;
        fits = fits && stored[id] + slack >= quota && stored[id] <= quota + slack;
        if (stored[id] < quota)
            *missing += quota - stored[id] + 1; // the division has rounded the quota down
    }
    return fits;
}

// Returns the first design with few groups that needs at most `good_copies`, or else the cheapest.
static struct proposal search(const struct quotas *quotas, const struct replica_groups *before,
                              uint64_t good_copies)
{
    unsigned groups_max = GROUPS_PER_NODE_MAX * node_set_count(quotas->zones->nodes);
    struct proposal best = propose(quotas, before, GROUPING_FEWEST, 0);
    for (unsigned variant = 0; best.copies > good_copies && variant < VARIANTS_MAX &&
                               variant * before->count < SEARCHED_GROUPS_MAX;
         variant++) {
        enum grouping grouping = variant % 2 == 0 ? GROUPING_SIMILAR : GROUPING_FEWEST;
        struct proposal other = propose(quotas, before, grouping, variant);
        bool is_better = other.copies < best.copies && other.groups.count <= groups_max;
        proposal_release(is_better ? &best : &other);
        best = is_better ? other : best;
    }
    return best;
}

static bool has_group_of(const struct replica_groups *groups, unsigned replicas)
{
    for (unsigned i = 0; i < groups->count; i++)
        if (node_set_count(groups->items[i].nodes) == replicas)
            return true;
    return false;
}

static enum placement_result move_slots(const struct quotas *quotas,
                                        const struct replica_groups *before, bool regroups,
                                        const uint16_t *group_of, node_set *table)
{
    uint64_t missing;
    if (fits_quotas(quotas, before, &missing) && !regroups)
        return PLACEMENT_UNCHANGED;
    // A change of the replication factor affects every slot anyway.
    regroups = regroups || !has_group_of(before, quotas->replicas);
    struct proposal proposal =
        search(quotas, before, (regroups ? 1 : COPIES_FACTOR_GOOD) * missing);
    bool scatters = false;
    if (!regroups && proposal.copies > COPIES_FACTOR_MAX * missing) {
        // Few groups would cost many copies. Keeping the previous groups may be much cheaper.
        struct proposal other = propose(quotas, before, GROUPING_UNCHANGED, 0);
        scatters = proposal.copies > COPIES_FACTOR_GOOD * other.copies;
        proposal_release(scatters ? &proposal : &other);
        proposal = scatters ? other : proposal;
    }
    for (unsigned i = 0; i < proposal.groups.count; i++)
        CHECK(quotas_allow_group(quotas, proposal.groups.items[i].nodes)); // invariant 1
    apply_proposal(&proposal, group_of, table);
    proposal_release(&proposal);
    return scatters ? PLACEMENT_SCATTERED : PLACEMENT_GROUPED;
}

enum placement_result placement_update(const struct zones *zones, unsigned replicas, bool regroups,
                                       node_set *table)
{
    struct quotas quotas;
    struct replica_groups before = {0};
    uint16_t *group_of = memory_new(SLOTS * sizeof *group_of);
    quotas_init(&quotas, zones, replicas);
    replica_groups_of_table(table, group_of, &before);
    enum placement_result result = move_slots(&quotas, &before, regroups, group_of, table);
    replica_groups_release(&before);
    free(group_of);
    return result;
}
