// Bookmarks in a program's own JSON: Firefox backups, Chrome's Bookmarks file, and the exports of
// Omnivore, Karakeep, Linkwarden, Wallabag and similar services.
//
// A bookmark is any object with a link. The objects around it are folders. Folder names become
// tags, except for a browser's built-in folders. Everything inside a private folder is private.
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"

#include "base/text.h"
#include "json/members.h"

// How many enclosing bookmark folders are kept as tags. This is one more than an annotation's tag
// limit, so that the import detects deeper nesting and warns about it. The recursion below needs no
// limit of its own, because the JSON parser limits the nesting depth.
enum { TREE_FOLDER_TAGS_MAX = ANNOTATION_TAGS_MAX + 1 };

struct tree_reader {
    struct importer *importer;
    const json_t *root;
    size_t count; // number of bookmarks read so far
    bool is_private;
    size_t folder_count;
    struct slice folders[TREE_FOLDER_TAGS_MAX];
};

static bool has_link(json_t *object)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (json_string_length(value) > 0 && field_role_of(slice_of_text(name)) == FIELD_LINK)
            return true;
    }
    return false;
}

static bool has_children(const json_t *object)
{
    static const char *const names[] = {"children", "bookmarks", "links", "items"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (json_is_object(json_array_get(json_object_get(object, names[i]), 0)))
            return true;
    return false;
}

// A bookmark is an object with a link and no children. The bookmark manager Karakeep nests the link
// in "content".
static bool is_bookmark(json_t *json)
{
    return (has_link(json) || has_link(json_object_get(json, "content"))) && !has_children(json);
}

static bool is_url(const json_t *json)
{
    struct slice text = slice_of_json(json);
    return text_begins(text, "http://") || text_begins(text, "https://") ||
           text_begins(text, "magnet:") || text_begins(text, "ed2k:");
}

// --- one bookmark

// Reads a passage that was highlighted on the bookmarked page, with the comment on it.
static void read_highlight(struct importer *importer, json_t *highlight)
{
    static const char *const handled[] = {"quote", "text", "note", NULL};
    struct slice quote = members_slice(highlight, "quote");
    struct slice text = members_slice(highlight, "text");
    importer_append_line(&importer->note.quote, quote.length > 0 ? quote : text);
    if (quote.length > 0)
        importer_append_line(&importer->note.text, text);
    importer_append_line(&importer->note.text, members_slice(highlight, "note"));
    importer_other_members(importer, highlight, handled, importer_skip_member);
}

// Firefox kept a bookmark's comments in the member "annos" until 2018.
static void read_firefox_annos(struct importer *importer, const json_t *annos)
{
    for (size_t i = 0; i < json_array_size(annos); i++) {
        const json_t *anno = json_array_get(annos, i);
        if (slice_equal(members_slice(anno, "name"),
                        slice_of_text("bookmarkProperties/description")))
            importer_append_line(&importer->note.text, members_slice(anno, "value"));
        else
            importer_skip_member(importer, "annos", anno);
    }
}

static void read_tree_member(struct importer *importer, const char *name, const json_t *value)
{
    static const char *const none[] = {NULL};
    enum field_role role = field_role_of(slice_of_text(name));
    if (strcmp(name, "annos") == 0 && json_is_array(value)) {
        read_firefox_annos(importer, value);
    } else if (strcmp(name, "content") == 0 && json_is_object(value)) {
        importer_other_members(importer, (json_t *)value, none, importer_add_member);
    } else if (role == FIELD_QUOTE && json_is_array(value)) {
        for (size_t i = 0; i < json_array_size(value); i++)
            if (json_is_object(json_array_get(value, i)))
                read_highlight(importer, json_array_get(value, i));
            else
                importer_add_member(importer, name, json_array_get(value, i));
    } else if (role == FIELD_AUTHOR) { // the page's author, not the bookmark's
        importer_skip_member(importer, name, value);
    } else {
        importer_add_member(importer, name, value);
    }
}

static void read_bookmark(struct tree_reader *reader, json_t *json)
{
    static const char *const none[] = {NULL};
    struct importer *importer = reader->importer;
    importer_begin(importer, ++reader->count);
    importer->note.is_private = reader->is_private;
    importer_append(&importer->note.link, slice_of_json(json));
    importer_other_members(importer, json, none, read_tree_member);
    for (size_t i = 0; i < reader->folder_count; i++)
        importer_add_tag(importer, reader->folders[i]);
    importer_end(importer);
}

// --- folders

static void read_any(struct tree_reader *reader, json_t *json, unsigned built_in_levels);

// Of a folder's own members, only a description or tags are a loss.
static void skip_folder_member(struct importer *importer, struct slice name)
{
    enum field_role role = field_role_of(name);
    if (role >= FIELD_QUOTE && role <= FIELD_TAGS)
        importer_count_unused(importer, name);
    else if (!field_role_is_mark(role))
        importer_count_metadata(importer, name);
}

// Reads the bookmarks in a folder. The next `built_in_levels` levels of folders, starting with this
// one, are built into the browser, so their names do not become tags.
static void read_tree_folder(struct tree_reader *reader, json_t *json, unsigned built_in_levels)
{
    const char *name;
    json_t *value;
    const char *label = members_slice(json, "title").length > 0 ? "title" : "name";
    struct slice title = members_slice(json, label);
    size_t outer_folder_count = reader->folder_count;
    bool was_private = reader->is_private;
    if (built_in_levels == 0 && !members_have(json, "root") && title.length > 0 &&
        reader->folder_count < TREE_FOLDER_TAGS_MAX)
        reader->folders[reader->folder_count++] = title;
    reader->is_private |= importer_object_is_private(json);
    json_object_foreach(json, name, value)
    {
        size_t count = reader->count;
        read_any(reader, value,
                 strcmp(name, "roots") == 0 ? 2 : built_in_levels - (built_in_levels > 0));
        if (count == reader->count && strcmp(name, label) != 0 && importer_json_has_content(value))
            skip_folder_member(reader->importer, slice_of_text(name));
    }
    reader->folder_count = outer_folder_count;
    reader->is_private = was_private;
}

static bool is_folder_or_separator(const json_t *json)
{
    struct slice type = members_slice(json, "type");
    return has_children(json) || members_have(json, "children") ||
           text_begins(type, "text/x-moz-place-");
}

// In a list that contains bookmarks, an element without a link is an incomplete bookmark. The
// top-level list may also consist of plain URLs. Plain URLs in a nested list without bookmarks are
// not imported, because they are settings such as feed addresses.
static void read_list(struct tree_reader *reader, json_t *list, unsigned built_in_levels)
{
    bool has_bookmark = false;
    for (size_t i = 0; i < json_array_size(list) && !has_bookmark; i++)
        has_bookmark = is_bookmark(json_array_get(list, i)) ||
                       (list == reader->root && is_url(json_array_get(list, i)));
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *element = json_array_get(list, i);
        size_t count = reader->count;
        read_any(reader, element, built_in_levels);
        if (has_bookmark && count == reader->count && !is_folder_or_separator(element))
            read_bookmark(reader, element);
    }
}

static void read_any(struct tree_reader *reader, json_t *json, unsigned built_in_levels)
{
    if (json_is_array(json))
        read_list(reader, json, built_in_levels);
    else if (is_bookmark(json))
        read_bookmark(reader, json);
    else if (json_is_object(json))
        read_tree_folder(reader, json, built_in_levels);
}

static void tree_read(const struct source_file *file, struct importer *importer)
{
    struct tree_reader reader = {.importer = importer, .root = file->json};
    read_any(&reader, file->json, 0);
}

static bool holds_bookmark(json_t *json)
{
    const char *name;
    json_t *value;
    for (size_t i = 0; i < json_array_size(json); i++)
        if (holds_bookmark(json_array_get(json, i)))
            return true;
    json_object_foreach(json, name, value)
    {
        if (holds_bookmark(value))
            return true;
    }
    return is_bookmark(json);
}

static bool tree_recognizes(const struct source_file *file)
{
    return is_url(json_array_get(file->json, 0)) || holds_bookmark(file->json);
}

const struct note_format format_bookmark_tree = {
    .name = "JSON bookmarks", .unit = "item", .recognizes = tree_recognizes, .read = tree_read};
