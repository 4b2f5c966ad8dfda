#include "front/resp/admin/saves.h"

#include "base/check.h"
#include "base/log.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    US_PER_S = 1000 * 1000,
    SAVE_PAUSE_FACTOR = 9, // invariant 4
    SAVE_RETRY_US = 5 * US_PER_S,
    SAVE_RETRY_DOUBLINGS_MAX = 6
};

// A write counts when it has ended, so none that a save misses counts as saved.
static uint64_t count_writes(const struct resp *resp)
{
    return host_request_stats(resp->host)->operations[CLASS_WRITE].succeeded;
}

static bool is_saving(const struct saves *saves)
{
    return saves->started > saves->ended;
}

static bool is_single_node(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    return map != NULL && map->node_count == 1;
}

void saves_init(struct resp *resp)
{
    const struct resp_process *process = &resp->process;
    uint64_t time_s =
        resp->settings.snapshot_file != NULL ? process->ops->snapshot_time_s(process->self) : 0;
    *resp->saves = (struct saves){.saved_us = resp->began_us,
                                  .saved_time_s = time_s != 0 ? time_s : resp_utc_ms(resp) / 1000};
    resp->saves->has_found_retired =
        time_s != 0 && process->ops->is_snapshot_retired(process->self);
}

// --- running saves

static void note_save_failure(struct resp *resp)
{
    struct saves *saves = resp->saves;
    unsigned doublings =
        saves->failures < SAVE_RETRY_DOUBLINGS_MAX ? saves->failures : SAVE_RETRY_DOUBLINGS_MAX;
    saves->failures++;
    saves->resume_us += (uint64_t)SAVE_RETRY_US << doublings;
    log_line(LOG_ERROR, "cannot save %s: %s", resp->settings.snapshot_file, saves->failure.text);
}

static void end_save(struct resp *resp, enum err error)
{
    struct saves *saves = resp->saves;
    uint64_t now_us = resp_now_us(resp);
    saves->ended = saves->started;
    saves->duration_us = now_us - saves->started_us;
    saves->resume_us = now_us + SAVE_PAUSE_FACTOR * saves->duration_us;
    if (error != ERR_OK) {
        note_save_failure(resp);
        return;
    }
    saves->succeeded = saves->ended;
    saves->failures = 0;
    saves->saved_us = now_us;
    saves->saved_writes = saves->started_writes;
    saves->saved_time_s = resp_utc_ms(resp) / 1000;
    log_line(LOG_INFO, "saved %s in %" PRIu64 " ms", resp->settings.snapshot_file,
             saves->duration_us / 1000);
}

// The node may have crashed after writes that the file lacks, so its start counts as a change.
static uint64_t count_unsaved_changes(const struct resp *resp)
{
    return count_writes(resp) - resp->saves->saved_writes + (resp->saves->succeeded == 0);
}

static void retire_if_outdated(const struct resp *resp)
{
    if (count_unsaved_changes(resp) > 0)
        resp->process.ops->retire_snapshot(resp->process.self);
}

static void begin_save(struct resp *resp)
{
    struct saves *saves = resp->saves;
    CHECK(!is_saving(saves));
    if (resp->holds_commands) // a save that was running may have replaced the placeholder
        retire_if_outdated(resp);
    saves->started++;
    saves->started_us = resp_now_us(resp);
    saves->started_writes = count_writes(resp);
    enum err error = resp->process.ops->start_save(resp->process.self, &saves->failure);
    if (error != ERR_OK)
        end_save(resp, error);
}

static bool is_save_point_due(const struct resp *resp)
{
    const struct saves *saves = resp->saves;
    if (resp->run_us < saves->resume_us || resp->holds_commands || !host_is_serving(resp->host))
        return false;
    return (saves->has_found_retired && saves->succeeded == 0) ||
           save_points_are_reached(&resp->settings.save_points,
                                   (resp_now_us(resp) - saves->saved_us) / US_PER_S,
                                   count_unsaved_changes(resp));
}

void saves_update(struct resp *resp)
{
    struct saves *saves = resp->saves;
    if (resp->settings.snapshot_file == NULL)
        return;
    if (is_saving(saves)) {
        enum err error = resp->process.ops->poll_save(resp->process.self, &saves->failure);
        if (error == ERR_BUSY)
            return;
        end_save(resp, error);
    }
    if (saves->wanted > saves->started || is_save_point_due(resp))
        begin_save(resp);
}

// Returns the number of a save that begins after this call.
static uint64_t want_save(struct resp *resp)
{
    uint64_t number = resp->saves->wanted = resp->saves->started + 1;
    saves_update(resp);
    return number;
}

// --- the shutdown

// A node that has others to hand over to must not keep its clients waiting.
static bool saves_at_shutdown(const struct resp *resp)
{
    const struct saves *saves = resp->saves;
    bool is_wanted =
        saves->shutdown == SHUTDOWN_SAVE ||
        (saves->shutdown != SHUTDOWN_NOSAVE && !resp->settings.save_points.skips_shutdown);
    return is_wanted && resp->settings.snapshot_file != NULL && is_single_node(resp) &&
           host_is_serving(resp->host);
}

// A blocked command needs another client's write to continue, which can no longer start.
static bool has_running_commands(const struct resp *resp)
{
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        const struct client *client = LIST_ITEM(at, struct client, link);
        bool is_running = client->task.under_way || client->batch->count > 0;
        if (is_running && !client->task.is_delayed && !batch_is_blocked(client->batch))
            return true;
    }
    return false;
}

bool saves_delay_stop(struct resp *resp, bool is_overdue)
{
    struct saves *saves = resp->saves;
    if (host_failure(resp->host) != ERR_OK)
        return false;
    if (saves->final_number != 0)
        return saves->ended < saves->final_number;
    if (!saves_at_shutdown(resp))
        return false;
    if (!resp->holds_commands)
        retire_if_outdated(resp);
    resp->holds_commands = true;
    if (is_overdue || !has_running_commands(resp)) {
        log_line(LOG_INFO, "saving %s before stopping", resp->settings.snapshot_file);
        saves->final_number = want_save(resp);
    }
    return true;
}

// --- INFO

void saves_append_info(struct buf *out, const struct resp *resp)
{
    const struct saves *saves = resp->saves;
    int64_t running_s = (int64_t)(resp_now_us(resp) - saves->started_us) / US_PER_S;
    buf_append_format(out,
                      "rdb_changes_since_last_save:%" PRIu64 "\r\nrdb_bgsave_in_progress:%d\r\n"
                      "rdb_last_save_time:%" PRIu64 "\r\n",
                      count_writes(resp) - saves->saved_writes, is_saving(saves),
                      saves->saved_time_s);
    // Without these fields, a job that checks its BGSAVE fails if the node has no snapshot file.
    if (resp->settings.snapshot_file != NULL)
        buf_append_format(out,
                          "rdb_last_bgsave_status:%s\r\nrdb_last_bgsave_time_sec:%" PRId64
                          "\r\nrdb_current_bgsave_time_sec:%" PRId64 "\r\nrdb_saves:%" PRIu64
                          "\r\n",
                          saves->failures == 0 ? "ok" : "err",
                          saves->ended > 0 ? (int64_t)saves->duration_us / US_PER_S : -1,
                          is_saving(saves) ? running_s : -1, saves->started);
}

// --- commands

// Libraries probe for these commands, and fall back only after "unknown command". The flag WRITES
// would give them the role too, but also the routing of a write.
static bool admit_save(struct client *client)
{
    struct slice typed = client_argument(client, 0);
    if (client->resp->settings.snapshot_file == NULL) {
        writer_error(&client->out,
                     "ERR unknown command '%.*s': every write is already stored; `brusio backup` "
                     "makes a copy, and the setting redis-snapshot-file enables this command",
                     (int)typed.length, (const char *)typed.bytes);
        return false;
    }
    if (role_includes(client->access.permit.role, ROLE_WRITE))
        return true;
    client_log_refusal(client, "the token may not save a snapshot");
    writer_error(&client->out,
                 "NOPERM User %s has no permissions to run the '%s' command: it needs a token with "
                 "the role write",
                 access_name(&client->access), client->profile.recent->name);
    return false;
}

static void refuse_failed_save(struct client *client)
{
    writer_error(&client->out, "ERR cannot save the snapshot: %s",
                 client->resp->saves->failure.text);
}

static void await_save(struct client *client)
{
    const struct saves *saves = client->resp->saves;
    uint64_t number = *(const uint64_t *)client->task.work;
    if (saves->succeeded >= number) {
        writer_status(&client->out, "OK");
    } else if (saves->ended >= number) {
        refuse_failed_save(client);
    } else {
        client_then(client, await_save);
        client_delay(client);
    }
}

// Redis fails during another save, but redis-cli exits with 0 then, and a job copies an old file.
static void handle_save(struct client *client)
{
    if (!admit_save(client))
        return;
    uint64_t number = want_save(client->resp);
    client->task.work = memory_copy(&number, sizeof number);
    client->task.end_work = free;
    await_save(client);
}

static void handle_bgsave(struct client *client)
{
    const struct saves *saves = client->resp->saves;
    size_t count = client_argument_count(client);
    if (!admit_save(client))
        return;
    if (count > 2 || (count == 2 && !client_argument_is(client, 1, "schedule"))) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    if (is_saving(saves)) {
        writer_error(&client->out, "ERR Background save already in progress");
        return;
    }
    begin_save(client->resp);
    if (is_saving(saves))
        writer_status(&client->out, "Background saving started");
    else
        refuse_failed_save(client);
}

static void handle_lastsave(struct client *client)
{
    writer_integer(&client->out, (int64_t)client->resp->saves->saved_time_s);
}

// As in Redis, the only reply is the end of the connection.
static void await_exit(struct client *client)
{
    client_then(client, await_exit);
    client_delay(client);
}

// Returns why the node cannot obey, or NULL.
static const char *check_shutdown(const struct client *client, bool *saves, bool *skips_save)
{
    const struct resp *resp = client->resp;
    for (size_t i = 1; i < client_argument_count(client); i++) {
        if (client_argument_is(client, i, "save"))
            *saves = true;
        else if (client_argument_is(client, i, "nosave"))
            *skips_save = true;
        else if (client_argument_is(client, i, "abort") && client_argument_count(client) == 2)
            return resp->holds_commands ? "a shutdown cannot be aborted"
                                        : "No shutdown in progress.";
        else if (!client_argument_is(client, i, "now") && !client_argument_is(client, i, "force"))
            return "syntax error";
    }
    if (*saves && *skips_save)
        return "syntax error";
    if (!is_single_node(resp) || resp->process.ops == NULL || client_is_http(client))
        return "unknown command 'shutdown': stop brusiod with SIGTERM or its service manager";
    if (*saves && resp->settings.snapshot_file == NULL)
        return "SHUTDOWN SAVE needs the setting redis-snapshot-file; every write is already stored";
    return NULL;
}

static void handle_shutdown(struct client *client)
{
    struct resp *resp = client->resp;
    bool saves = false;
    bool skips_save = false;
    const char *refusal = check_shutdown(client, &saves, &skips_save);
    if (refusal != NULL) {
        writer_error(&client->out, "ERR %s", refusal);
        return;
    }
    // A second request would stop the node immediately, as a second signal does.
    if (resp->saves->shutdown == SHUTDOWN_NOT_ASKED && !resp->is_stopping) {
        resp->saves->shutdown = saves        ? SHUTDOWN_SAVE
                                : skips_save ? SHUTDOWN_NOSAVE
                                             : SHUTDOWN_USUAL;
        resp->process.ops->request_stop(resp->process.self);
    }
    await_exit(client);
}

const struct command save_commands[] = {
    {"bgsave", NULL, -1, UNSCOPED, .serve = handle_bgsave, .syntax = "[SCHEDULE]",
     .summary = "Write the snapshot file in the background"},
    {"lastsave", NULL, 1, 0, .serve = handle_lastsave, .syntax = "",
     .summary = "Return the time of the snapshot file, or else of the node's start"},
    {"save", NULL, 1, UNSCOPED | NO_MULTI, .serve = handle_save, .syntax = "",
     .summary = "Write the snapshot file"},
    {"shutdown", NULL, -1, ADMINISTERS | UNSCOPED | NO_MULTI, .serve = handle_shutdown,
     .syntax = "[NOSAVE|SAVE] [NOW] [FORCE]", .summary = "Stop a single node"},
    {0},
};
