// brusio restore: verifies the backup, creates its keyspaces, restores the cluster's settings,
// writes the keys, and waits until every member has them.
#include "cli/backup/backup_commands.h"

#include "cli/backup/cluster_settings.h"
#include "cli/backup/convergence.h"
#include "cli/backup/replicas.h"
#include "cli/backup/restore_entries.h"
#include "cli/backup/restore_keyspaces.h"
#include "cli/backup/restore_lineage.h"
#include "cli/backup/restore_preview.h"
#include "cli/backup/restore_selection.h"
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

static enum err restore_by_key(struct restore *restore, struct outcome *outcome,
                               struct errmsg *detail)
{
    struct errmsg why = {""};
    enum err error = restore_entries(restore, &why);
    if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "%.350s; %" PRIu64 " keys were written; repeat the restore", why.text,
                          restore->keys);
    outcome->converged = await_members(restore);
    return ERR_OK;
}

static enum err restore_by_keyspace(struct restore *restore, struct outcome *outcome,
                                    struct errmsg *detail)
{
    struct session *session = restore->session;
    bool is_new_cluster = false;
    enum err error = restore_keyspaces(restore, detail);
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

static enum err open_and_select(struct restore *restore, struct errmsg *detail)
{
    enum err error = backup_reader_open(&restore->backup, restore->session->words[0], detail);
    if (error == ERR_OK && restore->backup.has_unsupported_types)
        error = errmsg_set(detail, ERR_VERSION,
                           "the backup contains value types that this release cannot write; "
                           "restore it with a newer brusio");
    if (error == ERR_OK)
        error = restore_select(restore, detail);
    if (error != ERR_OK)
        return error;
    return restore_is_by_key(&restore->session->options) ? restore_select_existing(restore, detail)
                                                         : restore_check_keyspaces(restore, detail);
}

static bool is_confirmed(struct restore *restore)
{
    const struct session *session = restore->session;
    struct errmsg why = {""};
    if (!options_have(&session->options, OPTION_REPLACE) ||
        options_have(&session->options, OPTION_YES) || !session_asks(session))
        return true;
    // A keyspace that cannot be read may be the reason for the restore.
    if (restore_preview(restore, &why) != ERR_OK)
        fprintf(stderr, "brusio: cannot compare the backup with the cluster: %s\n", why.text);
    return !interrupt_seen() &&
           session_confirm(session,
                           "Overwrite the changed keys, and delete those that the backup lacks?");
}

static enum err run_steps(struct restore *restore, struct outcome *outcome, struct errmsg *detail)
{
    const struct options *options = &restore->session->options;
    enum err error = open_and_select(restore, detail);
    if (error != ERR_OK)
        return error;
    if (options_have(options, OPTION_DRY_RUN))
        return restore_preview(restore, detail);
    if (!is_confirmed(restore))
        return errmsg_set(detail, ERR_EXISTS, "the restore was cancelled, and has changed nothing");
    return restore_is_by_key(options) ? restore_by_key(restore, outcome, detail)
                                      : restore_by_keyspace(restore, outcome, detail);
}

static void advise_resuming(const struct restore *restore)
{
    if (restore_is_by_key(&restore->session->options))
        return;
    for (size_t i = 0; i < restore->backup.contents.count; i++)
        if (restore->destinations[i] != NULL && restore->backup.contents.items[i].is_first_wins)
            fprintf(
                stderr,
                "brusio: new writes to '%s' stay tentative; %srun 'brusio keyspaces resume %s'\n",
                restore->destinations[i],
                restore->keeps_lineage ? "synchronize every peer and device, repeat the "
                                         "writes that devices list as lost, and then "
                                       : "",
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
    printf("restored %" PRIu64 " key%s\n", restore->keys, restore->keys == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(outcome->tokens); i++)
        printf("restored token %s\n", json_string_value(json_array_get(outcome->tokens, i)));
}

// Returns why the options cannot be combined, or NULL.
static const char *find_conflict(const struct options *options)
{
    if (restore_is_by_key(options) && options_have(options, OPTION_REHEARSAL))
        return "--match and --if-absent write into existing keyspaces, so they "
               "cannot be a --rehearsal";
    if (options_have(options, OPTION_IF_ABSENT) && options_have(options, OPTION_REPLACE))
        return "--if-absent keeps all existing keys, so it cannot be combined with --replace";
    if (options_have(options, OPTION_AS) && !options_have(options, OPTION_KEYSPACE))
        return "--as renames one keyspace; select it with --keyspace";
    return NULL;
}

enum exit_code restore_command(struct session *session)
{
    struct errmsg detail = {0};
    const char *conflict = find_conflict(&session->options);
    if (conflict != NULL)
        return session_usage(session, "%s", conflict);
    struct restore restore = {.session = session,
                              .new_names = json_array(),
                              .omissions = json_array(),
                              .size_limits = json_object()};
    struct outcome outcome = {.tokens = json_array(), .converged = true};
    interrupt_init();
    enum err error = run_steps(&restore, &outcome, &detail);
    restore_size_limits(&restore);
    omissions_print(restore.omissions, "not restored");
    if (!outcome.converged)
        fprintf(stderr, "brusio: could not confirm that every member has the restored optimistic "
                        "keyspaces; replication continues in the background\n");
    if (error == ERR_OK && !options_have(&session->options, OPTION_DRY_RUN))
        print_outcome(&restore, &outcome);
    enum exit_code code =
        error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
    json_decref(outcome.tokens);
    json_decref(restore.omissions);
    json_decref(restore.size_limits);
    json_decref(restore.new_names);
    free(restore.destinations);
    backup_reader_release(&restore.backup);
    return code;
}
