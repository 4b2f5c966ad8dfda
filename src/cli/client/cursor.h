// The pagination cursor of a listing. The server returns one with every page except the last.
#ifndef BRUSIO_CLI_CLIENT_CURSOR_H
#define BRUSIO_CLI_CLIENT_CURSOR_H

#include "base/err.h"

#include <jansson.h>
#include <stdbool.h>

enum { CURSOR_BYTES_MAX = 8192 };

// Advances `cursor` ("" for the first page) past `page`, and sets `more` if another page follows.
// Returns ERR_CORRUPT if the new cursor is too long or equals the previous cursor.
WARN_UNUSED enum err cursor_move(char cursor[CURSOR_BYTES_MAX], const json_t *page, bool *more,
                                 struct errmsg *detail);

#endif
