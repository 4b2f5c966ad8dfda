#include "app/annotations/files/note_format.h"
#include "app/annotations/http/annotation_files.h"
#include "app/annotations/http/annotation_scan.h"
#include "base/check.h"

#include <stdlib.h>

enum { FILE_BYTES_MAX = 32 << 20 };

struct file_export_work {
    struct annotation_scan scan;
    struct annotation_target target;
    const struct note_format *format;
    struct export_output output;
    size_t held_bytes; // output bytes charged to the server's memory limit so far
};

static void end_file_export_work(void *context)
{
    struct file_export_work *work = context;
    annotation_scan_release(&work->scan);
    export_output_release(&work->output);
    free(work);
}

static bool file_export_visit(struct exchange *exchange, struct slice channel,
                              const struct scan_entry *scanned)
{
    struct file_export_work *work = exchange->work;
    struct annotation_entry entry;
    if (annotation_entry_of_scan(channel, scanned, &entry) == ERR_OK)
        work->format->write_note(&work->output, &entry.annotation);
    size_t length = work->output.bytes.length;
    if (length > FILE_BYTES_MAX || exchange_hold(exchange, length - work->held_bytes) != ERR_OK)
        return false;
    work->held_bytes = length;
    return true;
}

static void file_export_finish(struct exchange *exchange)
{
    struct file_export_work *work = exchange->work;
    if (work->output.bytes.length > FILE_BYTES_MAX) {
        exchange_fail(exchange, 413, "too_large",
                      "the file would be larger than 32 MiB; use `brusio annotate export`");
    } else if (work->scan.over) {
        exchange_fail_busy(exchange);
    } else {
        if (work->format->write_tail != NULL)
            work->format->write_tail(&work->output);
        // Send the file as a binary download. A bookmark file is HTML with users' text, and a
        // browser must never render it as a page of this server.
        exchange_bytes(exchange, 200, "application/octet-stream", buf_slice(&work->output.bytes));
    }
}

static const struct note_format *format_named(struct slice name)
{
    static const struct {
        const char *name;
        const struct note_format *format;
    } formats[] = {{"bookmarks", &format_bookmarks},
                   {"csv", &format_table},
                   {"tsv", &format_tab_table},
                   {"emulecollection", &format_collection}};
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (slice_equal(name, slice_of_text(formats[i].name)))
            return formats[i].format;
    return NULL;
}

void handle_annotation_file_export(struct exchange *exchange)
{
    static const char *const names[] = {"channel", "format"};
    struct annotation_target target = {0};
    if (!annotation_arguments_only(exchange, names, 2) ||
        !annotation_take_channel(exchange, &target))
        return;
    const struct note_format *format = format_named(exchange_argument(exchange, "format"));
    if (target.channel_length == 0 || format == NULL) {
        exchange_fail(exchange, 400, "invalid",
                      "pass a channel and a format: bookmarks, csv, tsv or emulecollection");
        return;
    }
    struct file_export_work *work = memory_zeroed(1, sizeof *work);
    struct slice channel = slice_of(work->target.channel, target.channel_length);
    work->target = target;
    work->format = format;
    export_output_init(&work->output, channel);
    exchange->work = work;
    exchange->end_work = end_file_export_work;
    if (!annotation_take_family(exchange, channel, &work->target.family))
        return;
    if (format->write_head != NULL)
        format->write_head(&work->output);
    work->scan.visit = file_export_visit;
    work->scan.end = file_export_finish;
    annotation_scan_begin(exchange, work->target.family, channel);
}
