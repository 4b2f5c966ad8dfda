// The encoding of transactions, called groups in the source. A transaction is one request that
// contains several reads and writes of a strong keyspace. These parts execute atomically and in
// order, or not at all.
//
// The request's `value` holds the encoded parts, and its `key` is the first key that they access.
// The reply's `value` holds one reply for each part, except for GROUP_GUARD and GROUP_TEST parts.
#ifndef BRUSIO_MODEL_GROUP_H
#define BRUSIO_MODEL_GROUP_H

#include "model/request.h"

enum group_part_kind {
    GROUP_REQUEST, // an ordinary read, put or delete
    GROUP_GUARD,   // a precondition, encoded as a read; if it fails, no part executes
    // a condition, encoded as a read, for later GROUP_TESTED parts; consecutive tests are ANDed
    GROUP_TEST,
    // a read, put or delete that executes only if the most recent run of GROUP_TEST parts passed;
    // otherwise its reply is ERR_MISMATCH
    GROUP_TESTED,
    // a put of the value that the key `source` has after the preceding parts; its reply is
    // ERR_NOT_FOUND if `source` does not exist
    GROUP_COPY,
    GROUP_MOVE, // like GROUP_COPY, but also deletes `source`
    GROUP_PART_KIND_COUNT
};

struct group_part {
    enum group_part_kind kind;
    struct slice source;
    struct request request;
};

// Returns true if the transaction's reply includes a reply for this part.
static inline bool group_part_is_told(const struct group_part *part)
{
    return part->kind != GROUP_GUARD && part->kind != GROUP_TEST;
}

void group_part_append(struct buf *out, const struct group_part *part);
// Decodes the next part (one read, write or condition) of a transaction. Returns false at the end,
// or with `parts->failed` set for malformed bytes. The slices in `out` point into the input.
bool group_part_next(struct cursor *parts, struct group_part *out);

void group_reply_append(struct buf *out, const struct reply *reply);
// Decodes the reply to the transaction's next part. Returns false at the end, or with
// `replies->failed` set for malformed bytes. The slices in `out` point into the input.
bool group_reply_next(struct cursor *replies, struct reply *out);

#endif
