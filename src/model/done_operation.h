// The result of a write with an idempotency key. It is remembered even after a later write has
// replaced the value, so that a retry has no effect and gets the original reply. A retry with a
// different value means that the client reused the key for another write.
//
// Each entry is encoded in DONE_OPERATION_BYTES. A list is a concatenation of entries, newest last.
#ifndef BRUSIO_MODEL_DONE_OPERATION_H
#define BRUSIO_MODEL_DONE_OPERATION_H

#include "model/record.h"

struct done_operation {
    struct operation_id id;
    struct stamp stamp; // the version that the operation wrote
    bool deleted;       // the operation was a delete
    bool replaced;      // the key had a value before the operation
    uint32_t sum;       // checksum of the value that the operation wrote
};

// Returns a 32-bit checksum of the value.
uint32_t done_operation_sum(struct slice value);

// Returns the remembered result of the operation that wrote this record.
struct done_operation done_operation_of(const struct record *record);

void done_operation_encode(struct buf *out, const struct done_operation *done);
struct done_operation done_operation_decode(struct cursor *in);

// Looks for the put or delete with this id in the encoded list `all`. Returns false if it is
// absent.
bool done_operation_find(struct slice all, struct operation_id id, bool deletes,
                         struct done_operation *out);

// A list of at most RECORD_DONE_MAX results of idempotent writes. Adding to a full list drops the
// oldest entry.
struct done_operations {
    uint8_t bytes[RECORD_DONE_MAX * DONE_OPERATION_BYTES];
    size_t length;
};
void done_operations_add(struct done_operations *all, const struct done_operation *done);

#endif
