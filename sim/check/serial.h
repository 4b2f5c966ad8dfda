// Decides whether a history of multi-key transactions is strictly serializable: whether the
// transactions can be put in one order that explains every read, and in which a transaction that
// ended before another one began comes first.
//
// The method is that of Elle (Kingsbury and Alvaro, 2020). Every key holds a list, every write
// appends a unique element, and every read returns the whole list. The longest read of a key
// therefore shows the order of its writes. That order yields three kinds of dependencies between
// transactions (Adya, 1999), and real time yields a fourth:
//
//   ww  the second transaction appended after the first one
//   wr  the second transaction read an append of the first one
//   rw  the first transaction read a list that lacked an append of the second one
//   rt  the first transaction was acknowledged before the second one began
//
// The history is strictly serializable if and only if all reads agree with that order and the
// dependencies form no cycle.
//
// Invariants
//  1. A transaction with an unknown outcome counts as committed if some read shows one of its
//     elements. It may have taken effect at any time after it began. Its own reads are ignored.
//  2. Real-time order is the order of the calls to serial_begin and serial_end. Their `at_us`
//     arguments are only printed in explanations.
//  3. A check takes time and memory linear in the size of the history.
//
// The checker sees only what clients sent and received. It knows nothing about the database.
#ifndef BRUSIO_SIM_CHECK_SERIAL_H
#define BRUSIO_SIM_CHECK_SERIAL_H

#include <stdint.h>
#include <stdio.h>

// The maximum number of keys, transactions, operations or elements in a history. Exceeding it
// aborts the program.
#define SERIAL_COUNT_MAX (1u << 24)
#define SERIAL_KEY_NAME_BYTES_MAX 63

enum serial_outcome { SERIAL_UNKNOWN, SERIAL_COMMITTED, SERIAL_ABORTED };

enum serial_anomaly {
    SERIAL_NO_ANOMALY,
    SERIAL_GARBAGE_READ,       // a list holds an element that was never appended to its key
    SERIAL_DUPLICATE_APPEND,   // a list holds an element twice
    SERIAL_ABORTED_READ,       // a list holds an element of an aborted transaction (G1a)
    SERIAL_INTERMEDIATE_READ,  // a read shows only a part of another transaction's appends (G1b)
    SERIAL_TORN_APPENDS,       // a transaction's appends to a key are not adjacent and in order
    SERIAL_INTERNAL_READ,      // a read contradicts the appends of its own transaction
    SERIAL_INCOMPATIBLE_READS, // of two reads of a key, neither is a prefix of the other
    SERIAL_CYCLE               // the dependencies form a cycle (G0, G1c, G2, or a stale read)
};

struct serial_verdict {
    enum serial_anomaly anomaly;
    char summary[200]; // one line; empty without an anomaly
};

struct serial_history;

// Returns an empty history. The caller frees it with serial_free.
struct serial_history *serial_new(void);
void serial_free(struct serial_history *history);

// Adds a key that holds an empty list, and returns its number. Copies the name.
uint32_t serial_add_key(struct serial_history *history, const char *name);

// Records that a client has sent a transaction, and returns the transaction's number.
uint32_t serial_begin(struct serial_history *history, uint64_t at_us);

// serial_append and serial_read record the operations of a transaction in program order, before
// serial_end. No element may be appended twice in one history (checked). serial_read copies the
// list.
void serial_append(struct serial_history *history, uint32_t transaction, uint32_t key,
                   uint32_t element);
void serial_read(struct serial_history *history, uint32_t transaction, uint32_t key,
                 const uint32_t *list, uint32_t length);

// Records the outcome that the client received. If serial_end is never called for a transaction,
// its outcome is unknown.
void serial_end(struct serial_history *history, uint32_t transaction, enum serial_outcome outcome,
                uint64_t at_us);

// Makes the check ignore all reads of the key.
void serial_excuse_key(struct serial_history *history, uint32_t key);

// Checks the history and stores the first anomaly, if any, in `verdict`. If `explanation` is not
// NULL, the transactions involved and the reason for each dependency are written to it.
void serial_check(const struct serial_history *history, FILE *explanation,
                  struct serial_verdict *verdict);

#endif
