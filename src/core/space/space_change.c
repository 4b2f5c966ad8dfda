// Changes to a single key: local writes, operations from peers, and expiry. Each change loads the
// key's headers (its versions without their values) into space->versions, modifies them, and stores
// them. Identifiers call the loaded key "in hand".

#include "core/space/space_change.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/space/checkpoint.h"
#include "core/space/queue_forecast.h"
#include "core/space/queue_intake.h"
#include "core/space/space_damage.h"
#include "core/space/space_labels.h"
#include "core/space/space_load.h"
#include "core/space/space_origin.h"
#include "core/space/space_records.h"
#include "core/space/space_signers.h"

// --- loading and storing a key's headers

// The scratch buffer is freed between calls if it has grown beyond this size.
#define SCRATCH_BYTES_KEPT (64u << 10)

// - loading

enum err space_hand_load(struct space *space, struct slice key)
{
    return space_load(space, key, &space->versions);
}

enum err space_hand_load_tidy(struct space *space, struct slice key)
{
    enum err error = space_hand_load(space, key);
    // A retained version needs the hidden header that supersedes it (rule R42).
    if (error == ERR_OK && space->versions.count > 0 && !checkpoint_is_awaited(space))
        versions_collect(&space->versions, &space->horizon, &space->stable);
    return error;
}

static struct version *find_in_hand(struct space *space, struct dot dot, uint64_t id_head)
{
    for (uint32_t i = 0; i < space->versions.count; i++) {
        struct version *version = &space->versions.list[i];
        if (!version->is_gone && dot_equal(version->header.dot, dot) &&
            sha256_head(&version->id) == id_head)
            return version;
    }
    return NULL;
}

// - storing

static void name_of(const struct space *space, const struct version *version, struct space_key *out)
{
    space_key_operation(out, space->id, version->header.dot, sha256_head(&version->id));
}

// Encodes the version, with its value from the store, into the scratch buffer. Returns false if the
// stored operation is corrupt.
static bool encode_with_stored_value(struct space *space, const struct version *version)
{
    struct space_key name;
    struct slice value;
    struct stored stored;
    name_of(space, version, &name);
    if (overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &value) != ERR_OK ||
        stored_decode(value, space->id, &stored) != ERR_OK || !state_has_value(stored.state))
        return false;
    stored_encode(&space->scratch, &stored.operation, version->state);
    return true;
}

// Retaining a superseded version for stable reads writes its value again. If the disk cannot take
// that, the value is dropped instead (rule R15).
static bool can_retain(const struct space *space, const struct operation *arrived)
{
    return space_fits_on_disk(space, space->scratch.length +
                                         (arrived != NULL ? arrived->value.length : 0));
}

static void put_version(struct space *space, struct effects *effects, struct version *version,
                        const struct operation *arrived)
{
    struct space_key name;
    buf_clear(&space->scratch);
    if (version_has_stored_value(version) && state_has_value(version->state)) {
        if (!encode_with_stored_value(space, version) ||
            (version->state == VERSION_KEPT && !can_retain(space, arrived))) {
            checkpoint_note_loss(space, version);
            version->state = VERSION_BARE;
            buf_clear(&space->scratch);
        }
    } else if (state_has_value(version->state)) {
        CHECK(arrived != NULL && dot_equal(arrived->dot, version->header.dot));
        stored_encode(&space->scratch, arrived, version->state);
    }
    if (!state_has_value(version->state))
        stored_encode(&space->scratch, &version->header, version->state);
    CHECK(!space->scratch.overflown);
    name_of(space, version, &name);
    overlay_put(space->store, effects, STORE_OPERATIONS, space_key_slice(&name),
                buf_slice(&space->scratch));
}

static void count(struct space *space, enum version_state state, bool more)
{
    uint64_t *counter = state == VERSION_CERTIFICATE ? &space->certificates : &space->covered;
    if (state == VERSION_LIVE)
        return;
    if (more)
        (*counter)++;
    else if (*counter > 0) // avoids underflow if the count on disk was corrupt
        (*counter)--;
}

// Updates the slot's digest if the version has become current (live) or is no longer current. Also
// counts a newly current version for a running audit (full repair). Returns true if the digest
// changed.
static bool note_live(struct space *space, struct effects *effects, uint16_t slot,
                      const struct version *version)
{
    bool was_live = version_was_live(version);
    bool is_live = version_is_live(version);
    struct dot dot = version->header.dot;
    if (was_live == is_live)
        return false;
    if (was_live && space_digests_slot(&space->digests, slot).count == 0) {
        // The slot's digest is empty although it had a current version.
        space_damage_note(space, effects, slice_of(NULL, 0));
        return false;
    }
    struct hash128 item =
        space_item_hash(space->setting.secret, version->header.key, dot, &version->id);
    if (is_live)
        space_digests_add(&space->digests, slot, item);
    else
        space_digests_remove(&space->digests, slot, item);
    if (is_live && space->watched != NULL && knowledge_has(space->watched, dot))
        space->watched_live++;
    return true;
}

// Writes or removes the version in the store if it has changed. Returns true if it had changed.
static bool store_version(struct space *space, struct effects *effects, struct version *version,
                          const struct operation *arrived)
{
    struct space_key name;
    bool was_here = !version->is_new;
    bool is_here = !version->is_gone;
    if (was_here == is_here && (!is_here || version->state == version->was))
        return false;
    if (is_here) {
        put_version(space, effects, version, arrived);
    } else {
        name_of(space, version, &name);
        overlay_remove(space->store, effects, STORE_OPERATIONS, space_key_slice(&name));
        space_remove_stray(space, effects, version->header.dot);
    }
    if (was_here)
        count(space, version->was, false);
    if (is_here)
        count(space, version->state, true);
    return true;
}

static void store_entries(struct space *space, struct effects *effects, uint16_t slot,
                          struct slice key)
{
    struct space_key name;
    buf_clear(&space->scratch);
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        struct space_entry entry = {.state = version->state,
                                    .expires = version->header.expiry_ms != 0,
                                    .dot = version->header.dot,
                                    .id_head = sha256_head(&version->id)};
        if (!version->is_gone)
            space_entry_append(&space->scratch, &entry);
    }
    space_key_versions(&name, space->id, slot, key);
    if (space->scratch.length == 0)
        overlay_remove(space->store, effects, STORE_VERSIONS, space_key_slice(&name));
    else
        overlay_put(space->store, effects, STORE_VERSIONS, space_key_slice(&name),
                    buf_slice(&space->scratch));
}

// Returns whether stable reads need this version (rule R15). Stable reads see only operations that
// the primary has confirmed. They need the version if it is confirmed and no confirmed version
// supersedes it. Its header is then kept even if it is otherwise redundant.
static bool is_needed_stable(const struct space *space, const struct version *version)
{
    struct dot dot = version->header.dot;
    return knowledge_has(&space->stable, dot) && !version_is_garbage(version, &space->horizon) &&
           !versions_cover_stably(&space->versions, dot, &space->stable);
}

static void spare_stable(struct space *space)
{
    uint32_t here = 0;
    for (uint32_t i = 0; i < space->versions.count; i++)
        here += !space->versions.list[i].is_gone;
    for (uint32_t i = 0; i < space->versions.count && here < VERSIONS_MAX; i++) {
        struct version *version = &space->versions.list[i];
        if (!version->is_gone || !is_needed_stable(space, version))
            continue;
        version->is_gone = false;
        here++;
    }
}

void space_hand_store(struct space *space, struct effects *effects, struct slice key,
                      const struct operation *arrived)
{
    if (space->setting.is_first_wins)
        checkpoint_retain(space);
    else
        spare_stable(space);
    space_hand_store_as_is(space, effects, key, arrived);
}

void space_hand_store_as_is(struct space *space, struct effects *effects, struct slice key,
                            const struct operation *arrived)
{
    uint16_t slot = slot_of_key(key);
    bool changed = false;
    bool live_changed = false;
    space_hand_label(space, effects, key, arrived);
    for (uint32_t i = 0; i < space->versions.count; i++) {
        struct version *version = &space->versions.list[i];
        changed |= store_version(space, effects, version, arrived);
        live_changed |= note_live(space, effects, slot, version);
    }
    if (changed) {
        store_entries(space, effects, slot, key);
        write_queue_invalidate(&space->queue, key);
    }
    if (live_changed)
        space_put_digest(space, effects, slot);
    if (live_changed && space->on_change != NULL)
        space->on_change(space->change_context, space, key);
    if (space->scratch.capacity > SCRATCH_BYTES_KEPT) {
        buf_release(&space->scratch);
        buf_init(&space->scratch, 1 + OPERATION_BYTES_MAX);
    }
    space->revision += changed;
}

// --- local writes (rule R6), under this process's own origin, or writer ID (rule R1)

// Maximum number of stored operations to examine per call of space_reissue.
#define LOST_VISITS_MAX 4096u

// - issuing new operations

// Returns whether the keyspace's validation function accepts the operation's header.
static bool is_fit(const struct space *space, const struct operation *operation)
{
    struct operation header = *operation;
    header.value = slice_of(NULL, 0);
    return space->setting.fits == NULL || space->setting.fits(&header);
}

// Assigns the operation's ID (dot) and logical clock value, signs it if `author` is not NULL, and
// stores it. The key's headers (its versions without their values) must be loaded. Writes nothing
// if it returns an error.
static enum err issue(struct space *space, struct effects *effects, struct operation *operation,
                      const struct signing_secret *author)
{
    space_take_dot(space, operation);
    enum err error = operation_check(operation);
    if (error != ERR_OK)
        return error;
    if (author != NULL)
        operation_sign(operation, author);
    if (!is_fit(space, operation))
        return ERR_INVALID;
    struct sha256 id = operation_id_of(operation);
    if (!versions_issue(&space->versions, operation, &id, &space->stable))
        return ERR_TOO_LARGE;
    error = space_learn(space, effects, operation->dot);
    if (error != ERR_OK)
        return error;
    space_hand_store(space, effects, operation->key, operation);
    space_consume_dot(space, operation);
    space_put_state(space, effects);
    return ERR_OK;
}

// - writes

static enum err check_condition(const struct space_write *write, const struct version *winner)
{
    bool holds = true;
    switch (write->condition) {
    case CONDITION_NONE:
        break;
    case CONDITION_ABSENT:
        holds = winner == NULL;
        break;
    case CONDITION_PRESENT:
        holds = winner != NULL;
        break;
    case CONDITION_STAMP:
        holds =
            winner != NULL && stamp_compare(operation_stamp(&winner->header), write->expected) == 0;
        break;
    case CONDITION_COUNT:
        return ERR_INVALID;
    }
    return holds ? ERR_OK : ERR_MISMATCH;
}

static bool may_write(const struct space *space, struct slice key, const struct signing_key *author)
{
    const struct space_setting *setting = &space->setting;
    return space_key_is_of(key, author) &&
           (!setting->has_owner || memcmp(author, &setting->owner, sizeof *author) == 0);
}

static enum err check_author(const struct space *space, struct slice key,
                             const struct signing_secret *author)
{
    if (!space->setting.is_signed)
        return ERR_OK;
    if (author == NULL)
        return ERR_DENIED;
    struct signing_key public = signing_key_of(author);
    return may_write(space, key, &public) ? ERR_OK : ERR_DENIED;
}

static enum err check_room(const struct space *space, const struct space_write *write)
{
    if ((!write->dead && space->room_low) || !space_fits_on_disk(space, write->value.length))
        return ERR_FULL;
    return space_has_room(space, write->value.length) ? ERR_OK : ERR_BUSY;
}

// Runs the checks that do not need the key's current versions.
static enum err check_write(const struct space *space, const struct space_write *write)
{
    if (write->key.length > KEY_BYTES_MAX || write->value.length > VALUE_BYTES_MAX)
        return ERR_TOO_LARGE;
    if (!key_is_valid(write->key) || (write->dead && write->value.length > 0))
        return ERR_INVALID;
    return check_author(space, write->key, write->author);
}

// Checks the write's condition against the key's loaded versions.
static enum err check_versions(const struct space *space, const struct space_write *write,
                               const struct version *winner, struct space_written *out)
{
    enum err error = check_condition(write, winner);
    if (RULE(CHECK_SIBLINGS) && write->versions_hash != 0 && !space->setting.is_first_wins &&
        write->versions_hash != versions_hash(&space->versions, space->utc_ms))
        error = ERR_MISMATCH;
    out->existed = winner != NULL;
    if (error == ERR_MISMATCH && winner != NULL)
        out->stamp = operation_stamp(&winner->header);
    if (error == ERR_OK && write->dead && winner == NULL && !write->deletes_absent)
        error = ERR_NOT_FOUND;
    return error;
}

// Abandons this process's origin (writer ID), so that the next operation gets a new random one.
static void leave_origin(struct space *space)
{
    space->origin = 0;
    space->next = 0;
}

// Computes the write's causal context, which must supersede all current versions of the key. If
// they do not fit in one context, this function first deletes the lowest versions. The deletes use
// a new origin (writer ID), because superseding a delete also supersedes its origin's earlier
// writes to the key.
static enum err replace_versions(struct space *space, struct effects *effects,
                                 const struct space_write *write, struct context *context,
                                 uint32_t *out_count)
{
    while (versions_context(&space->versions, context) != ERR_OK) {
        struct operation least = {.dead = true, .key = write->key};
        versions_context_least(&space->versions, &least.context);
        if (*out_count == 0)
            leave_origin(space);
        enum err error = issue(space, effects, &least, write->author);
        if (error == ERR_OK)
            error = space_hand_load(space, write->key);
        if (error != ERR_OK)
            return error;
        *out_count += 1;
    }
    if (!space->setting.is_signed)
        versions_trim_context(&space->versions, &space->horizon, space->origin, context);
    return ERR_OK;
}

// Whatever supersedes a write also supersedes its origin's earlier versions (rule R16). A write
// that leaves one of them live therefore needs a new origin.
static void spare_own_versions(struct space *space, const struct context *context)
{
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        if (version_is_live(version) && version->header.dot.origin == space->origin &&
            !context_covers(context, version->header.dot))
            leave_origin(space);
    }
}

// A write to a first-wins keyspace supersedes nothing, and even a delete is a put (rule R30).
static enum err make_tentative(struct space *space, const struct space_write *write,
                               struct operation *operation, const struct version **winner)
{
    if (write->value.length > FIRST_WINS_VALUE_BYTES_MAX)
        return ERR_TOO_LARGE;
    if (!outcome_key_is_writable(write->key))
        return ERR_INVALID;
    // The writes of an origin must be in the order in which they can be decided.
    if (space->lost_count > 0)
        return ERR_BUSY;
    operation->is_delete = write->dead;
    operation->dead = false;
    return queue_forecast_link_write(space, operation, winner, NULL);
}

static enum err write_key(struct space *space, struct effects *effects,
                          const struct space_write *write, bool is_tentative,
                          struct space_written *out)
{
    struct operation operation = {.dead = write->dead, .key = write->key};
    *out = (struct space_written){0};
    enum err error = space->forgetting ? ERR_BUSY : check_write(space, write);
    if (error != ERR_OK)
        return error;
    const struct version *winner = NULL;
    error = is_tentative ? make_tentative(space, write, &operation, &winner)
                         : space_hand_load_tidy(space, write->key);
    if (!is_tentative)
        winner = versions_winner(&space->versions, space->utc_ms);
    if (error == ERR_OK)
        error = check_versions(space, write, winner, out);
    if (error == ERR_OK)
        error = check_room(space, write);
    // The forecast has loaded only the visible versions.
    if (error == ERR_OK && is_tentative)
        error = space_hand_load_tidy(space, write->key);
    if (error != ERR_OK)
        return error;
    if (!operation.dead) {
        operation_set_value(&operation, write->value);
        operation.expiry_ms = write->expiry_ms;
    }
    if (!is_fit(space, &operation))
        return ERR_INVALID;
    bool has_seen_one = write->keeps_conflicts ? RULE(KEEP_UNSEEN) : !RULE(MERGE_ALL);
    bool keeps_conflicts =
        has_seen_one && winner != NULL && versions_live_count(&space->versions) > 1;
    if (!is_tentative && keeps_conflicts) {
        versions_context_of_value(&space->versions, winner, &operation.context);
        spare_own_versions(space, &operation.context);
    } else if (!is_tentative) {
        error = replace_versions(space, effects, write, &operation.context, &out->count);
    }
    if (is_tentative && queue_intake_must_wait(space, &operation, 1))
        error = queue_intake_enqueue(space, effects, &operation, 1);
    else if (error == ERR_OK)
        error = issue(space, effects, &operation, write->author);
    if (error != ERR_OK)
        return error;
    space_signers_add(space, write->key, write->author);
    out->dot = operation.dot;
    out->count++;
    out->stamp = operation_stamp(&operation);
    return ERR_OK;
}

enum err space_write(struct space *space, struct effects *effects, const struct space_write *write,
                     struct space_written *out)
{
    return write_key(space, effects, write, space->setting.is_first_wins, out);
}

enum err space_issue_parts(struct space *space, struct effects *effects, struct operation *parts,
                           uint32_t count, size_t bytes)
{
    if (!space_fits_on_disk(space, bytes))
        return ERR_FULL;
    enum err error = ERR_OK;
    space_take_dot(space, &parts[0]);
    struct stamp version = forecast_new_version(parts, count);
    for (uint32_t i = 0; i < count; i++)
        parts[i].version = version;
    if (queue_intake_must_wait(space, parts, count))
        return queue_intake_enqueue(space, effects, parts, count);
    for (uint32_t i = 0; i < count && error == ERR_OK; i++) {
        error = space_hand_load_tidy(space, parts[i].key);
        if (error == ERR_OK)
            error = issue(space, effects, &parts[i], NULL);
    }
    // Reads ignore an incomplete transaction, but its origin's later writes would wait for it.
    if (error != ERR_OK)
        leave_origin(space);
    return error;
}

enum err space_dismiss(struct space *space, struct effects *effects, struct slice key,
                       struct stamp version, struct space_written *out)
{
    uint8_t room[KEY_BYTES_MAX];
    if (!space->setting.is_first_wins || !outcome_key_is_writable(key))
        return ERR_NOT_FOUND;
    struct space_write write = {
        .key = outcome_key(RECORD_REJECTED, (struct write_id){key, version}, room), .dead = true};
    return write_key(space, effects, &write, false, out);
}

enum err space_write_exact(struct space *space, struct effects *effects,
                           const struct space_write *write, const struct context *context,
                           struct space_written *out)
{
    struct operation operation = {.dead = write->dead, .key = write->key, .context = *context};
    enum err error = space->forgetting ? ERR_BUSY : check_write(space, write);
    if (error == ERR_OK)
        error = space_hand_load_tidy(space, write->key);
    if (error == ERR_OK)
        error = check_room(space, write);
    if (error != ERR_OK)
        return error;
    if (!write->dead)
        operation_set_value(&operation, write->value);
    spare_own_versions(space, context);
    error = issue(space, effects, &operation, write->author);
    if (error == ERR_OK)
        space_signers_add(space, write->key, write->author);
    *out = (struct space_written){
        .dot = operation.dot, .count = 1, .stamp = operation_stamp(&operation)};
    return error;
}

// - reissuing writes whose origin (writer ID) a clone of this process also uses

struct lost_walk {
    struct space_entry list[SPACE_REISSUED_MAX];
    uint32_t count;
    uint32_t visits;
    uint64_t at;   // the sequence number at which to continue
    bool is_ended; // the scan stopped before the end of the range
};

static bool visit_lost(void *context, struct slice key, struct slice value)
{
    struct lost_walk *walk = context;
    struct space_entry entry;
    if (!space_key_read_operation(key, &entry.dot, &entry.id_head) || value.length == 0)
        return true;
    if (walk->count == SPACE_REISSUED_MAX || walk->visits == LOST_VISITS_MAX) {
        walk->is_ended = true;
        walk->at = entry.dot.sequence;
        return false;
    }
    entry.state = (enum version_state)value.bytes[0];
    walk->visits++;
    if (entry.state == VERSION_LIVE || entry.state == VERSION_CERTIFICATE)
        walk->list[walk->count++] = entry;
    return true;
}

static enum err collect_lost(struct space *space, const struct lost_origin *lost,
                             struct lost_walk *walk)
{
    struct space_key first;
    struct space_key end;
    struct dot from = {.origin = lost->origin, .sequence = lost->next};
    struct dot to = {.origin = lost->origin, .sequence = lost->last + 1};
    space_key_operation(&first, space->id, from, 0);
    space_key_operation(&end, space->id, to, 0);
    return overlay_scan(space->store, STORE_OPERATIONS, space_key_slice(&first),
                        space_key_slice(&end), visit_lost, walk);
}

// Builds a copy of `old` that supersedes `old` and everything that `old` superseded, but no later
// write.
static void succeed(const struct operation *old, struct operation *out)
{
    *out = *old;
    out->is_signed = false;
    // If the causal context is full, drop entries to make room. The header of `old` remains stored
    // and still holds the dropped entries (rules R8, R18).
    while (context_raise(&out->context, old->dot) != ERR_OK)
        out->context.count--;
}

// Writes `old` again as a new operation under this process's current origin (writer ID). Does
// nothing if `old` has been superseded or cannot be signed. `old` must not point into the store.
static void reissue(struct space *space, struct effects *effects, const struct operation *old,
                    uint64_t id_head)
{
    struct operation again;
    const struct signing_secret *author = space_signers_find(space, old->key);
    if (space->setting.is_signed && author == NULL)
        return; // the signing key is not available; a later full repair handles this write
    if (space_hand_load_tidy(space, old->key) != ERR_OK)
        return;
    const struct version *version = find_in_hand(space, old->dot, id_head);
    if (version == NULL || state_has_value(version->state) != !old->dead ||
        version->state == VERSION_KEPT || versions_cover(&space->versions, old->dot))
        return;
    succeed(old, &again);
    if (issue(space, effects, &again, author) == ERR_OK)
        space->reissued++;
}

// Reissues one stored operation if necessary. Returns false if the store is busy and the caller
// must retry.
static bool reissue_entry(struct space *space, struct effects *effects,
                          const struct space_entry *entry)
{
    struct space_key name;
    struct slice value;
    struct stored stored;
    struct buf copy;
    space_key_operation(&name, space->id, entry->dot, entry->id_head);
    if (overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &value) != ERR_OK)
        return true;
    if (!space_has_room(space, value.length))
        return false;
    buf_init(&copy, STORE_VALUE_BYTES_MAX);
    buf_append_slice(&copy, value);
    if (stored_decode(buf_slice(&copy), space->id, &stored) == ERR_OK)
        reissue(space, effects, &stored.operation, entry->id_head);
    buf_release(&copy);
    return true;
}

bool space_reissue(struct space *space, struct effects *effects)
{
    struct lost_walk walk = {0};
    if (space->lost_count == 0)
        return true;
    struct lost_origin *lost = &space->lost[0];
    bool failed = collect_lost(space, lost, &walk) != ERR_OK;
    for (uint32_t i = 0; i < walk.count && !failed; i++) {
        lost->next = walk.list[i].dot.sequence;
        if (!reissue_entry(space, effects, &walk.list[i]))
            return false;
    }
    lost->next = walk.at;
    if ((walk.is_ended && !failed) || !queue_intake_leave_origin(space, effects, lost->origin))
        return false;
    space->lost_count--;
    memmove(space->lost, space->lost + 1, space->lost_count * sizeof space->lost[0]);
    return space->lost_count == 0;
}

// --- operations from other peers (rule R7)

// - validation that does not depend on local state

static bool form_suits(const struct operation *operation, enum operation_form form)
{
    if (form == OPERATION_PUT)
        return !operation->dead && operation->value.length == operation->value_bytes;
    if (form == OPERATION_BARE)
        return !operation->dead && operation->value.length == 0;
    return form == OPERATION_DELETE && operation->dead;
}

static bool is_well_formed(const struct space *space, const struct operation *operation,
                           enum operation_form form)
{
    return operation->space == space->id && operation_check(operation) == ERR_OK &&
           ((operation->role == OPERATION_PLAIN && !operation->awaits_checkpoint) ||
            space->setting.is_first_wins) &&
           form_suits(operation, form);
}

static bool is_authentic(const struct space *space, const struct operation *operation,
                         enum operation_form form)
{
    if (space->setting.is_signed &&
        (!operation->is_signed || !may_write(space, operation->key, &operation->author)))
        return false;
    if (form == OPERATION_PUT && !operation_value_is_good(operation))
        return false;
    return !operation->is_signed || operation_signature_is_good(operation);
}

// - admission

static bool is_admitted(const struct space *space, const struct operation *operation,
                        enum operation_form form, enum space_source source)
{
    if (!space_has_room(space, operation->value.length) ||
        (space->room_low && form == OPERATION_PUT))
        return false;
    return source != SPACE_FROM_RUMOR ||
           knowledge_intervals_with(&space->known, operation->dot) <= SPACE_INTERVALS_MAX;
}

// - applying

static void advance_change_clock(struct space *space, uint64_t counter)
{
    uint64_t limit = space->clock + SPACE_CLOCK_STEP_MAX;
    if (counter > limit)
        counter = limit;
    if (counter > space->clock)
        space->clock = counter;
}

// Records an operation that fails the keyspace's validation as seen, without storing it. Every peer
// rejects the same operations, so the replicas still converge.
static enum space_outcome learn_unfit(struct space *space, struct effects *effects,
                                      const struct operation *operation, enum operation_form form)
{
    if (form == OPERATION_BARE || knowledge_has(&space->known, operation->dot))
        return SPACE_KNOWN;
    if (space_learn(space, effects, operation->dot) != ERR_OK)
        return SPACE_REFUSED;
    advance_change_clock(space, operation->counter);
    space_put_state(space, effects);
    space->unfit++;
    space->revision++;
    return SPACE_NEWS;
}

static bool has_twin(const struct versions *versions, struct dot dot, const struct sha256 *id)
{
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (!version->is_gone && dot_equal(version->header.dot, dot) &&
            sha256_compare(&version->id, id) != 0)
            return true;
    }
    return false;
}

// Adds the operation's ID (`dot`) to the version vector if the operation was applied. If only its
// header arrived, adds the ID to the strays, the set of headers whose operation is missing. Changes
// nothing if a size limit is exceeded.
static enum err note_dot(struct space *space, struct effects *effects, struct dot dot,
                         struct arrival_result result)
{
    if (result.learned)
        return space_learn(space, effects, dot);
    if (result.arrival == ARRIVAL_BARE && !knowledge_has(&space->known, dot))
        return space_add_stray(space, effects, dot);
    return ERR_OK;
}

static enum space_outcome apply_to_key(struct space *space, struct effects *effects,
                                       const struct operation *operation, enum operation_form form,
                                       bool is_audit)
{
    struct sha256 id = operation_id_of(operation);
    bool is_known = knowledge_has(&space->known, operation->dot);
    if (space_hand_load_tidy(space, operation->key) != ERR_OK)
        return SPACE_REFUSED;
    bool is_twin = has_twin(&space->versions, operation->dot, &id);
    struct arrival_result result =
        versions_apply(&space->versions, operation, &id, form, is_known, is_audit, &space->stable);
    if (result.arrival == ARRIVAL_CROWDED)
        return SPACE_REFUSED;
    bool changes = result.arrival != ARRIVAL_KNOWN && result.arrival != ARRIVAL_TWIN;
    if (!changes && !result.learned)
        return SPACE_KNOWN;
    if (!space_fits_on_disk(space, operation->value.length) ||
        checkpoint_hide(space, effects, operation) != ERR_OK ||
        note_dot(space, effects, operation->dot, result) != ERR_OK)
        return SPACE_REFUSED;
    space_hand_store(space, effects, operation->key, operation);
    advance_change_clock(space, operation->counter);
    space_put_state(space, effects);
    space->twins += changes && is_twin;
    space->live_changes += result.arrival == ARRIVAL_LIVE || result.arrival == ARRIVAL_REVIVED;
    space->revision++;
    if (operation->awaits_checkpoint)
        checkpoint_advance(space, effects);
    return result.learned ? SPACE_NEWS : SPACE_STORED;
}

// Detects a clone that writes under this process's origin (writer ID), and then abandons the origin
// (rule R1). The evidence is an operation that refers to this origin with a sequence number that
// this process never issued.
static void hear_operation(struct space *space, const struct operation *operation)
{
    uint64_t covered = context_get(&operation->context, space->origin);
    if (!space_lose_origin(space, operation->dot))
        space_lose_origin(space, (struct dot){.origin = space->origin, .sequence = covered});
}

enum space_outcome space_apply(struct space *space, struct effects *effects,
                               const struct operation *operation, enum operation_form form,
                               enum space_source source)
{
    bool is_audit = source == SPACE_FROM_AUDIT;
    bool is_good = is_well_formed(space, operation, form);
    if (is_good && !is_audit && knowledge_has(&space->known, operation->dot))
        return SPACE_KNOWN;
    if (!is_good || !is_authentic(space, operation, form)) {
        space->bad++;
        return SPACE_BAD;
    }
    if (space->forgetting)
        return SPACE_REFUSED;
    hear_operation(space, operation);
    enum space_outcome outcome = SPACE_REFUSED;
    if (is_admitted(space, operation, form, source))
        outcome = is_fit(space, operation) ? apply_to_key(space, effects, operation, form, is_audit)
                                           : learn_unfit(space, effects, operation, form);
    space_reissue(space, effects);
    return outcome;
}

void space_hear(struct space *space, struct effects *effects, const struct knowledge *claimed)
{
    if (space->origin == 0)
        return;
    uint64_t greatest = knowledge_greatest(claimed, space->origin);
    if (space_lose_origin(space, (struct dot){.origin = space->origin, .sequence = greatest}))
        space_reissue(space, effects);
}

// Drops a current version's value but keeps its header, because versions that it supersedes may
// still arrive. The header is removed once the garbage collection horizon includes it.
void space_drop(struct space *space, struct effects *effects, struct dot dot, uint64_t id_head)
{
    struct space_key name;
    struct slice value;
    struct stored stored;
    uint8_t key[KEY_BYTES_MAX];
    space_key_operation(&name, space->id, dot, id_head);
    if (overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &value) != ERR_OK ||
        stored_decode(value, space->id, &stored) != ERR_OK || stored.state != VERSION_LIVE)
        return;
    struct slice key_slice = slice_of(key, stored.operation.key.length);
    memcpy(key, stored.operation.key.bytes, key_slice.length);
    if (space_hand_load(space, key_slice) != ERR_OK)
        return;
    struct version *version = find_in_hand(space, dot, id_head);
    if (version == NULL || version->state != VERSION_LIVE)
        return;
    checkpoint_note_loss(space, version);
    version->state = VERSION_BARE;
    space_hand_store(space, effects, key_slice, NULL);
    space_put_state(space, effects);
}

// --- deleting expired versions (rule R16)

// A causal context holds one sequence number per origin (writer ID), and supersedes all of that
// origin's writes to the key up to that number. An operation must therefore supersede all earlier
// current versions that its own origin wrote to the key. Otherwise a peer that has only this
// operation would supersede those versions with its next write, without having seen them. A
// tombstone that deletes only the expired versions thus needs an origin that wrote none of the
// unexpired ones.

// Returns whether a tombstone for the operation `dot` would also delete an unexpired version. A
// tombstone for `dot` also covers all earlier versions by the same writer.
static bool names_the_living(const struct versions *versions, struct dot dot, uint64_t until_ms)
{
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (version_is_live(version) && !version_is_expired(version, until_ms) &&
            version->header.dot.origin == dot.origin &&
            version->header.dot.sequence <= dot.sequence)
            return true;
    }
    return false;
}

static bool is_to_go(const struct versions *versions, const struct version *version,
                     uint64_t until_ms)
{
    return version_is_live(version) && version_is_expired(version, until_ms) &&
           !names_the_living(versions, version->header.dot, until_ms);
}

// Builds the causal context of a tombstone for the expired versions. Adds the operation IDs of
// those versions first. Then adds the entries of their contexts, so that their headers need not be
// kept. Entries that do not fit are left to a later tombstone. Returns ERR_NOT_FOUND if no version
// can be deleted.
static enum err cover_expired(const struct versions *versions, uint64_t until_ms,
                              struct context *out)
{
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (is_to_go(versions, version, until_ms) &&
            context_raise(out, version->header.dot) != ERR_OK)
            break;
    }
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (!version_is_live(version) || !context_covers(out, version->header.dot))
            continue;
        const struct context *inherited = &version->header.context;
        for (uint32_t j = 0; j < inherited->count; j++)
            if (context_raise(out, inherited->entries[j]) != ERR_OK)
                break;
    }
    return out->count > 0 ? ERR_OK : ERR_NOT_FOUND;
}

enum err space_expire(struct space *space, struct effects *effects, struct slice key,
                      uint64_t until_ms, const struct signing_secret *author, struct dot *out)
{
    struct operation operation = {.dead = true, .key = key};
    uint64_t origin = space->origin;
    uint64_t next = space->next;
    CHECK(!space->setting.is_first_wins);
    enum err error = space->forgetting || !space_has_room(space, 0)
                         ? ERR_BUSY
                         : check_author(space, key, author);
    if (error == ERR_OK)
        error = space_hand_load_tidy(space, key);
    if (error == ERR_OK)
        error = cover_expired(&space->versions, until_ms, &operation.context);
    if (error != ERR_OK)
        return error;
    struct dot latest = {.origin = origin, .sequence = KNOWLEDGE_SEQUENCE_MAX};
    if (names_the_living(&space->versions, latest, until_ms))
        leave_origin(space);
    error = issue(space, effects, &operation, space->setting.is_signed ? author : NULL);
    if (error != ERR_OK) {
        space->origin = origin;
        space->next = next;
        return error;
    }
    space_signers_add(space, key, author);
    *out = operation.dot;
    return ERR_OK;
}
