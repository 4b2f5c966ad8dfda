// `brusio amule sync`: synchronizes a channel with aMule, once or continuously.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/mule_report.h"
#include "app/annotations/cli/mule_sync.h"

#include "base/check.h"
#include "cli/util/interrupt.h"

#include <stdlib.h>
#include <string.h>

// With --watch, the pause between two synchronizations is PAUSE_RUNS times the duration of the last
// one, but at least PAUSE_MS.
enum { PAUSE_MS = 2000, PAUSE_RUNS = 20 };

static bool is_transient(enum err e)
{
    return e == ERR_NETWORK || e == ERR_TIMEOUT || e == ERR_UNAVAILABLE || e == ERR_BUSY ||
           e == ERR_CUT_OFF || e == ERR_UNKNOWN || e == ERR_UNDECIDED || e == ERR_RETRY;
}

// Synchronizes aMule and the channel once. After a transient error it reconnects to aMule and
// retries once.
static enum err run_again(struct mule_sync *sync, bool *news, struct errmsg *detail)
{
    enum err e = mule_sync_run(sync, news, detail);
    if (!is_transient(e) || interrupt_seen())
        return e;
    sync->mule.transport->close(&sync->mule);
    e = mule_open(&sync->mule, sync->client->timeout_ms, detail);
    return e == ERR_OK ? mule_sync_run(sync, news, detail) : e;
}

// Synchronizes repeatedly until interrupted. If aMule or the Brusio node is unreachable, prints the
// error once and keeps trying.
static enum err watch(const struct session *session, struct mule_sync *sync,
                      struct mule_report *report, struct errmsg *detail)
{
    bool is_away = false;
    enum err e = ERR_OK;
    uint64_t pause_ms = PAUSE_MS;
    while (!interrupt_seen() && (e == ERR_OK || is_transient(e)) && ferror(stdout) == 0) {
        bool news = false;
        interrupt_sleep(pause_ms);
        if (interrupt_seen())
            break;
        json_array_clear(sync->events);
        uint64_t begin_ms = interrupt_now_ms();
        e = run_again(sync, &news, detail);
        uint64_t took_ms = interrupt_now_ms() - begin_ms;
        pause_ms = took_ms * PAUSE_RUNS > PAUSE_MS ? took_ms * PAUSE_RUNS : PAUSE_MS;
        if (news)
            mule_report_print(report, sync);
        if (e != ERR_OK && is_transient(e) && !is_away && !interrupt_seen())
            output_error(&session->output, err_name(e), detail->text);
        is_away = e != ERR_OK;
    }
    return interrupt_seen() || is_transient(e) ? ERR_OK : e;
}

static enum err check_refused(const struct mule_sync *sync, struct errmsg *detail)
{
    size_t refused = 0;
    for (size_t i = 0; i < json_array_size(sync->events); i++) {
        const json_t *done = json_object_get(json_array_get(sync->events, i), "done");
        refused += strcmp(json_string_value(done), "refused") == 0;
    }
    return refused == 0 ? ERR_OK
                        : errmsg_set(detail, ERR_INVALID, "%zu file%s could not be synchronized",
                                     refused, refused == 1 ? "" : "s");
}

enum exit_code amule_sync_command(struct session *session)
{
    struct errmsg detail = {0};
    struct mule_sync sync = {.memory.lock = -1};
    struct mule_report report;
    const char *channel = session->options.text[OPTION_CHANNEL];
    bool news = false;
    if (channel == NULL)
        return session_usage(session, "--channel NAME is required");
    interrupt_init();
    mule_report_init(&report, &session->output);
    struct mule_place *place = memory_zeroed(1, sizeof *place);
    enum err e = mule_find(session, place, &detail);
    if (e == ERR_OK)
        e = mule_sync_begin(&sync, &session->client, channel, place, &detail);
    if (e == ERR_OK)
        e = run_again(&sync, &news, &detail);
    if (news)
        mule_report_print(&report, &sync);
    if (e == ERR_OK && options_have(&session->options, OPTION_WATCH))
        e = watch(session, &sync, &report, &detail);
    else if (e == ERR_OK)
        e = check_refused(&sync, &detail);
    mule_sync_release(&sync);
    mule_report_release(&report);
    free(place);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
