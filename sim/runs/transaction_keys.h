// The keys of the transaction workload, and how their values map to the lists of check/serial.h.
//
// A list key holds a sequence of elements. Each element is a unique number followed by padding,
// which varies the size of messages. A key is retired after a few appends, so values stay small.
//
// A temporary key tests what appends cannot: absent keys, deletes and expiry. It is written at most
// twice. The first write creates it, with or without a TTL. After that write has been acknowledged,
// a second write may delete the key or overwrite it without a TTL. The serializability checker sees
// each kind of write as an append to a list of its own. A read of the key is recorded as a read of
// each list whose contents follow from the result. For example, reading the first value shows that
// the overwrite list and the delete list are empty.
#ifndef BRUSIO_SIM_RUNS_TRANSACTION_KEYS_H
#define BRUSIO_SIM_RUNS_TRANSACTION_KEYS_H

#include "model/request.h"
#include "sim/check/serial.h"

// The most elements that a read can return. It is well above the number of appends to one key, so
// that a list with duplicates still fits and the checker can report them.
#define TRANSACTION_LIST_LENGTH_MAX 40
#define TRANSACTION_PADDING_BYTES_MAX (24u << 10)

enum transaction_write_kind {
    TRANSACTION_APPEND,    // adds an element to a list key
    TRANSACTION_CREATE,    // the first write of a temporary key: creates it
    TRANSACTION_OVERWRITE, // a second write of a temporary key: replaces its value
    TRANSACTION_DELETE     // a second write of a temporary key: deletes it
};

struct transaction_key {
    char name[32];
    bool is_temporary;
    uint32_t list;           // history key (serial_add_key) that records appends or the creation
    uint32_t overwrite_list; // history key that records a temporary key's overwrite
    uint32_t delete_list;    // history key that records a temporary key's delete
    unsigned write_count;    // writes that were sent, whatever their outcome
    bool expires;            // the key was created with a TTL
    bool is_deleted;         // a delete was sent
    uint32_t overwrite;      // unique number of the overwrite that was sent; 0: none
};

struct transaction_write {
    enum transaction_write_kind kind;
    uint32_t element; // a unique, nonzero number that identifies the write
    uint32_t padding_bytes;
    uint64_t ttl_ms; // for TRANSACTION_CREATE; 0: the key does not expire
};

// The result of one read of a key, translated into reads of the append-only lists that model the
// key in the serializability checker.
struct transaction_observation {
    unsigned count;
    struct transaction_list_read {
        uint32_t list;
        uint32_t length;
        uint32_t elements[TRANSACTION_LIST_LENGTH_MAX];
    } reads[3];
};

// Adds the append-only lists that model the key to the serializability checker's history. Copies
// the name.
void transaction_key_init(struct transaction_key *key, struct serial_history *history,
                          const char *name, bool is_temporary);

// Records in `key` that a write was sent, and appends the bytes that it writes to `value`.
void transaction_key_write(struct transaction_key *key, const struct transaction_write *write,
                           struct buf *value);

// Records a write as an operation of a transaction in the serializability checker's history.
void transaction_key_record_write(const struct transaction_key *key,
                                  const struct transaction_write *write,
                                  struct serial_history *history, uint32_t transaction);

// Translates the reply to a read into reads of the append-only lists that model the key in the
// serializability checker. Must be called as soon as the reply arrives, because the result depends
// on which writes have been sent so far. Returns false if the reply is neither ERR_NOT_FOUND nor a
// well-formed value.
WARN_UNUSED bool transaction_key_observe(const struct transaction_key *key,
                                         const struct reply *reply,
                                         struct transaction_observation *out);

// Records the list reads in an observation as operations of a transaction in the serializability
// checker's history.
void transaction_observation_record(const struct transaction_observation *observation,
                                    struct serial_history *history, uint32_t transaction);

#endif
