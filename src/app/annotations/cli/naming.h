// Resolves the names and short ids that listings print to the full ids that the HTTP API takes.
//
// A user can give a full id, its first NAMING_DIGITS_MIN or more digits, a display name in any
// ASCII case, or an author exactly as listings print one: "1a2b3c4d..." or "Ada (1a2b3c4d...)". The
// last two forms select by id alone, so a display name cannot impersonate another author.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_NAMING_H
#define BRUSIO_APP_ANNOTATIONS_CLI_NAMING_H

#include "cli/client/client.h"

enum { NAMING_DIGITS_MIN = 4, NAMING_SHORT_DIGITS = 8, NAMING_ID_BYTES = 33 };

// Finds the one item of `items` whose name or ID matches the user's `text`, and copies its ID. Each
// item is an object with "id" and optionally "name", and several items may have the same ID. `what`
// is the kind of item, for messages. Returns ERR_NOT_FOUND if no item matches, and ERR_INVALID if
// several do.
WARN_UNUSED enum err naming_match(const json_t *items, const char *text, const char *what,
                                  char id[NAMING_ID_BYTES], struct errmsg *detail);

// Fetches all people into a new array, which the caller must release even after an error.
WARN_UNUSED enum err naming_fetch_people(struct client *client, json_t **people,
                                         struct errmsg *detail);

WARN_UNUSED enum err naming_find_person(struct client *client, const char *text,
                                        char id[NAMING_ID_BYTES], struct errmsg *detail);

// Resolves `text`, a display name or the start of an ID, to an author's full ID. Searches the
// authors of the notes in `channel`, or in all channels if it is NULL. Also searches the muted
// authors and, if the token may list them, the people and banned authors.
WARN_UNUSED enum err naming_find_author(struct client *client, const char *channel,
                                        const char *text, char id[NAMING_ID_BYTES],
                                        struct errmsg *detail);

#endif
