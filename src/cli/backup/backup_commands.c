#include "cli/backup/backup_commands.h"

#include "cli/backup/backup_file.h"
#include "cli/backup/cluster_settings.h"
#include "cli/backup/contents.h"
#include "cli/backup/replicas.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "cli/util/part_file.h"
#include "cli/util/progress.h"
#include "json/members.h"

#include <sys/stat.h>
#include <unistd.h>

static const char *wanted_keyspace(const struct session *session)
{
    return session->options.text[OPTION_KEYSPACE];
}

// Returns the key count and digest of each keyspace as a JSON array. With `for_users`, it adds the
// keyspace names and leaves out the keyspaces whose keys were skipped.
static json_t *summary_of(const struct contents *contents, bool for_users)
{
    json_t *items = json_array();
    for (size_t i = 0; i < contents->count; i++) {
        const struct content *content = &contents->items[i];
        char digest[CONTENT_DIGEST_BYTES];
        if (for_users && content->is_omitted)
            continue;
        json_t *object = json_object();
        content_digest_text(content, digest);
        if (for_users)
            json_object_set_new(object, "name", json_string(content->name));
        json_object_set_new(object, "keys", json_integer((json_int_t)content->digest.count));
        json_object_set_new(object, "digest", json_string(digest));
        json_array_append_new(items, object);
    }
    return items;
}

static void warn(const struct contents *contents, bool has_signed_replicas)
{
    for (size_t i = 0; i < contents->count && !has_signed_replicas; i++)
        if (contents->items[i].is_omitted)
            fprintf(stderr,
                    "brusio: not included: the contents of signed keyspace '%s'; save them with a "
                    "backup of the whole cluster, or with 'brusio bundle export'\n",
                    contents->items[i].name);
    contents_warn(contents);
}

// --- backup

struct backup {
    struct backup_file file;
    struct buf entries; // the payload of the next block
    struct progress progress;
    bool shows_progress;
    bool is_stored; // false for a pipe, whose reader can still fail
    uint64_t keys;
    json_t *settings;  // owned; the cluster-wide settings (cluster_settings.h)
    json_t *omissions; // owned; messages about what the backup leaves out (omissions.h)
};

static enum err flush_entries(struct backup *backup, struct errmsg *detail)
{
    enum err error =
        backup->entries.length == 0
            ? ERR_OK
            : backup_file_write(&backup->file, BACKUP_ENTRIES, buf_slice(&backup->entries), detail);
    buf_clear(&backup->entries);
    return error;
}

static enum err write_backup_entry(void *context, size_t item, const struct snapshot_entry *entry,
                                   uint64_t left, struct errmsg *detail)
{
    struct backup *backup = context;
    struct snapshot_entry placed = *entry;
    placed.keyspace = (uint32_t)item;
    snapshot_entry_append(&backup->entries, &placed);
    backup->keys += snapshot_entry_chunk(entry).is_last;
    if (backup->shows_progress)
        progress_step(&backup->progress, left);
    return backup->entries.length >= BACKUP_BLOCK_BYTES ? flush_entries(backup, detail) : ERR_OK;
}

static enum err write_all(struct backup *backup, struct session *session, struct contents *contents,
                          struct errmsg *detail)
{
    enum err error = backup_file_begin(&backup->file, detail);
    if (error == ERR_OK)
        error = backup_file_write_json(&backup->file, BACKUP_CLUSTER, json_incref(backup->settings),
                                       detail);
    for (size_t i = 0; i < contents->count && error == ERR_OK; i++)
        error = backup_file_write_json(&backup->file, BACKUP_KEYSPACE,
                                       json_incref(contents->items[i].settings), detail);
    if (error == ERR_OK)
        error = contents_walk(contents, session, write_backup_entry, backup, detail);
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (error == ERR_OK)
        error = flush_entries(backup, detail);
    if (error == ERR_OK)
        error = replicas_save(&backup->file, session, contents, backup->settings, backup->omissions,
                              detail);
    return error == ERR_OK ? backup_file_write_json(&backup->file, BACKUP_END,
                                                    summary_of(contents, false), detail)
                           : error;
}

static bool sync_stdout_file(void)
{
    struct stat status;
    return fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode) &&
           fsync(STDOUT_FILENO) == 0;
}

// A backup of one keyspace has no cluster settings, but must know which of its items are hidden.
static enum err save_moderation(struct session *session, const struct contents *contents,
                                json_t *settings, struct errmsg *detail)
{
    const struct signed_family *family = session->signed_family;
    json_t *channels = json_object();
    json_t *state = NULL;
    for (size_t i = 0; i < contents->count; i++) {
        const char *channel = signed_family_channel(family, contents->items[i].name);
        if (channel != NULL)
            members_put(channels, channel, json_true());
    }
    enum err error = json_object_size(channels) == 0
                         ? ERR_OK
                         : family->save_moderation(&session->client, channels, &state, detail);
    json_object_set_new(settings, "application", state);
    json_decref(channels);
    return error;
}

static enum err back_up(struct session *session, struct backup *backup, struct contents *contents,
                        struct errmsg *detail)
{
    struct part_file file;
    enum err error = contents_find_complete(contents, session, wanted_keyspace(session), detail);
    if (error == ERR_OK)
        error = cluster_settings_fetch(session, wanted_keyspace(session) == NULL, &backup->settings,
                                       detail);
    if (error == ERR_OK && wanted_keyspace(session) != NULL)
        error = save_moderation(session, contents, backup->settings, detail);
    if (error == ERR_OK)
        error = part_file_begin(&file, session->words[0], detail);
    if (error != ERR_OK)
        return error;
    backup_file_init(&backup->file, file.stream);
    buf_init(&backup->entries, BACKUP_BLOCK_BYTES_MAX);
    progress_init(&backup->progress, &session->output, "slots");
    backup->shows_progress = file.path != NULL;
    error = part_file_end(&file, write_all(backup, session, contents, detail), detail);
    backup->is_stored =
        error == ERR_OK && (file.path == NULL ? sync_stdout_file() : file.target[0] != '\0');
    progress_end(&backup->progress);
    buf_release(&backup->entries);
    backup_file_release(&backup->file);
    return error;
}

// Updates the node's metric for the last backup.
static void record_backup(struct session *session)
{
    struct errmsg detail = {0};
    enum err error =
        client_ask_json(&session->client, METHOD_POST, "/v1/last-backup", NULL, NULL, &detail);
    if (error != ERR_OK)
        fprintf(stderr,
                "brusio: the backup is complete, but the node could not record its time: %s\n",
                detail.text);
}

enum exit_code backup_command(struct session *session)
{
    struct errmsg detail = {0};
    struct backup backup = {.keys = 0};
    struct contents contents = {.count = 0};
    bool to_stdout = part_file_is_stdout(session->words[0]);
    if (to_stdout && (session->output.terminal || session->output.json))
        return session_usage(session,
                             "cannot write a backup to standard output if that is a terminal or "
                             "--json is given; name a file, or redirect the output and omit "
                             "--json");
    backup.omissions = json_array();
    interrupt_init();
    enum err error = back_up(session, &backup, &contents, &detail);
    enum exit_code code;
    if (error != ERR_OK) {
        code = session_fail(session, error, &detail);
    } else {
        warn(&contents, members_have(backup.settings, "lineage"));
        omissions_print(backup.omissions, "not included");
        if (wanted_keyspace(session) == NULL && backup.is_stored)
            record_backup(session);
        if (session->output.json)
            output_json(json_pack("{ss,sb,so}", "status", "success", "one_moment",
                                  contents.one_moment, "keyspaces", summary_of(&contents, true)));
        else
            fprintf(to_stdout ? stderr : stdout, "backed up %llu keys of %zu keyspace%s\n",
                    (unsigned long long)backup.keys, contents.count,
                    contents.count == 1 ? "" : "s");
        code = session_finish(session);
    }
    json_decref(backup.settings);
    json_decref(backup.omissions);
    contents_release(&contents);
    return code;
}

enum exit_code record_backup_command(struct session *session)
{
    static const struct {
        const char *name;
        const char *path;
    } events[] = {{"stored", "/v1/last-backup"},
                  {"rehearsal-started", "/v1/last-rehearsal?state=started"},
                  {"rehearsal-passed", "/v1/last-rehearsal?state=passed"}};
    struct errmsg detail = {0};
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
        if (strcmp(session->words[0], events[i].name) != 0)
            continue;
        enum err error =
            client_ask_json(&session->client, METHOD_POST, events[i].path, NULL, NULL, &detail);
        if (error != ERR_OK)
            return session_fail(session, error, &detail);
        if (session->output.json)
            output_json(json_pack("{ss}", "status", "success"));
        return session_finish(session);
    }
    return session_usage(session, "EVENT must be stored, rehearsal-started or rehearsal-passed");
}

// --- digest

static void print_digests(const struct session *session, const struct contents *contents)
{
    static const char *const titles[] = {"NAME", ">KEYS", "DIGEST"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < contents->count; i++) {
        char digest[CONTENT_DIGEST_BYTES];
        if (contents->items[i].is_omitted)
            continue;
        content_digest_text(&contents->items[i], digest);
        grid_add_bytes(&grid, slice_of_text(contents->items[i].name));
        grid_add(&grid, COLOR_NONE, "%llu", (unsigned long long)contents->items[i].digest.count);
        grid_add(&grid, COLOR_NONE, "%s", digest);
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
}

enum exit_code digest_command(struct session *session)
{
    struct errmsg detail = {0};
    struct contents contents;
    enum exit_code code;
    interrupt_init();
    enum err error = contents_find(&contents, session, wanted_keyspace(session), &detail);
    if (error == ERR_OK)
        error = contents_walk(&contents, session, NULL, NULL, &detail);
    if (error != ERR_OK) {
        code = session_fail(session, error, &detail);
    } else {
        warn(&contents, false);
        if (session->output.json)
            output_json(json_pack("{ss,so}", "status", "success", "keyspaces",
                                  summary_of(&contents, true)));
        else
            print_digests(session, &contents);
        code = session_finish(session);
    }
    contents_release(&contents);
    return code;
}

// --- inspect-backup

static void print_backup(const struct session *session, const struct backup_reader *backup)
{
    static const char *const facts[] = {"time", "cluster", "release"};
    bool is_whole = !json_is_false(json_object_get(backup->cluster, "whole"));
    bool is_verified = !options_have(&session->options, OPTION_HEADER);
    if (session->output.json) {
        json_t *object = json_pack("{ss,sO?,sO?,sO?,sb}", "status", "success", "time",
                                   json_object_get(backup->cluster, "time"), "cluster",
                                   json_object_get(backup->cluster, "cluster"), "release",
                                   json_object_get(backup->cluster, "release"), "whole", is_whole);
        if (is_verified) {
            members_put_number(object, "bytes", backup->bytes);
            members_put(object, "keyspaces", summary_of(&backup->contents, true));
        }
        output_json(object);
        return;
    }
    if (is_verified)
        printf("the backup%s is intact\n", is_whole ? "" : " of one keyspace");
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        struct slice value = members_slice(backup->cluster, facts[i]);
        printf("%s: ", facts[i]);
        output_printable(stdout, value.length > 0 ? value : slice_of_text("not recorded"));
        putchar('\n');
    }
    if (is_verified)
        print_digests(session, &backup->contents);
}

enum exit_code inspect_backup_command(struct session *session)
{
    struct errmsg detail = {0};
    struct backup_reader backup;
    enum err error = options_have(&session->options, OPTION_HEADER)
                         ? backup_reader_open_header(&backup, session->words[0], &detail)
                         : backup_reader_open(&backup, session->words[0], &detail);
    if (error == ERR_OK)
        print_backup(session, &backup);
    backup_reader_release(&backup);
    return error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
}
