#include "core/gossip/bundles.h"

#include "base/check.h"
#include "core/gossip/bundle_export.h"
#include "core/gossip/bundle_import.h"
#include "core/gossip/deferred.h"
#include "core/gossip/publishing.h"

#include <stdlib.h>

// A running export or import of a bundle (a file of operations).
struct carried {
    struct list link;
    struct replica *replica; // not owned; the transfer fails when the replica's removal begins
    uint64_t handle;
    bool imports;
    struct bundle_export export;
    // The value of world.restored when the export began. That counter increases when a repair
    // restores a lost operation header (rule R19).
    uint64_t restored;
    struct bundle_import import;
    struct buf bytes; // export: the bytes written so far; import: the whole bundle
    size_t at;        // import: the offset in `bytes` of the verify or apply pass
};

static void name_space(const struct replica *replica, struct bundle_header *header)
{
    const struct optimistic_keyspace *keyspace = replica->primary.keyspace;
    if (keyspace != NULL)
        memcpy(header->keyspace, keyspace->name, sizeof header->keyspace);
    memcpy(header->channel, replica->channel, sizeof header->channel);
}

static void end(struct gossip *gossip, struct carried *carried)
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
    effects_reply(effects, carried->handle, &(struct reply){.error = error});
    end(gossip, carried);
}

// --- export

static enum err begin_export(struct gossip *gossip, struct replica *replica,
                             const struct request *request, struct carried *carried)
{
    struct bundle_header header = {
        .space = replica->space.id, .exporter = gossip->config.self, .created_ms = request->now_ms};
    const struct replica_friend *friend =
        request->since != 0 ? replica_find_friend(replica, request->since) : NULL;
    if (request->since != 0 && friend == NULL)
        return ERR_NOT_FOUND;
    name_space(replica, &header);
    carried->restored = gossip->world.restored;
    if (friend != NULL)
        header.since = friend->known; // shallow copy; the replica still owns the memory
    return bundle_export_begin(&carried->export, &replica->space, &header, &carried->bytes);
}

static void go_on_exporting(struct gossip *gossip, struct effects *effects, struct carried *carried)
{
    struct buf *out = &carried->bytes;
    carried->export.is_unsure |= carried->restored != gossip->world.restored;
    enum err error = bundle_export_next(&carried->export, gossip->config.step_bytes,
                                        buf_slice(&carried->replica->stability), out);
    if (error == ERR_OK && out->length > BUNDLE_BYTES_MAX)
        error = ERR_TOO_LARGE;
    if (error == ERR_OK && !carried->export.over)
        return;
    // The client's reply waits until the exported operations are durable on this node.
    if (error == ERR_OK)
        error = deferred_value(gossip, effects, carried->handle,
                               &(struct reply){.value = buf_slice(out)});
    if (error == ERR_OK)
        end(gossip, carried);
    else
        end_with(gossip, effects, carried, error);
}

// --- import

// Processes the bundle's stability record (the primary's list of confirmed operations), even if the
// version vector at the end of the bundle was rejected. Then tries again to advance the garbage
// collection horizon, because the import may have supplied operations that were missing.
static void take_stability(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           const struct bundle_import *import)
{
    struct message_stability message = {.space = replica->space.id,
                                        .record = import->reader.close.stability};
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
    end(gossip, carried);
}

// Returns whether a bundle import must pause because too many writes are waiting to become durable.
static bool waits(const struct gossip *gossip, const struct carried *carried)
{
    return carried->imports && carried->import.is_checked && deferred_is_busy(gossip);
}

// Processes the next part of a bundle import. The first pass verifies the bundle, and the second
// applies it. Returns false when the import has finished or failed.
static bool go_on_importing(struct gossip *gossip, struct effects *effects, struct carried *carried,
                            size_t *budget_bytes)
{
    struct bundle_import *import = &carried->import;
    size_t left = carried->bytes.length - carried->at;
    struct slice portion =
        slice_of(carried->bytes.bytes + carried->at, left < *budget_bytes ? left : *budget_bytes);
    bool applies = import->is_checked;
    bool is_last = portion.length == left;
    enum err error = applies
                         ? bundle_import_apply(import, effects, portion, replica_on_news, gossip)
                         : bundle_import_check(import, portion);
    *budget_bytes -= portion.length;
    carried->at += portion.length;
    if (error == ERR_OK && is_last && !applies) {
        carried->at = 0;
        error = bundle_import_checked(import);
    }
    if (error != ERR_OK)
        end_with(gossip, effects, carried, error);
    else if (is_last && applies)
        close_import(gossip, effects, carried);
    return error == ERR_OK && !(is_last && applies);
}

// --- scheduling

// Processes at most step_bytes of the bundle, so that the event loop is not blocked for long.
static void go_on(struct gossip *gossip, struct effects *effects, struct carried *carried)
{
    size_t budget_bytes = gossip->config.step_bytes;
    if (!carried->imports)
        go_on_exporting(gossip, effects, carried);
    else
        while (budget_bytes > 0 && !waits(gossip, carried) &&
               go_on_importing(gossip, effects, carried, &budget_bytes))
            continue;
}

void bundles_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                    uint64_t handle, const struct request *request)
{
    if (gossip->carried_count == GOSSIP_CARRIED_MAX) {
        effects_reply(effects, handle, &(struct reply){.error = ERR_BUSY});
        return;
    }
    enum err error = ERR_OK;
    struct carried *carried = memory_zeroed(1, sizeof *carried);
    carried->replica = replica;
    carried->handle = handle;
    carried->imports = request->kind == REQUEST_IMPORT;
    list_append(&gossip->carried, &carried->link);
    gossip->carried_count++;
    buf_init(&carried->bytes, 2 * BUNDLE_BYTES_MAX + BUNDLE_PART_BYTES_MAX);
    if (carried->imports) {
        bundle_import_init(&carried->import, &replica->space);
        buf_append_slice(&carried->bytes, request->value);
    } else {
        error = begin_export(gossip, replica, request, carried);
    }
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
        end(gossip, LIST_ITEM(list_take_first(&gossip->carried), struct carried, link));
}
