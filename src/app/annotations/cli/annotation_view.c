#include "app/annotations/cli/annotation_view.h"

#include "app/annotations/amule/opinion.h"
#include "json/members.h"

#include <string.h>

enum { AUTHOR_SHOWN = 8, MINUTE_SHOWN = 16 };

void annotation_view_print_text(const json_t *text)
{
    if (json_is_string(text))
        output_printable(stdout, slice_of_json(text));
}

static struct slice first_bytes(struct slice text, size_t most)
{
    return slice_of(text.bytes, text.length < most ? text.length : most);
}

// "2026-03-01T12:30:00.250Z" as "2026-03-01 12:30".
static void print_minute(struct slice time)
{
    struct slice minute = first_bytes(time, MINUTE_SHOWN);
    const uint8_t *mark = minute.length > 0 ? memchr(minute.bytes, 'T', minute.length) : NULL;
    size_t day = mark != NULL ? (size_t)(mark - minute.bytes) : minute.length;
    output_printable(stdout, slice_of(minute.bytes, day));
    if (mark == NULL)
        return;
    putchar(' ');
    output_printable(stdout, slice_of(mark + 1, minute.length - day - 1));
}

void annotation_view_print_author(const json_t *annotation)
{
    struct slice name = members_slice(annotation, "author_name");
    output_printable(stdout, name);
    printf("%s", name.length > 0 ? " (" : "");
    output_printable(stdout, first_bytes(members_slice(annotation, "author"), AUTHOR_SHOWN));
    printf("...%s", name.length > 0 ? ")" : "");
}

// All that there are; some may not be in hand.
static size_t count_conflicts(const json_t *annotation)
{
    size_t shown = json_array_size(json_object_get(annotation, "conflicts"));
    json_int_t total = json_integer_value(json_object_get(annotation, "conflicts_total"));
    return total > (json_int_t)shown ? (size_t)total : shown;
}

static void print_head(const struct output *output, const json_t *annotation)
{
    const json_t *rating = json_object_get(annotation, "rating");
    size_t conflicts = count_conflicts(annotation);
    if (opinion_is_warning(annotation))
        printf("%sfake or corrupt%s  ", output_color(output, COLOR_RED), output_plain(output));
    printf("%s", output_color(output, COLOR_BOLD));
    if (json_is_integer(rating))
        printf("%lld/5  ", (long long)json_integer_value(rating));
    print_minute(members_slice(annotation, "modified"));
    printf("  ");
    annotation_view_print_text(json_object_get(annotation, "channel"));
    printf("  by ");
    annotation_view_print_author(annotation);
    printf("%s  %s", output_plain(output), output_color(output, COLOR_DIM));
    annotation_view_print_text(json_object_get(annotation, "state"));
    printf("%s", output_plain(output));
    if (conflicts > 0)
        printf(", %s%zu conflict%s%s", output_color(output, COLOR_YELLOW), conflicts,
               conflicts == 1 ? "" : "s", output_plain(output));
    putchar('\n');
}

// Line by line, each behind two blanks.
static void print_lines(struct slice text)
{
    while (text.length > 0) {
        const uint8_t *end = memchr(text.bytes, '\n', text.length);
        size_t length = end != NULL ? (size_t)(end - text.bytes) : text.length;
        printf("  ");
        output_printable(stdout, slice_of(text.bytes, length));
        putchar('\n');
        size_t taken = end != NULL ? length + 1 : length;
        text = slice_of(text.bytes + taken, text.length - taken);
    }
}

static void print_said(const json_t *annotation)
{
    const json_t *tags = json_object_get(annotation, "tags");
    print_lines(members_slice(annotation, "text"));
    for (size_t i = 0; i < json_array_size(tags); i++) {
        printf(i == 0 ? "  tags: " : ", ");
        annotation_view_print_text(json_array_get(tags, i));
    }
    if (json_array_size(tags) > 0)
        putchar('\n');
}

static void print_named(const char *before, struct slice text)
{
    if (text.length == 0)
        return;
    printf("  %s", before);
    output_printable(stdout, text);
    putchar('\n');
}

// Who said it elsewhere: as the importer tells, or as that author's signature proves.
static void print_said_by(const json_t *annotation)
{
    struct slice via = members_slice(annotation, "via");
    struct slice signer = members_slice(annotation, "signed_by");
    bool is_same =
        via.length > signer.length &&
        slice_equal(slice_of(via.bytes + via.length - signer.length, signer.length), signer);
    print_named("originally written and signed by ", signer);
    if (signer.length == 0 || !is_same)
        print_named("originally written by ", via);
}

static void print_conflicts(const struct output *output, const json_t *annotation)
{
    const json_t *conflicts = json_object_get(annotation, "conflicts");
    size_t total = count_conflicts(annotation);
    for (size_t i = 0; i < json_array_size(conflicts); i++) {
        const json_t *version = json_array_get(conflicts, i);
        printf("%sin conflict with:%s ", output_color(output, COLOR_YELLOW), output_plain(output));
        print_head(output, version);
        print_said(version);
        print_named("version: ", members_slice(version, "version"));
    }
    if (total > json_array_size(conflicts))
        printf("showing %zu of %zu conflicting versions; use --conflicts to see all\n",
               json_array_size(conflicts), total);
}

void annotation_view_print(const struct output *output, const json_t *annotation, bool whole)
{
    const json_t *link = json_object_get(annotation, "link");
    print_head(output, annotation);
    print_named("", members_slice(link, "name"));
    print_named("", members_slice(link, "original"));
    print_said(annotation);
    print_said_by(annotation);
    print_named("replies to ", members_slice(annotation, "replies_to"));
    printf("%s", output_color(output, COLOR_DIM));
    print_named("", members_slice(annotation, "id"));
    printf("%s", output_plain(output));
    if (!whole)
        return;
    print_named("created: ", members_slice(annotation, "created"));
    print_named("modified: ", members_slice(annotation, "modified"));
    print_named("author: ", members_slice(annotation, "author"));
    print_named("canonical link: ", members_slice(link, "identity"));
    print_named("version: ", members_slice(annotation, "version"));
    print_conflicts(output, annotation);
}
