#include "cli/client/call.h"

#include "base/percent.h"
#include "redis_format/resp.h"

enum err call_send(struct client *client, const char *keyspace, struct slice commands,
                   unsigned flags, struct answer *answer, struct errmsg *detail)
{
    struct buf path;
    buf_init(&path, SIZE_MAX);
    buf_append_slice(&path, slice_of_text("/v1/call/"));
    percent_append(&path, slice_of_text(keyspace));
    buf_append_u8(&path, 0);
    const struct request request = {.method = METHOD_POST,
                                    .path = (const char *)path.bytes,
                                    .body = commands,
                                    .content_type = "application/octet-stream",
                                    .is_idempotent = (flags & CALL_IDEMPOTENT) != 0,
                                    .accepts_json = (flags & CALL_JSON) != 0};
    enum err error = client_ask(client, &request, answer, detail);
    buf_release(&path);
    return error;
}

enum err call_error_of(struct slice text, struct errmsg *detail)
{
    static const struct {
        const char *prefix;
        enum err error;
    } codes[] = {{"TRYAGAIN", ERR_RETRY},
                 {"CLUSTERDOWN", ERR_UNAVAILABLE},
                 {"LOADING", ERR_UNAVAILABLE},
                 {"NOPERM", ERR_FORBIDDEN},
                 {"OOM", ERR_FULL},
                 {"WRONGTYPE", ERR_TYPE},
                 {"ERR outcome unknown", ERR_UNKNOWN}};
    enum err error = ERR_INVALID;
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (slice_begins(text, slice_of_text(codes[i].prefix)))
            error = codes[i].error;
    return errmsg_set(detail, error, "%.*s", (int)text.length, (const char *)text.bytes);
}

static enum err read_reply(struct slice in, struct errmsg *detail)
{
    struct resp_item reply;
    if (resp_read_item(&in, &reply) != RESP_COMPLETE)
        return errmsg_set(detail, ERR_CORRUPT, "the reply to a Redis command is malformed");
    return reply.type == RESP_ERROR ? call_error_of(reply.text, detail) : ERR_OK;
}

enum err call_run(struct client *client, const char *keyspace, struct slice command, unsigned flags,
                  struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    enum err error = call_send(client, keyspace, command, flags, &answer, detail);
    if (error == ERR_OK)
        error = read_reply(buf_slice(&answer.body), detail);
    answer_release(&answer);
    return error;
}

enum err call_ask(struct client *client, const char *keyspace, const struct slice *words,
                  size_t count, struct buf *out, struct errmsg *detail)
{
    struct buf command;
    struct answer answer;
    buf_init(&command, SIZE_MAX);
    answer_init(&answer);
    resp_append_words(&command, words, count);
    enum err error =
        call_send(client, keyspace, buf_slice(&command), CALL_IDEMPOTENT, &answer, detail);
    struct slice reply = buf_slice(&answer.body);
    if (error == ERR_OK)
        error = read_reply(reply, detail);
    if (error == ERR_OK && out != NULL) {
        buf_clear(out);
        buf_append_slice(out, resp_next(&reply).text);
    }
    answer_release(&answer);
    buf_release(&command);
    return error;
}
