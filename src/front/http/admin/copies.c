#include "front/http/admin/copies.h"

#include "json/members.h"

// Of the key that has the fewest.
struct copies {
    unsigned wanted; // with the nodes that there are
    unsigned held;   // now; others are being made, or wait for their node
};

static struct copies copies_of(const struct map_keyspace *keyspace)
{
    struct copies copies = {.wanted = NODES_MAX, .held = NODES_MAX};
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        unsigned wanted = node_set_count(keyspace->sets[i].target);
        unsigned held = node_set_count(keyspace->sets[i].in_sync);
        copies.wanted = wanted < copies.wanted ? wanted : copies.wanted;
        copies.held = held < copies.held ? held : copies.held;
    }
    return copies;
}

uint8_t copies_factor_default(const struct cluster_map *map, const struct keyspace *keyspace)
{
    unsigned now = keyspace->strategy == STRATEGY_FULL ? node_set_count(cluster_map_settlers(map))
                                                       : keyspace->replication_factor;
    return (uint8_t)(now > REPLICATION_FACTOR_DEFAULT ? now : REPLICATION_FACTOR_DEFAULT);
}

void copies_put(json_t *object, const struct map_keyspace *keyspace)
{
    struct copies copies = copies_of(keyspace);
    members_put_number(object, "copies", copies.wanted);
    members_put_number(object, "copies_held", copies.held);
}

void copies_append_text(struct buf *out, const struct map_keyspace *keyspace)
{
    struct copies copies = copies_of(keyspace);
    const char *plural = copies.wanted == 1 ? "y" : "ies";
    if (copies.held < copies.wanted)
        buf_append_format(out, "each key will have %u cop%s (the current minimum is %u)",
                          copies.wanted, plural, copies.held);
    else
        buf_append_format(out, "each key has %u cop%s", copies.wanted, plural);
    if (copies.wanted == 1)
        buf_append_format(out, ", so a disk failure loses data");
}
