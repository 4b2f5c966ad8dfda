#include "core/txn/import_state.h"

struct slice import_state_name(uint32_t keyspace, struct store_key *name)
{
    static const uint8_t tag = SYSTEM_IMPORT;
    store_key_of(name, keyspace, RECORD_SYSTEM, 0, slice_of(&tag, 1));
    return store_key_slice(name);
}

bool import_state_read(struct txn *txn, struct import_state *out)
{
    struct store_key name;
    struct record record;
    bool may_exist = txn->setting.reach == TXN_ALL_SLOTS || txn->setting.reach == TXN_PARTING;
    if (!may_exist || !txn_get(txn, import_state_name(txn->setting.keyspace, &name), &record))
        return false;
    struct cursor in = cursor_of(record.value);
    out->id = cursor_u64_be(&in);
    out->applied = cursor_u64_be(&in);
    return true;
}

void import_state_write(struct txn *txn, struct import_state state)
{
    struct store_key name;
    uint8_t value[sizeof state.id + sizeof state.applied];
    if (txn->setting.reach != TXN_ALL_SLOTS)
        txn_fail_out_of_reach(txn);
    put_be(value, sizeof state.id, state.id);
    put_be(value + sizeof state.id, sizeof state.applied, state.applied);
    txn_put(txn, import_state_name(txn->setting.keyspace, &name),
            &(struct record){.value = slice_of(value, sizeof value),
                             .expiry_ms =
                                 txn->setting.now_ms + txn->setting.doubt_ms + IMPORT_PATIENCE_MS});
}

void import_state_remove(struct txn *txn)
{
    struct store_key name;
    txn_remove(txn, import_state_name(txn->setting.keyspace, &name), slice_of(NULL, 0));
}
