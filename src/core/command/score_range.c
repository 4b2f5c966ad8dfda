#include "core/command/score_range.h"

#include "base/score.h"
#include "core/tree/sorted_set.h"

static struct slice without_first(struct slice text)
{
    return slice_of(text.bytes + 1, text.length - 1);
}

static bool parse_score_bound(struct slice text, struct range_bound *out)
{
    out->is_exclusive = text.length > 0 && text.bytes[0] == '(';
    return score_parse_bound(out->is_exclusive ? without_first(text) : text, &out->score);
}

static bool parse_member_bound(struct slice text, struct range_bound *out)
{
    uint8_t first = text.length > 0 ? text.bytes[0] : 0;
    if (first == '-' || first == '+') {
        out->infinity = first == '-' ? -1 : 1;
        return text.length == 1 || text.bytes[1] == 0;
    }
    if (first != '(' && first != '[')
        return false;
    out->is_exclusive = first == '(';
    out->member = without_first(text);
    return true;
}

bool score_range_parse(struct call *call, enum range_kind kind, size_t min, size_t max,
                       struct score_range *out)
{
    *out = (struct score_range){.kind = kind};
    if (kind == RANGE_BY_RANK)
        return call_integer(call, min, &out->min.index) && call_integer(call, max, &out->max.index);
    if (kind == RANGE_BY_SCORE)
        return (parse_score_bound(call_argument(call, min), &out->min) &&
                parse_score_bound(call_argument(call, max), &out->max)) ||
               call_error(call, "min or max is not a float");
    return (parse_member_bound(call_argument(call, min), &out->min) &&
            parse_member_bound(call_argument(call, max), &out->max)) ||
           call_error(call, "min or max not valid string range item");
}

// Counts the members that sort before `member`, including `member` itself if `or_equal` is true.
// Redis defines lexicographic ranges only for sets in which all scores are equal. If the scores
// differ, this function does a binary search by rank, which matches Redis as long as the members
// are still in lexicographic order.
static uint64_t count_members_below(struct collection *set, struct slice member, bool or_equal)
{
    struct tree *tree = sorted_set_tree(set);
    struct tree_cursor cursor;
    if (!tree_first(tree, &cursor))
        return 0;
    uint64_t score = sorted_set_score(&cursor);
    uint64_t low = 0;
    uint64_t high = tree_count(tree);
    if (tree_last(tree, &cursor) && sorted_set_score(&cursor) == score) {
        low = sorted_set_count_below(set, score, member);
        high = low + 1;
    }
    while (low < high && tree_at(tree, low + (high - low) / 2, &cursor)) {
        uint64_t middle = low + (high - low) / 2;
        int order = slice_compare(sorted_set_member(&cursor), member);
        if (order < 0 || (order == 0 && or_equal))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint64_t count_below(struct collection *set, enum range_kind kind,
                            const struct range_bound *bound, bool or_equal)
{
    if (kind == RANGE_BY_SCORE)
        return sorted_set_count_below(set, bound->score + or_equal, slice_of(NULL, 0));
    if (bound->infinity != 0)
        return bound->infinity < 0 ? 0 : tree_count(sorted_set_tree(set));
    return count_members_below(set, bound->member, or_equal);
}

struct rank_range score_range_resolve(const struct score_range *range, struct collection *set)
{
    if (range->kind == RANGE_BY_RANK)
        return rank_range_of(range->min.index, range->max.index, tree_count(sorted_set_tree(set)));
    uint64_t first = count_below(set, range->kind, &range->min, range->min.is_exclusive);
    uint64_t end = count_below(set, range->kind, &range->max, !range->max.is_exclusive);
    return (struct rank_range){.first = first, .count = end > first ? end - first : 0};
}

void writer_score(struct writer *out, uint64_t score)
{
    char text[SCORE_TEXT_BYTES_MAX];
    writer_double(out, slice_of(text, score_format(score, text)));
}

void writer_scored_member(struct writer *out, struct slice member, uint64_t score)
{
    if (out->version == RESP3)
        writer_array(out, 2);
    writer_bytes(out, member);
    writer_score(out, score);
}

void writer_members(struct writer *out, uint64_t count, bool has_scores)
{
    writer_array(out, has_scores && out->version == RESP2 ? 2 * count : count);
}
