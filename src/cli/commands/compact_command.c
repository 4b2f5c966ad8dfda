#include "cli/commands/compact_command.h"

#include "base/number.h"
#include "cli/client/node_list.h"
#include "cli/session/node_clients.h"
#include "cli/util/interrupt.h"
#include "cli/util/progress.h"
#include "json/members.h"

#define COMPACTION_PATH "/v1/compaction"

enum { COMPACT_POLL_MS = 100 };

// The disk space of one node's store.
struct sizes {
    uint64_t before_bytes;
    uint64_t after_bytes;
};

static bool is_in_state(const json_t *status, const char *wanted)
{
    const char *state = json_string_value(json_object_get(status, "state"));
    return state != NULL && strcmp(state, wanted) == 0;
}

// Polls until the compaction has ended. `*status` is replaced with each reply.
static enum err await_compaction(struct session *session, struct client *client, json_t **status,
                                 struct errmsg *detail)
{
    struct progress progress;
    progress_init(&progress, &session->output, "entries");
    enum err error = ERR_OK;
    while (error == ERR_OK && is_in_state(*status, "running")) {
        if (members_number(*status, "entries_left") > 0)
            progress_step(&progress, members_number(*status, "entries_left"));
        json_decref(*status);
        *status = NULL;
        interrupt_sleep(COMPACT_POLL_MS);
        error = client_ask_json(client, METHOD_GET, COMPACTION_PATH, NULL, status, detail);
    }
    progress_end(&progress);
    if (error != ERR_OK || is_in_state(*status, "done"))
        return error;
    const char *message = json_string_value(json_object_get(*status, "message"));
    return errmsg_set(detail, ERR_IO, "%s",
                      message != NULL ? message : "the node was restarted; run the command again");
}

static enum err compact_through(struct session *session, struct client *client, struct sizes *out,
                                struct errmsg *detail)
{
    json_t *status = NULL;
    enum err error = client_ask_json(client, METHOD_GET, COMPACTION_PATH, NULL, &status, detail);
    out->before_bytes = members_number(status, "disk_bytes");
    json_decref(status);
    status = NULL;
    if (error == ERR_OK)
        error = client_ask_json(client, METHOD_POST, COMPACTION_PATH, NULL, &status, detail);
    if (error == ERR_OK)
        error = await_compaction(session, client, &status, detail);
    out->after_bytes = members_number(status, "disk_bytes");
    json_decref(status);
    return error;
}

static enum err compact_node(struct session *session, const struct node_list *list,
                             const struct node_entry *entry, struct sizes *out,
                             struct errmsg *detail)
{
    struct client client;
    enum err error = node_client_open_listed(session, list, entry, &client, detail);
    if (error != ERR_OK)
        return error;
    error = compact_through(session, &client, out, detail);
    client_release(&client);
    return error;
}

static void report_compaction(const struct session *session, uint64_t id, struct sizes sizes,
                              json_t *results)
{
    members_append(results, json_pack("{sI sI sI}", "node_id", (json_int_t)id, "bytes_before",
                                      (json_int_t)sizes.before_bytes, "bytes_after",
                                      (json_int_t)sizes.after_bytes));
    if (session->output.json)
        return;
    printf("node %llu: compacted from %.1f MiB to %.1f MiB\n", (unsigned long long)id,
           (double)sizes.before_bytes / (1 << 20), (double)sizes.after_bytes / (1 << 20));
    fflush(stdout);
}

// Compacts node `only`, or all nodes that are not down if `only` is 0. Stops at the first failure.
static enum err compact_nodes(struct session *session, const struct node_list *list, uint64_t only,
                              json_t *results, struct errmsg *detail)
{
    if (only != 0 && node_list_find(list, only) == NULL)
        return errmsg_set(detail, ERR_NOT_FOUND, "there is no node %llu; see 'brusio nodes'",
                          (unsigned long long)only);
    for (size_t i = 0; i < list->count; i++) {
        const struct node_entry *entry = &list->entries[i];
        struct errmsg cause = {0};
        struct sizes sizes;
        if (only != 0 && entry->id != only)
            continue;
        if (only == 0 && strcmp(entry->state, "down") == 0) {
            fprintf(stderr, "node %llu is down and was skipped\n", (unsigned long long)entry->id);
            continue;
        }
        enum err error = compact_node(session, list, entry, &sizes, &cause);
        if (error != ERR_OK)
            return errmsg_set(detail, error, "cannot compact node %llu: %s",
                              (unsigned long long)entry->id, cause.text);
        report_compaction(session, entry->id, sizes, results);
    }
    return ERR_OK;
}

enum exit_code compact_command(struct session *session)
{
    uint64_t only = 0;
    if (session->word_count > 0 && !number_parse(session->words[0], 1, INT64_MAX, &only))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    struct errmsg detail = {0};
    struct node_list list;
    json_t *results = json_array();
    node_list_init(&list);
    enum err error = node_list_fetch(&list, &session->client, &detail);
    if (error == ERR_OK)
        error = compact_nodes(session, &list, only, results, &detail);
    if (error == ERR_OK && session->output.json)
        output_json(json_pack("{ss sO}", "status", "success", "nodes", results));
    json_decref(results);
    node_list_release(&list);
    return error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
}
