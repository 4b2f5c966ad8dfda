#include "sim/check/serial_parts.h"

#include "base/check.h"

#include <stdlib.h>

// Returns the array with room for one more item. The capacity is not stored: it is `count` rounded
// up to a power of two.
static void *grow(void *items, uint32_t count, size_t item_bytes)
{
    CHECK(count < SERIAL_COUNT_MAX);
    bool is_full = (count & (count - 1)) == 0;
    return is_full ? memory_resize(items, (count == 0 ? 1 : 2 * (size_t)count) * item_bytes)
                   : items;
}

struct serial_history *serial_new(void)
{
    return memory_zeroed(1, sizeof(struct serial_history));
}

void serial_free(struct serial_history *history)
{
    for (uint32_t i = 0; i < history->operation_count; i++)
        free(history->operations[i].list);
    free(history->keys);
    free(history->transactions);
    free(history->operations);
    free(history->append_of);
    free(history);
}

uint32_t serial_add_key(struct serial_history *history, const char *name)
{
    history->keys = grow(history->keys, history->key_count, sizeof *history->keys);
    struct serial_key *key = &history->keys[history->key_count];
    key->is_excused = false;
    snprintf(key->name, sizeof key->name, "%s", name);
    return history->key_count++;
}

uint32_t serial_begin(struct serial_history *history, uint64_t at_us)
{
    history->transactions =
        grow(history->transactions, history->transaction_count, sizeof *history->transactions);
    history->transactions[history->transaction_count] =
        (struct serial_transaction){.outcome = SERIAL_UNKNOWN,
                                    .first_operation = SERIAL_NONE,
                                    .last_operation = SERIAL_NONE,
                                    .commits_before = history->commit_count,
                                    .begin_us = at_us};
    return history->transaction_count++;
}

static struct serial_transaction *open_transaction(struct serial_history *history, uint32_t number)
{
    CHECK(number < history->transaction_count && !history->transactions[number].has_ended);
    return &history->transactions[number];
}

static struct serial_operation *add_operation(struct serial_history *history, uint32_t number,
                                              uint32_t key)
{
    struct serial_transaction *transaction = open_transaction(history, number);
    CHECK(key < history->key_count);
    history->operations =
        grow(history->operations, history->operation_count, sizeof *history->operations);
    uint32_t index = history->operation_count++;
    history->operations[index] = (struct serial_operation){
        .transaction = number, .next = SERIAL_NONE, .key = key, .element = SERIAL_NONE};
    if (transaction->last_operation == SERIAL_NONE)
        transaction->first_operation = index;
    else
        history->operations[transaction->last_operation].next = index;
    transaction->last_operation = index;
    return &history->operations[index];
}

void serial_append(struct serial_history *history, uint32_t transaction, uint32_t key,
                   uint32_t element)
{
    while (history->element_count <= element) {
        history->append_of =
            grow(history->append_of, history->element_count, sizeof *history->append_of);
        history->append_of[history->element_count++] = SERIAL_NONE;
    }
    CHECK(history->append_of[element] == SERIAL_NONE);
    history->append_of[element] = history->operation_count;
    add_operation(history, transaction, key)->element = element;
}

void serial_read(struct serial_history *history, uint32_t transaction, uint32_t key,
                 const uint32_t *list, uint32_t length)
{
    struct serial_operation *read = add_operation(history, transaction, key);
    read->list = length > 0 ? memory_copy(list, length * sizeof *list) : NULL;
    read->length = length;
}

void serial_end(struct serial_history *history, uint32_t transaction, enum serial_outcome outcome,
                uint64_t at_us)
{
    struct serial_transaction *ended = open_transaction(history, transaction);
    ended->has_ended = true;
    ended->outcome = outcome;
    ended->end_us = at_us;
    if (outcome == SERIAL_COMMITTED)
        ended->commit_rank = history->commit_count++;
}

void serial_excuse_key(struct serial_history *history, uint32_t key)
{
    history->keys[key].is_excused = true;
}

void serial_check(const struct serial_history *history, FILE *explanation,
                  struct serial_verdict *verdict)
{
    struct serial_analysis analysis = {
        .history = history,
        .verdict = verdict,
        .explanation = explanation,
        .longest_read = memory_zeroed(history->key_count, sizeof(uint32_t)),
        .is_observed = memory_zeroed(history->element_count, sizeof(bool)),
        .took_effect = memory_zeroed(history->transaction_count, sizeof(bool))};
    *verdict = (struct serial_verdict){.anomaly = SERIAL_NO_ANOMALY};
    if (serial_check_reads(&analysis))
        serial_check_cycles(&analysis);
    free(analysis.longest_read);
    free(analysis.is_observed);
    free(analysis.took_effect);
}
