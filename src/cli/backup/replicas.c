#include "cli/backup/replicas.h"

#include "base/percent.h"
#include "cli/backup/cluster_settings.h"
#include "cli/client/kv.h"
#include "cli/client/space.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#include <inttypes.h>
#include <string.h>

enum { REPLICAS_PATH_BYTES_MAX = 4096 };

static enum err ask(struct client *client, const char *name, struct request request,
                    struct answer *answer, struct errmsg *detail)
{
    struct buf path;
    buf_init(&path, REPLICAS_PATH_BYTES_MAX);
    buf_append_slice(&path, slice_of_text("/v1/replicas/"));
    percent_append(&path, slice_of_text(name));
    buf_append_u8(&path, 0);
    request.path = (const char *)path.bytes;
    enum err error = path.overflown ? errmsg_set(detail, ERR_TOO_LARGE, "the name is too long")
                                    : client_ask(client, &request, answer, detail);
    buf_release(&path);
    return error;
}

static struct content *find_content(const struct contents *contents, const char *name)
{
    for (size_t i = 0; i < contents->count; i++)
        if (strcmp(contents->items[i].name, name) == 0)
            return &contents->items[i];
    return NULL;
}

// Entries would turn tentative values into new writes, and have no outcomes.
static bool needs_replica(const struct content *content)
{
    return content != NULL && content->is_first_wins;
}

// --- saving

struct saver {
    struct backup_file *file;
    json_t *header; // owned; NULL once it has been written
    enum err error;
    struct errmsg detail;
};

static void save_piece(void *context, struct slice piece)
{
    struct saver *saver = context;
    if (saver->header != NULL)
        saver->error =
            backup_file_write_json(saver->file, BACKUP_REPLICA, saver->header, &saver->detail);
    saver->header = NULL;
    if (saver->error == ERR_OK)
        saver->error = backup_file_write(saver->file, BACKUP_BUNDLE, piece, &saver->detail);
}

static enum err save(struct backup_file *file, struct client *client, const char *name,
                     uint64_t conflicts, struct errmsg *detail)
{
    struct answer answer;
    struct saver saver = {
        .file = file,
        .header = json_pack("{ss,sI}", "name", name, "conflicts", (json_int_t)conflicts)};
    struct request request = {.method = METHOD_GET, .take = save_piece, .context = &saver};
    answer_init(&answer);
    enum err error = ask(client, name, request, &answer, detail);
    answer_release(&answer);
    json_decref(saver.header);
    if (saver.error != ERR_OK)
        *detail = saver.detail;
    return saver.error != ERR_OK ? saver.error : error;
}

// Returns the names as the keys of an object, in the order in which they must be restored.
static json_t *list_names(const struct contents *contents, const json_t *lineage)
{
    const json_t *listed = json_object_get(lineage, "replicas");
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(listed); i++)
        json_object_set_new(names, json_string_value(json_array_get(listed, i)), json_true());
    for (size_t i = 0; i < contents->count; i++) {
        const struct content *content = &contents->items[i];
        if (!content->is_strong && !content->is_family && (!content->is_signed || lineage != NULL))
            json_object_set_new(names, content->name, json_true());
    }
    return names;
}

// A replica with one version per key has no conflicts, which saves a scan.
static bool may_have_conflicts(struct client *client, const struct content *content)
{
    struct errmsg ignored;
    json_t *answer = NULL;
    enum err error = space_stability(client, content->name, &answer, &ignored);
    uint64_t versions = members_number(json_object_get(answer, "versions"), "live");
    json_decref(answer);
    return error != ERR_OK || versions != content->digest.count;
}

// Counts the keys whose plain entries lack a losing version. A restore reports them if it cannot
// use the replica.
static enum err count_conflicts(struct client *client, const struct content *content,
                                uint64_t *count, struct errmsg *detail)
{
    json_t *page = NULL;
    enum err error = ERR_OK;
    *count = 0;
    if (content == NULL || content->is_signed || needs_replica(content) ||
        content->digest.count == 0 || !may_have_conflicts(client, content))
        return ERR_OK;
    do {
        json_t *previous = page;
        error = kv_conflicts(client, content->name, NULL, members_slice(previous, "cursor"), &page,
                             detail);
        json_decref(previous);
        if (json_is_true(json_object_get(page, "reset")))
            *count = 0;
        *count += json_array_size(json_object_get(page, "changes"));
    } while (json_is_true(json_object_get(page, "more")));
    json_decref(page);
    return error;
}

static enum err save_counted(struct backup_file *file, struct client *client, const char *name,
                             const struct content *content, uint64_t *conflicts,
                             struct errmsg *detail)
{
    enum err error = count_conflicts(client, content, conflicts, detail);
    return error == ERR_OK ? save(file, client, name, *conflicts, detail) : error;
}

static enum err save_from_any(struct backup_file *file, struct session *session,
                              struct contents *contents, const char *name, json_t *omissions,
                              struct errmsg *detail)
{
    const struct content *content = find_content(contents, name);
    const struct client *holder = NULL;
    uint64_t conflicts = 0;
    // Clients cannot address a reserved keyspace, and the registry has the same records.
    if (content == NULL && name[0] != '_')
        contents->converged &= convergence_await(&contents->convergence, name, &holder);
    enum err error = save_counted(file, &session->client, name, content, &conflicts, detail);
    if (error == ERR_NOT_FOUND && content != NULL)
        convergence_await(&contents->convergence, name, &holder);
    if (error == ERR_NOT_FOUND && holder != NULL) {
        struct client other = *holder;
        error = save_counted(file, &other, name, content, &conflicts, detail);
    }
    // A channel that no member stores has no replica, and only an admin token may read one.
    bool is_absent = error == ERR_NOT_FOUND && (content == NULL || content->digest.count == 0);
    if ((!is_absent && error != ERR_FORBIDDEN) || needs_replica(content))
        return error;
    if (conflicts > 0)
        omissions_add(omissions,
                      "the losing versions of %" PRIu64 " keys in '%s': they need an admin token",
                      conflicts, name);
    return ERR_OK;
}

enum err replicas_save(struct backup_file *file, struct session *session, struct contents *contents,
                       const json_t *settings, json_t *omissions, struct errmsg *detail)
{
    json_t *names = list_names(contents, json_object_get(settings, "lineage"));
    enum err error = ERR_OK;
    for (void *at = json_object_iter(names); at != NULL && error == ERR_OK;
         at = json_object_iter_next(names, at))
        error = save_from_any(file, session, contents, json_object_iter_key(at), omissions, detail);
    json_decref(names);
    return error;
}

// --- restoring

static enum err import(struct client *client, const char *name, FILE *bundle, struct errmsg *detail)
{
    struct request request = {
        .method = METHOD_POST, .upload = bundle, .content_type = "application/octet-stream"};
    struct answer answer;
    answer_init(&answer);
    enum err error = ask(client, name, request, &answer, detail);
    json_t *result = json_loadb((const char *)answer.body.bytes, answer.body.length, 0, NULL);
    if (error == ERR_OK && !json_is_true(json_object_get(result, "closed")))
        error = errmsg_set(detail, ERR_FULL,
                           "the node refused some writes to '%.200s'; check its free space", name);
    json_decref(result);
    answer_release(&answer);
    return error;
}

static enum err restore_replica(void *context, const json_t *header, FILE *bundle,
                                struct errmsg *detail)
{
    struct restore *restore = context;
    const struct contents *contents = &restore->backup.contents;
    const char *name = json_string_value(json_object_get(header, "name"));
    struct content *content = find_content(contents, name);
    uint64_t conflicts = members_number(header, "conflicts");
    if (content != NULL)
        name = restore->destinations[content - contents->items];
    if (name == NULL || (!restore->keeps_lineage && (content == NULL || content->is_signed)))
        return ERR_OK;
    enum err error = import(&restore->session->client, name, bundle, detail);
    if (content != NULL)
        content->has_replica = error == ERR_OK;
    // A channel that was deleted during the backup is missing, or foreign if it was created again.
    bool is_deleted = error == ERR_NOT_FOUND || error == ERR_FOREIGN;
    if (needs_replica(content) ||
        (error != ERR_EXISTS && !is_deleted && !cluster_settings_is_refusal(error)))
        return error;
    if (restore->keeps_lineage)
        omissions_add(restore->omissions, "the history of '%s': %s", name, detail->text);
    else if (conflicts > 0)
        omissions_add(restore->omissions, "the losing versions of %" PRIu64 " keys in '%s': %s",
                      conflicts, name, detail->text);
    return ERR_OK;
}

enum err replicas_restore(struct restore *restore, struct errmsg *detail)
{
    return backup_reader_walk_replicas(&restore->backup, restore_replica, restore, detail);
}
