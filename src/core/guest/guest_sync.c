#include "core/guest/guest_sync.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/causal/baseline_codec.h"
#include "core/guest/guest_backlog.h"
#include "core/guest/guest_dots.h"
#include "core/guest/guest_intake.h"
#include "core/guest/recovery/guest_loss.h"
#include "core/guest/recovery/guest_recovery.h"
#include "core/space/checkpoint.h"
#include "core/space/queue_admission.h"
#include "core/space/space_damage.h"

#include <stdlib.h>

enum { LONG_US = 1000 * 1000, BACKLOG_REQUESTS_MAX = 4, FAST_BUDGET_BYTES = 128 << 10 };

static void end_upload(struct guest_sync *sync)
{
    buf_release(&sync->upload.operations);
    buf_release(&sync->upload.claim);
    sync->upload = (struct guest_upload){.id = 0};
}

void guest_sync_free(struct guest_sync *sync)
{
    if (sync == NULL)
        return;
    end_upload(sync);
    guest_progress_release(&sync->have);
    guest_progress_release(&sync->uploaded_early);
    knowledge_release(&sync->known);
    knowledge_release(&sync->expected);
    guest_repair_release(&sync->repair);
    free(sync);
}

static void begin_pull(struct guest_sync *sync, const struct space *space)
{
    sync->stage = GUEST_SYNC_PULL;
    knowledge_copy(&sync->have.known, &space->known);
    knowledge_copy(&sync->have.strays, &space->strays);
}

struct guest_sync *guest_sync_new(const struct guest_local *local, const struct space *space,
                                  node_id member)
{
    struct guest_sync *sync = memory_zeroed(1, sizeof *sync);
    sync->space = space->id;
    sync->began_us = local->effects->now_us;
    sync->member = member;
    sync->has_parts = member != NODE_NONE;
    sync->shared_depth = BASELINE_DEPTH_MAX;
    if (member != NODE_NONE)
        guest_loss_expect(space, &sync->expected);
    sync->may_merge = true;
    sync->pushed_revision = space->revision;
    begin_pull(sync, space);
    return sync;
}

bool guest_sync_is_long(const struct guest_sync *sync, const struct guest_local *local)
{
    return local->effects->now_us >= sync->began_us + LONG_US;
}

static void note_outcome(struct guest_sync *sync, enum guest_outcome outcome)
{
    if (outcome > sync->outcome)
        sync->outcome = outcome;
}

static void admit_queued(struct guest_sync *sync, struct guest_local *local, struct space *space)
{
    if (queue_admission_advance(space, local->effects, &sync->backlog.position) != ERR_OK)
        note_outcome(sync, GUEST_REFUSED);
    // A full disk admits nothing, so all queued writes wait.
    if (space->room_low)
        sync->backlog.position = 1;
}

// --- downloading from the server (pull)

static struct guest_parts_key download_key(const struct guest_sync *sync)
{
    return (struct guest_parts_key){.space = sync->space};
}

static void ask_pull(const struct guest_sync *sync, const struct guest_local *local,
                     const struct replica *replica, struct buf *request)
{
    const struct guest_partial *partial = guest_parts_find(&local->parts, download_key(sync));
    struct baseline *chain = replica->space.baseline;
    struct buf known =
        guest_dots_encode(&sync->have.known, baseline_ancestor(chain, sync->shared_depth));
    if (chain != NULL)
        baseline_locator_encode(&known, chain);
    struct buf strays = guest_dots_encode(&sync->have.strays, NULL);
    struct guest_message message = {.kind = GUEST_PULL,
                                    .pull = {.space = sync->space,
                                             .stability = replica->stability_number,
                                             .have = buf_slice(&known),
                                             .have_strays = buf_slice(&strays)}};
    if (sync->has_parts) {
        message.pull.budget = sync->budget.download_bytes;
        message.pull.queue_end = 1 + knowledge_dots(&replica->space.queue.dots);
    }
    if (sync->has_parts && partial != NULL) {
        message.pull.partial = partial->id;
        message.pull.held = partial->bytes.length;
    }
    guest_message_encode(request, &message);
    buf_release(&known);
    buf_release(&strays);
}

static bool add_covered(struct guest_sync *sync, const struct guest_message_batch *batch)
{
    struct guest_progress covered = {0};
    bool ok = guest_dots_decode(batch->covered, &covered.known) &&
              guest_dots_decode(batch->covered_strays, &covered.strays) &&
              guest_progress_add(&sync->have, &covered);
    guest_progress_release(&covered);
    return ok;
}

// In a first-wins keyspace, the merge can complete a checkpoint (rule R42). It therefore follows
// the repair, which removes the values whose tombstones the device has missed.
static void merge_known(struct guest_sync *sync, struct guest_local *local, struct replica *replica)
{
    sync->may_merge = sync->may_merge &&
                      space_apply_close(&replica->space, local->effects, &sync->known) == ERR_OK;
    if (sync->may_merge)
        publishing_retry(local->effects, replica);
}

static bool note_backlog(struct guest_sync *sync, struct slice covered)
{
    struct knowledge next = {0};
    bool is_valid = guest_dots_decode(covered, &next);
    sync->backlog.is_held = !knowledge_is_empty(&next);
    knowledge_release(&next);
    return is_valid;
}

static bool end_pull(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, const struct guest_message_batch *batch)
{
    struct cursor live = cursor_of(batch->live);
    struct cursor known = cursor_of(batch->known);
    digest_decode(&live, &sync->live);
    knowledge_clear(&sync->known);
    (void)baseline_decode_set(&known, server->replica->space.baseline, &sync->known);
    if (cursor_finish(&live) != ERR_OK || cursor_finish(&known) != ERR_OK ||
        !note_backlog(sync, batch->covered))
        return false;
    sync->has_seen_damage |= batch->is_damaged;
    sync->has_news |= !knowledge_contains(&sync->have.known, &sync->known);
    if (server->is_member)
        guest_parts_discard(&local->parts, download_key(sync));
    if (!sync->may_merge)
        note_outcome(sync, GUEST_REFUSED);
    sync->may_merge &= server->is_member;
    if (!server->replica->space.setting.is_first_wins)
        merge_known(sync, local, server->replica);
    if (sync->repair.has_compared) {
        sync->stage = GUEST_SYNC_DROP;
        return true;
    }
    admit_queued(sync, local, &server->replica->space);
    sync->stage = GUEST_SYNC_PUSH;
    sync->scope = server->is_member ? GUEST_BATCH_OWN : GUEST_BATCH_ALL;
    sync->stability = batch->stability;
    knowledge_copy(&sync->have.known, &sync->known);
    knowledge_clear(&sync->have.strays);
    return true;
}

// Each such reply must lower the depth, so that the requests end.
static bool use_older_baseline(struct guest_sync *sync, struct baseline *chain,
                               struct slice locator)
{
    struct cursor in = cursor_of(locator);
    uint32_t before = sync->shared_depth;
    sync->shared_depth = baseline_depth(baseline_locator_decode(&in, chain));
    return cursor_finish(&in) == ERR_OK && sync->shared_depth < before;
}

static bool on_part(struct guest_sync *sync, struct guest_local *local,
                    const struct guest_message_part *part)
{
    if (!sync->has_parts || part->space != sync->space)
        return false;
    uint64_t held_bytes = guest_parts_add(&local->parts, 0, part, local->effects->now_us);
    // Without room for the parts, this sync gets its batches whole.
    sync->has_parts = held_bytes > 0;
    sync->transfer = (struct guest_transfer){sync->space, false, held_bytes, part->total};
    return true;
}

static enum guest_outcome take_operations(const struct guest_sync *sync, struct guest_local *local,
                                          const struct guest_access *server,
                                          const struct guest_message_batch *batch)
{
    enum guest_outcome outcome = GUEST_REFUSED;
    struct buf assembled;
    if (batch->partial == 0)
        return guest_intake_operations(local, server, batch->operations, 2 * GUEST_PULL_OPERATIONS);
    if (sync->has_parts &&
        guest_parts_take(&local->parts, download_key(sync), batch->partial, &assembled)) {
        outcome = guest_intake_operations(local, server, buf_slice(&assembled),
                                          2 * GUEST_PULL_OPERATIONS);
        buf_release(&assembled);
    }
    return outcome;
}

// A batch that is not the last one has an empty set instead of the version vector, unless the
// member lacks some of this guest's operations.
static void detect_rollback(const struct guest_sync *sync, struct guest_local *local,
                            const struct space *space, const struct guest_message_batch *batch)
{
    struct cursor in = cursor_of(batch->known);
    struct knowledge known = {0};
    (void)baseline_decode_set(&in, space->baseline, &known);
    bool has_vector =
        cursor_finish(&in) == ERR_OK && (batch->is_last || !knowledge_is_empty(&known));
    if (has_vector && sync->member != NODE_NONE)
        guest_loss_compare(local, sync->member, sync->space, &sync->expected, &known);
    knowledge_release(&known);
}

static bool on_batch(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, const struct guest_message_batch *batch)
{
    if (!batch->is_last && batch->covered.length == 0)
        return use_older_baseline(sync, server->replica->space.baseline, batch->known);
    if (sync->batches++ == 0)
        sync->restored = batch->restored;
    guest_intake_record(local, server->replica, batch->record);
    // The decisions of a rolled-back member can contradict those that this guest has.
    detect_rollback(sync, local, &server->replica->space, batch);
    if (local->must_start_over)
        return false;
    enum guest_outcome outcome = take_operations(sync, local, server, batch);
    if (outcome == GUEST_MALFORMED)
        return false;
    if (outcome != GUEST_ACCEPTED || batch->is_damaged || batch->restored != sync->restored)
        sync->may_merge = false;
    return batch->is_last ? end_pull(sync, local, server, batch) : add_covered(sync, batch);
}

// --- uploading to the server (push)

// Selects the claim: the IDs of this person's operations that the member lacks. They include
// superseded operations that are never uploaded, and the member adds them to its version vector
// (rule R24).
//
// The claim is empty unless the member has every operation that may have superseded them. Those are
// the operations that came from the cluster, and those within the garbage collection horizon,
// whose tombstones are gone.
static void select_claim(const struct guest_sync *sync, const struct guest_local *local,
                         const struct space *space, struct knowledge *out)
{
    guest_dots_from_cluster(space, out);
    bool may_claim = sync->outcome == GUEST_ACCEPTED && !space->damaged &&
                     knowledge_contains(&sync->known, out) &&
                     knowledge_contains(&sync->known, &space->horizon);
    knowledge_clear(out);
    if (!may_claim)
        return;
    guest_dots_of_person(&space->known, local->config.person, out);
    knowledge_missing(out, &sync->known, out);
}

// Appends the next part of a large upload, or else the PUSH that ends it.
static void continue_upload(struct guest_sync *sync, struct buf *request)
{
    const struct guest_upload *upload = &sync->upload;
    struct slice operations = buf_slice(&upload->operations);
    struct guest_message message = {
        .kind = GUEST_PUSH, .push = {.space = sync->space, .claim = buf_slice(&upload->claim)}};
    if (!upload->must_be_whole && upload->held_bytes < operations.length) {
        const struct guest_message_part part = {
            .space = sync->space, .id = upload->id, .offset = upload->held_bytes};
        guest_parts_encode(request, part, operations, sync->budget.upload_bytes);
        return;
    }
    if (upload->must_be_whole)
        message.push.operations = operations;
    else
        message.push.partial = upload->id;
    guest_message_encode(request, &message);
    end_upload(sync);
}

// Takes the batch's operations. The claim must be as old as the batch, because it would otherwise
// include the writes that are made during the upload.
static void begin_upload(struct guest_sync *sync, struct guest_batch *batch, struct slice claim,
                         struct buf *request)
{
    sync->upload = (struct guest_upload){.operations = batch->operations, .id = batch->id};
    buf_init(&batch->operations, 0);
    buf_init(&sync->upload.claim, claim.length);
    buf_append_slice(&sync->upload.claim, claim);
    continue_upload(sync, request);
}

static bool on_held(struct guest_sync *sync, uint64_t bytes)
{
    struct guest_upload *upload = &sync->upload;
    bool has_advanced = bytes > upload->held_bytes && bytes <= upload->operations.length;
    upload->must_be_whole = !has_advanced;
    upload->held_bytes = bytes;
    sync->transfer = (struct guest_transfer){sync->space, true, bytes, upload->operations.length};
    return upload->operations.length > 0;
}

// Appends a PUSH (upload) request for the batch. Returns false, and appends nothing, if there is
// nothing to send.
static bool encode_pushed_batch(struct guest_sync *sync, const struct guest_local *local,
                                const struct guest_access *server, struct guest_batch *batch,
                                struct buf *request)
{
    const struct replica *replica = server->replica;
    struct knowledge dots = {0};
    struct guest_message message = {
        .kind = GUEST_PUSH,
        .push = {.space = sync->space, .operations = buf_slice(&batch->operations)}};
    if (sync->scope == GUEST_BATCH_OWN && batch->is_last)
        select_claim(sync, local, &replica->space, &dots);
    struct buf claim = guest_dots_encode(&dots, NULL);
    if (!knowledge_is_empty(&dots))
        message.push.claim = buf_slice(&claim);
    if (!server->is_member && stamp_compare(sync->stability, replica->stability_number) < 0)
        message.push.record = buf_slice(&replica->stability);
    sync->stability = replica->stability_number;
    bool has_content =
        batch->operations.length + message.push.claim.length + message.push.record.length > 0;
    if (sync->has_parts &&
        guest_pace_needs_parts(batch->operations.length, sync->budget.upload_bytes))
        begin_upload(sync, batch, message.push.claim, request);
    else if (has_content)
        guest_message_encode(request, &message);
    buf_release(&claim);
    knowledge_release(&dots);
    return has_content;
}

static bool ask_push(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, struct buf *request)
{
    const struct guest_batch_request wanted = {&sync->have, sync->scope, GUEST_PUSH_OPERATIONS,
                                               sync->budget.upload_bytes};
    bool has_request = sync->upload.operations.length > 0;
    if (has_request)
        continue_upload(sync, request);
    while (!has_request && !sync->is_last_push) {
        struct guest_batch batch;
        bool ok = guest_batch_collect(local, server, &wanted, &batch) == ERR_OK &&
                  guest_progress_add(&sync->have, &batch.covered);
        sync->is_last_push = batch.is_last || !ok;
        if (sync->scope != GUEST_BATCH_RELAYED)
            sync->pushed_revision = server->replica->space.revision;
        if (ok)
            has_request = encode_pushed_batch(sync, local, server, &batch, request);
        else
            note_outcome(sync, GUEST_REFUSED);
        guest_batch_release(&batch);
    }
    return has_request;
}

// A fast line fills the backlog, so that the member has work while the device downloads the
// decisions. A slow line is busy anyway, and further requests would only delay the outcomes.
static bool has_sent_enough(const struct guest_backlog_upload *backlog, size_t budget_bytes)
{
    if (budget_bytes >= FAST_BUDGET_BYTES)
        return false;
    return backlog->requests >= (budget_bytes > GUEST_BUDGET_BYTES_MIN ? BACKLOG_REQUESTS_MAX : 1);
}

// Sends the writes that wait in the queue ahead of their turn (rule R49). The member's next change
// starts another synchronization.
static bool ask_backlog(struct guest_sync *sync, struct space *space, struct buf *request)
{
    struct guest_backlog_upload *backlog = &sync->backlog;
    size_t room = GUEST_BACKLOG_BYTES_MAX - backlog->bytes;
    size_t budget = sync->budget.upload_bytes;
    const struct guest_batch_request wanted = {.have = &sync->have,
                                               .bytes_max = budget < room ? budget : room};
    // A full disk makes every download fail. Any other failure would affect these writes too.
    bool is_promising = !sync->was_paused && (sync->outcome == GUEST_ACCEPTED || space->room_low);
    struct guest_batch batch;
    if (sync->member == NODE_NONE || backlog->is_held || backlog->position == 0 || !is_promising ||
        has_sent_enough(backlog, budget))
        return false;
    bool asks = guest_batch_collect_backlog(space, &backlog->position, &wanted, &batch) == ERR_OK &&
                batch.operations.length > 0;
    const struct guest_message message = {
        .kind = GUEST_QUEUE,
        .queue = {.space = sync->space, .operations = buf_slice(&batch.operations)}};
    if (asks) {
        guest_message_encode(request, &message);
        backlog->requests++;
        backlog->bytes += batch.operations.length;
    }
    guest_batch_release(&batch);
    return asks;
}

// A full disk has room neither for the queued writes nor for the decisions that they wait for, so
// the device uploads from the queue even those that no backlog takes.
static bool ask_queue_push(struct guest_sync *sync, struct guest_local *local,
                           const struct guest_access *server, struct buf *request)
{
    struct space *space = &server->replica->space;
    const struct guest_batch_request wanted = {&sync->have, GUEST_BATCH_OWN, GUEST_PUSH_OPERATIONS,
                                               sync->budget.upload_bytes};
    struct guest_batch batch;
    if (!space->room_low || space->queue.writes.count == 0 || sync->has_pushed_queue ||
        sync->backlog.is_held || sync->backlog.requests > 0)
        return false;
    sync->has_pushed_queue = true;
    bool asks = guest_batch_collect_queued(space, &wanted, &batch) == ERR_OK &&
                encode_pushed_batch(sync, local, server, &batch, request);
    guest_batch_release(&batch);
    return asks;
}

// A long download, repair or backlog alternates with uploads of the small writes that are not
// confirmed yet (rule R48). The member's version vector may be unknown, so these uploads have no
// claim and their outcome is ignored. The regular upload repeats what the member still lacks.
static bool ask_early_push(struct guest_sync *sync, struct guest_local *local,
                           const struct guest_access *server, struct buf *request)
{
    struct guest_progress *sent = &sync->uploaded_early;
    const struct guest_batch_request wanted = {sent, GUEST_BATCH_OWN, GUEST_PUSH_OPERATIONS,
                                               sync->budget.upload_bytes};
    struct guest_batch batch = {0};
    bool sends_backlog = sync->stage == GUEST_SYNC_PUSH && sync->backlog.requests > 0;
    if (!server->is_member || server->is_control || !guest_sync_is_long(sync, local) ||
        (sync->stage != GUEST_SYNC_PULL && sync->stage != GUEST_SYNC_REPAIR && !sends_backlog))
        return false;
    queue_admission_pass(&server->replica->space, local->effects);
    guest_dots_of_person(&server->replica->space.stable, local->config.person,
                         &batch.covered.known);
    bool ok = guest_progress_add(sent, &batch.covered) &&
              (!sends_backlog || guest_progress_add(sent, &sync->have));
    guest_batch_release(&batch);
    bool asks = ok && guest_batch_collect(local, server, &wanted, &batch) == ERR_OK &&
                guest_progress_add(sent, &batch.covered) && batch.operations.length > 0 &&
                !guest_pace_needs_parts(batch.operations.length, sync->budget.upload_bytes);
    const struct guest_message message = {
        .kind = GUEST_PUSH,
        .push = {.space = sync->space, .operations = buf_slice(&batch.operations)}};
    if (asks)
        guest_message_encode(request, &message);
    guest_batch_release(&batch);
    return asks;
}

// --- advancing through the stages: pull, push and repair

// Starts the second round of an upload to a member. Returns false if there is none.
static bool begin_relaying(struct guest_sync *sync, const struct guest_access *server)
{
    if (sync->scope != GUEST_BATCH_OWN || server->is_control ||
        replica_is_keyspace(server->replica))
        return false;
    sync->scope = GUEST_BATCH_RELAYED;
    sync->is_last_push = false;
    return true;
}

static void mark_verified(struct guest_sync *sync, struct guest_local *local,
                          struct replica *replica)
{
    if (replica->space.setting.is_first_wins) {
        merge_known(sync, local, replica);
        guest_loss_check_parents(local, &replica->space, &sync->known);
        // The merge has revealed which queued writes the member has taken from its backlog.
        if (queue_admission_remove_known(&replica->space, local->effects) != ERR_OK)
            note_outcome(sync, GUEST_REFUSED);
    }
    space_mark_repaired(&replica->space, local->effects);
    guest_recovery_on_downloaded(local, replica, sync->was_paused);
}

static void end_push(struct guest_sync *sync, struct guest_local *local, struct replica *replica)
{
    struct space *space = &replica->space;
    sync->stage = GUEST_SYNC_DONE;
    if (!sync->may_merge || !RULE(GUEST_REPAIR))
        return;
    if (local->config.limits.repairs_eagerly
            ? digest_equal(&space->digests.total, &sync->live)
            : !guest_repair_is_needed(space, &sync->known, &sync->live)) {
        mark_verified(sync, local, replica);
    } else if (guest_repair_is_safe(space, &sync->known)) {
        guest_repair_begin(&sync->repair, &sync->known, rng_u64(&local->rng));
        sync->stage = GUEST_SYNC_REPAIR;
    }
}

// A version that looks obsolete may have been replaced during the comparison. Another download
// fetches its replacement, so that the key is never missing in between (rule R26).
static bool ask_repair(struct guest_sync *sync, const struct guest_local *local,
                       struct replica *replica, struct buf *request)
{
    if (guest_repair_next(&sync->repair, &replica->space, request))
        return true;
    sync->stage = GUEST_SYNC_DROP;
    if (sync->repair.obsolete.count == 0 || !RULE(GUEST_LATE_DROP))
        return false;
    begin_pull(sync, &replica->space);
    ask_pull(sync, local, replica, request);
    return true;
}

static void end_repair(struct guest_sync *sync, struct guest_local *local, struct replica *replica)
{
    const struct session_items *obsolete = &sync->repair.obsolete;
    for (uint32_t i = 0; i < obsolete->count && sync->may_merge; i++)
        space_drop(&replica->space, local->effects, obsolete->list[i].dot,
                   obsolete->list[i].id_head);
    // The second download may have missed a tombstone that was collected after the comparison.
    // A checkpoint must then wait for the next one (rule R42).
    bool is_unproven = obsolete->count > 0 && checkpoint_is_awaited(&replica->space) &&
                       !digest_equal(&replica->space.digests.total, &sync->live);
    if (sync->repair.has_failed || !sync->may_merge || is_unproven)
        note_outcome(sync, GUEST_REFUSED);
    else
        mark_verified(sync, local, replica);
    sync->stage = GUEST_SYNC_DONE;
}

bool guest_sync_next(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, struct buf *request)
{
    sync->is_uploading_early =
        !sync->is_uploading_early && ask_early_push(sync, local, server, request);
    if (sync->is_uploading_early)
        return true;
    if (sync->stage == GUEST_SYNC_PULL) {
        ask_pull(sync, local, server->replica, request);
        return true;
    }
    if (sync->stage == GUEST_SYNC_PUSH) {
        if (ask_push(sync, local, server, request) ||
            ask_backlog(sync, &server->replica->space, request) ||
            ask_queue_push(sync, local, server, request))
            return true;
        if (begin_relaying(sync, server) && ask_push(sync, local, server, request))
            return true;
        end_push(sync, local, server->replica);
    }
    if (sync->stage == GUEST_SYNC_REPAIR && ask_repair(sync, local, server->replica, request))
        return true;
    if (sync->stage == GUEST_SYNC_DROP)
        end_repair(sync, local, server->replica);
    return false;
}

bool guest_sync_on_reply(struct guest_sync *sync, struct guest_local *local,
                         const struct guest_access *server, const struct guest_message *reply)
{
    if (sync->is_uploading_early)
        return reply->kind == GUEST_DONE;
    if (reply->kind == GUEST_HELD)
        return on_held(sync, reply->held.bytes);
    if (reply->kind == GUEST_DONE && reply->done.outcome < GUEST_MALFORMED) {
        enum guest_outcome outcome = (enum guest_outcome)reply->done.outcome;
        if (outcome == GUEST_ACCEPTED && sync->upload.operations.length > 0)
            return false;
        end_upload(sync);
        sync->has_uploaded |= outcome == GUEST_ACCEPTED;
        // A relayed operation that a member refuses is offered again when the channel changes, and
        // not at every poll, so that it costs an idle guest no traffic.
        if (sync->stage != GUEST_SYNC_PUSH || sync->scope != GUEST_BATCH_RELAYED ||
            outcome == GUEST_DENIED)
            note_outcome(sync, outcome);
        // A refusal ends a download or a repair. An upload continues unless access is denied,
        // because later batches may be accepted.
        if (sync->stage != GUEST_SYNC_PUSH || outcome == GUEST_DENIED)
            sync->stage = GUEST_SYNC_DONE;
        return true;
    }
    if (sync->stage == GUEST_SYNC_PULL && reply->kind == GUEST_BATCH)
        return on_batch(sync, local, server, &reply->batch);
    if (sync->stage == GUEST_SYNC_PULL && reply->kind == GUEST_PART)
        return on_part(sync, local, &reply->part);
    return sync->stage == GUEST_SYNC_REPAIR &&
           guest_repair_on_reply(&sync->repair, local, server->replica, reply);
}

bool guest_sync_differs(const struct guest_sync *sync, const struct space *space)
{
    return sync->outcome != GUEST_ACCEPTED ||
           (!sync->has_uploaded && !digest_equal(&space->digests.total, &sync->live));
}
