#include "front/http/server/fields.h"

#include "base/transcode.h"
#include "json/document.h"
#include "json/strings.h"

// The parser recurses once for each level, and takes memory and time for each value, so both are
// bounded before it starts. What is inside strings does not count; a body that is malformed is
// counted somehow and refused by the parser.
static enum err check_shape(struct slice body, struct errmsg *problem)
{
    size_t depth = 0;
    size_t values = 0;
    bool in_string = false;
    for (size_t i = 0; i < body.length; i++) {
        if (in_string && (i = json_find_escape(body, i)) == body.length)
            break;
        uint8_t byte = body.bytes[i];
        if (in_string) {
            if (byte == '\\')
                i++;
            else if (byte == '"')
                in_string = false;
        } else if (byte == '"') {
            in_string = true;
        } else if (byte == '{' || byte == '[') {
            if (++depth > FIELDS_DEPTH_MAX)
                return errmsg_set(problem, ERR_INVALID,
                                  "the JSON is nested too deeply: send a flat object");
        } else if ((byte == '}' || byte == ']') && depth > 0) {
            depth--;
        } else if (byte == ',' && ++values >= FIELDS_VALUES_MAX) {
            return errmsg_set(problem, ERR_INVALID,
                              "the JSON contains more than the limit of %d values",
                              FIELDS_VALUES_MAX);
        }
    }
    return ERR_OK;
}

static enum err parse(struct slice body, json_t **out, struct errmsg *problem)
{
    if (body.length == 0)
        return errmsg_set(problem, ERR_INVALID, "the body is empty: send a JSON object");
    if (check_shape(body, problem) != ERR_OK)
        return ERR_INVALID;
    json_error_t error;
    json_t *object = document_parse(body, DOCUMENT_REJECTS_DUPLICATES, &error);
    if (object == NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "the body is not valid JSON: %s (line %d, column %d)", error.text,
                          error.line, error.column);
    if (!json_is_object(object)) {
        json_decref(object);
        return errmsg_set(problem, ERR_INVALID, "the body is not a JSON object: send {...}");
    }
    *out = object;
    return ERR_OK;
}

// JSON begins with an ASCII character, so the position of a zero byte identifies UTF-16 (RFC 4627).
static const char *charset_of_json(struct slice body)
{
    if (body.length < 2 || (body.bytes[0] == 0) == (body.bytes[1] == 0))
        return TRANSCODE_UTF8;
    return body.bytes[0] == 0 ? "UTF-16BE" : "UTF-16LE";
}

enum err fields_parse(struct slice body, json_t **out, struct errmsg *problem)
{
    struct buf room;
    struct slice text;
    struct errmsg reason;
    buf_init(&room, 2 * body.length);
    *out = NULL;
    enum err error = transcode_text(body, charset_of_json(body), &room, &text, &reason);
    if (error == ERR_OK)
        error = parse(text, out, problem);
    else
        error = errmsg_set(problem, ERR_INVALID, "the body cannot be read: %.200s; use UTF-8",
                           reason.text);
    buf_release(&room);
    return error;
}
