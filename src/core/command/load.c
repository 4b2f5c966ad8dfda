#include "core/command/load.h"

#include "core/command/markers.h"
#include "core/tree/staging.h"

struct request load_request(uint32_t keyspace, const struct snapshot_entry *entry,
                            struct buf *value)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_u8(value, MARKER_LOAD);
    snapshot_entry_append(value, entry);
    return (struct request){.kind = REQUEST_RUN,
                            .keyspace = keyspace,
                            .slot = slot_of_key(entry->key),
                            .for_primary = true,
                            .value = buf_slice(value)};
}

bool load_is_request(const struct request *request)
{
    return request_has_marker(request, MARKER_LOAD);
}

enum err load_run(struct txn *txn, const struct request *request)
{
    struct cursor in = cursor_of(request->value);
    struct snapshot_entry entry;
    struct key key;
    (void)cursor_u8(&in);
    if (!snapshot_entry_next(&in, &entry) || entry.type >= VALUE_TYPE_COUNT ||
        entry.expiry_ms > REQUEST_EXPIRY_MS_MAX)
        return ERR_INVALID;
    if (txn->setting.is_full)
        return ERR_FULL;
    if (entry.type == VALUE_STRING) {
        (void)key_stat(txn, entry.key, &key);
        key_put(txn, &key, VALUE_STRING, entry.value, entry.expiry_ms);
    } else {
        staging_add(txn, entry.key, entry.type, entry.expiry_ms, entry.value);
    }
    return txn_commit(txn);
}
