#include "app/annotations/files/importer.h"

#include "app/annotations/annotation.h"
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/loose_time.h"
#include "base/check.h"
#include "base/text.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdarg.h>
#include <stdio.h>

#define BLACK_STAR 0x2605u
#define WHITE_STAR 0x2606u
#define EMOJI_STAR 0x2b50u
#define EMOJI_SELECTOR 0xfe0fu

enum {
    UNUSED_FIELDS_MAX = 1000, // limit on reported field names; further names share one counter
    SHOWN_BYTES_MAX = 64,     // limit on a field name or value that the report quotes
};

static void for_each_buf(struct importer *importer, void (*apply)(struct buf *buf))
{
    struct source_note *note = &importer->note;
    struct buf *const bufs[] = {&note->name,  &note->parent,   &note->original, &note->link,
                                &note->title, &note->quote,    &note->text,     &note->via,
                                &note->tags,  &note->warnings, &note->bad_time};
    for (size_t i = 0; i < sizeof bufs / sizeof(struct buf *); i++)
        apply(bufs[i]);
    for (size_t i = 0; i < IMPORTER_CHOICES; i++) {
        apply(&importer->choices[i].name);
        apply(&importer->choices[i].value);
    }
}

static void init_buf(struct buf *buf)
{
    buf_init(buf, IMPORTER_TEXT_BYTES_MAX);
}

void importer_init(struct importer *importer, importer_take *take, void *context)
{
    *importer = (struct importer){.take = take,
                                  .context = context,
                                  .unused_fields = json_object(),
                                  .lost_fields = json_object()};
    CHECK(importer->unused_fields != NULL && importer->lost_fields != NULL);
    for_each_buf(importer, init_buf);
    buf_init(&importer->elsewhere, LINK_BYTES_MAX);
}

void importer_release(struct importer *importer)
{
    for_each_buf(importer, buf_release);
    buf_release(&importer->elsewhere);
    json_decref(importer->unused_fields);
    json_decref(importer->lost_fields);
}

void importer_begin(struct importer *importer, size_t place)
{
    struct source_note *note = &importer->note;
    for_each_buf(importer, buf_clear);
    note->place = place;
    note->fault = NULL;
    note->is_private = false;
    note->has_password = false;
    note->has_rating = false;
    note->rating = 0;
    note->created_ms = 0;
    note->modified_ms = 0;
    note->has_ambiguous_date = false;
}

void importer_end(struct importer *importer)
{
    importer_store_choices(importer);
    if (importer->error == ERR_OK)
        importer->error = importer->take(importer->context, &importer->note, &importer->problem);
}

void importer_reject(struct importer *importer, size_t place, const char *fault)
{
    importer_begin(importer, place);
    importer->note.fault = fault;
    importer_end(importer);
}

// --- the report

void importer_append_warning(struct buf *warnings, enum import_loss loss, const char *text)
{
    buf_append_u8(warnings, (uint8_t)loss);
    buf_append_counted(warnings, slice_of_text(text));
}

void importer_warn(struct importer *importer, enum import_loss loss, const char *format, ...)
{
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    importer_append_warning(&importer->note.warnings, loss, text);
}

static void count_field(json_t *fields, struct slice name)
{
    char text[SHOWN_BYTES_MAX + 1] = "(unnamed)";
    const char *key = text;
    if (name.length > 0)
        snprintf(text, sizeof text, "%.*s", (int)utf8_prefix(name, SHOWN_BYTES_MAX),
                 (const char *)name.bytes);
    utf8_mend(text);
    if (!members_have(fields, key) && json_object_size(fields) >= UNUSED_FIELDS_MAX)
        key = "(other fields)";
    members_put_number(fields, key, members_number(fields, key) + 1);
}

void importer_count_metadata(struct importer *importer, struct slice name)
{
    count_field(importer->unused_fields, name);
}

void importer_count_unused(struct importer *importer, struct slice name)
{
    count_field(importer->unused_fields, name);
    if (!field_is_metadata(name))
        count_field(importer->lost_fields, name);
}

// --- texts and tags

void importer_append(struct buf *out, struct slice text)
{
    buf_append(out, text.bytes, utf8_prefix(text, out->max - out->length));
}

void importer_append_line(struct buf *out, struct slice text)
{
    if (text.length > 0 && out->length > 0)
        importer_append(out, slice_of_text("\n"));
    importer_append(out, text);
}

void importer_add_tag(struct importer *importer, struct slice tag)
{
    tag = text_trim(tag);
    // Truncate a huge tag. The result still exceeds the length limit for tags, so draft.c will warn
    // about it.
    tag.length = utf8_prefix(tag, 4 * (size_t)ANNOTATION_TAG_BYTES_MAX);
    if (tag.length > 0)
        buf_append_counted(&importer->note.tags, tag);
}

static bool is_between(struct slice text, uint8_t first, uint8_t last)
{
    return text.length > 1 && text.bytes[0] == first && text.bytes[text.length - 1] == last;
}

static struct slice without_ends(struct slice text)
{
    return slice_of(text.bytes + 1, text.length - 2);
}

// Adds the tags in `list` if it is a JSON array of strings. Otherwise returns false.
static bool add_json_tags(struct importer *importer, struct slice list)
{
    json_t *tags = list.length <= IMPORTER_TEXT_BYTES_MAX
                       ? json_loadb((const char *)list.bytes, list.length, 0, NULL)
                       : NULL;
    bool are_strings = json_is_array(tags);
    for (size_t i = 0; i < json_array_size(tags); i++)
        are_strings &= json_is_string(json_array_get(tags, i));
    for (size_t i = 0; i < json_array_size(tags) && are_strings; i++)
        importer_add_tag(importer, slice_of_json(json_array_get(tags, i)));
    json_decref(tags);
    return are_strings;
}

static void split_tags(struct importer *importer, struct slice list, uint8_t separator,
                       bool unquotes)
{
    for (size_t from = 0, end = 0; list.length > 0 && end <= list.length; end++) {
        if (end < list.length && list.bytes[end] != separator)
            continue;
        struct slice tag = text_trim(slice_of(list.bytes + from, end - from));
        bool is_quoted = is_between(tag, '"', '"') || is_between(tag, '\'', '\'');
        importer_add_tag(importer, unquotes && is_quoted ? without_ends(tag) : tag);
        from = end + 1;
    }
}

void importer_split_tags(struct importer *importer, struct slice list, uint8_t separator)
{
    split_tags(importer, list, separator, false);
}

void importer_add_tags(struct importer *importer, struct slice list)
{
    const char *separator = ",|;";
    list = text_trim(list);
    if (list.length == 0 || (is_between(list, '[', ']') && add_json_tags(importer, list)))
        return;
    if (is_between(list, '[', ']') && memchr(list.bytes, ']', list.length - 1) == NULL)
        list = without_ends(list);
    while (separator[1] != '\0' && memchr(list.bytes, *separator, list.length) == NULL)
        separator++;
    split_tags(importer, list, (uint8_t)*separator, true);
}

// --- times and ratings

static void report_bad_time(struct importer *importer, struct slice trimmed)
{
    struct loose_date date = {0};
    bool is_ambiguous =
        loose_date_read(trimmed, importer->date_order, &date) > 0 && date.is_ambiguous;
    if (!is_ambiguous)
        importer_warn(importer, LOSS_INVALID_DATE,
                      "has the invalid date \"%.*s\", which is ignored",
                      (int)utf8_prefix(trimmed, SHOWN_BYTES_MAX), (const char *)trimmed.bytes);
    if (importer->note.bad_time.length > 0 && !is_ambiguous)
        return;
    buf_clear(&importer->note.bad_time);
    importer_append(&importer->note.bad_time, trimmed);
    importer->note.has_ambiguous_date = is_ambiguous;
}

struct loose_time importer_read_time(struct importer *importer, const struct buf *text)
{
    struct slice trimmed = text_trim(buf_slice(text));
    struct loose_time time = {0};
    if (trimmed.length > 0 && !loose_time_read(trimmed, importer->date_order, &time))
        report_bad_time(importer, trimmed);
    return time;
}

void importer_set_rating(struct importer *importer, double value, double best)
{
    if (!(best > 0 && value >= 0 && value <= best)) {
        importer_warn(importer, LOSS_INVALID_RATING,
                      "has the rating %g, which is not between 0 and %g and is ignored", value,
                      best);
        return;
    }
    double stars = value / best * ANNOTATION_RATING_MAX;
    importer->note.has_rating = true;
    importer->note.rating = (uint8_t)(stars + 0.5);
    if (stars - importer->note.rating > 0.001 || importer->note.rating - stars > 0.001)
        importer_warn(importer, LOSS_ROUNDED_RATING,
                      "has the rating %g of %g, which is rounded to %u of %d", value, best,
                      (unsigned)importer->note.rating, ANNOTATION_RATING_MAX);
}

// Parses stars such as "***", or filled stars followed by empty ones.
static bool parse_stars(struct slice text, double *value, double *best)
{
    uint32_t point;
    unsigned filled = 0;
    unsigned empty = 0;
    for (size_t length; (length = utf8_read(text, &point)) > 0;
         text = slice_of(text.bytes + length, text.length - length)) {
        if (point == BLACK_STAR || point == EMOJI_STAR || point == '*')
            filled++;
        else if (point == WHITE_STAR)
            empty++;
        else if (point != EMOJI_SELECTOR && point != ' ')
            return false;
    }
    *value = filled;
    *best = filled + empty > ANNOTATION_RATING_MAX && empty > 0 ? filled + empty
                                                                : ANNOTATION_RATING_MAX;
    return text.length == 0 && filled + empty > 0;
}

// Consumes a decimal number with a point or a comma, and the spaces around it.
static bool importer_take_number(struct slice *text, double *out)
{
    double scale = 0; // place value of the next fractional digit; 0 before the decimal point
    size_t at = 0;
    *text = text_trim(*text);
    for (*out = 0; at < text->length; at++) {
        uint8_t byte = text->bytes[at];
        if (text_is_digit(byte) && scale == 0) {
            *out = *out * 10 + (byte - '0');
        } else if (text_is_digit(byte)) {
            *out += (byte - '0') * scale;
            scale /= 10;
        } else if ((byte == '.' || byte == ',') && scale == 0 && at > 0) {
            scale = 0.1;
        } else {
            break;
        }
    }
    if (at > 0)
        *text = text_trim(slice_of(text->bytes + at, text->length - at));
    return at > 0;
}

static bool importer_take_word(struct slice *text, const char *word)
{
    if (!text_begins(*text, word))
        return false;
    *text = slice_of(text->bytes + strlen(word), text->length - strlen(word));
    return true;
}

static bool parse_fraction(struct slice text, double *value, double *best)
{
    *best = ANNOTATION_RATING_MAX;
    if (!importer_take_number(&text, value))
        return false;
    if (importer_take_word(&text, "%"))
        *best = 100;
    else if ((importer_take_word(&text, "/") || importer_take_word(&text, "of") ||
              importer_take_word(&text, "out of")) &&
             !importer_take_number(&text, best))
        return false;
    if (!importer_take_word(&text, "stars"))
        importer_take_word(&text, "star");
    return text.length == 0;
}

void importer_parse_rating(struct importer *importer, struct slice text)
{
    double value;
    double best;
    if (text.length <= SHOWN_BYTES_MAX &&
        (parse_stars(text, &value, &best) || parse_fraction(text, &value, &best)))
        importer_set_rating(importer, value, best);
    else
        importer_warn(importer, LOSS_INVALID_RATING,
                      "has the invalid rating \"%.*s\", which is ignored",
                      (int)utf8_prefix(text, SHOWN_BYTES_MAX), (const char *)text.bytes);
}
