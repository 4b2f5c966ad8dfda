#include "front/resp/connection/remote_view.h"

#include "base/check.h"
#include "model/value_type.h"

#include <stdlib.h>

void remote_view_init(struct remote_view *view, uint32_t keyspace)
{
    *view = (struct remote_view){.keyspace = keyspace};
}

void remote_view_release(struct remote_view *view)
{
    for (size_t i = 0; i < view->count; i++)
        buf_release(&view->keys[i].value);
    free(view->keys);
    free(view->write);
}

void remote_view_add(struct remote_view *view, struct slice text)
{
    if (view->count == view->capacity) {
        view->capacity = 2 * view->capacity + 1;
        view->keys = memory_resize(view->keys, view->capacity * sizeof *view->keys);
    }
    view->keys[view->count] = (struct remote_key){.text = text};
    buf_init(&view->keys[view->count++].value, STRING_BYTES_MAX);
}

static int compare_keys(const void *left, const void *right)
{
    return slice_compare(((const struct remote_key *)left)->text,
                         ((const struct remote_key *)right)->text);
}

void remote_view_sort(struct remote_view *view)
{
    size_t distinct = 0;
    if (view->count > 1)
        qsort(view->keys, view->count, sizeof *view->keys, compare_keys);
    for (size_t i = 0; i < view->count; i++)
        if (distinct == 0 || compare_keys(&view->keys[distinct - 1], &view->keys[i]) != 0)
            view->keys[distinct++] = view->keys[i];
    view->count = distinct;
}

enum err remote_view_store(struct remote_view *view, size_t i, const struct reply *reply)
{
    struct remote_key *key = &view->keys[i];
    key->exists = reply->error == ERR_OK;
    buf_clear(&key->value);
    if (!key_is_valid(key->text))
        // A long key's stored value starts with the full key.
        buf_append_counted(&key->value, key->text);
    buf_append_slice(&key->value, reply->value);
    key->record = (struct record){.stamp = key->exists ? reply->stamp : (struct stamp){0},
                                  .expiry_ms = reply->expiry_ms,
                                  .type = VALUE_STRING,
                                  .value = buf_slice(&key->value)};
    return reply->error == ERR_NOT_FOUND ? ERR_OK : reply->error;
}

// --- the source

// Finds a fetched key by its stored name. A long key is stored under a shortened name and needs a
// linear search. That is cheap, because long keys occur only in commands that read few keys.
static const struct remote_key *find(const struct remote_view *view, struct slice name)
{
    const struct remote_key sought = {.text = store_key_name(name)};
    struct store_key other;
    if (view->count > 0 && !store_key_is_long(name))
        return bsearch(&sought, view->keys, view->count, sizeof sought, compare_keys);
    for (size_t i = 0; i < view->count; i++) {
        store_key_of_key(&other, view->keyspace, view->keys[i].text);
        if (slice_equal(store_key_slice(&other), name))
            return &view->keys[i];
    }
    return NULL;
}

static enum err get(void *source, struct slice name, struct record *out)
{
    const struct remote_key *key = find(source, name);
    if (key == NULL || !key->exists)
        return ERR_NOT_FOUND;
    *out = key->record;
    return ERR_OK;
}

static void collect_write(void *source, const struct txn_write *write)
{
    struct remote_view *view = source;
    const struct request request = {.kind = write->record.dead ? REQUEST_DELETE : REQUEST_PUT,
                                    .keyspace = view->keyspace,
                                    .key = store_key_name(write->name),
                                    .value = write->record.value,
                                    .item.expiry_ms = write->record.expiry_ms};
    if (write->record.dead && !write->former.exists)
        return;
    CHECK(view->write == NULL);
    view->write = request_clone(&request);
}

// Reports that no FLUSHDB has happened. The keys were fetched with ordinary reads, which already
// omit flushed keys.
static struct stamp flushed(void *source)
{
    (void)source;
    return (struct stamp){0};
}

void remote_view_begin(struct remote_view *view, struct txn *txn, struct rng *rng, uint64_t now_ms)
{
    // The callbacks for scanning keys and for WATCH are omitted, because the commands
    // that may run here (flag PORTABLE) do not use them.
    static const struct txn_source_ops ops = {
        .get = get, .write = collect_write, .flushed = flushed};
    // Only a key's primary may decide that the key has expired (rule 40). If a fetched key looks
    // expired by this node's clock, run the transaction at a time just before its expiry.
    for (size_t i = 0; i < view->count; i++) {
        uint64_t expiry_ms = view->keys[i].record.expiry_ms;
        if (view->keys[i].exists && expiry_ms != 0 && expiry_ms <= now_ms)
            now_ms = expiry_ms - 1;
    }
    free(view->write);
    view->write = NULL;
    txn_begin(txn, &(struct txn_setting){.ops = &ops,
                                         .source = view,
                                         .rng = rng,
                                         .keyspace = view->keyspace,
                                         .reach = TXN_ALL_SLOTS,
                                         .may_write = true,
                                         .lacks_pages = true,
                                         .now_ms = now_ms,
                                         .stamp = stamp_make(1, 1, 1)});
}
