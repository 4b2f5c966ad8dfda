#include "app/annotations/amule/opinion.h"

#include "app/annotations/amule/mule_escape.h"
#include "app/annotations/safe_text.h"
#include "base/check.h"
#include "base/text.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdlib.h>
#include <strings.h>
#include <unigbrk.h>

enum { RATING_POOR = 2, LONG_SEQUENCE = 4, TEXT_ROOM_BYTES = 1024 * 1024 };

// --- converting a note to an aMule comment and rating

// Returns a new, trimmed JSON string in which control characters are replaced by spaces.
static json_t *one_line(struct slice text)
{
    struct buf line;
    uint32_t point;
    buf_init(&line, SAFE_TEXT_BYTES(text.length) + 1);
    for (size_t length; text.length > 0;
         text = slice_of(text.bytes + length, text.length - length)) {
        length = utf8_read(text, &point);
        if (length == 0)
            buf_append_u8(&line, '?');
        else if (point < ' ' || (point >= 0x7F && point < 0xA0))
            buf_append_u8(&line, ' ');
        else
            safe_text_append(&line, slice_of(text.bytes, length));
        length = length > 0 ? length : 1;
    }
    json_t *string = members_new_string("", text_trim(buf_slice(&line)));
    buf_release(&line);
    return string;
}

json_t *opinion_new(struct slice comment, uint64_t rating)
{
    json_t *opinion = json_object();
    CHECK(opinion != NULL);
    members_put(opinion, "comment", one_line(comment));
    members_put_number(opinion, "rating", rating <= OPINION_RATING_MAX ? rating : 0);
    return opinion;
}

static struct slice first_line(struct slice text)
{
    const uint8_t *end = text.length > 0 ? memchr(text.bytes, '\n', text.length) : NULL;
    return slice_of(text.bytes, end != NULL ? (size_t)(end - text.bytes) : text.length);
}

static struct slice title_of(const json_t *note)
{
    bool has_title = json_is_true(json_object_get(note, "has_title"));
    return has_title ? first_line(members_slice(note, "text")) : slice_of(NULL, 0);
}

// Returns the note's text without its title.
static struct slice comment_of(const json_t *note)
{
    struct slice text = members_slice(note, "text");
    size_t start = title_of(note).length;
    if (start == 0)
        return text;
    while (start < text.length && text.bytes[start] == '\n')
        start++;
    return slice_of(text.bytes + start, text.length - start);
}

// Counts UTF-16 code units, which is how aMule measures a comment on some platforms.
static size_t count_characters(struct slice text)
{
    size_t count = 0;
    uint32_t point;
    for (size_t length; (length = utf8_read(text, &point)) > 0;
         text = slice_of(text.bytes + length, text.length - length))
        count += length == LONG_SEQUENCE ? 2 : 1;
    return count;
}

// Truncates a line to aMule's maximum comment length at a grapheme boundary, so that an accented
// letter or an emoji sequence is never split.
static struct slice cut(struct slice line)
{
    char *begins = memory_zeroed(line.length + 1, 1); // marks the start of each grapheme
    size_t end = 0;
    u8_grapheme_breaks(line.bytes, line.length, begins);
    for (size_t at = 1; at <= line.length; at++) {
        bool is_between = at == line.length || begins[at] != 0;
        if (is_between &&
            count_characters(slice_of(line.bytes, at)) <= OPINION_COMMENT_CHARACTERS_MAX)
            end = at;
        else if (is_between)
            break;
    }
    free(begins);
    return slice_of(line.bytes, end);
}

static bool has_tag(const json_t *tags, const char *name)
{
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        if (tag != NULL && strcasecmp(tag, name) == 0)
            return true;
    }
    return false;
}

bool opinion_is_warning(const json_t *note)
{
    return has_tag(json_object_get(note, "tags"), OPINION_FAKE);
}

static uint64_t rating_of(const json_t *note)
{
    const json_t *rating = json_object_get(note, "rating");
    json_int_t value = json_integer_value(rating);
    if (opinion_is_warning(note))
        return OPINION_RATING_FAKE;
    if (!json_is_integer(rating))
        return 0;
    return value > RATING_POOR ? (uint64_t)value : RATING_POOR;
}

json_t *opinion_escaped(const json_t *opinion)
{
    struct slice comment = members_slice(opinion, "comment");
    struct buf escaped;
    buf_init(&escaped, comment.length * MULE_ESCAPE_GROWTH_MAX + 1);
    mule_escape(comment, &escaped);
    json_t *result = opinion_new(buf_slice(&escaped),
                                 (uint64_t)json_integer_value(json_object_get(opinion, "rating")));
    buf_release(&escaped);
    return result;
}

json_t *opinion_of_note(const json_t *note)
{
    json_t *line = one_line(first_line(comment_of(note)));
    json_t *opinion = opinion_new(cut(slice_of_json(line)), rating_of(note));
    json_t *escaped = opinion_escaped(opinion);
    json_decref(opinion);
    json_decref(line);
    return escaped;
}

// --- merging changes

static bool is_same(const char *name, const json_t *a, const json_t *b)
{
    return slice_equal(members_slice(a, name), members_slice(b, name)) &&
           json_integer_value(json_object_get(a, name)) ==
               json_integer_value(json_object_get(b, name));
}

bool opinion_is_same(const json_t *a, const json_t *b)
{
    return is_same("comment", a, b) && is_same("rating", a, b);
}

enum opinion_change opinion_compare(const char *name, const json_t *mule, const json_t *mule_then,
                                    const json_t *note, const json_t *note_then)
{
    bool mule_changed = !is_same(name, mule, mule_then);
    bool note_changed = !is_same(name, note, note_then);
    if (is_same(name, mule, note) || (!mule_changed && !note_changed))
        return OPINION_SAME;
    // If aMule and the note both changed the comment or the rating, an edit takes precedence over a
    // deletion.
    if (mule_changed && note_changed && !is_same(name, mule, NULL) && !is_same(name, note, NULL))
        return OPINION_OF_BOTH;
    if (mule_changed && note_changed)
        return is_same(name, note, NULL) ? OPINION_OF_MULE : OPINION_OF_NOTE;
    return mule_changed ? OPINION_OF_MULE : OPINION_OF_NOTE;
}

static void put_text(json_t *body, const json_t *note, struct slice comment)
{
    struct slice title = title_of(note);
    struct slice text = comment_of(note);
    struct slice line = first_line(text);
    json_t *whole = one_line(line);
    bool is_whole = cut(slice_of_json(whole)).length == json_string_length(whole);
    struct slice rest = text;
    if (is_whole && text.length > 0)
        rest = slice_of(text.bytes + line.length, text.length - line.length);
    struct buf changed;
    buf_init(&changed, TEXT_ROOM_BYTES);
    buf_append_slice(&changed, title);
    if (title.length > 0)
        buf_append_slice(&changed, slice_of_text("\n\n"));
    mule_unescape(comment, &changed);
    if (!is_whole)
        buf_append_u8(&changed, '\n');
    buf_append_slice(&changed, rest);
    if (comment.length > 0)
        members_put(body, "text", members_new_string("", buf_slice(&changed)));
    else if (is_whole && rest.length == 0)
        members_put(body, "text", title.length > 0 ? members_new_string("", title) : json_null());
    if (title.length > 0 && members_have(body, "text"))
        members_put(body, "has_title", json_true());
    buf_release(&changed);
    json_decref(whole);
}

static void put_rating(json_t *body, const json_t *note, json_int_t rating)
{
    const json_t *tags = json_object_get(note, "tags");
    json_t *changed = json_array();
    CHECK(changed != NULL);
    for (size_t i = 0; i < json_array_size(tags); i++) {
        json_t *tag = json_array_get(tags, i);
        if (strcasecmp(json_string_value(tag), OPINION_FAKE) != 0)
            members_append(changed, json_incref(tag));
    }
    if (rating == OPINION_RATING_FAKE)
        members_append(changed, json_string(OPINION_FAKE));
    members_put(body, "tags", changed);
    if (rating > OPINION_RATING_FAKE)
        members_put(body, "rating", json_integer(rating));
    else if (note != NULL)
        members_put(body, "rating", json_null());
}

json_t *opinion_body(const json_t *note, const json_t *mule, bool comment, bool rating)
{
    json_t *body = json_object();
    CHECK(body != NULL);
    if (comment)
        put_text(body, note, members_slice(mule, "comment"));
    if (rating)
        put_rating(body, note, json_integer_value(json_object_get(mule, "rating")));
    return body;
}

bool opinion_empties(const json_t *note, const json_t *body)
{
    static const char *const names[] = {"text", "rating", "tags"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const json_t *changed = json_object_get(body, names[i]);
        const json_t *value = changed != NULL ? changed : json_object_get(note, names[i]);
        if (json_is_integer(value) || json_string_length(value) > 0 || json_array_size(value) > 0)
            return false;
    }
    return true;
}
