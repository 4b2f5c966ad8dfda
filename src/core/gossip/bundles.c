#include "core/gossip/bundles.h"

#include "base/check.h"
#include "core/gossip/bundle_export.h"
#include "core/gossip/bundle_import.h"
#include "core/gossip/deferred.h"
#include "core/gossip/publishing.h"
#include "core/space/checkpoint.h"
#include "core/space/space_damage.h"

#include <stdlib.h>

enum {
    // Distance between checkpoints, the checksums within a bundle (a file of operations). An
    // importer buffers the bytes between two checkpoints. Smaller bundles have no checkpoint, so
    // they are imported entirely or not at all, and releases that do not know checkpoints can read
    // them.
    CHECKPOINT_BYTES = BUNDLE_BYTES_MAX,
    EXPORT_PIECE_BYTES = 128 << 10,
    // A bundle import or export whose client has sent no request for this long can be dropped to
    // make room for a new one.
    ABANDONED_US = 120 * 1000 * 1000,
    BACKUP_WAIT_US = 5 * 1000 * 1000, // for the decisions that the replica lacks
};

// A running export or import of a bundle (a file of operations).
struct carried {
    struct list link;
    struct replica *replica; // not owned; the transfer fails when the replica's removal begins
    bool imports;
    bool is_backup;
    uint64_t asked_us;         // when the latest request arrived
    struct bundle_piece piece; // the transfer ID, offset and flags of the client's latest request
    uint64_t handle;           // identifies the client's latest request, for the reply
    bool is_paused;            // the latest request has been answered
    uint64_t paused_us;
    struct buf bytes; // the part of the bundle that is in memory
    uint64_t start;   // offset of `bytes` from the bundle's start, like `done` and `checked`
    uint64_t done;    // end of the bytes that were sent (export) or applied (import)
    uint64_t checked; // end of the last checkpoint (export) or of the checker's input (import)
    struct bundle_export export;
    // The value of world.restored when the export began. That counter increases when a repair
    // restores a lost operation header (rule R19).
    uint64_t restored;
    struct bundle_import import;
};

// A backup must not end among the decisions of one batch, because a restored cluster would never
// get the others (rule R42).
static bool awaits_decisions(const struct carried *carried)
{
    return carried->is_backup && !carried->export.over &&
           checkpoint_is_awaited(&carried->replica->space);
}

// An ordinary bundle is exempt, because it is how the rest of a damaged replica is saved (rule
// R17).
static bool lacks_keys(const struct carried *carried)
{
    return carried->is_backup &&
           space_damage_affects_prefix(&carried->replica->space, slice_of(NULL, 0));
}

static uint64_t end_offset(const struct carried *carried)
{
    return carried->start + carried->bytes.length;
}

// Returns the bundle's bytes from offset `from` up to offset `to`, but at most `bytes_max`.
static struct slice bytes_between(const struct carried *carried, uint64_t from, uint64_t to,
                                  size_t bytes_max)
{
    return slice_of(carried->bytes.bytes + (from - carried->start),
                    to - from < bytes_max ? (size_t)(to - from) : bytes_max);
}

static void discard_done(struct carried *carried)
{
    if (carried->done > carried->start)
        buf_consume(&carried->bytes, (size_t)(carried->done - carried->start));
    carried->start = carried->done;
}

static void pause_transfer(const struct gossip *gossip, struct carried *carried)
{
    carried->is_paused = true;
    carried->paused_us = gossip->now_us;
}

static void name_space(const struct replica *replica, struct bundle_header *header)
{
    const struct optimistic_keyspace *keyspace = replica->primary.keyspace;
    if (keyspace != NULL)
        memcpy(header->keyspace, keyspace->name, sizeof header->keyspace);
    memcpy(header->channel, replica->channel, sizeof header->channel);
}

static void end_bundle(struct gossip *gossip, struct carried *carried)
{
    if (carried->imports)
        bundle_import_release(&carried->import);
    else
        bundle_export_release(&carried->export);
    buf_release(&carried->bytes);
    list_remove(&carried->link);
    gossip->carried_count--;
    free(carried);
}

static void end_with(struct gossip *gossip, struct effects *effects, struct carried *carried,
                     enum err error)
{
    if (!carried->is_paused)
        effects_reply(effects, carried->handle, &(struct reply){.error = error});
    end_bundle(gossip, carried);
}

// --- export

static enum err begin_export(struct gossip *gossip, struct replica *replica,
                             const struct request *request, struct carried *carried)
{
    struct bundle_header header = {
        .space = replica->space.id, .exporter = gossip->config.self, .created_ms = request->now_ms};
    const struct replica_friend *friend =
        request->bundle.since != 0 ? replica_find_friend(replica, request->bundle.since) : NULL;
    if (request->bundle.since != 0 && friend == NULL)
        return ERR_NOT_FOUND;
    name_space(replica, &header);
    carried->is_backup = request->bundle.restores;
    carried->restored = gossip->world.restored;
    if (friend != NULL)
        header.since = friend->known; // shallow copy; the replica still owns the memory
    enum err error =
        bundle_export_begin(&carried->export, &replica->space, &header, &carried->bytes);
    if (replica->space.setting.is_signed)
        carried->export.writer.seal_key = gossip->config.seal_key;
    return error;
}

static enum err export_more(struct gossip *gossip, struct carried *carried)
{
    struct bundle_export *export = &carried->export;
    if (awaits_decisions(carried) || lacks_keys(carried))
        return ERR_UNAVAILABLE;
    discard_done(carried);
    export->is_unsure |= carried->restored != gossip->world.restored;
    enum err error = bundle_export_next(export, gossip->config.step_bytes,
                                        buf_slice(&carried->replica->stability), &carried->bytes);
    if (error != ERR_OK || export->over ||
        end_offset(carried) - carried->checked <= CHECKPOINT_BYTES)
        return error;
    error = bundle_write_checkpoint(&export->writer, &carried->bytes);
    carried->checked = end_offset(carried);
    return error;
}

static void go_on_exporting(struct gossip *gossip, struct effects *effects, struct carried *carried)
{
    bool is_whole = carried->piece.transfer == 0;
    size_t piece_bytes = is_whole ? BUNDLE_BYTES_MAX : EXPORT_PIECE_BYTES;
    enum err error = ERR_OK;
    if (!carried->export.over && end_offset(carried) - carried->done <= piece_bytes)
        error = export_more(gossip, carried);
    bool is_last = end_offset(carried) - carried->done <= piece_bytes;
    if (error == ERR_OK && is_last && !carried->export.over)
        return;
    if (error == ERR_OK && is_whole && !is_last)
        error = ERR_TOO_LARGE;
    struct reply reply = {
        .value = bytes_between(carried, carried->done, end_offset(carried), piece_bytes),
        .bundle = {.closed = is_last}};
    // The client's reply waits until the exported operations are durable on this node.
    if (error == ERR_OK)
        error = deferred_value(gossip, effects, carried->handle, &reply);
    carried->done += reply.value.length;
    if (error != ERR_OK)
        end_with(gossip, effects, carried, error);
    else if (is_last)
        end_bundle(gossip, carried);
    else
        pause_transfer(gossip, carried);
}

// --- import

// Processes the bundle's stability record (the primary's list of confirmed operations), even if the
// version vector at the end of the bundle was rejected. Then tries again to advance the garbage
// collection horizon, because the import may have supplied operations that were missing.
static void take_stability(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           const struct bundle_import *import)
{
    struct message_stability message = {.space = replica->space.id,
                                        .record = import->checker.close.stability};
    if (message.record.length > 0)
        publishing_on_record(gossip, effects, replica, &message);
    publishing_retry(effects, replica);
}

static void close_import(struct gossip *gossip, struct effects *effects, struct carried *carried)
{
    struct bundle_import *import = &carried->import;
    enum bundle_verdict verdict = BUNDLE_REFUSED;
    enum err error = bundle_import_close(import, effects, &verdict);
    if (error != ERR_OK) {
        end_with(gossip, effects, carried, error);
        return;
    }
    take_stability(gossip, effects, carried->replica, import);
    struct reply reply = {.error = ERR_OK,
                          .existed = import->outcomes[SPACE_NEWS] > 0,
                          .bundle = {.operations = import->operations,
                                     .news = import->outcomes[SPACE_NEWS],
                                     .closed = verdict == BUNDLE_APPLIED}};
    deferred_reply(gossip, effects, carried->handle, &reply);
    end_bundle(gossip, carried);
}

// Returns whether a bundle import or export must wait, either for the client's next request or
// because too many writes are waiting to become durable.
static bool waits(const struct gossip *gossip, const struct carried *carried)
{
    if (awaits_decisions(carried) && gossip->now_us - carried->asked_us < BACKUP_WAIT_US)
        return true;
    bool applies = carried->imports && carried->done < carried->import.intact_bytes;
    return carried->is_paused || (applies && deferred_is_busy(gossip));
}

static enum err finish_check(struct gossip *gossip, struct effects *effects,
                             struct carried *carried)
{
    enum err error = bundle_import_checked(&carried->import);
    // An import by a non-admin client is checked against the primary's signed list of confirmed
    // operations. The bundle contains that list, so load it before any operation is applied.
    if (error == ERR_OK && carried->import.is_untrusted)
        take_stability(gossip, effects, carried->replica, &carried->import);
    return error;
}

// Applies the next verified bytes of an import, or else verifies the next received bytes. Returns
// false when the current request has been answered.
static bool go_on_importing(struct gossip *gossip, struct effects *effects, struct carried *carried,
                            size_t *budget_bytes)
{
    struct bundle_import *import = &carried->import;
    struct slice portion = {0};
    enum err error;
    if (carried->done < import->intact_bytes) {
        portion = bytes_between(carried, carried->done, import->intact_bytes, *budget_bytes);
        carried->done += portion.length;
        error = bundle_import_apply(import, effects, portion, replica_on_news, gossip);
    } else if (carried->checked < end_offset(carried)) {
        portion = bytes_between(carried, carried->checked, end_offset(carried), *budget_bytes);
        carried->checked += portion.length;
        error = bundle_import_check(import, portion);
    } else if (carried->piece.has_more) {
        discard_done(carried);
        deferred_reply(gossip, effects, carried->handle, &(struct reply){.error = ERR_OK});
        pause_transfer(gossip, carried);
        return false;
    } else if (!import->is_checked) {
        error = finish_check(gossip, effects, carried);
    } else {
        close_import(gossip, effects, carried);
        return false;
    }
    *budget_bytes -= portion.length;
    if (error != ERR_OK)
        end_with(gossip, effects, carried, error);
    return error == ERR_OK;
}

// --- scheduling

// Processes at most step_bytes of the bundle, so that the event loop is not blocked for long.
static void go_on(struct gossip *gossip, struct effects *effects, struct carried *carried)
{
    size_t budget_bytes = gossip->config.step_bytes;
    if (waits(gossip, carried))
        return;
    if (!carried->imports)
        go_on_exporting(gossip, effects, carried);
    else
        while (budget_bytes > 0 && !waits(gossip, carried) &&
               go_on_importing(gossip, effects, carried, &budget_bytes))
            continue;
}

static struct carried *find_paused(const struct gossip *gossip, uint64_t transfer)
{
    for (struct list *at = gossip->carried.next; at != &gossip->carried; at = at->next) {
        struct carried *carried = LIST_ITEM(at, struct carried, link);
        if (carried->is_paused && carried->piece.transfer == transfer)
            return carried;
    }
    return NULL;
}

static bool make_room_for_bundle(struct gossip *gossip)
{
    if (gossip->carried_count < GOSSIP_CARRIED_MAX)
        return true;
    for (struct list *at = gossip->carried.next; at != &gossip->carried; at = at->next) {
        struct carried *carried = LIST_ITEM(at, struct carried, link);
        // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): end() unlinks an entry before it frees it.
        if (carried->is_paused && gossip->now_us - carried->paused_us >= ABANDONED_US) {
            end_bundle(gossip, carried);
            return true;
        }
    }
    return false;
}

static enum err begin_bundle(struct gossip *gossip, struct replica *replica,
                             const struct request *request, struct carried **out)
{
    if (!make_room_for_bundle(gossip))
        return ERR_BUSY;
    struct carried *carried = memory_zeroed(1, sizeof *carried);
    carried->replica = replica;
    carried->imports = request->kind == REQUEST_IMPORT;
    list_append(&gossip->carried, &carried->link);
    gossip->carried_count++;
    buf_init(&carried->bytes, 2 * BUNDLE_BYTES_MAX + BUNDLE_PART_BYTES_MAX);
    *out = carried;
    if (!carried->imports)
        return begin_export(gossip, replica, request, carried);
    bundle_import_init(&carried->import, &replica->space);
    // Only signed keyspaces check an untrusted import. In an unsigned keyspace, a client that may
    // import may also delete any key, so the checks would protect nothing.
    carried->import.is_untrusted = request->bundle.is_untrusted && replica->space.setting.is_signed;
    carried->import.checker.seal_key = gossip->config.seal_key;
    carried->import.restores = request->bundle.restores;
    return ERR_OK;
}

static bool continues(const struct carried *carried, const struct replica *replica,
                      const struct request *request)
{
    return !request->bundle.piece.cancels && carried->replica == replica &&
           carried->imports == (request->kind == REQUEST_IMPORT) &&
           request->bundle.piece.offset == (carried->imports ? end_offset(carried) : carried->done);
}

// Finds or starts the bundle import or export that the request belongs to, and passes it the
// request's bytes. `*out` can be set to the transfer even after an error.
static enum err take_request(struct gossip *gossip, struct replica *replica,
                             const struct request *request, struct carried **out)
{
    *out = find_paused(gossip, request->bundle.piece.transfer);
    if (*out != NULL && !continues(*out, replica, request)) {
        end_bundle(gossip, *out);
        *out = NULL;
    }
    if (request->bundle.piece.cancels)
        return ERR_OK;
    enum err error = ERR_OK;
    if (*out == NULL)
        error = request->bundle.piece.offset == 0 ? begin_bundle(gossip, replica, request, out)
                                                  : ERR_TIMEOUT;
    if (error != ERR_OK || request->kind != REQUEST_IMPORT)
        return error;
    buf_append_slice(&(*out)->bytes, request->value);
    // The buffer holds the bytes between two checkpoints (checksums in the bundle file). It
    // overflows only if a required checkpoint is missing, which means that the bundle is corrupt.
    return (*out)->bytes.overflown ? ERR_CORRUPT : ERR_OK;
}

void bundles_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                    uint64_t handle, const struct request *request)
{
    struct carried *carried = NULL;
    enum err error = take_request(gossip, replica, request, &carried);
    if (carried == NULL) {
        effects_reply(effects, handle, &(struct reply){.error = error});
        return;
    }
    carried->handle = handle;
    carried->asked_us = gossip->now_us;
    carried->piece = request->bundle.piece;
    carried->is_paused = false;
    if (error == ERR_OK)
        go_on(gossip, effects, carried);
    else
        end_with(gossip, effects, carried, error);
    if (bundles_are_due(gossip))
        effects_wake(effects, gossip->now_us + 1);
}

// Returns the next bundle import or export that can make progress, or NULL.
static struct carried *next_to_go_on(const struct gossip *gossip)
{
    for (struct list *at = gossip->carried.next; at != &gossip->carried; at = at->next)
        // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): end() unlinks an entry before it frees it.
        if (!waits(gossip, LIST_ITEM(at, struct carried, link)))
            return LIST_ITEM(at, struct carried, link);
    return NULL;
}

bool bundles_are_due(const struct gossip *gossip)
{
    return next_to_go_on(gossip) != NULL;
}

void bundles_tick(struct gossip *gossip, struct effects *effects)
{
    for (struct list *at = gossip->carried.next, *next; at != &gossip->carried; at = next) {
        struct carried *carried = LIST_ITEM(at, struct carried, link);
        next = at->next;
        if (carried->replica->leaving)
            end_with(gossip, effects, carried, ERR_NOT_FOUND);
    }
    struct carried *carried = next_to_go_on(gossip);
    if (carried == NULL)
        return;
    // Running imports and exports are served round-robin.
    list_remove(&carried->link);
    list_append(&gossip->carried, &carried->link);
    go_on(gossip, effects, carried);
}

void bundles_release(struct gossip *gossip)
{
    while (!list_empty(&gossip->carried))
        end_bundle(gossip, LIST_ITEM(list_take_first(&gossip->carried), struct carried, link));
}
