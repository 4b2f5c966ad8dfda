#include "command_test.h"

#include "base/check.h"
#include "core/executor/executor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct command_fixture fixture;

int fixture_open(void **state)
{
    (void)state;
    memory_source_init(&fixture.source, 1);
    fixture.executor = executor_open();
    fixture.pop_series = 0;
    fixture.header = (struct program_header){
        .version = RESP2, .caller = {.name = slice_of_text("default"), .role = ROLE_ADMIN}};
    buf_init(&fixture.text, RUN_REPLY_BYTES_MAX);
    return 0;
}

int fixture_close(void **state)
{
    (void)state;
    buf_release(&fixture.text);
    executor_close(&fixture.executor);
    memory_source_release(&fixture.source);
    return 0;
}

// Renders one reply and advances `in` past it.
static void render(struct cursor *in, struct buf *out)
{
    assert_true(cursor_left(in) > 0);
    const uint8_t *end = memchr(in->next, '\r', cursor_left(in));
    assert_non_null(end);
    struct slice line = cursor_bytes(in, (size_t)(end - in->next));
    (void)cursor_bytes(in, 2);
    CHECK(!in->failed);
    char kind = (char)line.bytes[0];
    long count = strchr("$=*%~", kind) != NULL ? strtol((const char *)line.bytes + 1, NULL, 10) : 0;
    if (kind == '_' || count < 0) {
        buf_append_format(out, "nil");
    } else if (kind == '$' || kind == '=') {
        buf_append_slice(out, cursor_bytes(in, (size_t)count));
        (void)cursor_bytes(in, 2);
    } else if (kind == '*' || kind == '%' || kind == '~') {
        buf_append_format(out, "%s", kind == '*' ? "[" : kind == '%' ? "{" : "~[");
        for (long i = 0; i < (kind == '%' ? 2 * count : count); i++) {
            buf_append_format(out, "%s", i > 0 ? ", " : "");
            render(in, out);
        }
        buf_append_u8(out, kind == '%' ? '}' : ']');
    } else {
        buf_append_slice(out, line);
    }
}

static const char *render_result(const struct result *result)
{
    struct writer failure;
    struct cursor in = cursor_of(result->body);
    writer_init(&failure);
    buf_clear(&fixture.text);
    if (result->kind == RESULT_FAILED) {
        writer_failure(&failure, &fixture.header.caller, result->body.bytes[0]);
        in = cursor_of(buf_slice(&failure.bytes));
    }
    if (result->kind == RESULT_BLOCKED)
        buf_append_format(&fixture.text, "blocked %" PRIu64 ": ", result->timeout_ms);
    if (result->kind == RESULT_MISSING) {
        buf_append_format(&fixture.text, "missing ");
        buf_append_slice(&fixture.text, result->body);
    } else {
        render(&in, &fixture.text);
        assert_int_equal(cursor_finish(&in), ERR_OK);
    }
    buf_append_u8(&fixture.text, '\0');
    buf_release(&failure.bytes);
    return (const char *)fixture.text.bytes;
}

struct reply fixture_submit(struct slice program)
{
    struct request request = {
        .kind = REQUEST_RUN, .run.pop_series = fixture.pop_series, .value = program};
    struct reply reply;
    fixture.executor.run(fixture.executor.context, memory_source_begin(&fixture.source), &request,
                         &reply);
    return reply;
}

static const char *run_program(struct buf *program)
{
    struct reply reply = fixture_submit(buf_slice(program));
    struct cursor in = cursor_of(reply.value);
    buf_release(program);
    if (reply.error != ERR_OK)
        return err_name(reply.error);
    assert_true(result_next(&in, &fixture.result));
    return render_result(&fixture.result);
}

const char *run_arguments(struct arguments arguments)
{
    struct buf program;
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
    program_append_command(&program, arguments);
    return run_program(&program);
}

void fixture_append(struct buf *program, const char *line)
{
    struct slice *words = memory_new((strlen(line) / 2 + 1) * sizeof *words);
    size_t count = 0;
    for (const char *at = line; *at != '\0'; at += strspn(at, " ")) {
        bool is_quoted = *at == '\'';
        size_t length = strcspn(at + is_quoted, is_quoted ? "'" : " ");
        words[count++] = slice_of(at + is_quoted, length);
        at += length + (is_quoted ? 2 : 0);
    }
    program_append_command(program, (struct arguments){words, count});
    free(words);
}

const char *run_line(const char *format, ...)
{
    struct buf program;
    char *line = NULL;
    va_list values;
    va_start(values, format);
    int length = vasprintf(&line, format, values);
    va_end(values);
    assert_true(length > 0);
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
    fixture_append(&program, line);
    free(line);
    return run_program(&program);
}

void expect_at(const char *file, int number, const char *line, const char *expected)
{
    const char *actual = run_line("%s", line);
    size_t length = strlen(expected);
    bool is_prefix = length >= 3 && strcmp(expected + length - 3, "...") == 0;
    if (strncmp(actual, expected, is_prefix ? length - 3 : length + 1) != 0)
        fail_msg("%s:%d: %s\n  expected: %s\n  actual:   %s", file, number, line, expected, actual);
}
