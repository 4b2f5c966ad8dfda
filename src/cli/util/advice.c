#include "cli/util/advice.h"

#include "base/check.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { COMMAND_BYTES_MAX = 512 };

void advice_quote(struct buf *out, const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "_-./:,=+@%";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        buf_append_slice(out, slice_of_text(word));
        return;
    }
    buf_append_u8(out, '\'');
    for (const char *c = word; *c != '\0'; c++) {
        if (*c == '\'')
            buf_append_slice(out, slice_of_text("'\\''"));
        else
            buf_append_u8(out, (uint8_t)*c);
    }
    buf_append_u8(out, '\'');
}

void advice_add(struct buf *out, const char *directory, const char *format, ...)
{
    char command[COMMAND_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(command, sizeof command, format, arguments);
    va_end(arguments);
    CHECK(length > 0 && (size_t)length < sizeof command);
    bool first = out->length == 0 || out->bytes[out->length - 1] == '\n';
    buf_append_slice(out, slice_of_text(first ? "  " : " && "));
    advice_quote(out, program_invocation_name);
    buf_append_format(out, " %s --dir ", command);
    advice_quote(out, directory);
}

void advice_recover(struct buf *out, const char *directory, const char *nodes, size_t count,
                    bool accept_loss)
{
    advice_add(out, directory, "cluster stop");
    advice_add(out, directory, "recover-voters --destroyed %s%s", nodes,
               accept_loss ? " --accept-loss" : "");
    advice_add(out, directory, "cluster start");
    advice_add(out, directory, "cluster add --count %zu", count);
}

enum err advice_set(struct errmsg *detail, enum err e, const char *directory, const char *command,
                    const char *format, ...)
{
    char what[COMMAND_BYTES_MAX];
    struct buf text;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);
    char *absolute = realpath(directory, NULL);
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text, "%s:\n", what);
    advice_add(&text, absolute != NULL ? absolute : directory, "%s", command);
    // If the message is too long, print the placeholder DIR. A truncated path could name the wrong
    // directory.
    if (text.length < ERRMSG_BYTES_MAX)
        errmsg_set(detail, e, "%.*s", (int)text.length, (const char *)text.bytes);
    else
        errmsg_set(detail, e, "%s: brusio %s --dir DIR", what, command);
    buf_release(&text);
    free(absolute);
    return e;
}
