#include "core/strong/catch_up/sync_peer.h"

#include "core/strong/catch_up/sync_range.h"

enum {
    RESEND_FIRST_US = 20 * 1000, // the first retry timeout; it doubles with each retry
    RESENDS_MAX = 5
};

struct shard *sync_peer_shard(const struct sync_peer *peer)
{
    return shard_of(peer->catch_up->replication, peer->keyspace, slot_set_next(&peer->slots, 0));
}

void sync_peer_begin(struct sync_peer *peer)
{
    // A random ID keeps a late answer to an earlier request, even of an earlier process, from being
    // taken for this one's.
    peer->session = rng_u64(&peer->catch_up->rng) >> 1;
    peer->resends = 0;
}

struct slice sync_peer_encode_slots(const struct sync_peer *peer)
{
    struct buf *slots = replication_scratch(peer->catch_up->replication);
    slot_set_encode(slots, &peer->slots);
    return buf_slice(slots);
}

// The timeout restarts while a large message to or from the peer is in transit, up to a limit.
static uint64_t resend_at_us(const struct sync_peer *peer, const struct effects *effects)
{
    uint64_t store = local_peer_store(peer->catch_up->local, peer->id);
    uint64_t timeout_us = (uint64_t)RESEND_FIRST_US << peer->resends;
    uint64_t latest = peer->sent_us + ((uint64_t)RESEND_FIRST_US << RESENDS_MAX);
    uint64_t moved_us = latest_us(peer->sent_us, parcels_sent_us(effects->parcels, store),
                                  parcels_heard_us(effects->parcels, store));
    return moved_us + timeout_us < latest ? moved_us + timeout_us : latest;
}

void sync_peer_send(struct sync_peer *peer, struct effects *effects, struct message *message)
{
    peer->sent_us = effects->now_us;
    effects_wake(effects, resend_at_us(peer, effects));
    sync_send_once(peer->catch_up, effects, peer->id, message);
}

bool sync_peer_is_overdue(struct sync_peer *peer, struct effects *effects)
{
    if (effects->now_us < resend_at_us(peer, effects)) {
        effects_wake(effects, resend_at_us(peer, effects));
        return false;
    }
    if (peer->resends < RESENDS_MAX)
        peer->resends++;
    return true;
}

void sync_peer_ask_check(struct sync_peer *peer, struct effects *effects, bool gives_up)
{
    struct message message = {.kind = MESSAGE_CHECK_WANT,
                              .check_want = {.session = peer->session,
                                             .keyspace = peer->keyspace,
                                             .join_epoch = peer->join_epoch,
                                             .gives_up = gives_up,
                                             .slots = sync_peer_encode_slots(peer)}};
    sync_peer_send(peer, effects, &message);
}

bool sync_peer_take_check(const struct sync_peer *peer, node_id from, const struct message *message,
                          struct check_result *out)
{
    if (message->kind != MESSAGE_CHECK || !sync_peer_is_answer(peer, from, message->check.session))
        return false;
    struct cursor in = cursor_of(message->check.intact);
    slot_set_decode(&in, &out->intact);
    slot_set_intersect(&out->intact, &peer->slots);
    out->awaits_replica = message->check.awaits_replica;
    return !in.failed;
}

size_t sync_items_max(const struct catch_up *catch_up, bool is_compared)
{
    return is_compared && catch_up->sync_range_items > SYNC_COMPARED_ITEMS
               ? SYNC_COMPARED_ITEMS
               : catch_up->sync_range_items;
}

struct stamp sync_newest_version(const struct catch_up *catch_up)
{
    return stamp_make(local_epoch(catch_up->local), catch_up->replication->sequence,
                      catch_up->local->self);
}

void sync_send_once(const struct catch_up *catch_up, struct effects *effects, node_id to,
                    struct message *message)
{
    // A repeated request would only queue behind the first one, and slow the link further.
    if (!parcels_has_kind(effects->parcels, local_peer_store(catch_up->local, to), message->kind))
        agreement_send(catch_up->local->agreement, effects, to, message);
}
