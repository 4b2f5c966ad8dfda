// Builds the graph of dependencies between transactions and searches it for a cycle.
//
// Each transaction is a node. Two kinds of auxiliary nodes keep the number of edges linear:
//  - One node stands for the moment of each acknowledgement. These nodes form a chain, through
//    which a transaction reaches every transaction that began after it was acknowledged.
//  - One "end node" per key stands for the end of the longest list that any read of the key
//    returned. The last append in that list, and every read of the whole list, precede the end
//    node. Appends that took effect but appear in no read follow it.

#include "sim/check/serial_parts.h"

#include "base/check.h"
#include "sim/check/digraph.h"

#include <stdlib.h>

struct graph_builder {
    const struct serial_analysis *analysis;
    const struct serial_history *history;
    struct digraph *graph;
    // by key: the graph node that follows the last append that any read returned
    uint32_t *end_node;
};

static uint32_t commit_node(const struct serial_history *history, uint32_t rank)
{
    return history->transaction_count + rank;
}

static uint32_t key_node(const struct serial_history *history, uint32_t key)
{
    return history->transaction_count + history->commit_count + key;
}

static void add_edge(struct graph_builder *builder, uint32_t from, uint32_t to,
                     enum serial_dependency_kind kind, uint32_t key)
{
    const struct digraph_edge edge = {.from = from,
                                      .to = to,
                                      .label = (uint64_t)kind << 32 | key,
                                      .is_free = from >= builder->history->transaction_count};
    if (from != to)
        digraph_add(builder->graph, &edge);
}

static void add_real_time(struct graph_builder *builder)
{
    const struct serial_history *history = builder->history;
    for (uint32_t rank = 1; rank < history->commit_count; rank++)
        add_edge(builder, commit_node(history, rank - 1), commit_node(history, rank), SERIAL_RT, 0);
    for (uint32_t i = 0; i < history->transaction_count; i++) {
        const struct serial_transaction *transaction = &history->transactions[i];
        if (transaction->outcome == SERIAL_COMMITTED)
            add_edge(builder, i, commit_node(history, transaction->commit_rank), SERIAL_RT, 0);
        if (builder->analysis->took_effect[i] && transaction->commits_before > 0)
            add_edge(builder, commit_node(history, transaction->commits_before - 1), i, SERIAL_RT,
                     0);
    }
}

// Returns the read that returned the key's longest list. That list gives the order of the key's
// appends. The key must have been read at least once.
static const struct serial_operation *version_order(const struct graph_builder *builder,
                                                    uint32_t key)
{
    return &builder->history->operations[builder->analysis->longest_read[key]];
}

static bool is_unobserved_append(const struct graph_builder *builder,
                                 const struct serial_operation *operation)
{
    return operation->element != SERIAL_NONE &&
           !builder->analysis->is_observed[operation->element] &&
           builder->analysis->took_effect[operation->transaction];
}

// Chooses each key's end node, the graph node that follows the last append that any read returned.
// It is normally an auxiliary node, not a transaction. Suppose that a transaction reads the key's
// longest list and then makes an append that no read shows. Its read precedes the end node and its
// append follows it, which would be a false cycle. That transaction therefore becomes the end node
// itself. If two transactions do this, they form a real cycle: a lost update.
static void choose_end_nodes(struct graph_builder *builder)
{
    const struct serial_history *history = builder->history;
    uint32_t *last_reader = memory_zeroed(history->key_count, sizeof *last_reader);
    for (uint32_t key = 0; key < history->key_count; key++) {
        builder->end_node[key] = key_node(history, key);
        last_reader[key] = SERIAL_NONE;
    }
    for (uint32_t number = 0; number < history->transaction_count; number++) {
        for (uint32_t i = history->transactions[number].first_operation; i != SERIAL_NONE;
             i = history->operations[i].next) {
            const struct serial_operation *operation = &history->operations[i];
            uint32_t key = operation->key;
            if (serial_is_valid_read(history, operation) &&
                operation->length == version_order(builder, key)->length)
                last_reader[key] = number;
            else if (is_unobserved_append(builder, operation) && last_reader[key] == number)
                builder->end_node[key] = number;
        }
    }
    free(last_reader);
}

// Returns the transaction that appended element `length` (counted from 0) of the key's longest
// observed list. If the list ends before that element, returns `end_node[key]`.
static uint32_t next_writer(const struct graph_builder *builder, uint32_t key, uint32_t length)
{
    const struct serial_operation *order = version_order(builder, key);
    return length < order->length ? serial_writer(builder->history, order->list[length])
                                  : builder->end_node[key];
}

static void add_version_order(struct graph_builder *builder, uint32_t key)
{
    if (builder->analysis->longest_read[key] == SERIAL_NONE)
        return;
    const struct serial_operation *order = version_order(builder, key);
    for (uint32_t i = 0; i < order->length; i++)
        add_edge(builder, serial_writer(builder->history, order->list[i]),
                 next_writer(builder, key, i + 1), SERIAL_WW, key);
}

static void add_operation_edges(struct graph_builder *builder,
                                const struct serial_operation *operation)
{
    uint32_t key = operation->key;
    if (is_unobserved_append(builder, operation))
        add_edge(builder, builder->end_node[key], operation->transaction, SERIAL_RW, key);
    if (!serial_is_valid_read(builder->history, operation))
        return;
    if (operation->length > 0)
        add_edge(builder, serial_writer(builder->history, operation->list[operation->length - 1]),
                 operation->transaction, SERIAL_WR, key);
    add_edge(builder, operation->transaction, next_writer(builder, key, operation->length),
             SERIAL_RW, key);
}

// Reports a dependency cycle, omitting the graph nodes that are not transactions.
static void report(const struct serial_analysis *analysis, const struct digraph_edge *edges,
                   uint32_t edge_count)
{
    struct serial_dependency *cycle = memory_zeroed(edge_count, sizeof *cycle);
    uint32_t length = 0;
    for (uint32_t i = 0; i < edge_count; i++)
        if (!edges[i].is_free)
            cycle[length++] = (struct serial_dependency){
                .from = edges[i].from,
                .kind = (enum serial_dependency_kind)(edges[i].label >> 32),
                .key = (uint32_t)edges[i].label};
    for (uint32_t i = 0; i < length; i++)
        cycle[i].to = cycle[(i + 1) % length].from;
    serial_report_cycle(analysis, cycle, length);
    free(cycle);
}

void serial_check_cycles(struct serial_analysis *analysis)
{
    const struct serial_history *history = analysis->history;
    struct graph_builder builder = {.analysis = analysis,
                                    .history = history,
                                    .graph = digraph_new(key_node(history, history->key_count)),
                                    .end_node =
                                        memory_zeroed(history->key_count, sizeof(uint32_t))};
    choose_end_nodes(&builder);
    add_real_time(&builder);
    for (uint32_t key = 0; key < history->key_count; key++)
        add_version_order(&builder, key);
    for (uint32_t i = 0; i < history->operation_count; i++)
        add_operation_edges(&builder, &history->operations[i]);
    struct digraph_edge *edges;
    uint32_t edge_count = digraph_find_cycle(builder.graph, &edges);
    if (edge_count > 0)
        report(analysis, edges, edge_count);
    free(edges);
    free(builder.end_node);
    digraph_free(builder.graph);
}
