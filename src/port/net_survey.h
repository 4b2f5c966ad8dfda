// The host name of a seed address (--join; see PEER_SEED in port/net.h) may resolve to several IP
// addresses. A survey reports which nodes answer at those addresses.
#ifndef BRUSIO_PORT_NET_SURVEY_H
#define BRUSIO_PORT_NET_SURVEY_H

#include <stdbool.h>
#include <stdint.h>

// The maximum number of IP addresses per host name: one IPv4 and one IPv6 address for each node of
// the largest cluster.
#define NET_SEED_ADDRESSES_MAX 128

struct net_survey {
    const char *name; // "host:port"
    // persistent IDs of the other nodes that answered; may contain duplicates
    const uint64_t *peers;
    unsigned peer_count; // at most NET_SEED_ADDRESSES_MAX
    bool is_complete;    // every node that the name resolves to has answered
    bool has_self;       // one of its addresses is this node's own
    bool is_loopback;    // it has only loopback addresses, as `localhost` does
};

// Called after each DNS lookup of the host name, and whenever a node answers at one of its
// addresses. `survey` replaces the previous report for the same name, and is valid only during the
// call.
typedef void net_surveyed(void *context, const struct net_survey *survey);

#endif
