// Finds the anomalies that need no dependency graph. For each key, the longest list that any read
// returned is validated and defines the order of the key's appends. Every other read of the key
// must return a prefix of that list.

#include "sim/check/serial_parts.h"

#include "base/check.h"

#include <stdlib.h>

// For one operation: the previous and the next element that its transaction appended to the same
// key, or SERIAL_NONE. `after` is set for appends only.
struct own_appends {
    uint32_t before;
    uint32_t after;
};

// Returns an array indexed by operation, which the caller frees.
static struct own_appends *find_own_appends(const struct serial_history *history)
{
    struct own_appends *own = memory_zeroed(history->operation_count, sizeof *own);
    uint32_t *last_append = memory_zeroed(history->key_count, sizeof *last_append);
    for (uint32_t key = 0; key < history->key_count; key++)
        last_append[key] = SERIAL_NONE;
    for (uint32_t number = 0; number < history->transaction_count; number++) {
        for (uint32_t i = history->transactions[number].first_operation; i != SERIAL_NONE;
             i = history->operations[i].next) {
            const struct serial_operation *operation = &history->operations[i];
            uint32_t last = last_append[operation->key];
            own[i] = (struct own_appends){.before = SERIAL_NONE, .after = SERIAL_NONE};
            if (last != SERIAL_NONE && history->operations[last].transaction == number)
                own[i].before = history->operations[last].element;
            if (operation->element == SERIAL_NONE)
                continue;
            if (own[i].before != SERIAL_NONE)
                own[last].after = operation->element;
            last_append[operation->key] = i;
        }
    }
    free(last_append);
    return own;
}

static void find_longest_reads(struct serial_analysis *analysis)
{
    const struct serial_history *history = analysis->history;
    for (uint32_t key = 0; key < history->key_count; key++)
        analysis->longest_read[key] = SERIAL_NONE;
    for (uint32_t i = 0; i < history->operation_count; i++) {
        const struct serial_operation *read = &history->operations[i];
        uint32_t *longest = &analysis->longest_read[read->key];
        if (serial_is_valid_read(history, read) &&
            (*longest == SERIAL_NONE || read->length > history->operations[*longest].length))
            *longest = i;
    }
}

static bool was_appended(const struct serial_history *history, uint32_t key, uint32_t element)
{
    return element < history->element_count && history->append_of[element] != SERIAL_NONE &&
           history->operations[history->append_of[element]].key == key;
}

// Checks the longest list that a read of the key returned. Each element must appear only once, and
// must come from an append to that key that was not aborted.
static bool check_elements(struct serial_analysis *analysis, const struct serial_operation *read)
{
    const struct serial_history *history = analysis->history;
    for (uint32_t i = 0; i < read->length; i++) {
        uint32_t element = read->list[i];
        if (!was_appended(history, read->key, element)) {
            serial_report_read(analysis, SERIAL_GARBAGE_READ, read, element, SERIAL_NONE);
            return false;
        }
        uint32_t writer = serial_writer(history, element);
        bool is_duplicate = analysis->is_observed[element];
        if (is_duplicate || history->transactions[writer].outcome == SERIAL_ABORTED) {
            serial_report_read(analysis,
                               is_duplicate ? SERIAL_DUPLICATE_APPEND : SERIAL_ABORTED_READ, read,
                               element, writer);
            return false;
        }
        analysis->is_observed[element] = true;
        analysis->took_effect[writer] = true;
    }
    return true;
}

// Checks that each transaction's appends to a key are adjacent in the key's list and in program
// order.
static bool check_adjacency(const struct serial_analysis *analysis, const struct own_appends *own,
                            const struct serial_operation *read)
{
    const struct serial_history *history = analysis->history;
    for (uint32_t i = 0; i < read->length; i++) {
        uint32_t element = read->list[i];
        struct own_appends expected = own[history->append_of[element]];
        bool follows =
            expected.before == SERIAL_NONE || (i > 0 && read->list[i - 1] == expected.before);
        bool precedes = expected.after == SERIAL_NONE || i + 1 == read->length ||
                        read->list[i + 1] == expected.after;
        if (!follows || !precedes) {
            serial_report_read(analysis, SERIAL_TORN_APPENDS, read, element,
                               serial_writer(history, element));
            return false;
        }
    }
    return true;
}

static bool check_prefix(const struct serial_analysis *analysis,
                         const struct serial_operation *read)
{
    const struct serial_operation *longest =
        &analysis->history->operations[analysis->longest_read[read->key]];
    for (uint32_t i = 0; i < read->length; i++) {
        if (read->list[i] != longest->list[i]) {
            serial_report_read(analysis, SERIAL_INCOMPATIBLE_READS, read, read->list[i],
                               longest->transaction);
            return false;
        }
    }
    return true;
}

// A read must end with its own transaction's latest append to the key. Without such an append, it
// must be empty or end with the final append of another transaction.
static bool check_last_element(const struct serial_analysis *analysis,
                               const struct own_appends *own, uint32_t index)
{
    const struct serial_history *history = analysis->history;
    const struct serial_operation *read = &history->operations[index];
    uint32_t last = read->length > 0 ? read->list[read->length - 1] : SERIAL_NONE;
    if (last == own[index].before)
        return true;
    if (own[index].before != SERIAL_NONE)
        serial_report_read(analysis, SERIAL_INTERNAL_READ, read, own[index].before, SERIAL_NONE);
    else if (serial_writer(history, last) == read->transaction)
        serial_report_read(analysis, SERIAL_INTERNAL_READ, read, last, SERIAL_NONE);
    else if (own[history->append_of[last]].after != SERIAL_NONE)
        serial_report_read(analysis, SERIAL_INTERMEDIATE_READ, read, last,
                           serial_writer(history, last));
    else
        return true;
    return false;
}

bool serial_check_reads(struct serial_analysis *analysis)
{
    const struct serial_history *history = analysis->history;
    struct own_appends *own = find_own_appends(history);
    bool is_valid = true;
    for (uint32_t i = 0; i < history->transaction_count; i++)
        analysis->took_effect[i] = history->transactions[i].outcome == SERIAL_COMMITTED;
    find_longest_reads(analysis);
    for (uint32_t key = 0; key < history->key_count && is_valid; key++) {
        if (analysis->longest_read[key] == SERIAL_NONE)
            continue;
        const struct serial_operation *read = &history->operations[analysis->longest_read[key]];
        is_valid = check_elements(analysis, read) && check_adjacency(analysis, own, read);
    }
    for (uint32_t i = 0; i < history->operation_count && is_valid; i++)
        if (serial_is_valid_read(history, &history->operations[i]))
            is_valid = check_prefix(analysis, &history->operations[i]) &&
                       check_last_element(analysis, own, i);
    free(own);
    return is_valid;
}
