#include "core/executor/load.h"

#include "core/command/function_store.h"
#include "core/tree/staging.h"

struct request load_request(uint32_t keyspace, const struct snapshot_entry *entry,
                            struct buf *value)
{
    buf_init(value, RUN_BYTES_MAX);
    snapshot_entry_append(value, entry);
    return (struct request){.kind = REQUEST_LOAD,
                            .keyspace = keyspace,
                            .slot = slot_of_key(entry->key),
                            .run.for_primary = true,
                            .value = buf_slice(value)};
}

enum err load_run(struct txn *txn, const struct request *request)
{
    struct cursor in = cursor_of(request->value);
    struct snapshot_entry entry;
    struct key key;
    if (!snapshot_entry_next(&in, &entry) || !snapshot_entry_is_known(&entry) ||
        entry.expiry_ms > REQUEST_EXPIRY_MS_MAX)
        return ERR_INVALID;
    if (txn->setting.is_full)
        return ERR_FULL;
    if (entry.type == SNAPSHOT_LIBRARY) {
        function_store_restore(txn, entry.key, entry.value);
    } else if (entry.type == VALUE_STRING) {
        (void)key_stat(txn, entry.key, &key);
        key_put(txn, &key, VALUE_STRING, entry.value, entry.expiry_ms);
    } else {
        staging_add(txn, entry.key, entry.type, entry.expiry_ms, entry.value);
    }
    return txn_commit(txn);
}
