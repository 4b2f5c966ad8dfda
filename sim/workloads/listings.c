// Keys are created once, rewritten, and deleted once, while a client lists them with KEYS, or with
// SCAN through a different node for each page. A key that exists throughout a listing appears in it
// exactly once, and a key that was deleted before it does not appear.

#include "base/check.h"
#include "sim/workloads/workload.h"
#include <inttypes.h>
#include <stdlib.h>

#define NAME "l%u{%u}"
#define NAME_OF(key) (key), (key) % TAGS

enum { KEYS = 40, TAGS = 24, PAGES_MAX = 2 * SLOTS };

enum key_state { KEY_UNUSED, KEY_CREATING, KEY_PRESENT, KEY_DELETING, KEY_DELETED };

struct listings {
    enum key_state states[KEYS];
    enum key_state states_before[KEYS]; // when the current listing began
    unsigned seen[KEYS];
    bool is_listing;
    uint64_t cursor;
    unsigned pages;
};

static void on_written(const struct pipeline *pipeline, struct cursor replies)
{
    struct listings *listings = pipeline->workload->state;
    enum key_state *state = &listings->states[pipeline->items[0]];
    if (redis_reply_error(redis_reply_next(&replies)) == ERR_OK)
        *state = *state == KEY_CREATING ? KEY_PRESENT : KEY_DELETED;
}

static void write_key(struct workload *workload, unsigned key)
{
    enum key_state *state = &((struct listings *)workload->state)->states[key];
    bool creates = *state == KEY_UNUSED;
    bool deletes = *state == KEY_PRESENT && workload_draw(workload, 8) == 0;
    struct pipeline *pipeline =
        workload_open_pipeline(workload, creates || deletes ? on_written : NULL);
    pipeline->items[0] = key;
    *state = creates ? KEY_CREATING : deletes ? KEY_DELETING : *state;
    redis_client_add(pipeline->client,
                     creates   ? "set " NAME " 1"
                     : deletes ? "del " NAME
                               : "set " NAME " 2 xx",
                     NAME_OF(key));
    redis_client_send(pipeline->client);
}

static void finish_listing(const struct workload *workload)
{
    const struct listings *listings = workload->state;
    for (unsigned key = 0; key < KEYS; key++) {
        enum key_state before = listings->states_before[key];
        bool has_existed = before == KEY_PRESENT && listings->states[key] == KEY_PRESENT;
        if (listings->seen[key] < has_existed || listings->seen[key] > (before != KEY_DELETED))
            cluster_sim_loss(workload->cluster, "a listing has " NAME " %u times", NAME_OF(key),
                             listings->seen[key]);
    }
}

static void ask_page(struct workload *workload, unsigned scans);

static void on_page(const struct pipeline *pipeline, struct cursor replies)
{
    struct workload *workload = pipeline->workload;
    struct listings *listings = workload->state;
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
    while (cursor_left(&names) > 0) {
        const uint8_t *name = redis_reply_elements(redis_reply_next(&names)).next;
        unsigned long key = strtoul((const char *)name + 1, NULL, 10);
        CHECK(key < KEYS);
        listings->seen[key]++;
    }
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
    const struct listings *listings = workload->state;
    struct pipeline *pipeline = workload_open_pipeline(workload, on_page);
    pipeline->items[0] = scans;
    if (scans != 0)
        redis_client_add(pipeline->client, "scan %" PRIu64 " match l[0-9]* count %u",
                         listings->cursor, 1u << workload_draw(workload, 9));
    else
        redis_client_add(pipeline->client, "keys l[0-9]*");
    redis_client_send(pipeline->client);
}

static void act(struct workload *workload)
{
    struct listings *listings = workload->state;
    if (listings->is_listing || workload_draw(workload, 6) != 0) {
        write_key(workload, workload_draw(workload, KEYS));
        return;
    }
    for (unsigned key = 0; key < KEYS; key++) {
        listings->states_before[key] = listings->states[key];
        listings->seen[key] = 0;
    }
    listings->is_listing = true;
    listings->cursor = listings->pages = 0;
    ask_page(workload, workload_draw(workload, 3));
}

static void check(struct workload *workload)
{
    for (unsigned key = 0; key < KEYS; key++)
        (void)workload_ask(workload, "del " NAME, NAME_OF(key));
}

const struct workload_kind listing_workload = {CHOICE_LISTINGS, sizeof(struct listings), act, check,
                                               NULL};
