// GET /v1/tags: lists the tags of the annotations that a filter selects, the most frequent first.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_scan.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

enum { TAGS_COUNTED_MAX = 20000, TAGS_LISTED_MAX = 200 };

struct tags_work {
    struct annotation_scan scan;
    struct annotation_query query;
    json_t *counts; // maps a tag in lower case to its item of the response
};

struct counted_tag {
    const char *name; // borrowed from `counts`
    json_int_t annotations;
};

static void end_tags_work(void *context)
{
    struct tags_work *work = context;
    annotation_scan_release(&work->scan);
    annotation_query_release(&work->query);
    json_decref(work->counts);
    free(work);
}

static void count_tag(json_t *counts, const char *key, struct slice tag)
{
    json_t *item = json_object_get(counts, key);
    if (item == NULL && json_object_size(counts) >= TAGS_COUNTED_MAX)
        return;
    if (item == NULL) {
        item = json_object();
        members_put(counts, key, item);
    }
    // Of several spellings, the one in lower case sorts last.
    if (slice_compare(tag, members_slice(item, "name")) > 0)
        members_put(item, "name", members_new_string("", tag));
    members_put_number(item, "annotations", members_number(item, "annotations") + 1);
}

static void count_tags(json_t *counts, const struct annotation *annotation)
{
    struct annotation_tag_key keys[ANNOTATION_TAGS_MAX];
    for (unsigned i = 0; i < annotation->tag_count; i++) {
        unsigned first = 0;
        keys[i] = annotation_tag_key_of(annotation->tags[i]);
        while (strcmp(keys[first].text, keys[i].text) != 0)
            first++;
        if (first == i)
            count_tag(counts, keys[i].text, annotation->tags[i]);
    }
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
    count_tags(work->counts, &entry.annotation);
    return true;
}

static int compare_tags(const void *left, const void *right)
{
    const struct counted_tag *a = left;
    const struct counted_tag *b = right;
    if (a->annotations != b->annotations)
        return a->annotations > b->annotations ? -1 : 1;
    return strcmp(a->name, b->name);
}

static void tags_finish(struct exchange *exchange)
{
    const struct tags_work *work = exchange->work;
    struct counted_tag *tags = memory_zeroed(json_object_size(work->counts) + 1, sizeof *tags);
    size_t count = 0;
    const char *name;
    json_t *value;
    json_object_foreach(work->counts, name, value)
    {
        tags[count++] = (struct counted_tag){json_string_value(json_object_get(value, "name")),
                                             (json_int_t)members_number(value, "annotations")};
    }
    qsort(tags, count, sizeof *tags, compare_tags);
    json_t *answer = exchange_success();
    json_t *items = json_array();
    for (size_t i = 0; i < count && i < TAGS_LISTED_MAX; i++)
        members_append(
            items, json_pack("{ss,sI}", "name", tags[i].name, "annotations", tags[i].annotations));
    members_put(answer, "tags", items);
    free(tags);
    exchange_answer(exchange, 200, answer);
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
    if (annotation_take_family(exchange, channel, &family))
        annotation_scan_begin(exchange, family, channel);
}

void handle_tags(struct exchange *exchange)
{
    struct tags_work *work = memory_zeroed(1, sizeof *work);
    annotation_query_init(&work->query);
    work->counts = json_object();
    work->scan.visit = tags_visit;
    work->scan.end = tags_finish;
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
