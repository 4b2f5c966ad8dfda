// Any text is refused or is a cursor, and a cursor has one text.
#include "app/annotations/sync_cursor.h"
#include "base/base64.h"
#include "base/check.h"

static void check_text(struct slice text)
{
    struct sync_cursor cursor;
    struct buf again;
    if (sync_cursor_parse(text, &cursor) != ERR_OK)
        return;
    buf_init(&again, SYNC_CURSOR_BYTES_MAX);
    CHECK(sync_cursor_format(&cursor, &again) == ERR_OK && slice_equal(buf_slice(&again), text));
    buf_release(&again);
    sync_cursor_release(&cursor);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct buf text;
    buf_init(&text, SYNC_CURSOR_BYTES_MAX);
    base64_append(&text, slice_of(bytes, length));
    check_text(buf_slice(&text));
    check_text(slice_of(bytes, length));
    buf_release(&text);
    return 0;
}
