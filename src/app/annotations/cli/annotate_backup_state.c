#include "app/annotations/cli/annotate_backup_state.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/author_name.h"
#include "cli/client/kv.h"
#include "cli/session/key_pages.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#define NAMES_KEYSPACE "annotations/" AUTHOR_NAMES_CHANNEL

enum { STATE_PATH_BYTES = 96 };

// --- saving

struct name_reader {
    struct client *client;
    json_t *names;
    enum err error;
    struct errmsg *detail;
};

static bool read_name(void *context, struct slice key)
{
    struct name_reader *reader = context;
    struct annotation_id id;
    struct answer answer;
    struct slice name;
    answer_init(&answer);
    reader->error = kv_get(reader->client, NAMES_KEYSPACE, key, NULL, &answer, reader->detail);
    if (reader->error == ERR_OK && annotation_key_decode(key, &id) == ERR_OK &&
        author_name_decode(buf_slice(&answer.body), &name) == ERR_OK) {
        json_t *author = annotation_author_to_json(&id);
        members_put(reader->names, json_string_value(author), members_new_string("", name));
        json_decref(author);
    }
    answer_release(&answer);
    return reader->error == ERR_OK || reader->error == ERR_NOT_FOUND;
}

static enum err save_names(struct client *client, json_t *state, struct errmsg *detail)
{
    struct name_reader reader = {.client = client, .names = json_object(), .detail = detail};
    members_put(state, "names", reader.names);
    enum err error = key_pages_walk(client, NAMES_KEYSPACE, NULL, read_name, &reader, detail);
    error = error == ERR_OK ? reader.error : error;
    return error == ERR_NOT_FOUND ? ERR_OK : error; // no display names are stored yet
}

static enum err save_subscriptions(struct client *client, json_t *state, struct errmsg *detail)
{
    json_t *answer = NULL;
    json_t *subscriptions = json_array();
    enum err error = client_ask_json(client, METHOD_GET, "/v1/channels", NULL, &answer, detail);
    const json_t *channels = json_object_get(answer, "channels");
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const json_t *channel = json_array_get(channels, i);
        if (json_is_true(json_object_get(channel, "subscribed")))
            json_array_append(subscriptions, json_object_get(channel, "name"));
    }
    members_put(state, "subscriptions", subscriptions);
    json_object_set(state, "author", json_object_get(answer, "author"));
    json_decref(answer);
    return error;
}

static enum err save_muted(struct client *client, json_t *state, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error =
        client_ask_json(client, METHOD_GET, "/v1/authors/muted", NULL, &answer, detail);
    json_object_set(state, "muted", json_object_get(answer, "authors"));
    json_decref(answer);
    return error;
}

enum err annotate_backup_save_state(struct client *client, json_t **state, struct errmsg *detail)
{
    *state = json_object();
    enum err error = save_subscriptions(client, *state, detail);
    if (error == ERR_OK)
        error = save_names(client, *state, detail);
    if (error == ERR_OK)
        error = save_muted(client, *state, detail);
    if (error != ERR_OK) {
        json_decref(*state);
        *state = NULL;
    }
    return error == ERR_EXISTS ? ERR_OK : error;
}

// --- restoring

struct restorer {
    struct client *client;
    const json_t *saved;
    const json_t *current;
    bool is_new_cluster;
    json_t *omissions;
};

// Restores one setting with an HTTP request. The body is {"name": name}, or absent if `name` is
// NULL. Only a new cluster (cluster_settings.h) gets the request. If the request is skipped or
// fails, the setting is listed as not restored.
static void apply(const struct restorer *restorer, enum method method, const char *path,
                  const char *name, const char *what, const char *which)
{
    struct errmsg why = {"the cluster is not new"};
    json_t *body = name == NULL ? NULL : json_pack("{ss}", "name", name);
    if (!restorer->is_new_cluster ||
        client_ask_json(restorer->client, method, path, body, NULL, &why) != ERR_OK)
        omissions_add(restorer->omissions, "%s '%s': %s", what, which, why.text);
    json_decref(body);
}

// Returns item `index` of the backup's list `list` ("subscriptions" or "muted"), or NULL if the
// node's current list already contains that item.
static const char *missing(const struct restorer *restorer, const char *list, size_t index)
{
    const json_t *item = json_array_get(json_object_get(restorer->saved, list), index);
    return members_array_has(json_object_get(restorer->current, list), item)
               ? NULL
               : json_string_value(item);
}

static void restore_names(const struct restorer *restorer)
{
    const json_t *current_names = json_object_get(restorer->current, "names");
    const json_t *current_own = json_object_get(
        current_names, json_string_value(json_object_get(restorer->current, "author")));
    const char *author;
    json_t *name;
    json_object_foreach(json_object_get(restorer->saved, "names"), author, name)
    {
        const char *text = json_string_value(name);
        bool is_own = slice_equal(members_slice(restorer->saved, "author"), slice_of_text(author));
        if (text == NULL || json_equal(json_object_get(current_names, author), name) ||
            (is_own && json_equal(current_own, name)))
            continue;
        if (is_own)
            apply(restorer, METHOD_PUT, "/v1/authors/name", text, "display name", text);
        else
            omissions_add(restorer->omissions,
                          "display name '%s' of author %s: only that author can set it", text,
                          author);
    }
}

static void restore_lists(const struct restorer *restorer)
{
    const json_t *saved = restorer->saved;
    for (size_t i = 0; i < json_array_size(json_object_get(saved, "subscriptions")); i++) {
        const char *channel = missing(restorer, "subscriptions", i);
        if (channel != NULL)
            apply(restorer, METHOD_POST, "/v1/channels", channel, "subscription to", channel);
    }
    for (size_t i = 0; i < json_array_size(json_object_get(saved, "muted")); i++) {
        const char *author = missing(restorer, "muted", i);
        uint8_t bytes[ANNOTATION_AUTHOR_BYTES];
        char path[STATE_PATH_BYTES];
        if (author == NULL || annotation_author_parse(slice_of_text(author), bytes) != ERR_OK)
            continue;
        snprintf(path, sizeof path, "/v1/authors/%s/mute", author);
        apply(restorer, METHOD_PUT, path, NULL, "muting of author", author);
    }
}

void annotate_backup_restore_state(struct client *client, const json_t *state, bool is_new_cluster,
                                   json_t *omissions)
{
    struct errmsg why;
    json_t *current = NULL;
    if (annotate_backup_save_state(client, &current, &why) != ERR_OK) {
        omissions_add(omissions, "display names, subscriptions and muted authors: %s", why.text);
        return;
    }
    const struct restorer restorer = {.client = client,
                                      .saved = state,
                                      .current = current,
                                      .is_new_cluster = is_new_cluster,
                                      .omissions = omissions};
    restore_names(&restorer);
    restore_lists(&restorer);
    json_decref(current);
}
