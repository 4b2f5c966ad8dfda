#include "core/space/space_doubts.h"

#define DOUBT_PREFIX "space-doubt/"

// A record's name is the prefix, the space's ID, the state and the doubt's ID.
enum {
    DOUBT_SPACE_AT = sizeof DOUBT_PREFIX - 1,
    DOUBT_STATE_AT = DOUBT_SPACE_AT + sizeof(uint64_t),
    DOUBT_ID_AT = DOUBT_STATE_AT + 1,
    DOUBT_NAME_BYTES = DOUBT_ID_AT + sizeof(struct doubt_id)
};

static struct slice doubt_prefix(const struct space *space, unsigned state,
                                 uint8_t room[DOUBT_NAME_BYTES])
{
    memcpy(room, DOUBT_PREFIX, sizeof DOUBT_PREFIX);
    put_be(room + DOUBT_SPACE_AT, 8, space->id);
    room[DOUBT_STATE_AT] = (uint8_t)state;
    return slice_of(room, DOUBT_ID_AT);
}

static struct slice doubt_name(const struct space *space, enum doubt_state state,
                               struct doubt_id id, uint8_t room[DOUBT_NAME_BYTES])
{
    (void)doubt_prefix(space, state, room);
    memcpy(room + DOUBT_ID_AT, id.bytes, sizeof id.bytes);
    return slice_of(room, DOUBT_NAME_BYTES);
}

// Visits the records whose states are from DOUBT_OPEN to `last`.
static enum err scan_doubts(const struct space *space, enum doubt_state last, store_visit *visit,
                            void *context)
{
    uint8_t first[DOUBT_NAME_BYTES];
    uint8_t end[DOUBT_NAME_BYTES];
    return overlay_scan(space->store, STORE_META, doubt_prefix(space, DOUBT_OPEN, first),
                        doubt_prefix(space, last + 1u, end), visit, context);
}

struct doubt_id space_doubts_id(struct dot dot, uint64_t id_head)
{
    struct doubt_id id;
    put_be(id.bytes, 8, dot.origin);
    put_be(id.bytes + 8, 8, dot.sequence);
    put_be(id.bytes + 16, 8, id_head);
    return id;
}

enum err space_doubts_read(const struct space *space, struct doubt_id id, struct slice *encoded)
{
    uint8_t name[DOUBT_NAME_BYTES];
    return overlay_get(space->store, STORE_META, doubt_name(space, DOUBT_OPEN, id, name), encoded);
}

enum doubt_state space_doubts_find(const struct space *space, struct doubt_id id)
{
    uint8_t name[DOUBT_NAME_BYTES];
    struct slice value;
    if (overlay_get(space->store, STORE_META, doubt_name(space, DOUBT_DISCARDED, id, name),
                    &value) == ERR_OK)
        return DOUBT_DISCARDED;
    return space_doubts_read(space, id, &value) == ERR_OK ? DOUBT_OPEN : DOUBT_UNSEEN;
}

void space_doubts_add(struct space *space, struct effects *effects, const struct operation *put,
                      enum doubt_state state)
{
    uint8_t name[DOUBT_NAME_BYTES];
    struct sha256 sum = operation_id_of(put);
    struct doubt_id id = space_doubts_id(put->dot, sha256_head(&sum));
    struct buf encoded;
    buf_init(&encoded, OPERATION_BYTES_MAX);
    if (state == DOUBT_OPEN)
        operation_encode(&encoded, put, OPERATION_PUT);
    overlay_put(space->store, effects, STORE_META, doubt_name(space, state, id, name),
                buf_slice(&encoded));
    buf_release(&encoded);
}

bool space_doubts_discard(struct space *space, struct effects *effects, struct doubt_id id)
{
    uint8_t name[DOUBT_NAME_BYTES];
    if (space_doubts_find(space, id) != DOUBT_OPEN)
        return false;
    overlay_remove(space->store, effects, STORE_META, doubt_name(space, DOUBT_OPEN, id, name));
    overlay_put(space->store, effects, STORE_META, doubt_name(space, DOUBT_DISCARDED, id, name),
                slice_of(NULL, 0));
    return true;
}

struct doubt_walk {
    uint64_t space;
    space_visit_doubt *visit;
    void *context;
};

static bool decode_doubt(void *context, struct slice name, struct slice value)
{
    const struct doubt_walk *walk = context;
    struct cursor in = cursor_of(value);
    struct operation put;
    enum operation_form form;
    struct doubt_id id;
    operation_decode(&in, walk->space, &put, &form);
    if (in.failed || name.length != DOUBT_NAME_BYTES)
        return true;
    memcpy(id.bytes, name.bytes + DOUBT_ID_AT, sizeof id.bytes);
    return walk->visit(walk->context, id, &put);
}

enum err space_doubts_walk(const struct space *space, space_visit_doubt *visit, void *context)
{
    struct doubt_walk walk = {space->id, visit, context};
    return space->damaged ? scan_doubts(space, DOUBT_OPEN, decode_doubt, &walk) : ERR_OK;
}

static bool note_doubt(void *context, struct doubt_id id, const struct operation *put)
{
    (void)id;
    (void)put;
    *(bool *)context = true;
    return false;
}

bool space_doubts_are_open(const struct space *space)
{
    bool is_open = false;
    return space_doubts_walk(space, note_doubt, &is_open) == ERR_OK && is_open;
}

static bool collect_doubt_name(void *context, struct slice name, struct slice value)
{
    (void)value;
    buf_append_counted(context, name);
    return true;
}

void space_doubts_clear(struct space *space, struct effects *effects)
{
    struct buf names;
    buf_init(&names, SIZE_MAX / 2);
    // Records that follow an unreadable one stay. They are read only during the next damage.
    enum err error = scan_doubts(space, DOUBT_DISCARDED, collect_doubt_name, &names);
    (void)error;
    for (struct cursor in = cursor_of(buf_slice(&names)); cursor_left(&in) > 0;)
        overlay_remove(space->store, effects, STORE_META, cursor_counted(&in));
    buf_release(&names);
}
