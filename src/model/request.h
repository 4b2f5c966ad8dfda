// A client's request: a small header, and one member of a union that depends on the kind.
//
// The same structure travels from a front through the host into the cores, and, encoded
// (request_codec.h), from a gateway to the node that can answer. The table `request_kinds`
// describes each kind, and no code depends on the order of the kinds.
#ifndef BRUSIO_MODEL_REQUEST_H
#define BRUSIO_MODEL_REQUEST_H

#include "model/change.h"
#include "model/reply.h"

enum request_kind {
    REQUEST_READ,
    REQUEST_PUT,
    REQUEST_DELETE,
    REQUEST_LIST,
    REQUEST_CHANGE,
    // Of optimistic keyspaces, about this node alone:
    REQUEST_SUBSCRIBE,   // keyspace, channel: keep a copy here from now on
    REQUEST_UNSUBSCRIBE, // keep none any more
    REQUEST_EXPORT,      // operations as a bundle, for a peer (`bundle.since`), or all (0)
    REQUEST_IMPORT,      // a bundle (`value`)
    REQUEST_SCAN,        // as a list, with all live versions and their values
    // What users of this node keep for themselves:
    REQUEST_KEEP,     // key, value; an empty value keeps none
    REQUEST_KEPT,     // as a list of `prefix`; values are told as versions
    REQUEST_EXCHANGE, // a session with a peer (`bundle.since`), or any (0), now
    REQUEST_POST,     // `value` to whoever hears the channel `key` at any member
    REQUEST_RUN,      // Redis commands in `value` (core/command/program.h)
    REQUEST_CANCEL,   // ends the wait of this node's REQUEST_RUN or read that has the same `tag`
    // The number of keys in the slots that `value` names (wire/slot_set.h), routed by `slot`. The
    // reply's value has the keys, the expiring keys, and the slots that were not counted.
    REQUEST_COUNT,
    // Recent commits from the primary of `slot`. See core/strong/listing/feed_page.h for `value`.
    REQUEST_FEED,
    // Keys with `prefix` in sorted order, from a replica of `slot`. See
    // core/strong/listing/range_page.h.
    REQUEST_RANGE,
    // The header of the same name in core/executor describes the `value` of these.
    REQUEST_LOAD,
    REQUEST_CONDITIONAL,
    REQUEST_COLLECTION_PAGE,
    REQUEST_ENTRY_PAGE,
    REQUEST_POP_SETTLEMENT,
    REQUEST_POP_SEARCH,
    REQUEST_KIND_COUNT
};

// Which member of the request's union is valid.
enum request_member {
    MEMBER_NONE,
    MEMBER_ITEM,
    MEMBER_LIST,
    MEMBER_RUN,
    MEMBER_BUNDLE,
    MEMBER_CHANGE
};

// Where a request goes, unless it names an optimistic keyspace.
enum request_route {
    ROUTE_NONE,   // the node that receives it from the client answers it
    ROUTE_MAP,    // to the voters
    ROUTE_KEY,    // to a replica of the slot of `key`
    ROUTE_CURSOR, // to a replica of the slot of `list.cursor`
    ROUTE_SLOT    // to a replica of `slot`
};

struct request_traits {
    const char *label; // the value of the metric label `kind`; NULL if it counts as REQUEST_RUN
    enum request_member member;
    enum request_route route;
    bool writes;     // always; a kind with MEMBER_RUN writes if `run.for_primary` is set
    bool is_listing; // it reads many slots, and does not run in a transaction
    uint32_t value_bytes_max;
};

extern const struct request_traits request_kinds[REQUEST_KIND_COUNT];

// What must hold of the key's newest version for a put or delete to happen (else ERR_MISMATCH).
enum condition {
    CONDITION_NONE,
    CONDITION_ABSENT,  // there is no such key (If-None-Match: *)
    CONDITION_PRESENT, // there is one (If-Match: *)
    CONDITION_STAMP,   // its stamp is `expected` (If-Match: "<stamp>")
    CONDITION_COUNT
};

// strong: linearizable. local: whatever this node has, or nothing (ERR_NOT_FOUND); reads only.
enum consistency { CONSISTENCY_STRONG, CONSISTENCY_LOCAL, CONSISTENCY_COUNT };

// Whether the reply to a conditional write in a first-wins keyspace waits for the outcome (rule
// R53). If the wait fails, the reply reports a tentative write.
enum outcome_wait {
    OUTCOME_WAIT_NEVER,
    OUTCOME_WAIT_IF_CONNECTED,
    OUTCOME_WAIT_ALWAYS // a node that expects no outcome refuses the write
};

#define LIST_LIMIT_MAX 1000

// How long what expires may live.
#define REQUEST_TTL_S_MAX (10u * 366 * 24 * 3600)
// The latest expiry, and the longest life, that a strong keyspace takes: longer than anybody waits.
#define REQUEST_EXPIRY_MS_MAX (UINT64_C(1) << 50)

// What is exported or imported at once.
#define BUNDLE_BYTES_MAX (32u << 20)

// Limits of a REQUEST_RUN.
#define RUN_BYTES_MAX (64u << 20)
// A blocking command waits on the primary for at most this long, and is then sent again.
#define RUN_WAIT_MS_MAX 60000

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

// A read, put or delete of one key.
struct item_request {
    // CONDITION_ABSENT on a strong read watches the key: if the key is absent, the reply's stamp is
    // a watermark (rule 47).
    enum condition condition;
    struct stamp expected;         // of an optimistic read: lists the conflicts below it
    struct operation_id operation; // the client's idempotency key, or zero
    uint64_t expiry_ms;            // UTC; 0 if the key never expires
    uint64_t ttl_ms; // in a strong keyspace, replaces `expiry_ms`; counts from the write
    // These three are for optimistic keyspaces, and are never transmitted.
    uint32_t versions_hash; // if not 0, a write also requires that a read would return this hash
    bool keeps_conflicts;   // the writer has seen only `expected`, so other values stay (rule R6)
    bool dismisses;         // a delete removes the rejected value `expected` instead (rule R30)
    // The key that signs a write in a signed keyspace; borrowed. NULL selects the node's own key.
    const struct signing_secret *author;
};

// One page of keys. A REQUEST_RANGE uses only the prefix.
struct list_request {
    struct slice prefix;
    struct list_cursor cursor;
    uint32_t limit;       // 1 to LIST_LIMIT_MAX
    uint8_t only_type;    // 1 + the record type of the keys to return, or 0 for all
    bool is_one_step;     // the page ends with the first step, even if empty; never transmitted
    bool with_operations; // of a scan: also returns the operation that last wrote each key
    uint64_t label;       // of a scan: at least the keys under this label (space.h); 0: all
};

// A payload that core/executor runs in transactions.
struct run_request {
    bool for_primary; // it may write or block; otherwise any in-sync replica can run it
    // Its transactions are those of several clients, so it fails with ERR_BUSY instead of waiting
    // for one of them (rule 100). In a REQUEST_CANCEL, it says that other clients of the group
    // still wait. This is never transmitted.
    bool is_group;
    uint32_t wait_ms;       // for how long it may block before it must reply; RUN_WAIT_MS_MAX
    uint64_t wait_since_ms; // UTC; orders the blocked requests; 0 if no command can block
    // The commands of a REQUEST_RUN as the caller has already looked them up (program.h). May be
    // empty, and is never transmitted.
    struct slice resolved;
    // The slot of each transaction of a REQUEST_RUN (slot_list.h), or empty if all run in `slot`.
    // A REQUEST_POP_SEARCH lists the slots that it examines.
    // The slots must belong to one shard. Otherwise the request fails with ERR_BUSY (rule 72).
    struct slice slots;
    uint64_t epoch;      // in which the gateway has made this attempt of a write; set by the router
    uint64_t pop_series; // if not 0, its pops become pending (core/txn/pending_pop.h)
};

// An export, import or exchange of an optimistic keyspace.
struct bundle_request {
    uint64_t since; // the store id of a peer, 0 for none
    struct bundle_piece piece;
    bool is_untrusted; // of an import: the client lacks the admin role (rule R14)
    bool restores;     // the bundle is the replica in a backup (rules R34 and R42)
};

// Identifies a write across retries. The gateway numbers its writes, and a primary applies each
// number at most once (rule 26). Only the router sets these fields.
struct write_identity {
    struct gateway gateway; // not transmitted, because the receiver knows the sender
    uint64_t number;
    uint64_t first_epoch; // the first in which a primary may have applied it already, or 0
    bool is_lookup;       // asks for the reply of an earlier attempt, and must not run (rule 55)
};

// All slices and pointers are borrowed for the call that takes the request.
struct request {
    enum request_kind kind;
    uint32_t keyspace; // id
    enum consistency consistency;
    uint16_t slot;    // of a kind with ROUTE_SLOT
    bool only_stable; // of an optimistic read or scan: shows only what the primary has confirmed
    enum outcome_wait outcome_wait; // never transmitted
#ifdef BRUSIO_MUTANTS
    bool made_up; // says nothing, in words that no release knows
#endif
    struct slice key;
    struct slice value;
    struct slice channel; // of an optimistic keyspace that is a family; never transmitted
    uint64_t now_ms;      // UTC, the creation time of an exported bundle; never transmitted
    uint64_t tag;         // chosen by the caller, for REQUEST_CANCEL, or 0; never transmitted
    struct write_identity identity;
    union {
        struct item_request item;
        struct list_request list;
        struct run_request run;
        struct bundle_request bundle;
        const struct change *change;
    };
};

_Static_assert(sizeof(struct request) <= 256, "a request is copied on every hop");

// Returns ERR_INVALID or ERR_TOO_LARGE if a field is outside its documented range.
WARN_UNUSED enum err request_check(const struct request *request);

// Returns whether the request must run on the primary of its slot.
static inline bool request_is_write(const struct request *request)
{
    const struct request_traits *traits = &request_kinds[request->kind];
    return traits->writes || (traits->member == MEMBER_RUN && request->run.for_primary);
}

// Returns whether a gateway may send the request to a replica of a strong keyspace.
static inline bool request_is_forwardable(const struct request *request)
{
    enum request_route route = request_kinds[request->kind].route;
    return route != ROUTE_NONE && route != ROUTE_MAP;
}

// Returns the slot by which a request to a strong keyspace is routed.
static inline uint16_t request_slot(const struct request *request)
{
    enum request_route route = request_kinds[request->kind].route;
    return route == ROUTE_CURSOR ? request->list.cursor.slot
           : route == ROUTE_SLOT ? request->slot
                                 : slot_of_key(request->key);
}

static inline struct slice request_slots(const struct request *request)
{
    bool has_slots = request->kind == REQUEST_RUN || request->kind == REQUEST_POP_SEARCH;
    return has_slots ? request->run.slots : slice_of(NULL, 0);
}

// A probe is a lookup without commands. It fails with ERR_NOT_FOUND if the write is certain never
// to be applied in its slots (rule 72).
static inline bool request_is_probe(const struct request *request)
{
    return request->identity.is_lookup && request_slots(request).length > 0 &&
           request->value.length == 0;
}

// Returns for how long the request may block, which is 0 unless it runs a blocking command.
static inline uint32_t request_wait_ms(const struct request *request)
{
    return request->kind == REQUEST_RUN ? request->run.wait_ms : 0;
}

// Returns the lowest cluster version in which all nodes understand the request.
enum level request_level(const struct request *request);

// request_copy copies a request, and places everything that it points to, except for a signing key,
// at `bytes`. That memory must be aligned for any type and have request_copy_bytes bytes.
size_t request_copy_bytes(const struct request *request);
struct request request_copy(const struct request *request, void *bytes);
// Returns such a copy in one allocation, which the caller frees.
struct request *request_clone(const struct request *request);

#endif
