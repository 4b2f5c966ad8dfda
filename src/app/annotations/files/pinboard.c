// Pinboard bookmarks in JSON: an array of objects with "href", "description" (the title),
// "extended" (the comment), "tags" (separated by spaces), "time" and "shared".
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"

#include "base/text.h"
#include "json/members.h"

static bool pinboard_recognizes(const struct source_file *file)
{
    const json_t *first = json_array_get(file->json, 0);
    return members_have(first, "href") && !members_have(first, "title");
}

// Pinboard shows a tag that starts with a dot only to its owner.
static bool has_private_tag(const struct source_note *note)
{
    for (struct cursor in = cursor_of(buf_slice(&note->tags)); cursor_left(&in) > 0;)
        if (text_begins(cursor_counted(&in), "."))
            return true;
    return false;
}

static void read_member(struct importer *importer, const char *name, const json_t *value)
{
    if (strcmp(name, "description") == 0 && json_is_string(value))
        importer_add_member(importer, "title", value);
    else if (strcmp(name, "tags") == 0 && json_is_string(value))
        importer_split_tags(importer, slice_of_json(value), ' ');
    else
        importer_add_member(importer, name, value);
}

static void pinboard_read(const struct source_file *file, struct importer *importer)
{
    static const char *const none[] = {NULL};
    for (size_t i = 0; i < json_array_size(file->json); i++) {
        importer_begin(importer, i + 1);
        importer_other_members(importer, json_array_get(file->json, i), none, read_member);
        importer->note.is_private |= has_private_tag(&importer->note);
        importer_end(importer);
    }
}

const struct note_format format_pinboard = {.name = "Pinboard bookmarks",
                                            .unit = "item",
                                            .recognizes = pinboard_recognizes,
                                            .read = pinboard_read};
