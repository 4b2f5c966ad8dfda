// What a client asks of a node, and what it is told.
//
// The same structures travel from the front (HTTP) through the host into the cores, and, encoded,
// from a gateway to the node that can answer.
#ifndef BRUSIO_MODEL_REQUEST_H
#define BRUSIO_MODEL_REQUEST_H

#include "base/level.h"
#include "model/edit.h"
#include "model/optimistic_keyspace.h"
#include "model/permit.h"
#include "model/record.h"
#include "model/store_key.h"

enum request_kind {
    REQUEST_READ,
    REQUEST_PUT,
    REQUEST_DELETE,
    REQUEST_LIST,
    REQUEST_CHANGE,
    // Of optimistic keyspaces, about this node alone:
    REQUEST_SUBSCRIBE,   // keyspace, channel: keep a copy here from now on
    REQUEST_UNSUBSCRIBE, // keep none any more
    REQUEST_EXPORT,      // operations as a bundle, for a peer (`since`), or all (0)
    REQUEST_IMPORT,      // a bundle (`value`)
    REQUEST_SCAN,        // as a list, with all live versions and their values
    // What users of this node keep for themselves:
    REQUEST_KEEP,     // key, value; an empty value keeps none
    REQUEST_KEPT,     // as a list of `prefix`; values are told as versions
    REQUEST_EXCHANGE, // a session with a peer (`since`), or any (0), now
    REQUEST_POST,     // `value` to whoever hears the channel `key` at any member
    REQUEST_GROUP,    // several of the first three, in `value` (model/group.h)
    REQUEST_RUN,      // Redis commands in `value`, which only core/command interprets
    REQUEST_CANCEL,   // ends the wait of this node's REQUEST_RUN that has the same `tag`
    // The number of keys in the slots that `value` names (wire/slot_set.h), routed by `slot`. The
    // reply's value has the keys, the expiring keys, and the slots that were not counted.
    REQUEST_COUNT,
    // Recent commits from the primary of `slot`. See core/strong/feed_page.h for `value`.
    REQUEST_FEED,
    // Keys with `prefix` in sorted order, from a replica of `slot`. See core/strong/range_page.h.
    REQUEST_RANGE,
    REQUEST_KIND_COUNT
};

// What must hold of the key's newest version for a put or delete to happen (else ERR_MISMATCH).
enum condition {
    CONDITION_NONE,
    CONDITION_ABSENT,  // there is no such key (If-None-Match: *)
    CONDITION_PRESENT, // there is one (If-Match: *)
    CONDITION_STAMP,   // its stamp is `expected` (If-Match: "<stamp>")
    CONDITION_VALUE,   // its value is `comparand`
    CONDITION_OTHER,   // it is not: there is none, or another one
    CONDITION_COUNT
};

// strong: linearizable. local: whatever this node has, or nothing (ERR_NOT_FOUND); reads only.
enum consistency { CONSISTENCY_STRONG, CONSISTENCY_LOCAL, CONSISTENCY_COUNT };

// A change of the cluster map that an operator asks for.
enum change_kind {
    CHANGE_NONE,
    CHANGE_FAIL,              // node
    CHANGE_RECOVER,           // node
    CHANGE_STRATEGY,          // keyspace, strategy, replication_factor, primaries
    CHANGE_KEYSPACE_CREATE,   // name, strategy, replication_factor, min_in_sync, primaries
    CHANGE_MIN_IN_SYNC,       // keyspace, min_in_sync
    CHANGE_REMOVE,            // node: once others hold what it holds
    CHANGE_OPTIMISTIC_CREATE, // optimistic, but for what the map gives it: id and primary
    CHANGE_LEASE,             // lease_ms
    CHANGE_PERMIT_MAKE,       // permit
    CHANGE_PERMIT_REVOKE,     // permit, as the map has it
    CHANGE_KEYSPACE_DELETE,   // keyspace, of either kind
    CHANGE_COUNTERS,          // epoch, next_keyspace_id: raises the map's values to at least these
    CHANGE_KIND_COUNT
};

// Limits of CHANGE_COUNTERS. The epoch's limit leaves half of all epochs for later maps, and keeps
// fencing numbers within a signed 64-bit integer.
#define RAISED_EPOCH_MAX (STAMP_EPOCH_MAX / 2)
#define RAISED_KEYSPACE_ID_MAX (1u << 20)

struct change {
    enum change_kind kind;
    node_id node;
    uint64_t store_id; // of that node; 0: of whoever has the number. Never on the wire
    uint32_t keyspace;
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    enum strategy strategy;
    uint8_t replication_factor; // 0 in CHANGE_STRATEGY keeps what the keyspace has
    uint8_t min_in_sync;
    bool sets_primaries; // otherwise they are spread, and stay as they are in CHANGE_STRATEGY
    enum primaries primaries;
    uint32_t lease_ms;         // LEASE_MS_LEAST to LEASE_MS_MOST
    uint64_t epoch;            // at most RAISED_EPOCH_MAX
    uint32_t next_keyspace_id; // at most RAISED_KEYSPACE_ID_MAX
    struct optimistic_keyspace optimistic;
    struct permit permit;
};

// Where a listing goes on: at the first key after `key` in `slot` (an empty `key`: at the slot's
// beginning). `slot` is SLOTS when nothing is left.
struct list_cursor {
    uint16_t slot;
    struct slice key;
};

#define LIST_LIMIT_MAX 1000

// How long what expires may live.
#define REQUEST_TTL_S_MAX (10u * 366 * 24 * 3600)
// The latest expiry, and the longest life, that a strong keyspace takes: longer than anybody waits.
#define REQUEST_EXPIRY_MS_MAX (UINT64_C(1) << 50)

// What must hold of the newest version's expiry for a put to happen (else ERR_MISMATCH). Bits; none
// that has no expiry is later than all others.
enum expiry_limit {
    EXPIRY_LIMIT_NONE = 1,    // it has none
    EXPIRY_LIMIT_SOME = 2,    // it has one
    EXPIRY_LIMIT_LATER = 4,   // the new one is later
    EXPIRY_LIMIT_EARLIER = 8, // the new one is earlier
    EXPIRY_LIMITS_ALL = 15
};

// What is exported or imported at once.
#define BUNDLE_BYTES_MAX (32u << 20)

// Limits of a REQUEST_RUN.
#define RUN_BYTES_MAX (64u << 20)
#define RUN_REPLY_BYTES_MAX (256u << 20)
#define RUN_WAIT_MS_MAX 900

// Identifies the process that received a request from a client.
struct gateway {
    uint64_t store_id;
    uint64_t incarnation;
};

// Places an export or import request within a bundle that is transferred in several requests, one
// at a time. If all fields are zero, the request transfers a whole bundle.
struct bundle_piece {
    uint64_t transfer; // chosen by the caller, not 0, and equal in all requests for one bundle
    uint64_t offset;   // bytes of the bundle that earlier requests transferred
    bool has_more;     // of an import: further pieces follow
    bool cancels;      // of an export request: abandons the transfer, in either direction
};

// All slices are borrowed for the call that takes the request.
struct request {
    enum request_kind kind;
    uint32_t keyspace; // id
    struct slice key;
    struct slice value; // of a put: at most VALUE_BYTES_MAX
    // CONDITION_ABSENT on a strong read watches the key: if the key is absent, the reply's stamp is
    // a watermark, which a GROUP_GUARD passes back in `expected` (rule 47).
    enum condition condition;
#ifdef BRUSIO_MUTANTS
    bool made_up; // says nothing, in words that no release knows
#endif
    struct stamp expected; // of a read: conflicts below it are told; zero: below the winner
    enum consistency consistency;
    // Of a write: names it in the record that it leaves. A gateway gives one to each that has none.
    struct operation_id operation;
    bool repeatable;      // its client chose the id, and may repeat the write at any time
    uint64_t first_epoch; // the first in which a primary may have taken it already; 0: none may
    // Of the record of its first try, if every try so far ended with ERR_UNDECIDED; else zero.
    struct stamp first_stamp;
    // From LEVEL_SHARDS on, the gateway numbers its writes, and a primary applies each number at
    // most once (rule 26). The router sets both fields, and only the number is transmitted.
    uint64_t number;
    struct gateway gateway;
    // These fields apply to REQUEST_RUN.
    uint16_t slot;          // of the first key; the request is routed by it
    bool for_primary;       // it may write or block; otherwise any in-sync replica can run it
    uint32_t wait_ms;       // for how long it may block before it must reply; RUN_WAIT_MS_MAX
    uint64_t wait_since_ms; // UTC; blocked requests are served in the order of this time
    uint64_t tag;           // chosen by the caller, for REQUEST_CANCEL; never transmitted
    // Of a write in a strong keyspace that is not repeatable:
    enum edit edit;         // of a put: what it makes of the value that is there
    uint32_t edit_at;       // of EDIT_OVERWRITE: from this byte on; at most VALUE_BYTES_MAX
    bool tells_former;      // the reply has the value that was there, on a mismatch too
    struct slice comparand; // of CONDITION_VALUE and _OTHER; with `value` at most VALUE_BYTES_MAX
    // Of a put: readers see what it leaves until then, UTC; 0 for ever.
    uint64_t expiry_ms;
    // Of a put in a strong keyspace, instead; what is changed in place keeps its expiry anyway.
    uint64_t ttl_ms;       // for so long from when it is ordered; 0: not said
    bool keeps_expiry;     // for as long as what it replaces
    uint8_t expiry_limits; // enum expiry_limit
    struct slice prefix;   // of a list
    struct list_cursor cursor;
    uint32_t limit;    // of a list: 1 to LIST_LIMIT_MAX
    uint8_t only_type; // of a list: 1 + the record type of the keys to return, or 0 for all
    struct change change;
    // Of an optimistic keyspace. Answered where it is asked, so that none of it travels.
    struct slice channel; // within the keyspace as a family; empty: the keyspace itself
    uint64_t label;       // of a scan: at least the keys under this label (space.h); 0: all
    bool with_operations; // of a scan: the operation that each key was last written by
    bool only_stable;     // of a read: what the primary has found to be stable, and nothing else
    uint64_t since;       // of an export or exchange: the store id of a peer, 0 for none
    uint64_t now_ms;      // the time when it was asked, UTC; 0: not said. An export says it
    // The key that signs a write in a signed keyspace; borrowed. NULL selects the node's own key.
    const struct signing_secret *author;
    struct bundle_piece piece; // of an export or import
    bool is_untrusted;         // of an import: the client lacks the admin role (rule R14)
};

// What an import did.
struct bundle_counts {
    uint64_t operations; // that the bundle held
    uint64_t news;       // of these, what was not known here
    bool closed;         // what the exporter knew is known here now; else something is missing
};

struct reply {
    enum err error;
    bool existed; // a put replaced a value; a delete found one
    // of the version read or written (on ERR_UNDECIDED: that it would be); on a mismatch, of the
    // newest one (zero: absent)
    struct stamp stamp;
    // Of a read; what an edit tells (edit_told), or the former value if that was asked for.
    // Borrowed.
    struct slice value;
    node_set awaited;     // on ERR_UNAVAILABLE: nodes any of which could answer once it is back
    struct slice entries; // of a list: list_entry_append's bytes; borrowed
    struct list_cursor cursor;   // of a list: where to go on; key borrowed
    uint64_t expiry_ms;          // what was read, or written, expires then, UTC; 0: never
    bool is_stable;              // of a read of an optimistic keyspace: the value is
    struct slice versions;       // and versions in conflict with it: version_entry_append's bytes
    uint32_t conflicts;          // so many there are in all; never on the wire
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

// ERR_INVALID or ERR_TOO_LARGE when a field is outside what its comment says.
WARN_UNUSED enum err request_check(const struct request *request);

// Returns whether the request must run on the primary of its slot.
static inline bool request_is_write(const struct request *request)
{
    return request->kind == REQUEST_PUT || request->kind == REQUEST_DELETE ||
           request->kind == REQUEST_GROUP || (request->kind == REQUEST_RUN && request->for_primary);
}

// Returns whether the request names a slot instead of a key.
static inline bool request_has_slot(const struct request *request)
{
    return request->kind == REQUEST_RUN || request->kind == REQUEST_COUNT ||
           request->kind == REQUEST_FEED || request->kind == REQUEST_RANGE;
}

// Returns the slot by which a request to a strong keyspace is routed.
static inline uint16_t request_slot(const struct request *request)
{
    return request->kind == REQUEST_LIST ? request->cursor.slot
           : request_has_slot(request)   ? request->slot
                                         : slot_of_key(request->key);
}

// Whether a write has to look at the value that is there.
static inline bool request_looks_at_value(const struct request *request)
{
    return request->edit != EDIT_NONE || request->tells_former ||
           request->condition == CONDITION_VALUE || request->condition == CONDITION_OTHER;
}

// Whether it says something of an expiry, in a strong keyspace.
static inline bool request_has_expiry(const struct request *request)
{
    return request->expiry_ms != 0 || request->ttl_ms != 0 || request->keeps_expiry ||
           request->expiry_limits != 0 || request->edit == EDIT_STAY;
}

// The level that the newest part of the request came with.
enum level request_level(const struct request *request);

// The error, or what a node that knows no more than `level` is told instead.
enum err err_at_level(enum err error, uint32_t level);

void request_encode(struct buf *out, const struct request *request);
void reply_encode(struct buf *out, const struct reply *reply);
// Total over any bytes; slices borrow from `bytes`.
WARN_UNUSED enum err request_decode(struct slice bytes, struct request *out);
WARN_UNUSED enum err reply_decode(struct slice bytes, struct reply *out);

#endif
