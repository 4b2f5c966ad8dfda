// brusio restore: verifies the backup, plans what to do with each key, creates the keyspaces,
// restores the cluster's settings, writes the keys, and waits until every member has them.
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

enum { RESTORE_CONVERGENCE_WAIT_MS = 60000 };

struct outcome {
    json_t *tokens; // owned: the names of the restored tokens
    bool converged; // every member has the restored optimistic keyspaces
};

static bool await_members(struct restore *restore)
{
    struct convergence convergence;
    bool converged = true;
    convergence_init(&convergence, restore->session, RESTORE_CONVERGENCE_WAIT_MS);
    for (size_t i = 0; i < restore->backup.contents.count; i++) {
        const struct content *content = &restore->backup.contents.items[i];
        const struct client *holder;
        if (restore->destinations[i] != NULL && !content->is_strong && !content->is_family)
            converged &= convergence_await(&convergence, restore->destinations[i], &holder);
    }
    convergence_release(&convergence);
    return converged;
}

static enum err restore_moderation(struct restore *restore, struct errmsg *detail)
{
    const struct signed_family *family = restore->session->signed_family;
    const json_t *state = json_object_get(restore->backup.cluster, "application");
    json_t *channels = json_object();
    for (size_t i = 0; i < restore->backup.contents.count; i++) {
        const char *destination = restore->destinations[i];
        const char *channel =
            destination != NULL ? signed_family_channel(family, destination) : NULL;
        if (channel != NULL)
            members_put(channels, channel, json_true());
    }
    enum err error =
        json_object_size(channels) == 0
            ? ERR_OK
            : family->restore_moderation(&restore->session->client, state, channels, detail);
    json_decref(channels);
    return error;
}

static enum err restore_by_key(struct restore_plan *plan, struct outcome *outcome,
                               struct errmsg *detail)
{
    struct restore *restore = plan->restore;
    struct errmsg why = {""};
    enum err error = restore_moderation(restore, detail);
    if (error != ERR_OK)
        return error;
    error = restore_entries(plan, &why);
    if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "%.350s; %" PRIu64 " keys were restored; repeat the restore", why.text,
                          restore->keys);
    outcome->converged = await_members(restore);
    return ERR_OK;
}

static enum err restore_by_keyspace(struct restore_plan *plan, struct outcome *outcome,
                                    struct errmsg *detail)
{
    struct restore *restore = plan->restore;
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
    if (error == ERR_OK)
        error = restore_moderation(restore, detail);
    if (error != ERR_OK)
        return error;
    error = restore_entries(plan, &why);
    if (error != ERR_OK)
        return errmsg_set(detail, error,
                          "%.350s; %" PRIu64 " keys were restored; restore again with --replace",
                          why.text, restore->keys);
    if (state != NULL)
        session->signed_family->restore_state(&session->client, state, is_new_cluster,
                                              restore->omissions);
    outcome->converged = await_members(restore);
    error = restore_lineage_finish(restore, detail);
    if (error == ERR_OK && restore->rejected > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "restored %" PRIu64 " keys, but the cluster rejected %" PRIu64
                          " signed items; remove the causes that are listed above, and "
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
    if (error == ERR_OK)
        error = restore_check_rename(restore, detail);
    if (error != ERR_OK)
        return error;
    return restore_is_by_key(&restore->session->options) ? restore_select_existing(restore, detail)
                                                         : restore_check_keyspaces(restore, detail);
}

static bool is_confirmed(const struct restore_plan *plan)
{
    const struct session *session = plan->restore->session;
    if (!options_have(&session->options, OPTION_REPLACE) ||
        options_have(&session->options, OPTION_YES) || !session_asks(session))
        return true;
    restore_preview(plan);
    return session_confirm(session,
                           "Overwrite the changed keys, and delete those that the backup lacks?");
}

static enum err plan_and_execute(struct restore_plan *plan, struct outcome *outcome,
                                 struct errmsg *detail)
{
    const struct options *options = &plan->restore->session->options;
    bool is_dry_run = options_have(options, OPTION_DRY_RUN);
    enum err error =
        is_dry_run || restore_meets_keys(options) ? restore_plan_make(plan, detail) : ERR_OK;
    if (error == ERR_OK && is_dry_run)
        restore_preview(plan);
    if (error == ERR_OK)
        error = restore_check_eviction(plan, detail);
    if (error != ERR_OK || is_dry_run)
        return error;
    if (!is_confirmed(plan))
        return errmsg_set(detail, ERR_EXISTS, "the restore was cancelled, and has changed nothing");
    return restore_is_by_key(options) ? restore_by_key(plan, outcome, detail)
                                      : restore_by_keyspace(plan, outcome, detail);
}

static enum err run_steps(struct restore *restore, struct outcome *outcome, struct errmsg *detail)
{
    struct restore_plan plan;
    enum err error = open_and_select(restore, detail);
    if (error != ERR_OK)
        return error;
    restore_plan_init(&plan, restore);
    error = plan_and_execute(&plan, outcome, detail);
    restore_plan_release(&plan);
    return error;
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
                restore->keeps_lineage ? "synchronize every peer and device, and then " : "",
                restore->destinations[i]);
}

static void print_outcome(const struct restore *restore, const struct outcome *outcome)
{
    advise_resuming(restore);
    if (restore->session->output.json) {
        output_json(json_pack("{ss,sI,sI,sI,sO,sO,sb}", "status", "success", "keys",
                              (json_int_t)restore->keys, "unchanged",
                              (json_int_t)restore->unchanged, "deleted",
                              (json_int_t)restore->deleted, "tokens", outcome->tokens,
                              "not_restored", restore->omissions, "converged", outcome->converged));
        return;
    }
    printf("restored %" PRIu64 " key%s\n", restore->keys, restore->keys == 1 ? "" : "s");
    if (restore->unchanged > 0)
        printf("%" PRIu64 " of them needed no change\n", restore->unchanged);
    if (restore->deleted > 0)
        printf("deleted %" PRIu64 " key%s\n", restore->deleted, restore->deleted == 1 ? "" : "s");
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
    if (options_have(options, OPTION_EVICT) && !restore_is_by_key(options))
        return "--evict applies only to --match and --if-absent";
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
