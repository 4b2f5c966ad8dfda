#include "host/carry_spaces.h"

#include "core/causal/knowledge.h"
#include "core/space/space_store.h"

// A lost clock continues above the operations' counters, except those that must be forged.
#define CLOCK_STEP_MAX (UINT64_C(1) << 40)

struct derivation {
    const struct rebuild_source *source;
    const struct rebuild_target *target;
    enum store_table table; // that is being copied
    struct buf scratch;
    bool is_complete;
    bool keeps_sets;       // only the lists of versions are derived
    struct buf space_ids;  // of the keyspaces that have a state record, 8 bytes each, in order
    struct cursor pending; // those of them that have not been begun

    // The keyspace whose operations are being read.
    bool has_space;
    uint64_t space;
    struct space_state state;
    bool has_corrupt_set;
    struct baseline *chain;
    struct knowledge known;
    struct knowledge stable;
    struct knowledge horizon;
    struct knowledge strays;
};

static void load_record(void *context, struct slice key, const struct slice *value)
{
    struct derivation *derivation = context;
    enum record_kind kind;
    uint64_t origin;
    uint16_t slot;
    if (value == NULL || !space_key_read_record(key, &kind, &origin, &slot))
        return;
    const struct space_sets sets = {&derivation->chain, &derivation->known, &derivation->stable,
                                    &derivation->horizon};
    derivation->has_corrupt_set |= !space_sets_load(&sets, kind, origin, *value);
    if (kind == RECORD_HIDDEN || kind == RECORD_VISIBLE)
        derivation->target->put(derivation->target->self, STORE_SPACES, key, *value);
    else if (kind == RECORD_STATE && space_state_decode(*value, &derivation->state) != ERR_OK)
        derivation->state = (struct space_state){0};
}

// A version vector lists collected operations, so it is valid only together with its horizon.
static void begin_space(struct derivation *derivation, uint64_t space)
{
    struct space_key first;
    struct space_key end;
    derivation->has_space = true;
    derivation->space = space;
    derivation->has_corrupt_set = false;
    derivation->state = (struct space_state){0};
    space_key_range(&first, &end, space);
    if (derivation->source->scan(derivation->source->self, STORE_SPACES, space_key_slice(&first),
                                 space_key_slice(&end), load_record, derivation) &&
        !derivation->has_corrupt_set &&
        knowledge_contains(&derivation->known, &derivation->horizon) &&
        knowledge_contains(&derivation->stable, &derivation->horizon))
        return;
    knowledge_clear(&derivation->known);
    knowledge_clear(&derivation->horizon);
}

static void put_record(struct derivation *derivation, enum record_kind kind, uint64_t origin)
{
    struct space_key key;
    space_key_record(&key, derivation->space, kind, origin, 0);
    derivation->target->put(derivation->target->self, STORE_SPACES, space_key_slice(&key),
                            buf_slice(&derivation->scratch));
    buf_clear(&derivation->scratch);
}

// Leaves the set empty. The node fetches the baselines again with the next stability record.
static void flush_set(struct derivation *derivation, enum record_kind kind, struct knowledge *set)
{
    knowledge_rebase(set, NULL);
    for (uint32_t i = 0; i < set->count; i++) {
        intervals_encode(&derivation->scratch, &set->origins[i]);
        put_record(derivation, kind, set->origins[i].origin);
    }
    knowledge_release(set);
    knowledge_init(set);
}

static void finish_space(struct derivation *derivation)
{
    if (!derivation->has_space)
        return;
    derivation->has_space = false;
    derivation->state.damaged = true;
    space_state_encode(&derivation->scratch, &derivation->state);
    put_record(derivation, RECORD_STATE, 0);
    flush_set(derivation, RECORD_KNOWN, &derivation->known);
    flush_set(derivation, RECORD_STABLE, &derivation->stable);
    flush_set(derivation, RECORD_HORIZON, &derivation->horizon);
    flush_set(derivation, RECORD_STRAYS, &derivation->strays);
    baseline_assign(&derivation->chain, NULL);
}

// A keyspace whose operations have all been collected still needs its version vector and horizon,
// or an outdated peer could bring deleted values back. Carries over the pending keyspaces up to
// `last`, except that one itself.
static void carry_empty_spaces(struct derivation *derivation, uint64_t last)
{
    while (cursor_left(&derivation->pending) > 0) {
        struct cursor ahead = derivation->pending;
        uint64_t space = cursor_u64_be(&ahead);
        if (space > last)
            return;
        derivation->pending = ahead;
        if (space != last) {
            begin_space(derivation, space);
            finish_space(derivation);
        }
    }
}

static void list_space(void *context, struct slice key, const struct slice *value)
{
    struct derivation *derivation = context;
    enum record_kind kind;
    uint64_t origin;
    uint16_t slot;
    (void)value;
    if (space_key_read_record(key, &kind, &origin, &slot) && kind == RECORD_STATE)
        buf_append(&derivation->space_ids, key.bytes, sizeof(uint64_t));
}

static bool add_to_sets(struct derivation *derivation, const struct stored *stored)
{
    const struct operation *operation = &stored->operation;
    struct knowledge *set =
        stored->state == VERSION_BARE ? &derivation->strays : &derivation->known;
    if (!knowledge_has(&derivation->known, operation->dot) &&
        knowledge_add(set, operation->dot) != ERR_OK)
        return false;
    if (operation->counter > derivation->state.clock &&
        operation->counter - derivation->state.clock <= CLOCK_STEP_MAX)
        derivation->state.clock = operation->counter;
    return true;
}

static void add_version(struct derivation *derivation, uint64_t space, const struct stored *stored,
                        uint64_t id_head)
{
    const struct operation *operation = &stored->operation;
    const struct space_entry entry = {.state = stored->state,
                                      .expires = operation->expiry_ms != 0,
                                      .dot = operation->dot,
                                      .id_head = id_head};
    struct space_key key;
    space_key_versions(&key, space, slot_of_key(operation->key), operation->key);
    space_entry_append(&derivation->scratch, &entry);
    derivation->target->append(derivation->target->self, STORE_VERSIONS, space_key_slice(&key),
                               buf_slice(&derivation->scratch));
    buf_clear(&derivation->scratch);
}

static void derive_from(void *context, struct slice key, const struct slice *value)
{
    struct derivation *derivation = context;
    struct cursor in = cursor_of(key);
    uint64_t space = cursor_u64_be(&in);
    struct stored stored;
    struct dot dot;
    uint64_t id_head;
    if (value == NULL)
        return;
    if (!derivation->keeps_sets && (!derivation->has_space || space != derivation->space)) {
        finish_space(derivation);
        carry_empty_spaces(derivation, space);
        begin_space(derivation, space);
    }
    if (space_key_read_operation(key, &dot, &id_head) &&
        stored_decode(*value, space, &stored) == ERR_OK &&
        (derivation->keeps_sets || add_to_sets(derivation, &stored))) {
        add_version(derivation, space, &stored, id_head);
        derivation->target->put(derivation->target->self, STORE_OPERATIONS, key, *value);
    } else {
        derivation->is_complete = false;
    }
}

static void copy_pair(void *context, struct slice key, const struct slice *value)
{
    const struct derivation *derivation = context;
    if (value != NULL)
        derivation->target->put(derivation->target->self, derivation->table, key, *value);
}

static bool scan_table(struct derivation *derivation, enum store_table table, salvage_visit *visit)
{
    struct slice none = slice_of(NULL, 0);
    derivation->table = table;
    return derivation->source->scan(derivation->source->self, table, none, none, visit, derivation);
}

// The index of labels is left out, because a node builds a missing one.
bool carry_spaces(const struct rebuild_source *source, const struct rebuild_target *target)
{
    struct derivation derivation = {
        .source = source, .target = target, .is_complete = source->is_current};
    derivation.keeps_sets = source->is_current && scan_table(&derivation, STORE_OPERATIONS, NULL) &&
                            scan_table(&derivation, STORE_SPACES, NULL);
    bool is_readable = !derivation.keeps_sets || scan_table(&derivation, STORE_SPACES, copy_pair);
    if (derivation.keeps_sets && scan_table(&derivation, STORE_VERSIONS, NULL)) {
        is_readable &= scan_table(&derivation, STORE_OPERATIONS, copy_pair);
        return scan_table(&derivation, STORE_VERSIONS, copy_pair) && is_readable;
    }
    buf_init(&derivation.scratch, STORE_VALUE_BYTES_MAX);
    buf_init(&derivation.space_ids, SIZE_MAX);
    if (!derivation.keeps_sets) // begin_space reads the records again, and notices any damage
        (void)scan_table(&derivation, STORE_SPACES, list_space);
    derivation.pending = cursor_of(buf_slice(&derivation.space_ids));
    is_readable &= scan_table(&derivation, STORE_OPERATIONS, derive_from);
    finish_space(&derivation);
    carry_empty_spaces(&derivation, UINT64_MAX);
    buf_release(&derivation.space_ids);
    buf_release(&derivation.scratch);
    return is_readable && derivation.is_complete;
}
