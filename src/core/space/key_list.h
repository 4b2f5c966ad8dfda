// A short list of keys in a buffer, each with its length (buf_append_counted).
#ifndef BRUSIO_CORE_SPACE_KEY_LIST_H
#define BRUSIO_CORE_SPACE_KEY_LIST_H

#include "base/buf.h"

static inline bool key_list_has(struct slice list, struct slice key)
{
    for (struct cursor in = cursor_of(list); cursor_left(&in) > 0;)
        if (slice_equal(cursor_counted(&in), key))
            return true;
    return false;
}

#endif
