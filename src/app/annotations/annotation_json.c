#include "app/annotations/annotation_json.h"

#include "app/annotations/annotation_proof.h"
#include "base/check.h"
#include "base/text.h"
#include "json/members.h"

json_t *annotation_id_to_json(const char *prefix, const struct annotation_id *id)
{
    struct buf text;
    buf_init(&text, ANNOTATION_ID_TEXT_BYTES);
    annotation_id_append(&text, id);
    json_t *string = members_new_string(prefix, buf_slice(&text));
    buf_release(&text);
    return string;
}

enum err annotation_id_from_json(const json_t *object, const char *name, const char *prefix,
                                 struct annotation_id *out, struct errmsg *problem)
{
    struct slice text;
    size_t skipped = strlen(prefix);
    enum err error = members_string(object, name, &text, problem);
    if (error != ERR_OK)
        return error;
    if (text.length >= skipped && memcmp(text.bytes, prefix, skipped) == 0 &&
        annotation_id_parse(slice_of(text.bytes + skipped, text.length - skipped), out) == ERR_OK)
        return ERR_OK;
    return errmsg_set(
        problem, ERR_INVALID,
        "the field \"%s\" must be an id: %s, 32 hexadecimal digits, a dash and 16 more digits",
        name, *prefix != '\0' ? prefix : "in lower case");
}

static json_t *new_object(void)
{
    json_t *object = json_object();
    CHECK(object != NULL);
    return object;
}

// The name that the link gives its file, or null.
static json_t *name_of(struct slice text)
{
    struct link link;
    struct link_fault fault;
    struct buf name;
    buf_init(&name, LINK_BYTES_MAX);
    bool named = link_parse(text, &link, &fault) == ERR_OK && link_display_name(&link, &name);
    json_t *json = named ? members_new_string("", buf_slice(&name)) : json_null();
    buf_release(&name);
    return json;
}

json_t *annotation_link_to_json(const struct annotation *annotation)
{
    json_t *object = new_object();
    members_put(object, "original", members_new_string("", annotation->link));
    members_put(object, "identity", members_new_string("", annotation_identity(annotation)));
    members_put(object, "name", name_of(annotation->link));
    return object;
}

json_t *annotation_author_to_json(const struct annotation_id *id)
{
    struct buf text;
    buf_init(&text, 2 * ANNOTATION_AUTHOR_BYTES);
    text_append_hex(&text, slice_of(id->author, sizeof id->author));
    json_t *json = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return json;
}

// Whose words it are, if their signature says so.
static json_t *signer_to_json(struct slice bytes)
{
    struct annotation_proof proof;
    bool is_signed = bytes.length > 0 && annotation_proof_read(bytes, &proof) == ERR_OK &&
                     annotation_proof_is_good(bytes);
    return is_signed ? annotation_author_to_json(&proof.id) : json_null();
}

// Returns whether a restore has stored the annotation under its original id, which makes it its
// author's own note again.
static bool is_restored_for_author(const struct annotation *annotation)
{
    struct annotation_proof proof;
    return annotation->proof.length > 0 &&
           annotation_proof_read(annotation->proof, &proof) == ERR_OK &&
           annotation_id_equal(&proof.id, &annotation->id);
}

json_t *annotation_to_json(const struct annotation *annotation)
{
    json_t *object = new_object();
    json_t *tags = json_array();
    members_put(object, "id", annotation_id_to_json("", &annotation->id));
    members_put(object, "channel", members_new_string("", annotation->channel));
    members_put(object, "link", annotation_link_to_json(annotation));
    members_put(object, "author", annotation_author_to_json(&annotation->id));
    members_put(object, "text", members_new_string("", annotation->text));
    if (annotation->has_title)
        members_put(object, "has_title", json_true());
    members_put(object, "rating",
                annotation->has_rating ? json_integer(annotation->rating) : json_null());
    members_put(object, "tags", tags);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        members_append(tags, members_new_string("", annotation->tags[i]));
    members_put(object, "replies_to",
                annotation_is_reply(annotation) ? annotation_id_to_json("", &annotation->replies_to)
                                                : json_null());
    bool is_own = is_restored_for_author(annotation);
    bool has_via = annotation->via.length > 0 && !is_own;
    members_put(object, "via", has_via ? members_new_string("", annotation->via) : json_null());
    members_put(object, "signed_by", is_own ? json_null() : signer_to_json(annotation->proof));
    members_put(object, "created", members_new_time(annotation->created_ms));
    members_put(object, "modified", members_new_time(annotation->modified_ms));
    return object;
}

static struct slice without_spaces(struct slice text)
{
    while (text.length > 0 && text.bytes[0] == ' ')
        text = slice_of(text.bytes + 1, text.length - 1);
    while (text.length > 0 && text.bytes[text.length - 1] == ' ')
        text.length--;
    return text;
}

// Each of these replaces one field of `out`, unchecked but for its type.

static enum err read_text(const json_t *object, struct annotation *out, struct errmsg *problem)
{
    return members_string(object, "text", &out->text, problem);
}

static enum err read_has_title(const json_t *object, struct annotation *out, struct errmsg *problem)
{
    return members_boolean(object, "has_title", &out->has_title, problem);
}

static enum err read_rating(const json_t *object, struct annotation *out, struct errmsg *problem)
{
    int64_t rating = 0;
    enum err error = members_integer(object, "rating", 0, ANNOTATION_RATING_MAX, &rating, problem);
    out->has_rating = true;
    out->rating = (uint8_t)rating;
    return error;
}

static enum err read_tags(const json_t *object, struct annotation *out, struct errmsg *problem)
{
    const json_t *tags = json_object_get(object, "tags");
    if (!json_is_array(tags))
        return errmsg_set(problem, ERR_INVALID, "the field \"tags\" must be an array of strings");
    if (json_array_size(tags) > ANNOTATION_TAGS_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE, "the field \"tags\" is too long: at most %d tags",
                          ANNOTATION_TAGS_MAX);
    out->tag_count = 0;
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        if (!json_is_string(tag))
            return errmsg_set(problem, ERR_INVALID, "tag %zu must be a string", i + 1);
        out->tags[out->tag_count++] = without_spaces(slice_of_json(tag));
    }
    return ERR_OK;
}

static enum err read_link(const json_t *object, struct annotation *out, struct errmsg *problem)
{
    struct slice link;
    struct link_fault fault;
    enum err error = members_string(object, "link", &link, problem);
    if (error != ERR_OK)
        return error;
    error = annotation_set_link(out, link, &fault);
    if (error != ERR_OK)
        return errmsg_set(problem, error, "the link is invalid at byte %zu: %s", fault.at,
                          fault.reason);
    return ERR_OK;
}

enum err annotation_draft_from_json(const json_t *object, struct annotation *out,
                                    struct errmsg *problem)
{
    static const char *const names[] = {"channel", "link",       "text",     "rating",
                                        "tags",    "replies_to", "has_title"};
    *out = (struct annotation){.tag_count = 0};
    enum err error = members_only(object, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK)
        error = members_string(object, "channel", &out->channel, problem);
    if (error == ERR_OK)
        error = read_link(object, out, problem);
    if (error == ERR_OK && members_have(object, "text"))
        error = read_text(object, out, problem);
    if (error == ERR_OK && members_have(object, "has_title"))
        error = read_has_title(object, out, problem);
    if (error == ERR_OK && members_have(object, "rating"))
        error = read_rating(object, out, problem);
    if (error == ERR_OK && members_have(object, "tags"))
        error = read_tags(object, out, problem);
    if (error == ERR_OK && members_have(object, "replies_to"))
        error = annotation_id_from_json(object, "replies_to", "", &out->replies_to, problem);
    return error == ERR_OK ? annotation_check_draft(out, problem) : error;
}

// A field that an edit may name.
struct editable {
    const char *name;
    enum err (*read)(const json_t *object, struct annotation *out, struct errmsg *problem);
};

static void take_away(struct annotation *annotation, const char *name)
{
    if (strcmp(name, "text") == 0)
        annotation->text = slice_of(NULL, 0);
    else if (strcmp(name, "has_title") == 0)
        annotation->has_title = false;
    else if (strcmp(name, "tags") == 0)
        annotation->tag_count = 0;
    else
        annotation->has_rating = false;
    annotation->rating = annotation->has_rating ? annotation->rating : 0;
}

enum err annotation_edit_from_json(const json_t *object, struct annotation *annotation,
                                   struct errmsg *problem)
{
    static const char *const names[] = {"text", "rating", "tags", "has_title"};
    static const struct editable fields[] = {{"text", read_text},
                                             {"rating", read_rating},
                                             {"tags", read_tags},
                                             {"has_title", read_has_title}};
    enum err error = members_only(object, names, sizeof names / sizeof *names, problem);
    if (error != ERR_OK)
        return error;
    if (json_object_size(object) == 0)
        return errmsg_set(problem, ERR_INVALID,
                          "nothing to change: set \"text\", \"rating\" or \"tags\"");
    // What another signed is the editor's own word from now on.
    if (annotation->proof.length > 0)
        annotation->via = slice_of(NULL, 0);
    annotation->proof = slice_of(NULL, 0);
    // A client that does not know about titles may replace the first line with a comment.
    annotation->has_title &= !members_have(object, "text");
    for (size_t i = 0; i < sizeof fields / sizeof *fields && error == ERR_OK; i++) {
        const json_t *value = json_object_get(object, fields[i].name);
        if (json_is_null(value))
            take_away(annotation, fields[i].name);
        else if (value != NULL)
            error = fields[i].read(object, annotation, problem);
    }
    return error == ERR_OK ? annotation_check_draft(annotation, problem) : error;
}
