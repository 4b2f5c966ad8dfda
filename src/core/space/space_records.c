// The records of a space in STORE_SPACES: sets by origin, digests by slot, and its state.

#include "core/space/space_records.h"

#include "base/check.h"
#include "core/causal/baseline_codec.h"

// So many live versions in one slot that the sum over all slots stays within a digest.
#define SLOT_COUNT_MAX (DIGEST_COUNT_MAX / SLOTS)

// What waits for the store may be a little more than a write itself: headers that it covers.
#define ROOM_BYTES_SPARED (64u << 10)

// --- writing

void space_put_state(struct space *space, struct effects *effects)
{
    struct space_key key;
    struct space_state state = {.clock = space->clock,
                                .origin = space->last_origin,
                                .next = space->last_next,
                                .certificates = space->certificates,
                                .covered = space->covered,
                                .damaged = space->damaged,
                                .lacks_view = space->lacks_view,
                                .forgetting = space->forgetting};
    space_key_record(&key, space->id, RECORD_STATE, 0, 0);
    buf_clear(&space->scratch);
    space_state_encode(&space->scratch, &state);
    overlay_put(space->store, effects, STORE_SPACES, space_key_slice(&key),
                buf_slice(&space->scratch));
}

void space_put_digest(struct space *space, struct effects *effects, uint16_t slot)
{
    struct space_key key;
    struct digest digest = space_digests_slot(&space->digests, slot);
    space_key_record(&key, space->id, RECORD_DIGEST, 0, slot);
    if (digest.count == 0) {
        overlay_remove(space->store, effects, STORE_SPACES, space_key_slice(&key));
        return;
    }
    buf_clear(&space->scratch);
    digest_encode(&space->scratch, &digest);
    overlay_put(space->store, effects, STORE_SPACES, space_key_slice(&key),
                buf_slice(&space->scratch));
}

void space_put_record(struct space *space, struct effects *effects, enum record_kind kind,
                      uint64_t number, const struct buf *value)
{
    struct space_key key;
    CHECK(!value->overflown);
    space_key_record(&key, space->id, kind, number, 0);
    if (value->length == 0)
        overlay_remove(space->store, effects, STORE_SPACES, space_key_slice(&key));
    else
        overlay_put(space->store, effects, STORE_SPACES, space_key_slice(&key), buf_slice(value));
}

// Returns NULL unless the set itself lists the origin.
static const struct intervals *find_listed(const struct knowledge *set, uint64_t origin)
{
    return knowledge_of(&(struct knowledge){.origins = set->origins, .count = set->count}, origin);
}

void space_put_origin(struct space *space, struct effects *effects, enum record_kind kind,
                      const struct knowledge *set, uint64_t origin)
{
    const struct intervals *intervals = find_listed(set, origin);
    buf_clear(&space->scratch);
    if (intervals != NULL)
        intervals_encode(&space->scratch, intervals);
    space_put_record(space, effects, kind, origin, &space->scratch);
}

void space_put_set(struct space *space, struct effects *effects, enum record_kind kind,
                   const struct knowledge *before, const struct knowledge *after)
{
    for (uint32_t i = 0; i < before->count; i++)
        if (find_listed(after, before->origins[i].origin) == NULL)
            space_put_origin(space, effects, kind, after, before->origins[i].origin);
    for (uint32_t i = 0; i < after->count; i++) {
        const struct intervals *old = find_listed(before, after->origins[i].origin);
        if (old == NULL || !intervals_equal(old, &after->origins[i]))
            space_put_origin(space, effects, kind, after, after->origins[i].origin);
    }
    if (baseline_equal(before->baseline, after->baseline))
        return;
    buf_clear(&space->scratch);
    baseline_name_encode(&space->scratch, baseline_name_of(after->baseline));
    space_put_record(space, effects, RECORD_SET_BASELINE, kind, &space->scratch);
}

void space_put_baselines(struct space *space, struct effects *effects, struct baseline *chain)
{
    const struct baseline *common = baseline_common(chain, space->baseline);
    struct buf value;
    buf_init(&value, BASELINE_CHAIN_BYTES_MAX);
    for (uint32_t depth = baseline_depth(space->baseline); depth > baseline_depth(chain); depth--)
        space_put_record(space, effects, RECORD_BASELINE, depth, &value);
    for (const struct baseline *at = chain; at != common; at = at->parent) {
        buf_clear(&value);
        baseline_encode(&value, at);
        space_put_record(space, effects, RECORD_BASELINE, at->name.depth, &value);
    }
    buf_release(&value);
}

// --- loading

struct loading {
    struct space *space;
    bool any;
    bool has_state;
    enum err error;
};

static enum err load_state(struct loading *loading, struct slice value)
{
    struct space *space = loading->space;
    struct space_state state;
    enum err error = space_state_decode(value, &state);
    if (error != ERR_OK)
        return error;
    loading->has_state = true;
    space->clock = state.clock;
    space->last_origin = state.origin;
    space->last_next = state.next;
    space->certificates = state.certificates;
    space->covered = state.covered;
    space->damaged = state.damaged;
    space->lacks_view = state.lacks_view;
    space->forgetting = state.forgetting;
    return ERR_OK;
}

static enum err load_digest(struct space *space, uint16_t slot, struct slice value)
{
    struct cursor in = cursor_of(value);
    struct digest digest;
    digest_decode(&in, &digest);
    if (cursor_finish(&in) != ERR_OK || digest.count == 0 || digest.count > SLOT_COUNT_MAX)
        return ERR_CORRUPT;
    space_digests_set(&space->digests, slot, &digest);
    return ERR_OK;
}

// A space that is being forgotten may have lost the start of its chain.
static enum err load_sets(struct space *space, enum record_kind kind, uint64_t number,
                          struct slice value)
{
    const struct space_sets sets = {&space->baseline, &space->known, &space->stable,
                                    &space->horizon};
    return space->forgetting || space_sets_load(&sets, kind, number, value) ? ERR_OK : ERR_CORRUPT;
}

static enum err load_origin(struct knowledge *set, uint64_t origin, struct slice value)
{
    struct cursor in = cursor_of(value);
    intervals_decode(&in, origin, set);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

static bool load_record(void *context, struct slice key, struct slice value)
{
    struct loading *loading = context;
    enum record_kind kind;
    uint64_t origin;
    uint16_t slot;
    loading->any = true;
    if (!space_key_read_record(key, &kind, &origin, &slot))
        loading->error = ERR_CORRUPT;
    else if (kind == RECORD_STATE)
        loading->error = load_state(loading, value);
    else if (kind == RECORD_DIGEST)
        loading->error = load_digest(loading->space, slot, value);
    else if (kind == RECORD_HIDDEN)
        loading->error = load_origin(&loading->space->hidden, origin, value);
    else if (kind == RECORD_VISIBLE)
        loading->error = load_origin(&loading->space->visible, origin, value);
    else if (kind == RECORD_STRAYS)
        loading->error = load_origin(&loading->space->strays, origin, value);
    else
        loading->error = load_sets(loading->space, kind, origin, value);
    return loading->error == ERR_OK;
}

// What one record says against another. Half of a space that is being forgotten says nothing.
static enum err check_loaded(const struct loading *loading)
{
    const struct space *space = loading->space;
    if (loading->any && !loading->has_state)
        return ERR_CORRUPT;
    if (!knowledge_contains(&space->known, &space->horizon) ||
        !knowledge_contains(&space->stable, &space->horizon))
        return ERR_CORRUPT;
    return ERR_OK;
}

enum err space_records_load(struct space *space)
{
    struct loading loading = {.space = space};
    struct space_key first;
    struct space_key end;
    space_key_range(&first, &end, space->id);
    enum err error = overlay_scan(space->store, STORE_SPACES, space_key_slice(&first),
                                  space_key_slice(&end), load_record, &loading);
    if (error == ERR_OK)
        error = loading.error;
    if (error == ERR_OK && !space->forgetting)
        error = check_loaded(&loading);
    return error;
}

// --- room, keys and their authors

bool space_has_room(const struct space *space, size_t bytes)
{
    return overlay_bytes(space->store) + bytes + ROOM_BYTES_SPARED <= OVERLAY_BYTES_MAX;
}

bool space_fits_on_disk(const struct space *space, size_t value_bytes)
{
    return value_bytes == 0 ||
           overlay_bytes(space->store) + value_bytes <= store_headroom(space->store->base);
}

void space_fingerprint(const struct signing_key *author, uint8_t out[SPACE_FINGERPRINT_BYTES])
{
    struct sha256 sum = sha256_of(slice_of(author->bytes, SIGNING_KEY_BYTES));
    memcpy(out, sum.bytes, SPACE_FINGERPRINT_BYTES);
}

bool space_key_is_of(struct slice key, const struct signing_key *author)
{
    uint8_t fingerprint[SPACE_FINGERPRINT_BYTES];
    space_fingerprint(author, fingerprint);
    return key.length >= sizeof fingerprint &&
           memcmp(key.bytes, fingerprint, sizeof fingerprint) == 0;
}

// --- what is known

enum err space_learn(struct space *space, struct effects *effects, struct dot dot)
{
    enum err error = knowledge_add(&space->known, dot);
    if (error != ERR_OK)
        return error;
    space_put_origin(space, effects, RECORD_KNOWN, &space->known, dot.origin);
    space_remove_stray(space, effects, dot);
    return ERR_OK;
}

enum err space_add_stray(struct space *space, struct effects *effects, struct dot dot)
{
    enum err error = knowledge_add(&space->strays, dot);
    if (error == ERR_OK)
        space_put_origin(space, effects, RECORD_STRAYS, &space->strays, dot.origin);
    return error;
}

void space_remove_stray(struct space *space, struct effects *effects, struct dot dot)
{
    struct knowledge one = {0};
    if (!knowledge_has(&space->strays, dot))
        return;
    // Splitting could lead past the bound, and lose others; one too many does no harm.
    if (knowledge_of(&space->strays, dot.origin)->count == KNOWLEDGE_INTERVALS_MAX)
        return;
    enum err error = knowledge_add(&one, dot);
    CHECK(error == ERR_OK);
    knowledge_subtract(&space->strays, &one);
    knowledge_release(&one);
    space_put_origin(space, effects, RECORD_STRAYS, &space->strays, dot.origin);
}
