#include "core/gossip/keyspace_grant.h"

#include "base/text.h"

static const char prefix[] = "keyspace/";

struct keyspace_grant keyspace_grant_of(uint32_t keyspace, uint64_t secret)
{
    struct keyspace_grant grant = {""};
    uint8_t bytes[sizeof secret];
    struct buf name;
    put_be(bytes, sizeof bytes, secret);
    struct sha256 hash = sha256_of(slice_of(bytes, sizeof bytes));
    put_be(bytes, sizeof bytes, (uint64_t)keyspace << 32 | (uint32_t)sha256_head(&hash));
    buf_init(&name, KEYSPACE_NAME_BYTES_MAX);
    buf_append_slice(&name, slice_of_text(prefix));
    text_append_hex(&name, slice_of(bytes, sizeof bytes));
    memcpy(grant.channel, name.bytes, name.length);
    buf_release(&name);
    return grant;
}

uint32_t keyspace_grant_id(struct slice channel)
{
    struct cursor in = cursor_of(channel);
    uint64_t number;
    return slice_equal(cursor_bytes(&in, strlen(prefix)), slice_of_text(prefix)) &&
                   text_read_hex_u64(cursor_bytes(&in, cursor_left(&in)), &number)
               ? (uint32_t)(number >> 32)
               : 0;
}

const struct optimistic_keyspace *keyspace_grant_find(const struct cluster_map *map,
                                                      struct slice channel)
{
    const struct optimistic_keyspace *keyspace =
        cluster_map_optimistic(map, keyspace_grant_id(channel));
    if (keyspace == NULL || !keyspace_grant_is_possible(keyspace))
        return NULL;
    struct keyspace_grant grant = keyspace_grant_of(keyspace->id, keyspace->secret);
    return slice_equal(slice_of_text(grant.channel), channel) ? keyspace : NULL;
}

struct replica *keyspace_grant_control(const struct gossip *gossip, const struct replica *replica)
{
    if (!replica_is_keyspace(replica))
        return control_find(gossip, slice_of_text(replica->channel));
    struct keyspace_grant grant =
        keyspace_grant_of(replica->keyspace, replica->setting.space.secret);
    return control_find(gossip, slice_of_text(grant.channel));
}
