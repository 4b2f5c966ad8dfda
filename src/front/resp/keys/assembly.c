#include "front/resp/keys/assembly.h"

enum { WAIT_US_MAX = 100 * 1000 * 1000 }; // as for the node's own queue by default (rule 90)

// A client that is being closed takes no further step, so it must not hold up the others.
static bool is_next(const struct client *client)
{
    const struct list *queue = &client->resp->assembly_queue;
    for (struct list *at = queue->next; at != queue && at != &client->task.queue_link;
         at = at->next)
        if (LIST_ITEM(at, struct client, task.queue_link)->closing < CLOSE_AFTER_OUTPUT)
            return false;
    return true;
}

static bool take_priority(struct client *client)
{
    struct resp *resp = client->resp;
    if (resp->assembler == NULL && memory_account_backlog(resp->memory) == BACKLOG_NONE &&
        is_next(client))
        resp->assembler = client;
    return resp->assembler == client;
}

bool assembly_resize(struct client *client, size_t bytes)
{
    struct resp *resp = client->resp;
    struct memory_account *account = resp->memory;
    resp->assembled_bytes -= client->task.work_bytes;
    bool is_large = bytes > account->shares[SHARE_MEDIUM];
    size_t total = (is_large ? account->large_reply_bytes : 0) + resp->assembled_bytes + bytes;
    bool has_room = total <= account->shares[SHARE_OUTPUT] &&
                    !backlog_delays(memory_account_backlog(account), is_large);
    bool fits = bytes <= account->shares[SHARE_SMALL] || has_room || take_priority(client);
    client->task.work_bytes = fits ? bytes : 0;
    resp->assembled_bytes += client->task.work_bytes;
    account->waits += !fits;
    return fits;
}

bool assembly_await_priority(struct client *client, client_step *retry)
{
    if (take_priority(client))
        return true;
    uint64_t now_us = resp_now_us(client->resp);
    if (list_empty(&client->task.queue_link)) {
        list_append(&client->resp->assembly_queue, &client->task.queue_link);
        client->task.queued_us = now_us;
    }
    if (now_us >= client->task.queued_us + WAIT_US_MAX) {
        client_fail(client, ERR_BUSY);
    } else {
        client_then(client, retry);
        client_delay(client);
    }
    return false;
}
