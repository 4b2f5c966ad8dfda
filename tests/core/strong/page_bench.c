#include "page_bench.h"

#include "model/value_type.h"
#include "testing.h"

// The page starts with an empty extent, which makes it a valid head. Its text follows later.
enum { TEXT_AT = 100, CACHE_BYTES = 1 << 20 };
// A write of this letter stores a blank page.
enum { NO_LETTER = ' ' };

static struct executor bench_executor;

static struct slice text_of(const struct record *page)
{
    return slice_of_text((const char *)page->value.bytes + TEXT_AT);
}

static void run_request(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    static const uint8_t blank[PAGE_BYTES];
    struct store_key key;
    struct txn_loan loan;
    if (request_kinds[request->kind].member == MEMBER_ITEM) {
        bench_executor.run(context, txn, request, reply);
        return;
    }
    store_key_of_key(&key, BENCH_KEYSPACE, slice_of_text(KEY));
    struct slice name = store_key_slice(&key);
    bool exists = txn_borrow(txn, name, &loan);
    if (exists)
        buf_append_slice(&txn->output, text_of(loan.record));
    bool writes = request->value.length > 0;
    bool appends = writes && request->value.bytes[0] != NO_LETTER;
    uint8_t *bytes = exists && appends ? txn_edit(txn, name, PAGE_BYTES, PAGE_BYTES) : NULL;
    if (bytes != NULL)
        bytes[TEXT_AT + txn->output.length] = request->value.bytes[0];
    else if (writes)
        txn_put(txn, name,
                &(struct record){.type = VALUE_HASH, .value = slice_of(blank, PAGE_BYTES)});
    *reply = (struct reply){.error = txn_commit(txn)};
    reply->value = buf_slice(&txn->output);
}

struct strong_bench *page_bench_new(void)
{
    struct strong_bench *bench = shard_bench_new();
    bench_executor = bench->nodes[P]->strong.execution.executor;
    for (unsigned id = 1; id <= bench->node_count; id++) {
        bench->nodes[id]->strong.execution.executor.run = run_request;
        bench->nodes[id]->strong.storage.cache.bytes_max = CACHE_BYTES;
    }
    page_append(bench, NO_LETTER);
    page_append(bench, NO_LETTER);
    assert_true(page_reads(bench, P, ""));
    return bench;
}

uint64_t page_request(struct strong_bench *bench, node_id id, char letter)
{
    return bench_request(
        bench, id,
        &(struct request){.kind = letter != 0 ? REQUEST_CONDITIONAL : REQUEST_ENTRY_PAGE,
                          .value = slice_of(&letter, letter != 0)});
}

void page_append(struct strong_bench *bench, char letter)
{
    assert_int_equal(scenario_result(bench, page_request(bench, P, letter)), ERR_OK);
}

bool page_reads(struct strong_bench *bench, node_id id, const char *text)
{
    uint64_t read = page_request(bench, id, 0);
    bench_run(bench);
    return bench_gave(bench, read, text);
}

bool page_is_stored(const struct strong_bench *bench, node_id id, const char *text)
{
    struct record page;
    return bench_stored(bench, id, KEY, &page) == ERR_OK &&
           slice_equal(text_of(&page), slice_of_text(text));
}
