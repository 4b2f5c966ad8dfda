#include "cli/keyfile/key_reader.h"

#include "base/base64.h"
#include "base/csv.h"
#include "base/text.h"
#include "base/transcode.h"
#include "base/utc_time.h"
#include "base/utf8.h"
#include "cli/keyfile/element_json.h"
#include "model/request.h"

enum { SHOWN_BYTES_MAX = 60 };

// The size of a number in an "expires" field determines its unit. From UNIX_SECONDS_MIN (the year
// 2001) it is Unix time in seconds, and from UNIX_MS_MIN in milliseconds. Smaller numbers are
// rejected, because they could be durations or spreadsheet dates.
#define UNIX_SECONDS_MIN UINT64_C(1000000000)
#define UNIX_MS_MIN UINT64_C(1000000000000)

// The arguments for "%.*s" that show the beginning of a slice.
#define SHOWN(slice)                                                                               \
    (int)utf8_prefix(slice, SHOWN_BYTES_MAX), (slice).length > 0 ? (const char *)(slice).bytes : ""

// The fields of a row, indexed by role (key, value, expiry and so on). take() removes each field
// that is used, and the fields that remain are reported as ignored.
struct row {
    const struct key_field *fields[KEY_ROLE_NONE];
    enum key_origin origin;
    bool is_base64;
    enum value_type type;
    bool has_more; // the next row continues the collection
};

static enum err visit_entry(void *context, const struct snapshot_entry *entry)
{
    struct key_reader *reader = context;
    enum err error = reader->visit(reader->context, reader, entry);
    reader->entry_count += snapshot_entry_chunk(entry).is_last;
    return error;
}

void key_reader_init(struct key_reader *reader, FILE *stream, uint64_t now_ms, key_visit *visit,
                     void *context)
{
    *reader = (struct key_reader){.now_ms = now_ms,
                                  .visit = visit,
                                  .context = context,
                                  .charset = TRANSCODE_UTF8,
                                  .database = -1};
    input_init(&reader->input, stream);
    buf_init(&reader->key, LONG_KEY_BYTES_MAX);
    buf_init(&reader->value, VALUE_BYTES_MAX);
    element_encoder_init(&reader->collection, now_ms, visit_entry, reader, &reader->problem);
}

void key_reader_release(struct key_reader *reader)
{
    input_release(&reader->input);
    buf_release(&reader->key);
    buf_release(&reader->value);
    element_encoder_release(&reader->collection);
}

enum key_role key_role_of(struct slice name)
{
    static const struct {
        const char *name;
        enum key_role role;
    } names[] = {
        {"key", KEY_ROLE_KEY},
        {"value", KEY_ROLE_VALUE},
        {"expires", KEY_ROLE_EXPIRES},
        {"key base64", KEY_ROLE_KEY_BASE64},
        {"value base64", KEY_ROLE_VALUE_BASE64},
        {"encoding", KEY_ROLE_ENCODING},
        {"expires at", KEY_ROLE_EXPIRES},
        {"ttl", KEY_ROLE_TTL_S},
        {"ttl seconds", KEY_ROLE_TTL_S},
        {"ttl ms", KEY_ROLE_TTL_MS},
        {"pttl", KEY_ROLE_TTL_MS},
        {"type", KEY_ROLE_TYPE},
        {"items", KEY_ROLE_ITEMS},
        {"more", KEY_ROLE_MORE},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (csv_is_named(name, names[i].name))
            return names[i].role;
    return KEY_ROLE_NONE;
}

void key_reader_warn(struct key_reader *reader, enum key_warning_kind kind)
{
    key_report_add(&reader->report, kind, reader->line, 1);
}

static const struct key_field *take_row_field(struct row *row, enum key_role role)
{
    const struct key_field *field = row->fields[role];
    row->fields[role] = NULL;
    return field;
}

static bool has_content(const struct key_field *field)
{
    return field != NULL && field->content.length > 0;
}

// --- key and value

// A row can give its key or value as plain text or as Base64. Takes the `plain` field, unless it is
// missing, or is empty while the `base64` field is not. In those cases, takes the `base64` field.
static const struct key_field *take_either(struct row *row, enum key_role plain,
                                           enum key_role base64)
{
    const struct key_field *field = row->fields[plain];
    bool is_plain = field != NULL && (has_content(field) || !has_content(row->fields[base64]));
    return take_row_field(row, is_plain ? plain : base64);
}

static enum err decode(struct key_reader *reader, const struct key_field *field, bool is_base64,
                       struct buf *room, struct slice *out)
{
    *out = field->content;
    if (is_base64 || field->role == KEY_ROLE_KEY_BASE64 || field->role == KEY_ROLE_VALUE_BASE64) {
        buf_clear(room);
        if (base64_read_lenient(room, field->content) == ERR_INVALID)
            return errmsg_set(&reader->problem, ERR_INVALID, "the field \"%.*s\" is not Base64",
                              SHOWN(field->name));
        *out = buf_slice(room);
    } else if (field->type != KEY_FIELD_BYTES && !utf8_is_valid(field->content)) {
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the field \"%.*s\" is not UTF-8; " TRANSCODE_ADVICE, SHOWN(field->name));
    }
    if (room->overflown || out->length > room->max)
        return errmsg_set(&reader->problem, ERR_TOO_LARGE,
                          "the field \"%.*s\" is too long; a key has at most %u KiB, and a value "
                          "at most %u MiB",
                          SHOWN(field->name), LONG_KEY_BYTES_MAX >> 10, VALUE_BYTES_MAX >> 20);
    return ERR_OK;
}

// Returns the collection type that is called `name`, or VALUE_STRING if there is none.
static enum value_type collection_type(struct slice name)
{
    for (enum value_type type = VALUE_LIST; type < VALUE_TYPE_COUNT; type++)
        if (csv_is_named(name, value_type_name((uint8_t)type)))
            return type;
    return slice_equal(name, slice_of_text(value_type_name(VALUE_LONG_STRING))) ? VALUE_LONG_STRING
                                                                                : VALUE_STRING;
}

// Removes `suffix` from the end of `text` if it is there.
static bool take_suffix(struct slice *text, const char *suffix)
{
    size_t length = strlen(suffix);
    bool found =
        text->length > length && memcmp(text->bytes + text->length - length, suffix, length) == 0;
    text->length -= found ? length : 0;
    return found;
}

// Parses the "encoding" cell of a CSV or TSV row that holds a collection. The cell has the form
// "TYPE[ base64][ more]".
static bool parse_collection_encoding(struct row *row, struct slice text)
{
    row->has_more = take_suffix(&text, " more");
    row->is_base64 = take_suffix(&text, " base64");
    row->type = collection_type(text);
    return row->type != VALUE_STRING;
}

static enum err take_encoding(struct key_reader *reader, struct row *row)
{
    const struct key_field *field = take_row_field(row, KEY_ROLE_ENCODING);
    struct slice name = field != NULL ? text_trim(field->content) : slice_of(NULL, 0);
    row->is_base64 = csv_is_named(name, "base64");
    if (row->is_base64 && row->origin != KEY_ORIGIN_BRUSIO)
        key_reader_warn(reader, KEY_WARNING_BASE64_KEY);
    if (row->is_base64 || name.length == 0 || csv_is_named(name, "utf 8") ||
        csv_is_named(name, "utf8") || csv_is_named(name, "text") ||
        parse_collection_encoding(row, name))
        return ERR_OK;
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "unknown encoding \"%.*s\"; use \"base64\", or leave it empty for text",
                      SHOWN(name));
}

static enum err take_key(struct key_reader *reader, struct row *row, struct slice *out)
{
    const struct key_field *field = take_either(row, KEY_ROLE_KEY, KEY_ROLE_KEY_BASE64);
    if (field == NULL || field->type == KEY_FIELD_JSON)
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the row has no \"key\" that is a string or a number");
    enum err error =
        decode(reader, field, row->is_base64 || row->origin == KEY_ORIGIN_ETCD, &reader->key, out);
    // An empty key is usually a cell that was left blank by mistake. Accept it only in the explicit
    // forms that `export` writes, such as Base64.
    bool is_deliberate = field->type == KEY_FIELD_BYTES ||
                         (field->type == KEY_FIELD_TEXT && field->role == KEY_ROLE_KEY_BASE64) ||
                         (row->is_base64 && row->origin == KEY_ORIGIN_BRUSIO);
    if (error == ERR_OK && out->length == 0 && !is_deliberate)
        return errmsg_set(&reader->problem, ERR_TOO_LARGE,
                          "the key is empty; to import the empty key, write \"key_base64\":\"\"");
    return error;
}

static enum err take_value(struct key_reader *reader, struct row *row, struct slice *out,
                           bool *is_null)
{
    const struct key_field *field = take_either(row, KEY_ROLE_VALUE, KEY_ROLE_VALUE_BASE64);
    bool omits_empty = row->origin == KEY_ORIGIN_CONSUL || row->origin == KEY_ORIGIN_ETCD;
    if (omits_empty && (field == NULL || field->type == KEY_FIELD_NULL)) {
        key_reader_warn(reader, KEY_WARNING_NO_VALUE);
        return ERR_OK;
    }
    if (field == NULL)
        return errmsg_set(&reader->problem, ERR_INVALID, "the row has no \"value\"");
    *is_null = field->type == KEY_FIELD_NULL;
    if (field->type == KEY_FIELD_JSON)
        key_reader_warn(reader, KEY_WARNING_JSON_VALUE);
    return decode(reader, field, row->is_base64 || omits_empty, &reader->value, out);
}

// --- expiry

// Parses a non-negative integer. Accepts "60.0" and "60,00" from spreadsheets, but not "60.000", in
// which the point may separate thousands.
static bool parse_whole_number(struct slice text, uint64_t *out)
{
    size_t digits = 0;
    for (*out = 0; digits < text.length && text_is_digit(text.bytes[digits]); digits++) {
        *out = *out * 10 + (uint64_t)(text.bytes[digits] - '0');
        if (*out > UTC_TIME_MS_MAX)
            return false;
    }
    if (digits == 0 || digits == text.length)
        return digits > 0;
    for (size_t i = digits + 1; i < text.length; i++)
        if (text.bytes[i] != '0')
            return false;
    return (text.bytes[digits] == '.' || text.bytes[digits] == ',') && text.length - digits != 4;
}

// Redis reports the TTL of a key without expiry as -1, and databases print NULL or \N.
static bool means_no_expiry(struct slice text)
{
    return text.length == 0 || csv_is_named(text, "null") || csv_is_named(text, "never") ||
           slice_equal(text, slice_of_text("-1")) || slice_equal(text, slice_of_text("\\N"));
}

static enum err parse_ttl(struct key_reader *reader, const struct key_field *field,
                          struct slice text, uint64_t *expiry_ms)
{
    uint64_t unit_ms = field->role == KEY_ROLE_TTL_S ? 1000 : 1;
    uint64_t ttl;
    if (!parse_whole_number(text, &ttl) || ttl * unit_ms > (uint64_t)REQUEST_TTL_S_MAX * 1000)
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the field \"%.*s\" is \"%.*s\"; expected a whole number of %s, up to "
                          "10 years",
                          SHOWN(field->name), SHOWN(text),
                          unit_ms == 1 ? "milliseconds" : "seconds");
    if (ttl == 0)
        key_reader_warn(reader, KEY_WARNING_ZERO_TTL);
    *expiry_ms = ttl == 0 ? 0 : reader->now_ms + ttl * unit_ms;
    return ERR_OK;
}

static bool parse_unix_time(enum key_role role, struct slice text, uint64_t *out_ms)
{
    if (!parse_whole_number(text, out_ms) || *out_ms == 0 ||
        (role == KEY_ROLE_EXPIRES && *out_ms < UNIX_SECONDS_MIN))
        return false;
    if (role == KEY_ROLE_EXPIRES_S || (role == KEY_ROLE_EXPIRES && *out_ms < UNIX_MS_MIN))
        *out_ms *= 1000;
    return *out_ms <= UTC_TIME_MS_MAX;
}

static enum err parse_expiry(struct key_reader *reader, const struct key_field *field,
                             struct slice text, uint64_t *expiry_ms)
{
    if (parse_unix_time(field->role, text, expiry_ms))
        return ERR_OK;
    if (utc_time_parse_rfc3339(text, expiry_ms) == ERR_OK) {
        // An `expiry_ms` of 0 means that the key never expires, so store Unix time 0 as 1 ms.
        *expiry_ms += *expiry_ms == 0;
        return ERR_OK;
    }
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "the field \"%.*s\" is \"%.*s\"; expected Unix time, or a time with a time "
                      "zone such as 2026-03-01T12:30:00Z",
                      SHOWN(field->name), SHOWN(text));
}

// Uses the first of the row's expiry fields that is set. An absolute time has priority over a TTL.
static enum err take_expiry(struct key_reader *reader, struct row *row, uint64_t *expiry_ms)
{
    for (enum key_role role = KEY_ROLE_EXPIRES; role <= KEY_ROLE_TTL_MS; role++) {
        const struct key_field *field = take_row_field(row, role);
        struct slice text = field != NULL ? text_trim(field->content) : slice_of(NULL, 0);
        if (!means_no_expiry(text))
            return role >= KEY_ROLE_TTL_S ? parse_ttl(reader, field, text, expiry_ms)
                                          : parse_expiry(reader, field, text, expiry_ms);
    }
    return ERR_OK;
}

// --- collections

// Determines whether a JSON row holds a collection. Such a row has the members "type", "items" and
// optionally "more".
static enum err take_type(struct key_reader *reader, struct row *row)
{
    const struct key_field *named = row->fields[KEY_ROLE_TYPE];
    if (named != NULL && row->type == VALUE_STRING && csv_is_named(named->content, "string"))
        take_row_field(row, KEY_ROLE_TYPE);
    if (row->fields[KEY_ROLE_VALUE] != NULL || row->fields[KEY_ROLE_VALUE_BASE64] != NULL ||
        row->fields[KEY_ROLE_ITEMS] == NULL)
        return ERR_OK;
    const struct key_field *type = take_row_field(row, KEY_ROLE_TYPE);
    const struct key_field *more = take_row_field(row, KEY_ROLE_MORE);
    row->fields[KEY_ROLE_VALUE] = take_row_field(row, KEY_ROLE_ITEMS);
    row->type = type != NULL ? collection_type(type->content) : VALUE_STRING;
    row->has_more = more != NULL && csv_is_named(more->content, "true");
    if (row->type != VALUE_STRING)
        return ERR_OK;
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "a row with \"items\" needs the \"type\" list, set, zset, hash or stream");
}

static enum err check_continuation(struct key_reader *reader, const struct snapshot_entry *entry)
{
    const struct snapshot_entry *open = &reader->collection.chunker.entry;
    if (!reader->collection.is_open ||
        (entry->type == open->type && slice_equal(entry->key, open->key)))
        return ERR_OK;
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "the previous row is marked \"more\", but this row does not continue its "
                      "collection; keep the rows of a collection together and in order");
}

static enum err take_items(struct key_reader *reader, struct row *row, struct slice *out)
{
    const struct key_field *field = take_row_field(row, KEY_ROLE_VALUE);
    *out = field != NULL ? field->content : slice_of(NULL, 0);
    if (utf8_is_valid(*out))
        return ERR_OK;
    return errmsg_set(&reader->problem, ERR_INVALID, "the items are not UTF-8; " TRANSCODE_ADVICE);
}

// Adds a row's elements to the collection that is being imported, and ends the collection unless
// `has_more` is set. The value of `entry` is a JSON array of the elements.
static enum err add_items(struct key_reader *reader, const struct snapshot_entry *entry,
                          bool has_more)
{
    struct element_encoder *encoder = &reader->collection;
    if (!encoder->is_open)
        element_encoder_begin(encoder, entry->key, entry->type);
    encoder->chunker.entry.expiry_ms = entry->expiry_ms;
    enum err error = element_json_read(entry->value, encoder);
    return error != ERR_OK || has_more ? error : element_encoder_finish(encoder);
}

// --- rows

static void report_unused(struct key_reader *reader, const struct key_field *field)
{
    if (has_content(field))
        key_report_ignored(&reader->report, field->name, reader->line);
}

static enum err sort_fields(struct key_reader *reader, const struct key_field *fields, size_t count,
                            struct row *row)
{
    for (const struct key_field *field = fields; field < fields + count; field++) {
        if (field->role == KEY_ROLE_NONE)
            report_unused(reader, field);
        else if (row->fields[field->role] == NULL)
            row->fields[field->role] = field;
        else if (!slice_equal(row->fields[field->role]->content, field->content))
            return errmsg_set(&reader->problem, ERR_INVALID,
                              "the field \"%.*s\" occurs twice with different contents; remove one",
                              SHOWN(field->name));
    }
    return ERR_OK;
}

static enum err add_string(struct key_reader *reader, const struct snapshot_entry *entry)
{
    // The server stores a long key inside its value, with a length prefix of up to three bytes.
    // Together they must fit within the size limit of a value.
    if (key_is_valid(entry->key) || 3 + entry->key.length + entry->value.length <= VALUE_BYTES_MAX)
        return visit_entry(reader, entry);
    return errmsg_set(&reader->problem, ERR_TOO_LARGE,
                      "a key of more than %u bytes and its value may together have at most %u MiB",
                      KEY_BYTES_MAX, VALUE_BYTES_MAX >> 20);
}

enum err key_reader_row(struct key_reader *reader, const struct key_field *fields, size_t count,
                        enum key_origin origin)
{
    struct row row = {.origin = origin};
    struct snapshot_entry entry = {0};
    bool is_null = false;
    if (origin == KEY_ORIGIN_ETCD || origin == KEY_ORIGIN_CONSUL)
        key_reader_warn(reader, origin == KEY_ORIGIN_ETCD ? KEY_WARNING_ETCD : KEY_WARNING_CONSUL);
    enum err error = sort_fields(reader, fields, count, &row);
    if (error == ERR_OK)
        error = take_encoding(reader, &row);
    if (error == ERR_OK)
        error = take_type(reader, &row);
    entry.type = (uint8_t)row.type;
    if (error == ERR_OK)
        error = take_key(reader, &row, &entry.key);
    if (error == ERR_OK)
        error = check_continuation(reader, &entry);
    if (error == ERR_OK)
        error = row.type == VALUE_STRING ? take_value(reader, &row, &entry.value, &is_null)
                                         : take_items(reader, &row, &entry.value);
    if (error == ERR_OK)
        error = take_expiry(reader, &row, &entry.expiry_ms);
    if (error != ERR_OK)
        return error;
    for (size_t role = 0; role < KEY_ROLE_NONE; role++)
        report_unused(reader, row.fields[role]);
    if (is_null) {
        key_reader_warn(reader, KEY_WARNING_NULL_VALUE);
        return ERR_OK;
    }
    return row.type == VALUE_STRING ? add_string(reader, &entry)
                                    : add_items(reader, &entry, row.has_more);
}
