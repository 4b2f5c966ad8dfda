// RANDOMKEY, which key browsers and other inspection tools use.
#include "base/check.h"
#include "front/resp/connection/client.h"

#include <stdlib.h>

enum { PAGE_KEYS = 32 };

struct choice {
    uint16_t slot; // the slot at which the next page of keys starts
    bool is_again; // the search has wrapped around to slot 0
};

static void look(struct client *client);

static void respond_random_key_page(struct client *client, unsigned place,
                                    const struct reply *reply)
{
    struct choice *choice = client->task.work;
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    struct slice chosen = {0};
    bool is_end = reply->cursor.slot == SLOTS;
    (void)place;
    // Reservoir sampling picks each key of the listed page with equal probability.
    for (uint64_t count = 1; list_entry_next(&in, &entry); count++)
        if (rng_below(&client->resp->rng, count) == 0)
            chosen = entry.key;
    if (reply->error != ERR_OK) {
        client_fail(client, reply->error);
    } else if (chosen.bytes != NULL) {
        writer_bytes(&client->out, chosen);
    } else if (is_end && choice->is_again) {
        writer_null(&client->out);
    } else {
        choice->is_again |= is_end;
        choice->slot = is_end ? 0 : reply->cursor.slot;
        client_then(client, look);
    }
}

static void look(struct client *client)
{
    const struct choice *choice = client->task.work;
    struct request request = {
        .kind = REQUEST_LIST, .list.cursor = {.slot = choice->slot}, .list.limit = PAGE_KEYS};
    if (client_keyspace(client, &request.keyspace))
        client_submit(client, 0, &request, respond_random_key_page);
}

static void handle_randomkey(struct client *client)
{
    struct choice *choice = memory_zeroed(1, sizeof *choice);
    choice->slot = (uint16_t)rng_below(&client->resp->rng, SLOTS);
    client->task.work = choice;
    client->task.end_work = free;
    look(client);
}

const struct command random_key_commands[] = {
    {"randomkey", NULL, 1, READS, .serve = handle_randomkey, .syntax = "",
     .summary = "Return a random key"},
    {0},
};
