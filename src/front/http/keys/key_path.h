// Parses the `<keyspace>/<key>` part of a request's path.
#ifndef BRUSIO_FRONT_HTTP_KEYS_KEY_PATH_H
#define BRUSIO_FRONT_HTTP_KEYS_KEY_PATH_H

#include "front/http/server/target.h"

struct key_path {
    struct named named;
    struct slice key;
    // Storage for the decoded key, which may be too long for the request's fixed key buffer.
    struct buf room;
};

// Decodes the keyspace and the key from the request's path (`exchange->rest`). On failure, responds
// with an error and returns false. Only a strong keyspace accepts keys of more than KEY_BYTES_MAX
// bytes. The caller releases `out->room` in either case.
bool key_path_take(struct exchange *exchange, struct key_path *out);

#endif
