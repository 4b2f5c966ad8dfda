// Redis glob patterns, as in KEYS and SCAN: *, ?, [a-z], [^a-z] and backslash escapes.
//
// Every pattern is valid. Matching takes O(pattern length * text length) time at worst.
#ifndef BRUSIO_BASE_GLOB_H
#define BRUSIO_BASE_GLOB_H

#include "base/slice.h"

bool glob_matches(struct slice pattern, struct slice text);

// Returns the pattern's literal prefix, with which every match starts.
struct slice glob_prefix(struct slice pattern);

#endif
