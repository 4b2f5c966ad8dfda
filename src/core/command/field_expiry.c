#include "core/command/field_expiry.h"

#include "base/rule.h"
#include "core/command/events.h"

// A command does this fraction of the work of a background step, and leaves the rest to the task.
enum { COMMAND_SHARE = 16 };

// Opens a key that the transaction has already counted as a hit.
static void reopen(struct txn *txn, struct slice text, struct collection *hash)
{
    struct lookups lookups = txn->lookups;
    if (!collection_open(txn, text, VALUE_HASH, hash))
        txn_fail(txn, ERR_CORRUPT);
    txn->lookups = lookups;
}

// Hides the expired fields, removes up to `limit` hidden ones, and closes the hash.
static void expire_and_close(struct collection *hash, unsigned limit)
{
    struct txn *txn = hash->pager.txn;
    bool has_expired = hash_has_expired_fields(hash);
    if (has_expired)
        hash_hide_expired(hash);
    if (hash_visible_count(hash) == 0) {
        collection_abandon(hash);
        (void)key_remove(txn, &hash->key);
    } else {
        hash_purge(hash, limit);
        (void)collection_close(hash);
    }
    key_notify(txn, &hash->key, has_expired ? EVENT_HEXPIRED : KEY_EVENT_SILENT);
    if (!hash->key.exists)
        key_notify(txn, &hash->key, EVENT_DEL);
}

bool field_expiry_open(struct txn *txn, struct slice text, enum value_type type,
                       struct collection *out)
{
    if (!collection_open(txn, text, type, out))
        return false;
    if (!hash_has_expired_fields(out))
        return true;
    if (!txn->setting.may_write && !RULE(FIELD_PRIMARY)) {
        hash_hide_expired(out);
        out->pager.is_changed = false;
        return true;
    }
    expire_and_close(out, extent_batch_limit(txn) / COMMAND_SHARE);
    reopen(txn, text, out);
    return true;
}

bool field_expiry_apply(struct txn *txn, struct key *key)
{
    struct collection hash;
    uint64_t next_ms = field_times_of(key->type, key->value).next_ms;
    if (next_ms != 0 && key_time_has_passed(txn, next_ms)) {
        reopen(txn, key->text, &hash);
        expire_and_close(&hash, extent_batch_limit(txn) / COMMAND_SHARE);
        *key = hash.key;
    }
    return key->exists;
}

static uint64_t next_step_ms(const struct collection *hash)
{
    struct field_times times = hash->field_times;
    uint64_t now_ms = hash->pager.txn->setting.now_ms;
    if (!hash->key.exists)
        return 0;
    bool is_suspended = times.hidden_ms == 0 && times.next_ms != 0 && times.next_ms <= now_ms;
    return is_suspended ? now_ms + FIELD_TIMER_RETRY_MS : field_times_due_ms(times);
}

void field_expiry_step(struct txn *txn, struct slice timer)
{
    struct record record;
    struct store_key head;
    struct collection hash;
    struct buf text;
    if (!field_timer_find_head(txn, timer, &head))
        return;
    struct slice name = store_key_slice(&head);
    txn_remove(txn, timer, slice_of(NULL, 0));
    buf_init(&text, LONG_KEY_BYTES_MAX);
    // Only a key that damage has destroyed leaves its timer behind.
    // A lost head fails the transaction, so the timer stays until the hash is restored or deleted.
    if (txn_get(txn, name, &record) && record.type == VALUE_HASH &&
        key_open_stored(txn, name, &text, &hash.key)) {
        reopen(txn, buf_slice(&text), &hash);
        expire_and_close(&hash, extent_batch_limit(txn));
        field_timer_set(txn, name, next_step_ms(&hash));
    }
    buf_release(&text);
}
