// Helpers that the commands for people, invitations and moderation share.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_SHARING_H
#define BRUSIO_APP_ANNOTATIONS_CLI_SHARING_H

#include "cli/session/session.h"

// Returns the names in the comma-separated option --channel as a new array. It is empty without
// that option.
json_t *sharing_channels(const struct session *session);
// Splits a comma-separated list, which may be NULL, into a new array.
json_t *sharing_names(const char *list);

// Returns the role that --read-only or --moderator selects, and "write" without either. Returns
// NULL if both are given.
const char *sharing_role(const struct session *session);
#define SHARING_ROLE_CONFLICT "--read-only and --moderator cannot be combined"

// Returns a new JSON string. Bytes that are not UTF-8 become question marks.
json_t *sharing_string(const char *text);

// Sends a request to the path that `format` describes. Takes ownership of `body`, which may be
// NULL. Each argument of `format` must be safe in a URL. `answer` may be NULL.
WARN_UNUSED enum err sharing_ask(struct session *session, enum method method, json_t *body,
                                 json_t **answer, struct errmsg *detail, const char *format, ...)
    __attribute__((format(printf, 6, 7)));

typedef void sharing_print(const struct session *session, const json_t *answer);

// Ends a command: reports `error`, or prints `answer` as JSON or through `print`. Takes ownership
// of `answer`.
enum exit_code sharing_finish(const struct session *session, enum err error,
                              const struct errmsg *detail, json_t *answer, sharing_print *print);

// Adds a table cell that shows the timestamp in the member `name` of `object`, to the minute.
void sharing_add_time(struct grid *grid, const json_t *object, const char *name);
// Adds a cell with a text, or with a dash if the text is empty.
void sharing_add_text(struct grid *grid, struct slice text);

#endif
