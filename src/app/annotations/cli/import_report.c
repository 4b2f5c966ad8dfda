#include "app/annotations/cli/import_report.h"

#include "base/utf8.h"
#include "json/members.h"

#include <inttypes.h>

enum { LINES_SHOWN_MAX = 10 };

static void print_import_report_json(const long long sums[CHANNEL_SUMS],
                                     const struct import_report *report, bool is_dry_run,
                                     bool is_refused)
{
    struct slice next = buf_slice(&report->elsewhere);
    json_t *object =
        json_pack("{ss,sb}", "status", is_refused ? "refused" : "success", "dry_run", is_dry_run);
    for (size_t i = 0; i < CHANNEL_SUMS; i++)
        members_put(object, channel_sum_names[i], json_integer(sums[i]));
    members_put_number(object, "present", report->present);
    members_put_number(object, "left_out", json_array_size(report->left_out));
    members_put(object, "reasons", json_incref(report->left_out));
    members_put_number(object, "private", json_array_size(report->private_notes));
    members_put(object, "private_reasons", json_incref(report->private_notes));
    members_put(object, "warnings", json_incref(report->warnings));
    members_put(object, "unused_fields", json_incref(report->unused_fields));
    members_put(object, "losses", import_losses_json(&report->losses));
    members_put(object, "next",
                next.length > 0 && utf8_is_valid(next) ? members_new_string("", next)
                                                       : json_null());
    output_json(object);
}

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

// Prints the heading "<count> <noun>s<rest>:" and the first LINES_SHOWN_MAX lines. Prints nothing
// for an empty list.
static void print_list(const json_t *lines, const char *noun, const char *rest)
{
    size_t count = json_array_size(lines);
    if (count > 0)
        printf("%zu %s%s%s:\n", count, noun, plural(count), rest);
    for (size_t i = 0; i < count && i < LINES_SHOWN_MAX; i++) {
        printf("  ");
        output_printable(stdout, slice_of_json(json_array_get(lines, i)));
        putchar('\n');
    }
    if (count > LINES_SHOWN_MAX)
        printf("  and %zu more; --json lists all\n", count - LINES_SHOWN_MAX);
}

static void print_unused_fields(json_t *fields)
{
    const char *name;
    const json_t *count;
    const char *before = "fields not imported (number of values): ";
    json_object_foreach(fields, name, count)
    {
        printf("%s", before);
        output_printable(stdout, slice_of_text(name));
        printf(" (%lld)", (long long)json_integer_value(count));
        before = ", ";
    }
    if (json_object_size(fields) > 0)
        putchar('\n');
}

static void print_refusal(const struct import_losses *losses)
{
    json_t *list = import_losses_json(losses);
    fflush(stdout);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *loss = json_array_get(list, i);
        fputs("brusio: ", stderr);
        output_printable(stderr, members_slice(loss, "message"));
        if (members_number(loss, "count") > 1)
            fprintf(stderr, " (%" PRIu64 " in all)", members_number(loss, "count"));
        fprintf(stderr, " [%s]\n", json_string_value(json_object_get(loss, "code")));
    }
    fputs("brusio: no annotations were imported, because data would be lost; remove the causes, or "
          "accept them with --ignore",
          stderr);
    for (size_t i = 0; i < json_array_size(list); i++)
        fprintf(stderr, "%c%s", i == 0 ? ' ' : ',',
                json_string_value(json_object_get(json_array_get(list, i), "code")));
    fputc('\n', stderr);
    json_decref(list);
}

void import_report_print(const struct session *session, const long long sums[CHANNEL_SUMS],
                         const struct import_report *report, bool is_refused)
{
    bool is_dry_run = options_have(&session->options, OPTION_DRY_RUN);
    size_t count =
        (size_t)(sums[CHANNEL_CREATED] + sums[CHANNEL_REPLACED] + sums[CHANNEL_UNCHANGED]);
    if (session->output.json) {
        print_import_report_json(sums, report, is_dry_run, is_refused);
        return;
    }
    printf("%s %zu annotation%s: %lld created, %lld replaced, %lld unchanged\n",
           is_dry_run || is_refused ? "would import" : "imported", count, plural(count),
           sums[CHANNEL_CREATED], sums[CHANNEL_REPLACED], sums[CHANNEL_UNCHANGED]);
    if (report->present > 0)
        printf("%zu bookmark%s skipped: already in the channel\n", report->present,
               plural(report->present));
    print_list(report->left_out, "item", " skipped");
    print_list(report->private_notes, "private item",
               " skipped (--with-private publishes them to all readers of the channel)");
    print_list(report->warnings, "warning", "");
    print_unused_fields(report->unused_fields);
    if (report->elsewhere.length > 0) {
        printf("the document continues at ");
        output_printable(stdout, buf_slice(&report->elsewhere));
        printf(": import that URL too\n");
    }
    if (is_refused)
        print_refusal(&report->losses);
}
