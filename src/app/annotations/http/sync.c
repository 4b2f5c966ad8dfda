// POST /v1/annotation-changes brings a client's copy of its channels up to date, and GET /v1/link
// tells the client what to look for in that copy.
//
// The handler plans one channel at a time (sync_plan.h), and reads the planned annotations in later
// turns. An annotation that changes in between is reported again by the next request.
#include "app/annotations/annotation_json.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_recovery.h"
#include "app/annotations/http/annotation_write.h"
#include "app/annotations/http/author_names.h"
#include "app/annotations/http/local_read.h"
#include "app/annotations/http/moderation.h"
#include "app/annotations/http/sync_lag.h"
#include "app/annotations/http/sync_plan.h"
#include "base/check.h"
#include "base/percent.h"
#include "front/http/server/offload.h"
#include "front/http/server/personal.h"
#include "json/members.h"

#include <inttypes.h>
#include <stdlib.h>

enum { ITEMS_PER_TURN = 64, AUTHORS_MAX = 1000 };

struct sync_work {
    json_t *fields;
    json_t *answer;
    uint32_t family;
    struct signing_key author; // the caller's
    struct annotation_channels channels;
    size_t next_channel;
    json_t *channel; // the part of `answer` that `plan` belongs to
    struct sync_plan plan;
    size_t next_item;
    json_t *annotation; // the part of `channel` that the last read added, or NULL
    uint64_t names_version;
    bool has_more;
};

static void end_sync_work(void *context)
{
    struct sync_work *work = context;
    json_decref(work->fields);
    json_decref(work->answer);
    annotation_channels_release(&work->channels);
    free(work);
}

static struct replica *replica_of(const struct exchange *exchange, struct slice channel)
{
    const struct sync_work *work = exchange->work;
    const struct gossip *gossip = host_gossip(exchange->front->host);
    return gossip != NULL ? replica_find_named(gossip, work->family, channel) : NULL;
}

// Appends to an array that is omitted while it is empty.
static void append_to(json_t *object, const char *name, json_t *value)
{
    if (!members_have(object, name))
        members_put(object, name, json_array());
    members_append(json_object_get(object, name), value);
}

// --- links

// Web links match by their identity. Other links can match although their identities differ.
static void put_keys(json_t *link, const struct annotation *annotation)
{
    if (slice_begins(annotation_identity(annotation), slice_of_text("https:")))
        return;
    for (size_t i = 0; i < annotation->keys.count; i++)
        append_to(link, "keys",
                  json_sprintf("%016" PRIx64, link_key_head(&annotation->keys.items[i])));
}

void handle_link(struct exchange *exchange)
{
    static const char *const names[] = {"link"};
    uint8_t text[LINK_BYTES_MAX + 1];
    size_t length;
    struct annotation_query query;
    struct annotation annotation = {0};
    struct link_fault fault;
    // A query explains what is wrong with an invalid link.
    annotation_query_init(&query);
    bool is_valid =
        annotation_arguments_only(exchange, names, 1) && annotation_take_query(exchange, &query);
    annotation_query_release(&query);
    if (!is_valid)
        return;
    if (percent_decode(exchange_argument(exchange, "link"), text, sizeof text, &length) != ERR_OK ||
        annotation_set_link(&annotation, slice_of(text, length), &fault) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "the argument \"link\" is required");
        return;
    }
    json_t *answer = exchange_success();
    json_t *link = annotation_link_to_json(&annotation);
    put_keys(link, &annotation);
    members_put(answer, "link", link);
    exchange_answer(exchange, 200, answer);
}

// --- annotations

static void on_read(void *context, const struct reply *reply)
{
    struct exchange *exchange = context;
    struct sync_work *work = exchange->work;
    const struct sync_item *item = &work->plan.items[work->next_item];
    struct slice channel = members_slice(work->channel, "name");
    struct version_entry winner = {
        .stamp = reply->stamp, .is_stable = reply->is_stable, .value = reply->value};
    struct annotation_entry entry;
    if (reply->error == ERR_NOT_FOUND) {
        append_to(work->channel, "deleted", annotation_id_to_json("", &item->id));
    } else if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
    } else if (moderation_hides_read(exchange->front->host, channel, &item->id, reply) ||
               annotation_entry_read(channel, &item->id, &winner, reply->versions, &entry) !=
                   ERR_OK) {
        append_to(work->channel, "hidden", annotation_id_to_json("", &item->id));
    } else if (item->is_held) {
        append_to(work->channel, "unchanged", annotation_id_to_json("", &item->id));
    } else {
        entry.conflict_count = reply->conflicts;
        work->annotation = annotation_entry_to_json(&entry);
        put_keys(json_object_get(work->annotation, "link"), &entry.annotation);
        append_to(work->channel, "annotations", work->annotation);
    }
}

static void add_sync_item(struct exchange *exchange)
{
    struct sync_work *work = exchange->work;
    const struct annotation_id *id = &work->plan.items[work->next_item].id;
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = work->family,
                              .channel = members_slice(work->channel, "name"),
                              .key = slice_of(id, sizeof *id)};
    struct replica *notes = replica_of(exchange, request.channel);
    if (notes == NULL) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_RETRY});
        return;
    }
    work->annotation = NULL;
    local_read(exchange->front->host, &request, on_read, exchange);
    work->next_item++;
    if (work->annotation == NULL)
        return;
    author_names_put(exchange, work->annotation);
    members_put(work->annotation, "write", annotation_write_of(exchange, notes, id, &work->author));
}

// --- channels

// Returns whether the channel was deleted after the cursor was made. A cursor that is invalid or
// belongs to a deleted channel is read as empty, so that the client starts over.
static bool read_cursor(const struct gossip *gossip, struct slice channel, struct slice text,
                        struct sync_cursor *out)
{
    uint64_t generation = control_generation(gossip, channel);
    bool is_deleted = sync_cursor_parse(text, out) == ERR_OK && out->generation < generation;
    if (is_deleted)
        sync_cursor_release(out);
    out->generation = generation;
    return is_deleted;
}

static enum err put_cursor(json_t *channel, const struct sync_cursor *cursor, struct slice given)
{
    struct buf text;
    buf_init(&text, SYNC_CURSOR_BYTES_MAX);
    enum err error = sync_cursor_format(cursor, &text);
    if (error == ERR_OK && !slice_equal(buf_slice(&text), given))
        members_put(channel, "cursor", members_new_string("", buf_slice(&text)));
    buf_release(&text);
    return error;
}

static uint64_t version_of(const struct replica *replica)
{
    return replica != NULL ? knowledge_hash(&replica->space.known, 0).low : 0;
}

static void plan_channel(struct exchange *exchange, const char *name)
{
    struct sync_work *work = exchange->work;
    const struct gossip *gossip = host_gossip(exchange->front->host);
    struct slice channel = slice_of_text(name);
    struct slice given = members_slice(json_object_get(work->fields, "cursors"), name);
    struct replica *notes = replica_of(exchange, channel);
    struct replica *control = control_find(gossip, channel);
    enum channel_role role = personal_role(exchange, channel);
    struct sync_cursor cursor;
    if (notes == NULL || role == CHANNEL_ROLE_NONE)
        return;
    read_cursor(gossip, channel, given, &cursor);
    enum sync_lag lag = sync_lag_check(exchange->front->host, notes, control, &cursor);
    work->plan.is_behind = lag == SYNC_LOST;
    enum err error = sync_plan_make(&notes->space, control, &cursor, &work->plan);
    work->next_item = 0;
    work->has_more |= work->plan.has_more;
    work->names_version += version_of(control);
    work->channel = json_pack("{ss,ss,sb,sb,sb,sb}", "name", name, "role", channel_role_name(role),
                              "reset", work->plan.starts_pass, "behind", work->plan.is_behind,
                              "expired", work->plan.is_expired, "more", work->plan.has_more);
    if (lag == SYNC_LAGGING)
        members_put(work->channel, "lagging", json_true());
    append_to(work->answer, "channels", work->channel);
    if (error == ERR_OK &&
        (!work->plan.is_behind || annotation_recovery_is_ready(exchange, channel)))
        error = put_cursor(work->channel, &cursor, given);
    if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    sync_cursor_release(&cursor);
}

// A person finds deleted channels under "lost", and must learn nothing about other channels.
static void put_deleted_channels(const struct exchange *exchange)
{
    const struct sync_work *work = exchange->work;
    const struct gossip *gossip = host_gossip(exchange->front->host);
    const char *name;
    json_t *text;
    if (gossip == NULL || exchange->access.is_personal)
        return;
    json_object_foreach(json_object_get(work->fields, "cursors"), name, text)
    {
        struct sync_cursor cursor;
        if (read_cursor(gossip, slice_of_text(name), slice_of_json(text), &cursor))
            append_to(work->answer, "deleted_channels", json_string(name));
        sync_cursor_release(&cursor);
    }
}

static void put_names(const struct exchange *exchange)
{
    const struct sync_work *work = exchange->work;
    const struct replica *own_names = replica_of(exchange, slice_of_text(AUTHOR_NAMES_CHANNEL));
    json_t *names = json_object();
    const char *digits;
    json_t *channel;
    json_object_foreach(json_object_get(work->fields, "authors"), digits, channel)
    {
        uint8_t author[ANNOTATION_AUTHOR_BYTES];
        if (annotation_author_parse(slice_of_text(digits), author) == ERR_OK &&
            annotation_channels_have(&work->channels, slice_of_json(channel)))
            members_put(names, digits, author_names_read(exchange, slice_of_json(channel), author));
    }
    members_put(work->answer, "names", names);
    members_put(work->answer, "names_version",
                json_sprintf("%016" PRIx64, work->names_version + version_of(own_names)));
}

// --- the request

static void sync_finish(struct exchange *exchange)
{
    struct sync_work *work = exchange->work;
    channels_put_caller(exchange, &work->channels, work->answer);
    put_deleted_channels(exchange);
    put_names(exchange);
    members_put(work->answer, "more", json_boolean(work->has_more));
    exchange_answer(exchange, 200, json_incref(work->answer));
}

static void sync_step(struct exchange *exchange)
{
    struct sync_work *work = exchange->work;
    for (unsigned i = 0; i < ITEMS_PER_TURN && !exchange_is_answered(exchange); i++) {
        if (work->next_item < work->plan.count)
            add_sync_item(exchange);
        else if (work->next_channel < work->channels.count)
            plan_channel(exchange, work->channels.items[work->next_channel++].name);
        else
            sync_finish(exchange);
    }
    if (!exchange_is_answered(exchange))
        exchange_later(exchange, sync_step);
}

static void respond_sync_mutes(struct exchange *exchange, const struct reply *reply)
{
    struct sync_work *work = exchange->work;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (!annotation_take_family(exchange, slice_of(NULL, 0), &work->family) ||
        !annotation_author(exchange, &work->author))
        return;
    annotation_channels_gather(exchange, work->family, &work->channels);
    work->answer = exchange_success();
    members_put(work->answer, "muted", annotation_mutes_to_json(reply));
    members_put(work->answer, "channels", json_array());
    exchange_later(exchange, sync_step);
}

static enum err check_object(const json_t *fields, const char *name, size_t count_max,
                             struct errmsg *problem)
{
    const json_t *object = json_object_get(fields, name);
    if (object == NULL || (json_is_object(object) && json_object_size(object) <= count_max))
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "the field \"%s\" must be an object with at most %zu members", name,
                      count_max);
}

void handle_annotation_changes(struct exchange *exchange)
{
    static const char *const names[] = {"cursors", "authors"};
    struct errmsg problem;
    struct sync_work *work = memory_zeroed(1, sizeof *work);
    work->plan.budget = SYNC_BUDGET;
    exchange->work = work;
    exchange->end_work = end_sync_work;
    if (!annotation_arguments_only(exchange, NULL, 0))
        return;
    enum err error = offload_fields(exchange, &work->fields, &problem);
    if (error == ERR_OK)
        error = members_only(work->fields, names, sizeof names / sizeof *names, &problem);
    if (error == ERR_OK)
        error = check_object(work->fields, "cursors", GOSSIP_REPLICAS_MAX, &problem);
    if (error == ERR_OK)
        error = check_object(work->fields, "authors", AUTHORS_MAX, &problem);
    if (error == ERR_OK)
        annotation_mutes_ask(exchange, respond_sync_mutes);
    else
        annotation_fail(exchange, error, &problem);
}
