// TYPE and MEMORY USAGE, which describe a key without returning its value.
#include "front/resp/handlers.h"

static void respond_type(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        writer_status(&client->out, reply->error == ERR_OK ? "string" : "none");
    else
        client_fail(client, reply->error);
}

void handle_type(struct client *client)
{
    struct request request = {.kind = REQUEST_READ};
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_type);
}

static void respond_usage(struct client *client, unsigned place, const struct reply *reply)
{
    size_t key_bytes = client_argument(client, 2).length;
    (void)place;
    if (reply->error == ERR_OK)
        writer_integer(&client->out, (int64_t)(key_bytes + reply->value.length));
    else if (reply->error == ERR_NOT_FOUND)
        writer_null(&client->out);
    else
        client_fail(client, reply->error);
}

static void memory_usage(struct client *client)
{
    struct request request = {.kind = REQUEST_READ};
    if (client_key(client, 2, &request))
        client_ask(client, 0, &request, respond_usage);
}

void handle_memory(struct client *client)
{
    static const struct command table[] = {
        {.name = "usage", .arity = -3, .handle = memory_usage},
        {.name = NULL},
    };
    commands_execute_sub(client, "memory", table);
}
