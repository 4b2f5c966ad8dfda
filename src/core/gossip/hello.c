#include "core/gossip/hello.h"

#include "core/gossip/idle.h"
#include "core/gossip/nearby.h"
#include "core/gossip/pace.h"
#include "core/gossip/replica.h"
#include "core/gossip/sessions.h"

enum {
    HELLO_MS = 20 * 1000,
    TOLD_PER_TICK = 16,
    TELL_US = 50 * 1000,
    FOUND_US = 100 * 1000, // minimum interval between hellos to peers found by UDP broadcast
    CHANNEL_BYTES_MAX = 5 + 1 + KEYSPACE_NAME_BYTES_MAX,
};

_Static_assert(PEERS_MAX + NODES_MAX < NET_ROUTES_MAX,
               "each peer, each member and the seed can be reached");

// Appends the id, keyspace and channel of each local replica. Peers compare the ids, and use the
// keyspace and channel to discover new channels.
static void put_spaces(struct gossip *gossip, struct buf *out)
{
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->leaving)
            continue;
        buf_append_u64_be(out, replica->space.id);
        buf_append_varint(out, replica->keyspace);
        buf_append_counted(out, slice_of_text(replica->channel));
    }
}

// Sends a hello (peer discovery) message with this node's replicas and the peers that it knows.
static void greet(struct gossip *gossip, struct effects *effects, uint64_t peer, bool answer)
{
    struct buf spaces;
    uint64_t now_us = gossip->now_us;
    struct peer *known = peers_find(&gossip->peers, peer);
    if (known != NULL)
        known->told = true;
    if (known != NULL && !answer)
        known->asked_us = gossip->now_us;
    buf_init(&spaces, GOSSIP_REPLICAS_MAX * (8 + CHANNEL_BYTES_MAX));
    put_spaces(gossip, &spaces);
    buf_clear(&gossip->scratch);
    peers_tell(&gossip->peers, gossip->now_us, &gossip->scratch);
    struct message message = {.kind = MESSAGE_PEER_HELLO,
                              .peer_hello = {.answer = answer,
                                             .utc_ms = clocks_own_ms(&gossip->clocks, now_us),
                                             .steady_ms = clocks_steady_ms(&gossip->clocks, now_us),
                                             .address = slice_of_text(gossip->config.address),
                                             .spaces = buf_slice(&spaces),
                                             .peers = buf_slice(&gossip->scratch)}};
    pace_send(gossip, effects, peer, &message);
    buf_release(&spaces);
}

void hello_ask(struct gossip *gossip, struct effects *effects, uint64_t peer)
{
    greet(gossip, effects, peer, false);
}

// Adds a peer or updates its address. Returns NULL in the cases that peers_add lists.
static struct peer *learn(struct gossip *gossip, struct effects *effects, uint64_t store_id,
                          struct slice address, bool is_member)
{
    bool changed = false;
    struct peer *peer = peers_add(&gossip->peers, store_id, address, is_member, &changed);
    uint64_t displaced = peers_take_displaced(&gossip->peers);
    if (displaced != 0)
        effects_route(effects, displaced, NULL);
    if (peer != NULL && changed)
        effects_route(effects, store_id, peer->address);
    return peer;
}

void hello_meet(struct gossip *gossip, struct effects *effects, uint64_t store_id,
                struct slice address, bool is_member)
{
    struct peer *peer = learn(gossip, effects, store_id, address, is_member);
    if (peer != NULL)
        peer->is_introduced = !is_member;
}

void hello_on_beacon(struct gossip *gossip, struct effects *effects, uint64_t store_id,
                     struct slice address)
{
    const struct peer *known = peers_find(&gossip->peers, store_id);
    bool is_heard = known != NULL && peer_is_heard(known, effects->now_us);
    gossip->now_us = effects->now_us;
    if (address.length == 0 || (is_heard && !known->is_elusive))
        return;
    if (known == NULL || !known->is_member)
        (void)learn(gossip, effects, store_id, address, false);
    struct peer *peer = peers_find(&gossip->peers, store_id);
    if (peer == NULL || is_heard || list_empty(&gossip->replicas) ||
        effects->now_us < gossip->next_found_us)
        return;
    gossip->next_found_us = effects->now_us + FOUND_US;
    peer_try(peer, effects->now_us);
    greet(gossip, effects, store_id, false);
}

static void on_told(void *context, uint64_t store_id, struct slice address)
{
    struct gossip *gossip = context;
    const struct peer *known = peers_find(&gossip->peers, store_id);
    // This address is second-hand: it comes from another node's peer list. Ignore it if `store_id`
    // is a cluster member or is in direct contact with this node.
    if (known == NULL || (!known->is_member && !peer_is_heard(known, gossip->now_us)))
        (void)learn(gossip, gossip->effects, store_id, address, false);
}

// Parses the replica list of a hello message. Stores the replicas' ids in `peer`, and reports
// unknown channels through on_channel.
static bool take_spaces(struct gossip *gossip, struct peer *peer, struct slice bytes)
{
    struct cursor in = cursor_of(bytes);
    buf_clear(&gossip->scratch);
    for (uint32_t count = 0; cursor_left(&in) > 0; count++) {
        uint64_t id = cursor_u64_be(&in);
        uint64_t keyspace = cursor_varint_max(&in, UINT32_MAX);
        struct slice channel = cursor_counted(&in);
        if (in.failed || count == PEER_SPACES_MAX)
            return false;
        buf_append_u64_be(&gossip->scratch, id);
        if (in.failed || channel.length == 0 || replica_find(gossip, id) != NULL)
            continue;
        nearby_note(gossip, (uint32_t)keyspace, channel);
        if (gossip->on_channel != NULL)
            gossip->on_channel(gossip->context, id, (uint32_t)keyspace, channel);
    }
    return peer_set_spaces(peer, buf_slice(&gossip->scratch)) == ERR_OK;
}

// A machine that starts with an empty store gets a new store id. Its clock must still have only one
// vote, so this discards the readings of the peers that had the same address before.
static void forget_predecessors(struct gossip *gossip, const struct peer *peer)
{
    struct clocks *clocks = &gossip->clocks;
    for (unsigned i = clocks->count; i > 0 && peer->address[0] != '\0'; i--) {
        const struct peer *other = peers_find(&gossip->peers, clocks->others[i - 1].peer);
        if (other != NULL && other != peer && strcmp(other->address, peer->address) == 0)
            clocks_forget(clocks, i - 1);
    }
}

// Records the clock reading in the peer's hello message. The round-trip time bounds the age of the
// reading.
static void hear_clock(struct gossip *gossip, struct peer *peer,
                       const struct message_peer_hello *hello)
{
    forget_predecessors(gossip, peer);
    clocks_hear(&gossip->clocks, gossip->now_us, peer->store_id, peer->is_member, peer->asked_us,
                hello->utc_ms, hello->steady_ms);
    peer->asked_us = 0;
}

void hello_on_message(struct gossip *gossip, struct effects *effects, uint64_t from,
                      const struct message_peer_hello *hello)
{
    const struct peer *before = peers_find(&gossip->peers, from);
    bool was_away = before == NULL || !before->greeted || !peer_is_heard(before, gossip->now_us);
    struct peer *peer =
        learn(gossip, effects, from, hello->address, before != NULL && before->is_member);
    if (peer == NULL || !take_spaces(gossip, peer, hello->spaces))
        return;
    peer->greeted = true;
    if (hello->answer)
        peer->listed_us = gossip->now_us;
    peer->is_elusive = hello->address.length == 0;
    peer_hear(peer, gossip->now_us);
    if (hello->answer)
        hear_clock(gossip, peer, hello);
    else
        greet(gossip, effects, from, true);
    // Only the answer to a hello gives a clock reading. The next periodic hello to this peer can be
    // minutes away, and until then a wrong local clock might not be outvoted.
    if (was_away && !hello->answer &&
        clocks_need_reading(&gossip->clocks, gossip->now_us, from, peer->is_member))
        greet(gossip, effects, from, false);
    if (peers_hear(hello->peers, on_told, gossip) != ERR_OK)
        return;
    // If the peer is new or is reachable again, start anti-entropy sessions with it immediately.
    if (was_away && hello->answer)
        sessions_give_up(gossip, from);
    for (struct list *at = gossip->replicas.next; was_away && at != &gossip->replicas;
         at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        peer = peers_find(&gossip->peers, from);
        if (peer != NULL && hello->answer && peer_keeps(peer, replica->space.id))
            (void)sessions_exchange(gossip, effects, replica->space.id, from, false);
    }
}

// Schedules a new hello message to every peer, a few per tick.
void hello_tell_anew(struct gossip *gossip)
{
    for (uint32_t i = 0; i < gossip->peers.count; i++)
        gossip->peers.list[i]->told = false;
    gossip->next_hello_us = gossip->now_us;
}

// Sends this node's current replica list, in a hello message, to a few reachable peers that lack
// it. Returns true if more such peers remain.
static bool tell_some(struct gossip *gossip, struct effects *effects)
{
    unsigned told = 0;
    for (uint32_t i = 0; i < gossip->peers.count; i++) {
        struct peer *peer = gossip->peers.list[i];
        if (peer->told || !peer_is_heard(peer, gossip->now_us))
            continue;
        if (told++ == TOLD_PER_TICK)
            return true;
        greet(gossip, effects, peer->store_id, false);
    }
    return false;
}

// Sends this node's changed replica list to peers that lack it. Once none is left, sends a hello
// message to a random peer, preferably one that has not exchanged a hello with this node yet.
void hello_tick(struct gossip *gossip, struct effects *effects)
{
    if (gossip->now_us < gossip->next_hello_us)
        return;
    if (tell_some(gossip, effects)) {
        gossip->next_hello_us = gossip->now_us + TELL_US;
        return;
    }
    struct peer *peer = peers_choose(&gossip->peers, 0, gossip->now_us);
    bool lonely = peer == NULL || !peer->greeted;
    if (peer != NULL && !idle_skips_hello(gossip, peer)) {
        peer_try(peer, gossip->now_us);
        greet(gossip, effects, peer->store_id, false);
    }
    gossip->next_hello_us = pace_jittered_us(gossip, lonely ? HELLO_MS / 20 : HELLO_MS);
}
