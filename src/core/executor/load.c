#include "core/executor/load.h"

#include "base/check.h"
#include "core/command/entries.h"
#include "core/tree/staging.h"

struct request load_request(uint32_t keyspace, struct slice entries)
{
    struct slice keys = entries;
    (void)snapshot_entries_take_if_absent(&keys);
    struct cursor in = cursor_of(keys);
    struct snapshot_entry first;
    CHECK(snapshot_entry_next(&in, &first));
    return (struct request){.kind = REQUEST_LOAD,
                            .keyspace = keyspace,
                            .slot = slot_of_key(first.key),
                            .run.for_primary = true,
                            .value = entries};
}

static bool skip_if_exists(struct txn *txn, const struct snapshot_entry *entry)
{
    struct key key;
    if (value_type_has_chunks(entry->type))
        return staging_skip_if_exists(txn, entry->key, entry->type, entry->value);
    return entry->type == VALUE_STRING && key_open_target(txn, entry->key, &key);
}

static void write_absent(struct txn *txn, struct slice entries)
{
    uint64_t skipped = 0;
    for (struct cursor in = cursor_of(entries); cursor_left(&in) > 0 && txn_work(txn);) {
        const uint8_t *start = in.next;
        struct snapshot_entry entry;
        if (!snapshot_entry_next(&in, &entry))
            txn_fail(txn, ERR_INVALID);
        else if (skip_if_exists(txn, &entry))
            skipped += snapshot_entry_chunk(&entry).is_last;
        else
            entries_write(txn, slice_of(start, (size_t)(in.next - start)), false);
    }
    buf_append_varint(&txn->output, skipped);
}

enum err load_run(struct txn *txn, const struct request *request)
{
    struct slice entries = request->value;
    if (txn->setting.is_full)
        return ERR_FULL;
    if (snapshot_entries_take_if_absent(&entries))
        write_absent(txn, entries);
    else
        entries_write(txn, entries, true);
    return txn_commit(txn);
}
