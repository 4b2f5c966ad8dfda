// The members and scores of a sorted set. Scores are the integers of base/score.h.
//
// The first tree orders the members. Its keys are the 8 big-endian bytes of the score followed by
// the member, and its ranks are those of the sorted set. The second tree is an index from member to
// score. It is built when the first tree outgrows its root, which is searched linearly until then.
#ifndef BRUSIO_CORE_TREE_SORTED_SET_H
#define BRUSIO_CORE_TREE_SORTED_SET_H

#include "core/tree/collection.h"

// Returns the tree that orders the members.
static inline struct tree *sorted_set_tree(struct collection *set)
{
    return &set->trees[0];
}

// Return the member and the score at a cursor. The cursor may be in the score-ordered tree or in
// the member index.
struct slice sorted_set_member(const struct tree_cursor *cursor);
uint64_t sorted_set_score(const struct tree_cursor *cursor);

// Moves the cursor to a member, and returns whether it exists.
bool sorted_set_locate(struct collection *set, struct slice member, struct tree_cursor *out);
// Returns whether the member exists, and sets `score` to its score.
bool sorted_set_find(struct collection *set, struct slice member, uint64_t *score);

// Returns the number of members that sort before this score and member.
uint64_t sorted_set_count_below(struct collection *set, uint64_t score, struct slice member);

// Adds a member that does not exist yet. Here and in the functions below, `member` must not point
// into the set's own memory.
void sorted_set_add(struct collection *set, struct slice member, uint64_t score);

struct scored_member {
    struct slice member;
    uint64_t score;
};

// Sorts members in the order of a sorted set.
void sorted_set_sort(struct txn *txn, struct scored_member *members, size_t count);
// Fills an empty set with distinct members, which are in the order of a sorted set.
void sorted_set_fill(struct collection *set, const struct scored_member *members, size_t count);
// Adds members in any order, and reorders the array. Returns false if a member occurs twice or
// already exists. The set is then inconsistent, so the caller must fail the transaction.
WARN_UNUSED bool sorted_set_add_all(struct collection *set, struct scored_member *members,
                                    size_t count);

// Adds a member or changes its score. `place` is the result of sorted_set_locate for the member.
void sorted_set_put(struct collection *set, struct tree_cursor *place, struct slice member,
                    uint64_t score);
// Returns whether the member existed.
bool sorted_set_remove(struct collection *set, struct slice member);
// Removes up to `count` members from the rank `first` on. The cost is proportional to `count` or
// to the number of remaining members, whichever is less.
void sorted_set_remove_range(struct collection *set, uint64_t first, uint64_t count);

// One step of ZSCAN. See tree_scan.
uint64_t sorted_set_scan(struct collection *set, uint64_t position, uint64_t count,
                         tree_visit *visit, void *context);

#endif
