// An opinion is the part of a note that aMule can store: a one-line comment of at most 50
// characters and a rating from 0 to 5. It is a JSON object with the members "comment" and "rating".
//
// In aMule, 0 means unrated and 1 means fake or corrupt, which a note expresses with the tag
// OPINION_FAKE. Ratings from 2 (poor) to 5 (excellent) are the same on both sides. A note's ratings
// 0 and 1 become 2.
//
// A note that is too long for aMule loses no text by being synchronized, and a second
// synchronization changes nothing.
//
// A note is the JSON object that the HTTP API returns, with "text", "rating" and "tags". The caller
// owns every json_t that these functions return.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_OPINION_H

#include "base/slice.h"

#include <jansson.h>

#define OPINION_FAKE "fake"
enum { OPINION_COMMENT_CHARACTERS_MAX = 50, OPINION_RATING_FAKE = 1, OPINION_RATING_MAX = 5 };

// Creates an opinion from arbitrary bytes. Control characters become spaces. It does not truncate.
json_t *opinion_new(struct slice comment, uint64_t rating);

// Returns a copy whose comment is safe from variable expansion in aMule (mule_escape.h).
json_t *opinion_escaped(const json_t *opinion);

// Converts a note to an opinion whose comment is truncated and escaped. NULL gives an empty
// opinion.
json_t *opinion_of_note(const json_t *note);

// Whether two opinions are equal. NULL equals the empty opinion.
bool opinion_is_same(const json_t *a, const json_t *b);

// Whether the note marks its file as fake or corrupt.
bool opinion_is_warning(const json_t *note);

// Which side changed a field since the last synchronization. If both did, the note wins.
enum opinion_change { OPINION_SAME, OPINION_OF_MULE, OPINION_OF_NOTE, OPINION_OF_BOTH };

// Compares the field `name` on both sides with its value at the last synchronization (`*_then`,
// NULL if there was none).
enum opinion_change opinion_compare(const char *name, const json_t *mule, const json_t *mule_then,
                                    const json_t *note, const json_t *note_then);

// Returns the request body that applies aMule's comment, rating or both to `note`, or that creates
// a note if `note` is NULL. The comment replaces the note's first line. If aMule had only a
// truncated copy of that line, the comment is inserted above it instead.
json_t *opinion_body(const json_t *note, const json_t *mule, bool comment, bool rating);

// Whether applying `body` would leave the note without text, rating and tags.
bool opinion_empties(const json_t *note, const json_t *body);

#endif
