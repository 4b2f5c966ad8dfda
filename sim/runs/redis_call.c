#include "sim/runs/redis_call.h"

#include "base/check.h"

#include <stdarg.h>
#include <stdio.h>

enum { LINE_BYTES_MAX = 256, WORDS_MAX = 16 };

void redis_call_begin(struct buf *program, struct slice attachments)
{
    buf_init(program, RUN_BYTES_MAX);
    program_append_header(
        program,
        &(struct program_header){.version = RESP2,
                                 .caller = {.name = slice_of_text("default"), .role = ROLE_ADMIN},
                                 .attachments = attachments});
}

void redis_call_add(struct buf *program, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    struct slice words[WORDS_MAX];
    size_t count = 0;
    char *rest = NULL;
    va_list values;
    va_start(values, format);
    int length = vsnprintf(line, sizeof line, format, values);
    va_end(values);
    CHECK(length < LINE_BYTES_MAX);
    for (char *word = strtok_r(line, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        CHECK(count < WORDS_MAX);
        words[count++] = slice_of_text(word);
    }
    program_append_command(program, (struct arguments){words, count});
}

void redis_call_send(struct sim_node *node, const struct request *request, host_reply *reply,
                     void *context, const char *format, ...)
{
    char text[LINE_BYTES_MAX];
    struct request whole = *request;
    struct buf program;
    size_t count = 1;
    va_list values;
    va_start(values, format);
    int length = vsnprintf(text, sizeof text, format, values);
    va_end(values);
    CHECK(length < LINE_BYTES_MAX);
    for (int i = 0; i < length; i++)
        count += text[i] == ';';
    redis_call_begin(&program, slice_of(NULL, 0));
    if (count > 1)
        program_append_multi(&program, slice_of(NULL, 0), count);
    for (char *rest = text; rest != NULL;)
        redis_call_add(&program, "%s", strsep(&rest, ";"));
    whole.value = buf_slice(&program);
    cluster_sim_request(node, &whole, reply, context);
    buf_release(&program);
}

enum err redis_call_result(const struct reply *reply, struct result *out)
{
    struct cursor in = cursor_of(reply->value);
    if (reply->error != ERR_OK)
        return reply->error;
    CHECK(result_next(&in, out));
    return out->kind == RESULT_CONFLICT  ? ERR_MISMATCH
           : out->kind == RESULT_STOPPED ? ERR_TIMEOUT
           : out->kind == RESULT_FAILED  ? (enum err)out->body.bytes[0]
                                         : ERR_OK;
}

struct reply redis_call_reply(struct slice resp)
{
    const uint8_t *line_end = memchr(resp.bytes, '\n', resp.length);
    CHECK(line_end != NULL && resp.length >= 3);
    if (resp.bytes[0] == '-')
        return (struct reply){.error = ERR_INVALID};
    if (resp.bytes[0] != ':' && resp.bytes[1] == '-')
        return (struct reply){.error = ERR_NOT_FOUND};
    const uint8_t *first = resp.bytes[0] == '$' ? line_end + 1 : resp.bytes + 1;
    return (struct reply){.value = slice_of(first, resp.length - (size_t)(first - resp.bytes) - 2)};
}
