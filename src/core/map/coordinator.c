#include "core/map/coordinator.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"
#include "core/fitness/crash_loop.h"
#include "core/fitness/exclusion.h"
#include "core/map/map_step.h"
#include "core/map/next_map.h"
#include "core/map/suspects.h"

#include <stdlib.h>

// At the usual length of leases: cluster_map_paced_us.
enum {
    TRY_AGAIN_US = 5 * 1000,
    LOOK_AGAIN_US = 500 * 1000, // for what could not be fulfilled, and is wished again
    SURE_AFTER_US = 300 * 1000, // longer than a member is silent
    REPORT_AGE_MAX_US = 1000 * 1000,
    SPLIT_WAIT_US = 2000 * 1000, // long enough for a silent member to be marked as down
    STAND_IN_US = 400 * 1000,    // each voter waits this much longer than the one before it
};

enum { GATHER_SHARE = 8, GATHER_US_MIN = 2000, SHRINK_PHASES = 6 };

// A promotion interrupts the writes of its shard. Learners that catch up on many shards request
// maps in quick succession, so after a burst of maps, each one is given time for writes to finish.
enum { BURST_MAPS = 8, BURST_GAP_US_MAX = 60 * 1000, BURST_PAUSE_US = 30 * 1000 };

void coordinator_set_repair_delay(struct coordinator *coordinator, uint64_t repair_delay_ms)
{
    coordinator->repair_delay_us = repair_delay_ms * 1000;
}

void coordinator_init(struct coordinator *coordinator, uint64_t repair_delay_ms)
{
    memset(coordinator, 0, sizeof *coordinator);
    coordinator->look = true;
    coordinator_set_repair_delay(coordinator, repair_delay_ms);
}

void coordinator_release(struct coordinator *coordinator)
{
    prefixes_release(&coordinator->prefixes);
}

// A member that falls again and again, as over a link that comes and goes, stays down longer each
// time.
static void note_fall(struct coordinator *coordinator, const struct cluster_map *map, node_id id,
                      uint64_t now_us)
{
    enum down_reason reason = cluster_map_node(map, id)->down_reason;
    enum unfit_cause cause = reason == DOWN_CANNOT_REPLICATE ? UNFIT_CANNOT_REPLICATE
                             : reason == DOWN_STUCK          ? UNFIT_STUCK
                                                             : UNFIT_SILENT;
    struct backoff *hold = &coordinator->holds[id].by_cause[cause];
    backoff_begin(hold, cause, now_us);
    // A first silence costs no delay. The delays scale with the lease.
    bool has_delay = cause != UNFIT_SILENT || hold->relapses > 0;
    hold->until_us = now_us + (has_delay ? cluster_map_paced_us(map, hold->until_us - now_us) : 0);
    coordinator->holds[id].until_us = hold->until_us;
    // The writes may now need a member that is only waiting for the end of its delay.
    bool needs_others = policy_lacks_replicas(map);
    for (node_id other = 1; other <= NODES_MAX && needs_others; other++)
        if (other != id && now_us < coordinator->holds[other].until_us)
            coordinator->holds[other].until_us = coordinator->down_us[other];
}

// What was reported, or happened, to another process or in another state says nothing of this one.
static void see_member(struct coordinator *coordinator, const struct map_node *node,
                       uint64_t now_us)
{
    struct member_seen *seen = &coordinator->seen[node->id];
    bool same_store = seen->store_id == node->store_id;
    bool same = same_store && seen->incarnation == node->incarnation && seen->state == node->state;
    if (!same) {
        coordinator->due.down &= ~node_bit(node->id);
        coordinator->due.stable &= ~node_bit(node->id);
        for (unsigned voter = 1; voter <= NODES_MAX; voter++)
            coordinator->lapsed[voter] &= ~node_bit(node->id);
    }
    if (!same_store || seen->incarnation != node->incarnation)
        stuck_reports_forget(&coordinator->stuck, node->id);
    if (!same_store) {
        coordinator->holds[node->id] = (struct member_hold){0};
        coordinator->lapsed[node->id] = 0;
    }
    *seen = (struct member_seen){.store_id = node->store_id,
                                 .incarnation = node->incarnation,
                                 .state = node->state,
                                 .since_us = same ? seen->since_us : now_us};
}

// Returns whether the verdict marks a running member as down (exclusion.h).
static bool is_exclusion(const struct wants_fate *fate)
{
    return fate->down != 0 && fate->reasons[node_set_first(fate->down)] != DOWN_SILENT;
}

void coordinator_on_map(struct coordinator *coordinator, const struct cluster_map *map,
                        uint64_t now_us)
{
    node_set down = cluster_map_in_state(map, NODE_DOWN);
    coordinator->burst_maps =
        now_us < coordinator->map_us + BURST_GAP_US_MAX ? coordinator->burst_maps + 1 : 0;
    coordinator->map_us = now_us;
    coordinator->split_us = 0;
    wants_clear(&coordinator->wants);
    coordinator->wants_hash = 0;
    prefixes_on_map(&coordinator->prefixes, map);
    health_on_map(&coordinator->health, map);
    if (is_exclusion(&coordinator->due))
        coordinator->due.down = 0; // it was chosen for the previous map
    coordinator->look = true;
    coordinator->due_us = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        see_member(coordinator, &map->nodes[i], now_us);
    for (node_id id = 1; id <= NODES_MAX; id++) {
        bool is_down = node_set_has(down, id);
        if (is_down && coordinator->down_us[id] == 0) {
            coordinator->down_us[id] = now_us;
            note_fall(coordinator, map, id, now_us);
        } else if (!is_down) {
            coordinator->down_us[id] = 0;
        }
    }
}

void coordinator_on_heard(struct coordinator *coordinator, node_id member)
{
    coordinator->look |= node_set_has(coordinator->spared, member);
}

// A crash says nothing about the member's links, so it does not prolong the delay of note_fall.
void coordinator_on_exited(struct coordinator *coordinator, node_id member)
{
    coordinator->holds[member] = (struct member_hold){0};
}

void coordinator_on_lapsed(struct coordinator *coordinator, node_id voter, node_set lapsed,
                           uint64_t now_us)
{
    coordinator->lapsed[voter] = lapsed;
    coordinator->reported_us[voter] = now_us;
}

// From when on who is heard was not lost together with the suspects that ask to be named: what was
// on its way when power was lost is read before, and so is the first word of who is back.
static uint64_t sure_from_us(const struct coordinator *coordinator, struct agreement *agreement,
                             uint64_t now_us)
{
    const struct cluster_map *map = &agreement->map;
    const struct wants *wants = &coordinator->wants;
    uint64_t sure_after_us = cluster_map_paced_us(map, SURE_AFTER_US);
    uint64_t from_us = 0;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = suspects_who_asks(map, &wants->admits[i]);
        if (id == NODE_NONE)
            continue;
        agreement_hear(agreement, now_us, id, wants->admits[i].incarnation);
        uint64_t sure_us = agreement->contacts.of[id].first_heard_us + sure_after_us;
        from_us = sure_us > from_us ? sure_us : from_us;
    }
    return from_us;
}

// Members that were not heard for long, and those whose release did not come: asking all others to
// release would stop them for nothing.
static node_set out_of_hearing(struct coordinator *coordinator, struct agreement *agreement,
                               uint64_t now_us)
{
    node_set others = cluster_map_members(&agreement->map) & ~node_bit(agreement_self(agreement));
    uint64_t sure_us = sure_from_us(coordinator, agreement, now_us);
    contacts_on_missed(&agreement->contacts, &agreement->map, agreement_take_missed(agreement),
                       now_us);
    node_set spared = agreement_silent(agreement, SILENCE_UNRESPONSIVE, now_us);
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id)) {
        if (agreement->contacts.of[id].heard_us < sure_us ||
            agreement->contacts.of[id].incarnation > coordinator->seen[id].incarnation)
            spared |= node_bit(id);
    }
    // A member in a failure drill is never marked as down, even if it has stopped following the
    // maps.
    if (RULE(DOUBT_UNHEARING))
        spared |= agreement_lapsed(agreement, now_us) & others &
                  cluster_map_in_state(&agreement->map, NODE_FAILED);
    // This node too, before a map names its process.
    if (!agreement_is_named(agreement))
        spared |= node_bit(agreement_self(agreement));
    else if (RULE(DOUBT_UNHEARING)) // they may get the maps from a third node, but no question
        spared |= health_unheard_by(&coordinator->health, agreement_self(agreement)) & others;
    return spared;
}

// Rule 83. A member that has missed a confirmation may be waiting for its disk. No shrink waits for
// one that has restarted, or that cannot exchange messages with this node.
static node_set unconfirmed(const struct coordinator *coordinator,
                            const struct agreement *agreement)
{
    node_id self = agreement_self(agreement);
    node_set reachable =
        suspects_holders(&agreement->map, &coordinator->wants,
                         coordinator->wants.lapsed | health_unheard_by(&coordinator->health, self));
    return agreement_is_named(agreement)
               ? coordinator->spared & reachable & cluster_map_quorum_users(&agreement->map)
               : 0;
}

// Members that have not been there for a lease yet: one that dies sooner is not known to be dead.
static node_set unproven(struct coordinator *coordinator, const struct cluster_map *map,
                         uint64_t now_us)
{
    node_set nodes = 0;
    coordinator->proven_us = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        uint64_t proven_us = coordinator->seen[node->id].since_us + map->lease_ms * UINT64_C(1000);
        if (now_us >= proven_us || node_set_has(map->voters, node->id))
            continue;
        nodes |= node_bit(node->id);
        if (coordinator->proven_us == 0 || proven_us < coordinator->proven_us)
            coordinator->proven_us = proven_us;
    }
    return nodes;
}

void coordinator_on_wants(struct coordinator *coordinator, struct slice bytes)
{
    struct buf gathered;
    enum err error = wants_decode(bytes, &coordinator->wants);
    buf_init(&gathered, MESSAGE_BYTES_MAX);
    wants_encode(&gathered, &coordinator->wants);
    uint64_t hash = hash64(buf_slice(&gathered), 0);
    buf_release(&gathered);
    coordinator->look |= error == ERR_OK && hash != coordinator->wants_hash;
    coordinator->told_again |= error == ERR_OK;
    coordinator->wants_hash = hash;
}

void coordinator_on_peer_wants(struct coordinator *coordinator, struct slice bytes)
{
    struct wants *told = memory_zeroed(2, sizeof *told);
    struct wants *taken = told + 1;
    struct buf filtered;
    buf_init(&filtered, MESSAGE_BYTES_MAX);
    enum err error = wants_decode(bytes, told);
    for (unsigned i = 0; error == ERR_OK && i < told->change_count; i++)
        if (told->changes[i].kind == CHANGE_OPTIMISTIC_CREATE ||
            told->changes[i].kind == CHANGE_COUNTERS) // rule R35
            wants_add_change(taken, &told->changes[i]);
    if (taken->change_count > 0) {
        wants_encode(&filtered, taken);
        coordinator_on_wants(coordinator, buf_slice(&filtered));
    }
    buf_release(&filtered);
    free(told);
}

// --- who may lack what it had reported

// Asks those for what they have whom the next map could not name without it.
static void ask_suspects(struct coordinator *coordinator, const struct agreement *agreement,
                         struct effects *effects)
{
    const struct cluster_map *map = &agreement->map;
    const struct wants *wants = &coordinator->wants;
    node_set holders = suspects_holders(map, wants, coordinator->spared);
    node_set suspects = suspects_to_compare(map, wants, holders);
    node_set aside = cluster_map_set_aside(map) & holders;
    for (node_id id = node_set_first(aside); id != NODE_NONE; id = node_set_after(aside, id))
        prefixes_pull(&coordinator->prefixes, effects, map, id,
                      cluster_map_node(map, id)->incarnation);
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = suspects_who_asks(map, &wants->admits[i]);
        if (id != NODE_NONE && node_set_has(suspects, id))
            prefixes_pull(&coordinator->prefixes, effects, map, id, wants->admits[i].incarnation);
    }
}

// An admission waits only for one lease period for an answer that it can do without.
static node_set answering(const struct coordinator *coordinator, const struct cluster_map *map,
                          uint64_t now_us)
{
    uint64_t lease_us = map->lease_ms * UINT64_C(1000);
    return prefixes_pending(&coordinator->prefixes, now_us > lease_us ? now_us - lease_us : 0);
}

// Returns the members with quorum durability that have just restarted, and have yet to ask for
// their admission.
static node_set starting(const struct coordinator *coordinator, const struct agreement *agreement,
                         uint64_t now_us)
{
    const struct cluster_map *map = &agreement->map;
    node_set nodes = 0;
    for (const struct map_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        const struct contact *contact = &agreement->contacts.of[node->id];
        if (node->uses_quorum && contact->incarnation > node->incarnation &&
            now_us < contact->first_heard_us + map->lease_ms * UINT64_C(1000))
            nodes |= node_bit(node->id);
    }
    for (unsigned i = 0; i < coordinator->wants.admit_count; i++) {
        const struct map_node *node =
            cluster_map_node_of_store(map, coordinator->wants.admits[i].store_id);
        nodes &= node != NULL ? ~node_bit(node->id) : ~(node_set)0;
    }
    return nodes;
}

void coordinator_on_prefix(struct coordinator *coordinator, struct effects *effects, uint64_t peer,
                           const struct message *message)
{
    coordinator->look |= prefixes_on_told(&coordinator->prefixes, effects, peer, message);
}

// --- who is silent, who is back

// What this voter sees itself, or another one has reported lately: whom it has not heard.
static node_set lapsed_at(const struct coordinator *coordinator, const struct agreement *agreement,
                          node_id voter, uint64_t now_us)
{
    uint64_t reported_us = coordinator->reported_us[voter];
    if (voter == agreement_self(agreement))
        return agreement_lapsed(agreement, now_us);
    uint64_t age_max_us = cluster_map_paced_us(&agreement->map, REPORT_AGE_MAX_US);
    bool fresh = reported_us != 0 && now_us < reported_us + age_max_us;
    return fresh ? coordinator->lapsed[voter] : 0;
}

// The members whose leases have lapsed at a majority of voters.
static node_set lapsed_at_most(const struct coordinator *coordinator,
                               const struct agreement *agreement, uint64_t now_us)
{
    node_set voters = agreement->map.voters;
    unsigned votes[NODES_MAX + 1] = {0};
    node_set silent = 0;
    for (node_id voter = node_set_first(voters); voter != NODE_NONE;
         voter = node_set_after(voters, voter)) {
        node_set lapsed = lapsed_at(coordinator, agreement, voter, now_us);
        for (node_id id = node_set_first(lapsed); id != NODE_NONE; id = node_set_after(lapsed, id))
            if (++votes[id] >= majority_of(node_set_count(voters)))
                silent |= node_bit(id);
    }
    return silent;
}

static bool is_back(const struct coordinator *coordinator, const struct agreement *agreement,
                    node_id id, uint64_t now_us)
{
    // The primaries need time for a map that removes the member from the in-sync sets.
    const struct member_hold *hold = &coordinator->holds[id];
    uint64_t shrink_us = hold->until_us > coordinator->down_us[id]
                             ? SHRINK_PHASES * round_timer_phase_us(&agreement->rounds)
                             : 0;
    return now_us < contacts_deadline_us(&agreement->contacts, &agreement->map, id,
                                         SILENCE_NOT_ASKING) &&
           now_us >= hold->until_us + shrink_us;
}

// A node keeps the first reason that it is given.
static void add_down(struct wants_fate *fate, node_set nodes, enum down_reason reason)
{
    nodes &= ~fate->down;
    fate->down |= nodes;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        fate->reasons[id] = reason;
}

static struct wants_fate fate_of_members(const struct coordinator *coordinator,
                                         const struct agreement *agreement, uint64_t now_us)
{
    struct wants_fate fate = {0};
    node_set silent = lapsed_at_most(coordinator, agreement, now_us);
    // Suspects send no heartbeats, so their links look broken. They may be waiting for the very
    // member that those links would keep down, because it has the only complete copy (rule 28).
    bool has_suspects = suspects_of(&agreement->map, &coordinator->wants) != 0;
    for (unsigned i = 0; i < agreement->map.node_count; i++) {
        const struct map_node *node = &agreement->map.nodes[i];
        node_set bit = node_bit(node->id);
        if (node->is_on_probation && node->state == NODE_UP &&
            now_us >= coordinator->seen[node->id].since_us + crash_loop_probation_ms(node) * 1000)
            fate.stable |= bit;
        if (node->state == NODE_UP)
            add_down(&fate, silent & bit, DOWN_SILENT);
        else if (node->state == NODE_DOWN && (silent & bit) == 0 &&
                 is_back(coordinator, agreement, node->id, now_us) &&
                 (has_suspects || !exclusion_holds(&coordinator->health, &agreement->map, node)))
            fate.up |= bit;
        else if (node->state == NODE_DOWN && !node->replaced &&
                 now_us >= coordinator->down_us[node->id] + coordinator->repair_delay_us)
            fate.repair |= bit;
    }
    // For the same reason, a voter that awaits its own admission excludes no member.
    if (fate.down == 0 && (agreement_is_named(agreement) || !RULE(EXCLUDE_ADMITTED))) {
        struct exclusion exclusion =
            exclusion_next(&coordinator->health, &agreement->contacts, &agreement->map,
                           agreement_self(agreement), now_us);
        add_down(&fate, node_bit(exclusion.node), exclusion.reason);
    }
    return fate;
}

// Returns the members that must not be removed yet, if they are leaving.
static node_set retained_members(const struct health *health, const struct cluster_map *map)
{
    if (health_delays_removals(health, map))
        return ~(node_set)0;
    return RULE(DRAIN_REMOVED) ? health_gateways(health) : 0;
}

static node_set leaving_members(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].leaving)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

void coordinator_watch(struct coordinator *coordinator, const struct agreement *agreement,
                       uint64_t now_us)
{
    struct wants_fate fate = {0};
    if (agreement_is_voter(agreement))
        fate = fate_of_members(coordinator, agreement, now_us);
    bool any = (fate.down | fate.up | fate.repair | fate.stable) != 0;
    bool same = fate.down == coordinator->due.down && fate.up == coordinator->due.up &&
                fate.repair == coordinator->due.repair && fate.stable == coordinator->due.stable;
    coordinator->due = fate;
    if (!any)
        coordinator->due_us = 0;
    else if (coordinator->due_us == 0)
        coordinator->due_us = now_us;
    coordinator->look |= any && !same;
    struct space_shortages shortages = health_space_shortages(&coordinator->health);
    coordinator->look |= memcmp(&shortages, &coordinator->shortages, sizeof shortages) != 0;
    coordinator->shortages = shortages;
    node_set retained = retained_members(&coordinator->health, &agreement->map);
    node_set released = coordinator->retained & ~retained;
    coordinator->look |= (released & leaving_members(&agreement->map)) != 0;
    coordinator->retained = retained;
}

// --- proposing

node_id coordinator_rank(const struct cluster_map *map, unsigned attempt)
{
    // A voter that is down by the map may run nevertheless: after an orderly stop of all, those
    // that are up by the last map may be the ones that do not return.
    node_set down = map->voters & cluster_map_in_state(map, NODE_DOWN);
    node_set first = map->voters & ~down;
    unsigned count = node_set_count(map->voters);
    if (count == 0)
        return NODE_NONE;
    unsigned at = attempt % count;
    return at < node_set_count(first) ? node_set_nth(first, at)
                                      : node_set_nth(down, at - node_set_count(first));
}

// How many voters come before this one (all others before one that is down): the first acts at
// once, each next one when it was left undone for longer.
static unsigned voters_before(const struct agreement *agreement, uint64_t now_us)
{
    const struct cluster_map *map = &agreement->map;
    node_id self = agreement_self(agreement);
    node_set away = agreement_lapsed(agreement, now_us) & ~node_bit(self);
    away |= cluster_map_in_state(map, NODE_DOWN);
    node_set ahead = node_set_has(away, self) ? ~node_bit(self) : node_bit(self) - 1;
    return node_set_count(map->voters & ~away & ahead);
}

// Adds to the failure detector's verdicts the members that are stopping or are reported as stuck.
static struct wants_fate fate_with_requests(struct coordinator *coordinator,
                                            const struct cluster_map *map, uint64_t now_us)
{
    const struct wants *wants = &coordinator->wants;
    struct wants_fate fate = coordinator->due;
    bool excludes = is_exclusion(&fate);
    // An exclusion assumes that all other members stay up, so it is reconsidered in the next epoch.
    if (excludes && (wants->stopping & cluster_map_live(map)) != 0)
        fate.down = 0;
    for (node_id id = node_set_first(wants->stopping); id != NODE_NONE;
         id = node_set_after(wants->stopping, id))
        add_down(&fate, node_bit(id),
                 node_set_has(wants->stuck_by[id], id) ? DOWN_STUCK : DOWN_STOPPED);
    // The report of a stuck member may name the other end of the same broken link.
    if (!excludes) {
        struct stuck_verdict stuck = stuck_reports_choose(&coordinator->stuck, wants->stuck_by,
                                                          &coordinator->health, map, now_us);
        add_down(&fate, stuck.nodes, stuck.reason);
    }
    fate.up &= ~fate.down;
    return fate;
}

// A shard whose primary is unreachable splits only when that primary can drain again, or is marked
// as down (rule 72). The wait is bounded, because the other voters may still reach the primary.
static bool postpones_split(struct coordinator *coordinator, const struct cluster_map *map,
                            const struct cluster_map *next, struct effects *effects)
{
    if (coordinator->wants.fate.down != 0 || (coordinator->spared & cluster_map_live(map)) == 0 ||
        (map_step_split_primaries(map, next) & coordinator->spared) == 0)
        return false;
    if (coordinator->split_us == 0)
        coordinator->split_us = effects->now_us + cluster_map_paced_us(map, SPLIT_WAIT_US);
    if (effects->now_us >= coordinator->split_us)
        return false;
    effects_wake(effects, coordinator->split_us);
    return true;
}

// Computes the next map, and returns false if nothing changes. A failover does not wait for a
// drain, and a failed primary cannot drain, so such a map leaves out the requests that would split
// a shard (rule 72). The members repeat them in the next epoch.
static bool compute_next_map(const struct cluster_map *map, struct wants *wants,
                             struct cluster_map *next)
{
    if (!next_map_compute(map, wants, next))
        return false;
    bool skips_drain = wants->fate.down != 0 && map_step_split_primaries(map, next) != 0;
    if (!(skips_drain || map_step_splits_before_takeover(map, next)) || !RULE(SPLIT_LATER))
        return true;
    struct cluster_map reduced;
    cluster_map_init(&reduced);
    wants->change_count = wants->part_count = wants->promote_count = 0;
    bool has_changed = next_map_compute(map, wants, &reduced);
    // The admission of a suspect can depend on one of the requests, such as a removal.
    if (!has_changed && !skips_drain)
        return true;
    cluster_map_release(next);
    *next = reduced;
    return has_changed;
}

static void look_for_next(struct coordinator *coordinator, struct agreement *agreement,
                          struct effects *effects)
{
    struct cluster_map next;
    struct wants *wants = &coordinator->wants;
    cluster_map_init(&next);
    coordinator->look = false;
    coordinator->told_again = false;
    coordinator->looked_us = effects->now_us;
    coordinator->spared = out_of_hearing(coordinator, agreement, effects->now_us);
    wants->spared = coordinator->spared;
    wants->lapsed = agreement_lapsed(agreement, effects->now_us);
    wants->missing = agreement_silent(agreement, SILENCE_MISSING, effects->now_us) &
                     ~node_bit(agreement_self(agreement));
    wants->unconfirmed = unconfirmed(coordinator, agreement);
    wants->unresponsive = agreement->contacts.missed;
    ask_suspects(coordinator, agreement, effects);
    wants->answering = answering(coordinator, &agreement->map, effects->now_us);
    wants->starting = starting(coordinator, agreement, effects->now_us);
    wants->unproven = unproven(coordinator, &agreement->map, effects->now_us);
    // Before its own admission, a voter cannot tell who hears it, so it asks no new voter to
    // release.
    if (!agreement_is_named(agreement) && RULE(DOUBT_UNHEARING))
        wants->unproven = ~agreement->map.voters;
    if (coordinator->proven_us != 0)
        effects_wake(effects, coordinator->proven_us);
    wants->fate = fate_with_requests(coordinator, &agreement->map, effects->now_us);
    wants->shortages = coordinator->shortages;
    coordinator->retained = retained_members(&coordinator->health, &agreement->map);
    wants->retained = coordinator->retained;
    wants->prefixes = &coordinator->prefixes;
    node_set holders = suspects_holders(&agreement->map, wants, wants->spared);
    add_down(&wants->fate, suspects_blockers(&agreement->map, wants, holders), DOWN_SILENT);
    if (!compute_next_map(&agreement->map, wants, &next))
        return;
    if (!postpones_split(coordinator, &agreement->map, &next, effects)) {
        agreement_propose(agreement, effects, &next, wants->fate.down, wants->spared);
        // If it comes to nothing, the wishes are still here.
        coordinator->look = true;
    }
    cluster_map_release(&next);
}

// Rule 5. A voter that awaits its admission sends no heartbeats, but it answers a proposal.
static bool may_reach_quorum(const struct coordinator *coordinator,
                             const struct agreement *agreement, uint64_t now_us)
{
    node_set linked = ~agreement_silent(agreement, SILENCE_MISSING, now_us);
    if (agreement_is_named(agreement))
        linked &= ~health_unheard_by(&coordinator->health, agreement_self(agreement));
    return cluster_map_is_quorum(&agreement->map, linked) || coordinator->wants.admit_count > 0 ||
           !RULE(HEAR_QUORUM);
}

// Returns how long after a map the coordinator waits for the members to repeat their requests. On
// slow disks, it pays to wait for all of them.
static uint64_t gather_time_us(const struct coordinator *coordinator,
                               const struct agreement *agreement)
{
    const struct round_timer *rounds = &agreement->rounds;
    uint64_t gather_us = rounds->sync_us / GATHER_SHARE;
    // A learner can request a promotion in every epoch. If the learner is this node, a distant
    // member's request would always arrive after the proposal. A primary needs a second round trip
    // for its takeover before it can request a shrink. A failover does not wait.
    if (coordinator->wants.promote_count > 0 && coordinator->due.down == 0)
        gather_us += 2 * rounds->trip_us + rounds->trip_us / GATHER_SHARE;
    return gather_us;
}

void coordinator_tick(struct coordinator *coordinator, struct agreement *agreement,
                      struct effects *effects)
{
    bool again =
        coordinator->told_again && effects->now_us >= coordinator->looked_us + LOOK_AGAIN_US;
    // The answer of a replica that is set aside may have been lost, and no member requests a map.
    again |= effects->now_us >= coordinator->looked_us + LOOK_AGAIN_US &&
             prefixes_pending(&coordinator->prefixes, 0) != 0;
    again |= coordinator->proven_us != 0 && effects->now_us >= coordinator->proven_us;
    again |=
        coordinator->looked_us < coordinator->split_us && effects->now_us >= coordinator->split_us;
    if ((!coordinator->look && !again) || !agreement_is_voter(agreement) ||
        !may_reach_quorum(coordinator, agreement, effects->now_us))
        return;
    unsigned before = voters_before(agreement, effects->now_us);
    bool asked = !wants_empty(&coordinator->wants);
    uint64_t stand_in_us =
        coordinator->due_us + before * cluster_map_paced_us(&agreement->map, STAND_IN_US);
    if (before > 0 && !asked && (coordinator->due_us == 0 || effects->now_us < stand_in_us)) {
        if (coordinator->due_us != 0)
            effects_wake(effects, stand_in_us);
        return;
    }
    uint64_t gather_us = gather_time_us(coordinator, agreement);
    if (gather_us >= GATHER_US_MIN && effects->now_us < coordinator->map_us + gather_us) {
        effects_wake(effects, coordinator->map_us + gather_us);
        return;
    }
    bool pauses = coordinator->burst_maps >= BURST_MAPS && coordinator->wants.promote_count > 0 &&
                  effects->now_us < coordinator->map_us + BURST_PAUSE_US;
    if (!pauses && agreement_can_propose(agreement, effects->now_us))
        look_for_next(coordinator, agreement, effects);
    else
        effects_wake(effects, effects->now_us + TRY_AGAIN_US);
}
