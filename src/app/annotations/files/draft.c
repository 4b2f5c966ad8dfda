#include "app/annotations/files/draft.h"

#include "base/text.h"
#include "base/utf8.h"

#include <stdio.h>

#define NO_BREAK_SPACE 0xa0u
#define ELLIPSIS "\xe2\x80\xa6"

enum { COMPOSED_BYTES_MAX = 8 << 20 }; // fits a title, a comment and a "> "-prefixed quotation

void draft_init(struct draft *draft, struct slice channel)
{
    draft->annotation = (struct annotation){.channel = channel};
    buf_init(&draft->warnings, IMPORTER_TEXT_BYTES_MAX);
    buf_init(&draft->text, COMPOSED_BYTES_MAX);
    buf_init(&draft->via, IMPORTER_TEXT_BYTES_MAX);
}

void draft_release(struct draft *draft)
{
    buf_release(&draft->warnings);
    buf_release(&draft->text);
    buf_release(&draft->via);
}

static void warn_limit(struct draft *draft, const char *what, int limit, const char *unit)
{
    char text[128];
    snprintf(text, sizeof text, "has %s, truncated to the limit of %d %s", what, limit, unit);
    importer_append_warning(&draft->warnings, LOSS_TOO_LONG, text);
}

// --- privacy

static struct slice after(struct slice text, size_t count)
{
    return slice_of(text.bytes + count, text.length - count);
}

static bool starts_with_any(struct slice text, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++)
        if (text_begins(text, *prefixes))
            return true;
    return false;
}

// `rest` is the part of a URL after the scheme. Returns true if it starts with "user:password@" or
// "token@".
static bool has_userinfo(struct slice rest)
{
    for (size_t i = 0; i < rest.length && rest.bytes[i] > ' '; i++)
        if (rest.bytes[i] == '@' || rest.bytes[i] == '/')
            return rest.bytes[i] == '@';
    return false;
}

// Returns true if `text` contains a URL with a user name, or with a secret in a parameter.
static bool has_credentials(struct slice text)
{
    static const char *const parameters[] = {
        "password=", "passwd=", "pwd=",           "access_token=",  "auth_token=",
        "api_key=",  "apikey=", "private_token=", "client_secret=", NULL};
    for (size_t i = 0; i < text.length; i++) {
        uint8_t byte = text.bytes[i];
        if (byte == ':' && text_begins(after(text, i), "://") && has_userinfo(after(text, i + 3)))
            return true;
        if ((byte == '?' || byte == '&' || byte == '#') &&
            starts_with_any(after(text, i + 1), parameters))
            return true;
    }
    return false;
}

static bool is_local_file(struct slice link)
{
    static const char *const schemes[] = {"file:", "smb:", "view-source:file:", "jar:file:", NULL};
    bool has_drive = link.length > 2 && text_is_letter(link.bytes[0]) && link.bytes[1] == ':';
    return has_drive || starts_with_any(link, schemes);
}

// Detects credentials in a link without a scheme, such as "admin:secret@router.example". The URL
// parser would take "admin" for the scheme.
static bool starts_with_password(struct slice link)
{
    static const char *const with_addresses[] = {"mailto:", "xmpp:", "sip:", "acct:", NULL};
    const uint8_t *colon = link.length > 0 ? memchr(link.bytes, ':', link.length) : NULL;
    return colon != NULL && !starts_with_any(link, with_addresses) &&
           !text_begins(link, "magnet:") && has_userinfo(after(link, (size_t)(colon - link.bytes)));
}

const char *draft_privacy_of(const struct source_note *note)
{
    struct link parsed;
    struct link_fault fault;
    struct slice link = buf_slice(&note->link);
    if (note->is_private)
        return "is marked private";
    if (note->has_password)
        return "has a password column, so the file may come from a password manager";
    // Check the parsed link, because link_parse strips quotes and invisible characters that would
    // hide a scheme such as "file:" from the checks below.
    if (link_parse(link, &parsed, &fault) == ERR_OK)
        link = parsed.text;
    if (is_local_file(link))
        return "links to a local file";
    if (starts_with_password(link) || has_credentials(link) ||
        has_credentials(buf_slice(&note->title)) || has_credentials(buf_slice(&note->quote)) ||
        has_credentials(buf_slice(&note->text)))
        return "contains a URL with a user name, password or token";
    return NULL;
}

// --- text

// Appends `text` without control characters and trailing whitespace. Unless `keeps_lines` is set,
// each run of whitespace becomes one space. Invalid UTF-8 becomes U+FFFD.
static void append_clean(struct buf *out, struct slice text, bool keeps_lines)
{
    size_t begin = out->length;
    for (size_t length; text.length > 0; text = after(text, length)) {
        uint32_t point;
        length = utf8_read(text, &point);
        if (length == 0) {
            length = 1;
            point = 0xfffd;
        }
        if (point == '\r' && !text_begins(text, "\r\n"))
            point = '\n';
        bool is_space = point == ' ' || point == '\t' || point == '\n' || point == NO_BREAK_SPACE;
        if (keeps_lines && is_space && (out->length > begin || point != '\n')) {
            buf_append_u8(out, point == NO_BREAK_SPACE ? ' ' : (uint8_t)point);
        } else if (is_space) {
            if (out->length > begin && out->bytes[out->length - 1] != ' ')
                buf_append_u8(out, ' ');
        } else if (point >= ' ' && (point < 0x7f || point > 0x9f)) {
            utf8_append(out, point);
        }
    }
    while (out->length > begin && text_trim(slice_of(out->bytes + out->length - 1, 1)).length == 0)
        out->length--;
}

// Returns true if `text` is valid and comes from a Brusio export. Such text is not cleaned up, so
// that an export followed by an import preserves it byte for byte.
static bool is_verbatim(const struct source_note *note, struct slice text, const char *allowed)
{
    return text_begins(buf_slice(&note->name), ANNOTATION_URN) &&
           text_is_clean(text, allowed, NULL, NULL);
}

static void append_blank_line(struct buf *out)
{
    if (out->length > 0)
        buf_append_slice(out, slice_of_text("\n\n"));
}

static void append_quote(struct buf *out, struct slice quote)
{
    struct buf clean;
    buf_init(&clean, COMPOSED_BYTES_MAX);
    append_clean(&clean, quote, true);
    if (clean.length > 0) {
        append_blank_line(out);
        buf_append_slice(out, slice_of_text("> "));
    }
    for (size_t i = 0; i < clean.length; i++) {
        buf_append_u8(out, clean.bytes[i]);
        if (clean.bytes[i] == '\n')
            buf_append_slice(out, slice_of_text("> "));
    }
    buf_release(&clean);
}

// Truncates `text` to `bytes_max` bytes, including a final ellipsis. Returns false if it already
// fits.
static bool truncate_text(struct buf *text, size_t bytes_max)
{
    if (text->length <= bytes_max)
        return false;
    text->length = utf8_prefix(buf_slice(text), bytes_max - strlen(ELLIPSIS));
    text->overflown = false;
    buf_append_slice(text, slice_of_text(ELLIPSIS));
    return true;
}

// Returns true if a note's comment starts with the note's whole title, up to the end of a word.
static bool repeats_title(struct slice comment, struct slice title)
{
    if (comment.length < title.length || !slice_equal(title, slice_of(comment.bytes, title.length)))
        return false;
    return comment.length == title.length || !(text_is_letter(comment.bytes[title.length]) ||
                                               text_is_digit(comment.bytes[title.length]));
}

static void compose_text(struct buf *out, const struct source_note *note)
{
    struct buf title;
    struct buf comment;
    buf_init(&title, COMPOSED_BYTES_MAX);
    buf_init(&comment, COMPOSED_BYTES_MAX);
    append_clean(&title, buf_slice(&note->title), false);
    if (is_verbatim(note, buf_slice(&note->text), "\n\t"))
        buf_append_slice(&comment, buf_slice(&note->text));
    else
        append_clean(&comment, buf_slice(&note->text), true);
    if (!slice_equal(buf_slice(&title), buf_slice(&note->link)) &&
        !repeats_title(buf_slice(&comment), buf_slice(&title)))
        buf_append_slice(out, buf_slice(&title));
    append_quote(out, buf_slice(&note->quote));
    if (comment.length > 0) {
        append_blank_line(out);
        buf_append_slice(out, buf_slice(&comment));
    }
    buf_release(&title);
    buf_release(&comment);
}

static void append_link_name(struct buf *out, const struct annotation *annotation)
{
    struct link link;
    struct link_fault fault;
    if (link_parse(annotation->link, &link, &fault) != ERR_OK || !link_display_name(&link, out))
        buf_append_slice(out, annotation->link);
}

static void set_text(struct draft *draft, const struct source_note *note)
{
    struct annotation *annotation = &draft->annotation;
    compose_text(&draft->text, note);
    if (draft->text.length == 0 && annotation->tag_count == 0 && !annotation->has_rating)
        append_link_name(&draft->text, annotation);
    if (truncate_text(&draft->text, ANNOTATION_TEXT_BYTES_MAX))
        warn_limit(draft, "a long text", ANNOTATION_TEXT_BYTES_MAX, "bytes");
    if (!utf8_is_valid(buf_slice(&note->text)))
        importer_append_warning(&draft->warnings, LOSS_INVALID_TEXT,
                                "has bytes that are not UTF-8, which are replaced");
    annotation->text = buf_slice(&draft->text);
}

static void set_title(struct annotation *annotation, const struct source_note *note)
{
    struct buf title;
    buf_init(&title, COMPOSED_BYTES_MAX);
    append_clean(&title, buf_slice(&note->title), false);
    if (title.length > 0)
        annotation_match_title(annotation, buf_slice(&title));
    buf_release(&title);
}

// --- tags

bool draft_add_tag(struct annotation *annotation, struct slice tag)
{
    for (unsigned i = 0; i < annotation->tag_count; i++)
        if (slice_equal(annotation->tags[i], tag))
            return true;
    if (annotation->tag_count == ANNOTATION_TAGS_MAX)
        return false;
    annotation->tags[annotation->tag_count++] = tag;
    return true;
}

static void set_tags(struct draft *draft, const struct source_note *note)
{
    struct annotation *annotation = &draft->annotation;
    struct buf tag;
    bool has_long_tag = false;
    bool has_room = true;
    buf_init(&tag, IMPORTER_TEXT_BYTES_MAX);
    for (struct cursor in = cursor_of(buf_slice(&note->tags)); cursor_left(&in) > 0 && has_room;) {
        struct slice original = cursor_counted(&in);
        unsigned index = annotation->tag_count;
        buf_clear(&tag);
        if (is_verbatim(note, original, ""))
            buf_append_slice(&tag, original);
        else
            append_clean(&tag, original, false);
        has_long_tag |= truncate_text(&tag, ANNOTATION_TAG_BYTES_MAX);
        has_room = tag.length == 0 || draft_add_tag(annotation, buf_slice(&tag));
        if (annotation->tag_count > index) {
            memcpy(draft->tags[index], tag.bytes, tag.length);
            annotation->tags[index].bytes = draft->tags[index];
        }
    }
    buf_release(&tag);
    if (has_long_tag)
        warn_limit(draft, "a long tag", ANNOTATION_TAG_BYTES_MAX, "bytes");
    if (!has_room || note->tags.overflown)
        warn_limit(draft, "a long list of tags and folders", ANNOTATION_TAGS_MAX, "tags");
}

// --- the other fields

bool draft_has_internal_link(const struct source_note *note)
{
    static const char *const internal_schemes[] = {
        "javascript:", "place:", "data:", "about:", "chrome:", "chrome-", "blob:", "edge:", NULL};
    return starts_with_any(text_trim(buf_slice(&note->link)), internal_schemes);
}

static bool set_link(struct annotation *annotation, const struct source_note *note,
                     struct errmsg *reason)
{
    struct slice link = buf_slice(&note->link);
    struct link_fault fault;
    if (text_trim(link).length == 0)
        errmsg_set(reason, ERR_INVALID, "has no link");
    else if (draft_has_internal_link(note))
        errmsg_set(reason, ERR_INVALID, "has a browser-internal link");
    else if (annotation_set_link(annotation, link, &fault) != ERR_OK)
        errmsg_set(reason, ERR_INVALID, "has an invalid link: at byte %zu, %s", fault.at,
                   fault.reason);
    else
        return true;
    return false;
}

static bool is_author(struct slice via, const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    uint8_t named[ANNOTATION_AUTHOR_BYTES];
    return text_begins(via, AUTHOR_URN) &&
           annotation_author_parse(after(via, strlen(AUTHOR_URN)), named) == ERR_OK &&
           memcmp(named, author, sizeof named) == 0;
}

static void set_via(struct draft *draft, const struct source_note *note,
                    const uint8_t importer[ANNOTATION_AUTHOR_BYTES])
{
    append_clean(&draft->via, buf_slice(&note->via), false);
    if (is_author(buf_slice(&draft->via), importer))
        return;
    if (truncate_text(&draft->via, ANNOTATION_VIA_BYTES_MAX))
        warn_limit(draft, "a long author name", ANNOTATION_VIA_BYTES_MAX, "bytes");
    if (draft->annotation.link.length + draft->via.length <= LINK_BYTES_MAX)
        draft->annotation.via = buf_slice(&draft->via);
    else
        importer_append_warning(&draft->warnings, LOSS_TOO_LONG,
                                "is imported without its author's name, because the link and the "
                                "name together are too long");
}

bool draft_compose(struct draft *draft, const struct source_note *note,
                   const uint8_t importer[ANNOTATION_AUTHOR_BYTES], uint64_t undated_ms,
                   struct errmsg *reason)
{
    struct annotation *annotation = &draft->annotation;
    if (note->fault != NULL) {
        errmsg_set(reason, ERR_INVALID, "%s", note->fault);
        return false;
    }
    if (!set_link(annotation, note, reason))
        return false;
    annotation->has_rating = note->has_rating;
    annotation->rating = note->rating;
    set_tags(draft, note);
    set_text(draft, note);
    set_title(annotation, note);
    set_via(draft, note, importer);
    annotation->created_ms = note->created_ms != 0 ? note->created_ms : note->modified_ms;
    if (annotation->created_ms == 0)
        annotation->created_ms = undated_ms;
    annotation->modified_ms =
        note->modified_ms > annotation->created_ms ? note->modified_ms : annotation->created_ms;
    return true;
}
