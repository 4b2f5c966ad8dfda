// The sorted-set commands that read, count, store or remove a range.
#include "core/command/families.h"
#include "core/command/score_range.h"
#include "core/tree/sorted_set.h"

// --- ZRANGE and its variants

struct query {
    size_t key; // the position of the source key among the arguments
    enum range_kind kind;
    bool is_reversed;
    bool is_general; // the command accepts the options BYSCORE, BYLEX and REV
    bool stores;
    bool has_scores;
    int64_t offset;
    int64_t limit; // the count of the LIMIT option; negative if there is no limit
    struct score_range range;
};

static bool parse_range_options(struct call *call, struct query *query)
{
    for (size_t i = query->key + 3; i < call_count(call); i++) {
        bool may_choose_kind = query->is_general && query->kind == RANGE_BY_RANK;
        if (!query->stores && call_is(call, i, "withscores")) {
            query->has_scores = true;
        } else if (call_is(call, i, "limit") && i + 2 < call_count(call)) {
            if (!call_integer(call, i + 1, &query->offset) ||
                !call_integer(call, i + 2, &query->limit))
                return false;
            i += 2;
        } else if (query->is_general && !query->is_reversed && call_is(call, i, "rev")) {
            query->is_reversed = true;
        } else if (may_choose_kind && call_is(call, i, "bylex")) {
            query->kind = RANGE_BY_MEMBER;
        } else if (may_choose_kind && call_is(call, i, "byscore")) {
            query->kind = RANGE_BY_SCORE;
        } else {
            return call_syntax_error(call);
        }
    }
    return true;
}

static bool parse_range_query(struct call *call, struct query *query)
{
    query->key = query->stores ? 2 : 1;
    query->limit = -1;
    if (!parse_range_options(call, query))
        return false;
    if (query->limit != -1 && query->kind == RANGE_BY_RANK)
        return call_error(call, "syntax error, LIMIT is only supported in combination with either "
                                "BYSCORE or BYLEX");
    if (query->has_scores && query->kind == RANGE_BY_MEMBER)
        return call_error(call, "syntax error, WITHSCORES not supported in combination with BYLEX");
    bool is_max_first = query->is_reversed && query->kind != RANGE_BY_RANK;
    return score_range_parse(call, query->kind, query->key + (is_max_first ? 2 : 1),
                             query->key + (is_max_first ? 1 : 2), &query->range);
}

// Returns the selected ranks, counted from the lowest score.
static struct rank_range select_ranks(const struct query *query, struct collection *set)
{
    struct rank_range ranks = score_range_resolve(&query->range, set);
    if (query->kind == RANGE_BY_RANK) {
        if (query->is_reversed)
            ranks.first = sorted_set_tree(set)->count - ranks.first - ranks.count;
        return ranks;
    }
    if (query->offset < 0 || (uint64_t)query->offset >= ranks.count)
        return (struct rank_range){.count = 0};
    uint64_t left = ranks.count - (uint64_t)query->offset;
    ranks.count =
        query->limit >= 0 && (uint64_t)query->limit < left ? (uint64_t)query->limit : left;
    ranks.first += query->is_reversed ? left - ranks.count : (uint64_t)query->offset;
    return ranks;
}

static void reply_range(struct call *call, const struct query *query, struct tree *tree,
                        struct rank_range ranks)
{
    struct tree_cursor at;
    uint64_t start = query->is_reversed ? ranks.first + ranks.count - 1 : ranks.first;
    bool has_more = ranks.count > 0 && tree_at(tree, start, &at);
    writer_members(call->out, ranks.count, query->has_scores);
    while (has_more && !call->out->bytes.overflown) {
        if (query->has_scores)
            writer_scored_member(call->out, sorted_set_member(&at), sorted_set_score(&at));
        else
            writer_bytes(call->out, sorted_set_member(&at));
        has_more = --ranks.count > 0 && (query->is_reversed ? tree_previous : tree_next)(&at);
    }
}

static void store_range(struct call *call, struct tree *tree, struct rank_range ranks)
{
    struct collection result;
    struct tree_cursor at;
    struct buf members;
    buf_init(&members, SIZE_MAX);
    bool has_more = ranks.count > 0 && tree_at(tree, ranks.first, &at);
    for (; has_more; has_more = --ranks.count > 0 && tree_next(&at)) {
        struct scored_member member = {sorted_set_member(&at), sorted_set_score(&at)};
        buf_append_slice(&members, slice_of(&member, sizeof member));
    }
    collection_open_new(call->txn, call_argument(call, 1), VALUE_SORTED_SET, &result);
    sorted_set_fill(&result, (const void *)members.bytes,
                    members.length / sizeof(struct scored_member));
    buf_release(&members);
    call_finish_store(call, &result, EVENT_ZRANGESTORE);
}

static void run_query(struct call *call, struct query query)
{
    struct collection set;
    if (!parse_range_query(call, &query) ||
        !call_open_collection(call, query.key, VALUE_SORTED_SET, &set))
        return;
    struct rank_range ranks = select_ranks(&query, &set);
    if (query.stores)
        store_range(call, sorted_set_tree(&set), ranks);
    else
        reply_range(call, &query, sorted_set_tree(&set), ranks);
    collection_close(&set);
}

static void zrange(struct call *call)
{
    run_query(call, (struct query){.is_general = true});
}

static void zrangestore(struct call *call)
{
    run_query(call, (struct query){.is_general = true, .stores = true});
}

static void zrevrange(struct call *call)
{
    run_query(call, (struct query){.is_reversed = true});
}

static void zrangebyscore(struct call *call)
{
    run_query(call, (struct query){.kind = RANGE_BY_SCORE});
}

static void zrevrangebyscore(struct call *call)
{
    run_query(call, (struct query){.kind = RANGE_BY_SCORE, .is_reversed = true});
}

static void zrangebylex(struct call *call)
{
    run_query(call, (struct query){.kind = RANGE_BY_MEMBER});
}

static void zrevrangebylex(struct call *call)
{
    run_query(call, (struct query){.kind = RANGE_BY_MEMBER, .is_reversed = true});
}

// --- counting and removing

// Opens the key in argument 1 and resolves the range in arguments 2 and 3.
static bool open_range(struct call *call, enum range_kind kind, struct collection *set,
                       struct rank_range *ranks)
{
    struct score_range range;
    if (!score_range_parse(call, kind, 2, 3, &range) ||
        !call_open_collection(call, 1, VALUE_SORTED_SET, set))
        return false;
    *ranks = score_range_resolve(&range, set);
    return true;
}

static void count_range(struct call *call, enum range_kind kind)
{
    struct collection set;
    struct rank_range ranks;
    if (!open_range(call, kind, &set, &ranks))
        return;
    writer_integer(call->out, (int64_t)ranks.count);
    collection_close(&set);
}

static void zcount(struct call *call)
{
    count_range(call, RANGE_BY_SCORE);
}

static void zlexcount(struct call *call)
{
    count_range(call, RANGE_BY_MEMBER);
}

static void remove_range(struct call *call, enum range_kind kind, enum event event)
{
    struct collection set;
    struct rank_range ranks;
    if (!open_range(call, kind, &set, &ranks))
        return;
    if (ranks.count > 0 && ranks.count == tree_count(sorted_set_tree(&set))) {
        // The range covers the whole set. Replacing the set with an empty one takes constant time,
        // unlike removing each member.
        collection_close(&set);
        collection_open_new(call->txn, call_argument(call, 1), VALUE_SORTED_SET, &set);
    } else {
        sorted_set_remove_range(&set, ranks.first, ranks.count);
    }
    close_and_notify(&set, ranks.count > 0, event);
    writer_integer(call->out, (int64_t)ranks.count);
}

static void zremrangebyrank(struct call *call)
{
    remove_range(call, RANGE_BY_RANK, EVENT_ZREMRANGEBYRANK);
}

static void zremrangebyscore(struct call *call)
{
    remove_range(call, RANGE_BY_SCORE, EVENT_ZREMRANGEBYSCORE);
}

static void zremrangebylex(struct call *call)
{
    remove_range(call, RANGE_BY_MEMBER, EVENT_ZREMRANGEBYLEX);
}

// clang-format off
const struct command sorted_range_commands[] = {
    {"zrange", zrange, -4, READS, {1, 1, 1},
     .syntax = "key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
     .summary = "Return a range of a sorted set"},
    {"zrangestore", zrangestore, -5, WRITES | GROWS, {1, 2, 1},
     .syntax = "destination source start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count]",
     .summary = "Store a range of a sorted set in a key"},
    {"zrevrange", zrevrange, -4, READS, {1, 1, 1}, .syntax = "key start stop [WITHSCORES]",
     .summary = "Return a range of positions, counted from the highest score"},
    {"zrangebyscore", zrangebyscore, -4, READS, {1, 1, 1},
     .syntax = "key min max [WITHSCORES] [LIMIT offset count]",
     .summary = "Return the members in a range of scores"},
    {"zrevrangebyscore", zrevrangebyscore, -4, READS, {1, 1, 1},
     .syntax = "key max min [WITHSCORES] [LIMIT offset count]",
     .summary = "Return the members in a range of scores, in descending order"},
    {"zrangebylex", zrangebylex, -4, READS, {1, 1, 1}, .syntax = "key min max [LIMIT offset count]",
     .summary = "Return the members in a lexicographic range"},
    {"zrevrangebylex", zrevrangebylex, -4, READS, {1, 1, 1},
     .syntax = "key max min [LIMIT offset count]",
     .summary = "Return the members in a lexicographic range, in descending order"},
    {"zcount", zcount, 4, READS, {1, 1, 1}, .syntax = "key min max",
     .summary = "Count the members in a range of scores"},
    {"zlexcount", zlexcount, 4, READS, {1, 1, 1}, .syntax = "key min max",
     .summary = "Count the members in a lexicographic range"},
    {"zremrangebyrank", zremrangebyrank, 4, WRITES, {1, 1, 1}, .syntax = "key start stop",
     .summary = "Remove the members in a range of positions"},
    {"zremrangebyscore", zremrangebyscore, 4, WRITES, {1, 1, 1}, .syntax = "key min max",
     .summary = "Remove the members in a range of scores"},
    {"zremrangebylex", zremrangebylex, 4, WRITES, {1, 1, 1}, .syntax = "key min max",
     .summary = "Remove the members in a lexicographic range"},
    {0},
};
// clang-format on
