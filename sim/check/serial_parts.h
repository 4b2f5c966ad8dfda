// The internals of the serializability checker. serial.c records a history, serial_reads.c derives
// each key's order of appends from the reads, serial_cycles.c searches the dependency graph, and
// serial_explain.c describes an anomaly.
#ifndef BRUSIO_SIM_CHECK_SERIAL_PARTS_H
#define BRUSIO_SIM_CHECK_SERIAL_PARTS_H

#include "sim/check/serial.h"

#include <stdbool.h>

#define SERIAL_NONE UINT32_MAX

struct serial_key {
    char name[SERIAL_KEY_NAME_BYTES_MAX + 1];
    bool is_excused;
};

struct serial_operation {
    uint32_t transaction;
    uint32_t next; // index of the transaction's next operation, or SERIAL_NONE
    uint32_t key;
    uint32_t element; // the element that was appended; SERIAL_NONE for a read
    uint32_t *list;   // the elements that a read returned; owned
    uint32_t length;
};

struct serial_transaction {
    enum serial_outcome outcome;
    bool has_ended;
    uint32_t first_operation;
    uint32_t last_operation;
    uint32_t commits_before; // how many transactions were acknowledged before this one began
    uint32_t commit_rank;    // if acknowledged: how many transactions were acknowledged earlier
    uint64_t begin_us;
    uint64_t end_us;
};

struct serial_history {
    struct serial_key *keys;
    struct serial_transaction *transactions;
    struct serial_operation *operations;
    uint32_t *append_of; // by element: the operation that appended it, or SERIAL_NONE
    uint32_t key_count;
    uint32_t transaction_count;
    uint32_t operation_count;
    uint32_t element_count;
    uint32_t commit_count;
};

// The state of one call to serial_check.
struct serial_analysis {
    const struct serial_history *history;
    struct serial_verdict *verdict;
    FILE *explanation;
    uint32_t *longest_read; // by key: the read that returned the longest list, or SERIAL_NONE
    bool *is_observed;      // by element: whether any read returned it
    // by transaction: whether it was acknowledged or a read returned one of its appends
    bool *took_effect;
};

enum serial_dependency_kind { SERIAL_WW, SERIAL_WR, SERIAL_RW, SERIAL_RT };

// The transaction `from` must precede the transaction `to`.
struct serial_dependency {
    uint32_t from;
    uint32_t to;
    enum serial_dependency_kind kind;
    uint32_t key; // unused for SERIAL_RT
};

// Whether the operation is a read whose result the client received, and is to be checked.
static inline bool serial_is_valid_read(const struct serial_history *history,
                                        const struct serial_operation *operation)
{
    return operation->element == SERIAL_NONE && !history->keys[operation->key].is_excused &&
           history->transactions[operation->transaction].outcome == SERIAL_COMMITTED;
}

// Returns the transaction that appended `element`. The history must contain that append.
static inline uint32_t serial_writer(const struct serial_history *history, uint32_t element)
{
    return history->operations[history->append_of[element]].transaction;
}

// Checks that all reads agree on the order of each key's appends, and computes `longest_read`,
// `is_observed` and `took_effect`. Reports the first anomaly and returns false if there is one.
bool serial_check_reads(struct serial_analysis *analysis);

// Reports a dependency cycle if there is one. serial_check_reads must have returned true.
void serial_check_cycles(struct serial_analysis *analysis);

// Reports an anomaly in `read` that concerns `element`. `other` is a second transaction that is
// involved, or SERIAL_NONE.
void serial_report_read(const struct serial_analysis *analysis, enum serial_anomaly anomaly,
                        const struct serial_operation *read, uint32_t element, uint32_t other);

void serial_report_cycle(const struct serial_analysis *analysis,
                         const struct serial_dependency *cycle, uint32_t length);

#endif
