// A conditional (if-then-else) transaction, as submitted by POST /v1/txn. It is encoded in a
// REQUEST_CONDITIONAL.
//
// A request is a list of steps: conditions, the operations that run if all conditions hold, and
// after STEP_ELSE the operations that run otherwise. The node that receives the client's request
// checks the token's role and scope.
//
//   request  idempotency key (16 bytes), step...
//   step     kind, key, value, version, TTL
//   reply    0, or 1 + the index of the first condition that failed; step result...
//
// The decoders accept any bytes.
#ifndef BRUSIO_MODEL_CONDITIONAL_CODEC_H
#define BRUSIO_MODEL_CONDITIONAL_CODEC_H

#include "model/record.h"
#include "model/request.h"

#define CONDITIONAL_REPLY_BYTES_MAX (16u << 20)
#define CONDITIONAL_ID_BYTES 16u

enum step_kind {
    STEP_IF_ABSENT,
    STEP_IF_EXISTS,
    STEP_IF_VERSION,
    STEP_IF_VALUE,
    STEP_GET,
    STEP_PUT,
    STEP_DELETE,
    STEP_ELSE // starts the operations that run if a condition fails; has no key
};

struct conditional_step {
    enum step_kind kind;
    struct slice key;
    struct slice value; // used by STEP_IF_VALUE and STEP_PUT
    struct stamp stamp; // the version that STEP_IF_VERSION expects
    uint64_t ttl_ms;    // the TTL for STEP_PUT; 0 if the key never expires
};

static inline bool step_writes(enum step_kind kind)
{
    return kind == STEP_PUT || kind == STEP_DELETE;
}

// The result of STEP_GET, STEP_PUT or STEP_DELETE. The last four fields describe the key after the
// step.
struct step_result {
    enum step_kind kind;
    struct slice key;
    bool existed; // the key existed before this operation
    uint8_t type;
    struct stamp stamp;
    uint64_t expiry_ms;
    struct slice value; // set only for a STEP_GET that found a string
};

// Starts encoding a conditional transaction into `value`, which the caller releases. `operation` is
// the idempotency key, or zero if there is none.
void conditional_begin(struct buf *value, struct operation_id operation);
void conditional_append(struct buf *value, const struct conditional_step *step);
// Wraps the conditional transaction encoded in `value` in a request, which borrows `value`. The
// request is routed to the hash slot of the transaction's first key.
struct request conditional_request(uint32_t keyspace, struct slice value);

// Returns the error of a transaction's reply, or ERR_MISMATCH if one of its conditions failed.
enum err conditional_outcome(const struct reply *reply);

// Decodes the next operation's result from a transaction's reply. Returns false at the end, or if
// the reply is malformed.
bool step_result_next(struct cursor *in, struct step_result *out);
void step_result_append(struct buf *out, const struct step_result *result);

// Reads the header of an encoded conditional transaction and stores its idempotency key in
// `operation`. Returns a cursor at the first condition or operation.
struct cursor conditional_steps(struct slice value, struct slice *operation);
// Returns false at the end, or if the request is malformed.
bool conditional_next_step(struct cursor *in, struct conditional_step *out);

#endif
