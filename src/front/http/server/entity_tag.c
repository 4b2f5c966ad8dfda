#include "front/http/server/entity_tag.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

void entity_tag_format(struct stamp stamp, uint64_t form, char text[ENTITY_TAG_BYTES])
{
    text[0] = '"';
    stamp_format(stamp, text + 1);
    char *end = text + strlen(text);
    if (form == 0)
        memcpy(end, "\"", 2);
    else
        snprintf(end, ENTITY_TAG_BYTES - (size_t)(end - text), ".%" PRIx64 "\"", form);
}

static bool is_star(struct slice text)
{
    return text.length == 1 && text.bytes[0] == '*';
}

// What stands between the quotes of one of ours; false for any other.
static bool parse_opaque(struct slice text, struct entity_tag *out)
{
    const uint8_t *dot = text.length == 0 ? NULL : memchr(text.bytes, '.', text.length);
    size_t length = dot == NULL ? text.length : (size_t)(dot - text.bytes);
    if (stamp_parse(slice_of(text.bytes, length), &out->stamp) != ERR_OK ||
        stamp_is_zero(out->stamp))
        return false;
    size_t digits = dot == NULL ? 0 : text.length - length - 1;
    for (size_t i = 0; i < digits; i++) {
        int value = text_hex_value(dot[1 + i]);
        if (value < 0)
            return false;
        out->form = out->form << 4 | (uint64_t)value;
    }
    return dot == NULL || (digits <= 16 && out->form != 0);
}

static bool is_between(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == ',';
}

static size_t skip(struct slice text, size_t from, bool between)
{
    while (from < text.length && is_between(text.bytes[from]) == between)
        from++;
    return from;
}

// `*` is no tag, and stands in no list.
static bool is_bare_tag(struct slice text)
{
    return text.length > 0 && memchr(text.bytes, '"', text.length) == NULL && !is_star(text);
}

bool entity_tag_next(struct slice *list, struct entity_tag *out)
{
    struct slice text = *list;
    size_t start = skip(text, 0, true);
    *out = (struct entity_tag){0};
    if (start == text.length) {
        *list = slice_of(NULL, 0);
        return false;
    }
    *list = slice_of(text.bytes + start, text.length - start);
    out->is_weak = text.length - start >= 2 && memcmp(text.bytes + start, "W/", 2) == 0;
    start += out->is_weak ? 2 : 0;
    bool quoted = start < text.length && text.bytes[start] == '"';
    size_t end = skip(text, start, false);
    if (quoted) {
        const uint8_t *quote = memchr(text.bytes + start + 1, '"', text.length - start - 1);
        end = quote == NULL ? text.length : (size_t)(quote - text.bytes);
        start++;
    }
    size_t next = end + quoted;
    struct slice opaque = slice_of(text.bytes + start, end - start);
    if (next > text.length || (next < text.length && !is_between(text.bytes[next])) ||
        (!quoted && !is_bare_tag(opaque)))
        return false;
    bool is_weak = out->is_weak;
    if (parse_opaque(opaque, out))
        out->is_ours = true;
    else
        *out = (struct entity_tag){.is_weak = is_weak};
    *list = slice_of(text.bytes + next, text.length - next);
    return true;
}

enum err entity_tag_condition(struct slice if_match, struct slice if_none_match,
                              enum condition *condition, struct stamp *expected)
{
    *condition = CONDITION_NONE;
    *expected = (struct stamp){0};
    if (if_match.bytes != NULL && if_none_match.bytes != NULL)
        return ERR_INVALID;
    if (if_none_match.bytes != NULL) {
        if (!is_star(if_none_match))
            return ERR_INVALID;
        *condition = CONDITION_ABSENT;
    } else if (if_match.bytes != NULL && is_star(if_match)) {
        *condition = CONDITION_PRESENT;
    } else if (if_match.bytes != NULL) {
        struct entity_tag tag;
        if (!entity_tag_next(&if_match, &tag) || !tag.is_ours || tag.is_weak ||
            skip(if_match, 0, true) < if_match.length)
            return ERR_INVALID;
        *expected = tag.stamp;
        *condition = CONDITION_STAMP;
    }
    return ERR_OK;
}

// What stands between the two characters, or the text itself.
static struct slice within(struct slice text, uint8_t first, uint8_t last)
{
    bool has_both =
        text.length >= 2 && text.bytes[0] == first && text.bytes[text.length - 1] == last;
    return has_both ? slice_of(text.bytes + 1, text.length - 2) : text;
}

static struct slice without_urn(struct slice text)
{
    static const char urn[] = "urn:uuid:";
    enum { URN_BYTES = sizeof urn - 1 };
    bool has_it =
        text.length > URN_BYTES && strncasecmp((const char *)text.bytes, urn, URN_BYTES) == 0;
    return has_it ? slice_of(text.bytes + URN_BYTES, text.length - URN_BYTES) : text;
}

enum err operation_id_parse(struct slice text, struct operation_id *out)
{
    // Where a UUID has its dashes.
    static const size_t dashes[] = {8, 13, 18, 23};
    enum { DIGITS = 32, DASHES = 4 };
    text = within(without_urn(within(text, '"', '"')), '{', '}');
    bool is_uuid = text.length == DIGITS + DASHES;
    if (!is_uuid && text.length != DIGITS)
        return ERR_INVALID;
    uint64_t halves[2] = {0, 0};
    size_t digits = 0;
    size_t dash = 0;
    for (size_t i = 0; i < text.length; i++) {
        if (is_uuid && dash < DASHES && i == dashes[dash]) {
            dash++;
            if (text.bytes[i] != '-')
                return ERR_INVALID;
            continue;
        }
        int value = text_hex_value(text.bytes[i]);
        if (value < 0)
            return ERR_INVALID;
        uint64_t *half = &halves[digits++ / 16];
        *half = *half << 4 | (uint64_t)value;
    }
    if (halves[0] == 0 && halves[1] == 0)
        return ERR_INVALID;
    *out = (struct operation_id){.high = halves[0], .low = halves[1]};
    return ERR_OK;
}
