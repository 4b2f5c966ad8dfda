// The ranges that sorted-set commands select by rank, by score or by member.
#ifndef BRUSIO_CORE_COMMAND_SCORE_RANGE_H
#define BRUSIO_CORE_COMMAND_SCORE_RANGE_H

#include "core/command/collection_call.h"

enum range_kind { RANGE_BY_RANK, RANGE_BY_SCORE, RANGE_BY_MEMBER };

struct range_bound {
    int64_t index;       // the bound for RANGE_BY_RANK
    uint64_t score;      // the bound for RANGE_BY_SCORE
    struct slice member; // the bound for RANGE_BY_MEMBER; points into the call's arguments
    int infinity;        // RANGE_BY_MEMBER: -1 for "-", 1 for "+", and otherwise 0
    bool is_exclusive;
};

struct score_range {
    enum range_kind kind;
    struct range_bound min;
    struct range_bound max;
};

// Parses the bounds in arguments `min` and `max`. Writes Redis' error reply if it returns false.
bool score_range_parse(struct call *call, enum range_kind kind, size_t min, size_t max,
                       struct score_range *out);

// Returns the ranks of the members in the range.
struct rank_range score_range_resolve(const struct score_range *range, struct collection *set);

// Writes a score as a double.
void writer_score(struct writer *out, uint64_t score);
// Writes a member and its score as two elements in RESP2, and as one pair in RESP3.
void writer_scored_member(struct writer *out, struct slice member, uint64_t score);
// Starts an array of `count` members, with or without their scores.
void writer_members(struct writer *out, uint64_t count, bool has_scores);

#endif
