#include "core/strong/listing/feed_page.h"

#include "base/hash.h"
#include "core/strong/listing/listings.h"

// A query for keyspace events begins with this impossible position.
#define EVENTS_QUERY (FEED_NEWEST - 1)

uint64_t feed_layout(const struct cluster_map *map, const struct map_keyspace *keyspace)
{
    node_id primaries[SLOTS];
    node_set nodes = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        primaries[slot] = map_keyspace_slot(keyspace, (uint16_t)slot)->primary;
        nodes |= node_bit(primaries[slot]);
    }
    // A position in a feed is valid only for one process, so the layout also covers restarts.
    uint64_t layout = hash64(slice_of(primaries, sizeof primaries), keyspace->keyspace.id);
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        const struct map_node *node = cluster_map_node(map, id);
        uint8_t process[16];
        put_be(process, 8, node->store_id);
        put_be(process + 8, 8, node->incarnation);
        layout = hash64(slice_of(process, sizeof process), layout);
    }
    return layout;
}

static uint64_t cached_layout(struct listings *listings, uint32_t id)
{
    const struct cluster_map *map = &listings->local->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, id);
    uint64_t *layout = &listings->feed_layouts[keyspace - map->keyspaces];
    if (*layout == 0)
        *layout = feed_layout(map, keyspace);
    return *layout;
}

void feed_query_encode(struct buf *out, uint64_t after, struct slice prefix)
{
    buf_append_u64_be(out, after);
    buf_append_slice(out, prefix);
}

void feed_query_encode_events(struct buf *out, uint64_t after)
{
    buf_append_u64_be(out, EVENTS_QUERY);
    buf_append_u64_be(out, after);
}

static void append_entry(struct buf *out, const struct commit *commit, uint64_t position)
{
    buf_append_varint(out, position);
    buf_append_u8(out, (uint8_t)commit->kind);
    buf_append_counted(out, commit->key);
    stamp_encode(out, commit->stamp);
    stamp_encode(out, commit->former);
}

// Appends the matching commits after `position` to `out`, and advances `position`.
static enum feed_state collect_commits(const struct listings *listings, uint32_t keyspace,
                                       struct slice prefix, uint64_t *position, struct buf *out)
{
    struct commit commit;
    unsigned count = 0;
    commits_follow(&listings->replication->commits, listings->local->memory->shares[SHARE_HISTORY]);
    if (*position == FEED_NEWEST)
        *position = listings->replication->commits.last;
    while (*position != listings->replication->commits.last) {
        if (count == FEED_PAGE_ENTRIES_MAX || out->length >= FEED_PAGE_BYTES_MAX)
            return FEED_HAS_MORE;
        if (commits_after(&listings->replication->commits, *position, &commit) != ERR_OK)
            return FEED_HAS_GAP;
        ++*position;
        if (commit.keyspace != keyspace)
            continue;
        if (commit.kind == COMMIT_MISSED)
            return FEED_HAS_GAP;
        if (slice_begins(commit.key, prefix) &&
            local_is_primary(listings->local,
                             local_slot(listings->local, keyspace, slot_of_key(commit.key)))) {
            append_entry(out, &commit, *position);
            count++;
        }
    }
    return FEED_CURRENT;
}

static enum feed_state collect_events(const struct listings *listings, uint32_t keyspace,
                                      uint64_t *position, struct buf *out)
{
    struct notifications *notifications = &listings->replication->notifications;
    struct logged_transaction transaction;
    struct slice log;
    notifications_follow(notifications);
    if (*position == FEED_NEWEST)
        *position = notifications->committed.last;
    for (; *position != notifications->committed.last; ++*position) {
        if (out->length >= FEED_PAGE_BYTES_MAX)
            return FEED_HAS_MORE;
        // A log that is too large for a reply counts as lost, like one that has been evicted.
        if (recent_after(&notifications->committed, *position, &log) != ERR_OK ||
            log.length > VALUE_BYTES_MAX)
            return FEED_HAS_GAP;
        // A log belongs to one batch, so its first transaction shows the keyspace of all.
        for (struct cursor in = cursor_of(log);
             key_events_next_transaction(&in, &transaction) && transaction.id.keyspace == keyspace;)
            if (local_is_primary(listings->local,
                                 local_slot(listings->local, keyspace, transaction.id.slot)))
                buf_append_slice(out, transaction.encoded);
    }
    return FEED_CURRENT;
}

struct reply feed_page_read(struct listings *listings, const struct request *request,
                            struct buf *out)
{
    struct cursor in = cursor_of(request->value);
    uint64_t position = cursor_u64_be(&in);
    bool wants_events = position == EVENTS_QUERY;
    if (wants_events)
        position = cursor_u64_be(&in);
    struct slice prefix = cursor_bytes(&in, cursor_left(&in));
    struct buf entries;
    if (in.failed)
        return (struct reply){.error = ERR_INVALID};
    if (!local_is_primary(listings->local,
                          local_slot(listings->local, request->keyspace, request->slot)))
        return (struct reply){.error = ERR_RETRY};
    buf_init(&entries, out->max);
    enum feed_state state =
        wants_events ? collect_events(listings, request->keyspace, &position, &entries)
                     : collect_commits(listings, request->keyspace, prefix, &position, &entries);
    buf_append_varint(out, cached_layout(listings, request->keyspace));
    buf_append_varint(out, position);
    buf_append_u8(out, (uint8_t)state);
    buf_append_slice(out, buf_slice(&entries));
    buf_release(&entries);
    return (struct reply){.value = buf_slice(out)};
}

bool feed_page_next(struct feed_page *page, struct commit *commit, uint64_t *position)
{
    struct cursor *in = &page->entries;
    if (cursor_left(in) == 0)
        return false;
    *position = cursor_varint(in);
    *commit = (struct commit){.kind = (enum commit_kind)cursor_varint_max(in, COMMIT_EXPIRED)};
    commit->key = cursor_counted(in);
    commit->stamp = stamp_decode(in);
    commit->former = stamp_decode(in);
    in->failed |= commit->key.length > LONG_KEY_BYTES_MAX;
    return !in->failed;
}

static void decode_header(struct slice bytes, struct feed_page *out)
{
    struct cursor in = cursor_of(bytes);
    out->layout = cursor_varint(&in);
    out->position = cursor_varint(&in);
    out->state = (enum feed_state)cursor_varint_max(&in, FEED_HAS_GAP);
    out->entries = in;
}

bool feed_page_decode_events(struct slice bytes, struct feed_page *out)
{
    decode_header(bytes, out);
    return key_events_are_valid(out->entries);
}

bool feed_page_decode(struct slice bytes, struct feed_page *out)
{
    decode_header(bytes, out);
    struct feed_page rest = *out;
    struct commit commit;
    uint64_t position;
    unsigned count = 0;
    while (feed_page_next(&rest, &commit, &position))
        count++;
    // A page ends after the entry that reaches the limit, so it can exceed the limit by one key.
    return !rest.entries.failed && count <= FEED_PAGE_ENTRIES_MAX &&
           bytes.length <= FEED_PAGE_BYTES_MAX + 2 * LONG_KEY_BYTES_MAX;
}
