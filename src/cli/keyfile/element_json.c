#include "cli/keyfile/element_json.h"

#include "base/base64.h"
#include "cli/keyfile/json_tokens.h"
#include "json/strings.h"

#define BASE64_SUFFIX "_base64"

// JSON escapes can make a text six times as long. An element larger than TEXT_BYTES_MAX is
// therefore written in Base64, so that its row stays within the limits of `import`.
enum { TEXT_BYTES_MAX = 1 << 20, NAME_BYTES_MAX = 64 };

static bool is_entry_fields(enum element_kind kind, size_t part)
{
    return kind == ELEMENT_STREAM_ENTRY && part == 1;
}

// --- writing

static void append_member(struct buf *out, const char *name, struct slice bytes, bool is_large)
{
    if (!is_large) {
        json_append_bytes(out, name, bytes);
        return;
    }
    buf_append_format(out, "\"%s" BASE64_SUFFIX "\":\"", name);
    base64_append(out, bytes);
    buf_append_u8(out, '"');
}

static void append_object(struct buf *out, const struct element *element, bool is_large);

static void append_entry_fields(struct buf *out, struct slice words, bool is_large)
{
    buf_append_slice(out, slice_of_text("\"fields\":["));
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0;) {
        struct element pair = {ELEMENT_HASH_FIELD, {cursor_counted(&in)}};
        pair.parts[1] = cursor_counted(&in);
        append_object(out, &pair, is_large);
        if (cursor_left(&in) > 0)
            buf_append_u8(out, ',');
    }
    buf_append_u8(out, ']');
}

static void append_object(struct buf *out, const struct element *element, bool is_large)
{
    const char *const *names = element_forms[element->kind].names;
    is_large |= element->parts[0].length + element->parts[1].length > TEXT_BYTES_MAX;
    for (size_t i = 0; names[i] != NULL; i++) {
        buf_append_u8(out, i == 0 ? '{' : ',');
        if (is_entry_fields(element->kind, i))
            append_entry_fields(out, element->parts[i], is_large);
        else
            append_member(out, names[i], element->parts[i], is_large);
    }
    buf_append_u8(out, '}');
}

void element_json_write(struct buf *out, struct element_decoder *decoder)
{
    struct element element;
    buf_append_u8(out, '[');
    for (bool is_first = true; element_decoder_next(decoder, &element); is_first = false) {
        if (!is_first)
            buf_append_u8(out, ',');
        append_object(out, &element, false);
    }
    buf_append_u8(out, ']');
}

// --- reading

// The state of reading one array.
struct element_parser {
    struct json_tokens tokens;
    struct errmsg *problem;
    enum value_type type;
    // The members of the current object.
    size_t count;
    struct buf names[ELEMENT_PARTS_MAX];
    struct buf values[ELEMENT_PARTS_MAX];
    struct buf scratch;
};

typedef enum err element_visit(void *context, const struct element *element);

static enum err read_element_array(struct slice text, enum value_type type, element_visit *visit,
                                   void *context, struct errmsg *problem);

static enum err element_malformed(const struct element_parser *parser)
{
    enum element_kind kind = 0;
    while (element_forms[kind].type != parser->type)
        kind++;
    const char *const *names = element_forms[kind].names;
    return errmsg_set(parser->problem, ERR_INVALID,
                      "the items of a %s must be a JSON array of objects that have only the "
                      "member%s \"%s%s%s\"%s",
                      value_type_name((uint8_t)parser->type), names[1] != NULL ? "s" : "", names[0],
                      names[1] != NULL ? "\" and \"" : "", names[1] != NULL ? names[1] : "",
                      parser->type == VALUE_STREAM || parser->type == VALUE_HASH
                          ? ", or the others that 'export' writes"
                          : "");
}

// Removes the suffix from a name that ends in "_base64", and returns whether it did.
static bool take_element_suffix(struct buf *name)
{
    size_t length = strlen(BASE64_SUFFIX);
    bool has_suffix = name->length > length &&
                      memcmp(name->bytes + name->length - length, BASE64_SUFFIX, length) == 0;
    name->length -= has_suffix ? length : 0;
    return has_suffix;
}

static enum err append_pair(void *context, const struct element *pair)
{
    struct element_parser *parser = context;
    struct buf *words = &parser->values[parser->count - 1];
    if (pair->kind != ELEMENT_HASH_FIELD)
        return element_malformed(parser);
    buf_append_counted(words, pair->parts[0]);
    buf_append_counted(words, pair->parts[1]);
    return ERR_OK;
}

static enum err read_element_member(struct element_parser *parser)
{
    struct buf *name = &parser->names[parser->count];
    struct buf *value = &parser->values[parser->count++];
    buf_clear(name);
    buf_clear(value);
    buf_clear(&parser->scratch);
    if (json_tokens_peek(&parser->tokens) != '"' ||
        json_tokens_value(&parser->tokens, name, parser->problem) != ERR_OK ||
        !json_tokens_take(&parser->tokens, ':'))
        return element_malformed(parser);
    int first = json_tokens_peek(&parser->tokens);
    bool is_base64 = take_element_suffix(name);
    bool is_fields =
        parser->type == VALUE_STREAM && slice_equal(buf_slice(name), slice_of_text("fields"));
    if ((first == '[') != is_fields || first == '{' || first == 'n')
        return element_malformed(parser);
    enum err error = json_tokens_value(
        &parser->tokens, is_base64 || is_fields ? &parser->scratch : value, parser->problem);
    struct slice text = buf_slice(&parser->scratch);
    if (error == ERR_OK && is_fields)
        return read_element_array(text, VALUE_HASH, append_pair, parser, parser->problem);
    if (error == ERR_OK && is_base64 && base64_read_lenient(value, text) != ERR_OK)
        return errmsg_set(parser->problem, ERR_INVALID, "a member of an item is not Base64");
    return error;
}

// Returns true if the current object has exactly the members of this kind of element.
static bool element_matches(const struct element_parser *parser, enum element_kind kind,
                            struct element *out)
{
    const char *const *names = element_forms[kind].names;
    size_t part = 0;
    out->kind = kind;
    for (; names[part] != NULL; part++) {
        size_t i = 0;
        while (i < parser->count &&
               !slice_equal(buf_slice(&parser->names[i]), slice_of_text(names[part])))
            i++;
        if (i == parser->count)
            return false;
        out->parts[part] = buf_slice(&parser->values[i]);
    }
    return part == parser->count;
}

static enum err read_element_object(struct element_parser *parser, struct element *out)
{
    parser->count = 0;
    if (!json_tokens_take(&parser->tokens, '{'))
        return element_malformed(parser);
    do {
        enum err error = parser->count < ELEMENT_PARTS_MAX ? read_element_member(parser)
                                                           : element_malformed(parser);
        if (error != ERR_OK)
            return error;
    } while (json_tokens_take(&parser->tokens, ','));
    if (!json_tokens_take(&parser->tokens, '}'))
        return element_malformed(parser);
    for (enum element_kind kind = 0; kind < ELEMENT_KINDS; kind++)
        if (element_forms[kind].type == parser->type && element_matches(parser, kind, out))
            return ERR_OK;
    return element_malformed(parser);
}

static enum err read_objects(struct element_parser *parser, element_visit *visit, void *context)
{
    struct element element = {0};
    if (!json_tokens_take(&parser->tokens, '['))
        return element_malformed(parser);
    while (!json_tokens_take(&parser->tokens, ']')) {
        enum err error = read_element_object(parser, &element);
        if (error == ERR_OK)
            error = visit(context, &element);
        if (error != ERR_OK)
            return error;
        if (!json_tokens_take(&parser->tokens, ',') && json_tokens_peek(&parser->tokens) != ']')
            return element_malformed(parser);
    }
    return json_tokens_peek(&parser->tokens) == JSON_TOKENS_END ? ERR_OK
                                                                : element_malformed(parser);
}

static enum err read_element_array(struct slice text, enum value_type type, element_visit *visit,
                                   void *context, struct errmsg *problem)
{
    struct input input;
    struct element_parser parser = {.tokens.input = &input, .problem = problem, .type = type};
    input_init_slice(&input, text);
    buf_init(&parser.scratch, text.length);
    for (size_t i = 0; i < ELEMENT_PARTS_MAX; i++) {
        buf_init(&parser.names[i], NAME_BYTES_MAX);
        buf_init(&parser.values[i], text.length);
    }
    enum err error = read_objects(&parser, visit, context);
    for (size_t i = 0; i < ELEMENT_PARTS_MAX; i++) {
        buf_release(&parser.names[i]);
        buf_release(&parser.values[i]);
    }
    buf_release(&parser.scratch);
    input_release(&input);
    return error;
}

static enum err encode(void *encoder, const struct element *element)
{
    return element_encoder_add(encoder, element);
}

enum err element_json_read(struct slice text, struct element_encoder *encoder)
{
    return read_element_array(text, (enum value_type)encoder->chunker.entry.type, encode, encoder,
                              encoder->problem);
}
