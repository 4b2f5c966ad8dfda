#include "front/resp/keys/assembly.h"

static bool take_priority(struct client *client)
{
    struct resp *resp = client->resp;
    if (resp->assembler == NULL && !memory_account_is_backlogged(resp->memory))
        resp->assembler = client;
    return resp->assembler == client;
}

bool assembly_resize(struct client *client, size_t bytes)
{
    struct resp *resp = client->resp;
    struct memory_account *account = resp->memory;
    resp->assembled_bytes -= client->task.work_bytes;
    bool fits = bytes <= account->shares[SHARE_SMALL] ||
                account->used[USE_REPLIES] + resp->assembled_bytes + bytes <=
                    account->shares[SHARE_OUTPUT] ||
                take_priority(client);
    client->task.work_bytes = fits ? bytes : 0;
    resp->assembled_bytes += client->task.work_bytes;
    account->waits += !fits;
    return fits;
}

bool assembly_await_priority(struct client *client, client_step *retry)
{
    if (take_priority(client))
        return true;
    client_then(client, retry);
    client_delay(client);
    return false;
}
