// Keys are created once, rewritten, and deleted once, while a client lists them with LISTINGS_KEYS,
// or with SCAN or in sorted order through a different node for each page. A key that exists
// throughout a listing appears in it exactly once, and a key that was deleted before it does not
// appear.

#include "base/check.h"
#include "core/strong/listing/range_merge.h"
#include "sim/workloads/workload.h"
#include <inttypes.h>
#include <stdlib.h>

#define LISTINGS_NAME "l%u{%u}"
#define LISTINGS_NAME_OF(key) (key), (key) % TAGS

enum { LISTINGS_KEYS = 40, TAGS = 24, PAGES_MAX = 2 * SLOTS };

enum key_state { KEY_UNUSED, KEY_CREATING, KEY_PRESENT, KEY_DELETING, KEY_DELETED };

struct listing_load {
    enum key_state states[LISTINGS_KEYS];
    enum key_state states_before[LISTINGS_KEYS]; // when the current listing began
    unsigned seen[LISTINGS_KEYS];
    bool is_listing;
    uint64_t cursor;
    unsigned pages;
    struct range_merge merge;
    struct key_position previous; // of the last key of a sorted listing
};

static void on_listed_key_written(const struct pipeline *pipeline, struct cursor replies)
{
    struct listing_load *listings = pipeline->workload->state;
    enum key_state *state = &listings->states[pipeline->items[0]];
    if (redis_reply_error(redis_reply_next(&replies)) == ERR_OK)
        *state = *state == KEY_CREATING ? KEY_PRESENT : KEY_DELETED;
}

static void write_key(struct workload *workload, unsigned key)
{
    enum key_state *state = &((struct listing_load *)workload->state)->states[key];
    bool creates = *state == KEY_UNUSED;
    bool deletes = *state == KEY_PRESENT && workload_draw(workload, 8) == 0;
    struct pipeline *pipeline =
        workload_open_pipeline(workload, creates || deletes ? on_listed_key_written : NULL);
    pipeline->items[0] = key;
    *state = creates ? KEY_CREATING : deletes ? KEY_DELETING : *state;
    redis_client_add(pipeline->client,
                     creates   ? "set " LISTINGS_NAME " 1"
                     : deletes ? "del " LISTINGS_NAME
                               : "set " LISTINGS_NAME " 2 xx",
                     LISTINGS_NAME_OF(key));
    redis_client_send(pipeline->client);
}

static void finish_listing(struct workload *workload)
{
    const struct listing_load *listings = workload->state;
    for (unsigned key = 0; key < LISTINGS_KEYS; key++) {
        enum key_state before = listings->states_before[key];
        bool has_existed = before == KEY_PRESENT && listings->states[key] == KEY_PRESENT;
        if (listings->seen[key] < has_existed || listings->seen[key] > (before != KEY_DELETED))
            cluster_sim_key_loss(workload->cluster,
                                 workload_key(workload, LISTINGS_NAME, LISTINGS_NAME_OF(key)),
                                 "a listing has " LISTINGS_NAME " %u times", LISTINGS_NAME_OF(key),
                                 listings->seen[key]);
    }
}

static void count_key(struct listing_load *listings, const uint8_t *name)
{
    unsigned long key = strtoul((const char *)name + 1, NULL, 10);
    CHECK(key < LISTINGS_KEYS);
    listings->seen[key]++;
}

// --- SCAN and LISTINGS_KEYS

static void ask_page(struct workload *workload, unsigned scans);

static void on_listing_page(const struct pipeline *pipeline, struct cursor replies)
{
    struct workload *workload = pipeline->workload;
    struct listing_load *listings = workload->state;
    struct slice reply = redis_reply_next(&replies);
    struct cursor names = redis_reply_elements(reply);
    listings->is_listing = false;
    if (redis_reply_error(reply) != ERR_OK)
        return;
    if (pipeline->items[0] != 0) {
        listings->cursor = redis_reply_number(redis_reply_next(&names));
        names = redis_reply_elements(redis_reply_next(&names));
    }
    cluster_sim_trace(workload->cluster, "node %u lists up to %" PRIu64,
                      pipeline->client->node->index + 1, listings->cursor);
    while (cursor_left(&names) > 0)
        count_key(listings, redis_reply_elements(redis_reply_next(&names)).next);
    listings->is_listing = listings->cursor != 0;
    if (++listings->pages > PAGES_MAX)
        cluster_sim_violation(workload->cluster, "a listing does not end");
    else if (listings->is_listing)
        workload_after(workload, 0, ask_page, 1);
    else
        finish_listing(workload);
}

static void ask_page(struct workload *workload, unsigned scans)
{
    const struct listing_load *listings = workload->state;
    struct pipeline *pipeline = workload_open_pipeline(workload, on_listing_page);
    pipeline->items[0] = scans;
    if (scans != 0)
        redis_client_add(pipeline->client, "scan %" PRIu64 " match l[0-9]* count %u",
                         listings->cursor, 1u << workload_draw(workload, 9));
    else if (workload_draw(workload, 2) == 0) // it scans a snapshot, and needs one primary
        redis_client_add(pipeline->client, "eval_ro return(redis.call('keys','l[0-9]*')) 0");
    else
        redis_client_add(pipeline->client, "keys l[0-9]*");
    redis_client_send(pipeline->client);
}

// --- sorted listings, as the HTTP server makes them

static void release(struct workload *workload)
{
    range_merge_release(&((struct listing_load *)workload->state)->merge);
}

static void ask_replica(struct workload *workload, unsigned item);

static void begin_sorted_page(struct workload *workload, struct key_position from)
{
    const struct range_query query = {.start = slice_of_text("l0"),
                                      .end = slice_of_text("l:"),
                                      .from = key_position_slice(&from),
                                      .limit = 1 + workload_draw(workload, LISTINGS_KEYS)};
    release(workload);
    range_merge_init(&((struct listing_load *)workload->state)->merge, &query);
    workload_after(workload, 0, ask_replica, 0);
}

static void finish_sorted_page(struct workload *workload)
{
    struct listing_load *listings = workload->state;
    struct cursor in = cursor_of(buf_slice(&listings->merge.entries));
    for (struct range_entry entry; range_entry_next(&in, &entry);) {
        if (slice_compare(entry.position, key_position_slice(&listings->previous)) <= 0)
            cluster_sim_violation(workload->cluster, "a sorted listing is out of order");
        key_position_set(&listings->previous, entry.position);
        count_key(listings, entry.key.bytes);
    }
    listings->is_listing = !key_position_is_end(&listings->merge.next);
    if (listings->is_listing)
        begin_sorted_page(workload, listings->merge.next);
    else
        finish_listing(workload);
}

static void on_replica_page(void *context, const struct reply *reply)
{
    struct workload *workload = context;
    struct listing_load *listings = workload->state;
    workload->pending--;
    cluster_sim_trace(workload->cluster, "a sorted listing receives a page: %s",
                      err_name(reply->error));
    if (reply->error != ERR_OK)
        listings->is_listing = false;
    else if (range_merge_add(&listings->merge, reply->value) != ERR_OK ||
             ++listings->pages > PAGES_MAX)
        cluster_sim_violation(workload->cluster, "a sorted listing is malformed or does not end");
    else if (listings->merge.is_finished)
        finish_sorted_page(workload);
    else
        workload_after(workload, 0, ask_replica, 0);
}

static void ask_replica(struct workload *workload, unsigned item)
{
    struct buf value;
    (void)item;
    buf_init(&value, RANGE_QUERY_BYTES_MAX);
    struct request request =
        range_merge_request(&((struct listing_load *)workload->state)->merge, &value);
    workload->pending++;
    workload->operations++;
    cluster_sim_request(workload_any_node(workload), &request, on_replica_page, workload);
    buf_release(&value);
}

// --- the workload

static void listings_act(struct workload *workload)
{
    struct listing_load *listings = workload->state;
    if (listings->is_listing || workload_draw(workload, 6) != 0) {
        write_key(workload, workload_draw(workload, LISTINGS_KEYS));
        return;
    }
    for (unsigned key = 0; key < LISTINGS_KEYS; key++) {
        listings->states_before[key] = listings->states[key];
        listings->seen[key] = 0;
    }
    listings->is_listing = true;
    listings->cursor = listings->pages = 0;
    listings->previous.length = 0;
    if (workload_draw(workload, 3) == 0)
        begin_sorted_page(workload, listings->previous);
    else
        ask_page(workload, workload_draw(workload, 3));
}

static void listings_check(struct workload *workload)
{
    for (unsigned key = 0; key < LISTINGS_KEYS; key++)
        (void)workload_ask(workload, "del " LISTINGS_NAME, LISTINGS_NAME_OF(key));
}

const struct workload_kind listing_workload = {.choice = CHOICE_LISTINGS,
                                               .state_bytes = sizeof(struct listing_load),
                                               .act = listings_act,
                                               .check = listings_check,
                                               .release = release};
