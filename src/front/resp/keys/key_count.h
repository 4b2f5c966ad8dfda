// Counts the keys of a strong keyspace from the replicas' counters (REQUEST_COUNT).
#ifndef BRUSIO_FRONT_RESP_KEYS_KEY_COUNT_H
#define BRUSIO_FRONT_RESP_KEYS_KEY_COUNT_H

#include "front/resp/connection/client.h"

// The reply to a REQUEST_COUNT.
struct counted {
    uint64_t keys;
    uint64_t expiring;
    // The requested hash slots that were not counted, because the answering node does not store
    // them.
    struct slot_set rest;
};

// Returns whether the client's keys in this keyspace can be counted without listing them.
bool key_count_is_possible(const struct client *client, uint32_t keyspace);

// Requests the key counts of the hash slots in `slots`. The request goes to a replica of the first
// slot, which reports on all requested slots that it stores. The reply is ERR_NOT_YET while that
// replica is still counting keys that were stored without counters.
void key_count_ask(struct client *client, unsigned place, uint32_t keyspace,
                   const struct slot_set *slots, client_respond *respond);
bool key_count_decode(const struct reply *reply, struct counted *out);

#endif
