#include "app/annotations/http/sync_lag.h"

#include "core/gossip/state.h"

// Moves the dots of `seen` that `known` lacks to `cursor->awaited`.
static void await_missing(struct sync_cursor *cursor, struct knowledge *seen,
                          const struct knowledge *known, uint64_t now_ms)
{
    struct knowledge missing = {0};
    knowledge_missing(seen, known, &missing);
    knowledge_missing(seen, &missing, seen);
    if (!knowledge_is_empty(&missing) && knowledge_merge(&cursor->awaited, &missing) == ERR_OK) {
        cursor->awaited_ms = now_ms;
        cursor->notes.digest = 0;
    }
    knowledge_release(&missing);
}

// Returns whether the replica has everything that the other members had `age_ms` ago.
static bool catch_up(struct host *host, const struct replica *replica, uint64_t age_ms)
{
    const struct gossip *gossip = host_gossip(host);
    bool has_all = true;
    for (unsigned i = 0; replica != NULL && i < host_map(host)->node_count; i++) {
        const struct map_node *member = &host_map(host)->nodes[i];
        uint64_t synced_us = replica->synced_us[member->id];
        if (member->store_id == gossip->config.self ||
            (synced_us != 0 && synced_us + age_ms * 1000 >= gossip->now_us))
            continue;
        struct request request = {.kind = REQUEST_EXCHANGE,
                                  .keyspace = replica->keyspace,
                                  .channel = slice_of_text(replica->channel),
                                  .bundle.since = member->store_id};
        host_request(host, &request, host_ignore_reply, NULL);
        has_all = false;
    }
    return has_all;
}

static bool is_lost(struct host *host, const struct replica *notes, const struct replica *control,
                    uint64_t age_ms)
{
    // A client of a roaming or guest peer talks to no other node.
    if (host_status(host).roams)
        return true;
    bool has_notes = catch_up(host, notes, age_ms);
    return catch_up(host, control, age_ms) && has_notes;
}

enum sync_lag sync_lag_check(struct host *host, const struct replica *notes,
                             const struct replica *control, struct sync_cursor *cursor)
{
    static const struct knowledge none;
    const struct knowledge *records = control != NULL ? &control->space.known : &none;
    const struct gossip *gossip = host_gossip(host);
    uint64_t now_ms = clocks_own_ms(&gossip->clocks, gossip->now_us);
    knowledge_missing(&cursor->awaited, &notes->space.known, &cursor->awaited);
    knowledge_missing(&cursor->awaited, records, &cursor->awaited);
    await_missing(cursor, &cursor->notes.seen, &notes->space.known, now_ms);
    await_missing(cursor, &cursor->held, &notes->space.known, now_ms);
    await_missing(cursor, &cursor->control, records, now_ms);
    if (knowledge_is_empty(&cursor->awaited))
        return SYNC_CURRENT;
    if (cursor->awaited_ms > now_ms)
        cursor->awaited_ms = now_ms;
    if (cursor->notes.space == notes->space.id &&
        !is_lost(host, notes, control, now_ms - cursor->awaited_ms))
        return SYNC_LAGGING;
    knowledge_clear(&cursor->awaited);
    return SYNC_LOST;
}
