// What somebody says of a file, as far as aMule can hold it: a comment of one line with at most 50
// characters, and a rating from 0 to 5. As JSON: {"comment": "", "rating": 0}, beside what else the
// object has.
//
// A rating is 0: none; 1: the file is fake or corrupt, which a note says by the tag OPINION_FAKE; 2
// (poor) to 5 (excellent), which are those of a note, whose 0 and 1 are poor too.
//
// Promise: a note that says more than fits loses nothing by what aMule has of it, and what was
// brought in step is in step when it is compared again.
//
// A note of a server is JSON as its lists have it ("text", "rating", "tags").
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H

#include "base/slice.h"

#include <jansson.h>

#define OPINION_FAKE "fake"
enum { OPINION_COMMENT_CHARACTERS_MAX = 50, OPINION_RATING_FAKE = 1, OPINION_RATING_MAX = 5 };

// Gives one of any bytes: on one line, without control characters. It is not cut.
json_t *opinion_new(struct slice comment, uint64_t rating);

// Returns a copy whose comment is safe from variable expansion in aMule (mule_escape.h).
json_t *opinion_escaped(const json_t *opinion);

// Gives what aMule can hold of a note; of none (NULL) nothing. A comment is cut between what a
// reader takes for two characters.
json_t *opinion_of_note(const json_t *note);

// Whether both say the same; NULL says nothing.
bool opinion_is_same(const json_t *a, const json_t *b);

// Whether a note warns of its file.
bool opinion_is_warning(const json_t *note);

// Who changed a member since both sides were last compared. With both, the note's is taken.
enum opinion_change { OPINION_SAME, OPINION_OF_MULE, OPINION_OF_NOTE, OPINION_OF_BOTH };

// The member `name` of what is said now, and of what was then (NULL: nothing), on either side.
enum opinion_change opinion_compare(const char *name, const json_t *mule, const json_t *mule_then,
                                    const json_t *note, const json_t *note_then);

// Gives the body that changes a note (NULL: makes one) to what aMule says. A comment replaces the
// note's first line; if only a part of that was in aMule, it stands before it instead.
json_t *opinion_body(const json_t *note, const json_t *mule, bool comment, bool rating);

// Whether a note that is changed so says nothing any more.
bool opinion_empties(const json_t *note, const json_t *body);

#endif
