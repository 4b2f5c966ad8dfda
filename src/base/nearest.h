// Finds the best "did you mean" suggestion for a mistyped word.
//
// The result is the candidate with the smallest edit distance from the word. An edit inserts,
// deletes or replaces a letter, or swaps two adjacent letters. There is no result if the distance
// exceeds a third of the word's length.
#ifndef BRUSIO_BASE_NEAREST_H
#define BRUSIO_BASE_NEAREST_H

#include "base/slice.h"

enum { NEAREST_BYTES_MAX = 64 }; // longer words and candidates never match

struct nearest {
    struct slice word; // the mistyped word; borrowed
    const char *name;  // the best candidate so far, or NULL; borrowed
    size_t slips;      // edit distance of `name`, or the initial limit; a candidate must be closer
};

static inline struct nearest nearest_to(struct slice word)
{
    return (struct nearest){.word = word, .slips = word.length / 3 + 1};
}

// Makes `name` the suggestion if it is close enough to the mistyped word, and closer than all
// earlier candidates.
void nearest_offer(struct nearest *nearest, const char *name);

#endif
