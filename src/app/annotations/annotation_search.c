#include "app/annotations/annotation_search.h"

#include "base/check.h"
#include "base/percent.h"
#include "base/text.h"

#include <unicase.h>
#include <uninorm.h>
#include <unistr.h>

enum {
    UTF8_BYTES_MAX = 4,
    // The text, the tags and both forms of the link, each with a terminator.
    FIELDS_BYTES_MAX = ANNOTATION_TEXT_BYTES_MAX + 1 +
                       ANNOTATION_TAGS_MAX * (ANNOTATION_TAG_BYTES_MAX + 1) +
                       2 * (LINK_BYTES_MAX + 1),
};

// The combining marks of other blocks, such as Indic vowel signs, distinguish words.
static bool is_accent(ucs4_t point)
{
    return point >= 0x300 && point <= 0x36F;
}

static ucs4_t fold_for_search(ucs4_t point)
{
    ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];
    if (point == U'‘' || point == U'’' || point == U'ʼ' || point == U'´')
        return '\'';
    if (point == U'“' || point == U'”' || point == U'„')
        return '"';
    while (uc_canonical_decomposition(point, parts) == 2 && is_accent(parts[1]))
        point = parts[0];
    return is_accent(point) ? 0 : uc_tolower(point == U'ς' ? U'σ' : point);
}

// Writes `text` and a NUL byte to `out`, and returns the position after the NUL byte. ASCII is
// written in lower case. `map` converts all other characters, and returns 0 to omit one.
static uint8_t *append_mapped(uint8_t *out, struct slice text, ucs4_t (*map)(ucs4_t))
{
    for (size_t at = 0; at < text.length;) {
        ucs4_t point;
        int length =
            text.bytes[at] < 0x80 ? 1 : u8_mbtoucr(&point, text.bytes + at, text.length - at);
        // An invalid byte is copied, because U+FFFD would exceed ANNOTATION_SEARCH_GROWTH.
        if (length <= 1) {
            *out++ = text_lower(text.bytes[at++]);
            continue;
        }
        at += (size_t)length;
        point = map(point);
        if (point != 0)
            out += u8_uctomb(out, point, UTF8_BYTES_MAX);
    }
    *out++ = 0;
    return out;
}

static uint8_t *append_folded(uint8_t *out, struct slice text)
{
    return append_mapped(out, text, fold_for_search);
}

struct annotation_tag_key annotation_tag_key_of(struct slice tag)
{
    struct annotation_tag_key key;
    CHECK(tag.length <= ANNOTATION_TAG_BYTES_MAX);
    append_mapped((uint8_t *)key.text, tag, uc_tolower);
    return key;
}

static bool has_mapped_tag(const struct annotation *annotation, const char *wanted,
                           ucs4_t (*map)(ucs4_t))
{
    struct annotation_tag_key key;
    for (unsigned i = 0; i < annotation->tag_count; i++) {
        append_mapped((uint8_t *)key.text, annotation->tags[i], map);
        if (strcmp(key.text, wanted) == 0)
            return true;
    }
    return false;
}

bool annotation_has_tag(const struct annotation *annotation, struct slice tag)
{
    struct annotation_tag_key key = annotation_tag_key_of(tag);
    return has_mapped_tag(annotation, key.text, uc_tolower);
}

void annotation_distinct_tags(const struct annotation *annotation, struct annotation_tags *out)
{
    out->count = 0;
    for (unsigned i = 0; i < annotation->tag_count; i++) {
        unsigned first = 0;
        out->keys[out->count] = annotation_tag_key_of(annotation->tags[i]);
        out->spellings[out->count] = annotation->tags[i];
        while (strcmp(out->keys[first].text, out->keys[out->count].text) != 0)
            first++;
        out->count += first == out->count;
    }
}

void annotation_search_parse(struct slice text, struct annotation_search *out)
{
    CHECK(text.length <= ANNOTATION_SEARCH_BYTES_MAX);
    out->length = (size_t)(append_folded(out->terms, text) - out->terms);
    bool is_quoted = false;
    for (size_t i = 0; i < out->length; i++) {
        uint8_t byte = out->terms[i];
        is_quoted ^= byte == '"';
        if (byte == '"' || (byte <= ' ' && !is_quoted))
            out->terms[i] = 0;
    }
}

// Writes the searched fields to `out`. The NUL byte after each field keeps a term from spanning two
// fields. Returns the number of bytes written.
static size_t gather_fields(const struct annotation *annotation, uint8_t *out)
{
    uint8_t decoded[LINK_BYTES_MAX];
    size_t decoded_length = 0;
    uint8_t *end = append_folded(out, annotation->text);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        end = append_folded(end, annotation->tags[i]);
    end = append_folded(end, annotation->link);
    if (percent_decode(annotation->link, decoded, sizeof decoded, &decoded_length) == ERR_OK &&
        decoded_length < annotation->link.length)
        end = append_folded(end, slice_of(decoded, decoded_length));
    return (size_t)(end - out);
}

bool annotation_search_matches(const struct annotation_search *search,
                               const struct annotation *annotation)
{
    uint8_t fields[ANNOTATION_SEARCH_GROWTH * FIELDS_BYTES_MAX];
    if (search->length == 0)
        return true;
    size_t length = gather_fields(annotation, fields);
    for (size_t at = 0; at < search->length;) {
        const char *term = (const char *)search->terms + at;
        size_t term_length = strlen(term);
        bool is_tag = term[0] == '#' && has_mapped_tag(annotation, term + 1, fold_for_search);
        if (term_length > 0 && !is_tag && memmem(fields, length, term, term_length) == NULL)
            return false;
        at += term_length + 1;
    }
    return true;
}
