#include "front/http/admin/last_backup.h"

#include "base/exposition.h"
#include "core/gossip/answers.h"

enum event { EVENT_BACKUP, EVENT_REHEARSAL_STARTED, EVENT_REHEARSAL_PASSED, EVENT_COUNT };

static const struct {
    const char *setting; // node-local; its value is a Unix time in seconds
    const char *metric;
    const char *help;
} events[EVENT_COUNT] = {
    [EVENT_BACKUP] = {"last-backup", "brusio_last_backup_timestamp_seconds",
                      "Unix time of the last backup of all keyspaces through this node, or 0."},
    [EVENT_REHEARSAL_STARTED] = {"last-rehearsal-started",
                                 "brusio_last_rehearsal_start_timestamp_seconds",
                                 "Unix time at which the last restore rehearsal began, or 0."},
    [EVENT_REHEARSAL_PASSED] = {"last-rehearsal-passed",
                                "brusio_last_rehearsal_success_timestamp_seconds",
                                "Unix time at which a restore rehearsal last passed, or 0."},
};

static void respond_recorded(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        exchange_empty(exchange, 204);
}

static void record(struct exchange *exchange, enum event event)
{
    struct buf value;
    buf_init(&value, sizeof(uint64_t));
    buf_append_u64_be(&value, host_utc_ms(exchange->front->host) / 1000);
    const struct request request = {.kind = REQUEST_KEEP,
                                    .key = slice_of_text(events[event].setting),
                                    .value = buf_slice(&value)};
    exchange_ask(exchange, &request, respond_recorded);
    buf_release(&value);
}

void handle_last_backup(struct exchange *exchange)
{
    record(exchange, EVENT_BACKUP);
}

void handle_last_rehearsal(struct exchange *exchange)
{
    struct slice state = exchange_argument(exchange, "state");
    if (slice_equal(state, slice_of_text("started")))
        record(exchange, EVENT_REHEARSAL_STARTED);
    else if (slice_equal(state, slice_of_text("passed")))
        record(exchange, EVENT_REHEARSAL_PASSED);
    else
        exchange_fail(exchange, 400, "invalid", "\"state\" must be started or passed");
}

void last_backup_append_metric(struct buf *out, const struct gossip *gossip)
{
    for (size_t i = 0; i < EVENT_COUNT; i++) {
        struct slice value;
        uint64_t time_s = 0;
        if (answers_find_setting(gossip, slice_of_text(events[i].setting), &value)) {
            struct cursor in = cursor_of(value);
            time_s = cursor_u64_be(&in);
        }
        exposition_add(out, events[i].metric, EXPOSITION_GAUGE, events[i].help, (double)time_s);
    }
}
