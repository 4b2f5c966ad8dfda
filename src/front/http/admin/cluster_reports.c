// GET /v1/cluster/history, /v1/cluster/commands and /v1/cluster/clients return one report for each
// member that answers a survey (front/entry/survey.h), and name the other members.
#include "base/check.h"
#include "base/integer.h"
#include "base/utc_time.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/redis_exchange.h"
#include "front/http/server/target.h"
#include "redis_format/resp.h"

#include <inttypes.h>
#include <stdlib.h>

enum { SLOW_ENTRY_FIELDS = 6, COMMAND_TOTAL_FIELDS = 4 };

// --- One node's report. These functions return false if it is malformed.

static bool append_history_report(struct buf *out, struct slice report)
{
    json_t *history = json_loadb((const char *)report.bytes, report.length, 0, NULL);
    bool is_valid = json_is_object(history);
    json_decref(history);
    json_append_raw(out, "\"history\":");
    buf_append_slice(out, report);
    return is_valid;
}

static bool take_counter(struct slice *in, uint64_t *out)
{
    int64_t number = 0;
    bool is_valid = integer_read(resp_next(in).text, &number) && number >= 0;
    *out = (uint64_t)number;
    return is_valid;
}

static bool append_slow_entry(struct buf *out, struct slice entry)
{
    uint64_t id = 0;
    uint64_t time_s = 0;
    uint64_t duration_us = 0;
    if (resp_next(&entry).count != SLOW_ENTRY_FIELDS || !take_counter(&entry, &id) ||
        !take_counter(&entry, &time_s) || !take_counter(&entry, &duration_us))
        return false;
    buf_append_format(out, "\"id\":%" PRIu64 ",\"microseconds\":%" PRIu64 ",\"time\":\"", id,
                      duration_us);
    utc_time_append(out, time_s * 1000);
    json_append_raw(out, "\",\"words\":[");
    size_t word_count = resp_next(&entry).count;
    for (size_t i = 0; i < word_count; i++) {
        buf_append_format(out, "%s{", i > 0 ? "," : "");
        json_append_bytes(out, "word", resp_next(&entry).text);
        json_append_raw(out, "}");
    }
    json_append_raw(out, "],");
    json_append_bytes(out, "address", resp_next(&entry).text);
    json_append_raw(out, ",");
    json_append_bytes(out, "client_name", resp_next(&entry).text);
    return true;
}

static bool append_command_total(struct buf *out, struct slice total)
{
    uint64_t calls = 0;
    uint64_t failed = 0;
    uint64_t duration_us = 0;
    if (resp_next(&total).count != COMMAND_TOTAL_FIELDS)
        return false;
    json_append_bytes(out, "name", resp_next(&total).text);
    if (!take_counter(&total, &calls) || !take_counter(&total, &failed) ||
        !take_counter(&total, &duration_us))
        return false;
    buf_append_format(out,
                      ",\"calls\":%" PRIu64 ",\"failed\":%" PRIu64 ",\"microseconds\":%" PRIu64,
                      calls, failed, duration_us);
    return true;
}

// Converts the RESP array at the front of `in` to the JSON field `name`, an array of objects.
static bool append_objects(struct buf *out, const char *name, struct slice *in,
                           bool (*append_fields)(struct buf *out, struct slice element))
{
    struct resp_item array = resp_next(in);
    buf_append_format(out, "\"%s\":[", name);
    for (size_t i = 0; i < array.count; i++) {
        struct slice element;
        buf_append_format(out, "%s{", i > 0 ? "," : "");
        if (resp_read_value(in, &element) != RESP_COMPLETE || !append_fields(out, element))
            return false;
        json_append_raw(out, "}");
    }
    json_append_raw(out, "]");
    return array.type == RESP_ARRAY;
}

static bool append_node_report(struct buf *out, enum survey_topic topic, struct slice report)
{
    if (topic == SURVEY_HISTORY)
        return append_history_report(out, report);
    if (topic == SURVEY_CLIENTS) {
        json_append_bytes(out, "client_list", report);
        return true;
    }
    if (!append_objects(out, "slow_log", &report, append_slow_entry))
        return false;
    json_append_raw(out, ",");
    return append_objects(out, "commands", &report, append_command_total);
}

// --- the response

// Appends the well-formed reports of `members` in the order of their IDs, and returns their nodes.
static node_set append_reports(struct buf *out, const struct redis_call *call, node_set members)
{
    struct slice reports[NODES_MAX + 1] = {0};
    struct slice reply = buf_slice(&call->replies);
    node_set answered = 0;
    node_set reported = 0;
    for (struct cursor in = cursor_of(resp_next(&reply).text); cursor_left(&in) > 0;) {
        node_id id = cursor_u8(&in);
        struct slice report = cursor_counted(&in);
        if (in.failed)
            break;
        if (node_set_has(members, id)) {
            reports[id] = report;
            answered |= node_bit(id);
        }
    }
    for (node_id id = node_set_first(answered); id != NODE_NONE;
         id = node_set_after(answered, id)) {
        size_t start = out->length;
        buf_append_format(out, "%s{\"node_id\":%u,", reported != 0 ? "," : "", id);
        if (append_node_report(out, call->survey, reports[id])) {
            json_append_raw(out, "}");
            reported |= node_bit(id);
        } else {
            out->length = start;
        }
    }
    return reported;
}

static void respond_reports(struct exchange *exchange, void *context)
{
    const struct redis_call *call = context;
    if (!redis_exchange_check_replies(call))
        return;
    node_set members = cluster_map_members(host_map(exchange->front->host));
    struct buf *out = exchange_json(exchange, 200, call->replies.length);
    json_append_raw(out, "{\"status\":\"success\",\"nodes\":[");
    node_set missing = members & ~append_reports(out, call, members);
    json_append_raw(out, "],\"missing\":[");
    for (unsigned i = 0; i < node_set_count(missing); i++)
        buf_append_format(out, "%s%u", i > 0 ? "," : "", node_set_nth(missing, i));
    json_append_raw(out, "]}");
}

static void finish_reports(struct redis_call *call)
{
    exchange_go_on(call->context, respond_reports, call);
}

static void end_reports(void *call)
{
    redis_exchange_release(call);
    free(call);
}

static void ask_for_reports(struct exchange *exchange, enum survey_topic topic)
{
    if (target_map(exchange) == NULL)
        return;
    struct redis_call *call = memory_new(sizeof *call);
    redis_exchange_init(call, exchange, finish_reports);
    call->survey = topic;
    exchange->work = call;
    exchange->end_work = end_reports;
    redis_exchange_start(call);
}

void handle_cluster_history(struct exchange *exchange)
{
    ask_for_reports(exchange, SURVEY_HISTORY);
}

void handle_cluster_commands(struct exchange *exchange)
{
    ask_for_reports(exchange, SURVEY_COMMANDS);
}

void handle_cluster_clients(struct exchange *exchange)
{
    ask_for_reports(exchange, SURVEY_CLIENTS);
}
