// The command `watch`, which prints the changes of a keyspace as they happen.
#include "cli/session/following.h"
#include "cli/client/kv.h"
#include "cli/commands/kv_commands.h"

static void print_change(const char *name, const json_t *data)
{
    struct buf key;
    const char *version = json_string_value(json_object_get(data, "version"));
    buf_init(&key, EVENT_LINE_BYTES_MAX);
    output_read_bytes(&key, data, "key");
    printf("%s ", name);
    output_printable(stdout, buf_slice(&key));
    const char *state = json_string_value(json_object_get(data, "state"));
    if (version != NULL)
        printf(" %s", version);
    if (state != NULL)
        printf(" %s", state);
    if (json_integer_value(json_object_get(data, "conflicts")) > 0)
        printf(" conflict");
    if (json_is_true(json_object_get(data, "dismissed")))
        printf(" dismissed");
    putchar('\n');
    buf_release(&key);
}

static void on_event(void *context, const char *name, struct slice text)
{
    const struct session *session = context;
    json_t *data = json_loadb((const char *)text.bytes, text.length, 0, NULL);
    if (data == NULL)
        return;
    if (session->output.json)
        output_json(json_pack("{ss,sO}", "event", name, "data", data));
    else if (json_object_size(data) > 0)
        print_change(name, data);
    else
        printf("%s\n", name);
    json_decref(data);
    fflush(stdout);
}

enum exit_code watch_command(struct session *session)
{
    const char *prefix = session->options.text[OPTION_PREFIX];
    struct errmsg detail = {0};
    struct buf path;
    enum err e = kv_watch_path(session_keyspace(session),
                               slice_of_text(prefix != NULL ? prefix : ""), &path, &detail);
    if (e == ERR_OK)
        e = following_run(session, (const char *)path.bytes, on_event, session, &detail);
    buf_release(&path);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
