// WATCH and UNWATCH. The client keeps the version of each watched key, and EXEC sends these
// versions with the transaction.
#ifndef BRUSIO_FRONT_RESP_KEYS_WATCHES_H
#define BRUSIO_FRONT_RESP_KEYS_WATCHES_H

#include "front/resp/connection/client.h"

struct watches {
    struct buf keys; // a keyspace id and an encoded watch for each key
    // The number of WATCH commands that failed or are unfinished; EXEC aborts unless it is 0.
    unsigned failed;
};

void watches_clear(struct client *client);

// Finds a keyspace other than `keyspace` in which the client watches keys.
bool watches_find_other(const struct client *client, uint32_t keyspace, uint32_t *other);

// Removes the client's watched keys in `keyspace`, and appends them to `out` in the encoding that
// EXEC sends (core/command/program.h).
void watches_take(struct client *client, uint32_t keyspace, struct buf *out);

#endif
