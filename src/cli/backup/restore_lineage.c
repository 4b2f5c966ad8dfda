#include "cli/backup/restore_lineage.h"

#include "cli/backup/cluster_settings.h"
#include "cli/session/node_clients.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#define PATH "/v1/lineage"

static const json_t *saved_lineage(const struct restore *restore)
{
    return json_object_get(restore->backup.cluster, "lineage");
}

// Takes ownership of `value`.
static enum err send_step(struct restore *restore, const char *step, json_t *value,
                          struct errmsg *detail)
{
    json_t *body = json_pack("{so*}", step, value);
    enum err error =
        client_ask_json(&restore->session->client, METHOD_POST, PATH, body, NULL, detail);
    json_decref(body);
    return error;
}

static bool are_ids_unused(const json_t *keyspaces, uint64_t next_id)
{
    for (size_t i = 0; i < json_array_size(keyspaces); i++)
        if (members_number(json_array_get(keyspaces, i), "id") < next_id)
            return false;
    return true;
}

static enum err begin(struct restore *restore, const json_t *current, struct errmsg *detail)
{
    const json_t *saved = saved_lineage(restore);
    json_t *root = json_object_get(saved, "root");
    if (json_equal(root, json_object_get(current, "root"))) {
        restore->keeps_lineage = json_is_true(json_object_get(current, "restoring"));
        return ERR_OK;
    }
    if (!restore->is_cluster_empty || members_number(current, "restored_ms") != 0 ||
        json_array_size(json_object_get(current, "keyspaces")) > 0 ||
        !are_ids_unused(json_object_get(saved, "keyspaces"),
                        members_number(current, "next_keyspace_id")))
        return errmsg_set(detail, ERR_INVALID, "the cluster already had keys or other keyspaces");
    json_t *fields =
        json_pack("{sO,sO,sO}", "root", root, "restored_ms", json_object_get(saved, "restored_ms"),
                  "next_keyspace_id", json_object_get(saved, "next_keyspace_id"));
    enum err error = send_step(restore, "begin", fields, detail);
    restore->keeps_lineage = error == ERR_OK;
    return error;
}

enum err restore_lineage_begin(struct restore *restore, struct errmsg *detail)
{
    const json_t *saved = saved_lineage(restore);
    json_t *current = NULL;
    if (saved == NULL || !restore_is_whole(restore) ||
        options_have(&restore->session->options, OPTION_REHEARSAL))
        return ERR_OK;
    enum err error =
        client_ask_json(&restore->session->client, METHOD_GET, PATH, NULL, &current, detail);
    if (error == ERR_OK)
        error = begin(restore, current, detail);
    json_decref(current);
    if (!cluster_settings_is_refusal(error))
        return error;
    if (json_array_size(json_object_get(saved, "keyspaces")) > 0)
        omissions_add(restore->omissions,
                      "the identity of the optimistic keyspaces, so existing roaming peers cannot "
                      "join this cluster: %s",
                      detail->text);
    return ERR_OK;
}

const json_t *restore_lineage_keyspaces(const struct restore *restore)
{
    return restore->keeps_lineage ? json_object_get(saved_lineage(restore), "keyspaces") : NULL;
}

enum err restore_lineage_create(struct restore *restore, json_t *keyspace, struct errmsg *detail)
{
    enum err error = send_step(restore, "keyspace", json_incref(keyspace), detail);
    return error == ERR_EXISTS ? ERR_OK : error; // an interrupted restore has created it
}

static void restore_author_key(struct restore *restore)
{
    const struct signed_family *family = restore->session->signed_family;
    const json_t *state = json_object_get(restore->backup.cluster, "application");
    struct node_clients *members;
    struct errmsg why = {""};
    if (family == NULL || state == NULL)
        return;
    bool is_everywhere = node_clients_open(restore->session, &members, &why) == ERR_OK;
    if (is_everywhere) {
        for (size_t i = 0; i < members->count; i++)
            is_everywhere &= family->restore_member(&members->clients[i], state, &why) == ERR_OK;
        node_clients_close(members);
    }
    if (!is_everywhere)
        omissions_add(restore->omissions,
                      "the author key on some members: %s; copy author.key to them from the node "
                      "that brusio is connected to, and restart them",
                      why.text);
}

static void restore_syncs(struct restore *restore)
{
    const json_t *pages = json_object_get(saved_lineage(restore), "syncs");
    struct errmsg why = {""};
    enum err error = ERR_OK;
    for (size_t i = 0; i < json_array_size(pages) && error == ERR_OK; i++)
        error = send_step(restore, "syncs", json_incref(json_array_get(pages, i)), &why);
    if (error != ERR_OK)
        omissions_add(restore->omissions, "the list of roaming peers: %s", why.text);
}

enum err restore_lineage_finish(struct restore *restore, struct errmsg *detail)
{
    if (!restore->keeps_lineage)
        return ERR_OK;
    restore_author_key(restore);
    restore_syncs(restore);
    return send_step(restore, "finish", json_true(), detail);
}
