// Which nodes answer at the addresses of a host name that is a seed (PEER_SEED in port/net.h).
#ifndef BRUSIO_PORT_NET_SURVEY_H
#define BRUSIO_PORT_NET_SURVEY_H

#include <stdbool.h>
#include <stdint.h>

// The addresses of one name: an IPv4 and an IPv6 address for each node of the largest cluster.
#define NET_SEED_ADDRESSES_MAX 128

struct net_survey {
    const char *name;      // "host:port"
    const uint64_t *peers; // store ids, without this process; may contain duplicates
    unsigned peer_count;   // at most NET_SEED_ADDRESSES_MAX
    bool is_complete;      // every node that the name lists has answered
};

// Called after each lookup of the name and after each answer. A survey replaces the previous one
// for the same name. It is valid only during the call.
typedef void net_surveyed(void *context, const struct net_survey *survey);

#endif
