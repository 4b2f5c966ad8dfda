// The union, intersection and difference of sorted sets. A plain set counts as a sorted set whose
// scores are 1.
#include "base/check.h"
#include "base/hash.h"
#include "base/score.h"
#include "core/command/families.h"
#include "core/command/score_range.h"
#include "core/tree/sorted_set.h"

#include <stdlib.h>

// These limits bound the memory of a command and the time for which it occupies the event loop. A
// step reads or looks up one member of one input.
enum { INPUTS_MAX = 1 << 14, STEPS_MAX = 8 << 20, RESULTS_FIRST = 64 };

enum operation_kind { UNION, INTERSECTION, DIFFERENCE };
enum output { OUTPUT_REPLY, OUTPUT_STORE, OUTPUT_COUNT };
enum aggregate { AGGREGATE_SUM, AGGREGATE_MIN, AGGREGATE_MAX };

struct union_input {
    struct collection *set;
    uint64_t weight;
    // The input's position in the command, used as a tie-breaker so that sorting is stable.
    size_t position;
};

struct combination {
    struct call *call;
    enum operation_kind kind;
    enum output output;
    enum aggregate aggregate;
    bool has_scores;
    int64_t limit; // the LIMIT option of ZINTERCARD; 0 if there is none
    struct collection *sets;
    struct union_input *inputs;
    size_t input_count;
    size_t steps;
    struct scored_member *results;
    size_t result_count;
    size_t result_capacity;
};

// --- arguments

static bool open_inputs(struct combination *combination, size_t first, size_t count)
{
    struct call *call = combination->call;
    combination->sets = memory_new(count * sizeof *combination->sets);
    combination->inputs = memory_new(count * sizeof *combination->inputs);
    for (size_t i = 0; i < count; i++) {
        struct collection *set = &combination->sets[i];
        if (!collection_open(call->txn, call_argument(call, first + i), VALUE_SORTED_SET, set) &&
            !call_open_collection(call, first + i, VALUE_SET, set))
            return false;
        combination->inputs[combination->input_count++] = (struct union_input){set, SCORE_ONE, i};
    }
    return true;
}

static bool parse_weights(struct combination *combination, size_t first)
{
    for (size_t i = 0; i < combination->input_count; i++)
        if (!score_parse(call_argument(combination->call, first + i),
                         &combination->inputs[i].weight))
            return call_error(combination->call, "weight value is not a float");
    return true;
}

static bool parse_aggregate(struct combination *combination, size_t i)
{
    struct call *call = combination->call;
    combination->aggregate = call_is(call, i, "min")   ? AGGREGATE_MIN
                             : call_is(call, i, "max") ? AGGREGATE_MAX
                                                       : AGGREGATE_SUM;
    return combination->aggregate != AGGREGATE_SUM || call_is(call, i, "sum") ||
           call_syntax_error(call);
}

static bool parse_union_options(struct combination *combination, size_t first)
{
    struct call *call = combination->call;
    bool aggregates = combination->kind != DIFFERENCE && combination->output != OUTPUT_COUNT;
    bool is_valid = true;
    for (size_t i = first; is_valid && i < call_count(call); i++) {
        size_t values = call_count(call) - i - 1;
        if (aggregates && values >= combination->input_count && call_is(call, i, "weights")) {
            is_valid = parse_weights(combination, i + 1);
            i += combination->input_count;
        } else if (aggregates && values > 0 && call_is(call, i, "aggregate")) {
            is_valid = parse_aggregate(combination, ++i);
        } else if (combination->output == OUTPUT_REPLY && call_is(call, i, "withscores")) {
            combination->has_scores = true;
        } else if (combination->output == OUTPUT_COUNT && values > 0 && call_is(call, i, "limit")) {
            is_valid = call_integer_in(call, ++i, 0, INT64_MAX, "LIMIT can't be negative",
                                       &combination->limit);
        } else {
            is_valid = call_syntax_error(call);
        }
    }
    return is_valid;
}

static bool parse_union(struct combination *combination)
{
    struct call *call = combination->call;
    size_t first = combination->output == OUTPUT_STORE ? 3 : 2;
    int64_t count;
    if (!call_integer(call, first - 1, &count))
        return false;
    if (count < 1) {
        writer_error(call->out, "ERR at least 1 input key is needed for '%s' command",
                     call->command->name);
        return false;
    }
    if ((uint64_t)count > call_count(call) - first) {
        call_syntax_error(call);
        return false;
    }
    if (count > INPUTS_MAX) {
        txn_fail(call->txn, ERR_TOO_LARGE);
        return false;
    }
    return open_inputs(combination, first, (size_t)count) &&
           parse_union_options(combination, first + (size_t)count);
}

// --- combining

// Counts one member read or lookup, and fails the transaction after STEPS_MAX of them. Returns
// false if the transaction has failed.
static bool take_step(struct combination *combination)
{
    if (++combination->steps > STEPS_MAX)
        txn_fail(combination->call->txn, ERR_TOO_LARGE);
    return txn_work(combination->call->txn);
}

// Returns the member at a cursor, with its weighted score. Like Redis, it turns NaN into 0.
static struct scored_member read_member(const struct union_input *input,
                                        const struct tree_cursor *at)
{
    bool is_plain = input->set->type == VALUE_SET;
    struct scored_member scored = {.member = is_plain ? tree_key(at) : sorted_set_member(at)};
    (void)score_multiply(is_plain ? SCORE_ONE : sorted_set_score(at), input->weight, &scored.score);
    return scored;
}

static bool find_member(const struct union_input *input, struct slice member, uint64_t *score)
{
    struct tree_cursor at;
    *score = SCORE_ONE;
    return input->set->type == VALUE_SET ? tree_find(&input->set->trees[0], member, &at)
                                         : sorted_set_find(input->set, member, score);
}

static void aggregate(enum aggregate how, uint64_t score, uint64_t *total)
{
    if (how == AGGREGATE_SUM)
        (void)score_add(*total, score, total);
    else if (how == AGGREGATE_MIN ? score < *total : score > *total)
        *total = score;
}

static void add_result(struct combination *combination, struct scored_member scored)
{
    if (combination->result_count == combination->result_capacity) {
        combination->result_capacity = 2 * combination->result_capacity + RESULTS_FIRST;
        combination->results =
            memory_resize(combination->results, combination->result_capacity * sizeof scored);
    }
    combination->results[combination->result_count++] = scored;
}

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

static int compare_sizes(const void *left, const void *right)
{
    const struct union_input *a = left;
    const struct union_input *b = right;
    int order = compare_numbers(a->set->trees[0].count, b->set->trees[0].count);
    return order != 0 ? order : compare_numbers(a->position, b->position);
}

// A set of the members' positions in `results`, with linear probing. An entry holds the position
// plus 1, or 0 if it is free.
struct positions {
    uint32_t *entries;
    size_t size;
    uint64_t seed;
};

static void add_to_union(struct combination *combination, const struct positions *positions,
                         struct scored_member scored)
{
    size_t i = hash64(scored.member, positions->seed) % positions->size;
    for (; positions->entries[i] != 0; i = (i + 1) % positions->size) {
        struct scored_member *known = &combination->results[positions->entries[i] - 1];
        if (slice_equal(known->member, scored.member)) {
            aggregate(combination->aggregate, scored.score, &known->score);
            return;
        }
    }
    add_result(combination, scored);
    positions->entries[i] = (uint32_t)combination->result_count;
}

static void unite_sorted_sets(struct combination *combination)
{
    struct txn *txn = combination->call->txn;
    struct tree_cursor at;
    uint64_t total = 0;
    for (size_t i = 0; i < combination->input_count && total <= STEPS_MAX; i++)
        total += tree_count(&combination->inputs[i].set->trees[0]);
    if (total > STEPS_MAX) {
        txn_fail(txn, ERR_TOO_LARGE);
        return;
    }
    struct positions positions = {.size = 2 * total + 1, .seed = rng_u64(txn->setting.rng)};
    positions.entries = memory_zeroed(positions.size, sizeof *positions.entries);
    for (size_t i = 0; i < combination->input_count; i++) {
        const struct union_input *input = &combination->inputs[i];
        for (bool has_more = tree_first(&input->set->trees[0], &at); has_more && total > 0;
             has_more = tree_next(&at), total--)
            add_to_union(combination, &positions, read_member(input, &at));
    }
    free(positions.entries);
}

// Returns whether a member of the first input is in the intersection or the difference, and
// aggregates its score.
static bool passes(struct combination *combination, struct scored_member *scored)
{
    for (size_t i = 1; i < combination->input_count && take_step(combination); i++) {
        uint64_t score;
        bool is_found = find_member(&combination->inputs[i], scored->member, &score);
        if (is_found != (combination->kind == INTERSECTION))
            return false;
        if (!is_found)
            continue;
        // Multiplying a score by its weight can give NaN (infinity * 0). As in Redis' ZINTER, that
        // makes a SUM 0, and is ignored by MIN and MAX.
        if (score_multiply(score, combination->inputs[i].weight, &score))
            aggregate(combination->aggregate, score, &scored->score);
        else if (combination->aggregate == AGGREGATE_SUM)
            scored->score = SCORE_ZERO;
    }
    return true;
}

static void filter_first(struct combination *combination)
{
    const struct union_input *first = &combination->inputs[0];
    struct tree_cursor at;
    bool has_more = tree_first(&first->set->trees[0], &at);
    for (; has_more && take_step(combination); has_more = tree_next(&at)) {
        struct scored_member scored = read_member(first, &at);
        if (!passes(combination, &scored))
            continue;
        add_result(combination, scored);
        if (combination->result_count == (uint64_t)combination->limit)
            return;
    }
}

// --- results

static void reply_results(const struct combination *combination)
{
    struct writer *out = combination->call->out;
    writer_members(out, combination->result_count, combination->has_scores);
    for (size_t i = 0; i < combination->result_count; i++) {
        const struct scored_member *result = &combination->results[i];
        if (combination->has_scores)
            writer_scored_member(out, result->member, result->score);
        else
            writer_bytes(out, result->member);
    }
}

static void store_results(const struct combination *combination)
{
    static const enum event events[] = {[UNION] = EVENT_ZUNIONSTORE,
                                        [INTERSECTION] = EVENT_ZINTERSTORE,
                                        [DIFFERENCE] = EVENT_ZDIFFSTORE};
    struct call *call = combination->call;
    struct collection set;
    collection_open_new(call->txn, call_argument(call, 1), VALUE_SORTED_SET, &set);
    sorted_set_fill(&set, combination->results, combination->result_count);
    call_finish_store(call, &set, events[combination->kind]);
}

static void compute(struct combination *combination)
{
    // Process the inputs from the smallest to the largest, as Redis does. The order affects how
    // floating-point sums are rounded.
    if (combination->kind != DIFFERENCE)
        qsort(combination->inputs, combination->input_count, sizeof *combination->inputs,
              compare_sizes);
    (combination->kind == UNION ? unite_sorted_sets : filter_first)(combination);
    if (combination->output == OUTPUT_COUNT) {
        writer_integer(combination->call->out, (int64_t)combination->result_count);
        return;
    }
    sorted_set_sort(combination->call->txn, combination->results, combination->result_count);
    (combination->output == OUTPUT_STORE ? store_results : reply_results)(combination);
}

static void combine(struct call *call, enum operation_kind kind, enum output output)
{
    struct combination combination = {.call = call, .kind = kind, .output = output};
    if (parse_union(&combination))
        compute(&combination);
    for (size_t i = 0; i < combination.input_count; i++)
        collection_close(&combination.sets[i]);
    free(combination.sets);
    free(combination.inputs);
    free(combination.results);
}

static void zunion(struct call *call)
{
    combine(call, UNION, OUTPUT_REPLY);
}

static void zunionstore(struct call *call)
{
    combine(call, UNION, OUTPUT_STORE);
}

static void zinter(struct call *call)
{
    combine(call, INTERSECTION, OUTPUT_REPLY);
}

static void zinterstore(struct call *call)
{
    combine(call, INTERSECTION, OUTPUT_STORE);
}

static void zintercard(struct call *call)
{
    combine(call, INTERSECTION, OUTPUT_COUNT);
}

static void zdiff(struct call *call)
{
    combine(call, DIFFERENCE, OUTPUT_REPLY);
}

static void zdiffstore(struct call *call)
{
    combine(call, DIFFERENCE, OUTPUT_STORE);
}

#define INPUTS "numkeys key [key ...]"
#define WEIGHTED_INPUTS INPUTS " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX]"

// clang-format off
const struct command sorted_union_commands[] = {
    {"zunion", zunion, -3, READS, .more_keys = keys_counted_at_1,
     .syntax = WEIGHTED_INPUTS " [WITHSCORES]",
     .summary = "Return the union of sorted sets"},
    {"zunionstore", zunionstore, -4, WRITES | GROWS, {1, 1, 1}, .more_keys = keys_counted_at_2,
     .syntax = "destination " WEIGHTED_INPUTS,
     .summary = "Store the union of sorted sets in a key"},
    {"zinter", zinter, -3, READS, .more_keys = keys_counted_at_1,
     .syntax = WEIGHTED_INPUTS " [WITHSCORES]",
     .summary = "Return the intersection of sorted sets"},
    {"zinterstore", zinterstore, -4, WRITES | GROWS, {1, 1, 1}, .more_keys = keys_counted_at_2,
     .syntax = "destination " WEIGHTED_INPUTS,
     .summary = "Store the intersection of sorted sets in a key"},
    {"zintercard", zintercard, -3, READS, .more_keys = keys_counted_at_1,
     .syntax = INPUTS " [LIMIT limit]",
     .summary = "Count the members in the intersection of sorted sets"},
    {"zdiff", zdiff, -3, READS, .more_keys = keys_counted_at_1, .syntax = INPUTS " [WITHSCORES]",
     .summary = "Return the members of the first sorted set that are in none of the others"},
    {"zdiffstore", zdiffstore, -4, WRITES | GROWS, {1, 1, 1}, .more_keys = keys_counted_at_2,
     .syntax = "destination " INPUTS,
     .summary = "Store the difference of sorted sets in a key"},
    {0},
};
// clang-format on
