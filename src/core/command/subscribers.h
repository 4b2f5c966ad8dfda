// The number of subscribers of each pub/sub topic on each member, as far as this node knows
// (core/node/subscriber_sync.h). Scripts need it, because they cannot wait for other nodes.
#ifndef BRUSIO_CORE_COMMAND_SUBSCRIBERS_H
#define BRUSIO_CORE_COMMAND_SUBSCRIBERS_H

#include "base/slice.h"
#include "base/table.h"
#include "model/node_set.h"

// The numbers are sent between nodes.
enum topic_kind { TOPIC_CHANNEL, TOPIC_PATTERN, TOPIC_SHARD_CHANNEL, TOPIC_KINDS };

struct topic_count {
    enum topic_kind kind;
    struct slice name;
    uint32_t count;
};

struct subscribers_entry {
    struct table_node node;   // must be the first member
    struct topic_count topic; // its name points into `bytes`
    uint8_t bytes[];
};

// A zeroed struct is empty. This node's own subscribers are kept under NODE_NONE.
struct subscribers {
    struct table tables[NODES_MAX + 1][TOPIC_KINDS];
};

// Copies the name. A count of 0 removes the topic.
void subscribers_set(struct subscribers *subscribers, node_id node,
                     const struct topic_count *topic);
void subscribers_clear(struct subscribers *subscribers, node_id node);

// Counts the subscriptions of one kind, on all members, that match a channel.
int64_t subscribers_count(const struct subscribers *subscribers, enum topic_kind kind,
                          struct slice channel);

// Returns the distinct names of one kind on all members, in ascending order. The caller frees the
// array. The names are borrowed until the next change.
struct slice *subscribers_names(const struct subscribers *subscribers, enum topic_kind kind,
                                size_t *count);

#endif
