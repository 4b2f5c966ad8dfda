// GET /v1/tags: lists the tags of the annotations that a filter selects, the most frequent first.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_scan.h"
#include "app/annotations/http/channel_indexes.h"
#include "app/annotations/index_lookup.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

struct tags_work {
    struct annotation_scan scan;
    struct annotation_query query;
    struct tag_counts counts;
};

static void end_tags_work(void *context)
{
    struct tags_work *work = context;
    annotation_scan_release(&work->scan);
    annotation_query_release(&work->query);
    tag_counts_release(&work->counts);
    free(work);
}

static bool tags_visit(struct exchange *exchange, struct slice channel,
                       const struct scan_entry *scanned)
{
    struct tags_work *work = exchange->work;
    struct annotation_entry entry;
    if (annotation_entry_of_scan(channel, scanned, &entry) != ERR_OK ||
        !annotation_query_matches(&work->query, &entry.annotation) ||
        annotation_query_hides(&work->query, &entry.annotation))
        return true;
    tag_counts_add_annotation(&work->counts, &entry.annotation);
    return true;
}

static void tags_finish(struct exchange *exchange)
{
    const struct tags_work *work = exchange->work;
    json_t *answer = exchange_success();
    members_put(answer, "tags", tag_counts_to_json(&work->counts));
    exchange_answer(exchange, 200, answer);
}

// Returns false if the channels' indexes cannot answer the query.
static bool count_tags_in_indexes(struct exchange *exchange)
{
    struct tags_work *work = exchange->work;
    const struct annotation_channels *channels = &work->scan.channels;
    if (!annotation_query_is_indexed(&work->query) || work->query.tag_length > 0 ||
        annotation_query_has_since(&work->query))
        return false;
    for (size_t i = 0; i < channels->count; i++) {
        const struct annotation_index *index =
            channel_indexes_find(exchange, slice_of_text(channels->items[i].name), &work->query);
        if (index == NULL)
            return false;
        index_lookup_tags(index, &work->query, &work->counts);
    }
    return true;
}

static void count_tags(struct exchange *exchange)
{
    struct tags_work *work = exchange->work;
    if (count_tags_in_indexes(exchange)) {
        tags_finish(exchange);
        return;
    }
    tag_counts_release(&work->counts);
    tag_counts_init(&work->counts);
    annotation_scan_again(exchange, 0);
}

static void respond_tags_mutes(struct exchange *exchange, const struct reply *reply)
{
    struct tags_work *work = exchange->work;
    struct slice channel = annotation_query_channel(&work->query);
    uint32_t family;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    annotation_mutes_take(&work->query, reply);
    if (!annotation_take_family(exchange, channel, &family))
        return;
    annotation_scan_prepare(exchange, family, channel);
    exchange_later(exchange, count_tags);
}

void handle_tags(struct exchange *exchange)
{
    struct tags_work *work = memory_zeroed(1, sizeof *work);
    annotation_query_init(&work->query);
    tag_counts_init(&work->counts);
    work->scan.visit = tags_visit;
    work->scan.end = tags_finish;
    work->scan.runs_in_background = true;
    exchange->work = work;
    exchange->end_work = end_tags_work;
    if (!annotation_take_query(exchange, &work->query))
        return;
    if (annotation_query_is_filter(&work->query))
        annotation_mutes_ask(exchange, respond_tags_mutes);
    else
        exchange_fail(exchange, 400, "invalid",
                      "the list of tags does not accept \"conflicts\", \"sort\", \"order\", "
                      "\"limit\" or \"cursor\"");
}
