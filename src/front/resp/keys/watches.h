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

bool watches_are_all_in(const struct client *client, uint32_t keyspace);

// Returns the keyspace of the first watched key. The client must watch one.
uint32_t watches_first_keyspace(const struct client *client);

// Removes the client's watched keys in `keyspace`, and appends them to `out` in the encoding that
// EXEC sends (core/command/program.h).
void watches_take(struct client *client, uint32_t keyspace, struct buf *out);

#endif
