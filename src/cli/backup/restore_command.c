// brusio restore: verifies the backup, creates its keyspaces, restores the cluster's settings,
// writes the keys, and waits until every member has them.
#include "cli/backup/backup_commands.h"

#include "cli/backup/cluster_settings.h"
#include "cli/backup/convergence.h"
#include "cli/backup/replicas.h"
#include "cli/backup/restore_entries.h"
#include "cli/backup/restore_keyspaces.h"
#include "cli/backup/restore_lineage.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "json/members.h"

#include <inttypes.h>
#include <stdlib.h>

enum { CONVERGENCE_WAIT_MS = 60000 };

struct outcome {
    json_t *tokens; // owned: the names of the restored tokens
    bool converged; // every member has the restored optimistic keyspaces
};

static bool await_members(struct restore *restore)
{
    struct convergence convergence;
    bool converged = true;
    convergence_init(&convergence, restore->session, CONVERGENCE_WAIT_MS);
    for (size_t i = 0; i < restore->backup.contents.count; i++) {
        const struct content *content = &restore->backup.contents.items[i];
        const struct client *holder;
        if (restore->destinations[i] != NULL && !content->is_strong && !content->is_family)
            converged &= convergence_await(&convergence, restore->destinations[i], &holder);
    }
    convergence_release(&convergence);
    return converged;
}

static enum err restore_matching(struct restore *restore, struct outcome *outcome,
                                 struct errmsg *detail)
{
    struct errmsg why = {""};
    enum err error = restore_select_existing(restore, detail);
    if (error != ERR_OK)
        return error;
    error = restore_entries(restore, &why);
    if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "%.350s; %" PRIu64 " keys were written; repeat the restore", why.text,
                          restore->keys);
    outcome->converged = await_members(restore);
    return ERR_OK;
}

static enum err run_steps(struct restore *restore, struct outcome *outcome, struct errmsg *detail)
{
    struct session *session = restore->session;
    bool is_new_cluster = false;
    enum err error = backup_reader_open(&restore->backup, session->words[0], detail);
    if (error == ERR_OK && restore->backup.has_unsupported_types)
        error = errmsg_set(detail, ERR_VERSION,
                           "the backup contains value types that this release cannot write; "
                           "restore it with a newer brusio");
    if (error == ERR_OK && options_have(&session->options, OPTION_MATCH))
        return restore_matching(restore, outcome, detail);
    if (error == ERR_OK)
        error = restore_keyspaces(restore, detail);
    if (error == ERR_OK)
        error = cluster_settings_restore(restore, outcome->tokens, &is_new_cluster, detail);
    struct errmsg why = {""};
    if (error == ERR_OK && (error = replicas_restore(restore, &why)) != ERR_OK)
        return errmsg_set(detail, error, "%.400s; restore again with --replace", why.text);
    // An interrupted restore may not have reached the people yet.
    is_new_cluster |= restore->keeps_lineage;
    const json_t *state = restore_is_whole(restore) && session->signed_family != NULL
                              ? json_object_get(restore->backup.cluster, "application")
                              : NULL;
    if (error == ERR_OK && state != NULL)
        error = session->signed_family->restore_authors(&session->client, state, is_new_cluster,
                                                        restore->omissions, detail);
    if (error != ERR_OK)
        return error;
    error = restore_entries(restore, &why);
    if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "%.350s; %" PRIu64 " keys were written; restore again with --replace",
                          why.text, restore->keys);
    if (state != NULL)
        session->signed_family->restore_state(&session->client, state, is_new_cluster,
                                              restore->omissions);
    outcome->converged = await_members(restore);
    error = restore_lineage_finish(restore, detail);
    if (error == ERR_OK && restore->rejected > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "restored %" PRIu64 " keys, but the cluster rejected %" PRIu64
                          " signed items; if a member runs an older release, upgrade it and "
                          "restore again with --replace",
                          restore->keys, restore->rejected);
    return error;
}

static void advise_resuming(const struct restore *restore)
{
    if (options_have(&restore->session->options, OPTION_MATCH))
        return;
    for (size_t i = 0; i < restore->backup.contents.count; i++)
        if (restore->destinations[i] != NULL && restore->backup.contents.items[i].is_first_wins)
            fprintf(
                stderr,
                "brusio: new writes to '%s' stay tentative; %srun 'brusio keyspaces resume %s'\n",
                restore->destinations[i],
                restore->keeps_lineage ? "synchronize every peer, and then " : "",
                restore->destinations[i]);
}

static void print_outcome(const struct restore *restore, const struct outcome *outcome)
{
    advise_resuming(restore);
    if (restore->session->output.json) {
        output_json(json_pack("{ss,sI,sO,sO,sb}", "status", "success", "keys",
                              (json_int_t)restore->keys, "tokens", outcome->tokens, "not_restored",
                              restore->omissions, "converged", outcome->converged));
        return;
    }
    printf("restored %" PRIu64 " keys\n", restore->keys);
    for (size_t i = 0; i < json_array_size(outcome->tokens); i++)
        printf("restored token %s\n", json_string_value(json_array_get(outcome->tokens, i)));
}

enum exit_code restore_command(struct session *session)
{
    struct errmsg detail = {0};
    if (options_have(&session->options, OPTION_MATCH) &&
        options_have(&session->options, OPTION_REHEARSAL))
        return session_usage(
            session, "--match writes into existing keyspaces, so it cannot be a --rehearsal");
    struct restore restore = {
        .session = session, .omissions = json_array(), .size_limits = json_object()};
    struct outcome outcome = {.tokens = json_array(), .converged = true};
    interrupt_init();
    enum err error = run_steps(&restore, &outcome, &detail);
    restore_size_limits(&restore);
    omissions_print(restore.omissions, "not restored");
    if (!outcome.converged)
        fprintf(stderr, "brusio: could not confirm that every member has the restored optimistic "
                        "keyspaces; replication continues in the background\n");
    if (error == ERR_OK)
        print_outcome(&restore, &outcome);
    enum exit_code code =
        error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
    json_decref(outcome.tokens);
    json_decref(restore.omissions);
    json_decref(restore.size_limits);
    free(restore.destinations);
    backup_reader_release(&restore.backup);
    return code;
}
