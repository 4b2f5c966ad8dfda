#include "app/annotations/cli/sharing.h"

#include "app/annotations/cli/annotate_commands.h"
#include "base/check.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdarg.h>
#include <stdlib.h>

enum { PATH_BYTES = 256, DAY_BYTES = 10, MINUTE_BYTES = 5 };

static json_t *string_of(struct slice text)
{
    if (utf8_is_valid(text))
        return members_new_string("", text);
    uint8_t *ascii = memory_copy(text.bytes, text.length);
    for (size_t i = 0; i < text.length; i++)
        ascii[i] = ascii[i] < 0x80 ? ascii[i] : '?';
    json_t *string = members_new_string("", slice_of(ascii, text.length));
    free(ascii);
    return string;
}

json_t *sharing_string(const char *text)
{
    return string_of(slice_of_text(text));
}

json_t *sharing_names(const char *list)
{
    json_t *names = json_array();
    const char *at = list;
    while (at != NULL && *(at += strspn(at, ", ")) != '\0') {
        size_t length = strcspn(at, ", ");
        members_append(names, string_of(slice_of(at, length)));
        at += length;
    }
    return names;
}

json_t *sharing_channels(const struct session *session)
{
    return sharing_names(session->options.text[OPTION_CHANNEL]);
}

const char *sharing_role(const struct session *session)
{
    bool reads = options_have(&session->options, OPTION_READ_ONLY);
    if (options_have(&session->options, OPTION_MODERATOR))
        return reads ? NULL : "moderate";
    return reads ? "read" : "write";
}

enum err sharing_ask(struct session *session, enum method method, json_t *body, json_t **answer,
                     struct errmsg *detail, const char *format, ...)
{
    char path[PATH_BYTES];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(path, sizeof path, format, arguments);
    va_end(arguments);
    CHECK(length > 0 && length < PATH_BYTES);
    enum err error = client_ask_json(&session->client, method, path, body, answer, detail);
    json_decref(body);
    return error;
}

enum exit_code sharing_finish(const struct session *session, enum err error,
                              const struct errmsg *detail, json_t *answer, sharing_print *print)
{
    if (error == ERR_OK && session->output.json)
        output_json(json_incref(answer));
    else if (error == ERR_OK)
        print(session, answer);
    json_decref(answer);
    return error == ERR_OK ? session_finish(session) : session_fail(session, error, detail);
}

void sharing_add_time(struct grid *grid, const json_t *object, const char *name)
{
    struct slice time = members_slice(object, name);
    char text[DAY_BYTES + 1 + MINUTE_BYTES];
    if (time.length < sizeof text) {
        sharing_add_text(grid, time);
        return;
    }
    memcpy(text, time.bytes, sizeof text);
    text[DAY_BYTES] = ' ';
    grid_add_bytes(grid, slice_of(text, sizeof text));
}

void sharing_add_text(struct grid *grid, struct slice text)
{
    if (text.length > 0)
        grid_add_bytes(grid, text);
    else
        grid_add(grid, COLOR_DIM, "-");
}
