#include "script_test.h"

struct script_fixture fixture;

static void on_progress(struct progress_hook *progress)
{
    progress->work_us += fixture.tick_us;
}

int fixture_open(void **state)
{
    (void)state;
    fixture = (struct script_fixture){
        .engine = script_lua_open(), .progress.report = on_progress, .limit_us = 4000};
    buf_init(&fixture.reply, 16 << 20);
    buf_init(&fixture.command_reply, 16 << 20);
    return 0;
}

int fixture_close(void **state)
{
    (void)state;
    script_lua_close(&fixture.engine);
    buf_release(&fixture.reply);
    buf_release(&fixture.command_reply);
    return 0;
}

static bool execute(void *context, const struct script_command *command, struct slice *reply)
{
    struct buf *out = context;
    fixture.progress.work_us += fixture.pause_us;
    buf_clear(out);
    buf_append_format(out, "*%zu\r\n", command->count);
    for (size_t i = 0; i < command->count; i++) {
        buf_append_format(out, "$%zu\r\n", command->words[i].length);
        buf_append_slice(out, command->words[i]);
        buf_append_format(out, "\r\n");
    }
    bool is_raw = slice_equal(command->words[0], slice_of_text("raw"));
    *reply = is_raw ? command->words[1] : buf_slice(out);
    return !slice_equal(command->words[0], slice_of_text("cancel"));
}

enum script_outcome run_script(const char *source, const struct slice *arguments, size_t count)
{
    const struct script_engine *engine = &fixture.engine;
    struct script_id id = {.owner = fixture.owner, .digest = sha1_hex_of(slice_of_text(source))};
    struct script_budget budget = {
        .progress = fixture.tick_us + fixture.pause_us > 0 ? &fixture.progress : NULL,
        .began_us = fixture.progress.work_us,
        .limit_us = fixture.limit_us};
    struct script_call call = {.arguments = arguments,
                               .argument_count = count,
                               .is_resp3 = fixture.is_resp3,
                               .execute = execute,
                               .context = &fixture.command_reply};
    enum script_outcome outcome = SCRIPT_DONE;
    unsigned flags = 0;
    buf_clear(&fixture.reply);
    if (!engine->ops->find(engine->self, &id, &flags))
        outcome =
            engine->ops->load(engine->self, &id, slice_of_text(source), 0, &budget, &fixture.reply);
    if (outcome != SCRIPT_DONE)
        return outcome;
    return engine->ops->run(engine->self, &id, &call, &budget, &fixture.reply);
}

void expect_at(const char *file, int line, const char *source, const char *expected)
{
    enum script_outcome outcome = run_script(source, NULL, 0);
    char actual[512];
    size_t length = 0;
    for (size_t i = 0; i < fixture.reply.length && length + 1 < sizeof actual; i++) {
        char byte = (char)fixture.reply.bytes[i];
        actual[length++] = (char)(byte == '\r' ? '|' : byte);
        i += byte == '\r';
    }
    actual[length] = '\0';
    length = strlen(expected);
    bool is_prefix = length >= 3 && strcmp(expected + length - 3, "...") == 0;
    if (outcome > SCRIPT_FAILED ||
        strncmp(actual, expected, is_prefix ? length - 3 : length + 1) != 0)
        fail_msg("%s:%d: %s\n  expected: %s\n  actual:   %s (outcome %d)", file, line, source,
                 expected, actual, outcome);
}
