#include "core/strong/replication/inbox.h"

#include "base/check.h"

#include <stdlib.h>

enum { SEEN_MAX = 65536, ITEMS_BYTES_MAX = 2 * MESSAGE_RECORD_BYTES_MAX };

// The counters of the newest versions that have arrived.
struct keyspace_progress {
    struct list link;
    uint32_t keyspace;
    uint64_t newest;
    uint64_t slots[SLOTS];
};

struct seen_record {
    struct table_node node; // must be the first member
    struct list by_age;
    struct stamp stamp;
};

void inbox_init(struct inbox *inbox)
{
    *inbox = (struct inbox){.has_reader = false};
    buf_init(&inbox->items, ITEMS_BYTES_MAX);
    list_init(&inbox->keyspaces);
    table_init(&inbox->seen);
    list_init(&inbox->seen_by_age);
}

static void forget_oldest(struct inbox *inbox)
{
    struct list *link = list_take_first(&inbox->seen_by_age);
    CHECK(link != NULL);
    struct seen_record *oldest = LIST_ITEM(link, struct seen_record, by_age);
    table_remove(&inbox->seen, &oldest->node);
    free(oldest);
}

void inbox_release(struct inbox *inbox)
{
    while (inbox->seen.count > 0)
        forget_oldest(inbox);
    for (struct list *link; (link = list_take_first(&inbox->keyspaces)) != NULL;)
        free(LIST_ITEM(link, struct keyspace_progress, link));
    table_release(&inbox->seen);
    buf_release(&inbox->items);
}

void inbox_on_map(struct inbox *inbox, const struct cluster_map *map)
{
    for (struct list *link = inbox->keyspaces.next, *next; link != &inbox->keyspaces; link = next) {
        struct keyspace_progress *progress = LIST_ITEM(link, struct keyspace_progress, link);
        next = link->next;
        if (cluster_map_keyspace(map, progress->keyspace) == NULL) {
            list_remove(link);
            free(progress);
        }
    }
}

static struct keyspace_progress *find_progress(const struct inbox *inbox, uint32_t keyspace)
{
    for (struct list *link = inbox->keyspaces.next; link != &inbox->keyspaces; link = link->next)
        if (LIST_ITEM(link, struct keyspace_progress, link)->keyspace == keyspace)
            return LIST_ITEM(link, struct keyspace_progress, link);
    return NULL;
}

static bool has_stamp(const struct table_node *node, const void *stamp)
{
    const struct seen_record *seen = (const void *)node;
    return stamp_compare(seen->stamp, *(const struct stamp *)stamp) == 0;
}

static bool was_seen(const struct inbox *inbox, struct stamp stamp)
{
    return table_find(&inbox->seen, table_hash_number(stamp.counter), has_stamp, &stamp) != NULL;
}

static void remember(struct inbox *inbox, struct stamp stamp)
{
    if (inbox->seen.count == SEEN_MAX)
        forget_oldest(inbox);
    struct seen_record *seen = memory_new(sizeof *seen);
    seen->stamp = stamp;
    table_add(&inbox->seen, &seen->node, table_hash_number(stamp.counter));
    list_append(&inbox->seen_by_age, &seen->by_age);
}

static void add_item(struct inbox *inbox, enum inbox_item kind, struct stamp stamp,
                     struct slice messages)
{
    if (!inbox->has_reader)
        return;
    buf_append_u8(&inbox->items, (uint8_t)kind);
    stamp_encode(&inbox->items, stamp);
    buf_append_counted(&inbox->items, messages);
}

void inbox_add(struct inbox *inbox, const struct cluster_map *map, struct message_id id,
               struct slice messages)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, id.keyspace);
    struct keyspace_progress *progress = find_progress(inbox, id.keyspace);
    uint64_t counter = id.stamp.counter;
    if (was_seen(inbox, id.stamp))
        return;
    remember(inbox, id.stamp);
    if (keyspace == NULL) {
        add_item(inbox, INBOX_MISSED, id.stamp, messages);
        return;
    }
    if (progress == NULL) {
        progress = memory_zeroed(1, sizeof *progress);
        progress->keyspace = id.keyspace;
        list_append(&inbox->keyspaces, &progress->link);
    }
    // A subscriber must never see a message after a later one, so a late record counts as missed.
    uint64_t last = keyspace->keyspace.together ? progress->newest : progress->slots[id.slot];
    add_item(inbox, counter > last ? INBOX_DELIVERED : INBOX_MISSED, id.stamp, messages);
    if (counter > progress->slots[id.slot])
        progress->slots[id.slot] = counter;
    if (counter > progress->newest)
        progress->newest = counter;
}

// The record may never commit, so it is not remembered: if it does, it can still be delivered.
void inbox_add_doubtful(struct inbox *inbox, struct message_id id, struct slice messages)
{
    if (!was_seen(inbox, id.stamp))
        add_item(inbox, INBOX_MISSED, id.stamp, messages);
}

void inbox_add_gap(struct inbox *inbox, uint64_t epoch)
{
    inbox->gap_epoch = epoch;
    add_item(inbox, INBOX_GAP, (struct stamp){0}, slice_of(NULL, 0));
}

bool inbox_has_passed(const struct inbox *inbox, struct message_id id)
{
    const struct keyspace_progress *progress = find_progress(inbox, id.keyspace);
    // A gap has disconnected the subscribers that could have missed an earlier epoch's record.
    return stamp_epoch(id.stamp) < inbox->gap_epoch ||
           (progress != NULL && progress->slots[id.slot] >= id.stamp.counter);
}

struct buf inbox_take(struct inbox *inbox)
{
    // The reader was too slow, and it is unknown whose messages were dropped.
    if (inbox->items.overflown) {
        buf_clear(&inbox->items);
        add_item(inbox, INBOX_GAP, (struct stamp){0}, slice_of(NULL, 0));
    }
    struct buf items = inbox->items;
    buf_init(&inbox->items, ITEMS_BYTES_MAX);
    inbox->has_reader = true;
    return items;
}
