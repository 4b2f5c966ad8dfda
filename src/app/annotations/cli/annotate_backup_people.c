#include "app/annotations/cli/annotate_backup_people.h"

#include "app/annotations/cli/annotations.h"
#include "cli/client/cursor.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#define REGISTRY_PATH "/v1/registry"

enum { PEOPLE_PAGES_MAX = 1000000 };

// Also stores the history in `state`, unless that is NULL.
static enum err fetch_batches(struct client *client, json_t *batches, json_t *state,
                              struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "";
    bool more = true;
    enum err error = ERR_OK;
    for (size_t i = 0; i < PEOPLE_PAGES_MAX && more && error == ERR_OK; i++) {
        struct buf path;
        json_t *page = NULL;
        annotations_path_begin(&path, REGISTRY_PATH);
        annotations_path_argument(&path, "cursor", cursor[0] != '\0' ? cursor : NULL);
        const char *text = annotations_path_end(&path, detail);
        error = text != NULL ? client_ask_json(client, METHOD_GET, text, NULL, &page, detail)
                             : ERR_TOO_LARGE;
        if (members_slice(page, "batch").length > 0)
            json_array_append(batches, json_object_get(page, "batch"));
        if (state != NULL && members_slice(page, "history").length > 0)
            json_object_set(state, "history", json_object_get(page, "history"));
        if (error == ERR_OK)
            error = cursor_move(cursor, page, &more, detail);
        json_decref(page);
        buf_release(&path);
    }
    return error;
}

enum err annotate_backup_save_people(struct client *client, json_t *state, struct errmsg *detail)
{
    json_t *batches = json_array();
    enum err error = fetch_batches(client, batches, state, detail);
    if (json_array_size(batches) > 0)
        json_object_set(state, "registry", batches);
    json_decref(batches);
    return error;
}

static bool is_unchanged(struct client *client, const json_t *saved)
{
    struct errmsg ignored;
    json_t *current = json_array();
    bool is_equal =
        fetch_batches(client, current, NULL, &ignored) == ERR_OK && json_equal(current, saved);
    json_decref(current);
    return is_equal;
}

static enum err send_batch(struct client *client, const char *batch, json_t *history,
                           struct errmsg *why)
{
    json_t *body = json_pack("{ss*,sO*}", "batch", batch, "history", history);
    enum err error = client_ask_json(client, METHOD_POST, REGISTRY_PATH, body, NULL, why);
    json_decref(body);
    return error;
}

enum err annotate_backup_restore_author_key(struct client *member, const json_t *state,
                                            struct errmsg *detail)
{
    json_t *history = json_object_get(state, "history");
    return history == NULL || members_have(state, "registry")
               ? ERR_OK
               : send_batch(member, NULL, history, detail);
}

void annotate_backup_admit_guests(struct client *client, const json_t *state, json_t *omissions)
{
    json_t *history = json_object_get(state, "history");
    struct errmsg why = {""};
    if (history != NULL && send_batch(client, NULL, history, &why) != ERR_OK)
        omissions_add(omissions,
                      "the notes that only guest peers have: %s; restore again with --replace",
                      why.text);
}

enum err annotate_backup_restore_people(struct client *client, const json_t *state,
                                        bool is_new_cluster, json_t *omissions,
                                        struct errmsg *detail)
{
    const json_t *batches = json_object_get(state, "registry");
    struct errmsg why = {"the cluster is not new"};
    enum err error = is_new_cluster ? ERR_OK : ERR_EXISTS;
    if (batches == NULL || (!is_new_cluster && is_unchanged(client, batches)))
        return ERR_OK;
    for (size_t i = 0; i < json_array_size(batches) && error == ERR_OK; i++)
        error = send_batch(client, json_string_value(json_array_get(batches, i)),
                           i == 0 ? json_object_get(state, "history") : NULL, &why);
    if (error == ERR_EXISTS)
        omissions_add(omissions, "people: %s", why.text);
    else if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "cannot restore the people: %.350s; restore again into a new cluster",
                          why.text);
    return ERR_OK;
}
