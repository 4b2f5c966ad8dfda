#include "app/annotations/atom.h"

#include "app/annotations/annotation.h"
#include "app/annotations/safe_text.h"
#include "base/check.h"
#include "base/utf8.h"
#include "json/members.h"

enum { TITLE_BYTES_MAX = 100 };

// Returns true if the code point can be written unchanged in XML text (XML 1.0, section 2.2).
static bool is_carried(uint32_t point)
{
    return (point >= 0x20 && point != 0xFFFE && point != 0xFFFF) || point == '\t' || point == '\n';
}

static void append_text(struct buf *out, struct slice text)
{
    while (text.length > 0) {
        uint32_t point = 0;
        size_t length = utf8_read(text, &point);
        if (length == 0 || !is_carried(point))
            buf_append_slice(out, slice_of_text("\xEF\xBF\xBD"));
        else if (point == '<')
            buf_append_slice(out, slice_of_text("&lt;"));
        else if (point == '>')
            buf_append_slice(out, slice_of_text("&gt;"));
        else if (point == '&')
            buf_append_slice(out, slice_of_text("&amp;"));
        else if (point == '"')
            buf_append_slice(out, slice_of_text("&quot;"));
        else
            safe_text_append(out, slice_of(text.bytes, length));
        length = length > 0 ? length : 1;
        text = slice_of(text.bytes + length, text.length - length);
    }
}

static void append_element(struct buf *out, const char *name, struct slice text)
{
    buf_append_format(out, "<%s>", name);
    append_text(out, text);
    buf_append_format(out, "</%s>\n", name);
}

static void append_rating(struct buf *out, const json_t *annotation)
{
    const json_t *rating = json_object_get(annotation, "rating");
    if (json_is_integer(rating))
        buf_append_format(out, "%d of %d", (int)json_integer_value(rating), ANNOTATION_RATING_MAX);
}

// Appends an entry's <title>: the first line of the annotation's text, or its rating if that line
// is empty.
static void append_title(struct buf *out, const json_t *annotation)
{
    struct slice text = members_slice(annotation, "text");
    const uint8_t *end = text.length > 0 ? memchr(text.bytes, '\n', text.length) : NULL;
    struct slice line =
        slice_of(text.bytes, end != NULL ? (size_t)(end - text.bytes) : text.length);
    size_t length = utf8_prefix(line, TITLE_BYTES_MAX);
    buf_append_format(out, "<title>");
    append_text(out, slice_of(line.bytes, length));
    if (length < line.length)
        buf_append_slice(out, slice_of_text("\xE2\x80\xA6"));
    if (length == 0)
        append_rating(out, annotation);
    buf_append_format(out, "</title>\n");
}

static void append_link(struct buf *out, const struct link *link)
{
    struct buf uri;
    buf_init(&uri, LINK_IDENTITY_BYTES_MAX);
    safe_text_append_uri(&uri, link);
    buf_append_format(out, "<link rel=\"alternate\" href=\"");
    append_text(out, buf_slice(&uri));
    buf_append_format(out, "\"/>\n");
    buf_release(&uri);
}

static void append_author(struct buf *out, const json_t *annotation)
{
    enum { DIGITS_SHOWN = 8 };
    struct slice name = members_slice(annotation, "author_name");
    if (name.length == 0)
        name = slice_of(members_slice(annotation, "author").bytes, DIGITS_SHOWN);
    buf_append_format(out, "<author>");
    append_element(out, "name", name);
    buf_append_format(out, "</author>\n");
}

// Appends an entry's <content>, which ends with the link if that must not be active.
static void append_content(struct buf *out, const json_t *annotation, const struct link *link)
{
    struct slice text = members_slice(annotation, "text");
    buf_append_format(out, "<content type=\"text\">");
    append_text(out, text);
    if (text.length > 0 && json_is_integer(json_object_get(annotation, "rating")))
        buf_append_format(out, "\n\n");
    append_rating(out, annotation);
    if (!safe_text_link_is_active(link)) {
        buf_append_format(out, "\n\n");
        append_text(out, link->text);
    }
    buf_append_format(out, "</content>\n");
}

static void append_entry(struct buf *out, const json_t *annotation)
{
    const json_t *tag;
    size_t index;
    struct link link;
    struct link_fault fault;
    CHECK(link_parse(members_slice(json_object_get(annotation, "link"), "original"), &link,
                     &fault) == ERR_OK);
    buf_append_format(out, "<entry>\n<id>urn:brusio:annotation:");
    append_text(out, members_slice(annotation, "id"));
    buf_append_format(out, "</id>\n");
    append_title(out, annotation);
    append_element(out, "published", members_slice(annotation, "created"));
    append_element(out, "updated", members_slice(annotation, "modified"));
    append_author(out, annotation);
    if (safe_text_link_is_active(&link))
        append_link(out, &link);
    json_array_foreach(json_object_get(annotation, "tags"), index, tag)
    {
        buf_append_format(out, "<category term=\"");
        append_text(out, slice_of_json(tag));
        buf_append_format(out, "\"/>\n");
    }
    append_content(out, annotation, &link);
    buf_append_format(out, "</entry>\n");
}

void atom_append(struct buf *out, const struct atom_feed *feed)
{
    const json_t *annotation;
    size_t index;
    struct slice updated = members_slice(json_array_get(feed->annotations, 0), "modified");
    buf_append_format(out, "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
                           "<feed xmlns=\"http://www.w3.org/2005/Atom\">\n");
    append_element(out, "id", feed->id);
    append_element(out, "title", feed->title);
    // Atom requires a timestamp even for an empty feed.
    append_element(out, "updated",
                   updated.length > 0 ? updated : slice_of_text("1970-01-01T00:00:00Z"));
    buf_append_format(out, "<link rel=\"self\" href=\"");
    append_text(out, feed->self);
    buf_append_format(out, "\"/>\n");
    json_array_foreach(feed->annotations, index, annotation) append_entry(out, annotation);
    buf_append_format(out, "</feed>\n");
}
