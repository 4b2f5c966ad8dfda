// Other programs' annotations in the W3C Web Annotation Data Model: a single annotation, an array,
// a page, a collection or a graph.
//
// A textual body contributes its text, any other body its URL, and a Choice its first item. An
// annotation with several targets becomes one note per target. The property names of the drafts, of
// Open Annotation and of IIIF 2 are accepted too.
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"
#include "app/annotations/files/markup.h"

#include "base/check.h"
#include "base/text.h"
#include "json/byte_keys.h"
#include "json/members.h"

// An annotation's content is copied into one note per target, that is, per annotated resource.
// TARGETS_MAX limits the number of copies.
enum { DEPTH_MAX = 8, TARGETS_MAX = 64, ALIASES = 4 };

struct w3c_reader {
    struct importer *importer;
    json_t *pages;      // the set of ids of the pages that the file contains
    size_t count;       // number of annotations read so far
    bool is_private;    // an enclosing collection or page is marked private
    json_t *annotation; // the annotation that is being read
    size_t targets;     // number of targets of `annotation` read so far
};

// Each row has a property's name in the W3C Recommendation, followed by its older names.
static const char *const aliases[][ALIASES] = {{"type", "@type"},
                                               {"body", "hasBody", "resource"},
                                               {"bodyValue", "bodyText"},
                                               {"value", "text", "chars", "cnt:chars"},
                                               {"items", "members"},
                                               {"purpose", "role"},
                                               {"motivation", "motivatedBy"},
                                               {"target", "hasTarget", "on"},
                                               {"source", "hasSource", "full"},
                                               {"creator", "annotatedBy"},
                                               {"created", "annotatedAt"}};

// Returns a Web Annotation property by its current name or by an earlier one.
static json_t *member(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    for (size_t i = 0; i < sizeof aliases / sizeof *aliases && value == NULL; i++)
        for (size_t j = 1; j < ALIASES && aliases[i][j] != NULL && value == NULL; j++)
            if (strcmp(aliases[i][0], name) == 0)
                value = json_object_get(object, aliases[i][j]);
    return value;
}

// Counts each property of `object` as not imported, unless `handled` lists it. Privacy flags, such
// as "shared", are applied to the current note instead.
static void skip_others(struct importer *importer, json_t *object, const char *const *handled)
{
    static const char *const structural[] = {"@context", "id", "@id", "type", "@type"};
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        bool is_handled = false;
        for (size_t i = 0; i < sizeof structural / sizeof *structural; i++)
            is_handled |= strcmp(name, structural[i]) == 0;
        for (size_t i = 0; handled[i] != NULL && !is_handled; i++)
            is_handled =
                strcmp(name, handled[i]) == 0 || (!json_is_boolean(value) && !json_is_null(value) &&
                                                  member(object, handled[i]) == value);
        if (!is_handled)
            importer_skip_member(importer, name, value);
    }
}

// Returns true if `words`, a string or an array, contains `word` with any namespace prefix.
static bool has_word(const json_t *words, const char *word)
{
    size_t count = json_is_array(words) ? json_array_size(words) : 1;
    for (size_t i = 0; i < count; i++) {
        const char *text =
            json_string_value(json_is_array(words) ? json_array_get(words, i) : words);
        const char *prefix = text != NULL ? strchr(text, ':') : NULL;
        if (text != NULL && strcmp(prefix != NULL ? prefix + 1 : text, word) == 0)
            return true;
    }
    return false;
}

static bool has_type(const json_t *object, const char *type)
{
    return has_word(member(object, "type"), type);
}

// Returns the id or name of a Web Annotation resource. If `resource` is a string, returns that
// string.
static struct slice id_of(const json_t *resource)
{
    static const char *const names[] = {"id", "@id", "related", "name", "nickname", "nick"};
    if (json_is_string(resource))
        return slice_of_json(resource);
    struct slice id = slice_of(NULL, 0);
    for (size_t i = 0; i < sizeof names / sizeof *names && id.length == 0; i++)
        id = members_slice(resource, names[i]);
    return id;
}

// --- bodies

static bool is_html(const json_t *body)
{
    struct slice format = members_slice(body, "format");
    return text_begins(format, "text/html") || text_begins(format, "application/xhtml");
}

static void read_rating(struct importer *importer, const json_t *body)
{
    const json_t *value = json_object_get(body, "schema:ratingValue");
    double best = json_number_value(json_object_get(body, "schema:bestRating"));
    if (json_is_number(value))
        importer_set_rating(importer, json_number_value(value),
                            best > 0 ? best : ANNOTATION_RATING_MAX);
    else if (best > 0 && best != ANNOTATION_RATING_MAX)
        importer_skip_member(importer, "schema:ratingValue", value);
    else
        importer_parse_rating(importer, slice_of_json(value));
}

static void add_text_or_tag(struct importer *importer, struct slice text, bool is_tag)
{
    if (is_tag)
        importer_add_tag(importer, text);
    else
        importer_append_line(&importer->note.text, text);
}

static void read_creator(struct importer *importer, const json_t *object)
{
    const json_t *creator = member(object, "creator");
    if (importer->note.via.length == 0)
        importer_append(&importer->note.via,
                        id_of(json_is_array(creator) ? json_array_get(creator, 0) : creator));
    if (json_array_size(creator) > 1)
        importer_count_unused(importer, slice_of_text("creator (after the first)"));
    if (importer->note.created_ms == 0)
        importer_add_member(importer, "created", member(object, "created"));
}

static void read_textual_body(struct importer *importer, const json_t *body, bool is_tag)
{
    struct slice value = slice_of_json(member(body, "value"));
    struct buf text;
    buf_init(&text, IMPORTER_TEXT_BYTES_MAX);
    if (is_html(body))
        markup_append_text(&text, value);
    else
        importer_append(&text, value);
    add_text_or_tag(importer, buf_slice(&text), is_tag);
    buf_release(&text);
    read_creator(importer, body);
}

// Reads an annotation body that links to an external resource. For a tag, uses the body's label, or
// its URL if there is no label. A URL that is too long for a tag goes into the note's text, because
// truncation would break the URL.
static void read_resource(struct importer *importer, const json_t *body, bool is_tag)
{
    struct slice label = members_slice(body, "label");
    struct slice id = is_tag && label.length > 0 ? label : id_of(body);
    add_text_or_tag(importer, id, is_tag && id.length <= ANNOTATION_TAG_BYTES_MAX);
}

// Returns true if "tagging" is an annotation body's only purpose. A body with several purposes is
// imported as text.
static bool is_tagging(const json_t *purpose)
{
    return has_word(purpose, "tagging") && json_array_size(purpose) < 2;
}

static void read_body(struct importer *importer, json_t *body, const json_t *purpose,
                      unsigned depth)
{
    static const char *const handled[] = {"value",
                                          "purpose",
                                          "items",
                                          "source",
                                          "format",
                                          "creator",
                                          "created",
                                          "related",
                                          "schema:ratingValue",
                                          "schema:bestRating",
                                          "schema:worstRating",
                                          NULL};
    if (json_is_array(body) && depth < DEPTH_MAX) {
        for (size_t i = 0; i < json_array_size(body); i++)
            read_body(importer, json_array_get(body, i), purpose, depth + 1);
        return;
    }
    const json_t *own = member(body, "purpose");
    json_t *items = member(body, "items");
    skip_others(importer, body, handled);
    if (json_is_array(body) || (has_type(body, "Choice") && json_array_size(items) > 1))
        importer_count_unused(importer, slice_of_text("body (alternatives)"));
    purpose = own != NULL ? own : purpose;
    bool is_tag = is_tagging(purpose) || has_type(body, "Tag") || has_type(body, "SemanticTag");
    if (json_object_get(body, "schema:ratingValue") != NULL)
        read_rating(importer, body);
    else if (member(body, "value") != NULL)
        read_textual_body(importer, body, is_tag);
    else if (items != NULL && depth < DEPTH_MAX)
        read_body(importer, has_type(body, "Choice") ? json_array_get(items, 0) : items, purpose,
                  depth + 1);
    else if (member(body, "source") != NULL && depth < DEPTH_MAX)
        read_body(importer, member(body, "source"), purpose, depth + 1);
    else
        read_resource(importer, body, is_tag);
}

// --- targets

static void read_quote(struct importer *importer, const json_t *selector, unsigned depth)
{
    struct slice exact = members_slice(selector, "exact");
    if (depth > DEPTH_MAX || selector == NULL)
        return;
    for (size_t i = 0; i < json_array_size(selector); i++)
        read_quote(importer, json_array_get(selector, i), depth + 1);
    if (exact.length > 0)
        importer_add_field(importer, slice_of_text("quote"), exact);
    else if (!json_is_array(selector) && member(selector, "items") == NULL)
        importer_skip_member(importer, "selector", selector);
    read_quote(importer, member(selector, "items"), depth + 1);
    read_quote(importer, json_object_get(selector, "refinedBy"), depth + 1);
}

static void read_note(struct w3c_reader *reader, json_t *target)
{
    static const char *const handled[] = {"target",
                                          "body",
                                          "bodyValue",
                                          "motivation",
                                          "creator",
                                          "created",
                                          "modified",
                                          "dcterms:references",
                                          "dcterms:source",
                                          "dcterms:isPartOf",
                                          "dcterms:title",
                                          "as:inReplyTo",
                                          NULL};
    static const char *const handled_of_target[] = {"source", "selector", NULL};
    json_t *annotation = reader->annotation;
    const json_t *motivation = member(annotation, "motivation");
    const json_t *source = member(target, "source");
    struct importer *importer = reader->importer;
    struct source_note *note = &importer->note;
    importer_begin(importer, reader->count);
    note->is_private = reader->is_private;
    importer_append(&note->name, id_of(annotation));
    if (reader->targets > 1 && note->name.length > 0)
        buf_append_format(&note->name, " %zu", reader->targets);
    struct slice pasted = members_slice(annotation, "dcterms:references");
    importer_append(&note->link,
                    pasted.length > 0 ? pasted : id_of(source != NULL ? source : target));
    read_quote(importer, json_object_get(target, "selector"), 0);
    importer_append(&note->parent, id_of(json_object_get(annotation, "as:inReplyTo")));
    importer_append(&note->via, members_slice(annotation, "dcterms:source"));
    if (note->title.length == 0)
        importer_append(&note->title, members_slice(annotation, "dcterms:title"));
    read_creator(importer, annotation);
    add_text_or_tag(importer, slice_of_json(member(annotation, "bodyValue")),
                    is_tagging(motivation));
    if (member(annotation, "body") != NULL)
        read_body(importer, member(annotation, "body"), motivation, 0);
    importer_add_member(importer, "modified", json_object_get(annotation, "modified"));
    skip_others(importer, annotation, handled);
    skip_others(importer, target, handled_of_target);
    importer_end(importer);
}

static void read_target(struct w3c_reader *reader, json_t *target, unsigned depth)
{
    const json_t *items = json_is_array(target) ? target : member(target, "items");
    if (json_array_size(items) > 0 && depth < DEPTH_MAX) {
        for (size_t i = 0; i < json_array_size(items); i++)
            read_target(reader, json_array_get(items, i), depth + 1);
    } else if (++reader->targets <= TARGETS_MAX) {
        read_note(reader, target);
    } else if (reader->targets == TARGETS_MAX + 1) {
        importer_reject(reader->importer, reader->count, "has more than the limit of 64 targets");
    }
}

// --- pages outside the file

static void collect_pages(struct w3c_reader *reader, const json_t *json, unsigned depth)
{
    struct slice id = id_of(json);
    if (json == NULL || depth == DEPTH_MAX)
        return;
    if (json_is_array(member(json, "items")) && id.length > 0)
        byte_keys_put(reader->pages, id, json_true());
    for (size_t i = 0; i < json_array_size(json); i++)
        collect_pages(reader, json_array_get(json, i), depth + 1);
    collect_pages(reader, json_object_get(json, "first"), depth + 1);
    collect_pages(reader, json_object_get(json, "@graph"), depth + 1);
}

// The imported file may refer to collection pages or annotations that it does not contain. Records
// the URL of the first one.
static void note_elsewhere(struct w3c_reader *reader, const json_t *resource)
{
    struct buf *elsewhere = &reader->importer->elsewhere;
    struct slice id = id_of(resource);
    if (elsewhere->length == 0 && !json_is_array(member(resource, "items")) && id.length > 0 &&
        id.length <= LINK_BYTES_MAX && byte_keys_get(reader->pages, id) == NULL)
        buf_append_slice(elsewhere, id);
}

// --- documents

static void read_document(struct w3c_reader *reader, json_t *json, unsigned depth);

// Reads the annotations in an array, collection, page or graph. Returns false if `json` is none of
// these.
static bool read_container(struct w3c_reader *reader, json_t *json, unsigned depth)
{
    static const char *const inner[] = {"first", "next", "items", "resources", "@graph"};
    bool is_container = json_is_array(json) || has_type(json, "AnnotationCollection");
    note_elsewhere(reader, json_object_get(json, "first"));
    note_elsewhere(reader, json_object_get(json, "next"));
    if (json_is_string(json_array_get(member(json, "items"), 0)))
        note_elsewhere(reader, json_array_get(member(json, "items"), 0));
    for (size_t i = 0; i < json_array_size(json); i++)
        read_document(reader, json_array_get(json, i), depth + 1);
    for (size_t i = 0; i < sizeof inner / sizeof *inner; i++) {
        json_t *value = json_object_get(json, inner[i]);
        is_container |= value != NULL;
        if (json_is_array(value) || member(value, "items") != NULL)
            read_document(reader, value, depth + 1);
    }
    return is_container;
}

static void read_document(struct w3c_reader *reader, json_t *json, unsigned depth)
{
    bool was_private = reader->is_private;
    if (has_type(json, "Annotation")) {
        reader->annotation = json;
        reader->targets = 0;
        reader->count++;
        read_target(reader, member(json, "target"), 0);
        return;
    }
    reader->is_private |= importer_object_is_private(json);
    if (depth == DEPTH_MAX)
        importer_reject(reader->importer, ++reader->count, "is nested too deeply");
    else if (!read_container(reader, json, depth) && !json_is_string(json))
        importer_reject(reader->importer, ++reader->count, "does not have the type \"Annotation\"");
    reader->is_private = was_private;
}

static bool w3c_recognizes(const struct source_file *file)
{
    static const char *const types[] = {"Annotation", "AnnotationPage", "AnnotationCollection",
                                        "AnnotationList"};
    const json_t *json = json_is_array(file->json) ? json_array_get(file->json, 0) : file->json;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (has_type(json, types[i]))
            return true;
    return json_object_get(json, "@graph") != NULL;
}

static void w3c_read(const struct source_file *file, struct importer *importer)
{
    struct w3c_reader reader = {.importer = importer, .pages = json_object()};
    collect_pages(&reader, file->json, 0);
    read_document(&reader, file->json, 0);
    json_decref(reader.pages);
}

const struct note_format format_web_annotations = {
    .name = "Web Annotations", .unit = "item", .recognizes = w3c_recognizes, .read = w3c_read};
