// /v1/registry: exports the people and moderation decisions for a backup, and restores them
// (people/transfer.h).
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "front/http/server/registry_call.h"
#include "base/base64.h"
#include "base/check.h"
#include "core/gossip/history.h"
#include "front/http/server/offload.h"
#include "json/members.h"
#include "people/transfer.h"

#include <stdlib.h>

enum {
    BATCH_BYTES_MAX = TRANSFER_ENTRIES_MAX * (ENTRY_KEY_BYTES_MAX + ENTRY_VALUE_BYTES_MAX + 8),
    HISTORIES_BYTES_MAX = 2 << 20,
};

_Static_assert(REGISTRY_PAGE_ENTRIES_MAX <= TRANSFER_ENTRIES_MAX, "a page is one batch");

struct registry_backup_work {
    struct registry_page page;
    struct buf bytes;
    struct slice batch; // points into `bytes`
    struct buf histories;
    struct cursor channels; // the part of `histories` that has not been written yet
    bool is_complete;       // the backup's notes have been restored
    bool keeps_lineage;     // the channels are restored as replicas, which need no history
};

static void end_registry_backup_work(void *context)
{
    struct registry_backup_work *work = context;
    buf_release(&work->page.entries);
    buf_release(&work->bytes);
    buf_release(&work->histories);
    free(work);
}

static struct registry_backup_work *begin_registry_backup_work(struct exchange *exchange)
{
    struct registry_backup_work *work = memory_zeroed(1, sizeof *work);
    buf_init(&work->bytes, BATCH_BYTES_MAX);
    buf_init(&work->histories, HISTORIES_BYTES_MAX);
    exchange->work = work;
    exchange->end_work = end_registry_backup_work;
    return work;
}

// Moves the listing to the next kind of registry entry once the current kind is finished. The entry
// with the cluster's secrets (the root) comes first, because it must be restored first.
static void advance_kind(struct registry_page *page)
{
    static const enum entry_kind order[] = {ENTRY_ROOT, ENTRY_PERSON, ENTRY_DEVICE,
                                            ENTRY_MODERATION, ENTRY_SIGN_OUTS};
    for (size_t i = 0; i + 1 < sizeof order / sizeof *order && page->slot >= SLOTS; i++) {
        if (page->kind != order[i])
            continue;
        page->kind = order[i + 1];
        page->slot = 0;
        page->after.length = 0;
    }
}

static void put_base64(json_t *answer, const char *name, const struct buf *bytes)
{
    struct buf text;
    buf_init(&text, 2 * bytes->max);
    base64_append(&text, buf_slice(bytes));
    members_put(answer, name, members_new_string("", buf_slice(&text)));
    buf_release(&text);
}

static void answer_page(struct exchange *exchange)
{
    struct registry_backup_work *work = exchange->work;
    struct cursor in = cursor_of(buf_slice(&work->page.entries));
    enum err error = ERR_OK;
    while (cursor_left(&in) > 0 && error == ERR_OK) {
        struct slice key = cursor_counted(&in);
        struct slice value = cursor_counted(&in);
        error = transfer_append(&work->bytes, host_gossip(exchange->front->host), key, value);
    }
    bool has_authors = work->bytes.length > 0 ||
                       cluster_map_optimistic_named(host_map(exchange->front->host),
                                                    slice_of_text(KEYSPACE_ANNOTATIONS)) != NULL;
    if (error == ERR_OK && work->page.kind == ENTRY_ROOT && has_authors)
        error = transfer_append_histories(&work->histories, host_gossip(exchange->front->host),
                                          host_map(exchange->front->host));
    if (error != ERR_OK) {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
        return;
    }
    advance_kind(&work->page);
    json_t *answer = exchange_success();
    put_base64(answer, "batch", &work->bytes);
    if (work->histories.length > 0)
        put_base64(answer, "history", &work->histories);
    members_put(answer, "cursor", registry_call_cursor(&work->page));
    exchange_answer(exchange, 200, answer);
}

void handle_registry_export(struct exchange *exchange)
{
    static const char *const arguments[] = {"cursor"};
    struct registry_backup_work *work = begin_registry_backup_work(exchange);
    work->page.kind = ENTRY_ROOT;
    if (annotation_arguments_only(exchange, arguments, 1) &&
        registry_call_take_cursor(exchange, &work->page))
        registry_call_list(exchange, &work->page, answer_page);
}

// --- restoring

static void write_histories(struct exchange *exchange);

static void on_history_written(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange_later(exchange, write_histories);
    else
        exchange_fail_reply(exchange, reply);
}

static void write_history(struct exchange *exchange, struct slice channel,
                          const struct history *history)
{
    struct registry_root root;
    struct buf key, value;
    enum err error = registry_root(exchange->front->registry, &root);
    if (error != ERR_OK) {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
        return;
    }
    struct signing_key owner = signing_key_of(&root.control);
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, VALUE_BYTES_MAX);
    history_key_encode(&key, &owner);
    history_encode(&value, history);
    const struct optimistic_keyspace *family = cluster_map_optimistic_named(
        host_map(exchange->front->host), slice_of_text(KEYSPACE_CONTROL));
    struct request request = {.kind = REQUEST_PUT,
                              .keyspace = family != NULL ? family->id : 0,
                              .channel = channel,
                              .key = buf_slice(&key),
                              .value = buf_slice(&value),
                              .item.author = &root.control};
    exchange_ask(exchange, &request, on_history_written);
    buf_release(&key);
    buf_release(&value);
}

// Writes one channel's history per call. The end of a restore only updates histories that its start
// has written, so it changes nothing in a cluster that did not get the backup's people.
static void write_histories(struct exchange *exchange)
{
    struct registry_backup_work *work = exchange->work;
    struct history history = {.is_restoring = false};
    if (work->keeps_lineage || work->histories.length == 0 || cursor_left(&work->channels) == 0) {
        exchange_answer(exchange, 200, exchange_success());
        return;
    }
    struct slice channel = cursor_counted(&work->channels);
    CHECK(history_decode(cursor_counted(&work->channels), &history) == ERR_OK);
    if (work->is_complete)
        history_read(control_find(host_gossip(exchange->front->host), channel), &history);
    bool is_written = history.is_restoring;
    history.is_restoring = !work->is_complete;
    if (is_written)
        write_history(exchange, channel, &history);
    else
        exchange_later(exchange, write_histories);
    history_release(&history);
}

static void on_batch_restored(struct exchange *exchange)
{
    exchange_later(exchange, write_histories);
}

static enum err take_base64(const json_t *fields, const char *name, struct buf *out,
                            struct errmsg *problem)
{
    struct slice text;
    enum err error = members_text(fields, name, &text, problem);
    if (error == ERR_OK && base64_read(out, text) != ERR_OK)
        error = errmsg_set(problem, ERR_INVALID,
                           "the field \"%s\" must be a %s from GET /v1/registry", name, name);
    return error;
}

static enum err take_histories(const json_t *fields, struct registry_backup_work *work,
                               struct errmsg *problem)
{
    enum err error = take_base64(fields, "history", &work->histories, problem);
    if (error == ERR_OK && transfer_read_histories(buf_slice(&work->histories), &work->bytes,
                                                   &work->channels) != ERR_OK)
        error =
            errmsg_set(problem, ERR_INVALID, "the history is damaged, or a newer release wrote it");
    return error;
}

void handle_registry_restore(struct exchange *exchange)
{
    static const char *const names[] = {"batch", "history"};
    struct registry_backup_work *work = begin_registry_backup_work(exchange);
    json_t *fields = NULL;
    struct errmsg problem;
    enum err error = offload_fields(exchange, &fields, &problem);
    if (error == ERR_OK)
        error = members_only(fields, names, 2, &problem);
    work->is_complete =
        error == ERR_OK && members_have(fields, "history") && !members_have(fields, "batch");
    if (error == ERR_OK && !work->is_complete)
        error = take_base64(fields, "batch", &work->bytes, &problem);
    const struct host *host = exchange->front->host;
    work->keeps_lineage = host_map(host) != NULL && lineage_is_restoring(&host_map(host)->lineage);
    if (error == ERR_OK && work->keeps_lineage &&
        transfer_restore_generations(&work->bytes, host_gossip(host)) != ERR_OK)
        error =
            errmsg_set(&problem, ERR_INVALID, "the batch is damaged, or a newer release wrote it");
    if (error == ERR_OK && members_have(fields, "history"))
        error = take_histories(fields, work, &problem);
    json_decref(fields);
    work->batch = slice_of(work->bytes.bytes, work->is_complete ? 0 : work->bytes.length);
    // Notes that keep their signatures need the author key, with which the histories begin.
    if (error == ERR_OK && work->is_complete && work->keeps_lineage)
        registry_pass_author(exchange->front->registry, (const void *)work->histories.bytes);
    if (error == ERR_OK)
        registry_call_change(exchange, change_restore, &work->batch, on_batch_restored);
    else
        annotation_fail(exchange, error, &problem);
}
