#include "front/http/keys/call_json.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/utf8.h"
#include "front/http/server/fields.h"
#include "front/http/server/json_text.h"
#include "json/members.h"
#include "redis_format/resp.h"

// The body is parsed on the event loop.
enum { BODY_BYTES_MAX = 1 << 20 };

static bool append_argument(struct buf *out, const json_t *argument)
{
    const json_t *base64 = json_object_get(argument, "base64");
    struct buf bytes;
    bool is_valid = true;
    buf_init(&bytes, SIZE_MAX);
    if (json_is_string(argument))
        buf_append_slice(&bytes, slice_of_json(argument));
    else if (json_is_integer(argument))
        buf_append_format(&bytes, "%" JSON_INTEGER_FORMAT, json_integer_value(argument));
    else
        is_valid = json_is_string(base64) && json_object_size(argument) == 1 &&
                   base64_read(&bytes, slice_of_json(base64)) == ERR_OK;
    resp_append_string(out, buf_slice(&bytes));
    buf_release(&bytes);
    return is_valid;
}

static enum err append_commands(struct buf *out, const json_t *commands, struct errmsg *problem)
{
    if (!json_is_array(commands))
        return errmsg_set(problem, ERR_INVALID, "\"commands\" must be an array of commands");
    for (size_t i = 0; i < json_array_size(commands); i++) {
        const json_t *command = json_array_get(commands, i);
        if (json_array_size(command) == 0)
            return errmsg_set(problem, ERR_INVALID,
                              "commands[%zu] must be an array such as [\"GET\", \"key\"]", i);
        resp_append_array(out, json_array_size(command));
        for (size_t j = 0; j < json_array_size(command); j++)
            if (!append_argument(out, json_array_get(command, j)))
                return errmsg_set(problem, ERR_INVALID,
                                  "commands[%zu][%zu] must be a string, an integer or "
                                  "{\"base64\": \"...\"}",
                                  i, j);
    }
    return ERR_OK;
}

enum err call_json_read_commands(struct slice body, struct buf *out, struct errmsg *problem)
{
    json_t *object = NULL;
    if (body.length > BODY_BYTES_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE,
                          "JSON commands may have %d bytes; send larger ones as RESP",
                          BODY_BYTES_MAX);
    enum err error = fields_parse(body, &object, problem);
    if (error == ERR_OK)
        error = members_only(object, (const char *const[]){"commands"}, 1, problem);
    if (error == ERR_OK)
        error = append_commands(out, json_object_get(object, "commands"), problem);
    json_decref(object);
    return error;
}

static void append_text(struct buf *out, struct slice text)
{
    if (utf8_is_valid(text)) {
        json_append_string(out, text);
        return;
    }
    json_append_raw(out, "{\"base64\":\"");
    base64_append(out, text);
    json_append_raw(out, "\"}");
}

// The depth of the recursion is limited by that of a script's reply.
static void append_value(struct buf *out, struct slice *in)
{
    struct resp_item item;
    CHECK(resp_read_item(in, &item) == RESP_COMPLETE);
    if (item.type == RESP_ARRAY) {
        json_append_raw(out, "[");
        for (size_t i = 0; i < item.count; i++) {
            if (i > 0)
                json_append_raw(out, ",");
            append_value(out, in);
        }
        json_append_raw(out, "]");
    } else if (item.type == RESP_ERROR) {
        json_append_raw(out, "{\"error\":");
        append_text(out, item.text);
        json_append_raw(out, "}");
    } else if (item.type == RESP_NULL) {
        json_append_raw(out, "null");
    } else if (item.type == RESP_BOOLEAN) {
        buf_append_format(out, slice_equal(item.text, slice_of_text("t")) ? "true" : "false");
    } else if (item.type == RESP_INTEGER) {
        buf_append_slice(out, item.text);
    } else {
        append_text(out, item.text);
    }
}

void call_json_append_replies(struct buf *out, struct slice replies)
{
    json_append_raw(out, "[");
    while (replies.length > 0) {
        append_value(out, &replies);
        if (replies.length > 0)
            json_append_raw(out, ",");
    }
    json_append_raw(out, "]");
}
