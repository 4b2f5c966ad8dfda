#include "core/command/program.h"

#include "base/check.h"

enum { MULTI_MARKER = 0, LENGTH_BYTES = 4 };

// The first byte of a program.
enum {
    REPORTS_READS = 0x80,
    REPORTS_WRITES = 0x40,
    LIMITS_CHANNELS = 0x20,
    DENIES_FLUSH = 0x10,
    REPORTS_MISSES = 0x08,
    VERSION_MASK = 0x07
};

// The byte of the role.
enum { ONLY_PUBSUB = 0x40, DENIES_COMMANDS = 0x20, ROLE_MASK = 0x1f };

// The first byte of a result.
enum {
    HAS_MESSAGES = 0x80,
    HAS_LOOKUPS = 0x40,
    HAS_SHARD_MESSAGES = 0x20,
    HAS_READ_KEYS = 0x10,
    HAS_WRITES = 0x08,
    KIND_MASK = 0x07,
    KIND_REPLY_WITH_TICKET = KIND_MASK
};

_Static_assert((int)RESULT_KIND_COUNT == KIND_REPLY_WITH_TICKET, "every encoded kind is valid");

void program_append_header(struct buf *out, const struct program_header *header)
{
    buf_append_u8(out, (uint8_t)(header->version | (header->reports_reads ? REPORTS_READS : 0) |
                                 (header->reports_writes ? REPORTS_WRITES : 0) |
                                 (header->reports_misses ? REPORTS_MISSES : 0) |
                                 (header->caller.denies_flush ? DENIES_FLUSH : 0) |
                                 (header->caller.limits_channels ? LIMITS_CHANNELS : 0)));
    buf_append_u8(out, (uint8_t)(header->caller.role |
                                 (header->caller.has_only_pubsub ? ONLY_PUBSUB : 0) |
                                 (header->caller.denied != NULL ? DENIES_COMMANDS : 0)));
    buf_append_counted(out, header->caller.name);
    buf_append_counted(out, header->caller.prefix);
    buf_append_varint(out, header->caller.database);
    if (header->caller.limits_channels)
        buf_append_counted(out, header->caller.pubsub);
    if (header->caller.denied != NULL)
        buf_append(out, header->caller.denied, sizeof *header->caller.denied);
    buf_append_counted(out, header->attachments);
}

struct program_header program_read_header(struct cursor *in)
{
    uint8_t first = cursor_u8(in);
    struct program_header header = {.version = (first & VERSION_MASK) == RESP3 ? RESP3 : RESP2,
                                    .caller.limits_channels = (first & LIMITS_CHANNELS) != 0,
                                    .caller.denies_flush = (first & DENIES_FLUSH) != 0,
                                    .reports_misses = (first & REPORTS_MISSES) != 0,
                                    .reports_reads = (first & REPORTS_READS) != 0,
                                    .reports_writes = (first & REPORTS_WRITES) != 0};
    unsigned role = (unsigned)cursor_varint_max(in, ONLY_PUBSUB | DENIES_COMMANDS | ROLE_MASK);
    in->failed |= (role & ROLE_MASK) >= ROLE_COUNT;
    header.caller.role = in->failed ? ROLE_NONE : (enum role)(role & ROLE_MASK);
    header.caller.has_only_pubsub = (role & ONLY_PUBSUB) != 0;
    header.caller.name = cursor_counted(in);
    header.caller.prefix = cursor_counted(in);
    header.caller.database = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    if (header.caller.limits_channels)
        header.caller.pubsub = cursor_counted(in);
    if ((role & DENIES_COMMANDS) != 0)
        header.caller.denied = (const void *)cursor_bytes(in, sizeof(struct command_set)).bytes;
    header.attachments = cursor_counted(in);
    return header;
}

void program_append_command(struct buf *out, struct arguments arguments)
{
    buf_append_varint(out, arguments.count);
    for (size_t i = 0; i < arguments.count; i++)
        buf_append_counted(out, arguments.items[i]);
}

struct arguments program_read_command(struct cursor *in, struct argument_list *list)
{
    size_t count = cursor_varint_max(in, PROGRAM_ARGUMENTS_MAX);
    if (count == 0 || count > cursor_left(in)) {
        in->failed = true;
        return (struct arguments){0};
    }
    if (count > list->capacity) {
        list->capacity = count + count / 2;
        list->items = memory_resize(list->items, list->capacity * sizeof *list->items);
    }
    for (size_t i = 0; i < count; i++)
        list->items[i] = cursor_counted(in);
    return (struct arguments){list->items, in->failed ? 0 : count};
}

struct resolved_entry {
    const struct command *command;
};

void program_append_resolved(struct buf *out, const struct command *command)
{
    buf_append(out, &(struct resolved_entry){command}, sizeof(struct resolved_entry));
}

const struct command *program_read_resolved(struct cursor *in)
{
    struct resolved_entry entry = {NULL};
    if (cursor_left(in) >= sizeof entry) {
        memcpy(&entry, in->next, sizeof entry);
        in->next += sizeof entry;
    }
    return entry.command;
}

void program_append_multi(struct buf *out, struct slice watches, size_t count)
{
    buf_append_u8(out, MULTI_MARKER);
    buf_append_counted(out, watches);
    buf_append_varint(out, count);
}

bool program_read_multi(struct cursor *in, struct slice *watches, size_t *count)
{
    if (cursor_left(in) == 0 || *in->next != MULTI_MARKER)
        return false;
    (void)cursor_u8(in);
    *watches = cursor_counted(in);
    *count = cursor_varint_max(in, cursor_left(in));
    return true;
}

bool program_peek_command(struct cursor in, struct slice *name, struct slice *first)
{
    if (cursor_varint(&in) < 2)
        return false;
    *name = cursor_counted(&in);
    *first = cursor_counted(&in);
    return !in.failed;
}

bool program_next_command(struct cursor *in, struct argument_list *list, struct arguments *out)
{
    struct slice watches;
    size_t count;
    while (program_read_multi(in, &watches, &count))
        continue;
    if (cursor_left(in) == 0)
        return false;
    *out = program_read_command(in, list);
    return !in->failed;
}

void program_skip_transaction(struct cursor *in, struct cursor *resolved,
                              struct argument_list *list)
{
    struct slice watches;
    size_t count = 1;
    (void)program_read_multi(in, &watches, &count);
    for (size_t i = 0; i < count; i++) {
        (void)program_read_command(in, list);
        (void)program_read_resolved(resolved);
    }
}

void watch_append(struct buf *out, const struct watch *watch)
{
    buf_append_counted(out, watch->key);
    buf_append_u8(out, watch->exists);
    stamp_encode(out, watch->stamp);
}

bool watch_next(struct cursor *in, struct watch *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->key = cursor_counted(in);
    out->exists = cursor_u8(in) != 0;
    out->stamp = stamp_decode(in);
    return !in->failed;
}

size_t result_begin_reply(struct buf *out)
{
    size_t start = out->length;
    (void)buf_extend(out, LENGTH_BYTES);
    return start;
}

void result_end_reply(struct buf *out, size_t start)
{
    size_t length = out->length - start - LENGTH_BYTES;
    if (!out->overflown)
        put_be(out->bytes + start, LENGTH_BYTES, length);
}

size_t result_begin(struct buf *out)
{
    size_t start = out->length;
    (void)buf_extend(out, 1 + LENGTH_BYTES);
    return start;
}

static void append_section(struct buf *out, size_t start, uint8_t flag, struct slice section)
{
    if (section.length == 0)
        return;
    out->bytes[start] |= flag;
    buf_append_counted(out, section);
}

void result_end(struct buf *out, size_t start, const struct result *result)
{
    if (out->overflown)
        return;
    bool has_lookups = result->lookups.hits + result->lookups.misses > 0;
    out->bytes[start] = (uint8_t)(result->kind | (has_lookups ? HAS_LOOKUPS : 0));
    result_end_reply(out, start + 1);
    append_section(out, start, HAS_MESSAGES, result->messages);
    append_section(out, start, HAS_SHARD_MESSAGES, result->shard_messages);
    append_section(out, start, HAS_READ_KEYS, result->read_keys);
    append_section(out, start, HAS_WRITES, result->writes);
    if (has_lookups && result->missed_keys.length > 0) {
        buf_append_varint(out, 0);
        buf_append_varint(out, 0);
        buf_append_counted(out, result->missed_keys);
    }
    if (has_lookups) {
        buf_append_varint(out, result->lookups.hits);
        buf_append_varint(out, result->lookups.misses);
    }
    if (result->kind == RESULT_BLOCKED) {
        buf_append_varint(out, result->timeout_ms);
        buf_append_counted(out, result->retry);
    } else if (result->ticket.version != 0) {
        out->bytes[start] |= KIND_REPLY_WITH_TICKET;
        pop_ticket_encode(out, result->ticket);
    }
}

struct slice result_next_reply(struct cursor *body)
{
    return cursor_bytes(body, cursor_u32_be(body));
}

static struct lookups read_lookups(struct cursor *in)
{
    uint64_t hits = cursor_varint(in);
    return (struct lookups){hits, cursor_varint(in)};
}

bool result_next(struct cursor *in, struct result *out)
{
    if (cursor_left(in) == 0)
        return false;
    uint8_t first = cursor_u8(in);
    *out = (struct result){.kind = (enum result_kind)(first & KIND_MASK),
                           .body = result_next_reply(in)};
    if ((first & HAS_MESSAGES) != 0)
        out->messages = cursor_counted(in);
    if ((first & HAS_SHARD_MESSAGES) != 0)
        out->shard_messages = cursor_counted(in);
    if ((first & HAS_READ_KEYS) != 0)
        out->read_keys = cursor_counted(in);
    if ((first & HAS_WRITES) != 0)
        out->writes = cursor_counted(in);
    if ((first & HAS_LOOKUPS) != 0)
        out->lookups = read_lookups(in);
    if ((first & HAS_LOOKUPS) != 0 && out->lookups.hits == 0 && out->lookups.misses == 0) {
        out->missed_keys = cursor_counted(in);
        out->lookups = read_lookups(in);
    }
    if (out->kind == RESULT_BLOCKED) {
        out->timeout_ms = cursor_varint(in);
        out->retry = cursor_counted(in);
    } else if ((first & KIND_MASK) == KIND_REPLY_WITH_TICKET) {
        out->kind = RESULT_REPLY;
        out->ticket = pop_ticket_decode(in);
    }
    in->failed |=
        out->kind == RESULT_FAILED && (out->body.length != 1 || out->body.bytes[0] >= ERR_COUNT);
    return !in->failed;
}
