#include "app/annotations/annotation_search.h"

#include "base/check.h"
#include "base/percent.h"
#include "base/text.h"

#include <unicase.h>
#include <unistr.h>

enum {
    UTF8_BYTES_MAX = 4,
    // The text, the tags and both forms of the link, each with a terminator.
    FIELDS_BYTES_MAX = ANNOTATION_TEXT_BYTES_MAX + 1 +
                       ANNOTATION_TAGS_MAX * (ANNOTATION_TAG_BYTES_MAX + 1) +
                       2 * (LINK_BYTES_MAX + 1),
};

// Writes `text` in lower case and a NUL byte to `out`. Returns the position after the NUL byte.
static uint8_t *append_lowercase(uint8_t *out, struct slice text)
{
    for (size_t at = 0; at < text.length;) {
        if (text.bytes[at] < 0x80) {
            *out++ = text_lower(text.bytes[at++]);
            continue;
        }
        ucs4_t letter;
        at += (size_t)u8_mbtouc(&letter, text.bytes + at, text.length - at);
        out += u8_uctomb(out, uc_tolower(letter), UTF8_BYTES_MAX);
    }
    *out++ = 0;
    return out;
}

void annotation_search_parse(struct slice text, struct annotation_search *out)
{
    CHECK(text.length <= ANNOTATION_SEARCH_BYTES_MAX);
    out->length = (size_t)(append_lowercase(out->terms, text) - out->terms);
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
    uint8_t *end = append_lowercase(out, annotation->text);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        end = append_lowercase(end, annotation->tags[i]);
    end = append_lowercase(end, annotation->link);
    if (percent_decode(annotation->link, decoded, sizeof decoded, &decoded_length) == ERR_OK &&
        decoded_length < annotation->link.length)
        end = append_lowercase(end, slice_of(decoded, decoded_length));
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
        if (term_length > 0 && memmem(fields, length, term, term_length) == NULL)
            return false;
        at += term_length + 1;
    }
    return true;
}
