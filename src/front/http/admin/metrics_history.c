#include "front/http/admin/metrics_history.h"

#include "base/utc_time.h"
#include "core/optimistic/gossip.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"

#include <math.h>

enum { ANSWER_BYTES = 16 << 10 };

void metrics_history_begin(struct front *front)
{
    time_series_begin(&front->time_series, host_request_stats(front->host), front_now_us(front));
}

bool metrics_history_is_due(const struct front *front)
{
    return front_now_us(front) >= time_series_due_us(&front->time_series);
}

uint64_t metrics_history_due_ms(const struct front *front)
{
    uint64_t now_us = front_now_us(front);
    uint64_t due_us = time_series_due_us(&front->time_series);
    return due_us <= now_us ? 0 : (due_us - now_us + 999) / 1000;
}

void metrics_history_sample(struct front *front)
{
    const struct gossip *gossip = host_gossip(front->host);
    struct node_status status = host_status(front->host);
    struct time_series_state state = {
        .stats = host_request_stats(front->host),
        .serves = status.serving || status.roams,
        .room_bytes =
            front->room_bytes != NULL ? (double)front->room_bytes(front->measure_context) : NAN,
        .rumors = gossip != NULL ? (double)gossip_rumors(gossip) : NAN,
        .disk_bytes = NAN,
        .load = {.clients = NAN, .memory_bytes = NAN}};
    if (front->compactor.status != NULL)
        state.disk_bytes = (double)front->compactor.status(front->compactor.self).disk_bytes;
    if (front->measure_load != NULL)
        state.load = front->measure_load(front->measure_context);
    time_series_record(&front->time_series, &state, front_now_us(front));
}

static void append_series(struct buf *out, const struct time_series *time_series,
                          enum time_series_metric metric)
{
    for (unsigned ago = TIME_SERIES_STEPS; ago-- > 0;) {
        double sample = time_series_sample(time_series, metric, ago);
        if (isnan(sample))
            json_append_raw(out, "null");
        else
            buf_append_format(out, "%.4g", sample);
        if (ago > 0)
            json_append_raw(out, ",");
    }
}

// Returns the wall-clock time at which the newest sampling interval of the metrics history ended.
static uint64_t newest_wall_ms(const struct front *front)
{
    uint64_t end_us =
        time_series_due_us(&front->time_series) - TIME_SERIES_STEP_S * UINT64_C(1000000);
    return front->clock.ops->wall_ms(front->clock.self) - (front_now_us(front) - end_us) / 1000;
}

void metrics_history_append_fields(const struct front *front, struct buf *out)
{
    static const char *const names[METRIC_COUNT] = {[METRIC_READS] = "reads_per_second",
                                                    [METRIC_WRITES] = "writes_per_second",
                                                    [METRIC_FAILURES] = "failures_per_second",
                                                    [METRIC_READ_TIME] = "read_seconds",
                                                    [METRIC_WRITE_TIME] = "write_seconds",
                                                    [METRIC_ROOM] = "room_bytes",
                                                    [METRIC_RUMORS] = "rumors",
                                                    [METRIC_CLIENTS] = "clients",
                                                    [METRIC_MEMORY] = "memory_bytes",
                                                    [METRIC_DISK] = "disk_bytes"};
    json_append_raw(out, "\"time\":\"");
    utc_time_append(out, newest_wall_ms(front));
    buf_append_format(out, "\",\"step_seconds\":%u,\"series\":{", TIME_SERIES_STEP_S);
    for (unsigned series = 0; series < METRIC_COUNT; series++) {
        buf_append_format(out, "%s\"%s\":[", series > 0 ? "," : "", names[series]);
        append_series(out, &front->time_series, series);
        json_append_raw(out, "]");
    }
    json_append_raw(out, "}");
}

void handle_history(struct exchange *exchange)
{
    struct buf *out = exchange_json(exchange, 200, ANSWER_BYTES);
    json_append_raw(out, "{\"status\":\"success\",");
    metrics_history_append_fields(exchange->front, out);
    json_append_raw(out, "}");
}
