#include "front/http/admin/lost_decisions.h"

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "base/utf8.h"
#include "core/guest/recovery/lost_replay.h"
#include "core/space/forecast.h"
#include "front/http/server/json_text.h"
#include "front/http/server/target.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    TURN_STEPS = 512,
    SHOWN_VALUE_BYTES = 128,
    ROWS_BYTES = 2 << 20 // disputed keys are listed up to twice this size
};

struct work {
    struct lost_replay replay;
    uint64_t digest;
    struct buf rows;
    uint64_t counts[LOST_PUT_RECORD + 1];
    uint64_t disputed;
    uint64_t omitted;
};

static void end_work(void *context)
{
    struct work *work = context;
    lost_replay_release(&work->replay);
    buf_release(&work->rows);
    free(work);
}

static void lost_decisions_fail(struct exchange *exchange, enum err error)
{
    if (error == ERR_ILLEGAL)
        exchange_fail(exchange, 409, "illegal",
                      "cannot restore decisions in keyspace \"%s\": it is not paused",
                      exchange->keyspace_path);
    else if (error == ERR_TOO_LARGE)
        exchange_fail(exchange, 409, "illegal",
                      "the devices' lists exceed %u MiB; repeat the writes from their files, "
                      "and resume with --discard-lost",
                      LOST_MERGE_BYTES_MAX >> 20);
    else
        exchange_fail_reply(exchange, &(struct reply){.error = error});
}

// Returns NULL after it has failed the exchange.
static struct work *begin(struct exchange *exchange)
{
    const struct host *host = exchange->front->host;
    struct named named;
    const struct replica *replica =
        target_space(exchange, exchange->rest, &named) ? target_replica(exchange, &named) : NULL;
    if (replica == NULL)
        return NULL;
    struct work *work = memory_zeroed(1, sizeof *work);
    struct lost_merge *merge = &work->replay.merge;
    exchange->work = work;
    exchange->end_work = end_work;
    exchange->patience = PATIENCE_WAIT;
    exchange->asked_keyspace = replica->keyspace;
    work->replay.space = replica->space.id;
    buf_init(&work->rows, SIZE_MAX / 2);
    enum err error =
        host_status(host).roams ? ERR_ROAMING : lost_merge_open(merge, host_gossip(host), replica);
    if (error != ERR_OK) {
        lost_decisions_fail(exchange, error);
        return NULL;
    }
    work->digest = hash64(buf_slice(&merge->lists), replica->space.id);
    return work;
}

// --- the preview

static void append_claim(struct buf *out, uint64_t device, const struct lost_decision *put)
{
    buf_append_format(out, "\"device\":\"%016" PRIx64 "\"", device);
    if (put == NULL || put->expiry_ms == EXPIRY_MARKER_MS)
        return;
    struct slice shown = put->value;
    if (shown.length > SHOWN_VALUE_BYTES)
        shown.length =
            utf8_is_valid(shown) ? utf8_prefix(shown, SHOWN_VALUE_BYTES) : SHOWN_VALUE_BYTES;
    buf_append_format(out, ",\"size\":%zu,", put->value.length);
    json_append_bytes(out, "value", shown);
}

static void append_row(struct buf *out, const struct lost_merge *merge,
                       const struct lost_step *step)
{
    bool is_put = step->action == LOST_PUT_VALUE;
    const char *action = step->action == LOST_KEEP ? "keep" : "delete";
    const char *separator = "";
    if (is_put)
        action = step->decision.expiry_ms == EXPIRY_MARKER_MS ? "expire" : "put";
    buf_append_format(out, "%s{\"action\":\"%s\",", out->length > 0 ? "," : "", action);
    json_append_bytes(out, "key", merge->key);
    if (step->action != LOST_KEEP) {
        json_append_raw(out, ",");
        append_claim(out, step->device, is_put ? &step->decision : NULL);
    }
    json_append_raw(out, ",\"overruled\":[");
    for (uint32_t i = 0; i < merge->count; i++) {
        const struct lost_source *source = &merge->sources[i];
        if (!source->is_overruled)
            continue;
        buf_append_format(out, "%s{", separator);
        append_claim(out, source->device, source->claim.kind == LOST_PUT ? &source->claim : NULL);
        json_append_raw(out, "}");
        separator = ",";
    }
    json_append_raw(out, "]}");
}

static void add_step(struct work *work, const struct lost_step *step)
{
    if (step->action != LOST_PUT_RECORD || step->decision.kind == LOST_OUTCOME)
        work->counts[step->action]++;
    if (step->is_disputed)
        work->disputed++;
    else if (step->action == LOST_KEEP || step->action == LOST_PUT_RECORD)
        return;
    if (work->rows.length < (step->is_disputed ? 2 * ROWS_BYTES : ROWS_BYTES))
        append_row(&work->rows, &work->replay.merge, step);
    else
        work->omitted++;
}

// A device can have several lists, of which the newest decides.
static void append_devices_behind(struct buf *out, const struct lost_merge *merge)
{
    const char *separator = "";
    for (uint32_t i = 0; i < merge->count; i++) {
        uint64_t device = merge->sources[i].device;
        bool is_reported = merge->sources[i].is_behind;
        for (uint32_t j = 0; j < merge->count; j++)
            if (merge->sources[j].device == device && (j < i || !merge->sources[j].is_behind))
                is_reported = false;
        if (!is_reported)
            continue;
        buf_append_format(out, "%s\"%016" PRIx64 "\"", separator, device);
        separator = ",";
    }
}

static void answer_preview(struct exchange *exchange, const struct work *work, bool is_paused)
{
    const struct lost_merge *merge = &work->replay.merge;
    struct buf *out = exchange_json(exchange, 200, work->rows.length);
    buf_append_format(
        out, "{\"status\":\"success\",\"paused\":%s,\"digest\":\"%016" PRIx64 "\",\"devices\":[",
        is_paused ? "true" : "false", work->digest);
    for (uint32_t i = 0; i < merge->count; i++)
        buf_append_format(out, "%s\"%016" PRIx64 "\"", i > 0 ? "," : "", merge->sources[i].device);
    buf_append_format(out, "],\"damaged\":%s,\"behind\":[", merge->damage != 0 ? "true" : "false");
    append_devices_behind(out, merge);
    buf_append_format(out,
                      "],\"puts\":%" PRIu64 ",\"deletes\":%" PRIu64 ",\"outcomes\":%" PRIu64
                      ",\"disputed\":%" PRIu64 ",\"omitted\":%" PRIu64 ",\"keys\":[",
                      work->counts[LOST_PUT_VALUE], work->counts[LOST_DELETE_VALUE],
                      work->counts[LOST_PUT_RECORD], work->disputed, work->omitted);
    buf_append_slice(out, buf_slice(&work->rows));
    json_append_raw(out, "]}");
}

static void continue_preview(struct exchange *exchange)
{
    struct work *work = exchange->work;
    struct replica *replica = replica_find(host_gossip(exchange->front->host), work->replay.space);
    struct lost_step step;
    enum err error = replica != NULL ? ERR_OK : ERR_ILLEGAL;
    for (unsigned i = 0; i < TURN_STEPS && error == ERR_OK; i++) {
        error = lost_merge_next(&work->replay.merge, &replica->space, &step);
        if (error == ERR_OK)
            add_step(work, &step);
    }
    if (error == ERR_OK)
        exchange_later(exchange, continue_preview);
    else if (error == ERR_NOT_FOUND)
        answer_preview(exchange, work, replica->primary.keyspace->is_paused);
    else
        lost_decisions_fail(exchange, error);
}

void handle_lost_decisions(struct exchange *exchange)
{
    if (begin(exchange) != NULL)
        exchange_later(exchange, continue_preview);
}

// --- applying the lists

static void continue_replay(struct exchange *exchange)
{
    struct work *work = exchange->work;
    enum err status = host_call(exchange->front->host, lost_replay_step, &work->replay)
                          ? work->replay.status
                          : ERR_UNAVAILABLE;
    if (status == ERR_RETRY) {
        exchange_later(exchange, continue_replay);
    } else if (status == ERR_BUSY) {
        exchange_poll(exchange, continue_replay);
    } else if (status != ERR_OK) {
        lost_decisions_fail(exchange, status);
    } else {
        log_line(LOG_INFO, "the lost decisions of keyspace \"%s\" were %s by \"%s\"",
                 exchange->keyspace_path, work->replay.discards ? "discarded" : "restored",
                 access_name(&exchange->access));
        exchange_answer(exchange, 200, exchange_success());
    }
}

void handle_lost_decisions_apply(struct exchange *exchange)
{
    const struct work *work = begin(exchange);
    uint64_t digest;
    if (work == NULL)
        return;
    if (!text_read_hex_u64(exchange_argument(exchange, "digest"), &digest))
        exchange_fail(exchange, 400, "invalid",
                      "the parameter digest must be the one that a GET of this path returned");
    else if (digest != work->digest)
        exchange_fail(exchange, 409, "retry",
                      "the devices' lists have changed since they were shown; review them again");
    else
        exchange_later(exchange, continue_replay);
}

void handle_lost_decisions_discard(struct exchange *exchange)
{
    struct work *work = begin(exchange);
    if (work == NULL)
        return;
    work->replay.discards = true;
    if (work->replay.merge.count == 0)
        exchange_answer(exchange, 200, exchange_success());
    else
        exchange_later(exchange, continue_replay);
}
