#include "cli/commands/call_command.h"

#include "cli/client/call.h"
#include "json/members.h"
#include "redis_format/resp.h"

enum { DEPTH_MAX = 64 };

static enum err refuse_reply(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_CORRUPT,
                      "the reply is malformed: check that this is a Brusio node");
}

// Prints text such as that of INFO with its line breaks, and escapes all other control characters.
static void print_call_lines(struct slice text)
{
    while (text.length > 0) {
        const uint8_t *end = memchr(text.bytes, '\n', text.length);
        size_t length = end != NULL ? (size_t)(end - text.bytes) : text.length;
        bool has_return = end != NULL && length > 0 && end[-1] == '\r';
        output_printable(stdout, slice_of(text.bytes, length - has_return));
        length += end != NULL;
        text = slice_of(text.bytes + length, text.length - length);
        if (text.length > 0)
            putchar('\n');
    }
}

static void print_scalar(const struct resp_item *item, bool is_nested)
{
    fputs(item->type == RESP_NULL      ? "(nil)"
          : item->type == RESP_ARRAY   ? "(empty array)"
          : item->type == RESP_INTEGER ? "(integer) "
          : item->type == RESP_ERROR   ? "(error) "
                                       : "",
          stdout);
    if (is_nested)
        output_printable(stdout, item->text);
    else
        print_call_lines(item->text);
    putchar('\n');
}

// Prints a value for a terminal, and numbers the elements of arrays as redis-cli does.
static bool print_numbered(struct slice *in, int indent, unsigned depth)
{
    struct resp_item item;
    if (depth > DEPTH_MAX || resp_read_item(in, &item) != RESP_COMPLETE)
        return false;
    if (item.count == 0)
        print_scalar(&item, depth > 0);
    int width = snprintf(NULL, 0, "%zu", item.count);
    for (size_t i = 1; i <= item.count; i++) {
        printf("%*zu) ", i == 1 ? width : indent + width, i);
        if (!print_numbered(in, indent + width + (int)strlen(") "), depth + 1))
            return false;
    }
    return true;
}

static bool print_raw(struct slice in)
{
    for (struct resp_item item; resp_read_item(&in, &item) == RESP_COMPLETE;) {
        if (item.text.length > 0)
            fwrite(item.text.bytes, 1, item.text.length, stdout);
        if (item.type != RESP_ARRAY)
            putchar('\n');
    }
    return in.length == 0;
}

static enum err print_text(const struct output *output, struct slice in, struct errmsg *detail)
{
    struct slice rest = in;
    struct resp_item first;
    if (resp_read_item(&rest, &first) != RESP_COMPLETE)
        return refuse_reply(detail);
    if (first.type == RESP_ERROR)
        return call_error_of(first.text, detail);
    return (output->terminal ? print_numbered(&in, 0, 0) : print_raw(in)) ? ERR_OK
                                                                          : refuse_reply(detail);
}

static enum err print_call_json(struct slice in, struct errmsg *detail)
{
    json_t *body = json_loadb((const char *)in.bytes, in.length, JSON_ALLOW_NUL, NULL);
    json_t *reply = json_array_get(json_object_get(body, "replies"), 0);
    const json_t *message = json_object_get(reply, "error");
    enum err error = ERR_OK;
    if (reply == NULL)
        error = refuse_reply(detail);
    else if (json_is_string(message))
        error = call_error_of(slice_of_json(message), detail);
    else if (message != NULL)
        error =
            errmsg_set(detail, ERR_INVALID, "the command failed with an error that is not UTF-8");
    else
        output_json(json_pack("{ss,sO}", "status", "success", "reply", reply));
    json_decref(body);
    return error;
}

enum exit_code call_command(struct session *session)
{
    struct errmsg detail = {""};
    struct buf command;
    struct answer answer;
    buf_init(&command, SIZE_MAX);
    answer_init(&answer);
    resp_append_command(&command, session->words, session->word_count);
    enum err error = call_send(&session->client, session_keyspace(session), buf_slice(&command),
                               session->output.json ? CALL_JSON : 0, &answer, &detail);
    if (error == ERR_OK)
        error = session->output.json
                    ? print_call_json(buf_slice(&answer.body), &detail)
                    : print_text(&session->output, buf_slice(&answer.body), &detail);
    buf_release(&command);
    answer_release(&answer);
    return error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
}
