#include "front/resp/dispatch/admission.h"

#include "base/rule.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/broker.h"

// All input, including the idle part, may be this many times `input_bytes_max`.
enum { LARGE_INPUT_FACTOR = 2, MEDIUM_INPUT_FACTOR = 4 };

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

static size_t idle_bytes(const struct client *client)
{
    return client->input.is_idle ? client->input.share_bytes : 0;
}

static void set_share(struct client *client, size_t bytes, bool is_idle)
{
    client->resp->input_bytes += bytes - client->input.share_bytes;
    client->resp->idle_input_bytes += (is_idle ? bytes : 0) - idle_bytes(client);
    client->input.share_bytes = bytes;
    client->input.is_idle = is_idle;
}

static bool fits(const struct client *client)
{
    const struct resp *resp = client->resp;
    const struct client *overdrawn = resp->admission->overdrawn;
    size_t needed = needed_bytes(client);
    size_t total = resp->input_bytes - client->input.share_bytes + needed;
    size_t idle = resp->idle_input_bytes - idle_bytes(client);
    if (overdrawn != NULL) {
        total -= overdrawn->input.share_bytes;
        idle -= idle_bytes(overdrawn);
    }
    size_t factor =
        needed > resp->memory->shares[SHARE_MEDIUM] ? LARGE_INPUT_FACTOR : MEDIUM_INPUT_FACTOR;
    return total - idle <= resp->input_bytes_max && total <= factor * resp->input_bytes_max;
}

static void hold(struct client *client, size_t bytes)
{
    set_share(client, bytes > client->input.reserved_bytes ? bytes : client->input.reserved_bytes,
              false);
}

static void reserve(struct client *client)
{
    list_remove(&client->input.link);
    client->input.is_admitted = true;
    client->input.reserved_bytes = needed_bytes(client);
    hold(client, client->input.share_bytes);
}

static void release(struct client *client)
{
    struct admission *admission = client->resp->admission;
    list_remove(&client->input.link);
    client->input.reserved_bytes = 0;
    client->input.is_admitted = false;
    if (admission->overdrawn == client)
        admission->overdrawn = NULL;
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
    if (has_requested(client) && client->input.has_consumed && !has_command(client) &&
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
    bool grows = input->is_admitted;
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
    set_share(client, 0, false);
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
    if (has_command(client) || (client->stream.readable && !admission_is_waiting(client))) {
        hold(client, held);
    } else {
        client->input.reserved_bytes = 0;
        set_share(client, held, true);
    }
    return held;
}

static void note_advance(struct resp *resp)
{
    resp->admission->advanced_us = resp->run_us;
    resp->admission->long_turns_us = host_long_turns(resp->host).total_us;
}

// Examines a bounded number of clients that do not fit, so that a long queue does not slow a run.
static void admit_from(struct resp *resp, struct list *queue)
{
    enum { PASSED_MAX = 256 };
    unsigned passed = 0;
    for (struct list *at = queue->next, *next; at != queue && passed < PASSED_MAX; at = next) {
        struct client *client = LIST_ITEM(at, struct client, input.link);
        next = at->next;
        if (!fits(client)) {
            passed++;
            if (resp->admission->overdrawn != NULL || !RULE(OVERDRAFT))
                continue;
            resp->admission->overdrawn = client;
            note_advance(resp);
        }
        reserve(client);
        client_schedule(client);
        client->stream.moved_us = resp->run_us; // the wait does not count as a stall
    }
}

void admission_run(struct resp *resp)
{
    admit_from(resp, &resp->admission->growing);
    admit_from(resp, &resp->admission->arriving);
    if (!admission_has_queue(resp->admission))
        note_advance(resp);
}
