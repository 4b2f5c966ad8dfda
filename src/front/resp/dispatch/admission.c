#include "front/resp/dispatch/admission.h"

#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/broker.h"

void admission_init(struct resp *resp)
{
    const size_t *shares = resp->memory->shares;
    input_budget_init(&resp->input, (struct input_limits){.active_bytes = shares[SHARE_INPUT],
                                                          .step_bytes = shares[SHARE_INPUT],
                                                          .medium_bytes = shares[SHARE_MEDIUM]});
}

// The node reads little or nothing during a long turn, so that time does not count against senders.
void admission_update_clock(struct resp *resp)
{
    uint64_t busy_us = host_long_turns(resp->host).total_us;
    if (resp->run_us > resp->input.now_us + busy_us)
        resp->input.now_us = resp->run_us - busy_us;
}

static size_t received_bytes(const struct client *client)
{
    return client->stream.in.length - client->stream.taken + transaction_queue_held(client);
}

static bool has_requested(const struct client *client)
{
    return client->input.is_admitted || admission_is_waiting(client);
}

static bool has_command(const struct client *client)
{
    return client->task.under_way || client->batch->count > 0 || client->query != NULL;
}

static void release_if_used(struct client *client)
{
    if (has_requested(client) && client->stream.has_consumed && !has_command(client) &&
        received_bytes(client) <= CLIENT_SMALL_INPUT_BYTES)
        admission_forget(client);
}

bool admission_request(struct client *client)
{
    release_if_used(client);
    size_t needed = received_bytes(client) + client->reader.missing;
    if (needed <= CLIENT_SMALL_INPUT_BYTES || needed <= client->input.reserved_bytes ||
        !client->stream.readable || client->stream.has_ended)
        return true;
    if (admission_is_waiting(client))
        return false;
    if (!client->input.is_admitted)
        client->stream.has_consumed = false;
    bool is_reserved = input_budget_request(&client->resp->input, &client->input, needed);
    client->resp->memory->waits += !is_reserved;
    return is_reserved;
}

void admission_forget(struct client *client)
{
    input_budget_release(&client->resp->input, &client->input);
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
    bool is_reading = client->stream.readable && !admission_is_waiting(client);
    input_budget_count(&client->resp->input, &client->input, held,
                       !has_command(client) && !is_reading);
    return held;
}

static void resume(struct input_claim *claim)
{
    struct client *client = LIST_ITEM(claim, struct client, input);
    client_schedule(client);
    client->stream.moved_us = client->resp->run_us; // the wait does not count as a stall
}

void admission_run(struct resp *resp)
{
    input_budget_run(&resp->input, resume);
}
