#include "core/space/outcome.h"

#include "base/check.h"
#include "core/space/space_store.h"

enum { MARK = 0xff, HEAD_BYTES = 3, VERSION_BYTES = 16 };

_Static_assert(HEAD_BYTES + FIRST_WINS_KEY_BYTES_MAX + VERSION_BYTES <= KEY_BYTES_MAX,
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
        memcpy(room + HEAD_BYTES, prefix.bytes, prefix.length);
    return slice_of(room, HEAD_BYTES + prefix.length);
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
    if (!outcome_key_is_reserved(key) || key.length < HEAD_BYTES + VERSION_BYTES ||
        (key.bytes[2] != RECORD_OUTCOME && key.bytes[2] != RECORD_REJECTED))
        return false;
    struct cursor in = cursor_of(slice_of(key.bytes + HEAD_BYTES, key.length - HEAD_BYTES));
    *kind = (enum outcome_record)key.bytes[2];
    write->key = cursor_bytes(&in, cursor_left(&in) - VERSION_BYTES);
    write->version.counter = cursor_u64_be(&in);
    write->version.id = cursor_u64_be(&in);
    return outcome_key_is_writable(write->key);
}

// A record has several versions only if a keyspace was resumed too early (rule R32). All peers then
// read the same one.
static enum err find_record(struct space *space, enum outcome_record kind, struct write_id write,
                            struct slice *value)
{
    uint8_t room[KEY_BYTES_MAX];
    struct slice key = outcome_key(kind, write, room);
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
        if (entry.state == VERSION_LIVE && entry.dot.origin > found.dot.origin)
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
    struct slice value = {0};
    *out = (struct write_outcome){.outcome = OUTCOME_TENTATIVE};
    enum err error = find_record(space, RECORD_OUTCOME, write, &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    struct cursor in = cursor_of(value);
    out->outcome = (enum outcome)cursor_varint_max(&in, OUTCOME_COUNT - 1);
    out->is_delete = cursor_varint_max(&in, 1) == 1;
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

enum err outcome_find_rejected(struct space *space, struct write_id write, struct slice *value)
{
    return find_record(space, RECORD_REJECTED, write, value);
}

static bool is_allowed(const struct operation *header)
{
    enum outcome_record kind;
    struct write_id write;
    if (header->value_bytes > FIRST_WINS_VALUE_BYTES_MAX)
        return false;
    if (outcome_key_parse(header->key, &kind, &write))
        return header->role == OPERATION_PLAIN && (!header->dead || kind == RECORD_REJECTED);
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
