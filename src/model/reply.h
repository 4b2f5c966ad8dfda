// The reply to a request (request.h), and the encodings of the listings that it can carry.
#ifndef BRUSIO_MODEL_REPLY_H
#define BRUSIO_MODEL_REPLY_H

#include "base/level.h"
#include "model/node_set.h"
#include "model/record.h"
#include "model/store_key.h"

#define RUN_REPLY_BYTES_MAX (256u << 20)

// Where a listing goes on: at the first key after `key` in `slot` (an empty `key`: at the slot's
// beginning). `slot` is SLOTS when nothing is left.
struct list_cursor {
    uint16_t slot;
    struct slice key;
};

void list_cursor_encode(struct buf *out, const struct list_cursor *cursor);
struct list_cursor list_cursor_decode(struct cursor *in);

// What an import did.
struct bundle_counts {
    uint64_t operations; // that the bundle held
    uint64_t news;       // of these, what was not known here
    bool closed;         // what the exporter knew is known here now; else something is missing
};

struct reply {
    enum err error;
    bool existed; // a put replaced a value; a delete found one
    // of the version read or written; on a mismatch, of the newest one (zero: absent)
    struct stamp stamp;
    struct slice value;   // of a read, or the output of a request that ran; borrowed
    node_set awaited;     // on ERR_UNAVAILABLE: nodes any of which could answer once it is back
    struct slice entries; // of a list: list_entry_append's bytes; borrowed
    struct list_cursor cursor;   // of a list: where to go on; key borrowed
    uint64_t expiry_ms;          // what was read, or written, expires then, UTC; 0: never
    bool is_stable;              // in an optimistic keyspace: the value read or written is
    struct slice versions;       // and versions in conflict with it: version_entry_append's bytes
    uint32_t conflicts;          // so many there are in all; never on the wire
    uint32_t versions_hash;      // identifies all those versions, or is 0; never on the wire
    struct bundle_counts bundle; // of an import; of an export, `closed` marks the last piece
};

// One key of a listing, appended to `out`; list_entry_next takes the next one off `entries`' front,
// false at the end or when the bytes are bad (then `in->failed`).
struct list_entry {
    struct slice key;
    struct stamp stamp;
    uint64_t value_bytes;
};
void list_entry_append(struct buf *out, const struct list_entry *entry);
bool list_entry_next(struct cursor *in, struct list_entry *out);

// One of the versions that are in conflict with the one that was read, greatest first; as above.
struct version_entry {
    struct stamp stamp;
    bool is_stable;
    uint64_t expiry_ms; // UTC, 0 for never
    struct slice value;
};
void version_entry_append(struct buf *out, const struct version_entry *entry);
bool version_entry_next(struct cursor *in, struct version_entry *out);

// One key of a scan: the key, and its live versions, the one that is read first.
struct scan_entry {
    struct slice key;
    struct slice versions; // version_entry_append's bytes
    // Of the one that is read, if asked for: its space, 8 bytes, and what operation_encode gives.
    struct slice operation;
};
void scan_entry_append(struct buf *out, const struct scan_entry *entry);
bool scan_entry_next(struct cursor *in, struct scan_entry *out);

// The error, or what a node that knows no more than `level` is told instead.
enum err err_at_level(enum err error, uint32_t level);

void reply_encode(struct buf *out, const struct reply *reply);
// Total over any bytes; slices borrow from `bytes`.
WARN_UNUSED enum err reply_decode(struct slice bytes, struct reply *out);

#endif
