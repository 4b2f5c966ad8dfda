#include "told.h"

#include "base/utc_time.h"
#include "testing.h"

#include <stdlib.h>

enum { TOLD_BYTES_MAX = 1 << 20 };

static void tell_text(struct buf *out, const char *name, const struct buf *text)
{
    if (text->length > 0)
        buf_append_format(out, " %s=<%.*s>", name, (int)text->length, (const char *)text->bytes);
}

static void tell_time(struct buf *out, const char *name, uint64_t time_ms)
{
    if (time_ms == 0)
        return;
    buf_append_format(out, " %s=<", name);
    utc_time_append(out, time_ms);
    buf_append_u8(out, '>');
}

static enum err tell(void *context, const struct found_note *note, struct errmsg *problem)
{
    (void)problem;
    struct buf *out = context;
    struct cursor tags = cursor_of(buf_slice(&note->tags));
    buf_append_format(out, "%zu", note->place);
    tell_text(out, "link", &note->link);
    tell_text(out, "title", &note->title);
    tell_text(out, "quote", &note->quote);
    tell_text(out, "text", &note->text);
    for (const char *before = " tags=<"; cursor_left(&tags) > 0; before = ",") {
        buf_append_slice(out, slice_of_text(before));
        buf_append_slice(out, cursor_counted(&tags));
        if (cursor_left(&tags) == 0)
            buf_append_u8(out, '>');
    }
    tell_text(out, "via", &note->via);
    if (note->is_private)
        buf_append_slice(out, slice_of_text(" private"));
    if (note->has_rating)
        buf_append_format(out, " rating=%u", note->rating);
    tell_time(out, "created", note->created_ms);
    tell_time(out, "modified", note->modified_ms);
    tell_text(out, "name", &note->name);
    tell_text(out, "parent", &note->parent);
    tell_text(out, "time?", &note->bad_time);
    if (note->fault != NULL)
        buf_append_format(out, " fault=<%s>", note->fault);
    for (struct cursor in = cursor_of(buf_slice(&note->warnings)); cursor_left(&in) > 0;) {
        struct slice warning = cursor_counted(&in);
        buf_append_format(out, " warning=<%.*s>", (int)warning.length, (const char *)warning.bytes);
    }
    buf_append_u8(out, '\n');
    return ERR_OK;
}

void expect_told(const struct found_format *format, struct slice file, const char *expected)
{
    struct found_file seen;
    struct found found;
    struct buf told;
    struct errmsg problem;
    setenv("TZ", "UTC", 1);
    buf_init(&told, TOLD_BYTES_MAX);
    if (found_file_open(&seen, file, "input", &problem) != ERR_OK)
        fail_msg("%s", problem.text);
    assert_ptr_equal(found_format_of(&seen), format);
    found_init(&found, tell, &told);
    format->read(&seen, &found);
    assert_int_equal(found.error, ERR_OK);
    if (found.elsewhere.length > 0)
        buf_append_format(&told, "more: %.*s\n", (int)found.elsewhere.length,
                          (const char *)found.elsewhere.bytes);
    found_release(&found);
    buf_append_u8(&told, 0);
    assert_string_equal(told.bytes, expected);
    found_file_close(&seen);
    buf_release(&told);
}

void expect_text_told(const struct found_format *format, const char *file, const char *expected)
{
    expect_told(format, slice_of_text(file), expected);
}
