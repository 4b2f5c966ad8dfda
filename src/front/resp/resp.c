#include "front/resp/resp.h"

#include "front/entry/listener.h"
#include "front/resp/client.h"

#include <sys/socket.h>

enum { THROUGHPUT_INTERVAL_US = 1000 * 1000 };

void resp_count_keys(struct resp *resp, uint32_t database, uint64_t count)
{
    if (database < DATABASES_COUNTED)
        resp->key_counts[database] = count;
}

void resp_update_throughput(struct resp *resp)
{
    struct throughput *throughput = &resp->throughput;
    uint64_t now = resp->run_us;
    uint64_t passed = now - throughput->since_us;
    if (passed < THROUGHPUT_INTERVAL_US)
        return;
    *throughput = (struct throughput){
        .since_us = now,
        .command_count = resp->command_count,
        .received_count = resp->received_bytes,
        .sent_count = resp->sent_bytes,
        .commands =
            (resp->command_count - throughput->command_count) * THROUGHPUT_INTERVAL_US / passed,
        .received_bytes =
            (resp->received_bytes - throughput->received_count) * THROUGHPUT_INTERVAL_US / passed,
        .sent_bytes = (resp->sent_bytes - throughput->sent_count) * THROUGHPUT_INTERVAL_US / passed,
    };
}

void resp_look_for_pause(struct resp *resp)
{
    uint64_t pauses = host_pauses(resp->host);
    if (pauses == resp->pauses)
        return;
    resp->pauses = pauses;
    for (int i = 0; i < PORT_KINDS; i++)
        if (resp->ports[i].listener >= 0)
            resp->ports[i].stale_backlog = listener_unaccepted(resp->ports[i].listener);
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next)
        client_outdate(LIST_ITEM(at, struct client, link));
}

void resp_disconnect_revoked(struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    struct list *next;
    if (!resp_has_new_map(resp))
        return;
    resp->epoch = map->epoch;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        next = at->next;
        if (!access_is_valid(&client->access, map))
            client_end(client);
    }
}

// Returns the address of the socket's client, or a zeroed address if the client has already
// disconnected.
static struct sockaddr_storage address_of(int socket)
{
    struct sockaddr_storage address = {0};
    socklen_t length = sizeof address;
    if (getpeername(socket, (struct sockaddr *)&address, &length) != 0)
        address = (struct sockaddr_storage){0};
    return address;
}

uint64_t resp_login_wait_us(const struct resp *resp, int socket)
{
    struct sockaddr_storage address = address_of(socket);
    return login_limiter_wait_us(&resp->login_limiter, (const struct sockaddr *)&address,
                                 resp_now_us(resp));
}

void resp_add_failed_login(struct resp *resp, int socket, struct slice given)
{
    struct sockaddr_storage address = address_of(socket);
    login_limiter_add_distinct(&resp->login_limiter, (const struct sockaddr *)&address, given,
                               resp_now_us(resp));
    resp_log_refusal(resp, socket, NULL, "invalid token from a Redis client");
}

void resp_log_refusal(struct resp *resp, int socket, const char *who, const char *what)
{
    struct sockaddr_storage address = address_of(socket);
    refusals_log(&resp->refusals, resp_now_us(resp), (const struct sockaddr *)&address, who, what);
}
