// Annotations as they come: printed until the reader has enough.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotation_view.h"
#include "app/annotations/cli/annotations.h"
#include "cli/session/following.h"

#include <string.h>

static void print_json(const char *name, json_t *data)
{
    output_json(json_pack("{ss,so}", "event", name, "data", data));
}

static void print_event(const struct session *session, const char *name, const json_t *data)
{
    if (strcmp(name, "annotation") == 0) {
        annotation_view_print(&session->output, data, false);
    } else if (strcmp(name, "deleted") == 0) {
        printf("deleted ");
        annotation_view_print_text(json_object_get(data, "id"));
        printf(" in ");
        annotation_view_print_text(json_object_get(data, "channel"));
        putchar('\n');
    } else if (strcmp(name, "lagged") == 0) {
        printf("the feed fell behind and skipped some annotations: use "
               "'brusio annotate ls' to see them\n");
    }
}

static void on_event(void *context, const char *name, struct slice text)
{
    const struct session *session = context;
    json_t *data = json_loadb((const char *)text.bytes, text.length, 0, NULL);
    if (data == NULL)
        return;
    if (session->output.json) {
        print_json(name, data);
    } else {
        print_event(session, name, data);
        json_decref(data);
    }
    fflush(stdout);
}

enum exit_code annotate_feed_command(struct session *session)
{
    struct errmsg detail = {0};
    struct buf path;
    char author[NAMING_ID_BYTES];
    enum err e = annotate_resolve_author(session, author, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    annotations_path_begin(&path, "/v1/annotations/feed");
    annotate_add_filters(session, &path);
    const char *text = annotations_path_end(&path, &detail);
    e = text != NULL ? following_run(session, text, on_event, session, &detail) : ERR_TOO_LARGE;
    buf_release(&path);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
