#include "cli/keyfile/aof_manifest.h"

#include "base/integer.h"
#include "base/text.h"
#include "redis_format/words.h"

#include <inttypes.h>
#include <limits.h>

enum manifest_type { MANIFEST_BASE = 'b', MANIFEST_HISTORY = 'h', MANIFEST_INCREMENT = 'i' };

struct manifest_entry {
    struct buf name;
    uint64_t sequence;
    uint8_t type;
};

struct manifest_parser {
    struct buf *base; // the caller's names
    bool has_base;
    struct buf increments;
    uint64_t sequence; // of the last incremental file
};

static bool is_plain_file_name(struct slice name)
{
    return name.length > 0 && name.length <= NAME_MAX &&
           memchr(name.bytes, '/', name.length) == NULL &&
           memchr(name.bytes, '\0', name.length) == NULL;
}

// Like Redis, this skips unknown attributes, such as the replication offsets that Redis 8 adds.
static bool parse_manifest_entry(struct slice line, struct manifest_entry *entry)
{
    struct buf attribute;
    struct buf value;
    bool is_valid = true;
    buf_init(&attribute, SIZE_MAX);
    buf_init(&value, SIZE_MAX);
    while (is_valid && words_remain(&line)) {
        buf_clear(&attribute);
        buf_clear(&value);
        is_valid =
            words_take(&line, &attribute) && words_remain(&line) && words_take(&line, &value);
        if (slice_equal(buf_slice(&attribute), slice_of_text("file"))) {
            buf_clear(&entry->name);
            buf_append_slice(&entry->name, buf_slice(&value));
        } else if (slice_equal(buf_slice(&attribute), slice_of_text("seq"))) {
            is_valid &= integer_read_unsigned(buf_slice(&value), &entry->sequence);
        } else if (slice_equal(buf_slice(&attribute), slice_of_text("type"))) {
            entry->type = value.length == 1 ? value.bytes[0] : 0;
        }
    }
    buf_release(&attribute);
    buf_release(&value);
    return is_valid && is_plain_file_name(buf_slice(&entry->name)) && entry->sequence > 0;
}

// Returns what is wrong with the entry, or NULL.
static const char *add_manifest_entry(struct manifest_parser *parser,
                                      const struct manifest_entry *entry)
{
    switch (entry->type) {
    case MANIFEST_HISTORY:
        return NULL;
    case MANIFEST_BASE:
        if (parser->has_base)
            return "names a second base file";
        parser->has_base = true;
        buf_append_counted(parser->base, buf_slice(&entry->name));
        return NULL;
    case MANIFEST_INCREMENT:
        if (entry->sequence <= parser->sequence)
            return "is out of order";
        parser->sequence = entry->sequence;
        buf_append_counted(&parser->increments, buf_slice(&entry->name));
        return NULL;
    default:
        return "has an unknown type";
    }
}

static const char *add_manifest_line(struct manifest_parser *parser, struct slice line)
{
    struct manifest_entry entry = {0};
    if (line.length == 0 || line.bytes[0] == '#')
        return NULL;
    buf_init(&entry.name, SIZE_MAX);
    const char *problem = parse_manifest_entry(line, &entry)
                              ? add_manifest_entry(parser, &entry)
                              : "does not have the form 'file NAME seq NUMBER type TYPE'";
    buf_release(&entry.name);
    return problem;
}

enum err aof_manifest_parse(struct slice text, struct buf *names, struct errmsg *detail)
{
    struct manifest_parser parser = {.base = names};
    const char *problem = NULL;
    uint64_t number = 0;
    buf_init(&parser.increments, SIZE_MAX);
    for (struct cursor in = cursor_of(text); problem == NULL && cursor_left(&in) > 0; number++) {
        const uint8_t *end = memchr(in.next, '\n', cursor_left(&in));
        size_t length = end != NULL ? (size_t)(end + 1 - in.next) : cursor_left(&in);
        problem = add_manifest_line(&parser, text_trim(cursor_bytes(&in, length)));
    }
    bool has_files = parser.has_base || parser.increments.length > 0;
    buf_append_slice(names, buf_slice(&parser.increments));
    buf_release(&parser.increments);
    if (problem != NULL)
        return errmsg_set(detail, ERR_INVALID, "line %" PRIu64 " %s", number, problem);
    return has_files ? ERR_OK : errmsg_set(detail, ERR_INVALID, "it names no file");
}
