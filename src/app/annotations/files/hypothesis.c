// Hypothesis annotations in JSON: a client export ("annotations"), an API reply ("rows"), or a
// top-level array. A note is private unless everybody may read it.
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"

#include "json/members.h"

static json_t *items_of(json_t *json)
{
    json_t *items = json_object_get(json, "annotations");
    if (json_is_array(json))
        return json;
    return json_is_array(items) ? items : json_object_get(json, "rows");
}

// Returns true if `item` looks like a Hypothesis annotation. Other programs also export top-level
// arrays of objects with a "uri", so in such an array (`is_bare`) a "uri" alone is not enough.
static bool is_annotation(const json_t *item, bool is_bare)
{
    return json_is_array(json_object_get(item, "target")) ||
           (members_have(item, "uri") &&
            (!is_bare || members_have(item, "permissions") || members_have(item, "group")));
}

static bool hypothesis_recognizes(const struct source_file *file)
{
    const json_t *items = items_of(file->json);
    for (size_t i = 0; i < json_array_size(items); i++)
        if (is_annotation(json_array_get(items, i), items == file->json))
            return true;
    return false;
}

static void read_quotes(struct importer *importer, const json_t *targets)
{
    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *selectors = json_object_get(json_array_get(targets, i), "selector");
        struct slice quote = slice_of(NULL, 0);
        for (size_t j = 0; j < json_array_size(selectors) && quote.length == 0; j++)
            quote = members_slice(json_array_get(selectors, j), "exact");
        importer_append_line(&importer->note.quote, quote);
        if (quote.length == 0)
            importer_skip_member(importer, "selector", selectors);
    }
}

static void read_item(struct importer *importer, json_t *item, size_t place)
{
    static const char *const handled[] = {"id", "references", "target", "group", NULL};
    const json_t *references = json_object_get(item, "references");
    const json_t *targets = json_object_get(item, "target");
    const json_t *group = json_object_get(item, "group");
    struct source_note *note = &importer->note;
    importer_begin(importer, place);
    note->is_private = importer_json_has_content(group) &&
                       !slice_equal(slice_of_json(group), slice_of_text("__world__"));
    importer_append(&note->name, members_slice(item, "id"));
    // In Hypothesis, "references" lists a reply's ancestors from the root of the thread, so the
    // parent is last.
    importer_append(&note->parent,
                    slice_of_json(json_array_get(references, json_array_size(references) - 1)));
    read_quotes(importer, targets);
    importer_other_members(importer, item, handled, importer_add_member);
    if (members_slice(item, "uri").length == 0)
        importer_add_member(importer, "uri", json_object_get(json_array_get(targets, 0), "source"));
    importer_end(importer);
}

static void hypothesis_read(const struct source_file *file, struct importer *importer)
{
    const json_t *items = items_of(file->json);
    for (size_t i = 0; i < json_array_size(items); i++)
        read_item(importer, json_array_get(items, i), i + 1);
}

const struct note_format format_hypothesis = {.name = "Hypothesis annotations",
                                              .unit = "item",
                                              .recognizes = hypothesis_recognizes,
                                              .read = hypothesis_read};
