#include "cli/util/encoding.h"

#include "base/utf8.h"

void encoding_printable(struct buf *out, struct slice bytes)
{
    size_t plain = 0;
    while (plain < bytes.length && bytes.bytes[plain] >= ' ' && bytes.bytes[plain] <= '~' &&
           bytes.bytes[plain] != '\\' && plain < out->max - out->length)
        plain++;
    buf_append(out, bytes.bytes, plain);
    for (size_t i = plain; i < bytes.length;) {
        const uint8_t *next = bytes.bytes + i;
        uint32_t point = 0;
        size_t length = utf8_read(slice_of(next, bytes.length - i), &point);
        // U+0080 to U+009F are control characters of a terminal too.
        bool control = point < 0x20 || (point >= 0x7F && point < 0xA0);
        if (length == 0 || control || utf8_is_bidi_control(point)) {
            for (size_t k = 0; k < (length > 0 ? length : 1); k++)
                buf_append_format(out, "\\x%02X", next[k]);
        } else {
            if (next[0] == '\\')
                buf_append_u8(out, '\\');
            buf_append(out, next, length);
        }
        i += length > 0 ? length : 1;
    }
}
