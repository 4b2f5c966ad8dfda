#include "core/strong/replication/fanout.h"

#include "base/check.h"
#include "base/limit.h"
#include "base/rule.h"

#include <stdlib.h>

enum {
    RESEND_US = 60 * 1000,
    // A message ends with the record that reaches this size.
    FANOUT_CHUNK_BYTES = 1 << 20,
    UNLIMITED_MARGIN = NODES_MAX + 1
};

struct entry {
    struct message_id id;
    struct slice messages;
    struct slice encoded;
};

static bool next_entry(struct cursor *in, struct entry *out)
{
    const uint8_t *start = in->next;
    out->id = message_id_decode(in);
    out->messages = cursor_counted(in);
    if (!in->failed)
        out->encoded = slice_of(start, (size_t)(in->next - start));
    return !in->failed;
}

static const struct cluster_map *map_of(const struct fanout *fanout)
{
    return &fanout->local->agreement->map;
}

void fanout_init(struct fanout *fanout, const struct local_node *local)
{
    *fanout = (struct fanout){.local = local, .margin = UNLIMITED_MARGIN};
    inbox_init(&fanout->inbox);
    buf_init(&fanout->staged, MEMBER_MESSAGE_BYTES_MAX);
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_init(&fanout->peers[id].pending, MEMBER_MESSAGE_BYTES_MAX);
}

void fanout_release(struct fanout *fanout)
{
    inbox_release(&fanout->inbox);
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_release(&fanout->peers[id].pending);
}

// --- committing

static void remove_pending(struct fanout *fanout, struct fanout_peer *peer, size_t bytes)
{
    CHECK(bytes <= peer->pending.length);
    peer->start += bytes;
    fanout->pending_bytes -= bytes;
    if (bytes == peer->pending.length)
        buf_release(&peer->pending);
    else
        buf_consume(&peer->pending, bytes);
}

static void drop_longest(struct fanout *fanout)
{
    struct fanout_peer *longest = fanout->peers;
    for (unsigned id = 1; id <= NODES_MAX; id++)
        if (fanout->peers[id].pending.length > longest->pending.length)
            longest = &fanout->peers[id];
    remove_pending(fanout, longest, longest->pending.length);
}

static void enqueue(struct fanout *fanout, node_id to, struct slice encoded)
{
    fanout->owed |= node_bit(to);
    if (!node_set_has(fanout->live, to)) {
        fanout->peers[to].start += encoded.length; // the member sees a gap when it returns
        return;
    }
    // A member that does not acknowledge must not exhaust the memory. It later sees the gap.
    while (fanout->pending_bytes > fanout->local->memory->shares[SHARE_MESSAGES])
        drop_longest(fanout);
    buf_append_slice(&fanout->peers[to].pending, encoded);
    fanout->pending_bytes += encoded.length;
}

static struct message_id id_of(const struct txn_write *write)
{
    return (struct message_id){store_key_keyspace(write->name), store_key_slot(write->name),
                               write->record.stamp};
}

void fanout_stage(struct fanout *fanout, const struct txn_write *write)
{
    message_id_encode(&fanout->staged, id_of(write));
    buf_append_counted(&fanout->staged, write->long_key);
    fanout->staged_count++;
}

static int compare_entries(const void *left, const void *right)
{
    return stamp_compare(((const struct entry *)left)->id.stamp,
                         ((const struct entry *)right)->id.stamp);
}

// A takeover collects the records in no particular order.
bool fanout_commit(struct fanout *fanout, const struct replica_set *set)
{
    size_t count = fanout->staged_count;
    if (count == 0)
        return false;
    node_set others = cluster_map_members(map_of(fanout)) & ~(set->in_sync | set->joining);
    struct entry *entries = memory_zeroed(count, sizeof *entries);
    struct cursor in = cursor_of(buf_slice(&fanout->staged));
    for (size_t i = 0; i < count; i++)
        CHECK(next_entry(&in, &entries[i]));
    qsort(entries, count, sizeof *entries, compare_entries);
    for (size_t i = 0; i < count; i++) {
        inbox_add(&fanout->inbox, map_of(fanout), entries[i].id, entries[i].messages);
        for (node_id to = node_set_first(others); to != NODE_NONE; to = node_set_after(others, to))
            enqueue(fanout, to, entries[i].encoded);
    }
    free(entries);
    buf_release(&fanout->staged);
    fanout->staged_count = 0;
    return (others & fanout->live) != 0;
}

void fanout_drop(struct fanout *fanout, const struct txn_write *write)
{
    inbox_add_doubtful(&fanout->inbox, id_of(write), write->long_key);
}

// --- sending

static void send_records(const struct fanout *fanout, struct effects *effects, node_id to)
{
    const struct fanout_peer *peer = &fanout->peers[to];
    struct cursor in = cursor_of(buf_slice(&peer->pending));
    size_t bytes = 0;
    for (struct entry entry;
         !LIMIT_REACHED(PUBLISHED_BYTES, bytes, FANOUT_CHUNK_BYTES) && next_entry(&in, &entry);)
        bytes += entry.encoded.length;
    // `epoch_start` is the end of the stream when the map arrived. A message that reaches it
    // confirms that this node owes no record from an earlier epoch.
    struct message message = {.kind = MESSAGE_PUBLISHED,
                              .published = {.start = peer->start,
                                            .is_current = peer->start + bytes >= peer->epoch_start,
                                            .records = slice_of(peer->pending.bytes, bytes)}};
    agreement_send(fanout->local->agreement, effects, to, &message);
}

static void acknowledge(const struct fanout *fanout, struct effects *effects, node_id to, bool asks)
{
    struct message message = {
        .kind = MESSAGE_PUBLISHED_ACK,
        .published_ack = {.received = fanout->peers[to].received, .asks = asks}};
    agreement_send(fanout->local->agreement, effects, to, &message);
}

void fanout_send(struct fanout *fanout, struct effects *effects)
{
    node_set owed = fanout->owed & fanout->live;
    for (node_id to = node_set_first(owed); to != NODE_NONE; to = node_set_after(owed, to)) {
        struct fanout_peer *peer = &fanout->peers[to];
        if (effects->now_us >= peer->resend_us) {
            if (peer->resend_us == 0 ||
                !parcels_has_kind(effects->parcels, peer->store_id, MESSAGE_PUBLISHED))
                send_records(fanout, effects, to);
            peer->resend_us = effects->now_us + RESEND_US;
        }
        effects_wake(effects, peer->resend_us);
    }
    if (fanout->unconfirmed == 0)
        return;
    if (effects->now_us >= fanout->ask_us) {
        for (node_id to = node_set_first(fanout->unconfirmed); to != NODE_NONE;
             to = node_set_after(fanout->unconfirmed, to))
            acknowledge(fanout, effects, to, true);
        fanout->ask_us = effects->now_us + RESEND_US;
    }
    effects_wake(effects, fanout->ask_us);
}

// --- cluster maps

// Returns the fewest live copies of any shard that can commit without this node being in sync.
static unsigned fewest_copies(const struct fanout *fanout)
{
    const struct cluster_map *map = map_of(fanout);
    unsigned fewest = UNLIMITED_MARGIN;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            node_set copies = map->keyspaces[i].sets[j].in_sync & fanout->live;
            if (copies != 0 && !node_set_has(copies, fanout->local->self) &&
                node_set_count(copies) < fewest)
                fewest = node_set_count(copies);
        }
    }
    return fewest;
}

static bool is_in_sync_everywhere(const struct fanout *fanout)
{
    const struct cluster_map *map = map_of(fanout);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            if (!node_set_has(map->keyspaces[i].sets[j].in_sync, fanout->local->self))
                return false;
    return true;
}

// Returns the IDs that now name another process, or none.
static node_set update_peers(struct fanout *fanout)
{
    static const struct map_node none;
    node_set live = cluster_map_live(map_of(fanout));
    node_set replaced = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        struct fanout_peer *peer = &fanout->peers[id];
        const struct map_node *node = cluster_map_node(map_of(fanout), id);
        node = node != NULL ? node : &none;
        bool is_same = node->store_id == peer->store_id && node->incarnation == peer->incarnation;
        if (!is_same || !node_set_has(live, id))
            remove_pending(fanout, peer, peer->pending.length);
        if (!is_same) {
            *peer = (struct fanout_peer){.store_id = node->store_id,
                                         .incarnation = node->incarnation,
                                         .pending = peer->pending};
            replaced |= node_bit(id);
        }
        peer->epoch_start = peer->start + peer->pending.length;
    }
    fanout->owed &= ~replaced;
    return replaced;
}

static void on_all_confirmed(struct fanout *fanout)
{
    if (fanout->is_joining)
        inbox_add_gap(&fanout->inbox, fanout->epoch);
    fanout->is_joining = false;
    fanout->margin = fewest_copies(fanout);
}

void fanout_on_map(struct fanout *fanout, struct effects *effects)
{
    const struct cluster_map *map = map_of(fanout);
    node_set were_live = fanout->live;
    bool has_skipped = map->epoch > fanout->epoch + 1;
    fanout->epoch = map->epoch;
    fanout->live = fanout->local->live ? cluster_map_live(map) : 0;
    fanout->unconfirmed = 0;
    node_set restarted = update_peers(fanout);
    unsigned failures = node_set_count(were_live & (restarted | ~fanout->live));
    inbox_on_map(&fanout->inbox, map);
    if (fanout->live == 0)
        return;
    unsigned copies = fewest_copies(fanout);
    // Even a shard without a live copy may have committed messages that this node has missed.
    if (fanout->margin == UNLIMITED_MARGIN && !fanout->is_joining && is_in_sync_everywhere(fanout))
        return;
    fanout->is_joining |= were_live == 0;
    if (has_skipped) // a shard may have had a single copy in between
        fanout->margin = 1;
    // Every member that knew of some record may be among the failed ones (invariant 2).
    if (failures >= fanout->margin && RULE(MESSAGE_MARGIN))
        inbox_add_gap(&fanout->inbox, map->epoch);
    fanout->margin = failures < fanout->margin ? fanout->margin - failures : 1;
    // The margin rises again only when all live members have confirmed that they owe no record.
    if (fanout->is_joining || fanout->margin < copies)
        fanout->unconfirmed = fanout->live & ~node_bit(fanout->local->self);
    if (fanout->margin > copies)
        fanout->margin = copies;
    if (fanout->unconfirmed == 0)
        on_all_confirmed(fanout);
    CHECK(fanout->margin >= 1 && (fanout->unconfirmed & ~fanout->live) == 0);
    fanout->ask_us = 0;
    fanout_send(fanout, effects);
}

// --- receiving

// A sender with a newer map repeats the records of a keyspace that this node does not know yet.
static void on_records(struct fanout *fanout, node_id from, const struct message *message)
{
    const struct cluster_map *map = map_of(fanout);
    struct fanout_peer *peer = &fanout->peers[from];
    struct cursor in = cursor_of(message->published.records);
    uint64_t position = message->published.start;
    if (position > peer->received) {
        inbox_add_gap(&fanout->inbox, map->epoch);
        peer->received = position;
    }
    for (struct entry entry; next_entry(&in, &entry); position += entry.encoded.length) {
        if (entry.id.keyspace >= map->next_keyspace_id)
            return;
        if (position != peer->received)
            continue; // an earlier message has delivered this record
        inbox_add(&fanout->inbox, map, entry.id, entry.messages);
        peer->received += entry.encoded.length;
    }
    if (!message->published.is_current || message->epoch < map->epoch ||
        !node_set_has(fanout->unconfirmed, from))
        return;
    fanout->unconfirmed &= ~node_bit(from);
    if (fanout->unconfirmed == 0)
        on_all_confirmed(fanout);
}

static void on_acknowledgment(struct fanout *fanout, node_id from,
                              const struct message_published_ack *ack)
{
    struct fanout_peer *peer = &fanout->peers[from];
    uint64_t end = peer->start + peer->pending.length;
    // The acknowledgment is for another process's stream, or a newer one has overtaken it.
    if (ack->received > end || ack->received < peer->acknowledged)
        return;
    if (ack->received > peer->acknowledged || ack->received == end)
        peer->resend_us = 0;
    if (ack->received > peer->start)
        remove_pending(fanout, peer, (size_t)(ack->received - peer->start));
    peer->acknowledged = ack->received;
    // A member that asks gets a message even if no record is pending, as its confirmation.
    if (ack->asks)
        fanout->owed |= node_bit(from);
    else if (ack->received == end)
        fanout->owed &= ~node_bit(from);
}

void fanout_on_message(struct fanout *fanout, struct effects *effects, node_id from,
                       const struct message *message)
{
    if (message->kind == MESSAGE_PUBLISHED) {
        on_records(fanout, from, message);
        acknowledge(fanout, effects, from, false);
    } else {
        on_acknowledgment(fanout, from, &message->published_ack);
        fanout_send(fanout, effects);
    }
}
