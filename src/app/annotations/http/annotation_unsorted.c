// GET /v1/annotations/scan: lists annotations in storage order.
//
// A page of a sorted search has to examine every annotation, so paging through all results takes
// quadratic time. A page of this listing resumes at the key where the previous page stopped.
#include "app/annotations/annotation_entry.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_scan.h"
#include "app/annotations/http/author_names.h"
#include "base/base64.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

enum {
    PAGE_BYTES_MAX = 1 << 20,
    // A pagination cursor is the last key of a page, followed by the name of its channel.
    UNSORTED_CURSOR_BYTES_MAX = ANNOTATION_KEY_BYTES + ANNOTATION_CHANNEL_BYTES_MAX,
};

struct unsorted_work {
    struct annotation_scan scan;
    struct annotation_query query;
    json_t *items;
    size_t item_bytes;
    bool has_more;
    size_t cursor_length; // 0 if the request has no cursor and no item has been listed yet
    uint8_t cursor[UNSORTED_CURSOR_BYTES_MAX];
};

static void end_unsorted_work(void *context)
{
    struct unsorted_work *work = context;
    annotation_scan_release(&work->scan);
    annotation_query_release(&work->query);
    json_decref(work->items);
    free(work);
}

static bool is_selected(const struct annotation_query *query, const struct annotation_entry *entry)
{
    return annotation_query_matches(query, &entry->annotation) &&
           (!query->only_conflicts || annotation_entry_is_in_conflict(entry)) &&
           !annotation_query_hides(query, &entry->annotation);
}

static bool unsorted_visit(struct exchange *exchange, struct slice channel,
                           const struct scan_entry *scanned)
{
    struct unsorted_work *work = exchange->work;
    struct annotation_entry entry;
    if (annotation_entry_of_scan(channel, scanned, &entry) != ERR_OK ||
        !is_selected(&work->query, &entry))
        return true;
    work->has_more =
        json_array_size(work->items) == ANNOTATION_LIMIT_MAX || work->item_bytes >= PAGE_BYTES_MAX;
    if (work->has_more)
        return false;
    json_t *item = annotation_entry_to_json(&entry);
    author_names_put(exchange, item);
    members_append(work->items, item);
    work->item_bytes += scanned->versions.length;
    memcpy(work->cursor, scanned->key.bytes, ANNOTATION_KEY_BYTES);
    memcpy(work->cursor + ANNOTATION_KEY_BYTES, channel.bytes, channel.length);
    work->cursor_length = ANNOTATION_KEY_BYTES + channel.length;
    return true;
}

static void unsorted_finish(struct exchange *exchange)
{
    const struct unsorted_work *work = exchange->work;
    json_t *json = exchange_success();
    struct buf cursor;
    buf_init(&cursor, 2 * (size_t)UNSORTED_CURSOR_BYTES_MAX);
    base64url_append(&cursor, slice_of(work->cursor, work->cursor_length));
    members_put(json, "annotations", json_incref(work->items));
    members_put(json, "cursor",
                work->has_more ? members_new_string("", buf_slice(&cursor)) : json_null());
    buf_release(&cursor);
    exchange_answer(exchange, 200, json);
}

static void respond_unsorted_mutes(struct exchange *exchange, const struct reply *reply)
{
    struct unsorted_work *work = exchange->work;
    struct slice channel = annotation_query_channel(&work->query);
    uint32_t family;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (!annotation_take_family(exchange, channel, &family))
        return;
    annotation_mutes_take(&work->query, reply);
    work->scan.visit = unsorted_visit;
    work->scan.end = unsorted_finish;
    work->scan.runs_in_background = true;
    annotation_scan_begin(exchange, family, channel);
    if (work->cursor_length > 0)
        annotation_scan_seek(&work->scan,
                             slice_of(work->cursor + ANNOTATION_KEY_BYTES,
                                      work->cursor_length - ANNOTATION_KEY_BYTES),
                             slice_of(work->cursor, ANNOTATION_KEY_BYTES));
}

static bool take_cursor(struct exchange *exchange, struct unsorted_work *work)
{
    struct slice text = exchange_argument(exchange, "cursor");
    if (text.bytes == NULL || (base64url_decode(text, work->cursor, UNSORTED_CURSOR_BYTES_MAX,
                                                &work->cursor_length) == ERR_OK &&
                               work->cursor_length > ANNOTATION_KEY_BYTES))
        return true;
    exchange_fail(exchange, 400, "invalid", "invalid cursor: pass the cursor of the previous page");
    return false;
}

void handle_annotations_unsorted(struct exchange *exchange)
{
    struct unsorted_work *work = memory_zeroed(1, sizeof *work);
    annotation_query_init(&work->query);
    work->items = json_array();
    exchange->work = work;
    exchange->end_work = end_unsorted_work;
    if (!annotation_take_query_except(exchange, "cursor", &work->query) ||
        !take_cursor(exchange, work))
        return;
    if (annotation_query_is_filter(&work->query))
        annotation_mutes_ask(exchange, respond_unsorted_mutes);
    else
        exchange_fail(exchange, 400, "invalid",
                      "a scan does not accept \"sort\", \"order\" or \"limit\": use "
                      "/v1/annotations for a sorted listing");
}
