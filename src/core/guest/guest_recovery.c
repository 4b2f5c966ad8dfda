#include "core/guest/guest_recovery.h"

#include "base/rule.h"
#include "core/gossip/control.h"
#include "core/gossip/deferred.h"
#include "core/space/space_change.h"

enum {
    NOTES_PER_TICK = 64,
    OPERATIONS_PER_TICK = 1024,
    RETRY_US = 1000 * 1000,
    // A former channel is recognized if its name had been deleted fewer times than this.
    GENERATIONS_MAX = 256
};

static struct guest_former *former_at(struct list *link)
{
    return LIST_ITEM(link, struct guest_former, link);
}

// --- one note

// The comparison of one note's former versions with its versions in the restored channel.
struct comparison {
    const struct guest_recovery_rules *rules;
    const struct guest_former *former;
    struct slice key;
    const struct guest_former_version *first; // the note's former versions, up to `end`
    const struct guest_former_version *end;
    bool has_current;  // the restored channel has a current version
    bool has_obsolete; // one of them had been replaced or deleted before the restore
    struct buf best;   // the value of the latest version that is not obsolete, or empty
    uint64_t best_ms;
    bool best_is_former;
};

static void decode(const struct comparison *note, const struct guest_former_version *version,
                   struct operation *out)
{
    struct cursor in = cursor_of(slice_of(version->operation, version->operation_bytes));
    enum operation_form form;
    operation_decode(&in, note->former->space, out, &form);
}

// Returns whether the former replica had replaced or deleted the write that is the source of
// `value`. It then has an operation that covers that write, or has garbage-collected one.
static bool is_obsolete(const struct comparison *note, struct slice value)
{
    uint64_t space;
    struct dot dot;
    bool has_put = false;
    bool is_covered = false;
    if (!RULE(GUEST_RECOVER_OBSOLETE) || !note->rules->find_source(value, &space, &dot))
        return false;
    for (const struct guest_former_version *at = note->first; at != note->end; at++) {
        struct operation operation;
        if (at->is_put && space == note->former->space && dot_equal(at->dot, dot))
            return false;
        decode(note, at, &operation);
        has_put |= at->is_put;
        is_covered |= operation_covers(&operation, dot);
    }
    // A value keeps its first source through later restores. The former replica did not know that
    // dot, but its tombstone shows that the note was deleted.
    if (space != note->former->space)
        return note->first != note->end && !has_put;
    return is_covered || knowledge_has(&note->former->horizon, dot);
}

static bool is_later(struct comparison *note, struct slice value)
{
    uint64_t modified_ms = note->rules->modified_ms(note->key, value);
    if (note->best.length > 0 && modified_ms <= note->best_ms)
        return false;
    note->best_ms = modified_ms;
    buf_clear(&note->best);
    return true;
}

static bool compare_current(void *context, const struct space_version *version)
{
    struct comparison *note = context;
    note->has_current = true;
    if (is_obsolete(note, version->value))
        note->has_obsolete = true;
    else if (is_later(note, version->value))
        buf_append_slice(&note->best, version->value);
    return true;
}

static void compare_former(struct comparison *note)
{
    for (const struct guest_former_version *at = note->first; at != note->end; at++) {
        struct operation operation;
        decode(note, at, &operation);
        if (at->is_put && is_later(note, operation.value)) {
            note->rules->append_recovered(&note->best, &operation);
            note->best_is_former = true;
        }
    }
}

// Compares a note, and sets `*must_write` if the restored channel needs `note->best`, or a
// tombstone if that is empty. Only the first comparison may add a note that the channel lacks.
static enum err compare(struct comparison *note, struct space *space, bool is_first,
                        bool *must_write)
{
    enum err error = space_hand_load(space, note->key);
    bool is_unknown = space->versions.count == 0;
    if (error == ERR_OK)
        error = space_read(space, note->key, SPACE_LATEST, compare_current, note);
    if (note->has_obsolete || (is_first && (note->has_current || is_unknown)))
        compare_former(note);
    // The tombstone of a note that the backup lacks stops the person's other devices from
    // recovering that note.
    *must_write = note->has_obsolete || note->best_is_former || (is_first && is_unknown);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

// Recovers one note. Returns false if the store cannot take the write now.
static bool recover(struct guest_local *local, struct guest_former *former, struct replica *notes,
                    const uint8_t key[CONTROL_NOTE_BYTES], bool is_first)
{
    static const struct guest_former_version none;
    struct comparison note = {.rules = local->config.formers->rules,
                              .former = former,
                              .key = slice_of(key, CONTROL_NOTE_BYTES),
                              .first = &none,
                              .end = &none};
    struct space_written written;
    bool must_write;
    for (size_t i = guest_former_find(former, key);
         i < former->version_count && memcmp(former->versions[i].key, key, note.key.length) == 0;
         i++) {
        note.first = note.first == &none ? &former->versions[i] : note.first;
        note.end = &former->versions[i + 1];
    }
    buf_init(&note.best, VALUE_BYTES_MAX);
    enum err error = compare(&note, &notes->space, is_first, &must_write);
    struct space_write write = {.key = note.key,
                                .value = buf_slice(&note.best),
                                .dead = note.best.length == 0,
                                .deletes_absent = true,
                                .author = local->gossip->author};
    if (error == ERR_OK && must_write)
        error = space_write(&notes->space, local->effects, &write, &written);
    if (error == ERR_OK && must_write) {
        deferred_written(local->gossip, local->effects, notes, &written);
        former->rewritten++;
    }
    buf_release(&note.best);
    return error != ERR_BUSY && error != ERR_FULL;
}

// --- one channel

enum progress { PROGRESS_DONE, PROGRESS_MORE, PROGRESS_BLOCKED };

static enum progress recover_former_notes(struct guest_local *local, struct guest_former *former,
                                          struct replica *notes)
{
    for (unsigned count = 0; former->next < former->version_count; former->next++, count++) {
        if (count == NOTES_PER_TICK)
            return PROGRESS_MORE;
        if (!recover(local, former, notes, former->versions[former->next].key, true))
            return PROGRESS_BLOCKED;
    }
    return PROGRESS_DONE;
}

struct arrivals {
    const uint8_t *author;
    uint8_t keys[NOTES_PER_TICK][CONTROL_NOTE_BYTES];
    unsigned key_count;
    unsigned operation_count;
    uint64_t stopped_at; // the sequence number at which the walk ended early, or 0
};

static bool collect_arrival(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct arrivals *arrivals = context;
    (void)id_head;
    if (form == OPERATION_PUT && operation->key.length == CONTROL_NOTE_BYTES &&
        memcmp(operation->key.bytes, arrivals->author, GUEST_AUTHOR_BYTES) == 0)
        memcpy(arrivals->keys[arrivals->key_count++], operation->key.bytes, CONTROL_NOTE_BYTES);
    if (arrivals->key_count == NOTES_PER_TICK || ++arrivals->operation_count == OPERATIONS_PER_TICK)
        arrivals->stopped_at = operation->dot.sequence;
    return arrivals->stopped_at == 0;
}

// Looks for obsolete versions among the channel's new operations. They can arrive at any time: the
// restore may still be running, and the person's other devices recover their own copies.
static enum progress examine_arrivals(struct guest_local *local, struct guest_former *former,
                                      struct replica *notes)
{
    struct arrivals arrivals = {.author = local->config.self.author};
    struct knowledge unseen = {0};
    if (knowledge_contains(&former->seen, &notes->space.known))
        return PROGRESS_DONE;
    knowledge_missing(&notes->space.known, &former->seen, &unseen);
    uint64_t origin = unseen.origins[0].origin;
    struct interval interval = unseen.origins[0].list[0];
    knowledge_release(&unseen);
    if (space_walk_origin(&notes->space, origin, interval, collect_arrival, &arrivals) != ERR_OK)
        return PROGRESS_BLOCKED;
    for (unsigned i = 0; i < arrivals.key_count; i++)
        if (!recover(local, former, notes, arrivals.keys[i], false))
            return PROGRESS_BLOCKED;
    if (arrivals.stopped_at != 0)
        interval.last = arrivals.stopped_at;
    return knowledge_add_interval(&former->seen, origin, interval) == ERR_OK ? PROGRESS_MORE
                                                                             : PROGRESS_BLOCKED;
}

static enum progress advance(struct guest_local *local, struct guest_former *former)
{
    struct replica *notes =
        former->successor != 0 ? replica_find(local->gossip, former->successor) : NULL;
    if (notes == NULL ||
        control_access_of_device(control_find(local->gossip, slice_of_text(notes->channel)),
                                 local->config.self.device)
                .role < CHANNEL_ROLE_WRITE)
        return PROGRESS_DONE;
    enum progress progress = recover_former_notes(local, former, notes);
    if (progress == PROGRESS_DONE)
        progress = examine_arrivals(local, former, notes);
    if (progress == PROGRESS_DONE && !former->is_finished) {
        former->is_finished = true;
        former->token = overlay_token(&local->gossip->overlay, local->effects);
    }
    return progress;
}

// --- all channels

static bool had_name(const struct guest_former *former, struct slice name)
{
    for (uint64_t generation = 0; generation < GENERATIONS_MAX; generation++)
        if (control_space_id(former->cluster, former->family, name, generation) == former->space)
            return true;
    return false;
}

void guest_recovery_on_downloaded(struct guest_local *local, const struct replica *notes)
{
    struct guest_formers *formers = local->config.formers;
    struct slice name = slice_of_text(notes->channel);
    // A restore creates each channel in its first generation. A channel of a later generation was
    // deleted after the restore, and must stay empty.
    if (formers == NULL || list_empty(&formers->channels) || notes->space.setting.has_owner ||
        notes->space.id !=
            control_space_id(local->node.agreement->map.cluster, notes->keyspace, name, 0))
        return;
    for (struct list *at = formers->channels.next; at != &formers->channels; at = at->next)
        if (former_at(at)->successor == 0 && had_name(former_at(at), name))
            former_at(at)->successor = notes->space.id;
}

void guest_recovery_on_fetched(struct guest_local *local, const struct replica *notes)
{
    struct guest_formers *formers = local->config.formers;
    if (formers == NULL)
        return;
    for (struct list *at = formers->channels.next; at != &formers->channels; at = at->next)
        if (former_at(at)->successor == notes->space.id)
            knowledge_clear(&former_at(at)->seen);
}

uint64_t guest_recovery_tick(struct guest_local *local)
{
    struct guest_formers *formers = local->config.formers;
    uint64_t wake_us = UINT64_MAX;
    if (formers == NULL || !RULE(GUEST_RECOVER))
        return wake_us;
    for (struct list *at = formers->channels.next; at != &formers->channels; at = at->next) {
        enum progress progress = advance(local, former_at(at));
        if (progress == PROGRESS_MORE)
            return local->effects->now_us;
        if (progress == PROGRESS_BLOCKED)
            wake_us = local->effects->now_us + RETRY_US;
    }
    return wake_us;
}

const struct guest_former *guest_recovery_take_finished(struct guest_formers *formers,
                                                        uint64_t durable)
{
    for (struct list *at = formers->channels.next; at != &formers->channels; at = at->next) {
        struct guest_former *former = former_at(at);
        if (former->is_finished && !former->is_taken && former->token <= durable) {
            former->is_taken = true;
            return former;
        }
    }
    return NULL;
}
