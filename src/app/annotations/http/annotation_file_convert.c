// POST /v1/annotation-files converts another program's file into annotations to import.
//
// The handler first collects the existing annotations in the channel, so that a file that
// was imported before yields the same IDs and versions. It then parses the file on the worker
// thread.
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/files/import_plan.h"
#include "app/annotations/http/annotation_files.h"
#include "app/annotations/http/annotation_scan.h"
#include "base/check.h"
#include "base/percent.h"
#include "base/text.h"
#include "front/http/server/worker.h"
#include "json/members.h"

#include <stdlib.h>

enum {
    ITEMS_MAX = 20000,
    CHARSET_BYTES = 64,
    REPORT_LINES_MAX = 100, // limit on each list in the response's import report
    RESPONSE_BYTES_MAX = 32 << 20,
};

struct convert_work {
    struct annotation_scan scan;
    struct annotation_target target;
    struct job job;
    struct exchange *exchange; // never accessed by the worker thread
    struct buf file;
    char charset[CHARSET_BYTES]; // empty unless the request names one
    struct import_plan plan;
    enum err error;
    struct errmsg problem;
    struct buf response;
};

static void end_convert_work(void *context)
{
    struct convert_work *work = context;
    annotation_scan_release(&work->scan);
    import_plan_release(&work->plan);
    buf_release(&work->file);
    buf_release(&work->response);
    free(work);
}

// --- on the worker thread

static json_t *list_json(const json_t *lines)
{
    json_t *first = json_array();
    for (size_t i = 0; i < json_array_size(lines) && i < REPORT_LINES_MAX; i++)
        members_append(first, json_incref(json_array_get(lines, i)));
    return json_pack("{sI,so}", "count", (json_int_t)json_array_size(lines), "first", first);
}

// Builds the JSON response. The annotations are serialized one at a time, because a JSON tree of
// all of them would need ten times as much memory.
static void write_response(struct convert_work *work)
{
    const struct import_report *report = &work->plan.report;
    struct buf *out = &work->response;
    buf_append_slice(out, slice_of_text("{\"status\":\"success\",\"report\":"));
    members_write(out,
                  json_pack("{so,so,so,sO,so,sI}", "left_out", list_json(report->left_out),
                            "private", list_json(report->private_notes), "warnings",
                            list_json(report->warnings), "unused_fields", report->unused_fields,
                            "losses", import_losses_json(&report->losses), "present",
                            (json_int_t)report->present));
    buf_append_slice(out, slice_of_text(",\"items\":["));
    for (size_t i = 0; i < work->plan.count && !out->overflown; i++) {
        struct annotation annotation;
        import_plan_get(&work->plan, i, &annotation);
        if (i > 0)
            buf_append_u8(out, ',');
        members_write(out, annotation_to_jsonld(&annotation, false));
    }
    buf_append_slice(out, slice_of_text("]}"));
}

static enum err convert_file(struct convert_work *work, const struct source_file *file)
{
    const struct note_format *format = note_format_of(file);
    if (format == NULL)
        return errmsg_set(&work->problem, ERR_INVALID,
                          "the file has an unknown format; import bookmarks (HTML, JSON), a table "
                          "with a column named \"url\" or \"link\", one link per line, Hypothesis "
                          "JSON, Web Annotations or an eMule collection");
    enum err error = import_plan_take(&work->plan, format, file, &work->problem);
    if (error != ERR_OK)
        return error;
    if (work->plan.count <= ITEMS_MAX)
        write_response(work);
    if (work->plan.count > ITEMS_MAX || work->response.overflown)
        return errmsg_set(&work->problem, ERR_TOO_LARGE,
                          "the file has more than %d items or 32 MiB of annotations; use "
                          "`brusio annotate import`",
                          ITEMS_MAX);
    return ERR_OK;
}

static void convert(struct job *job)
{
    struct convert_work *work = LIST_ITEM(job, struct convert_work, job);
    struct source_file file;
    work->error =
        source_file_open(&file, buf_slice(&work->file),
                         work->charset[0] != '\0' ? work->charset : NULL, "FILE", &work->problem);
    if (work->error == ERR_OK)
        work->error = convert_file(work, &file);
    source_file_close(&file);
    // Free the parsed annotations (the plan) right away. The worker thread converts one file at a
    // time, so only one plan is then ever in memory.
    import_plan_release(&work->plan);
    import_plan_init(&work->plan, work->target.id.author, slice_of(NULL, 0), 0);
}

// --- on the event loop

static void convert_answer(struct exchange *exchange, void *context)
{
    struct convert_work *work = context;
    if (work->error == ERR_OK)
        exchange_bytes(exchange, 200, "application/json", buf_slice(&work->response));
    else
        annotation_fail(exchange, work->error, &work->problem);
}

static void on_converted(struct job *job)
{
    struct convert_work *work = LIST_ITEM(job, struct convert_work, job);
    exchange_go_on(work->exchange, convert_answer, work);
}

static void submit(struct exchange *exchange)
{
    struct convert_work *work = exchange->work;
    if (work->error != ERR_OK) {
        annotation_fail(exchange, work->error, &work->problem);
    } else if (!exchange_owe(exchange, work->file.length)) {
        exchange_fail_busy(exchange);
    } else {
        work->job = (struct job){.work = convert, .done = on_converted};
        worker_submit(exchange->front->worker, &work->job);
    }
}

static bool add_stored(struct exchange *exchange, struct slice channel,
                       const struct scan_entry *scanned)
{
    struct convert_work *work = exchange->work;
    struct annotation_entry entry;
    if (annotation_entry_of_scan(channel, scanned, &entry) == ERR_OK)
        work->error = import_plan_add_stored(&work->plan, &entry.annotation, &work->problem);
    return work->error == ERR_OK;
}

static bool is_given(struct exchange *exchange, const char *name, const char *value)
{
    return slice_equal(exchange_argument(exchange, name), slice_of_text(value));
}

static bool take_options(struct exchange *exchange, struct convert_work *work)
{
    struct import_plan *plan = &work->plan;
    size_t length = 0;
    plan->with_private = is_given(exchange, "private", "true");
    plan->date_order = is_given(exchange, "dates", "day-first")     ? DATE_DAY_FIRST
                       : is_given(exchange, "dates", "month-first") ? DATE_MONTH_FIRST
                                                                    : DATE_ORDER_UNKNOWN;
    if (plan->channel.length == 0)
        exchange_fail(exchange, 400, "invalid", "the argument \"channel\" is missing");
    else if (plan->date_order == DATE_ORDER_UNKNOWN &&
             exchange_argument(exchange, "dates").bytes != NULL)
        exchange_fail(exchange, 400, "invalid",
                      "the argument \"dates\" must be day-first or month-first");
    else if (!plan->with_private && !is_given(exchange, "private", "false") &&
             exchange_argument(exchange, "private").bytes != NULL)
        exchange_fail(exchange, 400, "invalid", "the argument \"private\" must be true or false");
    else if (percent_decode(exchange_argument(exchange, "charset"), (uint8_t *)work->charset,
                            sizeof work->charset - 1, &length) != ERR_OK ||
             !text_is_clean(slice_of(work->charset, length), "", NULL, NULL))
        exchange_fail(exchange, 400, "invalid",
                      "the argument \"charset\" must name a character set, such as windows-1252");
    return !exchange_is_answered(exchange);
}

void handle_annotation_file_convert(struct exchange *exchange)
{
    static const char *const names[] = {"channel", "dates", "private", "charset"};
    static const uint8_t no_number[ANNOTATION_NUMBER_BYTES];
    struct clock clock = exchange->front->clock;
    struct annotation_target target = {0};
    struct signing_key author;
    bool has_family = false;
    if (!annotation_arguments_only(exchange, names, 4) ||
        !annotation_take_channel(exchange, &target) || !annotation_author(exchange, &author) ||
        !annotation_family(exchange, &target.family, &has_family))
        return;
    struct convert_work *work = memory_zeroed(1, sizeof *work);
    work->target = target;
    work->target.id = annotation_id_of(&author, no_number);
    work->exchange = exchange;
    import_plan_init(&work->plan, work->target.id.author,
                     slice_of(work->target.channel, target.channel_length),
                     clock.ops->wall_ms(clock.self));
    buf_init(&work->file, exchange->body.length + 1);
    buf_append_slice(&work->file, buf_slice(&exchange->body));
    buf_init(&work->response, RESPONSE_BYTES_MAX);
    exchange->work = work;
    exchange->end_work = end_convert_work;
    if (!take_options(exchange, work))
        return;
    work->scan.visit = add_stored;
    work->scan.end = submit;
    if (has_family)
        annotation_scan_begin(exchange, target.family, work->plan.channel);
    else
        submit(exchange);
}
