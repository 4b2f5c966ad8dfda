#include "memory_source.h"

#include "base/check.h"
#include "core/txn/flush.h"
#include "core/txn/import_state.h"
#include "core/txn/keys.h"

struct stored {
    struct ordered_node node;
    struct record record;
    struct shared *owner; // of this struct
    bool is_checked;
    uint8_t bytes[];
};

static struct stored *stored_of(struct ordered_node *node)
{
    return node != NULL ? LIST_ITEM(node, struct stored, node) : NULL;
}

static enum err get(void *self, struct slice name, struct record *out)
{
    struct memory_source *source = self;
    struct stored *stored = stored_of(ordered_find(&source->records, name));
    source->reads++;
    if (stored == NULL)
        return ERR_NOT_FOUND;
    *out = stored->record;
    return ERR_OK;
}

static bool lend(void *self, struct slice name, uint64_t hash, struct txn_loan *out)
{
    struct memory_source *source = self;
    struct stored *stored = source->lends ? stored_of(ordered_find(&source->records, name)) : NULL;
    (void)hash;
    if (stored != NULL)
        *out = (struct txn_loan){&stored->record, stored->owner, &stored->is_checked};
    return stored != NULL;
}

static enum err scan(void *self, struct slice first, struct slice end, txn_visit *visit,
                     void *context)
{
    struct memory_source *source = self;
    struct ordered_node *node = ordered_seek(&source->records, first);
    while (node != NULL && slice_compare(node->key, end) < 0 &&
           visit(context, node->key, &stored_of(node)->record))
        node = ordered_next(node);
    return ERR_OK;
}

static void drop(struct memory_source *source, struct stored *stored)
{
    source->counts[store_key_kind(stored->node.key)]--;
    ordered_remove(&source->records, &stored->node);
    shared_release(stored->owner);
}

static void write_record(void *self, const struct txn_write *write)
{
    struct memory_source *source = self;
    struct stored *stored = stored_of(ordered_find(&source->records, write->name));
    CHECK(store_key_is_valid(write->name) && write->former.exists == (stored != NULL));
    source->writes++;
    if (stored != NULL)
        drop(source, stored);
    if (write->record.dead) {
        if (store_key_kind(write->name) == RECORD_KEY)
            source->deleted = write->record.stamp.counter;
        return;
    }
    struct shared *owner = shared_new(sizeof *stored + write->name.length +
                                      write->record.value.length + write->record.done.length);
    stored = (void *)owner->bytes;
    *stored = (struct stored){.owner = owner};
    uint8_t *at = stored->bytes;
    stored->record = write->record;
    stored->record.value = slice_copy_to(&at, write->record.value);
    stored->record.done = slice_copy_to(&at, write->record.done);
    ordered_add(&source->records, &stored->node, slice_copy_to(&at, write->name));
    source->counts[store_key_kind(write->name)]++;
}

static struct stamp flushed(void *self)
{
    struct memory_source *source = self;
    struct store_key name;
    flush_name(&name, source->txn.setting.keyspace);
    struct stored *stored = stored_of(ordered_find(&source->records, store_key_slice(&name)));
    return stored != NULL ? flush_decode(&stored->record) : (struct stamp){0};
}

static uint64_t watermark(void *self, struct slice key)
{
    (void)key;
    return ((struct memory_source *)self)->deleted;
}

static bool is_quiet(void *self, struct slice key, uint64_t since)
{
    return watermark(self, key) <= since;
}

void memory_source_init(struct memory_source *source, uint64_t seed)
{
    static const struct txn_source_ops ops = {.get = get,
                                              .lend = lend,
                                              .scan = scan,
                                              .write = write_record,
                                              .flushed = flushed,
                                              .watermark = watermark,
                                              .is_quiet = is_quiet};
    *source = (struct memory_source){.deleted = stamp_make(1, 0, 1).counter};
    ordered_init(&source->records);
    rng_init(&source->rng, seed);
    txn_init(&source->txn);
    txn_begin(&source->txn, &(struct txn_setting){.ops = &ops,
                                                  .source = source,
                                                  .rng = &source->rng,
                                                  .reach = TXN_ALL_SLOTS,
                                                  .level = LEVEL_KNOWN,
                                                  .may_write = true,
                                                  .now_ms = 1800000000000,
                                                  .stamp = stamp_make(1, 1, 1)});
}

void memory_source_release(struct memory_source *source)
{
    struct ordered_node *node;
    txn_release(&source->txn);
    while ((node = ordered_seek(&source->records, slice_of(NULL, 0))) != NULL)
        drop(source, stored_of(node));
}

struct txn *memory_source_begin(struct memory_source *source)
{
    struct txn_setting setting = source->txn.setting;
    txn_begin(&source->txn, &setting);
    return &source->txn;
}

// An import suspends the expiry of keys, so collecting an overdue key would never remove it.
static bool is_suspended(struct memory_source *source, struct slice name)
{
    struct import_state import;
    return store_key_kind(name) == RECORD_KEY &&
           import_state_read(memory_source_begin(source), &import);
}

static bool find_due(struct memory_source *source, struct store_key *out)
{
    struct ordered_node *node = ordered_seek(&source->records, slice_of(NULL, 0));
    for (; node != NULL; node = ordered_next(node)) {
        uint64_t expiry_ms = stored_of(node)->record.expiry_ms;
        if (expiry_ms != 0 && expiry_ms <= source->txn.setting.now_ms &&
            !is_suspended(source, node->key)) {
            store_key_copy(out, node->key);
            return true;
        }
    }
    return false;
}

void memory_source_run_due(struct memory_source *source, const struct executor *executor)
{
    struct store_key due;
    while (find_due(source, &due)) {
        struct txn *txn = memory_source_begin(source);
        if (store_key_kind(store_key_slice(&due)) == RECORD_KEY)
            key_collect(txn, store_key_slice(&due));
        else
            executor->run_task(executor->context, txn, store_key_slice(&due));
        CHECK(txn_commit(txn) == ERR_OK);
    }
}
