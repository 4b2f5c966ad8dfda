#include "app/annotations/http/annotation_list.h"

#include "app/annotations/annotation_selection.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_scan.h"
#include "app/annotations/http/author_names.h"
#include "app/annotations/http/channel_indexes.h"
#include "app/annotations/index_lookup.h"
#include "base/check.h"
#include "json/members.h"

#include <inttypes.h>
#include <stdlib.h>

// Some milliseconds, if all are signed by others.
enum { ITEMS_PER_TURN = 32 };

struct work {
    struct annotation_scan scan;
    struct annotation_query query;
    struct annotation_selection selection;
    annotation_list_show *show;
    // what an author signed elsewhere is looked for, after the author's own notes
    bool is_by_signer;
};

static void end_work(void *context)
{
    struct work *work = context;
    annotation_scan_release(&work->scan);
    annotation_selection_release(&work->selection);
    annotation_query_release(&work->query);
    free(work);
}

static bool visit(struct exchange *exchange, struct slice channel, const struct scan_entry *scanned)
{
    struct work *work = exchange->work;
    struct slice author = annotation_query_author(&work->query);
    if (work->is_by_signer && scanned->key.length >= author.length &&
        memcmp(scanned->key.bytes, author.bytes, author.length) == 0)
        return true; // it was seen
    annotation_selection_offer(&work->selection, channel, scanned);
    return true;
}

// Makes some more of the page, with the names of those who wrote it. True when all is made.
static bool make_some(struct exchange *exchange)
{
    struct annotation_selection *selection = &((struct work *)exchange->work)->selection;
    size_t at = selection->made == NULL ? 0 : json_array_size(selection->made);
    bool all = annotation_selection_make(selection, ITEMS_PER_TURN);
    for (; at < json_array_size(selection->made); at++)
        author_names_put(exchange, json_array_get(selection->made, at));
    return all;
}

static void finish_page(struct exchange *exchange)
{
    struct work *work = exchange->work;
    if (!make_some(exchange)) {
        exchange_later(exchange, finish_page);
        return;
    }
    work->show(exchange, annotation_selection_to_json(&work->selection));
}

// Notes on a link are found by each thing that it names; those of an author under the author's key,
// and, if they came from another cluster, under the signature.
static void finish(struct exchange *exchange)
{
    struct work *work = exchange->work;
    struct annotation_query *query = &work->query;
    if (query->has_key && query->key + 1 < query->keys.count) {
        query->key++;
        annotation_scan_again(exchange, link_key_head(&query->keys.items[query->key]));
        return;
    }
    if (work->scan.prefix_length > 0) {
        work->is_by_signer = true;
        work->scan.prefix_length = 0;
        annotation_scan_again(exchange, annotation_author_head(annotation_query_author(query)));
        return;
    }
    exchange_later(exchange, finish_page);
}

// Selects the page from the channels' indexes. Returns false if they cannot answer the query.
static bool select_from_indexes(struct exchange *exchange)
{
    struct work *work = exchange->work;
    const struct annotation_channels *channels = &work->scan.channels;
    if (!annotation_query_is_indexed(&work->query))
        return false;
    for (size_t i = 0; i < channels->count; i++) {
        const struct annotation_index *index =
            channel_indexes_find(exchange, slice_of_text(channels->items[i].name), &work->query);
        if (index == NULL || !index_lookup_page(index, &work->selection))
            return false;
    }
    return channel_indexes_load(exchange, &work->selection);
}

static void select_page(struct exchange *exchange)
{
    struct work *work = exchange->work;
    if (select_from_indexes(exchange)) {
        exchange_later(exchange, finish_page);
        return;
    }
    annotation_selection_release(&work->selection);
    annotation_selection_init(&work->selection, &work->query);
    annotation_scan_again(exchange, work->scan.label);
}

static void begin_scan(struct exchange *exchange)
{
    struct work *work = exchange->work;
    struct slice channel = annotation_query_channel(&work->query);
    struct slice author = annotation_query_author(&work->query);
    uint32_t family;
    if (!annotation_take_family(exchange, channel, &family))
        return;
    work->query.has_key = work->query.keys.count > 0;
    if (work->query.has_key)
        work->scan.label = link_key_head(&work->query.keys.items[0]);
    work->scan.visit = visit;
    work->scan.end = finish;
    work->scan.runs_in_background = true;
    // Keys begin with their author.
    if (author.length > 0 && !work->query.has_key) {
        work->scan.prefix_length = author.length;
        memcpy(work->scan.prefix, author.bytes, author.length);
    }
    annotation_scan_prepare(exchange, family, channel);
    exchange_later(exchange, select_page);
}

static void respond_mutes(struct exchange *exchange, const struct reply *reply)
{
    struct work *work = exchange->work;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    annotation_mutes_take(&work->query, reply);
    begin_scan(exchange);
}

struct annotation_query *annotation_list_new(struct exchange *exchange, annotation_list_show *show)
{
    struct work *work = memory_zeroed(1, sizeof *work);
    annotation_query_init(&work->query);
    work->show = show;
    exchange->work = work;
    exchange->end_work = end_work;
    return &work->query;
}

void annotation_list_begin(struct exchange *exchange)
{
    struct work *work = exchange->work;
    // In ascending order, a time in the future comes last anyway.
    work->query.now_ms = work->query.ascending ? 0 : annotation_wall_ms(exchange);
    annotation_selection_init(&work->selection, &work->query);
    annotation_mutes_ask(exchange, respond_mutes);
}

void annotation_list_end(struct exchange *exchange, struct annotation_query *query,
                         struct annotation_scan *scan)
{
    struct work *work = exchange->work;
    *query = work->query;
    query->has_key = false;
    *scan = (struct annotation_scan){.family = work->scan.family, .channels = work->scan.channels};
    annotation_selection_release(&work->selection);
    free(work);
    exchange->work = NULL;
    exchange->end_work = NULL;
}

static void show_json(struct exchange *exchange, json_t *page)
{
    const struct work *work = exchange->work;
    json_t *json = exchange_success();
    CHECK(json_object_update(json, page) == 0);
    members_put(json, "checksum", json_sprintf("%016" PRIx64, work->selection.checksum));
    json_decref(page);
    exchange_answer(exchange, 200, json);
}

void handle_annotations(struct exchange *exchange)
{
    if (annotation_take_query(exchange, annotation_list_new(exchange, show_json)))
        annotation_list_begin(exchange);
}
