#include "front/resp/dispatch/admission.h"

#include "base/rule.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/broker.h"

void admission_init(struct admission *admission)
{
    *admission = (struct admission){.overdrawn = NULL};
    list_init(&admission->growing);
    list_init(&admission->arriving);
}

static size_t received_bytes(const struct client *client)
{
    return client->stream.in.length - client->stream.taken + transaction_queue_held(client);
}

static size_t needed_bytes(const struct client *client)
{
    return received_bytes(client) + client->reader.missing;
}

static void set_share(struct client *client, size_t bytes)
{
    client->resp->input_bytes += bytes - client->input.share_bytes;
    client->input.share_bytes = bytes;
}

static bool fits(const struct client *client)
{
    const struct resp *resp = client->resp;
    return resp->input_bytes - client->input.share_bytes + needed_bytes(client) <=
           resp->input_bytes_max;
}

static void reserve(struct client *client)
{
    list_remove(&client->input.link);
    // A client that has caught up with its pipeline needs nothing, but still has a reservation.
    client->input.reserved_bytes = needed_bytes(client) + 1;
    if (client->input.share_bytes < client->input.reserved_bytes)
        set_share(client, client->input.reserved_bytes);
}

static void release(struct client *client)
{
    struct admission *admission = client->resp->admission;
    list_remove(&client->input.link);
    client->input.reserved_bytes = 0;
    if (admission->overdrawn == client)
        admission->overdrawn = NULL;
}

static bool has_requested(const struct client *client)
{
    return client->input.reserved_bytes > 0 || admission_is_waiting(client);
}

static void release_if_used(struct client *client)
{
    if (has_requested(client) && client->input.has_consumed && !client->task.under_way &&
        client->batch->count == 0 && client->query == NULL &&
        received_bytes(client) <= CLIENT_SMALL_INPUT_BYTES)
        release(client);
}

bool admission_request(struct client *client)
{
    struct admission *admission = client->resp->admission;
    struct client_input *input = &client->input;
    release_if_used(client);
    size_t needed = needed_bytes(client);
    if (needed <= CLIENT_SMALL_INPUT_BYTES || needed <= input->reserved_bytes ||
        !client->stream.readable || client->stream.has_ended)
        return true;
    if (admission_is_waiting(client))
        return false;
    bool grows = input->reserved_bytes > 0;
    if (!grows)
        input->has_consumed = false;
    if (admission->overdrawn == client ||
        (fits(client) && (grows || !admission_has_queue(admission))))
        reserve(client);
    else
        list_append(grows ? &admission->growing : &admission->arriving, &input->link);
    client->resp->memory->waits += admission_is_waiting(client);
    return !admission_is_waiting(client);
}

void admission_forget(struct client *client)
{
    release(client);
    set_share(client, 0);
}

size_t admission_count(struct client *client)
{
    // A blocking command may wait forever, so it counts like a subscription and not as input.
    if (batch_is_blocked(client->batch)) {
        admission_forget(client);
        return 0;
    }
    release_if_used(client);
    size_t held = client->stream.in.capacity + command_reader_held(&client->reader) +
                  transaction_queue_held(client) + client->batch->program.capacity +
                  client->batch->resolved.capacity +
                  (client->query != NULL ? client->query->body.capacity : 0);
    set_share(client, held > client->input.reserved_bytes ? held : client->input.reserved_bytes);
    return held;
}

static void note_advance(struct resp *resp)
{
    resp->admission->advanced_us = resp->run_us;
    resp->admission->long_turns_us = host_long_turns(resp->host).total_us;
}

void admission_run(struct resp *resp)
{
    struct admission *admission = resp->admission;
    while (admission_has_queue(admission)) {
        struct list *queue =
            list_empty(&admission->growing) ? &admission->arriving : &admission->growing;
        struct client *client = LIST_ITEM(queue->next, struct client, input.link);
        if (!fits(client)) {
            if (admission->overdrawn != NULL || !RULE(OVERDRAFT))
                return;
            admission->overdrawn = client;
        }
        reserve(client);
        client_schedule(client);
        client->stream.moved_us = resp->run_us; // the wait does not count as a stall
        note_advance(resp);
    }
    note_advance(resp);
}
