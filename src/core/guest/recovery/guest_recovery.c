#include "core/guest/recovery/guest_recovery.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/guest/guest_batch.h"
#include "core/guest/recovery/guest_copy.h"
#include "core/guest/guest_dots.h"
#include "core/guest/guest_keyspaces.h"
#include "core/guest/recovery/guest_offer.h"
#include "core/guest/guest_upload.h"
#include "core/space/outcome.h"
#include "core/space/space_records.h"

#include <stdlib.h>

enum {
    COMPARISONS_PER_OFFER = 2048,
    ARRIVALS_PER_OFFER = 2048,
    // A former channel is recognized if its name had been deleted fewer times than this.
    GENERATIONS_MAX = 256
};

// Iterates over the former replicas. Pass NULL to get the first one.
static struct guest_former *next_former(const struct guest_formers *formers,
                                        const struct guest_former *previous)
{
    if (formers == NULL)
        return NULL;
    struct list *at = previous != NULL ? previous->link.next : formers->channels.next;
    return at != &formers->channels ? LIST_ITEM(at, struct guest_former, link) : NULL;
}

static void make_due(struct guest_former *former, size_t at)
{
    former->versions[at].is_due = true;
    if (at < former->next)
        former->next = at;
}

// --- obsolete versions in the new replica
//
// They can arrive at any time, because a stale guest may offer them to another member.

struct arrivals {
    struct guest_local *local;
    struct guest_former *former;
    unsigned count;
    uint64_t last; // the sequence number of the last operation that was examined
};

// Replaces a tombstone that has been garbage-collected. Only the note's author can sign one.
static void recreate_tombstone(struct guest_local *local, struct guest_former *former,
                               struct slice key, struct dot deleted)
{
    size_t at = guest_former_find(former, key.bytes);
    if (former->last_tombstone.sequence++ == 0)
        former->last_tombstone.origin =
            origin_of_person(local->config.person, rng_u64(&local->rng));
    struct operation tombstone = {.space = former->space,
                                  .dot = former->last_tombstone,
                                  .counter = 1,
                                  .dead = true,
                                  .context = {.count = 1, .entries = {deleted}},
                                  .key = key};
    operation_sign(&tombstone, local->gossip->author);
    guest_former_insert(former, at, &tombstone);
    make_due(former, at);
}

// Looks for what the former replica knew about the write `source` of a current version.
static void examine_source(struct guest_local *local, struct guest_former *former, struct slice key,
                           struct dot source)
{
    for (size_t at = guest_former_find(former, key.bytes);
         at < former->version_count && memcmp(former->versions[at].key, key.bytes, key.length) == 0;
         at++) {
        struct operation operation;
        guest_former_decode(former, at, &operation);
        if (dot_equal(operation.dot, source))
            return;
        if (operation_covers(&operation, source)) {
            make_due(former, at);
            return;
        }
    }
    if (knowledge_has(&former->horizon, source) &&
        memcmp(key.bytes, local->config.self.author, GUEST_AUTHOR_BYTES) == 0)
        recreate_tombstone(local, former, key, source);
}

static bool examine_arrival(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct arrivals *arrivals = context;
    struct guest_former *former = arrivals->former;
    bool is_note = form == OPERATION_PUT && operation->key.length == CONTROL_NOTE_BYTES;
    uint64_t space;
    struct dot source;
    (void)id_head;
    if (is_note && operation->space == former->space &&
        knowledge_has(&former->known, operation->dot))
        examine_source(arrivals->local, former, operation->key, operation->dot);
    else if (is_note &&
             arrivals->local->config.rules->find_source(operation->value, &space, &source) &&
             space == former->space)
        examine_source(arrivals->local, former, operation->key, source);
    arrivals->last = operation->dot.sequence;
    return ++arrivals->count < ARRIVALS_PER_OFFER;
}

// Returns whether operations remain to be examined. An unreadable store stops the node.
static bool examine_arrivals(struct guest_local *local, struct guest_former *former,
                             struct space *space)
{
    struct arrivals arrivals = {.local = local, .former = former};
    struct knowledge unseen = {0};
    enum err error = ERR_OK;
    knowledge_missing(&space->known, &former->seen, &unseen);
    for (uint32_t i = 0; i < unseen.count && arrivals.count < ARRIVALS_PER_OFFER && error == ERR_OK;
         i++) {
        uint64_t origin = unseen.origins[i].origin;
        struct interval interval = unseen.origins[i].list[0];
        error = space_walk_origin(space, origin, interval, examine_arrival, &arrivals);
        if (arrivals.count == ARRIVALS_PER_OFFER)
            interval.last = arrivals.last;
        if (error == ERR_OK)
            error = knowledge_add_interval(&former->seen, origin, interval);
    }
    knowledge_release(&unseen);
    return error == ERR_OK && !knowledge_contains(&former->seen, &space->known);
}

// --- offers

// A member may accept what it has denied once the access records or the history have changed.
static void follow_control(struct guest_former *former, struct replica *control)
{
    if (control == NULL || control->space.revision == former->control_revision)
        return;
    former->control_revision = control->space.revision;
    history_read(control, &former->history);
    for (size_t at = 0; former->has_denied && at < former->version_count; at++)
        if (former->versions[at].is_denied)
            make_due(former, at);
    former->has_denied = false;
}

// Appends the next due versions of one author that the replica lacks. Only those remain due.
static void collect(const struct guest_local *local, struct guest_former *former,
                    struct replica *replica, struct buf *out)
{
    const uint8_t *author = NULL;
    size_t at = former->next;
    former->offer_count = 0;
    for (unsigned compared = 0; at < former->version_count && compared < COMPARISONS_PER_OFFER;
         at++) {
        struct guest_former_version *version = &former->versions[at];
        struct operation operation;
        if (former->offer_count == GUEST_OFFER_OPERATIONS_MAX || out->length >= GUEST_BATCH_BYTES ||
            (author != NULL && memcmp(version->key, author, GUEST_AUTHOR_BYTES) != 0))
            break;
        if (!version->is_due)
            continue;
        compared++;
        guest_former_decode(former, at, &operation);
        version->is_due = guest_copy_is_needed(local, replica, &former->history, &operation);
        version->is_denied = false;
        if (version->is_due) {
            author = version->key;
            buf_append(out, version->operation, version->operation_bytes);
            former->offer_count++;
        }
    }
    former->offer_end = at;
}

static bool ask_for_recovery(struct guest_local *local, struct guest_former *former,
                             struct replica *replica, struct buf *request)
{
    struct buf operations;
    follow_control(former, control_find(local->gossip, slice_of_text(replica->channel)));
    if (former->history.is_restoring)
        return false;
    bool has_more =
        !replica->space.setting.has_owner && examine_arrivals(local, former, &replica->space);
    buf_init(&operations, GUEST_MESSAGE_BYTES_MAX);
    collect(local, former, replica, &operations);
    former->is_waiting =
        has_more || former->offer_count > 0 || former->offer_end < former->version_count;
    former->is_finished = !former->is_waiting;
    struct guest_message message = {.kind = GUEST_OFFER,
                                    .offer = {.space = replica->space.id,
                                              .former = former->space,
                                              .view = buf_slice(&former->view),
                                              .operations = buf_slice(&operations)}};
    if (former->is_waiting)
        guest_message_encode(request, &message);
    else
        former->next = former->offer_end;
    buf_release(&operations);
    return former->is_waiting;
}

// --- keyspaces
//
// A member cannot verify an unsigned operation of another writer. A device therefore only moves its
// own writes into the new replica, from which they are uploaded as usual (rule R45).

// Decodes the next write, with all parts that the former replica has, and returns their number.
static uint32_t decode_write(const struct guest_former *former, struct operation *parts)
{
    uint32_t count = 1;
    guest_former_decode(former, former->next, &parts[0]);
    while (parts[0].next_key_bytes > 0 && count < FIRST_WINS_TRANSACTION_KEYS_MAX &&
           former->next + count < former->version_count) {
        guest_former_decode(former, former->next + count, &parts[count]);
        if (stamp_compare(parts[count].version, parts[0].version) != 0)
            break;
        count++;
    }
    return count;
}

// A part is missing if a decision that had begun to arrive has superseded it.
static bool is_whole(const struct operation *parts, uint32_t count)
{
    for (uint32_t i = 0; i < count && parts[0].next_key_bytes > 0; i++)
        if (!slice_equal(operation_next_key(&parts[i]), parts[(i + 1) % count].key))
            return false;
    return true;
}

// Returns false if the store is busy. A write that was queued is queued again (rule R49).
static bool move_write(struct guest_local *local, struct guest_former *former, struct space *space,
                       struct operation *parts, uint32_t count)
{
    uint32_t queued = 0;
    for (struct operation *part = parts; part < parts + count; part++) {
        guest_upload_unlink(space, part);
        if (!knowledge_has(&former->known, part->dot)) {
            // An earlier process may have moved and admitted it.
            if (!knowledge_has(&space->known, part->dot))
                queued++;
            continue;
        }
        enum space_outcome outcome =
            space_apply(space, local->effects, part, part->dead ? OPERATION_DELETE : OPERATION_PUT,
                        SPACE_FROM_SESSION);
        if (outcome == SPACE_REFUSED)
            return false;
        former->recovered += outcome == SPACE_NEWS;
    }
    if (queued == 0 || knowledge_has(&space->queue.dots, parts[0].dot) || !RULE(QUEUE_RECOVER))
        return true;
    if (space->room_low || !space_has_room(space, 2 * FIRST_WINS_VALUE_BYTES_MAX) ||
        write_queue_append(space, local->effects, parts, count) != ERR_OK)
        return false;
    former->recovered += queued;
    return true;
}

// Returns whether all writes have been moved.
static bool move_writes(struct guest_local *local, struct guest_former *former, struct space *space)
{
    struct operation *parts = memory_new(FIRST_WINS_TRANSACTION_KEYS_MAX * sizeof *parts);
    while (former->next < former->version_count) {
        uint32_t count = decode_write(former, parts);
        if (is_whole(parts, count) && !move_write(local, former, space, parts, count))
            break;
        former->next += count;
    }
    free(parts);
    return former->next == former->version_count;
}

// A downloaded keyspace is complete once it has the device's own writes too.
static void finish_download(struct guest_local *local, const struct replica *replica)
{
    bool lacks_decisions = false;
    for (struct guest_former *former = NULL;
         (former = next_former(local->config.formers, former)) != NULL;) {
        if (former->successor != replica->space.id)
            continue;
        if (!former->has_moved && RULE(GUEST_RECOVER))
            return;
        lacks_decisions |= former->is_ahead;
    }
    guest_keyspaces_finish_download(&local->node, replica, lacks_decisions);
}

static void move_own_writes(struct guest_local *local, struct guest_former *former,
                            struct replica *replica)
{
    struct space *space = &replica->space;
    struct overlay *store = &local->gossip->overlay;
    struct knowledge own = {0};
    if (former->has_moved) {
        former->is_finished = store->durable >= former->moved_token;
        return;
    }
    if (!move_writes(local, former, space))
        return;
    // The writes that were superseded would otherwise remain as gaps.
    guest_dots_of_person(&former->known, former->person, &own);
    former->has_moved = space_apply_close(space, local->effects, &own) == ERR_OK;
    // The token is 0 if an earlier process has moved everything, and this one has written nothing.
    former->moved_token = overlay_token(store, local->effects);
    knowledge_release(&own);
    finish_download(local, replica);
}

bool guest_recovery_move_writes(struct guest_local *local)
{
    bool is_pending = false;
    for (struct guest_former *former = NULL;
         (former = next_former(local->config.formers, former)) != NULL;) {
        struct replica *replica = replica_find(local->gossip, former->successor);
        if (replica == NULL || !replica_is_keyspace(replica) || !RULE(GUEST_RECOVER))
            continue;
        move_own_writes(local, former, replica);
        is_pending |= !former->is_finished;
    }
    return is_pending;
}

struct lost_upload *guest_recovery_find_list(const struct guest_local *local, uint64_t space)
{
    struct guest_former *former = next_former(local->config.formers, NULL);
    while (former != NULL && (former->successor != space || former->upload.list.length == 0))
        former = next_former(local->config.formers, former);
    return former != NULL ? &former->upload : NULL;
}

// --- all channels

struct guest_former *guest_recovery_ask(struct guest_local *local, uint64_t space,
                                        struct buf *request)
{
    struct guest_former *former = NULL;
    while (RULE(GUEST_RECOVER) && (former = next_former(local->config.formers, former)) != NULL) {
        struct replica *replica =
            former->successor == space ? replica_find(local->gossip, space) : NULL;
        if (replica != NULL && !replica_is_keyspace(replica) && !former->is_waiting &&
            ask_for_recovery(local, former, replica, request))
            break;
    }
    return former;
}

void guest_recovery_on_reply(struct guest_former *former, uint64_t outcome)
{
    former->is_waiting = false;
    if (outcome == GUEST_REFUSED)
        return;
    if (outcome == GUEST_ACCEPTED)
        former->recovered += former->offer_count;
    for (; former->next < former->offer_end; former->next++) {
        struct guest_former_version *version = &former->versions[former->next];
        version->is_denied |= version->is_due && outcome != GUEST_ACCEPTED;
        version->is_due = false;
        former->has_denied |= version->is_denied;
    }
}

static bool is_successor(const struct guest_local *local, const struct guest_former *former,
                         const struct replica *replica)
{
    struct cluster_id cluster = local->node.agreement->map.cluster;
    struct slice name = slice_of_text(replica->channel);
    uint32_t family = former->families[replica->space.setting.has_owner];
    if (cluster_id_equal(cluster, former->cluster))
        return replica->space.id == former->space;
    // A restore creates each channel in its first generation. A channel of a later generation was
    // deleted after the restore, and must stay empty.
    if (replica->space.id != control_space_id(cluster, replica->keyspace, name, 0))
        return false;
    for (uint64_t generation = 0; generation < GENERATIONS_MAX; generation++)
        if (control_space_id(former->cluster, family, name, generation) == former->space)
            return true;
    return false;
}

static bool has_lost_decisions(const struct guest_former *former, const struct space *successor)
{
    struct knowledge from_members = {0};
    guest_dots_of_person(&former->known, PERSON_MEMBERS, &from_members);
    bool has_lost = !knowledge_contains(&successor->known, &from_members);
    knowledge_release(&from_members);
    return has_lost;
}

void guest_recovery_on_downloaded(struct guest_local *local, const struct replica *replica,
                                  bool was_paused)
{
    for (struct guest_former *former = NULL;
         (former = next_former(local->config.formers, former)) != NULL;) {
        if (!former->was_recovered && former->successor == 0 &&
            is_successor(local, former, replica))
            former->successor = replica->space.id;
        if (former->successor != replica->space.id)
            continue;
        former->awaits_resume = was_paused;
        former->is_ahead = was_paused && has_lost_decisions(former, &replica->space);
    }
    if (!was_paused)
        guest_keyspaces_resume(&local->node, replica);
    finish_download(local, replica);
}

void guest_recovery_on_fetched(struct guest_local *local, const struct replica *notes)
{
    for (struct guest_former *former = NULL;
         (former = next_former(local->config.formers, former)) != NULL;)
        if (former->successor == notes->space.id)
            knowledge_clear(&former->seen);
}

bool guest_recovery_is_pending(const struct guest_local *local)
{
    for (struct guest_former *former = NULL;
         (former = next_former(local->config.formers, former)) != NULL;)
        if (!former->is_finished && replica_find(local->gossip, former->successor) != NULL)
            return true;
    return false;
}

// A second restore would lose the uploaded list, so the former replica is needed until the device
// has downloaded the result of the resume.
static enum guest_former_report next_report(const struct guest_former *former)
{
    if (former->report < GUEST_FORMER_COMPLETE)
        return former->has_denied ? GUEST_FORMER_PARTIAL : GUEST_FORMER_COMPLETE;
    if (former->upload.is_answered && former->report < GUEST_FORMER_LIST_ANSWERED)
        return GUEST_FORMER_LIST_ANSWERED;
    bool is_needed = former->upload.list.length > 0 || former->awaits_resume || former->must_repeat;
    return is_needed ? former->report : GUEST_FORMER_RECOVERED;
}

struct guest_former *guest_recovery_take_report(struct guest_formers *formers)
{
    for (struct guest_former *former = NULL; (former = next_former(formers, former)) != NULL;) {
        enum guest_former_report report = next_report(former);
        if (former->is_finished && report > former->report) {
            former->report = report;
            return former;
        }
    }
    return NULL;
}
