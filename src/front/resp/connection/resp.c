#include "front/resp/connection/resp.h"

#include "core/optimistic/gossip.h"

enum { THROUGHPUT_INTERVAL_US = 1000 * 1000, SPARE_BYTES_MAX = 64 << 10 };

uint32_t resp_built_in_databases(const struct resp *resp)
{
    uint32_t setting = resp->settings.databases;
    return setting > DATABASES_DEFAULT ? setting : DATABASES_DEFAULT;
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

void spares_borrow(struct spares *spares, struct buf *buf)
{
    if (buf->capacity > 0 || spares->count == 0)
        return;
    const struct buf *spare = &spares->bufs[--spares->count];
    buf->bytes = spare->bytes;
    buf->capacity = spare->capacity;
}

void spares_return(struct spares *spares, struct buf *buf)
{
    if (buf->capacity == 0)
        return;
    if (spares->count == RESP_SPARES_MAX || buf->capacity > SPARE_BYTES_MAX) {
        buf_release(buf);
        return;
    }
    spares->bufs[spares->count++] = (struct buf){.bytes = buf->bytes, .capacity = buf->capacity};
    *buf = (struct buf){.max = buf->max};
}

uint64_t resp_utc_ms(const struct resp *resp)
{
    return host_utc_ms(resp->host);
}

void resp_send(struct resp *resp, const struct request *request)
{
    host_request_part(resp->host, request, host_ignore_reply, NULL);
}

struct mail {
    node_set to;
    struct message *message;
};

static void send_in_step(void *context, const struct node_parts *parts)
{
    const struct mail *mail = context;
    agreement_send_all(parts->agreement, parts->effects, mail->to, mail->message);
}

bool resp_send_to_members(struct resp *resp, node_set to, struct message *message)
{
    return host_call(resp->host, send_in_step, &(struct mail){to, message});
}

const struct map_node *resp_own_member(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    return map == NULL ? NULL : cluster_map_node_of_store(map, host_store_id(resp->host));
}

node_id resp_live_id(const struct resp *resp)
{
    const struct map_node *self = resp_own_member(resp);
    return self != NULL && self->state == NODE_UP && agreement_is_named(host_agreement(resp->host))
               ? self->id
               : NODE_NONE;
}

node_set resp_possibly_running(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (resp->has_exited == NULL || !resp->has_exited(resp->context, map->nodes[i].store_id))
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

bool resp_has_lasted(const struct resp *resp, uint64_t since_us)
{
    // Longer than a failover or a restart, and shorter than the router's timeout for a request.
    enum { LASTING_OUTAGE_US = 4 * 1000 * 1000 };
    return since_us != 0 && resp_now_us(resp) >= since_us + LASTING_OUTAGE_US;
}

bool resp_is_cut_off(const struct resp *resp)
{
    const struct map_node *self = resp_own_member(resp);
    if (self == NULL || host_is_serving(resp->host))
        return false;
    return self->state != NODE_UP || resp->is_withdrawn || host_status(resp->host).cut_off_us > 0;
}
