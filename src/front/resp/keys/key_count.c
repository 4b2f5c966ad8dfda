#include "front/resp/keys/key_count.h"

bool key_count_is_possible(const struct client *client, uint32_t keyspace)
{
    const struct cluster_map *map = host_map(client->resp->host);
    return map != NULL && cluster_map_keyspace(map, keyspace) != NULL &&
           client->access.permit.prefix_bytes == 0;
}

void key_count_ask(struct client *client, unsigned place, uint32_t keyspace,
                   const struct slot_set *slots, client_respond *respond)
{
    struct buf bytes;
    buf_init(&bytes, VALUE_BYTES_MAX);
    slot_set_encode(&bytes, slots);
    const struct request request = {.kind = REQUEST_COUNT,
                                    .keyspace = keyspace,
                                    .slot = (uint16_t)slot_set_next(slots, 0),
                                    .value = buf_slice(&bytes)};
    client_submit(client, place, &request, respond);
    buf_release(&bytes);
}

bool key_count_decode(const struct reply *reply, struct counted *out)
{
    struct cursor in = cursor_of(reply->value);
    out->keys = cursor_varint(&in);
    out->expiring = cursor_varint(&in);
    slot_set_decode(&in, &out->rest);
    return reply->error == ERR_OK && cursor_finish(&in) == ERR_OK;
}
