// Keys in JSON: a sequence or an array of objects such as {"key":"a","value":"1"}.
//
// Brusio writes one object per line, with "key_base64" or "value_base64" for bytes that are not
// UTF-8. A collection is one or more objects with "type" and "items" (element_json.h), and all but
// the last have "more". Two other programs are recognized by their fields:
//
//   consul kv export      [{"key":"a","flags":0,"value":BASE64}]
//   etcdctl get -w json   {"header":{...},"kvs":[{"key":BASE64,"mod_revision":2,"value":BASE64}]}
#include "cli/keyfile/key_format.h"

#include "base/check.h"
#include "base/csv.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "cli/keyfile/element_json.h"
#include "cli/keyfile/json_tokens.h"
#include "json/strings.h"

enum { MEMBERS_MAX = 256, OBJECT_BYTES_MAX = 16 << 20 };

#define EXPECTED_OBJECT "expected an object such as {\"key\":\"a\",\"value\":\"1\"}"

// One member of a JSON object. It stores offsets into `parser.text` instead of pointers, because
// that buffer is reallocated as it grows.
struct member {
    size_t name;
    size_t content;
    size_t end;
    int first_byte; // the first byte of the value's JSON text, which indicates its type
};

struct json_parser {
    struct key_reader *reader;
    struct json_tokens tokens;
    struct buf text; // the decoded names and values of the current object
    struct member members[MEMBERS_MAX];
    size_t count;
};

static bool json_recognizes(struct slice start)
{
    start = text_trim(start);
    return start.length == 0 || start.bytes[0] == '{' || start.bytes[0] == '[';
}

static enum err malformed(struct json_parser *parser, const char *expected)
{
    bool ended = json_tokens_peek(&parser->tokens) == JSON_TOKENS_END;
    return errmsg_set(&parser->reader->problem, ERR_INVALID, "%s; %s",
                      ended ? "the file ends early" : "unexpected text", expected);
}

// --- converting an object to a row

static struct slice text_between(const struct json_parser *parser, size_t from, size_t to)
{
    return to > from ? slice_of(parser->text.bytes + from, to - from) : slice_of(NULL, 0);
}

static struct key_field field_of(const struct json_parser *parser, const struct member *member)
{
    struct key_field field = {.name = text_between(parser, member->name, member->content),
                              .content = text_between(parser, member->content, member->end)};
    field.role = key_role_of(field.name);
    if (member->first_byte == '{' || member->first_byte == '[')
        field.type = KEY_FIELD_JSON;
    if (member->first_byte == 'n')
        field = (struct key_field){.name = field.name, .role = field.role, .type = KEY_FIELD_NULL};
    return field;
}

// Returns the member with this name, or NULL.
static const struct member *json_find(const struct json_parser *parser, const char *name)
{
    for (const struct member *each = parser->members; each < parser->members + parser->count;
         each++)
        if (csv_is_named(text_between(parser, each->name, each->content), name))
            return each;
    return NULL;
}

static bool has_number(const struct json_parser *parser, const char *name)
{
    const struct member *member = json_find(parser, name);
    return member != NULL && text_is_digit((uint8_t)member->first_byte);
}

static enum key_origin origin_of(const struct json_parser *parser)
{
    // Check only that etcd's revision fields are present, not their type: etcd's HTTP gateway
    // writes them as strings.
    if (json_find(parser, "mod revision") != NULL && json_find(parser, "create revision") != NULL)
        return KEY_ORIGIN_ETCD;
    return has_number(parser, "flags") ? KEY_ORIGIN_CONSUL : KEY_ORIGIN_UNKNOWN;
}

// Adds a hint to the error for an invalid object: how to convert an object that has no "key", or
// why the object was read as etcd or Consul output.
static enum err explain(struct json_parser *parser, enum key_origin origin)
{
    struct errmsg *problem = &parser->reader->problem;
    struct errmsg cause = *problem;
    if (json_find(parser, "key") == NULL && json_find(parser, "key base64") == NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "%s; to import the members of one object as keys, convert it with: jq "
                          "to_entries",
                          EXPECTED_OBJECT);
    if (origin == KEY_ORIGIN_UNKNOWN)
        return ERR_INVALID;
    return errmsg_set(problem, ERR_INVALID,
                      "%.300s; the row was read as %s output because it has the field \"%s\"",
                      cause.text, origin == KEY_ORIGIN_ETCD ? "etcd" : "Consul",
                      origin == KEY_ORIGIN_ETCD ? "mod_revision" : "flags");
}

static bool is_named_one_of(struct slice name, const char *const *names)
{
    while (*names != NULL && !csv_is_named(name, *names))
        names++;
    return *names != NULL;
}

// Returns whether etcd or Consul has added the field for its own bookkeeping. Warns if the field
// ties the key to the lifetime of a client.
static bool take_metadata(struct key_reader *reader, const struct key_field *field)
{
    static const char *const counters[] = {
        "create revision", "mod revision", "version", "createindex",
        "modifyindex",     "lockindex",    NULL};
    static const char *const leases[] = {"lease", "session", NULL};
    bool is_set = field->content.length > 0 && !slice_equal(field->content, slice_of_text("0"));
    if (!is_named_one_of(field->name, leases))
        return is_named_one_of(field->name, counters) ||
               (csv_is_named(field->name, "flags") && !is_set);
    if (is_set)
        key_reader_warn(reader, KEY_WARNING_LEASE);
    return true;
}

static enum err convert_row(struct json_parser *parser, bool is_etcd)
{
    struct key_field fields[MEMBERS_MAX];
    size_t count = 0;
    enum key_origin origin = origin_of(parser);
    for (size_t i = 0; i < parser->count; i++) {
        fields[count] = field_of(parser, &parser->members[i]);
        if ((!is_etcd && origin == KEY_ORIGIN_UNKNOWN) ||
            !take_metadata(parser->reader, &fields[count]))
            count++;
    }
    enum err error =
        key_reader_row(parser->reader, fields, count, is_etcd ? KEY_ORIGIN_ETCD : origin);
    return error == ERR_INVALID ? explain(parser, origin) : error;
}

// Warns about the members of an etcd response other than "kvs", and then discards them.
static void report_envelope(struct json_parser *parser)
{
    static const char *const metadata[] = {"header", "count", "more", NULL};
    for (size_t i = 0; i < parser->count; i++) {
        struct key_field field = field_of(parser, &parser->members[i]);
        if (csv_is_named(field.name, "more") && parser->members[i].first_byte == 't')
            key_reader_warn(parser->reader, KEY_WARNING_PARTIAL);
        else if (!is_named_one_of(field.name, metadata))
            key_report_ignored(&parser->reader->report, field.name, parser->reader->line);
    }
    parser->count = 0;
    buf_clear(&parser->text);
}

// --- parsing

enum position { TOP_LEVEL, IN_ARRAY, IN_ETCD_RESPONSE };

static enum err read_json_array(struct json_parser *parser, enum position position);

// Reads one member of an object. The "kvs" array of an etcd response can be arbitrarily large, so
// its rows are processed one at a time instead of being buffered.
static enum err read_member(struct json_parser *parser, enum position position, bool *is_envelope)
{
    struct errmsg *problem = &parser->reader->problem;
    struct member member = {.name = parser->text.length};
    if (parser->count == MEMBERS_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE,
                          "the object has more than %d members; to import them as keys, convert "
                          "it with: jq to_entries",
                          MEMBERS_MAX);
    if (json_tokens_peek(&parser->tokens) != '"')
        return malformed(parser, EXPECTED_OBJECT);
    enum err error = json_tokens_value(&parser->tokens, &parser->text, problem);
    if (error != ERR_OK)
        return error;
    if (!json_tokens_take(&parser->tokens, ':'))
        return malformed(parser, EXPECTED_OBJECT);
    member.content = parser->text.length;
    member.first_byte = json_tokens_peek(&parser->tokens);
    if (position == TOP_LEVEL && member.first_byte == '[' &&
        csv_is_named(text_between(parser, member.name, member.content), "kvs")) {
        *is_envelope = true;
        report_envelope(parser);
        error = read_json_array(parser, IN_ETCD_RESPONSE);
        parser->count = 0;
        return error;
    }
    error = json_tokens_value(&parser->tokens, &parser->text, problem);
    member.end = parser->text.length;
    parser->members[parser->count++] = member;
    return error;
}

// If no key matches, etcd responds with only a header.
static bool is_empty_envelope(const struct json_parser *parser)
{
    static const char mark[] = "\"cluster_id\"";
    const struct member *header = parser->count == 1 ? json_find(parser, "header") : NULL;
    return header != NULL && memmem(parser->text.bytes + header->content,
                                    header->end - header->content, mark, strlen(mark)) != NULL;
}

static enum err read_object(struct json_parser *parser, enum position position)
{
    bool is_envelope = false;
    bool opens = json_tokens_take(&parser->tokens, '{');
    parser->reader->line = parser->tokens.line;
    if (!opens)
        return malformed(parser, EXPECTED_OBJECT);
    parser->count = 0;
    buf_clear(&parser->text);
    while (!json_tokens_take(&parser->tokens, '}')) {
        enum err error = read_member(parser, position, &is_envelope);
        if (error != ERR_OK)
            return error;
        if (!json_tokens_take(&parser->tokens, ',') && json_tokens_peek(&parser->tokens) != '}')
            return malformed(parser, EXPECTED_OBJECT);
    }
    if (!is_envelope && !is_empty_envelope(parser))
        return convert_row(parser, position == IN_ETCD_RESPONSE);
    report_envelope(parser);
    return ERR_OK;
}

static enum err read_json_array(struct json_parser *parser, enum position position)
{
    CHECK(json_tokens_take(&parser->tokens, '['));
    while (!json_tokens_take(&parser->tokens, ']')) {
        enum err error = read_object(parser, position);
        if (error != ERR_OK)
            return error;
        if (!json_tokens_take(&parser->tokens, ',') && json_tokens_peek(&parser->tokens) != ']')
            return malformed(parser, "expected a comma or the end of the array");
    }
    return ERR_OK;
}

static enum err read_json(struct key_reader *reader)
{
    static const char mark[] = "\xef\xbb\xbf";
    struct json_parser parser = {.reader = reader, .tokens = {.input = &reader->input, .line = 1}};
    enum err error = ERR_OK;
    buf_init(&parser.text, OBJECT_BYTES_MAX);
    for (int next;
         error == ERR_OK && (next = json_tokens_peek(&parser.tokens)) != JSON_TOKENS_END;) {
        // Concatenated files may each begin with a byte-order mark.
        if (slice_begins(input_peek(&reader->input, strlen(mark)), slice_of_text(mark)))
            input_skip(&reader->input, strlen(mark));
        else
            error =
                next == '[' ? read_json_array(&parser, IN_ARRAY) : read_object(&parser, TOP_LEVEL);
        json_tokens_take(&parser.tokens, ',');
    }
    buf_release(&parser.text);
    return error;
}

// --- writing

static void begin_object(struct buf *out, struct slice key)
{
    json_append_raw(out, "{");
    json_append_bytes(out, key.length > 0 ? "key" : "key_base64", key);
}

static void append_expiry(struct buf *out, uint64_t expiry_ms)
{
    if (expiry_ms == 0)
        return;
    json_append_raw(out, ",\"expires\":\"");
    utc_time_append(out, expiry_ms);
    json_append_raw(out, "\"");
}

static void write_line(struct buf *out, const struct snapshot_entry *entry)
{
    begin_object(out, entry->key);
    json_append_raw(out, ",");
    json_append_bytes(out, "value", entry->value);
    append_expiry(out, entry->expiry_ms);
    json_append_raw(out, "}\n");
}

static void write_json_chunk(struct buf *out, const struct snapshot_entry *entry,
                             struct element_decoder *decoder)
{
    begin_object(out, entry->key);
    json_append_raw(out, ",\"type\":");
    json_append_string(out, slice_of_text(value_type_name(entry->type)));
    append_expiry(out, entry->expiry_ms);
    if (!decoder->header.is_last)
        json_append_raw(out, ",\"more\":true");
    json_append_raw(out, ",\"items\":");
    element_json_write(out, decoder);
    json_append_raw(out, "}\n");
}

const struct key_format key_format_json = {.extension = ".jsonl",
                                           .header = "",
                                           .recognizes = json_recognizes,
                                           .read = read_json,
                                           .write = write_line,
                                           .write_chunk = write_json_chunk};
