#include "core/strong/replication/notifications.h"

#include "base/check.h"
#include "base/rule.h"

#include <stdlib.h>

enum { COMMITTED_LOGS_MAX = 65536 };

// The counter of the newest version of each slot.
struct keyspace_versions {
    struct list link;
    uint32_t keyspace;
    uint64_t slots[SLOTS];
};

void notifications_init(struct notifications *notifications, const struct local_node *local)
{
    *notifications = (struct notifications){.local = local};
    buf_init(&notifications->unplaced, SIZE_MAX / 2);
    list_init(&notifications->keyspaces);
}

void notifications_release(struct notifications *notifications)
{
    for (struct list *link; (link = list_take_first(&notifications->keyspaces)) != NULL;)
        free(LIST_ITEM(link, struct keyspace_versions, link));
    buf_release(&notifications->unplaced);
    recent_release(&notifications->committed);
}

// Limits the uncommitted logs, and also the committed ones.
static size_t bytes_max(const struct notifications *notifications)
{
    return notifications->local->memory->shares[SHARE_HISTORY];
}

void notifications_follow(struct notifications *notifications)
{
    recent_follow(&notifications->committed, COMMITTED_LOGS_MAX, bytes_max(notifications));
}

void notifications_on_map(struct notifications *notifications, const struct cluster_map *map)
{
    struct list *all = &notifications->keyspaces;
    for (struct list *link = all->next, *next; link != all; link = next) {
        struct keyspace_versions *versions = LIST_ITEM(link, struct keyspace_versions, link);
        next = link->next;
        if (cluster_map_keyspace(map, versions->keyspace) == NULL) {
            list_remove(link);
            free(versions);
        }
    }
}

void notifications_derive(struct key_events_writer *writer, const struct txn_write *write)
{
    if (store_key_kind(write->name) != RECORD_KEY)
        return;
    struct slice key = txn_write_key(write);
    struct stamp stamp = write->record.stamp;
    uint64_t summary = write->events != 0 ? write->events : txn_write_default_event(write);
    // The former record may exist without a value, because its key had expired or was flushed.
    if (!write->record.dead && (!write->former.exists || !write->record.replaced))
        key_events_append(writer, write->name, stamp, KEY_EVENT_CREATED, key);
    // The summary has one event in each byte, and the oldest is the highest byte that is not zero.
    CHECK(summary != 0);
    int highest_bit = 63 - __builtin_clzll(summary);
    for (int shift = highest_bit / 8 * 8; shift >= 0; shift -= 8)
        key_events_append(writer, write->name, stamp, (uint8_t)(summary >> shift), key);
}

void notifications_add(struct notifications *notifications, struct buf *pending, struct slice log)
{
    size_t length = pending->length;
    struct cursor in = cursor_of(log);
    struct logged_transaction transaction;
    // A log that exceeds the limit is replaced by a marker for each transaction, so that
    // subscribers learn that they have missed events (invariant 1).
    if (notifications->pending_bytes + log.length <= bytes_max(notifications))
        buf_append_slice(pending, log);
    else
        while (key_events_next_transaction(&in, &transaction))
            key_events_append_unknown(pending, transaction.id);
    notifications->pending_bytes += pending->length - length;
}

// Returns whether the transaction is the newest of its slot so far, and remembers it if it is.
static bool advance(struct keyspace_versions *versions, struct message_id id)
{
    if (id.stamp.counter <= versions->slots[id.slot])
        return false;
    versions->slots[id.slot] = id.stamp.counter;
    return true;
}

void notifications_merge(struct notifications *notifications, struct buf *pending,
                         struct slice known, struct slice log)
{
    struct logged_transaction transaction;
    if (log.length == 0)
        return;
    // A resend or a takeover repeats transactions. Those of a slot arrive in the order of their
    // versions, so the newest known version of each slot identifies the repeated ones.
    struct keyspace_versions *versions = memory_zeroed(1, sizeof *versions);
    for (struct cursor in = cursor_of(known); key_events_next_transaction(&in, &transaction);)
        (void)advance(versions, transaction.id);
    for (struct cursor in = cursor_of(log); key_events_next_transaction(&in, &transaction);)
        if (advance(versions, transaction.id))
            notifications_add(notifications, pending, transaction.encoded);
    free(versions);
}

static struct keyspace_versions *versions_of(struct notifications *notifications, uint32_t keyspace)
{
    struct list *all = &notifications->keyspaces;
    for (struct list *link = all->next; link != all; link = link->next)
        if (LIST_ITEM(link, struct keyspace_versions, link)->keyspace == keyspace)
            return LIST_ITEM(link, struct keyspace_versions, link);
    struct keyspace_versions *versions = memory_zeroed(1, sizeof *versions);
    versions->keyspace = keyspace;
    list_append(all, &versions->link);
    return versions;
}

static void empty(struct notifications *notifications, struct buf *pending)
{
    notifications->pending_bytes -= pending->length;
    buf_release(pending);
}

// A takeover commits transactions again if another replica had not heard of their commit. The log
// is compacted in place, without them.
static void keep_committed(struct notifications *notifications, struct buf *log)
{
    struct logged_transaction transaction;
    size_t length = 0;
    for (struct cursor in = cursor_of(buf_slice(log));
         key_events_next_transaction(&in, &transaction);) {
        if (!advance(versions_of(notifications, transaction.id.keyspace), transaction.id) &&
            RULE(NOTIFY_ONCE))
            continue;
        memmove(log->bytes + length, transaction.encoded.bytes, transaction.encoded.length);
        length += transaction.encoded.length;
    }
    if (length > 0)
        memcpy(recent_add(&notifications->committed, length), log->bytes, length);
}

void notifications_commit(struct notifications *notifications, struct buf *pending)
{
    if (recent_is_followed(&notifications->committed))
        keep_committed(notifications, pending);
    empty(notifications, pending);
}

void notifications_unplace(struct notifications *notifications, struct buf *pending, uint64_t epoch)
{
    if (pending->length > 0) {
        buf_append_varint(&notifications->unplaced, epoch);
        buf_append_counted(&notifications->unplaced, buf_slice(pending));
    }
    empty(notifications, pending);
}
