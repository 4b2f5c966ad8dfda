// One version of one key: a value or a death certificate, with its stamp.
//
// Promise: decoding any bytes gives a record or ERR_INVALID; encode and decode are each other's
// inverse.
#ifndef BRUSIO_MODEL_RECORD_H
#define BRUSIO_MODEL_RECORD_H

#include "base/level.h"
#include "model/stamp.h"

#define KEY_BYTES_MAX 480
#define VALUE_BYTES_MAX (8u << 20)
// A string that is written in parts, such as a bitmap, can take several records.
#define STRING_BYTES_MAX (512u << 20)
// The limit on the bytes of a string that one command returns. It leaves room in a transaction and
// in a reply, which may both have 256 MiB.
#define STRING_READ_BYTES_MAX (250u << 20)
// Of operations that clients may repeat, a record remembers so many that it replaced.
#define RECORD_DONE_MAX 16
#define DONE_OPERATION_BYTES 37
// An encoded record is at most its value and this.
#define RECORD_OVERHEAD_MAX (66 + RECORD_DONE_MAX * DONE_OPERATION_BYTES)

// Chosen at random by whoever begins an operation; zero means none.
struct operation_id {
    uint64_t high;
    uint64_t low;
};

static inline bool operation_id_is_zero(struct operation_id id)
{
    return id.high == 0 && id.low == 0;
}

static inline bool operation_id_equal(struct operation_id a, struct operation_id b)
{
    return a.high == b.high && a.low == b.low;
}

struct record {
    struct stamp stamp;
    struct operation_id operation;
    uint64_t expiry_ms; // UTC, 0 for never
    // By how much the TTL has grown since the record was entered in the expiry index.
    uint32_t extended_ms;
    bool replaced;   // there was a value before: what its writer is told if it asks again
    bool dead;       // a death certificate: `value` is empty
    uint8_t type;    // of the value; 0: a string. Others are kept and passed on, and not shown
    bool repeatable; // its client chose the operation's id, and may repeat it at any time
#ifdef BRUSIO_MUTANTS
    bool made_up;
#endif
    struct slice done; // operations that it or older versions replaced (done_operation.h); borrowed
    struct slice value; // borrowed
};

void record_encode(struct buf *out, const struct record *record);

// `out->value` borrows from `bytes`.
WARN_UNUSED enum err record_decode(struct slice bytes, struct record *out);

// A key that may be stored: 1 to KEY_BYTES_MAX bytes, any bytes.
static inline bool key_is_valid(struct slice key)
{
    return key.length >= 1 && key.length <= KEY_BYTES_MAX;
}

#endif
