// GET /v1/links: lists each link once, at the position of its first annotation in a listing.
//
// The handler computes a page of annotations and then looks up their links in the index. It omits a
// link that an earlier annotation has already listed, on this page or before the cursor. The memory
// that a request needs therefore depends on the page size and not on the number of links.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_list.h"
#include "app/annotations/http/annotation_scan.h"
#include "app/annotations/http/link_summary.h"
#include "base/check.h"
#include "json/byte_keys.h"
#include "json/members.h"

#include <stdlib.h>

struct links_work {
    struct annotation_scan scan;
    struct annotation_query query; // selected `page`
    json_t *page;
    size_t next;        // index of the next annotation of `page` to look at
    json_t *seen;       // a set of the link keys that were looked up
    json_t *links;      // the result
    json_t *annotation; // the annotation whose link is being looked up; borrowed from `page`
    struct link_keys keys;
    size_t key; // index of the key that is being looked up
    struct link_summary summary;
    bool is_on_earlier_page;
};

static void end_links_work(void *context)
{
    struct links_work *work = context;
    annotation_scan_release(&work->scan);
    annotation_query_release(&work->query);
    link_summary_release(&work->summary);
    json_decref(work->page);
    json_decref(work->seen);
    json_decref(work->links);
    free(work);
}

static bool is_before_cursor(const struct annotation_query *query,
                             const struct annotation_entry *entry)
{
    if (!annotation_query_goes_on(query) || !annotation_query_matches(query, &entry->annotation) ||
        (query->only_conflicts && !annotation_entry_is_in_conflict(entry)))
        return false;
    struct annotation_place place = annotation_query_place(query, &entry->annotation);
    return annotation_query_compare(query, &place, &query->after) <= 0;
}

static bool links_visit(struct exchange *exchange, struct slice channel,
                        const struct scan_entry *scanned)
{
    struct links_work *work = exchange->work;
    struct annotation_entry entry;
    // An annotation that shares several keys with the link counts only under the first of them.
    if (annotation_entry_of_scan(channel, scanned, &entry) != ERR_OK ||
        link_keys_find(&work->keys, &entry.annotation.keys) != work->key ||
        annotation_query_hides(&work->query, &entry.annotation))
        return true;
    link_summary_add(&work->summary, &entry.annotation);
    work->is_on_earlier_page |= is_before_cursor(&work->query, &entry);
    return true;
}

// Sets `work->keys` to those of the annotation's link. Returns false if the link is already listed.
static bool take_link(struct links_work *work, const json_t *annotation)
{
    struct link link;
    struct link_fault fault;
    struct slice text = members_slice(json_object_get(annotation, "link"), "original");
    size_t seen_before = json_object_size(work->seen);
    CHECK(link_parse(text, &link, &fault) == ERR_OK);
    link_keys(&link, &work->keys);
    for (size_t i = 0; i < work->keys.count; i++)
        byte_keys_put(work->seen, slice_of(work->keys.items[i].bytes, LINK_KEY_BYTES), json_true());
    return json_object_size(work->seen) == seen_before + work->keys.count;
}

static void look_up_next_link(struct exchange *exchange)
{
    struct links_work *work = exchange->work;
    const json_t *annotations = json_object_get(work->page, "annotations");
    do
        work->annotation = json_array_get(annotations, work->next++);
    while (work->annotation != NULL && !take_link(work, work->annotation));
    if (work->annotation == NULL) {
        json_t *answer = exchange_success();
        members_put(answer, "links", json_incref(work->links));
        members_put(answer, "cursor", json_incref(json_object_get(work->page, "cursor")));
        exchange_answer(exchange, 200, answer);
        return;
    }
    link_summary_release(&work->summary);
    link_summary_init(&work->summary);
    work->is_on_earlier_page = false;
    work->key = 0;
    annotation_scan_again(exchange, link_key_head(&work->keys.items[0]));
}

static void finish_key(struct exchange *exchange)
{
    struct links_work *work = exchange->work;
    if (++work->key < work->keys.count) {
        annotation_scan_again(exchange, link_key_head(&work->keys.items[work->key]));
        return;
    }
    if (!work->is_on_earlier_page && work->summary.annotations > 0) {
        json_t *item = link_summary_to_json(&work->summary);
        members_put(item, "latest", json_incref(work->annotation));
        members_append(work->links, item);
    }
    look_up_next_link(exchange);
}

static void summarize(struct exchange *exchange, json_t *page)
{
    struct links_work *work = memory_zeroed(1, sizeof *work);
    annotation_list_end(exchange, &work->query, &work->scan);
    work->scan.visit = links_visit;
    work->scan.end = finish_key;
    work->page = page;
    work->seen = json_object();
    work->links = json_array();
    link_summary_init(&work->summary);
    exchange->work = work;
    exchange->end_work = end_links_work;
    look_up_next_link(exchange);
}

void handle_links(struct exchange *exchange)
{
    if (annotation_take_query(exchange, annotation_list_new(exchange, summarize)))
        annotation_list_begin(exchange);
}
