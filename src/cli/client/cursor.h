// Where the next page of a listing begins: the server tells it with each page but the last.
#ifndef BRUSIO_CLI_CLIENT_CURSOR_H
#define BRUSIO_CLI_CLIENT_CURSOR_H

#include "base/err.h"

#include <jansson.h>
#include <stdbool.h>

enum { CURSOR_BYTES_MAX = 8192 };

// `cursor` is that of `page`, "" for the first one. Whether there is a next page is told by `more`;
// then `cursor` is the next one's. ERR_CORRUPT when that cannot be.
WARN_UNUSED enum err cursor_move(char cursor[CURSOR_BYTES_MAX], const json_t *page, bool *more,
                                 struct errmsg *detail);

#endif
