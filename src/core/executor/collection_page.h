// Reads one page of a collection's items, for clients that do not speak the Redis protocol. The
// query is encoded in a REQUEST_COLLECTION_PAGE. The node that
// receives the client's request checks the token's scope.
//
//   request  key, cursor, limit
//   reply    type, version, expiry time, number of items in the collection, next cursor, item...
//
// An item is two length-prefixed strings:
//
//   type         name     value
//   list         empty    the element
//   set          member   empty
//   sorted set   member   the score, as text
//   hash         field    value
//   stream       id       the length-prefixed fields and values
//
// A cursor is text. It is empty before the first page and after the last one.
#ifndef BRUSIO_CORE_EXECUTOR_COLLECTION_PAGE_H
#define BRUSIO_CORE_EXECUTOR_COLLECTION_PAGE_H

#include "core/txn/txn.h"

struct collection_query {
    struct slice key;
    struct slice cursor;
    uint32_t limit; // 1 to LIST_LIMIT_MAX; a page of a hash or a set can exceed it
};

struct collection_page {
    uint8_t type;
    struct stamp stamp;
    uint64_t expiry_ms;
    uint64_t count;
    struct slice cursor;
    struct cursor items;
};

// Builds the request that reads one page of a collection. The query is encoded into `value`, which
// the request borrows and the caller releases.
struct request collection_page_request(uint32_t keyspace, const struct collection_query *query,
                                       struct buf *value);
// Decodes a reply that holds one page of a collection. It is safe on untrusted input, and sets
// `items.failed` if the reply is malformed.
struct collection_page collection_page_decode(struct slice reply);

// Reads the requested page of a collection and writes the reply to `txn->output`. Returns
// ERR_NOT_FOUND if the key is absent, ERR_TYPE if it is not a collection, and ERR_INVALID if the
// cursor is malformed.
enum err collection_page_run(struct txn *txn, const struct request *request);

#endif
