#include "core/space/outcome.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/space/space_store.h"

enum { MARK = 0xff, OUTCOME_HEAD_BYTES = 3, VERSION_BYTES = 16, VERSION_HASH_BITS = 32 };
enum { WRITE_PUT, WRITE_DELETE, WRITE_CONDITION };

// OUTCOME_DISCARDED is stored as OUTCOME_CONFLICT with this bit in its time, because peers and
// devices of 0.7.0 cannot decode another number.
#define DISCARDED_BIT (UINT64_C(1) << 62)

#define WATERMARK_PREFIX "\377\377w"

_Static_assert(OUTCOME_HEAD_BYTES + FIRST_WINS_KEY_BYTES_MAX + VERSION_BYTES <= KEY_BYTES_MAX,
               "every write has a record key");

bool outcome_key_is_reserved(struct slice key)
{
    return key.length >= 2 && key.bytes[0] == MARK && key.bytes[1] == MARK;
}

bool outcome_key_is_writable(struct slice key)
{
    return key.length > 0 && key.length <= FIRST_WINS_KEY_BYTES_MAX &&
           !outcome_key_is_reserved(key);
}

struct slice outcome_key_prefix(enum outcome_record kind, struct slice prefix,
                                uint8_t room[KEY_BYTES_MAX])
{
    CHECK(prefix.length <= FIRST_WINS_KEY_BYTES_MAX);
    room[0] = room[1] = MARK;
    room[2] = (uint8_t)kind;
    if (prefix.length > 0)
        memcpy(room + OUTCOME_HEAD_BYTES, prefix.bytes, prefix.length);
    return slice_of(room, OUTCOME_HEAD_BYTES + prefix.length);
}

struct slice outcome_key(enum outcome_record kind, struct write_id write,
                         uint8_t room[KEY_BYTES_MAX])
{
    size_t length = outcome_key_prefix(kind, write.key, room).length;
    put_be(room + length, 8, write.version.counter);
    put_be(room + length + 8, 8, write.version.id);
    return slice_of(room, length + VERSION_BYTES);
}

bool outcome_key_parse(struct slice key, enum outcome_record *kind, struct write_id *write)
{
    if (!outcome_key_is_reserved(key) || key.length < OUTCOME_HEAD_BYTES + VERSION_BYTES ||
        (key.bytes[2] != RECORD_OUTCOME && key.bytes[2] != RECORD_REJECTED))
        return false;
    struct cursor in =
        cursor_of(slice_of(key.bytes + OUTCOME_HEAD_BYTES, key.length - OUTCOME_HEAD_BYTES));
    *kind = (enum outcome_record)key.bytes[2];
    write->key = cursor_bytes(&in, cursor_left(&in) - VERSION_BYTES);
    write->version.counter = cursor_u64_be(&in);
    write->version.id = cursor_u64_be(&in);
    return outcome_key_is_writable(write->key);
}

void outcome_encode(struct buf *out, const struct write_outcome *outcome)
{
    bool is_discarded = outcome->outcome == OUTCOME_DISCARDED;
    uint64_t time = outcome->decided_ms | (is_discarded ? DISCARDED_BIT : 0);
    buf_append_u8(out, (uint8_t)(is_discarded ? OUTCOME_CONFLICT : outcome->outcome));
    buf_append_u8(out, outcome->is_condition ? WRITE_CONDITION
                       : outcome->is_delete  ? WRITE_DELETE
                                             : WRITE_PUT);
    if (time != 0)
        buf_append_varint(out, time);
}

enum err outcome_decode(struct slice bytes, struct write_outcome *out)
{
    struct cursor in = cursor_of(bytes);
    out->outcome = (enum outcome)cursor_varint_max(&in, OUTCOME_DEPENDENT);
    uint64_t kind = cursor_varint_max(&in, WRITE_CONDITION);
    out->is_delete = kind == WRITE_DELETE;
    out->is_condition = kind == WRITE_CONDITION;
    uint64_t time = cursor_left(&in) > 0 ? cursor_varint(&in) : 0;
    out->decided_ms = time & ~DISCARDED_BIT;
    if ((time & DISCARDED_BIT) != 0) {
        in.failed |= out->outcome != OUTCOME_CONFLICT;
        out->outcome = OUTCOME_DISCARDED;
    }
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

uint64_t outcome_hash_mask(uint64_t id)
{
    bool is_guest = id >> (ORIGIN_RANDOM_BITS + ORIGIN_PERSON_BITS) == ORIGIN_MARKER;
    return (UINT64_C(1) << (is_guest ? ORIGIN_RANDOM_BITS : VERSION_HASH_BITS)) - 1;
}

// A record has several versions only if a keyspace was resumed too early (rule R32). All peers then
// read the same one. The versions in `hidden` are skipped.
static enum err find_record(struct space *space, struct slice key, const struct knowledge *hidden,
                            struct slice *value)
{
    struct space_key name;
    struct slice entries;
    struct space_entry entry;
    struct space_entry found = {.id_head = 0};
    struct stored stored;
    space_key_versions(&name, space->id, slot_of_key(key), key);
    enum err error = overlay_get(space->store, STORE_VERSIONS, space_key_slice(&name), &entries);
    if (error != ERR_OK)
        return error;
    struct cursor in = cursor_of(entries);
    while (space_entry_next(&in, &entry))
        if (entry.state == VERSION_LIVE && entry.dot.origin > found.dot.origin &&
            !knowledge_has(hidden, entry.dot))
            found = entry;
    if (found.dot.origin == 0)
        return in.failed ? ERR_CORRUPT : ERR_NOT_FOUND;
    space_key_operation(&name, space->id, found.dot, found.id_head);
    error = overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), value);
    if (error == ERR_OK)
        error = stored_decode(*value, space->id, &stored);
    if (error == ERR_OK)
        *value = stored.operation.value;
    return error == ERR_NOT_FOUND ? ERR_CORRUPT : error;
}

enum err outcome_find(struct space *space, struct write_id write, struct write_outcome *out)
{
    uint8_t room[KEY_BYTES_MAX];
    struct slice value = {0};
    *out = (struct write_outcome){.outcome = OUTCOME_TENTATIVE};
    enum err error =
        find_record(space, outcome_key(RECORD_OUTCOME, write, room), &space->hidden, &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    return outcome_decode(value, out);
}

enum err outcome_find_rejected(struct space *space, struct write_id write, struct slice *value)
{
    uint8_t room[KEY_BYTES_MAX];
    return find_record(space, outcome_key(RECORD_REJECTED, write, room), &space->hidden, value);
}

struct slice outcome_watermark_key(uint64_t writer, uint8_t room[KEY_BYTES_MAX])
{
    memcpy(room, WATERMARK_PREFIX, sizeof WATERMARK_PREFIX);
    put_be(room + OUTCOME_HEAD_BYTES, sizeof writer, writer);
    return slice_of(room, OUTCOME_HEAD_BYTES + sizeof writer);
}

// Neither a watermark nor the removal of an outcome waits for a checkpoint.
enum err outcome_find_watermark(struct space *space, uint64_t writer, uint64_t *out)
{
    static const struct knowledge none;
    uint8_t room[KEY_BYTES_MAX];
    struct slice value = {0};
    *out = 0;
    enum err error = find_record(space, outcome_watermark_key(writer, room), &none, &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    struct cursor in = cursor_of(value);
    *out = cursor_u64_be(&in);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

enum err outcome_check_forgotten(struct space *space, struct stamp version, enum outcome *outcome)
{
    uint64_t watermark;
    enum err error = outcome_find_watermark(space, outcome_writer(version.id), &watermark);
    if (watermark != 0 && version.counter <= watermark && RULE(FINAL_WATERMARK))
        *outcome = OUTCOME_FORGOTTEN;
    return error;
}

static bool is_allowed(const struct operation *header)
{
    enum outcome_record kind;
    struct write_id write;
    if (header->value_bytes > FIRST_WINS_VALUE_BYTES_MAX)
        return false;
    if (outcome_key_parse(header->key, &kind, &write))
        return header->role == OPERATION_PLAIN &&
               !(header->dead && kind == RECORD_REJECTED && header->awaits_checkpoint);
    if (slice_equal(header->key, slice_of_text(CHECKPOINT_KEY)) ||
        slice_begins(header->key, slice_of_text(WATERMARK_PREFIX)))
        return header->role == OPERATION_PLAIN && !header->dead;
    return outcome_key_is_writable(header->key) &&
           (header->dead || header->role != OPERATION_PLAIN);
}

static void label_rejected(struct slice key, struct slice value, struct space_labels *out)
{
    enum outcome_record kind;
    struct write_id write;
    (void)value;
    if (outcome_key_parse(key, &kind, &write) && kind == RECORD_REJECTED)
        out->items[out->count++] = LABEL_REJECTED;
}

void outcome_configure(struct space_setting *setting)
{
    static const struct space_labelling labelling = {
        .rules = 1, .find = label_rejected, .tentative = LABEL_TENTATIVE};
    setting->is_first_wins = true;
    setting->fits = is_allowed;
    setting->labelling = &labelling;
}
