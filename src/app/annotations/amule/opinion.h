// An opinion is the part of a note (an annotation) that aMule can store: a one-line comment of at
// most 50 characters and a rating from 0 to 5. It is a JSON object with the members "comment" and
// "rating".
//
// In aMule, 0 means unrated and 1 means fake or corrupt, which a note expresses with the tag
// OPINION_FAKE. Ratings from 2 (poor) to 5 (excellent) mean the same in aMule and in a note. A note
// that is rated 0 or 1 is rated 2 in aMule.
//
// aMule gets a truncated copy of a long note, but synchronization never truncates the note itself.
// A note's title is neither sent nor changed: "first line" below means the first line after it.
// Repeating a synchronization changes nothing.
//
// A note is the JSON object that the HTTP API returns, with "text", "rating" and "tags". The caller
// owns every json_t that these functions return.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H

#include "base/slice.h"

#include <jansson.h>

#define OPINION_FAKE "fake"
enum { OPINION_COMMENT_CHARACTERS_MAX = 50, OPINION_RATING_FAKE = 1, OPINION_RATING_MAX = 5 };

// Returns a new {"comment", "rating"} object. `comment` may hold any bytes. Its control characters
// become spaces, and it is not truncated.
json_t *opinion_new(struct slice comment, uint64_t rating);

// Returns a copy of `opinion` whose comment is safe from variable expansion in aMule
// (mule_escape.h).
json_t *opinion_escaped(const json_t *opinion);

// Returns the aMule comment and rating for a note. The comment is the note's first line, truncated
// and escaped. If `note` is NULL, the comment is empty and the rating is 0.
json_t *opinion_of_note(const json_t *note);

// Returns true if `a` and `b` have the same comment and rating. NULL stands for an empty comment
// and the rating 0.
bool opinion_is_same(const json_t *a, const json_t *b);

// Whether the note marks its file as fake or corrupt.
bool opinion_is_warning(const json_t *note);

// Where a file's comment or rating has changed since the last synchronization: nowhere, in aMule,
// in the note, or in both. If both changed, the note's value overwrites aMule's.
enum opinion_change { OPINION_SAME, OPINION_OF_MULE, OPINION_OF_NOTE, OPINION_OF_BOTH };

// Determines whether aMule, the note or both have changed the field `name` ("comment" or "rating").
// `mule_then` and `note_then` are their values at the last synchronization, or NULL if none were
// saved.
enum opinion_change opinion_compare(const char *name, const json_t *mule, const json_t *mule_then,
                                    const json_t *note, const json_t *note_then);

// Returns the body of a Brusio API request that applies aMule's comment, rating or both to `note`,
// or that creates a note if `note` is NULL. The comment replaces the note's first line. If aMule
// had only a truncated copy of that line, the comment is inserted above it instead.
json_t *opinion_body(const json_t *note, const json_t *mule, bool comment, bool rating);

// Whether applying the update request `body` would leave the note without text, rating and tags.
bool opinion_empties(const json_t *note, const json_t *body);

#endif
