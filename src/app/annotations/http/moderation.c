// /v1/moderation/<channel>: bans authors and hides notes, undoes both, and lists the current bans
// and hidden notes.
#include "app/annotations/http/moderation.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/annotation_proof.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/author_names.h"
#include "app/annotations/http/person_json.h"
#include "front/http/server/registry_call.h"
#include "base/check.h"
#include "base/log.h"
#include "core/gossip/control.h"
#include "json/members.h"

#include <stdlib.h>

enum { MODERATION_KEYS_PER_TURN = 256 };

_Static_assert(sizeof(struct annotation_id) == CONTROL_NOTE_BYTES,
               "an id has the bytes of its key");

static struct slice key_of(const struct annotation_id *id)
{
    return slice_of(id, sizeof *id);
}

// --- hiding moderated notes from readers

bool moderation_hides(const struct host *host, struct slice channel, struct slice key,
                      const struct version_entry *winner)
{
    const struct gossip *gossip = host_gossip(host);
    struct replica *control = gossip == NULL ? NULL : control_find(gossip, channel);
    struct annotation_proof original;
    if (control == NULL)
        return false;
    return control_hides(control, key, winner->is_stable) ||
           (annotation_proof_read(annotation_value_proof(winner->value), &original) == ERR_OK &&
            control_hides(control, key_of(&original.id), true));
}

bool moderation_hides_read(const struct host *host, struct slice channel,
                           const struct annotation_id *id, const struct reply *reply)
{
    const struct version_entry winner = {.is_stable = reply->is_stable, .value = reply->value};
    return reply->error == ERR_OK && moderation_hides(host, channel, key_of(id), &winner);
}

// --- requests

struct moderation_work {
    struct decision decision;
    uint32_t family;
    struct slice action; // the rest of the path after the channel; borrowed
    uint16_t slot;       // with `after`, the cursor for listing bans and hidden notes
    struct buf after;
    json_t *answer;
};

static void end_moderation_work(void *context)
{
    struct moderation_work *work = context;
    buf_release(&work->after);
    json_decref(work->answer);
    free(work);
}

static struct slice moderation_channel_of(const struct moderation_work *work)
{
    return slice_of_text(work->decision.moderation.channel.name);
}

// Allocates the request's state for the channel in the URL path, and checks that the client may
// moderate that channel. Returns NULL if it has sent an error response.
static struct moderation_work *take_channel(struct exchange *exchange)
{
    struct moderation_work *work = memory_zeroed(1, sizeof *work);
    struct slice rest = exchange->rest;
    const uint8_t *slash = memchr(rest.bytes, '/', rest.length);
    size_t length = slash != NULL ? (size_t)(slash - rest.bytes) : rest.length;
    struct errmsg problem;
    exchange->work = work;
    exchange->end_work = end_moderation_work;
    work->action = slice_of(rest.bytes + length, rest.length - length);
    enum err error = person_json_read_channel(slice_of(rest.bytes, length),
                                              &work->decision.moderation.channel, &problem);
    if (error != ERR_OK) {
        annotation_fail(exchange, error, &problem);
        return NULL;
    }
    if (!annotation_may_moderate(exchange, moderation_channel_of(work)) ||
        !annotation_arguments_only(exchange, NULL, 0) ||
        !annotation_take_family(exchange, moderation_channel_of(work), &work->family))
        return NULL;
    return work;
}

static bool copy_winner(void *context, const struct space_version *version)
{
    buf_append_slice(context, version->value);
    return false;
}

// Reads a note, even if it is hidden or its author is banned. Initializes `value`, which the caller
// must release, and leaves it empty if this node does not have the note.
static void read_note(const struct exchange *exchange, const struct annotation_id *id,
                      struct buf *value)
{
    const struct moderation_work *work = exchange->work;
    struct replica *notes = replica_find_named(host_gossip(exchange->front->host), work->family,
                                               moderation_channel_of(work));
    buf_init(value, ANNOTATION_VALUE_BYTES_MAX);
    if (notes != NULL &&
        space_read(&notes->space, key_of(id), SPACE_LATEST, copy_winner, value) != ERR_OK)
        buf_clear(value);
}

// --- listing

// Describes a hidden note. "text" and "link" are null if this node has no note with that id.
static json_t *hidden_to_json(const struct exchange *exchange, const struct annotation_id *id)
{
    struct annotation note;
    struct buf value;
    read_note(exchange, id, &value);
    bool is_read = annotation_decode(id, buf_slice(&value), &note) == ERR_OK;
    json_t *json = json_object();
    members_put(json, "id", annotation_id_to_json("", id));
    members_put(json, "link", is_read ? members_new_string("", note.link) : json_null());
    members_put(json, "text", is_read ? members_new_string("", note.text) : json_null());
    buf_release(&value);
    return json;
}

static void add_record(struct exchange *exchange, struct replica *control, struct slice key)
{
    struct moderation_work *work = exchange->work;
    enum control_kind kind = control_key_kind(key);
    struct annotation_id id = {.number = {0}};
    if (kind != CONTROL_BAN && kind != CONTROL_HIDE)
        return;
    struct slice subject = control_key_subject(key);
    if (!control_is_active(control, kind, subject))
        return;
    memcpy(&id, subject.bytes, subject.length);
    json_t *item = kind == CONTROL_HIDE ? hidden_to_json(exchange, &id) : json_object();
    members_put(item, "author", annotation_author_to_json(&id));
    members_put(item, "author_name",
                author_names_read(exchange, moderation_channel_of(work), id.author));
    members_append(json_object_get(work->answer, kind == CONTROL_BAN ? "bans" : "hidden"), item);
}

static void list_some(struct exchange *exchange)
{
    struct moderation_work *work = exchange->work;
    struct replica *control =
        control_find(host_gossip(exchange->front->host), moderation_channel_of(work));
    struct list_cursor cursor = {.slot = work->slot, .key = buf_slice(&work->after)};
    struct list_entry listed;
    struct buf entries;
    struct buf after;
    buf_init(&entries, VALUE_BYTES_MAX);
    buf_init(&after, KEY_BYTES_MAX);
    enum err error = control == NULL ? ERR_OK
                                     : space_list(&control->space, slice_of(NULL, 0), &cursor,
                                                  MODERATION_KEYS_PER_TURN, &entries);
    buf_append_slice(&after, cursor.key);
    buf_release(&work->after);
    work->after = after;
    work->slot = cursor.slot;
    for (struct cursor in = cursor_of(buf_slice(&entries)); list_entry_next(&in, &listed);)
        add_record(exchange, control, listed.key);
    buf_release(&entries);
    if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    else if (control != NULL && work->slot < SLOTS)
        exchange_later(exchange, list_some);
    else
        exchange_answer(exchange, 200, json_incref(work->answer));
}

static void refuse_path(struct exchange *exchange)
{
    exchange_fail(exchange, 404, "not_found",
                  "unknown path: GET /v1/moderation/<channel>, or PUT or DELETE its /bans/<author> "
                  "or /hidden/<annotation id>");
}

void handle_moderation(struct exchange *exchange)
{
    struct moderation_work *work = take_channel(exchange);
    if (work == NULL)
        return;
    if (work->action.length > 0) {
        refuse_path(exchange);
        return;
    }
    work->answer = exchange_success();
    members_put(work->answer, "bans", json_array());
    members_put(work->answer, "hidden", json_array());
    exchange_later(exchange, list_some);
}

// --- banning and hiding

// Removes `prefix` from the front of `text`. Returns false if `text` does not begin with it.
static bool skip(struct slice *text, const char *prefix)
{
    if (!slice_begins(*text, slice_of_text(prefix)))
        return false;
    *text = slice_of(text->bytes + strlen(prefix), text->length - strlen(prefix));
    return true;
}

// If the note was restored from a backup, adds its ID in the source cluster to the decision.
static void take_original(struct exchange *exchange, const struct annotation_id *id)
{
    struct moderation_work *work = exchange->work;
    struct annotation_proof original;
    struct buf value;
    read_note(exchange, id, &value);
    struct slice proof = annotation_value_proof(buf_slice(&value));
    work->decision.has_original =
        annotation_proof_read(proof, &original) == ERR_OK && annotation_proof_is_good(proof);
    if (work->decision.has_original)
        memcpy(work->decision.original, &original.id, sizeof original.id);
    buf_release(&value);
}

static bool take_moderation_subject(struct exchange *exchange, struct control_record *out)
{
    struct slice text = ((const struct moderation_work *)exchange->work)->action;
    struct annotation_id id;
    if (skip(&text, "/hidden/")) {
        if (!annotation_take_id(exchange, text, &id))
            return false;
        *out = control_record_of(CONTROL_HIDE, key_of(&id));
        take_original(exchange, &id);
    } else if (!skip(&text, "/bans/")) {
        refuse_path(exchange);
    } else if (annotation_author_parse(text, id.author) == ERR_OK) {
        *out = control_record_of(CONTROL_BAN, slice_of(id.author, sizeof id.author));
    } else {
        exchange_fail(exchange, 400, "invalid",
                      "the author must be 32 hexadecimal digits in lower case");
    }
    return !exchange_is_answered(exchange);
}

static void answer_changed(struct exchange *exchange)
{
    const struct moderation_work *work = exchange->work;
    const struct control_record *record = &work->decision.moderation.record;
    log_line(LOG_INFO, "moderation in \"%s\": %s %.*s by \"%s\"",
             work->decision.moderation.channel.name, record->active ? "added" : "removed",
             (int)work->action.length, (const char *)work->action.bytes,
             access_name(&exchange->access));
    json_t *answer = exchange_success();
    members_put(answer, "channel", json_string(work->decision.moderation.channel.name));
    members_put(answer, record->kind == CONTROL_BAN ? "banned" : "hidden",
                json_boolean(record->active));
    exchange_answer(exchange, 200, answer);
}

void handle_moderation_change(struct exchange *exchange)
{
    struct moderation_work *work = take_channel(exchange);
    if (work == NULL || !take_moderation_subject(exchange, &work->decision.moderation.record))
        return;
    work->decision.moderation.record.active = exchange->method == METHOD_PUT;
    registry_call_decide(exchange, &work->decision, answer_changed);
}
