// The command `annotate name`, which shows or sets the display name of the node's user.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotation_view.h"
#include "base/check.h"

#include <stdio.h>

static json_t *body_of(const char *name)
{
    json_t *body = json_object();
    CHECK(body != NULL);
    output_json_bytes(body, "name", slice_of_text(name));
    return body;
}

enum exit_code annotate_name_command(struct session *session)
{
    const char *name = session->word_count > 0 ? session->words[0] : NULL;
    bool sets = name != NULL && name[0] != '\0';
    enum method method = name == NULL ? METHOD_GET : sets ? METHOD_PUT : METHOD_DELETE;
    json_t *body = sets ? body_of(name) : NULL;
    struct errmsg detail = {0};
    json_t *answer = NULL;
    enum err e =
        client_ask_json(&session->client, method, "/v1/authors/name", body, &answer, &detail);
    json_decref(body);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json) {
        output_json(answer);
        return session_finish(session);
    }
    annotation_view_print_author(answer);
    putchar('\n');
    json_decref(answer);
    return session_finish(session);
}
