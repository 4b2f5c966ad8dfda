#include "cli/backup/cluster_settings.h"

#include "cli/session/node_clients.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#include <inttypes.h>
#include <time.h>

enum {
    // Every key version starts with the cluster map's epoch. A restore raises the epoch to the
    // backup's epoch plus this margin. New versions then exceed any that the source cluster issued
    // after the backup. `brusio recover-voters` skips the same number of epochs.
    EPOCH_MARGIN = 1 << 16,
    // A backup in format 1 records no cluster map epoch, so a restore uses this one. It is high
    // enough even if the source cluster went through `brusio recover-voters` 15 times.
    EPOCH_AFTER_FORMAT_1 = 1 << 20,
    MAP_WAIT_MS = 5000,
    MAP_POLL_MS = 20,
};

#define NOT_NEW "the cluster is not new"

bool cluster_settings_is_refusal(enum err error)
{
    return error == ERR_NOT_YET || error == ERR_DENIED || error == ERR_FORBIDDEN ||
           error == ERR_INVALID;
}

// Copies the member `name` of the response to GET `path` into `settings`.
static enum err fetch(struct client *client, const char *path, const char *name, json_t *settings,
                      struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = client_ask_json(client, METHOD_GET, path, NULL, &answer, detail);
    json_object_set(settings, name, json_object_get(answer, name));
    json_decref(answer);
    return error;
}

// Returns the newest release that a member runs, or NULL if none is known. It is borrowed.
static json_t *newest_release(const json_t *nodes)
{
    json_t *newest = NULL;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *release = json_object_get(json_array_get(nodes, i), "version");
        if (json_is_string(release) &&
            (newest == NULL ||
             strverscmp(json_string_value(release), json_string_value(newest)) > 0))
            newest = release;
    }
    return newest;
}

static enum err fetch_identity(struct client *client, json_t *settings, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = client_ask_json(client, METHOD_GET, "/v1/nodes", NULL, &answer, detail);
    json_object_set(settings, "cluster", json_object_get(answer, "cluster"));
    json_object_set(settings, "epoch", json_object_get(answer, "epoch"));
    json_object_set(settings, "release", newest_release(json_object_get(answer, "nodes")));
    json_decref(answer);
    return error;
}

static enum err fetch_tokens(struct client *client, json_t *settings, struct errmsg *detail)
{
    return fetch(client, "/v1/tokens?hashes=true", "tokens", settings, detail);
}

// --- saving

static enum err fetch_lineage(struct client *client, json_t *settings, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = client_ask_json(client, METHOD_GET, "/v1/lineage", NULL, &answer, detail);
    if (error == ERR_OK)
        json_object_set(settings, "lineage", answer);
    json_decref(answer);
    return error;
}

static enum err fetch_whole(struct session *session, json_t *settings, struct errmsg *detail)
{
    struct client *client = &session->client;
    json_t *state = NULL;
    enum err error = fetch(client, "/v1/counters", "next_keyspace_id", settings, detail);
    if (error == ERR_OK)
        error = fetch(client, "/v1/lease", "lease_ms", settings, detail);
    if (error == ERR_OK)
        error = fetch(client, "/v1/time-limit", "time_limit_ms", settings, detail);
    if (error == ERR_OK)
        error = fetch_tokens(client, settings, detail);
    if (error == ERR_OK)
        error = fetch_lineage(client, settings, detail);
    if (error == ERR_OK && session->signed_family != NULL)
        error = session->signed_family->save_state(client, &state, detail);
    json_object_set_new(settings, "application", state);
    return error;
}

enum err cluster_settings_fetch(struct session *session, bool is_whole, json_t **settings,
                                struct errmsg *detail)
{
    *settings = json_object();
    members_put(*settings, "whole", json_boolean(is_whole));
    members_put(*settings, "time", members_new_time((uint64_t)time(NULL) * 1000));
    enum err error = fetch_identity(&session->client, *settings, detail);
    return error == ERR_OK && is_whole ? fetch_whole(session, *settings, detail) : error;
}

// --- restoring

enum err cluster_settings_raise(struct client *client, const char *counter, uint64_t value,
                                struct errmsg *detail)
{
    json_t *body = json_object();
    members_put_number(body, counter, value);
    enum err error = client_ask_json(client, METHOD_POST, "/v1/counters", body, NULL, detail);
    json_decref(body);
    return error;
}

// Returns the epoch of the node's cluster map, or 0 if the node does not reply.
static uint64_t epoch_at(struct client *client)
{
    struct errmsg ignored;
    json_t *identity = json_object();
    uint64_t epoch = fetch_identity(client, identity, &ignored) == ERR_OK
                         ? members_number(identity, "epoch")
                         : 0;
    json_decref(identity);
    return epoch;
}

static bool is_source(const json_t *saved, const json_t *current)
{
    return json_equal(json_object_get(saved, "cluster"), json_object_get(current, "cluster"));
}

static bool restores_strong_keyspace(const struct restore *restore)
{
    for (size_t i = 0; i < restore->backup.contents.count; i++)
        if (restore->destinations[i] != NULL && restore->backup.contents.items[i].is_strong)
            return true;
    return false;
}

// Raises the cluster's epoch above the backup's. A key version starts with the epoch (rule 13), so
// new versions then exceed those that the backed-up cluster issued.
static enum err restore_epoch(struct restore *restore, const json_t *current, struct errmsg *detail)
{
    const json_t *saved = restore->backup.cluster;
    uint64_t epoch = members_number(current, "epoch");
    uint64_t saved_epoch = members_number(saved, "epoch");
    uint64_t needed = saved == NULL ? EPOCH_AFTER_FORMAT_1 : saved_epoch + EPOCH_MARGIN;
    if (epoch >= needed || (is_source(saved, current) && epoch >= saved_epoch) ||
        !restores_strong_keyspace(restore))
        return ERR_OK;
    enum err error = cluster_settings_raise(&restore->session->client, "epoch", needed, detail);
    if (!cluster_settings_is_refusal(error))
        return error;
    omissions_add(restore->omissions,
                  "the cluster's epoch (the first part of each key version), so new versions "
                  "and lock fencing numbers may repeat earlier ones: %s",
                  detail->text);
    return ERR_OK;
}

static bool contains(const json_t *tokens, const json_t *token)
{
    for (size_t i = 0; i < json_array_size(tokens); i++)
        if (json_equal(json_object_get(json_array_get(tokens, i), "sha256"),
                       json_object_get(token, "sha256")))
            return true;
    return false;
}

// Returns NULL if the API token was restored, and otherwise the reason.
static const char *restore_token(struct client *client, const json_t *token, bool is_new_cluster,
                                 struct errmsg *why)
{
    const json_t *keyspaces = json_object_get(token, "keyspaces");
    if (!members_have(token, "sha256"))
        return "the backup does not contain the token's hash";
    if (keyspaces != NULL && json_array_size(keyspaces) == 0)
        return "all keyspaces that the token could access had been deleted";
    if (!is_new_cluster)
        return NOT_NEW ", and the token may have been revoked here";
    // Skip the API token while the epoch is below EPOCH_MARGIN. A later restore would treat the
    // cluster as new and add the token again, even if it had been revoked.
    if (epoch_at(client) < EPOCH_MARGIN)
        return "cannot mark the cluster as restored (by raising its epoch), so a later "
               "restore could bring the token back after you revoke it";
    return client_ask_json(client, METHOD_POST, "/v1/tokens", token, NULL, why) == ERR_OK
               ? NULL
               : why->text;
}

static void restore_tokens(struct restore *restore, json_t *current, bool is_new_cluster,
                           json_t *restored)
{
    struct client *client = &restore->session->client;
    const json_t *tokens = json_object_get(restore->backup.cluster, "tokens");
    struct errmsg why;
    if (json_array_size(tokens) > 0 && fetch_tokens(client, current, &why) != ERR_OK) {
        omissions_add(restore->omissions, "named tokens: %s", why.text);
        return;
    }
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        const char *name = json_string_value(json_object_get(token, "name"));
        if (name == NULL || contains(json_object_get(current, "tokens"), token))
            continue;
        const char *reason = restore_token(client, token, is_new_cluster, &why);
        if (reason == NULL)
            members_append(restored, json_string(name));
        else
            omissions_add(restore->omissions, "token '%s': %s", name, reason);
    }
}

// A duration that the cluster map holds.
struct duration_setting {
    const char *path;
    const char *member;
    const char *name;
    const char *command;
};

static void restore_duration(struct restore *restore, const struct duration_setting *setting,
                             json_t *current, bool is_new_cluster)
{
    struct client *client = &restore->session->client;
    uint64_t value_ms = members_number(restore->backup.cluster, setting->member);
    struct errmsg why;
    enum err error = fetch(client, setting->path, setting->member, current, &why);
    if (value_ms == 0 || members_number(current, setting->member) == value_ms)
        return;
    json_t *body = json_object();
    members_put_number(body, setting->member, value_ms);
    if (error != ERR_OK || !is_new_cluster ||
        client_ask_json(client, METHOD_PUT, setting->path, body, NULL, &why) != ERR_OK)
        omissions_add(restore->omissions,
                      "the %s of %" PRIu64 " ms: %s; set it with 'brusio %s %" PRIu64 "'",
                      setting->name, value_ms, is_new_cluster ? why.text : NOT_NEW,
                      setting->command, value_ms);
    json_decref(body);
}

static void restore_durations(struct restore *restore, json_t *current, bool is_new_cluster)
{
    static const struct duration_setting settings[] = {
        {"/v1/lease", "lease_ms", "lease", "lease"},
        {"/v1/time-limit", "time_limit_ms", "time limit", "time-limit"}};
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        restore_duration(restore, &settings[i], current, is_new_cluster);
}

// Waits until every reachable member has the latest cluster map. A primary that still had the
// previous map would give the restored keys versions from the old epoch.
static void await_map_everywhere(struct session *session)
{
    struct node_clients *members;
    struct errmsg ignored;
    uint64_t epoch = epoch_at(&session->client);
    if (node_clients_open(session, &members, &ignored) != ERR_OK)
        return;
    uint64_t deadline_ms = interrupt_now_ms() + MAP_WAIT_MS;
    for (size_t i = 0; i < members->count && interrupt_now_ms() < deadline_ms;) {
        uint64_t seen = epoch_at(&members->clients[i]);
        if (seen == 0 || seen >= epoch)
            i++;
        else
            interrupt_sleep(MAP_POLL_MS);
    }
    node_clients_close(members);
}

enum err cluster_settings_restore(struct restore *restore, json_t *tokens, bool *is_new_cluster,
                                  struct errmsg *detail)
{
    const json_t *saved = restore->backup.cluster;
    json_t *current = json_object();
    enum err error = fetch_identity(&restore->session->client, current, detail);
    if (error == ERR_OK)
        error = restore_epoch(restore, current, detail);
    // A restore takes the epoch past EPOCH_MARGIN, which marks the cluster as no longer new.
    *is_new_cluster = restore->is_cluster_empty && !is_source(saved, current) &&
                      members_number(current, "epoch") < EPOCH_MARGIN;
    if (error == ERR_OK && restore_is_whole(restore) && saved != NULL) {
        restore_tokens(restore, current, *is_new_cluster, tokens);
        restore_durations(restore, current, *is_new_cluster);
    } else if (error == ERR_OK && restore_is_whole(restore) && *is_new_cluster) {
        omissions_add(restore->omissions,
                      "named tokens and the lease length: the release that wrote this "
                      "backup did not save them");
    }
    if (error == ERR_OK && restores_strong_keyspace(restore))
        await_map_everywhere(restore->session);
    json_decref(current);
    return error;
}
