#include "core/guest/recovery/guest_copy.h"

#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/gossip/deferred.h"
#include "core/space/space_change.h"

// --- notes

// The comparison of a lost operation with the stored versions of its key.
struct copy_comparison {
    const struct guest_value_rules *rules;
    const struct operation *lost;
    bool is_same_space;
    uint32_t person;  // the author's number, or 0
    bool is_seen;     // the key has the operation, a copy of it, or something that supersedes it
    bool is_deleted;  // the note has been deleted since the restore
    bool is_outdated; // a version of another source was edited later
    struct context replaced; // the current versions that the operation supersedes
};

static uint64_t alias_of(uint64_t id)
{
    return origin_of_person(0, id ^ id >> ORIGIN_RANDOM_BITS);
}

// After a rollback, the author's guests can still upload their own dots, so those keep their names.
static struct dot name_in_copy(const struct copy_comparison *note, struct dot dot)
{
    bool is_uploadable =
        note->is_same_space && note->person != 0 && origin_person(dot.origin) == note->person;
    if (!is_uploadable && !origin_is_alias(dot.origin))
        dot.origin = alias_of(dot.origin);
    return dot;
}

// A full context loses further entries, as in rule R18.
static void add_entry(struct context *context, struct dot dot)
{
    enum err error = context_raise(context, dot);
    (void)error;
}

// A copied tombstone has its own clock value in its context, under the alias of the original's
// space. A tombstone that only inherits that entry has a higher clock value.
static bool is_copied_from(const struct operation *tombstone, uint64_t space)
{
    return context_get(&tombstone->context, alias_of(space)) == tombstone->counter;
}

static void compare_headers(struct copy_comparison *note, const struct space *space)
{
    const struct versions *versions = &space->versions;
    struct dot dot = note->lost->dot;
    note->is_seen = versions_cover(versions, name_in_copy(note, dot));
    if (note->is_same_space) {
        note->is_seen |= knowledge_has(&space->known, dot) || versions_cover(versions, dot);
        return;
    }
    for (uint32_t i = 0; i < versions->count; i++)
        note->is_deleted |= versions->list[i].header.dead &&
                            !is_copied_from(&versions->list[i].header, note->lost->space);
    note->is_deleted &= versions_live_count(versions) == 0;
}

// Without a common space, contexts cannot be compared. A deletion wins, and so does a later edit.
static bool wins_without_context(struct copy_comparison *note, struct slice value)
{
    const struct operation *lost = note->lost;
    bool wins = lost->dead || note->rules->modified_ms(lost->key, lost->value) >
                                  note->rules->modified_ms(lost->key, value);
    note->is_outdated |= !wins;
    return wins && !note->is_seen;
}

// A guest can download a copy before it notices the rollback, and then offers that copy too. Its
// context names its source without superseding it.
static bool is_copy_of(const struct copy_comparison *note, struct dot source)
{
    uint64_t space;
    struct dot own;
    return note->rules->find_source(note->lost->value, &space, &own) && dot_equal(own, source);
}

static bool compare_version(void *context, const struct space_version *version)
{
    struct copy_comparison *note = context;
    const struct operation *lost = note->lost;
    bool is_replaced = note->is_same_space && operation_covers(lost, version->dot);
    uint64_t space;
    struct dot source;
    if (note->rules->find_source(version->value, &space, &source) && space == lost->space) {
        note->is_seen |= dot_equal(source, lost->dot);
        is_replaced |= operation_covers(lost, source) && !is_copy_of(note, source);
    } else if (!note->is_same_space) {
        is_replaced = wins_without_context(note, version->value);
    }
    if (is_replaced && RULE(GUEST_RECOVER_OBSOLETE))
        add_entry(&note->replaced, version->dot);
    return true;
}

static enum err compare(const struct guest_local *local, struct replica *notes,
                        const struct operation *lost, struct copy_comparison *out)
{
    struct replica *control = control_find(local->gossip, slice_of_text(notes->channel));
    *out = (struct copy_comparison){.rules = local->config.rules,
                                    .lost = lost,
                                    .is_same_space = lost->space == notes->space.id,
                                    .person =
                                        control_access_of_author(control, lost->key.bytes).number};
    enum err error = space_hand_load(&notes->space, lost->key);
    if (error != ERR_OK)
        return error;
    compare_headers(out, &notes->space);
    error = space_read(&notes->space, lost->key, SPACE_LATEST, compare_version, out);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

// Builds the context of a copy. The key's headers must be loaded.
static struct context context_of_copy(const struct copy_comparison *note, const struct space *space,
                                      bool is_tombstone)
{
    struct context context = note->replaced;
    if (is_tombstone && !note->is_deleted && !note->is_same_space)
        add_entry(&context, (struct dot){alias_of(note->lost->space), space->clock + 1});
    if (!note->is_seen)
        add_entry(&context, name_in_copy(note, note->lost->dot));
    for (uint32_t i = 0; i < note->lost->context.count; i++)
        add_entry(&context, name_in_copy(note, note->lost->context.entries[i]));
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct operation *header = &space->versions.list[i].header;
        for (uint32_t j = 0;
             j < header->context.count && context_covers(&note->replaced, header->dot); j++)
            add_entry(&context, header->context.entries[j]);
    }
    return context;
}

// A put that must not be shown is recorded with a tombstone, so that no later offer revives it.
static enum err write_note(struct guest_local *local, struct replica *notes,
                           const struct operation *lost, const struct signing_secret *author,
                           struct space_written *out)
{
    struct copy_comparison note;
    struct buf value;
    enum err error = compare(local, notes, lost, &note);
    if (error == ERR_OK)
        error = space_hand_load(&notes->space, lost->key);
    if (error != ERR_OK)
        return error;
    bool is_tombstone = lost->dead || note.is_seen || note.is_deleted || note.is_outdated;
    struct context context = context_of_copy(&note, &notes->space, is_tombstone);
    buf_init(&value, VALUE_BYTES_MAX);
    if (!is_tombstone)
        note.rules->append_copy(&value, lost);
    struct space_write write = {
        .key = lost->key, .value = buf_slice(&value), .dead = is_tombstone, .author = author};
    error = space_write_exact(&notes->space, local->effects, &write, &context, out);
    buf_release(&value);
    return error;
}

// --- control records

// Sequence numbers order control records in every space (rule R20). A person whom the backup lacks
// stays unknown, because the registry has neither that person's key nor reserved the number.
static bool is_newer_record(struct replica *control, const struct operation *lost)
{
    enum control_kind kind = control_key_kind(lost->key);
    struct control_record record, present;
    if (kind == CONTROL_NONE ||
        control_record_decode(kind, control_key_subject(lost->key), lost->value, &record) != ERR_OK)
        return false;
    const uint8_t *person = kind == CONTROL_DEVICE ? record.author : record.subject;
    if (kind != CONTROL_BAN && kind != CONTROL_HIDE &&
        control_access_of_author(control, person).number == 0)
        return false;
    return !control_read(control, kind, control_record_subject(&record), &present) ||
           present.sequence < record.sequence;
}

// --- both

static bool is_in_backup(const struct guest_local *local, const struct history *history,
                         const struct operation *lost)
{
    uint64_t space;
    struct dot source;
    return knowledge_has(&history->known, lost->dot) ||
           (local->config.rules->find_source(lost->value, &space, &source) &&
            knowledge_has(&history->known, source));
}

bool guest_copy_is_needed(const struct guest_local *local, struct replica *replica,
                          const struct history *history, const struct operation *lost)
{
    bool is_same_space = lost->space == replica->space.id;
    struct copy_comparison note;
    if (!is_same_space && is_in_backup(local, history, lost))
        return false;
    if (replica->space.setting.has_owner)
        return is_same_space ? !knowledge_has(&replica->space.known, lost->dot)
                             : is_newer_record(replica, lost);
    return compare(local, replica, lost, &note) != ERR_OK || !note.is_seen ||
           note.replaced.count > 0;
}

enum err guest_copy_write(struct guest_local *local, struct replica *replica,
                          const struct operation *lost, const struct signing_secret *author)
{
    const struct space_write record = {.key = lost->key, .value = lost->value, .author = author};
    struct space_written written;
    enum err error = replica->space.setting.has_owner
                         ? space_write(&replica->space, local->effects, &record, &written)
                         : write_note(local, replica, lost, author, &written);
    if (error == ERR_OK)
        deferred_written(local->gossip, local->effects, replica, &written);
    return error;
}
