// Hypothesis annotations in JSON: a client export ("annotations"), an API reply ("rows"), or a bare
// array. A note is private unless everybody may read it.
#include "app/annotations/files/found_field.h"
#include "app/annotations/files/found_format.h"

#include "json/members.h"

static json_t *items_of(json_t *json)
{
    json_t *items = json_object_get(json, "annotations");
    if (json_is_array(json))
        return json;
    return json_is_array(items) ? items : json_object_get(json, "rows");
}

// Other programs have arrays of objects with a "uri" too, so a bare array needs more evidence.
static bool is_annotation(const json_t *item, bool is_bare)
{
    return json_is_array(json_object_get(item, "target")) ||
           (members_have(item, "uri") &&
            (!is_bare || members_have(item, "permissions") || members_have(item, "group")));
}

static bool knows(const struct found_file *file)
{
    const json_t *items = items_of(file->json);
    for (size_t i = 0; i < json_array_size(items); i++)
        if (is_annotation(json_array_get(items, i), items == file->json))
            return true;
    return false;
}

static void read_quotes(struct found *found, const json_t *targets)
{
    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *selectors = json_object_get(json_array_get(targets, i), "selector");
        struct slice quote = slice_of(NULL, 0);
        for (size_t j = 0; j < json_array_size(selectors) && quote.length == 0; j++)
            quote = members_slice(json_array_get(selectors, j), "exact");
        found_append_line(&found->note.quote, quote);
        if (quote.length == 0)
            found_skip_member(found, "selector", selectors);
    }
}

static void read_item(struct found *found, json_t *item, size_t place)
{
    static const char *const handled[] = {"id", "references", "target", "group", NULL};
    const json_t *references = json_object_get(item, "references");
    const json_t *targets = json_object_get(item, "target");
    const json_t *group = json_object_get(item, "group");
    struct found_note *note = &found->note;
    found_begin(found, place);
    note->is_private = found_json_has_content(group) &&
                       !slice_equal(slice_of_json(group), slice_of_text("__world__"));
    found_append(&note->name, members_slice(item, "id"));
    // The references run from the root of the thread to the direct parent.
    found_append(&note->parent,
                 slice_of_json(json_array_get(references, json_array_size(references) - 1)));
    read_quotes(found, targets);
    found_other_members(found, item, handled, found_add_member);
    if (members_slice(item, "uri").length == 0)
        found_add_member(found, "uri", json_object_get(json_array_get(targets, 0), "source"));
    found_end(found);
}

static void read(const struct found_file *file, struct found *found)
{
    const json_t *items = items_of(file->json);
    for (size_t i = 0; i < json_array_size(items); i++)
        read_item(found, json_array_get(items, i), i + 1);
}

const struct found_format found_hypothesis = {
    .name = "Hypothesis annotations", .unit = "item", .knows = knows, .read = read};
