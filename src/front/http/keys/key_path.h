// The part `<keyspace>/<key>` of a request's path.
#ifndef BRUSIO_FRONT_HTTP_KEYS_KEY_PATH_H
#define BRUSIO_FRONT_HTTP_KEYS_KEY_PATH_H

#include "front/http/server/target.h"

struct key_path {
    struct named named;
    struct slice key;
    struct buf room; // holds a key that may not fit into the exchange
};

// Decodes `exchange->rest`, or responds with an error and returns false. Only a strong keyspace
// accepts keys of more than KEY_BYTES_MAX bytes. The caller releases `out->room` in either case.
bool key_path_take(struct exchange *exchange, struct key_path *out);

#endif
