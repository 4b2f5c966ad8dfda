#include "cli/client/cursor.h"

#include <string.h>

enum err cursor_move(char cursor[CURSOR_BYTES_MAX], const json_t *page, bool *more,
                     struct errmsg *detail)
{
    const char *next = json_string_value(json_object_get(page, "cursor"));
    *more = next != NULL && next[0] != '\0';
    if (!*more)
        return ERR_OK;
    if (strlen(next) >= CURSOR_BYTES_MAX || strcmp(next, cursor) == 0)
        return errmsg_set(detail, ERR_CORRUPT,
                          "the server returned an invalid or repeated pagination cursor");
    memcpy(cursor, next, strlen(next) + 1);
    return ERR_OK;
}
