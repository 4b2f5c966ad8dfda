#include "app/annotations/http/annotation_recovery.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/http/annotation_find.h"
#include "app/annotations/http/annotation_write.h"
#include "base/check.h"
#include "base/utc_time.h"
#include "core/gossip/history.h"
#include "core/node/peering.h"
#include "core/space/space_change.h"
#include "front/http/server/personal.h"
#include "json/members.h"

#include <stdlib.h>

struct offer {
    struct annotation_find find;
    json_t *fields;
    struct annotation note; // borrows from `fields`; a deletion has only id, channel and time
    struct dot write;
    bool is_deletion;
};

// The version of a note that readers see. The stamp is zero if there is none.
struct current {
    const struct annotation_id *id;
    struct stamp stamp;
    struct dot dot;
    uint64_t modified_ms;
};

static struct slice recovery_key_of(const struct annotation_id *id)
{
    return slice_of(id, sizeof *id);
}

bool annotation_recovery_is_deleted(struct replica *notes, const struct annotation_id *id)
{
    return notes != NULL && space_hand_load(&notes->space, recovery_key_of(id)) == ERR_OK &&
           notes->space.versions.count > 0 && versions_live_count(&notes->space.versions) == 0;
}

bool annotation_recovery_is_ready(struct exchange *exchange, struct slice channel)
{
    struct history history = {0};
    history_read(control_find(host_gossip(exchange->front->host), channel), &history);
    bool is_ready =
        !history.is_restoring && !lineage_is_restoring(&host_map(exchange->front->host)->lineage);
    history_release(&history);
    if (!is_ready)
        exchange_fail(
            exchange, 503, "unavailable",
            "the channel %.*s is being restored: retry when `brusio restore` has finished",
            (int)channel.length, (const char *)channel.bytes);
    return is_ready;
}

// --- reading an offer

static enum err read_time(const json_t *fields, const char *name, uint64_t *out,
                          struct errmsg *problem)
{
    if (utc_time_parse(members_slice(fields, name), out) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "the field \"%s\" must be a time such as 2026-03-01T12:30:00Z", name);
}

static enum err read_write(const json_t *fields, struct dot *out, struct errmsg *problem)
{
    if (annotation_write_dot(members_slice(fields, "write"), out))
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "the field \"write\" must be a value from /v1/annotation-changes");
}

static enum err read_content(const json_t *fields, struct annotation *out, struct errmsg *problem)
{
    const json_t *content = json_object_get(fields, "annotation");
    if (!json_is_object(content))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"annotation\" must be an object, or null for a deletion");
    enum err error = annotation_draft_from_json(content, out, problem);
    if (error == ERR_OK && members_have(fields, "via"))
        error = members_string(fields, "via", &out->via, problem);
    return error == ERR_OK ? read_time(fields, "created", &out->created_ms, problem) : error;
}

static enum err read_offer(struct offer *offer, struct errmsg *problem)
{
    static const char *const names[] = {"write", "modified", "annotation", "created", "via"};
    const struct annotation_target *target = &offer->find.target;
    struct annotation *note = &offer->note;
    offer->is_deletion = json_is_null(json_object_get(offer->fields, "annotation"));
    enum err error = members_only(offer->fields, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK && !offer->is_deletion)
        error = read_content(offer->fields, note, problem);
    note->id = target->id;
    note->channel = slice_of(target->channel, target->channel_length);
    if (error == ERR_OK)
        error = annotation_check_channel(note->channel, problem);
    if (error == ERR_OK)
        error = read_time(offer->fields, "modified", &note->modified_ms, problem);
    if (error == ERR_OK)
        error = read_write(offer->fields, &offer->write, problem);
    return error == ERR_OK && !offer->is_deletion ? annotation_check(note, problem) : error;
}

// --- applying an offer

// A value that this release cannot decode is never replaced.
static bool take_current(void *context, const struct space_version *version)
{
    struct current *current = context;
    struct annotation note;
    bool is_readable = annotation_decode(current->id, version->value, &note) == ERR_OK;
    current->stamp = version->stamp;
    current->dot = version->dot;
    current->modified_ms = is_readable ? note.modified_ms : UINT64_MAX;
    return false;
}

static bool is_needed(const struct gossip *gossip, const struct offer *offer, struct replica *notes,
                      const struct current *current)
{
    bool is_known = history_knows(gossip, notes, offer->write);
    if (stamp_is_zero(current->stamp))
        return !is_known && !annotation_recovery_is_deleted(notes, current->id);
    if (offer->is_deletion)
        return current->modified_ms <= offer->note.modified_ms;
    return !is_known && current->modified_ms < offer->note.modified_ms;
}

static void respond_recovery_delete(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange_empty(exchange, 204);
    else
        annotation_fail_write(exchange, reply);
}

// Leaves a tombstone even if the note is absent, so that another device cannot bring it back.
static void delete_again(struct exchange *exchange, struct stamp base)
{
    const struct offer *offer = exchange->work;
    struct request request = {.kind = REQUEST_DELETE,
                              .keyspace = offer->find.target.family,
                              .channel = offer->note.channel,
                              .key = recovery_key_of(&offer->note.id),
                              .item.condition =
                                  stamp_is_zero(base) ? CONDITION_ABSENT : CONDITION_STAMP,
                              .item.expected = base};
    exchange_ask(exchange, &request, respond_recovery_delete);
}

struct original {
    struct operation operation;
    bool is_stored;
};

static void store_original(void *context, const struct node_parts *parts)
{
    struct original *original = context;
    struct gossip *gossip = &parts->peering->gossip;
    struct replica *notes = replica_find(gossip, original->operation.space);
    original->is_stored = notes != NULL && !gossip->parts_for_good &&
                          space_apply(&notes->space, parts->effects, &original->operation,
                                      OPERATION_PUT, SPACE_FROM_SESSION) == SPACE_NEWS;
    if (original->is_stored)
        replica_heat(gossip, notes, original->operation.dot);
}

// Stores the lost operation itself if it can be rebuilt, and otherwise writes a new note. The
// first does not wait for the disk: the client notices a second loss as it did the first.
static void write_again(struct exchange *exchange, uint64_t space, const struct current *current)
{
    const struct offer *offer = exchange->work;
    const struct annotation *note = &offer->note;
    struct original original = {.operation = {.space = space, .key = recovery_key_of(&note->id)}};
    struct operation *operation = &original.operation;
    bool is_absent = stamp_is_zero(current->stamp);
    struct annotation_entry entry;
    struct buf value;
    buf_init(&value, ANNOTATION_VALUE_BYTES_MAX);
    annotation_encode(&value, note);
    operation_set_value(operation, buf_slice(&value));
    if (personal_role(exchange, note->channel) >= CHANNEL_ROLE_WRITE &&
        annotation_write_rebuild(exchange, members_slice(offer->fields, "write"), operation) &&
        (is_absent || operation_covers(operation, current->dot)))
        (void)host_call(exchange->front->host, store_original, &original);
    struct version_entry stored = {.stamp = operation_stamp(operation), .value = operation->value};
    if (original.is_stored && annotation_entry_read(note->channel, &note->id, &stored,
                                                    slice_of(NULL, 0), &entry) == ERR_OK)
        annotation_answer_entry(exchange, is_absent ? 201 : 200, &entry);
    else
        annotation_find_write(exchange, note, current->stamp);
    buf_release(&value);
}

static void apply_offer(struct exchange *exchange)
{
    struct offer *offer = exchange->work;
    struct current current = {.id = &offer->note.id};
    const struct gossip *gossip = host_gossip(exchange->front->host);
    uint32_t family;
    if (!annotation_take_family(exchange, offer->note.channel, &family) ||
        !annotation_recovery_is_ready(exchange, offer->note.channel))
        return;
    struct replica *notes = replica_find_named(gossip, family, offer->note.channel);
    enum err error = notes == NULL ? ERR_RETRY
                                   : space_read(&notes->space, recovery_key_of(current.id),
                                                SPACE_LATEST, take_current, &current);
    if (error != ERR_OK && error != ERR_NOT_FOUND)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    else if (!is_needed(gossip, offer, notes, &current))
        exchange_empty(exchange, 204);
    else if (offer->is_deletion)
        delete_again(exchange, current.stamp);
    else
        write_again(exchange, notes->space.id, &current);
}

static void end_offer(void *context)
{
    struct offer *offer = context;
    annotation_find_release(&offer->find);
    json_decref(offer->fields);
    free(offer);
}

void handle_annotation_recover(struct exchange *exchange)
{
    static const char *const arguments[] = {"channel"};
    struct errmsg problem;
    struct offer *offer = memory_zeroed(1, sizeof *offer);
    buf_init(&offer->find.value, 0);
    exchange->work = offer;
    exchange->end_work = end_offer;
    if (!annotation_arguments_only(exchange, arguments, 1))
        return;
    offer->fields = annotation_body(exchange);
    if (offer->fields == NULL || !annotation_find_target(exchange, exchange->rest, true))
        return;
    enum err error = read_offer(offer, &problem);
    if (error == ERR_OK)
        apply_offer(exchange);
    else
        annotation_fail(exchange, error, &problem);
}
