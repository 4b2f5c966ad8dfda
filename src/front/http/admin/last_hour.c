#include "front/http/admin/last_hour.h"

#include "base/utc_time.h"
#include "core/gossip/gossip.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"

#include <math.h>

enum { ANSWER_BYTES = 16 << 10 };

void last_hour_begin(struct front *front)
{
    history_begin(&front->history, host_request_stats(front->host), front_now_us(front));
}

bool last_hour_is_due(const struct front *front)
{
    return front_now_us(front) >= history_due_us(&front->history);
}

uint64_t last_hour_due_ms(const struct front *front)
{
    uint64_t now_us = front_now_us(front);
    uint64_t due_us = history_due_us(&front->history);
    return due_us <= now_us ? 0 : (due_us - now_us + 999) / 1000;
}

void last_hour_look(struct front *front)
{
    const struct gossip *gossip = host_gossip(front->host);
    struct node_status status = host_status(front->host);
    struct history_state state = {
        .stats = host_request_stats(front->host),
        .serves = status.serving || status.roams,
        .room_bytes =
            front->room_bytes != NULL ? (double)front->room_bytes(front->measure_context) : NAN,
        .rumors = gossip != NULL ? (double)gossip_rumors(gossip) : NAN};
    history_look(&front->history, &state, front_now_us(front));
}

static void append_series(struct buf *out, const struct history *history,
                          enum history_series series)
{
    for (unsigned ago = HISTORY_STEPS; ago-- > 0;) {
        double sample = history_sample(history, series, ago);
        if (isnan(sample))
            json_append_raw(out, "null");
        else
            buf_append_format(out, "%.4g", sample);
        if (ago > 0)
            json_append_raw(out, ",");
    }
}

// When the newest step ended, for people.
static uint64_t newest_wall_ms(const struct front *front)
{
    uint64_t end_us = history_due_us(&front->history) - HISTORY_STEP_S * UINT64_C(1000000);
    return front->clock.ops->wall_ms(front->clock.self) - (front_now_us(front) - end_us) / 1000;
}

void handle_history(struct exchange *exchange)
{
    static const char *const names[HISTORY_SERIES_COUNT] = {[HISTORY_READS] = "reads_per_second",
                                                            [HISTORY_WRITES] = "writes_per_second",
                                                            [HISTORY_FAILURES] =
                                                                "failures_per_second",
                                                            [HISTORY_READ_TIME] = "read_seconds",
                                                            [HISTORY_WRITE_TIME] = "write_seconds",
                                                            [HISTORY_ROOM] = "room_bytes",
                                                            [HISTORY_RUMORS] = "rumors"};
    const struct front *front = exchange->front;
    struct buf *out = exchange_json(exchange, 200, ANSWER_BYTES);
    json_append_raw(out, "{\"status\":\"success\",\"time\":\"");
    utc_time_append(out, newest_wall_ms(front));
    buf_append_format(out, "\",\"step_seconds\":%u,\"series\":{", HISTORY_STEP_S);
    for (unsigned series = 0; series < HISTORY_SERIES_COUNT; series++) {
        buf_append_format(out, "%s\"%s\":[", series > 0 ? "," : "", names[series]);
        append_series(out, &front->history, series);
        json_append_raw(out, "]");
    }
    json_append_raw(out, "}}");
}
