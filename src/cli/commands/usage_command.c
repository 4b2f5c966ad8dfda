#include "cli/commands/usage_command.h"

#include "base/byte_size.h"
#include "base/percent.h"
#include "cli/client/cursor.h"
#include "cli/commands/usage_report.h"
#include "cli/util/interrupt.h"
#include "cli/util/progress.h"

#include <inttypes.h>

enum { USAGE_PAGE_KEYS = 1000, USAGE_PREFIXES_SHOWN = 20 };

// --- measuring

static enum err fetch_usage_page(struct session *session, const char *cursor, json_t **page,
                                 struct errmsg *detail)
{
    const char *prefix = session->options.text[OPTION_PREFIX];
    struct buf path;
    buf_init(&path, SIZE_MAX);
    buf_append_slice(&path, slice_of_text("/v1/usage/"));
    percent_append(&path, slice_of_text(session_keyspace(session)));
    buf_append_format(&path, "?limit=%d&cursor=", USAGE_PAGE_KEYS);
    percent_append(&path, slice_of_text(cursor));
    buf_append_slice(&path, slice_of_text("&prefix="));
    percent_append(&path, slice_of_text(prefix != NULL ? prefix : ""));
    buf_append_u8(&path, 0);
    enum err error =
        client_ask_json(&session->client, METHOD_GET, (const char *)path.bytes, NULL, page, detail);
    buf_release(&path);
    return error;
}

static bool has_sample(const struct options *options, const struct usage_report *report)
{
    return options_have(options, OPTION_SAMPLE) &&
           usage_number(report->total, "keys") >= options->number[OPTION_SAMPLE];
}

// Adds pages to the report until the keyspace ends, the sample is large enough, or the user
// interrupts. An interruption is not an error.
static enum err measure_usage(struct session *session, struct usage_report *report,
                              struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "0";
    struct progress progress;
    enum err error = ERR_OK;
    bool has_more = true;
    progress_init(&progress, &session->output, "hash slots");
    while (error == ERR_OK && has_more && !has_sample(&session->options, report) &&
           !interrupt_seen()) {
        json_t *page = NULL;
        error = fetch_usage_page(session, cursor, &page, detail);
        if (error != ERR_OK)
            break;
        usage_report_add(report, page);
        error = cursor_move(cursor, page, &has_more, detail);
        uint64_t pause_ms = usage_number(page, "pause_ms");
        json_decref(page);
        progress.most = report->slots;
        progress_step(&progress, report->slots - report->slots_done);
        if (has_more)
            interrupt_sleep(pause_ms);
    }
    if (progress.drawn)
        progress_show(&progress, report->slots - report->slots_done);
    progress_end(&progress);
    return interrupt_seen() ? ERR_OK : error;
}

// --- printing

static void add_size_cell(struct grid *grid, uint64_t bytes)
{
    char text[BYTE_SIZE_TEXT_BYTES];
    byte_size_format(bytes, text);
    grid_add(grid, COLOR_NONE, "%s", text);
}

static void add_name_cell(struct grid *grid, const json_t *object, const char *name)
{
    struct buf text;
    buf_init(&text, ANSWER_BYTES_MAX);
    if (!output_read_bytes(&text, object, name))
        grid_add(grid, COLOR_DIM, "(other prefixes)");
    else if (text.length == 0)
        grid_add(grid, COLOR_DIM, "(none)");
    else
        grid_add_bytes(grid, buf_slice(&text));
    buf_release(&text);
}

static void print_sums(const struct output *output, const json_t *sums, const char *name,
                       const char *title)
{
    const char *const titles[] = {">SIZE", ">KEYS", ">WITHOUT TTL", title};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(sums); i++) {
        const json_t *sum = json_array_get(sums, i);
        add_size_cell(&grid, usage_number(sum, "bytes"));
        grid_add(&grid, COLOR_NONE, "%" PRIu64, usage_number(sum, "keys"));
        grid_add(&grid, COLOR_NONE, "%" PRIu64, usage_number(sum, "keys_without_ttl"));
        add_name_cell(&grid, sum, name);
    }
    putchar('\n');
    grid_print(&grid, output);
    grid_release(&grid);
}

static void print_largest_keys(const struct output *output, const json_t *keys)
{
    static const char *const titles[] = {">SIZE", "TYPE", "TTL", "LARGEST KEYS"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        add_size_cell(&grid, usage_number(key, "bytes"));
        add_name_cell(&grid, key, "type");
        grid_add(&grid, COLOR_NONE, json_is_true(json_object_get(key, "has_ttl")) ? "yes" : "no");
        add_name_cell(&grid, key, "key");
    }
    putchar('\n');
    grid_print(&grid, output);
    grid_release(&grid);
}

static bool is_whole_keyspace(const struct usage_report *report)
{
    return report->slots > 0 && report->slots_done == report->slots;
}

static void print_usage_summary(const struct usage_report *report)
{
    char size[BYTE_SIZE_TEXT_BYTES];
    uint64_t keys = usage_number(report->total, "keys");
    uint64_t bytes = usage_number(report->total, "bytes");
    byte_size_format(bytes, size);
    printf("Keys: %" PRIu64 " (%s)\n", keys, size);
    byte_size_format(usage_number(report->total, "bytes_without_ttl"), size);
    printf("Without a TTL: %" PRIu64 " (%s)\n", usage_number(report->total, "keys_without_ttl"),
           size);
    if (is_whole_keyspace(report))
        return;
    if (report->slots_done == 0) {
        puts("This is a sample of less than one hash slot.");
        return;
    }
    printf("This is a sample of %" PRIu64 " of the %" PRIu64 " hash slots.\n", report->slots_done,
           report->slots);
    byte_size_format(bytes * report->slots / report->slots_done, size);
    printf("If the other slots are similar, the total is %" PRIu64 " keys (%s).\n",
           keys * report->slots / report->slots_done, size);
}

static void print_usage_report(const struct session *session, const struct usage_report *report)
{
    const struct options *options = &session->options;
    bool has_limit = options_have(options, OPTION_LIMIT);
    json_t *result =
        usage_report_json(report, has_limit ? options->number[OPTION_LIMIT] : USAGE_PREFIXES_SHOWN);
    json_object_set_new(result, "complete", json_boolean(is_whole_keyspace(report)));
    if (session->output.json) {
        output_json(result);
        return;
    }
    json_t *prefixes = json_object_get(result, "prefixes");
    json_t *other = json_object_get(result, "other_prefixes");
    if (usage_number(other, "keys") > 0)
        json_array_append(prefixes, other);
    print_usage_summary(report);
    if (json_array_size(prefixes) > 0) {
        print_sums(&session->output, prefixes, "prefix", "PREFIX");
        print_sums(&session->output, json_object_get(result, "types"), "type", "TYPE");
        print_largest_keys(&session->output, json_object_get(result, "largest"));
    }
    json_decref(result);
}

enum exit_code usage_command(struct session *session)
{
    struct errmsg detail = {""};
    struct usage_report report;
    usage_report_init(&report);
    interrupt_init();
    enum err error = measure_usage(session, &report, &detail);
    bool was_cut_short = interrupt_seen() && !is_whole_keyspace(&report);
    interrupt_end();
    if (error == ERR_OK)
        print_usage_report(session, &report);
    usage_report_release(&report);
    if (error != ERR_OK)
        return session_fail(session, error, &detail);
    enum exit_code code = session_finish(session);
    return was_cut_short ? EXIT_CODE_FAILED : code;
}
