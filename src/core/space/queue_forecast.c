#include "core/space/queue_forecast.h"

#include "base/rule.h"
#include "core/space/checkpoint.h"

static void note_expiry(struct write_queue *queue, uint64_t expiry_ms)
{
    if (expiry_ms > queue->utc_ms && expiry_ms < queue->next_expiry_ms)
        queue->next_expiry_ms = expiry_ms;
}

// --- the states of the keys in the replica

static bool has_step(const struct forecast *forecast, struct dot dot)
{
    for (uint32_t i = 0; i < forecast->count; i++)
        if (dot_equal(forecast->steps[i].write->header.dot, dot))
            return true;
    return false;
}

// Marks the writes that the key's state in the replica already includes. A download brings the
// decisions about writes that were sent ahead, and the undecided writes themselves. Returns whether
// any write was not marked yet.
static bool mark_decided(struct queued_key *key, const struct forecast *forecast,
                         const struct versions *versions)
{
    bool has_marked = false;
    for (struct queued_part *part = queued_part_at(key, key->parts.next);
         part != NULL && (versions_cover(versions, part->dot) || has_step(forecast, part->dot));
         part = queued_part_at(key, part->link.next)) {
        has_marked |= !part->write->is_decided;
        part->write->is_decided = true;
    }
    return has_marked;
}

static enum err find_prospect(struct space *space, struct forecast_key *key, struct stamp version,
                              enum prospect *out)
{
    enum outcome outcome;
    enum err error = forecast_find_outcome(space, key, version, &outcome);
    *out = outcome_is_rejection(outcome) ? PROSPECT_REJECTED : PROSPECT_GOOD;
    if (outcome == OUTCOME_TENTATIVE)
        *out = PROSPECT_UNDECIDABLE;
    return error;
}

static enum err copy_state(struct space *space, const struct forecast *forecast,
                           struct forecast_key *from, struct queued_key *key)
{
    struct write_queue *queue = &space->queue;
    const struct queued_part *first = LIST_ITEM(key->parts.next, struct queued_part, link);
    struct queued_state state = {.expiry_ms = 0};
    enum prospect parent, previous;
    enum err error = find_prospect(space, from, first->parent, &parent);
    if (error == ERR_OK)
        error = find_prospect(space, from, first->previous, &previous);
    if (error != ERR_OK)
        return error;
    if (from->latest != NULL && !from->latest->header.is_delete)
        state = (struct queued_state){from->latest->header.version, from->latest->header.expiry_ms};
    bool has_changed = mark_decided(key, forecast, &from->versions) ||
                       stamp_compare(state.version, key->state.version) != 0 ||
                       state.expiry_ms != key->state.expiry_ms || parent != key->parent ||
                       previous != key->previous;
    if (has_changed && first->write->position <= queue->evaluated)
        queue->evaluated = 0;
    key->state = state;
    key->parent = parent;
    key->previous = previous;
    list_remove(&key->link);
    if (from->candidate_count > 0 || parent != PROSPECT_GOOD || previous != PROSPECT_GOOD ||
        checkpoint_is_awaited(space))
        list_append(&queue->watched_keys, &key->link);
    return ERR_OK;
}

// Loads the states of the key and of those that are linked to it.
static enum err load_states(struct space *space, struct slice name)
{
    struct forecast forecast;
    enum err error = forecast_make(space, name, FORECAST_TO_READ, &forecast);
    if (forecast.count > 0)
        note_expiry(&space->queue, forecast_next_expiry_ms(space, &forecast));
    for (struct forecast_key *from = forecast.first; from != NULL && error == ERR_OK;
         from = from->next) {
        struct queued_key *key = write_queue_find_key(&space->queue, from->name);
        if (key != NULL)
            error = copy_state(space, &forecast, from, key);
    }
    forecast_release(&forecast);
    return error;
}

// --- the queued writes

static struct queued_state latest_state(const struct queued_key *key)
{
    if (key->latest == NULL)
        return key->state;
    if (key->latest->is_delete)
        return (struct queued_state){.expiry_ms = 0};
    return (struct queued_state){key->latest->write->version, key->latest->expiry_ms};
}

static bool is_absent(struct write_queue *queue, const struct queued_key *key)
{
    struct queued_state state = latest_state(key);
    note_expiry(queue, state.expiry_ms);
    return stamp_is_zero(state.version) || state.expiry_ms == EXPIRY_MARKER_MS ||
           (state.expiry_ms != 0 && state.expiry_ms <= queue->utc_ms);
}

static bool has_seen_latest(struct write_queue *queue, const struct queued_part *part)
{
    if (stamp_is_zero(part->base))
        return is_absent(queue, part->key);
    return stamp_compare(part->base, latest_state(part->key).version) == 0;
}

// In a chain, the parent is the preceding part, or else that part's parent. Any other parent counts
// as good, so that only the base is checked.
static enum prospect prospect_of_parent(const struct queued_part *part,
                                        const struct queued_part *before)
{
    if (before == NULL)
        return part->key->parent;
    if (stamp_compare(part->parent, before->write->version) == 0)
        return before->write->prospect;
    return stamp_compare(part->parent, before->parent) == 0 ? before->parent_prospect
                                                            : PROSPECT_GOOD;
}

static enum prospect prospect_of_previous(const struct queued_part *part,
                                          const struct queued_part *before)
{
    if (before == NULL)
        return part->key->previous;
    return stamp_compare(part->previous, before->write->version) == 0 ? before->write->prospect
                                                                      : PROSPECT_GOOD;
}

// Returns the prospect that the write inherits from earlier ones.
static enum prospect follow_dependencies(struct queued_write *write)
{
    enum prospect worst = PROSPECT_GOOD;
    for (uint32_t i = 0; i < write->count; i++) {
        struct queued_part *part = &write->parts[i];
        const struct queued_part *before = queued_part_at(part->key, part->link.previous);
        if (before == NULL)
            part->key->latest = NULL;
        part->parent_prospect = prospect_of_parent(part, before);
        if (part->parent_prospect > worst)
            worst = part->parent_prospect;
        if (prospect_of_previous(part, before) == PROSPECT_UNDECIDABLE)
            worst = PROSPECT_UNDECIDABLE;
    }
    return worst;
}

// Checks the bases as rules R30 and R41 do.
static bool matches_bases(struct write_queue *queue, const struct queued_write *write)
{
    bool has_put = false;
    bool has_redundant_delete = false;
    for (uint32_t i = 0; i < write->count; i++) {
        const struct queued_part *part = &write->parts[i];
        has_put |= !part->is_delete && !part->is_condition;
        if (has_seen_latest(queue, part))
            continue;
        if (!part->is_delete || !is_absent(queue, part->key))
            return false;
        has_redundant_delete = true;
    }
    return !has_redundant_delete || !has_put;
}

static void evaluate(struct write_queue *queue, struct queued_write *write)
{
    write->prospect = follow_dependencies(write);
    if (write->is_decided || !RULE(QUEUE_TOGETHER))
        write->prospect = PROSPECT_GOOD;
    else if (write->prospect == PROSPECT_GOOD && !matches_bases(queue, write))
        write->prospect = PROSPECT_REJECTED;
    bool applies = !write->is_decided && write->prospect == PROSPECT_GOOD;
    for (uint32_t i = 0; i < write->count; i++) {
        struct queued_part *part = &write->parts[i];
        bool takes_effect = applies && !part->is_condition && has_seen_latest(queue, part);
        if (takes_effect != part->takes_effect && write->position <= queue->ever_evaluated)
            queue->generation++;
        part->takes_effect = takes_effect;
        if (takes_effect)
            part->key->latest = part;
    }
}

bool queue_forecast_is_due(const struct space *space)
{
    const struct write_queue *queue = &space->queue;
    return queue->writes.count > 0 &&
           (space->utc_ms < queue->utc_ms || space->utc_ms >= queue->next_expiry_ms);
}

enum err queue_forecast_update(struct space *space)
{
    struct write_queue *queue = &space->queue;
    bool is_due = queue_forecast_is_due(space);
    if (is_due) {
        queue->next_expiry_ms = UINT64_MAX;
        queue->evaluated = 0;
    }
    if (is_due || queue->revision != space->revision)
        list_move_all(&queue->stale_keys, &queue->watched_keys);
    queue->revision = space->revision;
    queue->utc_ms = space->utc_ms;
    while (!list_empty(&queue->stale_keys)) {
        enum err error =
            load_states(space, LIST_ITEM(queue->stale_keys.next, struct queued_key, link)->name);
        if (error != ERR_OK)
            return error;
    }
    for (struct queued_write *write = write_queue_after(queue, queue->evaluated); write != NULL;
         write = queued_write_next(write))
        evaluate(queue, write);
    queue->evaluated = queue->ever_evaluated = queue->last_position;
    return ERR_OK;
}

// --- reads and new writes

// Leaves `latest` as it is unless a queued write gives the key its state.
static enum err load_latest(struct space *space, const struct queued_key *key,
                            const struct version **latest)
{
    static const struct sha256 no_id;
    struct operation header;
    enum err error = queue_forecast_update(space);
    if (error != ERR_OK || key->latest == NULL)
        return error;
    error = write_queue_read_part(space, key->latest, &header);
    header.key = key->name;
    if (error == ERR_OK)
        error = versions_load(&space->versions, &header, &no_id, VERSION_LIVE);
    if (error == ERR_OK)
        *latest = &space->versions.list[space->versions.count - 1];
    return error;
}

enum err queue_forecast_latest(struct space *space, struct slice key, const struct version **out)
{
    const struct queued_key *queued = write_queue_find_key(&space->queue, key);
    enum err error = forecast_latest(space, key, out);
    return error == ERR_OK && queued != NULL ? load_latest(space, queued, out) : error;
}

enum err queue_forecast_link_write(struct space *space, struct operation *write,
                                   const struct version **replaced, struct knowledge *linked)
{
    const struct queued_key *key = write_queue_find_key(&space->queue, write->key);
    const struct version *latest = NULL;
    enum err error = forecast_link_write(space, write, replaced, linked);
    if (error != ERR_OK || key == NULL)
        return error;
    const struct queued_part *last = LIST_ITEM(key->parts.previous, struct queued_part, link);
    if (last->dot.origin == space->origin)
        write->previous = last->write->version;
    error = load_latest(space, key, &latest);
    if (latest != NULL)
        *replaced = forecast_build_on(space, latest, write);
    return error;
}
