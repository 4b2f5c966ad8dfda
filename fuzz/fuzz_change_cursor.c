// Any text is refused or is a cursor of /v1/changes, and a cursor has one text.
#include "base/base64.h"
#include "base/check.h"
#include "core/causal/change_cursor.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct buf encoded;
    struct buf again;
    buf_init(&encoded, SIZE_MAX / 2);
    buf_init(&again, SIZE_MAX / 2);
    base64url_append(&encoded, slice_of(bytes, length));
    const struct slice texts[] = {slice_of(bytes, length), buf_slice(&encoded)};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct change_cursor cursor;
        if (change_cursor_parse(texts[i], &cursor) != ERR_OK)
            continue;
        buf_clear(&again);
        change_cursor_format(&cursor, &again);
        CHECK(slice_equal(buf_slice(&again), texts[i]));
        change_cursor_release(&cursor);
    }
    buf_release(&encoded);
    buf_release(&again);
    return 0;
}
