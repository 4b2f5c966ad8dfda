// The Netscape bookmark format. Every browser exports it, as do Pinboard, Shaarli, linkding, Zotero
// and Pocket:
//
//     <!DOCTYPE NETSCAPE-Bookmark-file-1>
//     <DL><p>
//         <DT><H3>folder</H3>
//         <DL><p>
//             <DT><A HREF="..." ADD_DATE="1700000000" TAGS="a,b">title</A>
//             <DD>comment
//         </DL><p>
//     </DL><p>
//
// Most elements are never closed, so a comment ends where the next entry or list starts. The
// enclosing folders become tags, except for the browser's built-in folders.
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"
#include "app/annotations/files/markup.h"
#include "app/annotations/safe_text.h"

#include "base/check.h"
#include "base/text.h"

// FOLDER_TAGS_MAX is one more than an annotation's tag limit, so that the import detects deeper
// folder nesting and warns about it.
enum { FOLDER_TAGS_MAX = ANNOTATION_TAGS_MAX + 1, FOLDER_NAME_BYTES_MAX = 256 };

struct folder {
    struct buf name;
    size_t depth; // nesting depth of the folder's <DL> list
    bool is_built_in;
    bool is_private;
};

struct bookmarks_reader {
    struct slice html;
    struct importer *importer;
    size_t line; // the line number at offset `counted`
    size_t counted;
    bool has_note;        // importer_begin was called, and importer_end was not
    size_t depth;         // the number of open lists
    size_t private_depth; // the depth of the outermost open private folder, or 0
    size_t folder_count;
    struct folder folders[FOLDER_TAGS_MAX]; // the open folders that have a name
    struct folder next;                     // the folder whose <H3> was read, before its <DL>
};

static size_t line_at(struct bookmarks_reader *reader, size_t at)
{
    const uint8_t *bytes = reader->html.bytes;
    for (size_t i = reader->counted; i < at; i++)
        reader->line += bytes[i] == '\r' || (bytes[i] == '\n' && (i == 0 || bytes[i - 1] != '\r'));
    reader->counted = at;
    return reader->line;
}

static void end_note(struct bookmarks_reader *reader)
{
    if (reader->has_note)
        importer_end(reader->importer);
    reader->has_note = false;
}

// Returns the attribute's value, or "yes" for an attribute such as PRIVATE that has no value. In
// HTML, a boolean attribute is true if it is present.
static struct slice mark_value(struct slice name, struct slice value)
{
    return value.length == 0 && field_role_of(name) == FIELD_PRIVATE ? slice_of_text("yes") : value;
}

// --- text

static void detect_entry(void *is_entry, struct slice name, struct slice value)
{
    enum field_role role = field_role_of(name);
    *(bool *)is_entry |= role == FIELD_CREATED || role == FIELD_TAGS || field_role_is_mark(role) ||
                         field_is_private(name, value);
}

// Returns true if an <A> or <H3> tag starts a bookmark or folder without a preceding <DT>. A tag
// qualifies if it is malformed or has a bookmark attribute such as ADD_DATE. Other links and
// headings are part of a bookmark's comment.
static bool starts_entry(struct slice html, const struct markup_tag *tag)
{
    bool is_entry = tag->is_damaged;
    if (!is_entry && markup_tag_is(tag, " a h3 "))
        markup_visit_attributes(html, tag, detect_entry, &is_entry);
    return is_entry;
}

// Returns the HTML from `from` up to the next bookmark or folder, or up to the first tag listed in
// `ends`.
static struct slice text_until(struct slice html, size_t from, const char *ends)
{
    struct markup_tag tag;
    for (size_t at = from; markup_next_tag(html, at, &tag); at = tag.end)
        if (markup_tag_is(&tag, " dt dd dl /dl ") || markup_tag_is(&tag, ends) ||
            starts_entry(html, &tag))
            return slice_of(html.bytes + from, tag.begin - from);
    return slice_of(html.bytes + from, html.length - from);
}

// Adds the plain text of `html` to the current note as the field `name`.
static void add_text(struct bookmarks_reader *reader, const char *name, struct slice html)
{
    struct buf text;
    buf_init(&text, IMPORTER_TEXT_BYTES_MAX);
    markup_append_text(&text, html);
    if (text_trim(buf_slice(&text)).length > 0)
        importer_add_field(reader->importer, slice_of_text(name), buf_slice(&text));
    buf_release(&text);
}

// --- entries. Each function returns the offset at which reading continues.

static void add_attribute(void *context, struct slice name, struct slice value)
{
    struct bookmarks_reader *reader = context;
    if (slice_equal(name, slice_of_text("tags")))
        importer_split_tags(reader->importer, value, ',');
    else if (slice_equal(name, slice_of_text("brusio_id")))
        importer_append(&reader->importer->note.original, value);
    else
        importer_add_field(reader->importer, name, mark_value(name, value));
}

static size_t read_link(struct bookmarks_reader *reader, const struct markup_tag *tag)
{
    struct importer *importer = reader->importer;
    end_note(reader);
    importer_begin(importer, line_at(reader, tag->begin));
    reader->has_note = true;
    importer->note.is_private = reader->private_depth > 0;
    if (tag->is_damaged) {
        importer->note.fault = "has a malformed <A> tag; check its quotes";
        return tag->end;
    }
    struct slice title = text_until(reader->html, tag->end, " a /a li /li ");
    add_text(reader, "title", title);
    markup_visit_attributes(reader->html, tag, add_attribute, reader);
    for (size_t i = 0; i < reader->folder_count; i++)
        importer_add_tag(importer, buf_slice(&reader->folders[i].name));
    // Hand-written bookmark lists have a bookmark's comment right after the link.
    size_t title_end = tag->end + title.length;
    struct slice rest = text_until(reader->html, title_end, " a li /li /ul /ol /p h1 h2 h3 /body ");
    if (!text_begins(rest, "</a>") || text_trim(rest).length > strlen("</a>"))
        add_text(reader, "comment", rest);
    return title_end + rest.length;
}

// linkding appends a bookmark's notes to its description, between two markers.
static void add_comment(struct bookmarks_reader *reader, struct slice html)
{
    static const char *const markers[] = {"[linkding-notes]", "[/linkding-notes]"};
    for (size_t i = 0; i < sizeof markers / sizeof *markers; i++) {
        const uint8_t *marker = memmem(html.bytes, html.length, markers[i], strlen(markers[i]));
        if (marker == NULL)
            break;
        size_t before = (size_t)(marker - html.bytes);
        size_t after = before + strlen(markers[i]);
        add_text(reader, "comment", slice_of(html.bytes, before));
        html = slice_of(html.bytes + after, html.length - after);
    }
    add_text(reader, "comment", html);
}

static size_t read_comment(struct bookmarks_reader *reader, const struct markup_tag *tag)
{
    struct slice comment = text_until(reader->html, tag->end, " /body ");
    if (reader->has_note)
        add_comment(reader, comment);
    else if (text_trim(comment).length > 0 && reader->next.is_built_in)
        importer_count_metadata(reader->importer, slice_of_text("folder description"));
    else if (text_trim(comment).length > 0)
        importer_count_unused(reader->importer, slice_of_text("folder description"));
    return tag->end + comment.length;
}

// Reads a <DT> element, which starts a bookmark or folder. A link or a heading should follow
// directly, so any other text is reported as an entry without a link.
static size_t read_term(struct bookmarks_reader *reader, const struct markup_tag *tag)
{
    struct slice text = text_until(reader->html, tag->end, " a h3 hr /dt ");
    struct buf plain;
    end_note(reader);
    buf_init(&plain, IMPORTER_TEXT_BYTES_MAX);
    markup_append_text(&plain, text);
    if (text_trim(buf_slice(&plain)).length > 0)
        importer_reject(reader->importer, line_at(reader, tag->begin), "has text without a link");
    buf_release(&plain);
    return tag->end + text.length;
}

static void add_folder_attribute(void *context, struct slice name, struct slice value)
{
    struct folder *folder = context;
    folder->is_private |= field_is_private(name, mark_value(name, value));
    folder->is_built_in |= slice_equal(name, slice_of_text("personal_toolbar_folder")) ||
                           slice_equal(name, slice_of_text("unfiled_bookmarks_folder")) ||
                           text_begins(value, "com.apple."); // Safari's reading list
}

static size_t read_folder(struct bookmarks_reader *reader, const struct markup_tag *tag)
{
    struct folder *folder = &reader->next;
    struct slice name = text_until(reader->html, tag->end, " /h3 a ");
    end_note(reader);
    buf_clear(&folder->name);
    folder->is_built_in = false;
    folder->is_private = tag->is_damaged; // assume private if the attributes are unreadable
    if (!tag->is_damaged)
        markup_visit_attributes(reader->html, tag, add_folder_attribute, folder);
    if (!tag->is_damaged && !folder->is_built_in)
        markup_append_text(&folder->name, name);
    return tag->end + name.length;
}

static void enter_list(struct bookmarks_reader *reader)
{
    end_note(reader);
    reader->depth++;
    if (reader->next.is_private && reader->private_depth == 0)
        reader->private_depth = reader->depth;
    if (reader->next.name.length > 0 && reader->folder_count < FOLDER_TAGS_MAX) {
        struct folder *folder = &reader->folders[reader->folder_count++];
        folder->depth = reader->depth;
        buf_clear(&folder->name);
        buf_append_slice(&folder->name, buf_slice(&reader->next.name));
    }
    buf_clear(&reader->next.name);
    reader->next.is_private = false;
}

static void leave_list(struct bookmarks_reader *reader)
{
    end_note(reader);
    if (reader->private_depth == reader->depth)
        reader->private_depth = 0;
    if (reader->folder_count > 0 &&
        reader->folders[reader->folder_count - 1].depth == reader->depth)
        reader->folder_count--;
    reader->depth -= reader->depth > 0;
}

static size_t read_bookmarks_tag(struct bookmarks_reader *reader, const struct markup_tag *tag)
{
    if (markup_tag_is(tag, " a "))
        return read_link(reader, tag);
    if (markup_tag_is(tag, " dd "))
        return read_comment(reader, tag);
    if (markup_tag_is(tag, " dt "))
        return read_term(reader, tag);
    if (markup_tag_is(tag, " h3 "))
        return read_folder(reader, tag);
    if (markup_tag_is(tag, " dl "))
        enter_list(reader);
    else if (markup_tag_is(tag, " /dl "))
        leave_list(reader);
    return tag->end;
}

static void bookmarks_read(const struct source_file *file, struct importer *importer)
{
    struct bookmarks_reader reader = {.html = file->text, .importer = importer, .line = 1};
    struct markup_tag tag;
    buf_init(&reader.next.name, FOLDER_NAME_BYTES_MAX);
    for (size_t i = 0; i < FOLDER_TAGS_MAX; i++)
        buf_init(&reader.folders[i].name, FOLDER_NAME_BYTES_MAX);
    for (size_t at = 0; importer->error == ERR_OK && markup_next_tag(file->text, at, &tag);)
        at = read_bookmarks_tag(&reader, &tag);
    end_note(&reader);
    buf_release(&reader.next.name);
    for (size_t i = 0; i < FOLDER_TAGS_MAX; i++)
        buf_release(&reader.folders[i].name);
}

static bool bookmarks_recognizes(const struct source_file *file)
{
    struct slice text = text_trim(file->text);
    struct markup_tag tag;
    if (!text_begins(text, "<"))
        return false;
    for (size_t at = 0; markup_next_tag(text, at, &tag); at = tag.end)
        if (markup_tag_is(&tag, " a "))
            return true;
    return text_begins(text, "<!doctype netscape-bookmark-file");
}

// --- writing

static void write_head(struct export_output *output)
{
    struct slice channel = output->channel;
    buf_append_format(&output->bytes,
                      "<!DOCTYPE NETSCAPE-Bookmark-file-1>\n"
                      "<META HTTP-EQUIV=\"Content-Type\" CONTENT=\"text/html; charset=UTF-8\">\n"
                      "<TITLE>%.*s</TITLE>\n<H1>%.*s</H1>\n<DL><p>\n",
                      (int)channel.length, (const char *)channel.bytes, (int)channel.length,
                      (const char *)channel.bytes);
}

// The first line of an annotation's text becomes the bookmark's title, and the rest becomes its
// comment.
static void split(struct slice text, struct slice *title, struct slice *comment)
{
    size_t end = 0;
    while (end < text.length && text.bytes[end] != '\n')
        end++;
    *title = slice_of(text.bytes, end);
    *comment = end < text.length ? text_trim(slice_of(text.bytes + end, text.length - end))
                                 : slice_of(NULL, 0);
}

static void append_text(struct buf *out, struct slice text)
{
    struct buf shown;
    buf_init(&shown, SAFE_TEXT_BYTES(text.length) + 1);
    safe_text_append(&shown, text);
    markup_append_escaped(out, buf_slice(&shown));
    buf_release(&shown);
}

// Writes one bookmark. A link that must not be active (safe_text.h) gets no HREF attribute, and is
// written as text at the end of the comment.
static void write_bookmarks_note(struct export_output *output, const struct annotation *annotation)
{
    struct buf *out = &output->bytes;
    struct link link;
    struct link_fault fault;
    struct slice title;
    struct slice comment;
    struct buf uri;
    buf_init(&uri, LINK_IDENTITY_BYTES_MAX);
    CHECK(link_parse(annotation->link, &link, &fault) == ERR_OK);
    bool is_active = safe_text_link_is_active(&link);
    bool is_incomplete = annotation_is_reply(annotation) || !is_active;
    safe_text_append_uri(&uri, &link);
    split(annotation->text, &title, &comment);
    buf_append_slice(out, slice_of_text("    <DT><A"));
    if (is_active) {
        buf_append_slice(out, slice_of_text(" HREF=\""));
        markup_append_escaped(out, buf_slice(&uri));
        buf_append_u8(out, '"');
    }
    buf_append_format(out, " ADD_DATE=\"%llu\" LAST_MODIFIED=\"%llu\"",
                      (unsigned long long)annotation->created_ms / 1000,
                      (unsigned long long)annotation->modified_ms / 1000);
    if (annotation->has_rating) // browsers ignore this attribute
        buf_append_format(out, " RATING=\"%u\"", (unsigned)annotation->rating);
    buf_append_slice(out, slice_of_text(" BRUSIO_ID=\""));
    annotation_id_append(out, &annotation->id);
    buf_append_slice(out, slice_of_text("\" TAGS=\""));
    for (unsigned i = 0; i < annotation->tag_count; i++) {
        buf_append_slice(out, slice_of_text(i > 0 ? "," : ""));
        append_text(out, annotation->tags[i]);
        is_incomplete |= memchr(annotation->tags[i].bytes, ',', annotation->tags[i].length) != NULL;
    }
    buf_append_slice(out, slice_of_text("\">"));
    append_text(out, title.length > 0 ? title : buf_slice(&uri));
    buf_append_slice(out, slice_of_text("</A>\n"));
    if (comment.length > 0 || !is_active) {
        buf_append_slice(out, slice_of_text("    <DD>"));
        append_text(out, comment);
        if (!is_active) {
            buf_append_slice(out, slice_of_text(comment.length > 0 ? "\n" : ""));
            append_text(out, link.text);
        }
        buf_append_u8(out, '\n');
    }
    buf_release(&uri);
    output->written++;
    output->incomplete += is_incomplete;
}

static void write_bookmarks_tail(struct export_output *output)
{
    buf_append_slice(&output->bytes, slice_of_text("</DL><p>\n"));
}

const struct note_format format_bookmarks = {
    .name = "HTML bookmarks",
    .unit = "line",
    .recognizes = bookmarks_recognizes,
    .read = bookmarks_read,
    .write_head = write_head,
    .write_note = write_bookmarks_note,
    .write_tail = write_bookmarks_tail,
    .losses = "the link from a reply to its parent, commas inside tags, or a link that is not "
              "http, https, ed2k or magnet"};
