#include "described.h"

#include "base/utc_time.h"
#include "testing.h"

#include <stdlib.h>

enum { DESCRIPTION_BYTES_MAX = 1 << 20 };

static void describe_text(struct buf *out, const char *name, const struct buf *text)
{
    if (text->length > 0)
        buf_append_format(out, " %s=<%.*s>", name, (int)text->length, (const char *)text->bytes);
}

static void describe_time(struct buf *out, const char *name, uint64_t time_ms)
{
    if (time_ms == 0)
        return;
    buf_append_format(out, " %s=<", name);
    utc_time_append(out, time_ms);
    buf_append_u8(out, '>');
}

static enum err describe(void *context, const struct source_note *note, struct errmsg *problem)
{
    (void)problem;
    struct buf *out = context;
    struct cursor tags = cursor_of(buf_slice(&note->tags));
    buf_append_format(out, "%zu", note->place);
    describe_text(out, "link", &note->link);
    describe_text(out, "title", &note->title);
    describe_text(out, "quote", &note->quote);
    describe_text(out, "text", &note->text);
    for (const char *before = " tags=<"; cursor_left(&tags) > 0; before = ",") {
        buf_append_slice(out, slice_of_text(before));
        buf_append_slice(out, cursor_counted(&tags));
        if (cursor_left(&tags) == 0)
            buf_append_u8(out, '>');
    }
    describe_text(out, "via", &note->via);
    if (note->is_private)
        buf_append_slice(out, slice_of_text(" private"));
    if (note->has_rating)
        buf_append_format(out, " rating=%u", note->rating);
    describe_time(out, "created", note->created_ms);
    describe_time(out, "modified", note->modified_ms);
    describe_text(out, "name", &note->name);
    describe_text(out, "parent", &note->parent);
    describe_text(out, "time?", &note->bad_time);
    if (note->fault != NULL)
        buf_append_format(out, " fault=<%s>", note->fault);
    for (struct cursor in = cursor_of(buf_slice(&note->warnings)); cursor_left(&in) > 0;) {
        (void)cursor_u8(&in); // the kind of loss
        struct slice warning = cursor_counted(&in);
        buf_append_format(out, " warning=<%.*s>", (int)warning.length, (const char *)warning.bytes);
    }
    buf_append_u8(out, '\n');
    return ERR_OK;
}

void expect_notes_in_bytes(const struct note_format *format, struct slice file,
                           const char *expected)
{
    struct source_file seen;
    struct importer importer;
    struct buf description;
    struct errmsg problem;
    setenv("TZ", "UTC", 1);
    buf_init(&description, DESCRIPTION_BYTES_MAX);
    if (source_file_open(&seen, file, NULL, "input", &problem) != ERR_OK)
        fail_msg("%s", problem.text);
    assert_ptr_equal(note_format_of(&seen), format);
    importer_init(&importer, describe, &description);
    format->read(&seen, &importer);
    assert_int_equal(importer.error, ERR_OK);
    if (importer.elsewhere.length > 0)
        buf_append_format(&description, "more: %.*s\n", (int)importer.elsewhere.length,
                          (const char *)importer.elsewhere.bytes);
    importer_release(&importer);
    buf_append_u8(&description, 0);
    assert_string_equal(description.bytes, expected);
    source_file_close(&seen);
    buf_release(&description);
}

void expect_notes(const struct note_format *format, const char *file, const char *expected)
{
    expect_notes_in_bytes(format, slice_of_text(file), expected);
}
