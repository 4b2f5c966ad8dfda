// /v1/registry: exports the people and moderation decisions for a backup, and restores them
// (registry/transfer.h).
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/registry_call.h"
#include "base/base64.h"
#include "base/check.h"
#include "front/http/server/offload.h"
#include "json/members.h"
#include "registry/transfer.h"

#include <stdlib.h>

enum {
    BATCH_BYTES_MAX = TRANSFER_ENTRIES_MAX * (ENTRY_KEY_BYTES_MAX + ENTRY_VALUE_BYTES_MAX + 8),
};

_Static_assert(REGISTRY_PAGE_ENTRIES_MAX <= TRANSFER_ENTRIES_MAX, "a page is one batch");

struct work {
    struct registry_page page;
    struct buf bytes;
    struct slice batch; // points into `bytes`
};

static void end_work(void *context)
{
    struct work *work = context;
    buf_release(&work->page.entries);
    buf_release(&work->bytes);
    free(work);
}

static struct work *begin_work(struct exchange *exchange)
{
    struct work *work = memory_zeroed(1, sizeof *work);
    buf_init(&work->bytes, BATCH_BYTES_MAX);
    exchange->work = work;
    exchange->end_work = end_work;
    return work;
}

// Moves the listing to the next kind of registry entry once the current kind is finished. The entry
// with the cluster's secrets (the root) comes first, because it must be restored first.
static void advance_kind(struct registry_page *page)
{
    static const enum entry_kind order[] = {ENTRY_ROOT, ENTRY_PERSON, ENTRY_DEVICE,
                                            ENTRY_MODERATION};
    for (size_t i = 0; i + 1 < sizeof order / sizeof *order && page->slot >= SLOTS; i++) {
        if (page->kind != order[i])
            continue;
        page->kind = order[i + 1];
        page->slot = 0;
        page->after.length = 0;
    }
}

static void answer_page(struct exchange *exchange)
{
    struct work *work = exchange->work;
    struct cursor in = cursor_of(buf_slice(&work->page.entries));
    enum err error = ERR_OK;
    while (cursor_left(&in) > 0 && error == ERR_OK) {
        struct slice key = cursor_counted(&in);
        struct slice value = cursor_counted(&in);
        error = transfer_append(&work->bytes, host_gossip(exchange->front->host), key, value);
    }
    if (error != ERR_OK) {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
        return;
    }
    struct buf text;
    buf_init(&text, 2 * BATCH_BYTES_MAX);
    base64_append(&text, buf_slice(&work->bytes));
    advance_kind(&work->page);
    json_t *answer = exchange_success();
    members_put(answer, "batch", members_new_string("", buf_slice(&text)));
    members_put(answer, "cursor", registry_call_cursor(&work->page));
    exchange_answer(exchange, 200, answer);
    buf_release(&text);
}

void handle_registry_export(struct exchange *exchange)
{
    static const char *const arguments[] = {"cursor"};
    struct work *work = begin_work(exchange);
    work->page.kind = ENTRY_ROOT;
    if (annotation_arguments_only(exchange, arguments, 1) &&
        registry_call_take_cursor(exchange, &work->page))
        registry_call_list(exchange, &work->page, answer_page);
}

static void answer_restored(struct exchange *exchange)
{
    exchange_answer(exchange, 200, exchange_success());
}

void handle_registry_restore(struct exchange *exchange)
{
    static const char *const names[] = {"batch"};
    struct work *work = begin_work(exchange);
    json_t *fields = NULL;
    struct errmsg problem;
    struct slice text;
    enum err error = offload_fields(exchange, &fields, &problem);
    if (error == ERR_OK)
        error = members_only(fields, names, 1, &problem);
    if (error == ERR_OK)
        error = members_text(fields, "batch", &text, &problem);
    if (error == ERR_OK && base64_read(&work->bytes, text) != ERR_OK)
        error = errmsg_set(&problem, ERR_INVALID,
                           "the field \"batch\" must be a batch from GET /v1/registry");
    json_decref(fields);
    work->batch = buf_slice(&work->bytes);
    if (error == ERR_OK)
        registry_call_change(exchange, change_restore, &work->batch, answer_restored);
    else
        annotation_fail(exchange, error, &problem);
}
