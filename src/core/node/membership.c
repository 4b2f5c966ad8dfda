#include "core/node/membership.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/next_members.h"

// A lease is renewed five times while it lasts; one that is not held is asked for more often.
// PING_INTERVAL, LEASE_INTERVAL, VOTER_TRIED, RELEASED_LONG and DRAIN are at the usual length of
// leases.
enum {
    PING_INTERVAL_US = 200 * 1000,
    ROAMING_PING_INTERVAL_US = 2 * 1000 * 1000,
    // Once the map has not changed for this many pings, a roaming peer pings one member at a time,
    // at a longer interval.
    ROAMING_PINGS_UNTIL_IDLE = 30,
    ROAMING_IDLE_PING_INTERVAL_US = 10 * 1000 * 1000,
    LEASE_INTERVAL_US = 200 * 1000,
    LEASE_AGAIN_US = 20 * 1000,
    JOIN_INTERVAL_US = 100 * 1000,
    FOUND_KEPT_US = 2 * 1000 * 1000, // who is found by a beacon has so long to answer
    TELL_INTERVAL_US = 50 * 1000,
    VOTER_TRIED_US = 200 * 1000,
    VOTER_TRIED_TRIPS = 4,
    CANDIDATE_AGE_MAX_US = 2 * 1000 * 1000,
    HELP_INTERVAL_US = 50 * 1000,
    ASTRAY_US = 5 * 1000 * 1000,
    RELEASED_LONG_US = 500 * 1000,
    DRAIN_US = 200 * 1000
};

void membership_self(const struct node_config *config, const struct identity *identity,
                     struct want_admit *out)
{
    *out = (struct want_admit){.store_id = identity->store_id,
                               .incarnation = identity->incarnation,
                               .claim = config->claim,
                               .level = config->level_max != 0 ? config->level_max : LEVEL_KNOWN};
    struct signing_key key = signing_key_of(&identity->secret);
    memcpy(out->key, key.bytes, sizeof out->key);
    CHECK(address_copy(out->peer_address, slice_of_text(config->peer_address)));
    CHECK(address_copy(out->http_address, slice_of_text(config->http_address)));
}

void membership_init(struct membership *membership, const struct node_config *config,
                     struct agreement *agreement)
{
    memset(membership, 0, sizeof *membership);
    membership->agreement = agreement;
    membership_self(config, &agreement->identity, &membership->self);
    if (config->join_address != NULL) {
        size_t length = strlen(config->join_address);
        CHECK(length < sizeof membership->join_addresses);
        memcpy(membership->join_addresses, config->join_address, length + 1);
    }
    if (config->zone != NULL)
        CHECK(zone_copy(membership->zone, slice_of_text(config->zone)));
    membership->begins = config->init;
    membership->uses_quorum = config->uses_quorum;
    membership->roams = config->roams;
    membership->dirty = true;
}

static uint64_t paced(const struct membership *membership, uint64_t us)
{
    return cluster_map_paced_us(&membership->agreement->map, us);
}

// This node's bit while the newest map calls it up.
static node_set own_bit_if_up(const struct membership *membership)
{
    const struct map_node *self =
        cluster_map_node_of_store(&membership->agreement->map, membership->self.store_id);
    return self != NULL && self->state == NODE_UP ? node_bit(self->id) : 0;
}

void membership_stop(struct membership *membership, uint64_t now_us)
{
    membership->stop_us = now_us;
    membership->dirty = true;
}

void membership_stop_wants(struct membership *membership, struct wants *wants, bool drained,
                           uint64_t now_us)
{
    if (membership->stop_us == 0)
        return;
    membership->leaves |= drained || now_us >= membership->stop_us + paced(membership, DRAIN_US);
    node_set self = membership->leaves ? own_bit_if_up(membership) : 0;
    wants->stopping |= self;
    // The map must not record an orderly stop (rule 78).
    if (self != 0 && membership->has_failed)
        wants_add_stuck(wants, node_set_first(self), self);
}

bool membership_has_left(const struct membership *membership)
{
    return membership->stop_us != 0 && own_bit_if_up(membership) == 0;
}

bool membership_is_removed(const struct membership *membership)
{
    return membership->agreement->was_named &&
           cluster_map_node_of_store(&membership->agreement->map, membership->self.store_id) ==
               NULL;
}

static bool is_named(const struct membership *membership, const struct want_admit *admit)
{
    const struct map_node *node =
        cluster_map_node_of_store(&membership->agreement->map, admit->store_id);
    return node != NULL && node->incarnation >= admit->incarnation;
}

bool membership_is_suspect(const struct membership *membership)
{
    return claim_is_suspect(membership->self.claim) && !is_named(membership, &membership->self);
}

// Whether it was told to join, and no map names it yet.
static bool is_joining(const struct membership *membership)
{
    return membership->join_addresses[0] != '\0';
}

bool membership_is_astray(const struct membership *membership, uint64_t now_us)
{
    bool is_new = cluster_id_is_zero(membership->agreement->identity.cluster);
    bool is_lost = !membership->roams && !membership->heard_own && membership->begun_us != 0 &&
                   now_us >= membership->begun_us + ASTRAY_US;
    return is_joining(membership) && (is_new || is_lost);
}

// Returns whether a new node asks for the address of a member that is up. Such a request may come
// from a process that has died since. It must not replace the member when that one next restarts.
// A process that is alive repeats its request.
static bool is_displaced(const struct cluster_map *map, const struct want_admit *admit)
{
    return admit->fresh && next_members_address_is_taken(map, admit->peer_address);
}

bool membership_is_asking(const struct candidate *candidate, uint64_t now_us)
{
    return now_us < candidate->asked_us + CANDIDATE_AGE_MAX_US;
}

void membership_on_map(struct membership *membership, struct effects *effects)
{
    const struct cluster_map *map = &membership->agreement->map;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].store_id != membership->self.store_id)
            effects_route(effects, map->nodes[i].store_id, map->nodes[i].peer_address);
    if (!membership->roams && is_named(membership, &membership->self)) {
        if (membership->looks_around)
            effects_route(effects, PEER_SEED, NULL);
        membership->looks_around = false;
        membership->join_addresses[0] = '\0';
    }
    membership->found = PEER_SEED;
    unsigned kept = 0;
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (!is_named(membership, &membership->candidates[i].admit) &&
            !is_displaced(&membership->agreement->map, &membership->candidates[i].admit))
            membership->candidates[kept++] = membership->candidates[i];
    membership->candidate_count = kept;
    membership->dirty = true;
    membership->tried_us = 0;
    membership->pings = 0;
    membership->released_us = 0;
    membership->leases_asked_us = 0;
}

// Borrows from the membership.
static struct message join_message(const struct membership *membership)
{
    return (struct message){.kind = MESSAGE_JOIN,
                            .join = {.store_id = membership->self.store_id,
                                     .incarnation = membership->self.incarnation,
                                     .cluster_high = membership->agreement->identity.cluster.high,
                                     .cluster_low = membership->agreement->identity.cluster.low,
                                     .asks = membership->asks,
                                     .fresh = !membership->agreement->was_named,
                                     .begins = membership->begins,
                                     .claim = membership->self.claim,
                                     .level = membership->self.level,
                                     .peer_address = slice_of_text(membership->self.peer_address),
                                     .http_address = slice_of_text(membership->self.http_address),
                                     .key = slice_of(membership->self.key, NODE_KEY_BYTES)}};
}

void membership_help(struct membership *membership, struct effects *effects, uint64_t peer)
{
    for (unsigned i = 0; i < HELPED_MAX; i++)
        if (membership->helped[i].peer == peer &&
            effects->now_us < membership->helped[i].at_us + HELP_INTERVAL_US)
            return;
    membership->helped[membership->helped_next] =
        (struct helped){.peer = peer, .at_us = effects->now_us};
    membership->helped_next = (membership->helped_next + 1) % HELPED_MAX;
    if (membership->agreement->map.epoch > 0) {
        agreement_send_map(membership->agreement, effects, peer);
        return;
    }
    struct message join = join_message(membership);
    effects_send(effects, peer, 0, &join);
}

void membership_on_join(struct membership *membership, struct effects *effects, uint64_t peer,
                        const struct message_join *join, struct store_position origin)
{
    struct want_admit admit = {.store_id = join->store_id,
                               .incarnation = join->incarnation,
                               .fresh = join->fresh,
                               .origin = origin};
    if (join->claim >= CLAIM_COUNT)
        return;
    admit.claim = (enum claim)join->claim;
    admit.level = join->level < UINT32_MAX ? (uint32_t)join->level : UINT32_MAX;
    if (join->store_id != peer || peer == membership->self.store_id ||
        !address_copy(admit.peer_address, join->peer_address) ||
        !address_copy(admit.http_address, join->http_address) || join->key.length != NODE_KEY_BYTES)
        return;
    memcpy(admit.key, join->key.bytes, NODE_KEY_BYTES);
    // Who only asks may be a copy beside its original, to which the way must stay.
    if (!join->asks)
        effects_route(effects, peer, admit.peer_address);
    const struct cluster_id *own = &membership->agreement->map.cluster;
    struct cluster_id of = {.high = join->cluster_high, .low = join->cluster_low};
    bool foreign = !cluster_id_is_zero(of) && !cluster_id_equal(of, *own);
    // A node of another cluster is shown this one's map, and sees that it is in the wrong place.
    // So is one that was removed.
    bool removed = !join->fresh &&
                   cluster_map_node_of_store(&membership->agreement->map, join->store_id) == NULL;
    if (foreign || removed || is_named(membership, &admit)) {
        membership_help(membership, effects, peer);
        return;
    }
    if (join->asks)
        return;
    unsigned at = 0;
    while (at < membership->candidate_count &&
           !want_admit_is_of(&membership->candidates[at].admit, &admit))
        at++;
    if (at == CANDIDATES_MAX)
        return;
    if (at < membership->candidate_count &&
        membership->candidates[at].admit.store_id == admit.store_id &&
        membership->candidates[at].admit.incarnation > admit.incarnation)
        return;
    membership->dirty |= at == membership->candidate_count;
    membership->candidate_count += at == membership->candidate_count;
    membership->candidates[at] =
        (struct candidate){.admit = admit, .asked_us = effects->now_us, .begins = join->begins};
    // It waits to hear that this node is in no cluster either.
    if (join->begins && membership->agreement->map.epoch == 0)
        membership_help(membership, effects, peer);
}

bool membership_tells_now(struct membership *membership, struct effects *effects, bool dirty)
{
    bool tells =
        dirty || membership->dirty || effects->now_us >= membership->told_us + TELL_INTERVAL_US;
    effects_wake(effects, (tells ? effects->now_us : membership->told_us) + TELL_INTERVAL_US);
    return tells;
}

// Who released and hears of no next map asks for any.
static bool released_for_long(struct membership *membership, uint64_t now_us)
{
    if (!membership->agreement->releasing)
        return false;
    if (membership->released_us == 0)
        membership->released_us = now_us;
    return now_us >= membership->released_us + paced(membership, RELEASED_LONG_US);
}

// These settings are announced after the admission, because only then is the cluster version known.
static void announce_settings(struct membership *membership)
{
    const struct agreement *agreement = membership->agreement;
    if (!agreement_is_named(agreement))
        return;
    const struct map_node *self = cluster_map_node(&agreement->map, agreement_self(agreement));
    if (self->awaits_zone || strcmp(self->zone, membership->zone) != 0)
        wants_add_zone(&membership->outgoing, self->id, slice_of_text(membership->zone));
    if (membership->uses_quorum && !self->uses_quorum)
        membership->outgoing.quorum_users = node_bit(self->id);
}

static void add_own_wants(struct membership *membership, uint64_t now_us)
{
    struct wants *wants = &membership->outgoing;
    unsigned kept = 0;
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (membership_is_asking(&membership->candidates[i], now_us))
            membership->candidates[kept++] = membership->candidates[i];
    membership->candidate_count = kept;
    for (unsigned i = 0; i < kept; i++)
        wants_add_admit(wants, &membership->candidates[i].admit);
    bool known =
        cluster_map_node_of_store(&membership->agreement->map, membership->self.store_id) != NULL;
    if (known && !is_named(membership, &membership->self))
        wants_add_admit(wants, &membership->self);
    announce_settings(membership);
    wants->bump |= released_for_long(membership, now_us);
}

// Returns for how long a member sends its requests to one voter. The voter's ballot needs a few
// round trips to reach the next voter, which would otherwise compete with it, and could win every
// epoch with a map that fulfills only its own requests.
static uint64_t voter_tried_us(const struct membership *membership)
{
    const struct agreement *agreement = membership->agreement;
    uint64_t trips_us = VOTER_TRIED_TRIPS * agreement->rounds.trip_us;
    uint64_t least_us = paced(membership, VOTER_TRIED_US);
    uint64_t most_us = agreement->map.lease_ms * UINT64_C(1000);
    return trips_us < least_us ? least_us : trips_us < most_us ? trips_us : most_us;
}

void membership_tell(struct membership *membership, struct effects *effects,
                     struct coordinator *coordinator)
{
    const struct cluster_map *map = &membership->agreement->map;
    uint64_t gap_us = effects->now_us - membership->told_us;
    membership->told_us = effects->now_us;
    membership->dirty = false;
    if (map->epoch == 0)
        return;
    add_own_wants(membership, effects->now_us);
    if (wants_empty(&membership->outgoing))
        return;
    struct buf bytes;
    buf_init(&bytes, MESSAGE_BYTES_MAX);
    wants_encode(&bytes, &membership->outgoing);
    unsigned before = (unsigned)(membership->tried_us / voter_tried_us(membership));
    node_id to = coordinator_rank(map, before);
    membership->tried_us += gap_us < TELL_INTERVAL_US ? gap_us : TELL_INTERVAL_US;
    struct message message = {.kind = MESSAGE_WANTS, .wants = {.wants = buf_slice(&bytes)}};
    if (to == agreement_self(membership->agreement))
        coordinator_on_wants(coordinator, buf_slice(&bytes));
    else if (!bytes.overflown)
        agreement_send(membership->agreement, effects, to, &message);
    buf_release(&bytes);
}

bool membership_has_moved(const struct membership *membership)
{
    const struct map_node *self =
        cluster_map_node_of_store(&membership->agreement->map, membership->self.store_id);
    return self != NULL && strcmp(self->peer_address, membership->self.peer_address) != 0;
}

// Others are looked for at the addresses that this node was told, and where it was itself when the
// map named it last: where addresses are handed out anew at each start, somebody else is there now.
static void look_around(struct membership *membership, struct effects *effects)
{
    char text[NET_SEEDS_BYTES_MAX];
    const struct map_node *self =
        cluster_map_node_of_store(&membership->agreement->map, membership->self.store_id);
    size_t length = strlen(membership->join_addresses);
    memcpy(text, membership->join_addresses, length + 1);
    if (membership_has_moved(membership) && length + strlen(self->peer_address) + 1 < sizeof text) {
        if (length > 0)
            text[length++] = ',';
        memcpy(text + length, self->peer_address, strlen(self->peer_address) + 1);
    }
    membership->looks_around = text[0] != '\0';
    if (membership->looks_around)
        effects_route(effects, PEER_SEED, text);
}

static void ask_to_join(struct membership *membership, struct effects *effects)
{
    const struct cluster_map *map = &membership->agreement->map;
    struct message message = join_message(membership);
    struct store_position origin = membership->self.origin;
    struct buf join;
    buf_init(&join, MESSAGE_BYTES_MAX);
    if (!membership->asks && origin.incarnation != 0) {
        message_encode(&join, &message);
        message = (struct message){.kind = MESSAGE_REJOIN,
                                   .rejoin = {.origin_incarnation = origin.incarnation,
                                              .origin_token = origin.token,
                                              .join = buf_slice(&join)}};
    }
    membership->join_us = effects->now_us;
    look_around(membership, effects);
    if (membership->looks_around)
        effects_send(effects, PEER_SEED, 0, &message);
    agreement_send_all(membership->agreement, effects,
                       membership->asks ? cluster_map_members(map) : map->voters, &message);
    buf_release(&join);
}

void membership_on_beacon(struct membership *membership, struct effects *effects, uint64_t store_id,
                          struct slice address)
{
    bool is_kept =
        membership->found != PEER_SEED && effects->now_us < membership->found_us + FOUND_KEPT_US;
    if (!membership->roams || membership->agreement->map.epoch > 0 || is_kept ||
        store_id == PEER_SEED || store_id == membership->self.store_id || address.length == 0 ||
        !address_copy(membership->found_address, address))
        return;
    membership->found = store_id;
    membership->found_us = effects->now_us;
    effects_wake(effects, effects->now_us);
}

const char *membership_asked_at(const struct membership *membership, uint64_t peer)
{
    bool was_asked = membership->roams && membership->agreement->map.epoch == 0 &&
                     membership->found != PEER_SEED && peer == membership->found;
    return was_asked ? membership->found_address : NULL;
}

static void ask_for_map_there(struct membership *membership, struct effects *effects, uint64_t peer)
{
    struct message message = {.kind = MESSAGE_MAP_WANT};
    // Whoever is asked learns first where to answer.
    struct message hello = {
        .kind = MESSAGE_PEER_HELLO,
        .peer_hello = {.answer = true, .address = slice_of_text(membership->self.peer_address)}};
    effects_send(effects, peer, 0, &hello);
    effects_send(effects, peer, 0, &message);
}

// A roaming peer hears of the map from whoever it was told of or found, and then from members.
static void ask_for_map(struct membership *membership, struct effects *effects)
{
    bool was_told = is_joining(membership);
    if (membership->agreement->map.epoch > 0 || (!was_told && membership->found == PEER_SEED))
        return;
    if (membership->join_us == 0 || effects->now_us >= membership->join_us + JOIN_INTERVAL_US) {
        membership->join_us = effects->now_us;
        if (was_told)
            ask_for_map_there(membership, effects, PEER_SEED);
        if (membership->found != PEER_SEED) {
            effects_route(effects, membership->found, membership->found_address);
            ask_for_map_there(membership, effects, membership->found);
        }
    }
    effects_wake(effects, membership->join_us + JOIN_INTERVAL_US);
}

static void send_ping(struct membership *membership, struct effects *effects, node_set to,
                      bool full)
{
    struct message ping = {.kind = MESSAGE_PING,
                           .ping = {.lapsed = membership->lapsed,
                                    .full = full,
                                    .kept = membership->agreement->kept_epoch}};
    agreement_send_all(membership->agreement, effects, to, &ping);
    // Members may be elsewhere than a roaming peer's map says; whoever has a newer one sends it.
    if (membership->roams && membership->looks_around)
        effects_send(effects, PEER_SEED, 0, &ping);
    membership->ping_us = effects->now_us;
}

// New members, such as those of a restored cluster, may be at the addresses of the old ones. They
// answer this JOIN with their map if they belong to another cluster, or have removed this node.
static void seek_successor(struct membership *membership, struct effects *effects)
{
    const struct cluster_map *map = &membership->agreement->map;
    struct message message = join_message(membership);
    struct buf seeds;
    unsigned count = is_joining(membership);
    for (const char *at = membership->join_addresses; *at != '\0'; at++)
        count += *at == ',';
    buf_init(&seeds, 2 * (size_t)NET_SEEDS_BYTES_MAX);
    buf_append_slice(&seeds, slice_of_text(membership->join_addresses));
    for (unsigned i = 0; i < map->node_count && count < NET_SEEDS_MAX; i++)
        if (strstr(membership->join_addresses, map->nodes[i].peer_address) == NULL)
            buf_append_format(&seeds, "%s%s", count++ > 0 ? "," : "", map->nodes[i].peer_address);
    buf_append_u8(&seeds, 0);
    message.join.asks = membership->roams;
    effects_route(effects, PEER_SEED, (const char *)seeds.bytes);
    effects_send(effects, PEER_SEED, 0, &message);
    buf_release(&seeds);
}

// A member that receives a ping with an old epoch replies with the current map.
static void ping_as_roaming_peer(struct membership *membership, struct effects *effects, bool full)
{
    const struct cluster_map *map = &membership->agreement->map;
    bool is_idle = map->node_count > 0 && membership->pings >= ROAMING_PINGS_UNTIL_IDLE;
    uint64_t interval_us = is_idle ? ROAMING_IDLE_PING_INTERVAL_US : ROAMING_PING_INTERVAL_US;
    if (effects->now_us >= membership->ping_us + interval_us) {
        node_set to = is_idle ? node_bit(map->nodes[membership->pings % map->node_count].id)
                              : cluster_map_members(map);
        if (membership->seeks_successor)
            seek_successor(membership, effects);
        else if (membership->looks_around)
            look_around(membership, effects);
        send_ping(membership, effects, to, full);
        membership->pings++;
    }
    // has_slept would take a longer sleep of the event loop for a pause of the process.
    uint64_t due_us = membership->ping_us + interval_us;
    uint64_t awake_us = effects->now_us + ROAMING_PING_INTERVAL_US;
    effects_wake(effects, due_us < awake_us ? due_us : awake_us);
}

// Whoever falls silent is told of at once.
static void look_for_lapsed(struct membership *membership, struct effects *effects)
{
    const struct agreement *agreement = membership->agreement;
    if (!agreement_is_voter(agreement)) {
        membership->lapsed = 0;
        return;
    }
    node_set lapsed = agreement_lapsed(agreement, effects->now_us);
    if ((lapsed & ~membership->lapsed) != 0)
        membership->ping_us = 0;
    membership->lapsed = lapsed;
    effects_wake(effects, grants_next_lapse_us(&agreement->grants, &agreement->contacts,
                                               &agreement->map, effects->now_us));
}

// The pings between nodes that are not voters grow with the square of the cluster's size, so they
// are sent half as often.
static void ping_as_member(struct membership *membership, struct effects *effects, bool full)
{
    const struct agreement *agreement = membership->agreement;
    uint64_t period_us = paced(membership, PING_INTERVAL_US);
    if (effects->now_us >= agreement_period_end_us(agreement, membership->ping_us, period_us)) {
        bool is_for_all = agreement_is_voter(agreement) ||
                          effects->now_us >= agreement_period_end_us(agreement, membership->ping_us,
                                                                     2 * period_us);
        send_ping(membership, effects,
                  is_for_all ? cluster_map_members(&agreement->map) : agreement->map.voters, full);
    }
    effects_wake(effects, agreement_period_end_us(agreement, membership->ping_us, period_us));
}

// A lease that was lost, or that other voters are to grant now, is asked for soon again.
static void renew_lease(struct membership *membership, struct effects *effects)
{
    uint64_t asked_us = membership->leases_asked_us;
    uint64_t pause_us = lease_is_held(&membership->agreement->lease)
                            ? paced(membership, LEASE_INTERVAL_US)
                            : LEASE_AGAIN_US;
    if (membership->leaves || agreement_self(membership->agreement) == NODE_NONE)
        return;
    if (asked_us == 0 ||
        effects->now_us >= agreement_period_end_us(membership->agreement, asked_us, pause_us)) {
        agreement_ask_leases(membership->agreement, effects);
        membership->leases_asked_us = effects->now_us;
    }
    effects_wake(effects, agreement_period_end_us(membership->agreement,
                                                  membership->leases_asked_us, pause_us));
}

// A removed node runs until a member has its operations, and all members that it knows may have
// been replaced by then (rule R17).
static void follow_as_removed(struct membership *membership, struct effects *effects)
{
    if (effects->now_us >= membership->ping_us + ROAMING_PING_INTERVAL_US && RULE(FOLLOW_MAPS)) {
        membership->ping_us = effects->now_us;
        seek_successor(membership, effects);
    }
}

void membership_tick(struct membership *membership, struct effects *effects, bool full)
{
    if (membership->begun_us == 0)
        membership->begun_us = effects->now_us;
    if (membership_is_removed(membership)) {
        follow_as_removed(membership, effects);
        return;
    }
    if (membership->roams) {
        if (!membership->looks_around && is_joining(membership))
            look_around(membership, effects);
        ask_for_map(membership, effects);
        ping_as_roaming_peer(membership, effects, full);
        return;
    }
    if (!is_named(membership, &membership->self)) {
        if (membership->join_us == 0 || effects->now_us >= membership->join_us + JOIN_INTERVAL_US)
            ask_to_join(membership, effects);
        effects_wake(effects, membership->join_us + JOIN_INTERVAL_US);
    }
    if (membership->asks)
        return;
    look_for_lapsed(membership, effects);
    ping_as_member(membership, effects, full);
    renew_lease(membership, effects);
}
