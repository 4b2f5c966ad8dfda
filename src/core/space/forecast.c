#include "core/space/forecast.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/space/checkpoint.h"

#include <stdlib.h>

// Where a write's outcome is found: in another candidate, or else in `stored`.
struct dependency {
    const struct candidate *candidate;
    enum outcome stored;
};

struct candidate {
    struct forecast_key *key;
    const struct version *write;
    enum outcome outcome;
    struct dependency own;
    struct dependency parent;
    struct dependency previous;
    // The next part of its transaction, in a ring. A single write and a repeat form a ring of their
    // own. This is NULL if a part is missing.
    struct candidate *next;
    // The outcome of another part, if only that part's decision has survived the loss of a log.
    enum outcome sibling;
};

const struct version *forecast_visible(const struct space *space, const struct version *version)
{
    bool is_hidden = version == NULL || version->header.is_delete ||
                     version_is_expiry_marker(version) ||
                     version_is_expired(version, space->utc_ms);
    return is_hidden ? NULL : version;
}

// A peer that missed a garbage-collected tombstone can have an older final value too (rule R12).
const struct version *forecast_newest_final(const struct versions *versions)
{
    const struct version *newest = NULL;
    struct stamp greatest = {0};
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        struct stamp decided = {version->header.counter, version->header.dot.origin};
        if (version_is_live(version) && version->header.role == OPERATION_FINAL &&
            stamp_compare(decided, greatest) > 0) {
            newest = version;
            greatest = decided;
        }
    }
    return newest;
}

// --- dependencies within a key

static struct candidate *find_candidate(const struct forecast_key *key, struct stamp version)
{
    for (uint32_t i = 0; i < key->candidate_count; i++)
        if (stamp_compare(key->candidates[i].write->header.version, version) == 0)
            return &key->candidates[i];
    return NULL;
}

// The key's final value proves the outcome of its write even without an outcome record.
static enum err find_stored_outcome(struct space *space, const struct forecast_key *key,
                                    struct stamp version, enum outcome *out)
{
    struct write_outcome stored = {.outcome = OUTCOME_FINAL};
    enum err error = ERR_OK;
    if (key->final == NULL || stamp_compare(key->final->header.version, version) != 0)
        error = outcome_find(space, (struct write_id){key->name, version}, &stored);
    *out = stored.outcome;
    return error;
}

static enum err find_dependency(struct space *space, const struct candidate *of,
                                struct stamp version, bool may_be_forgotten, struct dependency *out)
{
    const struct candidate *other = find_candidate(of->key, version);
    *out = (struct dependency){other != of ? other : NULL, OUTCOME_FINAL};
    if (out->candidate != NULL || stamp_is_zero(version))
        return ERR_OK;
    enum err error = find_stored_outcome(space, of->key, version, &out->stored);
    if (error == ERR_OK && out->stored == OUTCOME_TENTATIVE && may_be_forgotten)
        error = outcome_check_forgotten(space, version, &out->stored);
    return error;
}

// A watermark can include a write that has not arrived. It counts only where that mistake loses no
// write (rule R43).
static enum err find_dependencies(struct space *space, struct candidate *candidate)
{
    const struct operation *write = &candidate->write->header;
    bool may_be_copy = write->context.count > 0 || knowledge_has(&space->stable, write->dot);
    bool has_previous = knowledge_has_all_up_to(&space->known, write->dot);
    enum err error =
        find_dependency(space, candidate, write->version, may_be_copy, &candidate->own);
    if (error == ERR_OK)
        error = find_dependency(space, candidate, write->parent, true, &candidate->parent);
    if (error == ERR_OK)
        error =
            find_dependency(space, candidate, write->previous, has_previous, &candidate->previous);
    return error;
}

static enum outcome outcome_of(const struct dependency *dependency)
{
    return dependency->candidate != NULL ? dependency->candidate->outcome : dependency->stored;
}

static bool is_repeat(const struct candidate *candidate)
{
    return candidate->own.candidate != NULL || candidate->own.stored != OUTCOME_TENTATIVE;
}

// --- linked keys

static bool has_name(const struct table_node *node, const void *name)
{
    return slice_equal(((const struct forecast_key *)node)->name, *(const struct slice *)name);
}

static enum err load_key(struct space *space, struct forecast *forecast, struct slice name,
                         struct forecast_key **out)
{
    uint64_t hash = hash64(name, space->setting.secret);
    *out = (struct forecast_key *)table_find(&forecast->loaded, hash, has_name, &name);
    if (*out != NULL)
        return ERR_OK;
    struct forecast_key *key = *out = memory_zeroed(1, sizeof *key);
    key->name = name;
    table_add(&forecast->loaded, &key->node, hash);
    enum err error = checkpoint_load_visible(space, name, &key->versions);
    key->final = key->latest = forecast_newest_final(&key->versions);
    key->candidates = memory_zeroed(key->versions.count + 1, sizeof *key->candidates);
    for (uint32_t i = 0; i < key->versions.count; i++)
        if (version_is_tentative(&key->versions.list[i]))
            key->candidates[key->candidate_count++] =
                (struct candidate){.key = key, .write = &key->versions.list[i]};
    for (uint32_t i = 0; i < key->candidate_count && error == ERR_OK; i++)
        error = find_dependencies(space, &key->candidates[i]);
    return error;
}

static void link_key(struct forecast *forecast, struct forecast_key *key)
{
    if (key->is_linked)
        return;
    key->is_linked = true;
    key->index = forecast->key_count++;
    if (forecast->last != NULL)
        forecast->last->next = key;
    forecast->last = key;
}

// The missing part of a transaction never arrives if an abandoned log has decided it (rule R32).
// Each remaining part is then decided alone.
static enum err link_remainder(struct space *space, const struct forecast_key *missing,
                               struct candidate *part)
{
    enum outcome outcome;
    enum err error = find_stored_outcome(space, missing, part->write->header.version, &outcome);
    if (error == ERR_OK && outcome != OUTCOME_TENTATIVE) {
        part->sibling = outcome;
        part->next = part;
    }
    return error;
}

// Connects the parts of the candidate's write, and links their keys, if all of them have arrived.
// A forged transaction that exceeds the limits counts as incomplete, because it fits into no batch.
static enum err link_parts(struct space *space, struct forecast *forecast, struct candidate *first)
{
    struct candidate *parts[FIRST_WINS_TRANSACTION_KEYS_MAX];
    struct candidate *part = first;
    uint32_t count = 0;
    size_t bytes = 0;
    if (first->write->header.next_key_bytes == 0 || is_repeat(first) || !RULE(FINAL_TOGETHER))
        first->next = first;
    if (first->next != NULL)
        return ERR_OK;
    do {
        struct slice name = operation_next_key(&part->write->header);
        struct forecast_key *key;
        bytes += part->write->header.value_bytes;
        if (count == FIRST_WINS_TRANSACTION_KEYS_MAX || bytes > FIRST_WINS_VALUE_BYTES_MAX ||
            !outcome_key_is_writable(name))
            return ERR_OK;
        parts[count++] = part;
        enum err error = load_key(space, forecast, name, &key);
        part = find_candidate(key, first->write->header.version);
        if (error != ERR_OK)
            return error;
        if (part == NULL || is_repeat(part))
            return link_remainder(space, key, first);
    } while (part != first);
    for (uint32_t i = 0; i < count; i++) {
        parts[i]->next = parts[(i + 1) % count];
        link_key(forecast, parts[i]->key);
    }
    return ERR_OK;
}

// --- decisions

static struct candidate *next_part(const struct candidate *first, const struct candidate *part)
{
    return part->next != first ? part->next : NULL;
}

static bool forecast_has_seen_latest(const struct space *space, const struct candidate *part)
{
    const struct version *current = part->key->latest;
    struct stamp base = part->write->header.base;
    if (!RULE(FINAL_BASE))
        return true;
    if (stamp_is_zero(base))
        return forecast_visible(space, current) == NULL;
    return current != NULL && stamp_compare(base, current->header.version) == 0;
}

// Returns OUTCOME_TENTATIVE if the write must wait for another one.
static enum outcome find_outcome(const struct space *space, const struct candidate *first)
{
    bool is_dependent = false;
    bool has_put = false;
    bool has_conflict = false;
    bool has_redundant_delete = false;
    for (const struct candidate *part = first; part != NULL; part = next_part(first, part)) {
        const struct operation *write = &part->write->header;
        if (outcome_of(&part->parent) == OUTCOME_TENTATIVE ||
            outcome_of(&part->previous) == OUTCOME_TENTATIVE)
            return OUTCOME_TENTATIVE;
        is_dependent |= outcome_is_rejection(outcome_of(&part->parent));
        has_put |= !write->is_delete && !write->is_condition;
        if (forecast_has_seen_latest(space, part))
            continue;
        if (write->is_delete && forecast_visible(space, part->key->latest) == NULL)
            has_redundant_delete = true;
        else
            has_conflict = true;
    }
    if (is_repeat(first))
        return outcome_of(&first->own);
    if (outcome_is_rejection(first->sibling))
        return first->sibling;
    if (is_dependent)
        return OUTCOME_DEPENDENT;
    return has_conflict || (has_redundant_delete && has_put) ? OUTCOME_CONFLICT : OUTCOME_FINAL;
}

static void try_to_decide(const struct space *space, enum forecast_purpose purpose,
                          struct candidate *first, struct forecast *forecast)
{
    if (first->outcome != OUTCOME_TENTATIVE || first->next == NULL)
        return;
    enum outcome outcome = find_outcome(space, first);
    if (outcome == OUTCOME_TENTATIVE)
        return;
    // Until a keyspace has checkpoints, an outcome can reach a peer before the final value does.
    // The write stays visible meanwhile.
    bool shows_repeat = purpose == FORECAST_TO_READ && knowledge_is_empty(&space->visible) &&
                        first->write->header.next_key_bytes == 0;
    bool applies = outcome == OUTCOME_FINAL && (!is_repeat(first) || shows_repeat);
    for (struct candidate *part = first; part != NULL; part = next_part(first, part)) {
        part->outcome = outcome;
        if (applies && !part->write->header.is_condition && forecast_has_seen_latest(space, part))
            part->key->latest = part->write;
        forecast->steps[forecast->count++] = (struct forecast_step){.key = part->key,
                                                                    .write = part->write,
                                                                    .outcome = outcome,
                                                                    .is_repeat = is_repeat(part),
                                                                    .continues = part != first,
                                                                    .result = part->key->latest};
    }
}

struct turn {
    struct candidate *candidate;
};

static int compare_turns(const void *left, const void *right)
{
    const struct version *a = ((const struct turn *)left)->candidate->write;
    const struct version *b = ((const struct turn *)right)->candidate->write;
    int order = stamp_compare(a->header.version, b->header.version);
    return order != 0 ? order : sha256_compare(&a->id, &b->id);
}

// Linked keys have no common order of arrival, and must get the same result from any of them.
static void decide_all(const struct space *space, enum forecast_purpose purpose,
                       struct forecast *forecast)
{
    uint32_t count = 0;
    for (const struct forecast_key *key = forecast->first; key != NULL; key = key->next)
        count += key->candidate_count;
    struct turn *turns = memory_zeroed(count + 1, sizeof *turns);
    forecast->steps = memory_zeroed(count + 1, sizeof *forecast->steps);
    count = 0;
    for (const struct forecast_key *key = forecast->first; key != NULL; key = key->next)
        for (uint32_t i = 0; i < key->candidate_count; i++)
            turns[count++].candidate = &key->candidates[i];
    if (forecast->key_count > 1)
        qsort(turns, count, sizeof *turns, compare_turns);
    for (uint32_t before = UINT32_MAX; before != forecast->count;) {
        before = forecast->count;
        for (uint32_t i = 0; i < count; i++)
            try_to_decide(space, purpose, turns[i].candidate, forecast);
    }
    free(turns);
}

enum err forecast_make(struct space *space, struct slice key, enum forecast_purpose purpose,
                       struct forecast *out)
{
    *out = (struct forecast){.count = 0};
    table_init(&out->loaded);
    enum err error = load_key(space, out, key, &out->first);
    link_key(out, out->first);
    for (struct forecast_key *linked = out->first; linked != NULL; linked = linked->next)
        for (uint32_t i = 0; i < linked->candidate_count && error == ERR_OK; i++)
            error = link_parts(space, out, &linked->candidates[i]);
    if (error == ERR_OK)
        decide_all(space, purpose, out);
    return error;
}

void forecast_release(struct forecast *forecast)
{
    for (struct table_node *node = table_first(&forecast->loaded); node != NULL;) {
        struct forecast_key *key = (struct forecast_key *)node;
        node = table_next(&forecast->loaded, node);
        versions_release(&key->versions);
        free(key->candidates);
        free(key);
    }
    table_release(&forecast->loaded);
    free(forecast->steps);
}

enum err forecast_add_tentative(const struct forecast_key *key, struct knowledge *out)
{
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < key->candidate_count && error == ERR_OK; i++)
        error = knowledge_add(out, key->candidates[i].write->header.dot);
    return error;
}

uint64_t forecast_next_expiry_ms(const struct space *space, const struct forecast *forecast)
{
    uint64_t next_ms = UINT64_MAX;
    for (const struct forecast_key *key = forecast->first; key != NULL; key = key->next)
        for (uint32_t i = 0; i < key->versions.count; i++) {
            const struct version *version = &key->versions.list[i];
            uint64_t expiry_ms = version->header.expiry_ms;
            if (version_is_live(version) && expiry_ms > space->utc_ms && expiry_ms < next_ms)
                next_ms = expiry_ms;
        }
    return next_ms;
}

enum err forecast_find_outcome(struct space *space, struct forecast_key *key, struct stamp version,
                               enum outcome *out)
{
    struct dependency dependency;
    enum err error =
        find_dependency(space, &(struct candidate){.key = key}, version, true, &dependency);
    *out = outcome_of(&dependency);
    return error;
}

// --- reads and new writes

// Releases the forecast, but moves its first key to `space->versions`. Returns its latest write.
static const struct version *keep_first_key(struct space *space, struct forecast *forecast)
{
    const struct version *latest = forecast->first->latest;
    versions_release(&space->versions);
    space->versions = forecast->first->versions;
    versions_init(&forecast->first->versions);
    forecast_release(forecast);
    return latest;
}

static void fill_cache(struct space *space, const struct forecast *forecast)
{
    struct forecast_cache *cache = &space->forecast_cache;
    cache->revision = space->revision;
    cache->utc_ms = space->utc_ms;
    buf_clear_and_trim(&cache->results);
    for (const struct forecast_key *key = forecast->first; key != NULL; key = key->next) {
        buf_append_counted(&cache->results, key->name);
        buf_append_varint(&cache->results, key->latest != NULL
                                               ? (uint64_t)(key->latest - key->versions.list) + 1
                                               : 0);
    }
}

static bool find_cached(const struct space *space, struct slice key, uint64_t *position)
{
    const struct forecast_cache *cache = &space->forecast_cache;
    if (cache->revision != space->revision || cache->utc_ms != space->utc_ms)
        return false;
    for (struct cursor in = cursor_of(buf_slice(&cache->results)); cursor_left(&in) > 0;) {
        bool matches = slice_equal(cursor_counted(&in), key);
        *position = cursor_varint(&in);
        if (matches)
            return true;
    }
    return false;
}

enum err forecast_latest(struct space *space, struct slice key, const struct version **out)
{
    struct forecast forecast;
    uint64_t position;
    if (find_cached(space, key, &position) &&
        checkpoint_load_visible(space, key, &space->versions) == ERR_OK &&
        position <= space->versions.count) {
        *out = position > 0 ? &space->versions.list[position - 1] : NULL;
        return ERR_OK;
    }
    enum err error = forecast_make(space, key, FORECAST_TO_READ, &forecast);
    if (error == ERR_OK && forecast.key_count > 1)
        fill_cache(space, &forecast);
    *out = keep_first_key(space, &forecast);
    return error;
}

const struct version *forecast_build_on(const struct space *space, const struct version *latest,
                                        struct operation *write)
{
    const struct version *replaced = forecast_visible(space, latest);
    write->base = replaced != NULL ? replaced->header.version : (struct stamp){0};
    if (latest != NULL && version_is_tentative(latest))
        write->parent = latest->header.version;
    return replaced;
}

enum err forecast_link_write(struct space *space, struct operation *write,
                             const struct version **replaced, struct knowledge *linked)
{
    struct forecast forecast;
    enum err error = forecast_make(space, write->key, FORECAST_TO_READ, &forecast);
    const struct forecast_key *key = forecast.first;
    for (uint32_t i = 0; i < key->candidate_count; i++)
        if (key->candidates[i].write->header.dot.origin == space->origin)
            write->previous = key->candidates[i].write->header.version;
    if (space->setting.person == 0 && key->candidate_count >= FIRST_WINS_TENTATIVE_MAX)
        error = ERR_TOO_LARGE;
    for (; linked != NULL && key != NULL && error == ERR_OK; key = key->next)
        error = forecast_add_tentative(key, linked);
    write->role = OPERATION_TENTATIVE;
    *replaced = forecast_build_on(space, keep_first_key(space, &forecast), write);
    return error;
}

struct stamp forecast_new_version(const struct operation *parts, uint32_t count)
{
    uint64_t origin = parts[0].dot.origin;
    uint64_t hash = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct sha256 id = operation_id_of(&parts[i]);
        hash ^= sha256_head(&id) >> 32;
    }
    return (struct stamp){parts[0].counter, origin ^ (hash & outcome_hash_mask(origin))};
}

bool forecast_version_is_of(struct stamp version, uint64_t origin)
{
    return outcome_writer(version.id) == outcome_writer(origin);
}
