// The keys of the transaction workload, and how their values map to the lists of check/serial.h.
//
// A list key holds a sequence of elements. Each element is a unique number followed by padding,
// which varies the size of messages. A key is retired after a few appends, so values stay small.
//
// A temporary key covers what appends cannot: absent keys, deletes and expiry. It is written at
// most twice. The first write creates it, with or without a TTL. After that write has been
// acknowledged, a second write may delete the key or overwrite it without a TTL. The checker sees
// each kind of write as an append to a list of its own. A read of the key becomes a read of
// those lists whose contents it proves.
#ifndef BRUSIO_SIM_RUNS_TRANSACTION_KEYS_H
#define BRUSIO_SIM_RUNS_TRANSACTION_KEYS_H

#include "model/request.h"
#include "sim/check/serial.h"

// The most elements that a read can return. It is well above the number of appends to one key, so
// that the checker gets to explain a duplicate append.
#define TRANSACTION_LIST_LENGTH_MAX 40
#define TRANSACTION_PADDING_BYTES_MAX (24u << 10)

enum transaction_write_kind {
    TRANSACTION_APPEND,    // to a list key
    TRANSACTION_CREATE,    // the first write of a temporary key
    TRANSACTION_OVERWRITE, // one possible second write
    TRANSACTION_DELETE     // the other one
};

struct transaction_key {
    char name[32];
    bool is_temporary;
    uint32_t list;           // the checker's list for appends, or for the creation
    uint32_t overwrite_list; // of a temporary key
    uint32_t delete_list;    // of a temporary key
    unsigned write_count;    // writes that were sent, whatever their outcome
    bool expires;            // it was created with a TTL
    bool is_deleted;         // a delete was sent
    uint32_t overwrite;      // the element of the overwrite that was sent; 0: none
};

struct transaction_write {
    enum transaction_write_kind kind;
    uint32_t element; // unique, and not 0
    uint32_t padding_bytes;
    uint64_t ttl_ms; // for TRANSACTION_CREATE; 0: the key does not expire
};

// What one read of a key proves about the checker's lists.
struct transaction_observation {
    unsigned count;
    struct transaction_list_read {
        uint32_t list;
        uint32_t length;
        uint32_t elements[TRANSACTION_LIST_LENGTH_MAX];
    } reads[3];
};

// Adds the key's lists to the history. Copies the name.
void transaction_key_init(struct transaction_key *key, struct serial_history *history,
                          const char *name, bool is_temporary);

// Returns the request for a write, and notes that the write is being sent. The request borrows from
// `key` and from `value`, which must be empty.
struct request transaction_key_write(struct transaction_key *key,
                                     const struct transaction_write *write, struct buf *value);

// Records a write as an operation of a transaction in the history.
void transaction_key_record_write(const struct transaction_key *key,
                                  const struct transaction_write *write,
                                  struct serial_history *history, uint32_t transaction);

// Interprets the reply to a read. Must be called when the reply arrives. Returns false if the reply
// is neither ERR_NOT_FOUND nor a well-formed value.
WARN_UNUSED bool transaction_key_observe(const struct transaction_key *key,
                                         const struct reply *reply,
                                         struct transaction_observation *out);

// Records an observation as operations of a transaction in the history.
void transaction_observation_record(const struct transaction_observation *observation,
                                    struct serial_history *history, uint32_t transaction);

#endif
