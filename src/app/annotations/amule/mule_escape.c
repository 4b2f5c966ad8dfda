#include "app/annotations/amule/mule_escape.h"

#include <ctype.h>

// Minimum length of NAME for %NAME to be treated as a Windows environment variable. One or two
// characters after '%' are assumed to be a percent-encoded byte or a printf format.
enum { WINDOWS_NAME_BYTES_MIN = 3 };

static const struct {
    const char *plain;
    const char *fullwidth;
} signs[] = {{"$", "\uff04"}, {"%", "\uff05"}};

enum { SIGN_COUNT = sizeof signs / sizeof signs[0] };

static struct slice from(struct slice text, size_t at)
{
    return slice_of(text.bytes + at, text.length - at);
}

// Returns the length of the environment variable's name at the start of `text`.
static size_t name_length(struct slice text)
{
    size_t length = 0;
    while (length < text.length && (isalpha(text.bytes[length]) || text.bytes[length] == '_' ||
                                    (length > 0 && isdigit(text.bytes[length]))))
        length++;
    return length;
}

// Returns true if aMule might alter the text at this '$' or '%', either by expanding a variable
// name that follows the sign or by removing a backslash that precedes it.
static bool is_special(char sign, bool follows_backslash, struct slice after)
{
    if (follows_backslash)
        return true;
    if (sign == '%')
        return name_length(after) >= WINDOWS_NAME_BYTES_MIN;
    return name_length(after) > 0 ||
           (after.length > 0 && (after.bytes[0] == '{' || after.bytes[0] == '('));
}

// Converts the '$' or '%' at offset `at`, if aMule might alter the text there. With `escapes`,
// appends the sign's fullwidth form. Without it, turns a fullwidth sign back into ASCII. Returns
// the number of input bytes consumed, or 0 if there is nothing to convert.
static size_t replace_sign(struct slice text, size_t at, bool escapes, struct buf *out)
{
    bool follows_backslash = at > 0 && text.bytes[at - 1] == '\\';
    for (size_t i = 0; i < SIGN_COUNT; i++) {
        struct slice old = slice_of_text(escapes ? signs[i].plain : signs[i].fullwidth);
        if (slice_begins(from(text, at), old) &&
            is_special(signs[i].plain[0], follows_backslash, from(text, at + old.length))) {
            buf_append_slice(out, slice_of_text(escapes ? signs[i].fullwidth : signs[i].plain));
            return old.length;
        }
    }
    return 0;
}

static void convert(struct slice text, bool escapes, struct buf *out)
{
    for (size_t at = 0; at < text.length;) {
        size_t replaced = replace_sign(text, at, escapes, out);
        if (replaced == 0)
            buf_append_u8(out, text.bytes[at++]);
        at += replaced;
    }
}

void mule_escape(struct slice text, struct buf *out)
{
    convert(text, true, out);
}

void mule_unescape(struct slice text, struct buf *out)
{
    convert(text, false, out);
}
