// Pinboard bookmarks in JSON: an array of objects with "href", "description" (the title),
// "extended" (the comment), "tags" (separated by spaces), "time" and "shared".
#include "app/annotations/files/found_field.h"
#include "app/annotations/files/found_format.h"

#include "base/text.h"
#include "json/members.h"

static bool knows(const struct found_file *file)
{
    const json_t *first = json_array_get(file->json, 0);
    return members_have(first, "href") && !members_have(first, "title");
}

// Pinboard shows a tag that starts with a dot only to its owner.
static bool has_private_tag(const struct found_note *note)
{
    for (struct cursor in = cursor_of(buf_slice(&note->tags)); cursor_left(&in) > 0;)
        if (text_begins(cursor_counted(&in), "."))
            return true;
    return false;
}

static void read_member(struct found *found, const char *name, const json_t *value)
{
    if (strcmp(name, "description") == 0 && json_is_string(value))
        found_add_member(found, "title", value);
    else if (strcmp(name, "tags") == 0 && json_is_string(value))
        found_split_tags(found, slice_of_json(value), ' ');
    else
        found_add_member(found, name, value);
}

static void read(const struct found_file *file, struct found *found)
{
    static const char *const none[] = {NULL};
    for (size_t i = 0; i < json_array_size(file->json); i++) {
        found_begin(found, i + 1);
        found_other_members(found, json_array_get(file->json, i), none, read_member);
        found->note.is_private |= has_private_tag(&found->note);
        found_end(found);
    }
}

const struct found_format found_pinboard = {
    .name = "Pinboard bookmarks", .unit = "item", .knows = knows, .read = read};
