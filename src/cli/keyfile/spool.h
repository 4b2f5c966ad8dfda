// Holds bytes that are written once and then read once, in order. The first megabyte stays in
// memory, and more goes to a temporary file.
//
// Errors are sticky: after one, reads return nothing, and spool_reset reports it.
#ifndef BRUSIO_CLI_KEYFILE_SPOOL_H
#define BRUSIO_CLI_KEYFILE_SPOOL_H

#include "base/input.h"

struct spool {
    struct buf tail; // the caller appends here, and calls spool_spill after each record
    FILE *file;      // owned; has the bytes before `tail`, or is NULL
    bool is_reading;
    struct input input;
    enum err error;
    struct errmsg problem;
};

void spool_init(struct spool *spool);
void spool_release(struct spool *spool);

// Moves `tail` to the file if it has grown large.
void spool_spill(struct spool *spool);

// Returns the next `length` bytes, or fewer at the end. They are valid until the next call. Nothing
// may be appended afterwards.
struct slice spool_read(struct spool *spool, size_t length);
// Fills `record` with the next bytes. Returns false at the end.
bool spool_read_record(struct spool *spool, void *record, size_t length);

// Empties the spool for its next use. Returns ERR_IO if it has lost any bytes.
WARN_UNUSED enum err spool_reset(struct spool *spool, struct errmsg *detail);

#endif
