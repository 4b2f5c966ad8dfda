// Compares the serializability checker with a search over all orders, on small random histories.

#include "base/random.h"
#include "sim/check/serial.h"
#include "testing.h"

#include <string.h>

enum {
    HISTORIES = 20000,
    KEYS = 3,
    TRANSACTIONS_MAX = 6,
    OPERATIONS_MAX = 3,
    LENGTH_MAX = TRANSACTIONS_MAX * OPERATIONS_MAX + 1
};

struct element_list {
    uint32_t elements[LENGTH_MAX];
    uint32_t length;
};

struct database {
    struct element_list lists[KEYS];
};

struct operation {
    uint32_t key;
    uint32_t element; // 0 for a read
    struct element_list result;
};

struct transaction {
    struct operation operations[OPERATIONS_MAX];
    unsigned operation_count;
    enum serial_outcome outcome;
    unsigned begin;
    unsigned end;
};

struct model {
    struct transaction transactions[TRANSACTIONS_MAX];
    unsigned count;
};

// --- the definition of strict serializability

// Runs the transaction. Returns false if it committed and one of its reads differs.
static bool replay(const struct transaction *transaction, struct database *database)
{
    for (unsigned i = 0; i < transaction->operation_count; i++) {
        const struct operation *operation = &transaction->operations[i];
        struct element_list *list = &database->lists[operation->key];
        if (operation->element != 0)
            list->elements[list->length++] = operation->element;
        else if (transaction->outcome == SERIAL_COMMITTED &&
                 (list->length != operation->result.length ||
                  memcmp(list->elements, operation->result.elements,
                         list->length * sizeof(uint32_t)) != 0))
            return false;
    }
    return true;
}

// `placed` has a bit for each transaction that has already run.
static bool has_valid_order(const struct model *model, unsigned placed,
                            const struct database *database)
{
    unsigned first_end = UINT32_MAX; // of the committed transactions that remain
    for (unsigned i = 0; i < model->count; i++) {
        const struct transaction *transaction = &model->transactions[i];
        if ((placed >> i & 1) == 0 && transaction->outcome == SERIAL_COMMITTED &&
            transaction->end < first_end)
            first_end = transaction->end;
    }
    if (first_end == UINT32_MAX)
        return true;
    for (unsigned i = 0; i < model->count; i++) {
        const struct transaction *transaction = &model->transactions[i];
        struct database next = *database;
        if ((placed >> i & 1) == 0 && transaction->outcome != SERIAL_ABORTED &&
            transaction->begin <= first_end && replay(transaction, &next) &&
            has_valid_order(model, placed | 1u << i, &next))
            return true;
    }
    return false;
}

// --- a database that sometimes misbehaves

static void corrupt(struct rng *rng, struct element_list *list)
{
    if (list->length == 0)
        return;
    uint32_t *chosen = &list->elements[rng_below(rng, list->length)];
    uint32_t *last = &list->elements[list->length - 1];
    uint32_t element = *chosen;
    if (rng_one_in(rng, 4)) {
        *chosen = (uint32_t)rng_below(rng, LENGTH_MAX);
    } else if (rng_one_in(rng, 2)) {
        *chosen = *last;
        *last = element;
    } else {
        list->length--;
    }
}

static void draw_operations(struct rng *rng, uint32_t first_element, struct database *database,
                            struct transaction *transaction)
{
    struct database snapshot = *database;
    transaction->operation_count = 1 + (unsigned)rng_below(rng, OPERATIONS_MAX);
    for (unsigned i = 0; i < transaction->operation_count; i++) {
        struct operation *operation = &transaction->operations[i];
        operation->key = (uint32_t)rng_below(rng, KEYS);
        struct element_list *list = &snapshot.lists[operation->key];
        if (rng_one_in(rng, 2)) {
            operation->element = first_element + i;
            list->elements[list->length++] = operation->element;
        } else {
            operation->result = *list;
            if (rng_one_in(rng, 8))
                corrupt(rng, &operation->result);
        }
    }
    uint64_t applied_in_ten = transaction->outcome == SERIAL_COMMITTED ? 9
                              : transaction->outcome == SERIAL_UNKNOWN ? 5
                                                                       : 1;
    for (unsigned key = 0; key < KEYS; key++)
        if (rng_below(rng, 10) < applied_in_ten)
            database->lists[key] = snapshot.lists[key];
}

static void draw_model(struct rng *rng, struct model *model)
{
    struct database database = {0};
    *model = (struct model){.count = 2 + (unsigned)rng_below(rng, TRANSACTIONS_MAX - 1)};
    for (unsigned i = 0; i < model->count; i++) {
        struct transaction *transaction = &model->transactions[i];
        transaction->outcome = rng_one_in(rng, 6)   ? SERIAL_UNKNOWN
                               : rng_one_in(rng, 8) ? SERIAL_ABORTED
                                                    : SERIAL_COMMITTED;
        // Real time roughly follows the order of execution.
        transaction->begin = i + (unsigned)rng_below(rng, 4);
        transaction->end = transaction->begin + (unsigned)rng_below(rng, 5);
        draw_operations(rng, 1 + i * OPERATIONS_MAX, &database, transaction);
    }
}

// --- the comparison

static void record_end(struct serial_history *history, uint32_t number,
                       const struct transaction *transaction)
{
    for (unsigned i = 0; i < transaction->operation_count; i++) {
        const struct operation *operation = &transaction->operations[i];
        if (operation->element != 0)
            serial_append(history, number, operation->key, operation->element);
        else
            serial_read(history, number, operation->key, operation->result.elements,
                        operation->result.length);
    }
    serial_end(history, number, transaction->outcome, transaction->end);
}

static enum serial_anomaly check(const struct model *model)
{
    struct serial_history *history = serial_new();
    struct serial_verdict verdict;
    uint32_t numbers[TRANSACTIONS_MAX] = {0};
    for (unsigned key = 0; key < KEYS; key++)
        serial_add_key(history, "key");
    for (unsigned now = 0, ended = 0; ended < model->count; now++) {
        for (unsigned i = 0; i < model->count; i++)
            if (model->transactions[i].begin == now)
                numbers[i] = serial_begin(history, now);
        for (unsigned i = 0; i < model->count; i++) {
            if (model->transactions[i].end == now) {
                record_end(history, numbers[i], &model->transactions[i]);
                ended++;
            }
        }
    }
    serial_check(history, NULL, &verdict);
    serial_free(history);
    return verdict.anomaly;
}

TEST(test_serial_model__agrees_with_a_search_over_all_orders)
{
    unsigned counts[SERIAL_CYCLE + 1] = {0};
    for (uint64_t seed = 1; seed <= HISTORIES; seed++) {
        struct rng rng;
        struct model model;
        rng_init(&rng, seed);
        draw_model(&rng, &model);
        enum serial_anomaly anomaly = check(&model);
        if ((anomaly == SERIAL_NO_ANOMALY) != has_valid_order(&model, 0, &(struct database){0}))
            fail_msg("seed %u: the search disagrees with verdict %d", (unsigned)seed, (int)anomaly);
        counts[anomaly]++;
    }
    for (unsigned anomaly = 0; anomaly <= SERIAL_CYCLE; anomaly++)
        assert_true(counts[anomaly] > 0);
    assert_true(counts[SERIAL_NO_ANOMALY] > HISTORIES / 4 && counts[SERIAL_CYCLE] > HISTORIES / 20);
}
