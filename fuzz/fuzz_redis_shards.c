// Reads any bytes as a reply to CLUSTER NODES and to INFO. The parts must lie within the reply.
#include "base/check.h"
#include "cli/client/redis_info.h"
#include "cli/client/redis_shards.h"

static bool is_within(struct slice part, const uint8_t *bytes, size_t length)
{
    return part.length == 0 || (part.bytes >= bytes && part.bytes + part.length <= bytes + length);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice reply = slice_of(bytes, length);
    for (struct redis_shard shard; redis_shards_next(&reply, &shard);)
        CHECK(is_within(shard.address, bytes, length) && is_within(shard.port, bytes, length) &&
              is_within(shard.hostname, bytes, length));
    reply = slice_of(bytes, length);
    CHECK(is_within(redis_info_value(reply, "role"), bytes, length));
    for (struct slice name, value; redis_info_next(&reply, "db", &name, &value);)
        CHECK(is_within(name, bytes, length) &&
              is_within(redis_info_part(value, "ip"), bytes, length));
    return 0;
}
