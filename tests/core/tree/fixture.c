#include "fixture.h"

#include "core/executor/executor.h"
#include "sim/tree/verify.h"
#include "testing.h"

void fixture_commit(struct memory_source *source)
{
    assert_int_equal(txn_commit(&source->txn), ERR_OK);
}

void fixture_verify(struct memory_source *source)
{
    enum txn_reach reach = source->txn.setting.reach;
    source->txn.setting.reach = TXN_ALL_SLOTS;
    const char *violation = verify_collections(&source->txn);
    if (violation != NULL)
        fail_msg("%s", violation);
    txn_abort(&source->txn);
    source->txn.setting.reach = reach;
}

bool fixture_step(struct memory_source *source, enum system_tag tag)
{
    struct store_key name;
    store_key_of(&name, 0, RECORD_SYSTEM, 0, slice_of(NULL, 0));
    struct ordered_node *node = ordered_seek(&source->records, store_key_slice(&name));
    while (node != NULL && store_key_name(node->key).bytes[0] != tag)
        node = ordered_next(node);
    if (node == NULL)
        return false;
    struct executor executor = executor_open();
    enum txn_reach reach = source->txn.setting.reach;
    store_key_copy(&name, node->key);
    executor.run_task(executor.context, &source->txn, store_key_slice(&name));
    fixture_commit(source);
    source->txn.setting.reach = reach;
    executor_close(&executor);
    return true;
}

void fixture_run_due(struct memory_source *source)
{
    struct executor executor = executor_open();
    memory_source_run_due(source, &executor);
    executor_close(&executor);
}

struct tree *fixture_open(struct memory_source *source, const char *key, enum value_type type,
                          struct collection *out)
{
    assert_true(collection_open(&source->txn, slice_of_text(key), type, out));
    return &out->trees[0];
}
