// Counts the keys of a strong keyspace from the replicas' counters (REQUEST_COUNT).
#ifndef BRUSIO_FRONT_RESP_KEY_COUNT_H
#define BRUSIO_FRONT_RESP_KEY_COUNT_H

#include "front/resp/client.h"

// The reply to a REQUEST_COUNT.
struct counted {
    uint64_t keys;
    uint64_t expiring;
    struct slot_set rest; // the requested slots that the answering node does not replicate
};

// Returns whether the client's keys in this keyspace can be counted without listing them.
bool key_count_is_possible(const struct client *client, uint32_t keyspace);

// Asks one replica of the first of `slots` for the counters of all the slots that it has. The reply
// is ERR_NOT_YET while that replica is still counting the data of an older release.
void key_count_ask(struct client *client, unsigned place, uint32_t keyspace,
                   const struct slot_set *slots, client_respond *respond);
bool key_count_decode(const struct reply *reply, struct counted *out);

#endif
