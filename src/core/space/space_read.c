// What readers see of a key, and of all keys.

#include "core/space/checkpoint.h"
#include "core/space/queue_forecast.h"
#include "core/space/space_change.h"

#include "base/check.h"
#include "core/causal/joint.h"
#include "core/space/space_store.h"

// Keys that one page of a listing looks at.
#define LIST_VISITS_MAX 65536u

static bool is_above(const struct version *a, const struct version *b)
{
    int order = stamp_compare(operation_stamp(&a->header), operation_stamp(&b->header));
    return order > 0 || (order == 0 && sha256_compare(&a->id, &b->id) > 0);
}

// --- one key

static bool is_seen(const struct space *space, const struct version *version)
{
    return version->state == VERSION_LIVE && !version_is_expired(version, space->utc_ms);
}

// Finds the version that a read of a first-wins keyspace returns (rule R30), and hides the others
// of the loaded key, except for final values that conflict with it (rule R32).
static enum err choose_first(struct space *space, struct slice key, enum space_view view,
                             const struct version **winner)
{
    const struct version *latest = NULL;
    enum err error = view == SPACE_STABLE ? checkpoint_load_visible(space, key, &space->versions)
                                          : queue_forecast_latest(space, key, &latest);
    const struct version *final = forecast_newest_final(&space->versions);
    *winner = forecast_visible(space, view == SPACE_STABLE ? final : latest);
    for (uint32_t i = 0; i < space->versions.count; i++) {
        struct version *version = &space->versions.list[i];
        bool is_final = version->header.role == OPERATION_FINAL;
        // The header of a final value has arrived without the value.
        if (view == SPACE_STABLE && is_final && final == NULL && version->state == VERSION_BARE &&
            !knowledge_has(&space->horizon, version->header.dot) &&
            !versions_cover(&space->versions, version->header.dot))
            error = ERR_UNAVAILABLE;
        if (version_is_live(version) && version != *winner && (!is_final || version == final))
            version->state = VERSION_BARE;
    }
    return error;
}

// Loads the key for reading. `winner` becomes NULL if the key has no value.
static enum err load_winner(struct space *space, struct slice key, enum space_view view,
                            const struct version **winner)
{
    *winner = NULL;
    if (space->forgetting)
        return ERR_BUSY;
    if (space->setting.is_first_wins)
        return choose_first(space, key, view, winner);
    enum err error = space_hand_load(space, key);
    if (error == ERR_OK)
        *winner = view == SPACE_STABLE
                      ? versions_stable_winner(&space->versions, &space->stable, space->utc_ms)
                      : versions_winner(&space->versions, space->utc_ms);
    return error;
}

// Whether a greater one that readers see has the same value and expiry.
static bool is_repeated(const struct space *space, const struct version *version)
{
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *other = &space->versions.list[i];
        if (is_seen(space, other) && version_has_same_value(other, version) &&
            is_above(other, version))
            return true;
    }
    return false;
}

static uint32_t count_others(const struct space *space, const struct version *winner)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        count += version != winner && is_seen(space, version) && !is_repeated(space, version);
    }
    return count;
}

static enum err load_value(struct space *space, const struct version *version, struct stored *out)
{
    struct space_key name;
    struct slice value;
    const struct operation *header = &version->header;
    const struct queued_key *queued = write_queue_find_key(&space->queue, header->key);
    if (queued != NULL && queued->latest != NULL && dot_equal(queued->latest->dot, header->dot))
        return write_queue_read_part(space, queued->latest, &out->operation);
    space_key_operation(&name, space->id, header->dot, sha256_head(&version->id));
    enum err error = overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_CORRUPT : error;
    if (stored_decode(value, space->id, out) != ERR_OK || !state_has_value(out->state))
        return ERR_CORRUPT;
    return ERR_OK;
}

// Gives the version with its value. `out_more` becomes false when the visitor has enough.
static enum err give(struct space *space, const struct version *version, uint32_t others,
                     space_visit *visit, void *context, bool *out_more)
{
    struct stored stored;
    const struct operation *header = &version->header;
    enum err error = load_value(space, version, &stored);
    if (error != ERR_OK)
        return error;
    struct space_version given = {.dot = header->dot,
                                  .id = version->id,
                                  .stamp = operation_stamp(header),
                                  .expiry_ms = header->expiry_ms,
                                  .is_stable = space->setting.is_first_wins
                                                   ? header->role == OPERATION_FINAL
                                                   : knowledge_has(&space->stable, header->dot),
                                  .is_signed = header->is_signed,
                                  .author = header->author,
                                  .value = stored.operation.value,
                                  .is_repeated = is_repeated(space, version),
                                  .others = others};
    *out_more = visit(context, &given);
    return ERR_OK;
}

// The greatest live one below `above` (NULL: of all), NULL at the end.
static const struct version *next_live(const struct space *space, const struct version *above)
{
    const struct versions *versions = &space->versions;
    const struct version *next = NULL;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (is_seen(space, version) && (above == NULL || is_above(above, version)) &&
            (next == NULL || is_above(version, next)))
            next = version;
    }
    return next;
}

static enum err give_conflicts(struct space *space, const struct version *winner,
                               const struct version *above, space_visit *visit, void *context)
{
    enum err error = ERR_OK;
    const struct version *version = next_live(space, above);
    for (bool more = true; error == ERR_OK && more && version != NULL;
         version = next_live(space, version))
        if (version != winner)
            error = give(space, version, 0, visit, context, &more);
    return error;
}

enum err space_read_below(struct space *space, struct slice key, struct stamp below,
                          space_visit *visit, void *context)
{
    const struct version above = {.header = {.dot.origin = below.id, .counter = below.counter}};
    const struct version *winner;
    enum err error = load_winner(space, key, SPACE_LATEST, &winner);
    return error == ERR_OK ? give_conflicts(space, winner, &above, visit, context) : error;
}

static bool is_stable(const struct space *space, struct dot dot)
{
    return knowledge_has(&space->stable, dot);
}

// Adds what stable headers speak of: themselves, and what they cover.
static void add_stable(const struct space *space, struct joint *told)
{
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct operation *header = &space->versions.list[i].header;
        struct context own = {.count = 1, .entries = {header->dot}};
        if (!is_stable(space, header->dot))
            continue;
        joint_add(told, &own);
        joint_add(told, &header->context);
    }
    joint_seal(told);
}

// Whether the header, which is not stable, replaced something stable of which no stable header here
// speaks. Of what is under the horizon, only certificates are gone.
static bool hides_stable(const struct space *space, const struct operation *header,
                         const struct joint *told)
{
    for (uint32_t i = 0; i < header->context.count; i++) {
        struct dot entry = header->context.entries[i];
        if (is_stable(space, entry) && knowledge_has(&space->known, entry) &&
            !knowledge_has(&space->horizon, entry) && !joint_covers(told, entry))
            return true;
    }
    return false;
}

// Whether what is stable of the key may be something else than `winner` (NULL: than nothing) whose
// value is not here, as it was replaced before it was stable.
static bool is_elsewhere(const struct space *space, const struct version *winner)
{
    struct joint told;
    uint32_t entries = 0;
    bool found = false;
    for (uint32_t i = 0; i < space->versions.count; i++)
        entries += 1 + space->versions.list[i].header.context.count;
    joint_init(&told, entries);
    add_stable(space, &told);
    for (uint32_t i = 0; i < space->versions.count && !found; i++) {
        const struct version *version = &space->versions.list[i];
        struct dot dot = version->header.dot;
        if (!is_stable(space, dot))
            found = hides_stable(space, &version->header, &told);
        else // one that nothing here covers is dead under the horizon
            found = version->state == VERSION_BARE &&
                    !versions_cover_stably(&space->versions, dot, &space->stable) &&
                    !version_is_expired(version, space->utc_ms) &&
                    versions_cover(&space->versions, dot) &&
                    (winner == NULL || is_above(version, winner));
    }
    joint_release(&told);
    return found;
}

enum err space_read(struct space *space, struct slice key, enum space_view view, space_visit *visit,
                    void *context)
{
    if (space->forgetting)
        return ERR_BUSY;
    if (!key_is_valid(key))
        return ERR_NOT_FOUND;
    const struct version *winner;
    bool more = false;
    enum err error = load_winner(space, key, view, &winner);
    if (error != ERR_OK)
        return error;
    if (view == SPACE_STABLE && !space->setting.is_first_wins && is_elsewhere(space, winner))
        return ERR_UNAVAILABLE;
    if (winner == NULL)
        return ERR_NOT_FOUND;
    if (view == SPACE_STABLE)
        return give(space, winner, 0, visit, context, &more);
    error = give(space, winner, count_others(space, winner), visit, context, &more);
    return more ? give_conflicts(space, winner, NULL, visit, context) : error;
}

// --- listing

struct page {
    struct buf *keys; // those with a live version: counted, each
    struct slice prefix;
    uint32_t limit;
    uint32_t count;
    uint32_t visits;
    bool is_full;
    bool is_labelled; // of rows of the index, which name keys with a live version
    bool shows_first; // a client's listing of a first-wins keyspace
    uint16_t last_slot;
    struct space_key last; // the store key that was visited last
    enum err error;
    uint64_t space;
    const struct queued_key *queued; // the next key with queued writes, or NULL
};

// `name` is the key's name in the store.
static void pass_key(struct page *page, struct slice name, struct slice key, bool is_live)
{
    if (is_live && slice_begins(key, page->prefix) &&
        !(page->shows_first && outcome_key_is_reserved(key))) {
        buf_append_counted(page->keys, key);
        page->count++;
    }
    memcpy(page->last.bytes, name.bytes, name.length);
    page->last.length = name.length;
    page->visits++;
    page->is_full = page->count >= page->limit || page->visits >= LIST_VISITS_MAX;
}

// Passes the keys with queued writes up to and including `end`, or all of them if that is empty.
static void pass_queued(struct page *page, struct slice end)
{
    while (page->queued != NULL && !page->is_full) {
        struct slice key = page->queued->name;
        struct space_key name;
        space_key_versions(&name, page->space, slot_of_key(key), key);
        if (end.length > 0 && slice_compare(space_key_slice(&name), end) > 0)
            return;
        pass_key(page, space_key_slice(&name), key, true);
        page->queued = (const struct queued_key *)ordered_next(&page->queued->node);
    }
}

static bool visit_key(void *context, struct slice name, struct slice value)
{
    struct page *page = context;
    struct slice key;
    struct space_entry entry;
    bool is_live = page->is_labelled;
    struct cursor in = cursor_of(value);
    while (!is_live && space_entry_next(&in, &entry))
        is_live = page->shows_first ? state_has_value(entry.state) : entry.state == VERSION_LIVE;
    bool is_name = page->is_labelled ? space_key_read_label(name, &page->last_slot, &key)
                                     : space_key_read_versions(name, &page->last_slot, &key);
    if (in.failed || !is_name) {
        page->error = ERR_CORRUPT;
        return false;
    }
    pass_queued(page, name);
    if (!page->is_full && !slice_equal(space_key_slice(&page->last), name))
        pass_key(page, name, key, is_live);
    return !page->is_full;
}

static enum err load_listed(struct space *space, const struct page *page, struct slice key,
                            const struct version **winner)
{
    if (page->shows_first)
        return choose_first(space, key, SPACE_LATEST, winner);
    enum err error = space_hand_load(space, key);
    // A tentative write must be found for its decision even if it has expired.
    *winner = versions_winner(&space->versions, space->setting.is_first_wins ? 0 : space->utc_ms);
    bool is_missing = versions_live_count(&space->versions) == 0 && !page->is_labelled;
    return error == ERR_OK && is_missing ? ERR_CORRUPT : error;
}

static enum err list_keys(struct space *space, const struct page *page, struct buf *out)
{
    struct cursor in = cursor_of(buf_slice(page->keys));
    while (cursor_left(&in) > 0) {
        struct slice key = cursor_counted(&in);
        const struct version *winner;
        enum err error = load_listed(space, page, key, &winner);
        if (error != ERR_OK)
            return error;
        if (winner == NULL) // all that lives has expired
            continue;
        struct list_entry entry = {.key = key,
                                   .stamp = operation_stamp(&winner->header),
                                   .value_bytes = winner->header.value_bytes};
        list_entry_append(out, &entry);
    }
    return ERR_OK;
}

// Where the page begins and where all ends.
static void bound(const struct space *space, const uint64_t *label,
                  const struct list_cursor *cursor, struct space_key *first, struct space_key *end)
{
    if (label != NULL) {
        space_key_label(first, space->id, *label, cursor->slot, cursor->key);
        space_key_label(end, space->id, *label, SLOTS, slice_of(NULL, 0));
    } else {
        space_key_versions(first, space->id, cursor->slot, cursor->key);
        space_key_versions(end, space->id, SLOTS, slice_of(NULL, 0));
    }
    if (cursor->key.length > 0)
        space_key_step(first);
}

// Of all keys, or of those under a label.
static enum err list(struct space *space, const uint64_t *label, struct slice prefix,
                     struct list_cursor *cursor, uint32_t limit, struct buf *out)
{
    struct space_key first;
    struct space_key end;
    struct page page = {.keys = &space->scratch,
                        .prefix = prefix,
                        .limit = limit,
                        .space = space->id,
                        .shows_first = space->setting.is_first_wins && label == NULL};
    if (space->setting.labelling == NULL || space->labels_state != LABELS_WHOLE)
        label = NULL;
    page.is_labelled = label != NULL;
    CHECK(limit >= 1 && limit <= LIST_LIMIT_MAX);
    if (space->forgetting)
        return ERR_BUSY;
    if (page.shows_first && space->lacks_view && checkpoint_is_awaited(space))
        return ERR_UNAVAILABLE;
    if (cursor->slot >= SLOTS || cursor->key.length > KEY_BYTES_MAX)
        return ERR_INVALID;
    bound(space, label, cursor, &first, &end);
    if (page.shows_first)
        page.queued = write_queue_key_after(&space->queue, cursor->slot, cursor->key);
    buf_clear(&space->scratch);
    enum err error = overlay_scan(space->store, label != NULL ? STORE_LABELS : STORE_VERSIONS,
                                  space_key_slice(&first), space_key_slice(&end), visit_key, &page);
    pass_queued(&page, slice_of(NULL, 0));
    if (error == ERR_OK)
        error = page.error;
    if (error == ERR_OK)
        error = list_keys(space, &page, out);
    *cursor = (struct list_cursor){.slot = SLOTS};
    if (error == ERR_OK && page.is_full) {
        struct slice name;
        buf_clear(&space->scratch);
        buf_append(&space->scratch, page.last.bytes, page.last.length);
        name = buf_slice(&space->scratch);
        if (label != NULL ? space_key_read_label(name, &cursor->slot, &cursor->key)
                          : space_key_read_versions(name, &cursor->slot, &cursor->key))
            return ERR_OK;
        *cursor = (struct list_cursor){.slot = SLOTS};
    }
    return error;
}

enum err space_list(struct space *space, struct slice prefix, struct list_cursor *cursor,
                    uint32_t limit, struct buf *out)
{
    return list(space, NULL, prefix, cursor, limit, out);
}

enum err space_list_labelled(struct space *space, uint64_t label, struct slice prefix,
                             struct list_cursor *cursor, uint32_t limit, struct buf *out)
{
    return list(space, &label, prefix, cursor, limit, out);
}
