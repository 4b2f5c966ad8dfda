// OBJECT and RANDOMKEY, which key browsers and other inspection tools use.
#include "base/check.h"
#include "base/integer.h"
#include "front/resp/handlers.h"

#include <stdlib.h>

enum { EMBEDDED_BYTES_MAX = 44, PAGE_KEYS = 32 };

// --- OBJECT

// Returns the encoding that Redis would choose for this value.
static const char *encoding_of(struct slice value)
{
    int64_t number = 0;
    return integer_read(value, &number)         ? "int"
           : value.length <= EMBEDDED_BYTES_MAX ? "embstr"
                                                : "raw";
}

static void respond_object(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_NOT_FOUND)
        writer_null(&client->out);
    else if (reply->error != ERR_OK)
        client_fail(client, reply->error);
    else if (client_argument_is(client, 1, "encoding"))
        writer_text(&client->out, encoding_of(reply->value));
    else
        writer_integer(&client->out, client_argument_is(client, 1, "refcount"));
}

static void ask_object(struct client *client)
{
    struct request request = {.kind = REQUEST_READ};
    if (client_key(client, 2, &request))
        client_ask(client, 0, &request, respond_object);
}

static void refuse_frequency(struct client *client)
{
    writer_error(&client->out, "ERR An LFU maxmemory policy is not selected, access frequency not "
                               "tracked. Please note that when switching between policies at "
                               "runtime LRU and LFU data will take some time to adjust.");
}

void handle_object(struct client *client)
{
    static const struct command table[] = {
        {.name = "encoding", .arity = 3, .handle = ask_object},
        {.name = "freq", .arity = 3, .handle = refuse_frequency},
        {.name = "idletime", .arity = 3, .handle = ask_object},
        {.name = "refcount", .arity = 3, .handle = ask_object},
        {.name = NULL},
    };
    commands_execute_sub(client, "object", table);
}

// --- RANDOMKEY

struct choice {
    uint16_t slot; // the slot at which the next page of keys starts
    bool is_again; // the search has wrapped around to slot 0
};

static void look(struct client *client);

static void respond_page(struct client *client, unsigned place, const struct reply *reply)
{
    struct choice *choice = client->work;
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
    } else if (chosen.length > 0) {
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
    const struct choice *choice = client->work;
    struct request request = {
        .kind = REQUEST_LIST, .cursor = {.slot = choice->slot}, .limit = PAGE_KEYS};
    if (client_keyspace(client, &request))
        client_ask(client, 0, &request, respond_page);
}

void handle_randomkey(struct client *client)
{
    struct choice *choice = memory_zeroed(1, sizeof *choice);
    choice->slot = (uint16_t)rng_below(&client->resp->rng, SLOTS);
    client->work = choice;
    client->end_work = free;
    look(client);
}
