#include "cli/util/omissions.h"

#include "base/utf8.h"
#include "cli/util/output.h"
#include "json/members.h"

#include <stdarg.h>
#include <stdio.h>

enum { TEXT_BYTES_MAX = 1024 };

void omissions_add(json_t *omissions, const char *format, ...)
{
    char bytes[TEXT_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(bytes, sizeof bytes, format, arguments);
    va_end(arguments);
    // Truncation may have split a character, and a JSON string must be valid UTF-8.
    struct slice text = slice_of_text(bytes);
    while (!utf8_is_valid(text))
        text.length--;
    members_append(omissions, members_new_string("", text));
}

void omissions_print(const json_t *omissions, const char *label)
{
    for (size_t i = 0; i < json_array_size(omissions); i++) {
        fprintf(stderr, "brusio: %s: ", label);
        output_printable(stderr, slice_of_json(json_array_get(omissions, i)));
        fputc('\n', stderr);
    }
}
