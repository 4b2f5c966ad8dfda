#include "core/command/entries.h"

#include "core/command/function_store.h"
#include "core/tree/staging.h"
#include "model/snapshot_entry.h"

static void write_entry(struct txn *txn, const struct snapshot_entry *entry)
{
    struct key key;
    if (entry->type == SNAPSHOT_LIBRARY) {
        function_store_restore(txn, entry->key, entry->value);
    } else if (entry->type == VALUE_STRING) {
        (void)key_open_target(txn, entry->key, &key);
        key_put(txn, &key, VALUE_STRING, entry->value, entry->expiry_ms);
    } else {
        staging_add(txn, entry->key, entry->type, entry->expiry_ms, entry->value);
    }
}

// Lets the cache misses for the next keys overlap, and returns where those keys end. Consecutive
// keys of one slot are stored close together, so the first of them stands for all.
static const uint8_t *expect_next_keys(struct txn *txn, struct cursor in)
{
    struct slice keys[TXN_EXPECTED_MAX];
    struct snapshot_entry entry;
    size_t count = 0;
    for (unsigned previous = SLOTS; count < TXN_EXPECTED_MAX && snapshot_entry_next(&in, &entry);) {
        unsigned slot = slot_of_key(entry.key);
        if (slot != previous && key_is_valid(entry.key))
            keys[count++] = entry.key;
        previous = slot;
    }
    if (count > 0)
        txn_expect_keys(txn, keys, count);
    return in.next;
}

void entries_write(struct txn *txn, struct slice entries, bool allows_libraries)
{
    struct cursor in = cursor_of(entries);
    for (const uint8_t *prefetched = in.next; cursor_left(&in) > 0 && txn_work(txn);) {
        struct snapshot_entry entry;
        if (in.next >= prefetched)
            prefetched = expect_next_keys(txn, in);
        if (!snapshot_entry_next(&in, &entry) || !snapshot_entry_is_known(&entry) ||
            entry.expiry_ms > REQUEST_EXPIRY_MS_MAX ||
            (entry.type == SNAPSHOT_LIBRARY && !allows_libraries))
            txn_fail(txn, ERR_INVALID);
        else
            write_entry(txn, &entry);
    }
}
