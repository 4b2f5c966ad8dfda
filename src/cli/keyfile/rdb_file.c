#include "cli/keyfile/rdb_file.h"

#include "base/text.h"
#include "cli/keyfile/libraries.h"
#include "redis_format/rdb_placeholder.h"
#include "redis_format/rdb_value.h"
#include "model/request.h"

#include <ctype.h>
#include <inttypes.h>

enum { FIRST_VERSION_WITH_CHECKSUM = 5, END_MARK_BYTES = 40 };

struct rdb_parser {
    struct key_reader *reader;
    struct rdb_reader rdb;
    uint64_t opcode;
    uint64_t start;   // the offset of the current snapshot in the input
    bool has_problem; // reader->problem describes the error

    struct buf key;
    struct rdb_value value;
    struct chunker chunker; // splits the current key's collection into chunks
};

// Returns the version in a header such as "REDIS0011" or "VALKEY080", or 0 for any other bytes.
static uint64_t version_of(struct slice header)
{
    size_t at = slice_begins(header, slice_of_text("REDIS0"))   ? strlen("REDIS")
                : slice_begins(header, slice_of_text("VALKEY")) ? strlen("VALKEY")
                                                                : 0;
    uint64_t version = 0;
    if (at == 0 || header.length < RDB_HEADER_BYTES)
        return 0;
    for (; at < RDB_HEADER_BYTES && text_is_digit(header.bytes[at]); at++)
        version = version * 10 + (uint64_t)(header.bytes[at] - '0');
    return at == RDB_HEADER_BYTES ? version : 0;
}

bool rdb_file_is_next(struct input *input)
{
    return version_of(input_peek(input, RDB_HEADER_BYTES)) != 0;
}

static void refuse(struct rdb_parser *parser, const char *problem)
{
    if (parser->rdb.error != ERR_OK)
        return;
    rdb_fail(&parser->rdb, errmsg_set(&parser->reader->problem, ERR_INVALID, "%s", problem));
    parser->has_problem = true;
}

static void refuse_damage(struct rdb_parser *parser, const char *symptom)
{
    char problem[ERRMSG_BYTES_MAX];
    snprintf(problem, sizeof problem, "the RDB file is damaged at or before byte %" PRIu64 ": %s",
             parser->rdb.offset, symptom);
    refuse(parser, problem);
}

// --- keys

static enum err visit(void *context, const struct snapshot_entry *entry)
{
    struct rdb_parser *parser = context;
    struct key_reader *reader = parser->reader;
    reader->input.bytes_read = parser->start + parser->rdb.offset;
    enum err error = reader->visit(reader->context, reader, entry);
    parser->has_problem = error != ERR_OK;
    reader->entry_count += snapshot_entry_chunk(entry).is_last;
    return error;
}

static enum err take_item(void *context, const struct chunk_item *item)
{
    struct rdb_parser *parser = context;
    struct snapshot_entry *entry = &parser->chunker.entry;
    entry->type = (uint8_t)parser->value.type;
    entry->value = item->value;
    return entry->type == VALUE_STRING ? visit(parser, entry) : chunker_add(&parser->chunker, item);
}

static void warn_of_key(struct rdb_parser *parser, enum key_warning_kind kind)
{
    key_report_key(&parser->reader->report, kind, parser->chunker.entry.key);
}

static bool is_left_out(const struct rdb_parser *parser)
{
    int64_t wanted = parser->reader->database;
    return wanted >= 0 && wanted != parser->chunker.entry.keyspace;
}

static void finish_key(struct rdb_parser *parser)
{
    const struct rdb_value *value = &parser->value;
    if (is_left_out(parser)) {
        key_reader_warn(parser->reader, KEY_WARNING_OTHER_DATABASE);
    } else if (parser->key.overflown) {
        key_reader_warn(parser->reader, KEY_WARNING_LONG_KEY);
    } else if (value->is_module) {
        warn_of_key(parser, KEY_WARNING_MODULE_VALUE);
    } else if (value->is_array) {
        warn_of_key(parser, KEY_WARNING_ARRAY);
    } else if (value->is_too_large) {
        warn_of_key(parser, KEY_WARNING_TOO_LARGE);
    } else if (value->item_count == 0) {
        key_reader_warn(parser->reader, KEY_WARNING_EXPIRED); // all fields of a hash have expired
    } else if (value->type != VALUE_STRING) {
        if (value->has_producers)
            warn_of_key(parser, KEY_WARNING_PRODUCERS);
        rdb_fail(&parser->rdb, chunker_finish(&parser->chunker));
    }
}

static void read_key(struct rdb_parser *parser)
{
    rdb_read_string(&parser->rdb, &parser->key);
    parser->chunker.entry.key = buf_slice(&parser->key);
    parser->value.visit = parser->key.overflown || is_left_out(parser) ? NULL : take_item;
    chunker_begin(&parser->chunker);
    rdb_value_read(&parser->rdb, parser->opcode, &parser->value);
    if (parser->rdb.error == ERR_OK)
        finish_key(parser);
    parser->chunker.entry.expiry_ms = 0;
}

// --- the other records

static void set_expiry(struct rdb_parser *parser, uint64_t time_ms)
{
    // An `expiry_ms` of 0 means that the key never expires, so store a time of 0 or less as 1 ms.
    parser->chunker.entry.expiry_ms = (int64_t)time_ms <= 0             ? 1
                                      : time_ms > REQUEST_EXPIRY_MS_MAX ? REQUEST_EXPIRY_MS_MAX
                                                                        : time_ms;
}

static void select_database(struct rdb_parser *parser, uint64_t number)
{
    if (number < RDB_DATABASES_MAX)
        parser->chunker.entry.keyspace = (uint32_t)number;
    else
        refuse(parser, "the RDB file has a database number above 1023, which is the limit");
}

static void skip_lengths(struct rdb_reader *rdb, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        (void)rdb_read_length(rdb);
}

static void read_end(struct rdb_parser *parser)
{
    struct rdb_reader *rdb = &parser->rdb;
    uint64_t expected = rdb_reader_checksum(rdb);
    uint64_t stored =
        rdb->version >= FIRST_VERSION_WITH_CHECKSUM ? rdb_read_little_endian(rdb, 8) : 0;
    // Redis writes a checksum of 0 when checksums are disabled.
    if (stored != 0 && stored != expected)
        refuse_damage(parser, "its checksum is wrong");
}

// `redis-cli --rdb -` copies the random hexadecimal mark that ends a diskless transfer, and any
// newlines that the server sends after it.
static void read_trailer(struct rdb_parser *parser)
{
    struct input *input = &parser->rdb.input;
    struct slice rest = input_peek(input, END_MARK_BYTES);
    size_t digits = 0;
    if (rest.length > 0 && (rest.bytes[0] == '*' || rest.bytes[0] == '#')) {
        parser->reader->commands_offset = parser->start + parser->rdb.offset;
        return;
    }
    while (digits < rest.length && digits < END_MARK_BYTES && isxdigit(rest.bytes[digits]))
        digits++;
    if (digits == END_MARK_BYTES)
        input_skip(input, digits);
    while ((rest = input_peek(input, 1)).length > 0 && rest.bytes[0] == '\n')
        input_skip(input, 1);
    if (rest.length > 0)
        refuse_damage(parser, "other data follows the snapshot");
}

static void read_property(struct rdb_parser *parser)
{
    rdb_read_string(&parser->rdb, &parser->key);
    bool is_about_aof = slice_equal(buf_slice(&parser->key), slice_of_text("aof-base"));
    rdb_read_string(&parser->rdb, &parser->key);
    if (is_about_aof && slice_equal(buf_slice(&parser->key), slice_of_text("1")))
        parser->reader->is_aof_base = true;
}

static void read_record(struct rdb_parser *parser)
{
    struct rdb_reader *rdb = &parser->rdb;
    switch (parser->opcode) {
    case RDB_OPCODE_SLOT_INFO:
        skip_lengths(rdb, 3);
        break;
    case RDB_OPCODE_DATABASE_SIZE:
        skip_lengths(rdb, 2);
        break;
    case RDB_OPCODE_IDLE_TIME:
        skip_lengths(rdb, 1);
        break;
    case RDB_OPCODE_FREQUENCY:
        (void)rdb_read_bytes(rdb, 1);
        break;
    case RDB_OPCODE_PROPERTY:
        read_property(parser);
        break;
    case RDB_FUNCTION_LIBRARY:
        if (parser->reader->libraries != NULL)
            libraries_read(parser->reader->libraries, rdb);
        else
            rdb_skip_string(rdb);
        break;
    case RDB_OPCODE_MODULE_DATA:
        rdb_skip_module(rdb);
        key_reader_warn(parser->reader, KEY_WARNING_MODULE_DATA);
        break;
    case RDB_OPCODE_EXPIRY_MS:
        set_expiry(parser, rdb_read_little_endian(rdb, 8));
        break;
    case RDB_OPCODE_EXPIRY_S:
        set_expiry(parser, rdb_read_little_endian(rdb, 4) * 1000);
        break;
    case RDB_OPCODE_DATABASE:
        select_database(parser, rdb_read_length(rdb));
        break;
    case RDB_OPCODE_END:
        read_end(parser);
        break;
    default:
        read_key(parser);
    }
}

static enum err describe_error(const struct rdb_parser *parser)
{
    const struct rdb_reader *rdb = &parser->rdb;
    struct errmsg *problem = &parser->reader->problem;
    if (rdb->input.error != ERR_OK) {
        *problem = rdb->input.problem;
        return rdb->input.error;
    }
    if (rdb->error == ERR_OK || parser->has_problem)
        return rdb->error;
    if (rdb->error == ERR_VERSION)
        return errmsg_set(problem, ERR_INVALID,
                          "the RDB file (version %" PRIu64 ") has the unknown record type %" PRIu64
                          " near byte %" PRIu64 "; it is damaged, or uses a newer Redis feature",
                          rdb->version, parser->opcode, rdb->offset);
    return errmsg_set(problem, ERR_INVALID, "the RDB file is %s near byte %" PRIu64,
                      rdb->is_truncated ? "truncated or damaged" : "damaged", rdb->offset);
}

static void read_snapshot(struct rdb_parser *parser, struct input input)
{
    parser->start += parser->rdb.offset;
    parser->chunker.entry.keyspace = 0;
    rdb_reader_init(&parser->rdb, input, parser->reader->now_ms);
    parser->rdb.version = version_of(rdb_read_bytes(&parser->rdb, RDB_HEADER_BYTES));
    for (bool is_over = !rdb_require(&parser->rdb, parser->rdb.version != 0); !is_over;) {
        parser->opcode = rdb_read_little_endian(&parser->rdb, 1);
        read_record(parser);
        is_over = parser->rdb.error != ERR_OK || parser->opcode == RDB_OPCODE_END;
    }
}

enum err rdb_file_read(struct key_reader *reader, size_t count)
{
    struct rdb_parser parser = {.reader = reader, .value.context = &parser};
    if (rdb_placeholder_is(input_peek(&reader->input, RDB_PLACEHOLDER_BYTES_MAX)))
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the file has no keys, because its node ended while it saved them. Start "
                          "that node again, or use the previous snapshot, which has the suffix %s",
                          RDB_OUTDATED_SUFFIX);
    buf_init(&parser.key, LONG_KEY_BYTES_MAX);
    chunker_init(&parser.chunker, reader->now_ms, visit, &parser);
    reader->report.is_of_snapshot = true;
    read_snapshot(&parser, reader->input);
    for (size_t i = 1; i < count && parser.rdb.error == ERR_OK; i++)
        read_snapshot(&parser, parser.rdb.input);
    if (parser.rdb.error == ERR_OK)
        read_trailer(&parser);
    reader->input = parser.rdb.input;
    buf_release(&parser.key);
    chunker_release(&parser.chunker);
    return describe_error(&parser);
}
