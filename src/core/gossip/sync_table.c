#include "core/gossip/sync_table.h"

#include "base/check.h"
#include "core/gossip/pace.h"

#include <stdlib.h>

enum {
    FLUSH_US = 1000 * 1000,
    FLUSH_RECORDS_MAX = 512,
    // A record of which only the time changes is stored and sent this often.
    REFRESH_MS = 5 * 60 * 1000
};

#define KEY_PREFIX "synced/"
#define KEY_END "synced0"

struct sync_table {
    const struct cluster_map *map; // borrowed
    struct table entries;
    struct buf evicted; // the records that are still to be removed from the store
    bool has_changes;
    uint64_t flush_us;
};

struct entry {
    struct table_node node; // must be first
    struct sync_record record;
    uint64_t stored_ms;
    bool must_store;
    bool must_send;
};

static struct entry *next_entry(const struct sync_table *table, const struct entry *previous)
{
    return (struct entry *)(previous != NULL ? table_next(&table->entries, &previous->node)
                                             : table_first(&table->entries));
}

static uint64_t sync_table_hash_of(const struct sync_record *record)
{
    return table_hash_number(record->peer ^ record->space);
}

static bool has_same_key(const struct table_node *node, const void *context)
{
    const struct sync_record *record = &((const struct entry *)node)->record;
    const struct sync_record *wanted = context;
    return record->peer == wanted->peer && record->space == wanted->space;
}

static struct entry *find_entry(const struct sync_table *table, const struct sync_record *wanted)
{
    return (struct entry *)table_find(&table->entries, sync_table_hash_of(wanted), has_same_key,
                                      wanted);
}

static void evict_oldest(struct sync_table *table)
{
    struct entry *oldest = next_entry(table, NULL);
    CHECK(oldest != NULL);
    for (struct entry *entry = oldest; entry != NULL; entry = next_entry(table, entry))
        if (entry->record.time_ms < oldest->record.time_ms)
            oldest = entry;
    sync_record_encode(&table->evicted, &oldest->record);
    table_remove(&table->entries, &oldest->node);
    free(oldest);
}

static struct entry *add_entry(struct sync_table *table, const struct sync_record *record)
{
    if (table->entries.count == SYNC_RECORDS_MAX)
        evict_oldest(table);
    struct entry *entry = memory_zeroed(1, sizeof *entry);
    entry->record = *record;
    table_add(&table->entries, &entry->node, sync_table_hash_of(record));
    return entry;
}

static void update(struct sync_table *table, const struct sync_record *record, bool spreads)
{
    struct entry *entry = find_entry(table, record);
    bool is_news = entry == NULL || record->time_ms >= entry->stored_ms + REFRESH_MS ||
                   record->received != entry->record.received ||
                   record->unsent != entry->record.unsent ||
                   strcmp(record->release, entry->record.release) != 0;
    if (entry == NULL)
        entry = add_entry(table, record);
    entry->record = *record;
    entry->must_store |= is_news;
    entry->must_send |= is_news && spreads;
    table->has_changes |= is_news;
}

// --- loading, storing and sending

static bool load_record(void *context, struct slice key, struct slice value)
{
    struct cursor in = cursor_of(value);
    struct sync_record record;
    (void)key;
    if (sync_record_next(&in, &record))
        add_entry(context, &record)->stored_ms = record.time_ms;
    return true;
}

void sync_table_on_map(struct gossip *gossip, const struct cluster_map *map)
{
    struct sync_table *table = gossip->syncs;
    if (map->optimistic_count == 0)
        return;
    if (table == NULL) {
        table = gossip->syncs = memory_zeroed(1, sizeof *table);
        table_init(&table->entries);
        buf_init(&table->evicted, (size_t)SYNC_RECORDS_MAX * SYNC_RECORD_BYTES_MAX);
        // The other members send the records that cannot be read.
        enum err error = overlay_scan(&gossip->overlay, STORE_META, slice_of_text(KEY_PREFIX),
                                      slice_of_text(KEY_END), load_record, table);
        (void)error;
    }
    table->map = map;
    for (struct entry *entry = NULL; (entry = next_entry(table, entry)) != NULL;)
        table->has_changes = entry->must_send = true;
}

void sync_table_release(struct gossip *gossip)
{
    struct sync_table *table = gossip->syncs;
    if (table == NULL)
        return;
    for (struct entry *entry = next_entry(table, NULL), *next; entry != NULL; entry = next) {
        next = next_entry(table, entry);
        free(entry);
    }
    table_release(&table->entries);
    buf_release(&table->evicted);
    free(table);
    gossip->syncs = NULL;
}

// The key is the prefix and the first two fields of the value.
static void store_sync_record(struct gossip *gossip, struct effects *effects,
                              const struct sync_record *record, bool removes)
{
    size_t start = strlen(KEY_PREFIX);
    struct buf bytes;
    buf_init(&bytes, start + SYNC_RECORD_BYTES_MAX);
    buf_append(&bytes, KEY_PREFIX, start);
    sync_record_encode(&bytes, record);
    struct slice key = slice_of(bytes.bytes, start + sizeof record->peer + sizeof record->space);
    if (removes)
        overlay_remove(&gossip->overlay, effects, STORE_META, key);
    else
        overlay_put(&gossip->overlay, effects, STORE_META, key,
                    slice_of(bytes.bytes + start, bytes.length - start));
    buf_release(&bytes);
}

static void send_records(struct gossip *gossip, struct effects *effects, struct slice records)
{
    const struct cluster_map *map = gossip->syncs->map;
    struct message message = {.kind = MESSAGE_SYNC_RECORDS, .sync_records = {records}};
    if (records.length == 0)
        return;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].store_id != gossip->config.self)
            pace_send(gossip, effects, map->nodes[i].store_id, &message);
}

void sync_table_flush(struct gossip *gossip, struct effects *effects)
{
    struct sync_table *table = gossip->syncs;
    struct sync_record evicted;
    unsigned count = 0;
    if (table == NULL || !table->has_changes || gossip->room_low)
        return;
    for (struct cursor in = cursor_of(buf_slice(&table->evicted)); sync_record_next(&in, &evicted);)
        store_sync_record(gossip, effects, &evicted, true);
    buf_clear(&table->evicted);
    buf_clear(&gossip->scratch);
    for (struct entry *entry = NULL;
         count < FLUSH_RECORDS_MAX && (entry = next_entry(table, entry)) != NULL;) {
        count += entry->must_store || entry->must_send;
        if (entry->must_send)
            sync_record_encode(&gossip->scratch, &entry->record);
        if (entry->must_store) {
            store_sync_record(gossip, effects, &entry->record, false);
            entry->stored_ms = entry->record.time_ms;
        }
        entry->must_store = entry->must_send = false;
    }
    send_records(gossip, effects, buf_slice(&gossip->scratch));
    table->has_changes = count == FLUSH_RECORDS_MAX;
    table->flush_us = effects->now_us + FLUSH_US;
}

void sync_table_tick(struct gossip *gossip, struct effects *effects)
{
    if (gossip->syncs != NULL && effects->now_us >= gossip->syncs->flush_us)
        sync_table_flush(gossip, effects);
}

bool sync_table_merge(struct gossip *gossip, struct slice records, bool spreads)
{
    struct cursor in = cursor_of(records);
    struct sync_record record;
    while (gossip->syncs != NULL && sync_record_next(&in, &record)) {
        const struct entry *entry = find_entry(gossip->syncs, &record);
        if (entry == NULL || entry->record.time_ms <= record.time_ms)
            update(gossip->syncs, &record, spreads);
    }
    return !in.failed;
}

// --- this member's contacts

static void note_now(struct gossip *gossip, struct sync_record record)
{
    record.time_ms = pace_utc_ms(gossip);
    if (gossip->syncs != NULL)
        update(gossip->syncs, &record, true);
}

// Counts the dots of `a` that are not in `b`. A device can report any number, so it is capped.
static uint64_t count_missing(const struct knowledge *a, const struct knowledge *b)
{
    struct knowledge missing = {0};
    knowledge_missing(a, b, &missing);
    uint64_t count = knowledge_dots(&missing);
    knowledge_release(&missing);
    return count < UINT32_MAX ? count : UINT32_MAX;
}

static struct sync_record record_of(uint64_t peer, const struct space *space,
                                    const struct knowledge *known)
{
    return (struct sync_record){.peer = peer,
                                .space = space->id,
                                .received = knowledge_dots(&space->known) -
                                            count_missing(&space->known, known),
                                .unsent = count_missing(known, &space->known)};
}

void sync_table_note_peer(struct gossip *gossip, uint64_t peer, struct replica *replica)
{
    const struct peer *other = peers_find(&gossip->peers, peer);
    const struct replica_friend *friend = replica_find_friend(replica, peer);
    if (gossip->syncs == NULL || friend == NULL || replica->setting.space.has_owner ||
        (other != NULL && (other->is_member || other->was_member)))
        return;
    note_now(gossip, record_of(peer, &replica->space, &friend->known));
}

void sync_table_note_device(struct gossip *gossip, uint64_t device, const struct replica *replica,
                            const struct knowledge *known, uint64_t unsent)
{
    struct sync_record record = record_of(device, &replica->space, known);
    record.unsent = unsent < UINT32_MAX ? unsent : UINT32_MAX;
    record.is_device = true;
    note_now(gossip, record);
}

void sync_table_note_idle(struct gossip *gossip, uint64_t device, const struct replica *replica)
{
    const struct sync_record *stored = sync_table_find(gossip, device, replica->space.id);
    if (stored != NULL)
        note_now(gossip, *stored);
}

void sync_table_note_release(struct gossip *gossip, uint64_t peer, struct slice release)
{
    struct sync_record record = {.peer = peer};
    if (release.length > 0 && sync_record_set_release(&record, release))
        note_now(gossip, record);
}

// --- reading

const struct sync_record *sync_table_find(const struct gossip *gossip, uint64_t peer,
                                          uint64_t space)
{
    const struct sync_record wanted = {.peer = peer, .space = space};
    const struct entry *entry = gossip->syncs != NULL ? find_entry(gossip->syncs, &wanted) : NULL;
    return entry != NULL ? &entry->record : NULL;
}

const struct sync_record *sync_table_next(const struct gossip *gossip,
                                          const struct sync_record *previous)
{
    if (gossip->syncs == NULL)
        return NULL;
    const struct entry *entry =
        next_entry(gossip->syncs, previous != NULL ? find_entry(gossip->syncs, previous) : NULL);
    return entry != NULL ? &entry->record : NULL;
}
