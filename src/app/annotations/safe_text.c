#include "app/annotations/safe_text.h"

#include "base/text.h"
#include "base/utf8.h"

#define MARKER_HEAD "[U+"

enum { MARKER_BYTES = sizeof "[U+202E]" - 1 };

bool safe_text_link_is_active(const struct link *link)
{
    return link->kind != LINK_URL || url_is_http(&link->url);
}

static struct slice after(struct slice text, size_t count)
{
    return slice_of(text.bytes + count, text.length - count);
}

// Appends `text`, with each bidirectional control percent-encoded or replaced by its marker.
static void append_replaced(struct buf *out, struct slice text, bool is_uri)
{
    while (text.length > 0) {
        uint32_t point = 0;
        size_t length = utf8_read(text, &point);
        if (length == 0 || !utf8_is_bidi_control(point)) {
            length = length > 0 ? length : 1;
            buf_append(out, text.bytes, length);
        } else if (is_uri) {
            for (size_t i = 0; i < length; i++)
                buf_append_format(out, "%%%02X", text.bytes[i]);
        } else {
            buf_append_format(out, MARKER_HEAD "%04X]", (unsigned)point);
        }
        text = after(text, length);
    }
}

void safe_text_append_uri(struct buf *out, const struct link *link)
{
    struct buf uri;
    buf_init(&uri, LINK_IDENTITY_BYTES_MAX);
    link_append_uri(link, &uri);
    append_replaced(out, buf_slice(&uri), true);
    buf_release(&uri);
}

void safe_text_append(struct buf *out, struct slice text)
{
    append_replaced(out, text, false);
}

// Returns the bidirectional control whose marker starts `text`, or 0.
static uint32_t read_marker(struct slice text)
{
    uint32_t point = 0;
    if (text.length < MARKER_BYTES || !slice_begins(text, slice_of_text(MARKER_HEAD)) ||
        text.bytes[MARKER_BYTES - 1] != ']')
        return 0;
    for (size_t i = strlen(MARKER_HEAD); i < MARKER_BYTES - 1; i++) {
        int digit = text_hex_value(text.bytes[i]);
        if (digit < 0)
            return 0;
        point = point << 4 | (uint32_t)digit;
    }
    return utf8_is_bidi_control(point) ? point : 0;
}

void safe_text_append_original(struct buf *out, struct slice shown)
{
    while (shown.length > 0) {
        uint32_t point = read_marker(shown);
        if (point != 0)
            utf8_append(out, point);
        else
            buf_append_u8(out, shown.bytes[0]);
        shown = after(shown, point != 0 ? MARKER_BYTES : 1);
    }
}
