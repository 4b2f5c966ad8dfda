// The live feed: annotations as they are made, changed and deleted, here or elsewhere, as
// Server-Sent Events (WHATWG HTML, section 9.2).
//
//     event: annotation   data: the annotation, as in lists
//     event: deleted      data: {"id": "...", "channel": "..."}
//     event: lagged       data: {}: something was missed: read the lists again
//
// A note that a moderator hides is reported as deleted. A ban or the deletion of a channel affects
// many notes, and is reported as `lagged`. So is a change of the reader's own access.
//
// Ids are "<node>.<run>-<number>": a reader that comes back with one in Last-Event-ID, as browsers
// do, is told what it missed, or that it lagged: because this node was started again, or because
// more changed meanwhile than the node remembers.
#include "app/annotations/annotation_json.h"
#include "app/annotations/annotation_query.h"
#include "app/annotations/http/annotation_change.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/moderation.h"
#include "base/check.h"
#include "front/http/server/event_id.h"
#include "front/http/server/personal.h"
#include "front/http/server/stream.h"
#include "json/members.h"

#include <stdlib.h>

enum { CHANGES_PER_TURN = 64 };

struct work {
    struct annotation_query query;
    struct event_run run;
    uint64_t told;  // the last change that was told of, or is in hand
    bool lagged;    // something was missed
    uint64_t roles; // personal_hash_roles at the start or at the last `lagged` event
    struct annotation_change change; // in hand
};

static void end_work(void *context)
{
    struct work *work = context;
    annotation_query_release(&work->query);
    free(work);
}

static const struct recent *feed_of(const struct exchange *exchange)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    return gossip != NULL ? &gossip->feed : NULL;
}

// --- events

static void append_id(struct exchange *exchange)
{
    const struct work *work = exchange->work;
    event_id_append(stream_out(exchange), &work->run, work->told);
}

// Takes `json`.
static void append_event(struct exchange *exchange, const char *name, json_t *json)
{
    struct buf *out = stream_out(exchange);
    append_id(exchange);
    buf_append_format(out, "event: %s\ndata: ", name);
    members_write(out, json);
    buf_append_slice(out, slice_of_text("\n\n"));
}

static void tell_deleted(struct exchange *exchange)
{
    const struct work *work = exchange->work;
    json_t *json = json_object();
    CHECK(json != NULL);
    members_put(json, "id", annotation_id_to_json("", &work->change.id));
    members_put(json, "channel", members_new_string("", slice_of_text(work->change.channel.name)));
    append_event(exchange, "deleted", json);
}

// Of what is deleted nobody knows any more on which link it was, or who signed it.
static void respond_read(struct exchange *exchange, const struct reply *reply)
{
    const struct work *work = exchange->work;
    struct annotation_entry entry;
    struct version_entry winner = {
        .stamp = reply->stamp, .is_stable = reply->is_stable, .value = reply->value};
    bool is_hidden = moderation_hides_read(
        exchange->front->host, slice_of_text(work->change.channel.name), &work->change.id, reply);
    if (reply->error == ERR_NOT_FOUND || (is_hidden && work->change.control == CONTROL_HIDE))
        tell_deleted(exchange);
    else if (reply->error == ERR_OK && !is_hidden &&
             annotation_entry_read(slice_of_text(work->change.channel.name), &work->change.id,
                                   &winner, reply->versions, &entry) == ERR_OK &&
             annotation_query_matches(&work->query, &entry.annotation) &&
             !annotation_query_hides(&work->query, &entry.annotation))
        append_event(exchange, "annotation", annotation_entry_to_json(&entry));
}

static void ask_change(struct exchange *exchange)
{
    const struct work *work = exchange->work;
    struct buf key;
    struct request request = annotation_change_read(&work->change, &key);
    exchange_ask(exchange, &request, respond_read);
    buf_release(&key);
}

// They may have changed since the last one.
static void respond_mutes(struct exchange *exchange, const struct reply *reply)
{
    struct work *work = exchange->work;
    annotation_query_release(&work->query);
    annotation_mutes_take(&work->query, reply);
    ask_change(exchange);
}

// --- changes

// Whether the change is one of an annotation that the reader wants to hear of; it is in hand then.
static bool take_change(struct exchange *exchange, const struct feed_change *change)
{
    struct work *work = exchange->work;
    struct slice channel = annotation_query_channel(&work->query);
    work->told = change->number;
    if (!annotation_change_take(exchange->front->host, change, &work->change) ||
        work->change.is_name ||
        personal_role(exchange, slice_of_text(work->change.channel.name)) == CHANNEL_ROLE_NONE)
        return false;
    return channel.length == 0 || slice_equal(channel, slice_of_text(work->change.channel.name));
}

static void tell_lagged(struct exchange *exchange, uint64_t last)
{
    struct work *work = exchange->work;
    work->lagged = false;
    work->roles = personal_hash_roles(exchange);
    work->told = last;
    append_event(exchange, "lagged", json_object());
}

static bool must_reload(const struct exchange *exchange)
{
    const struct work *work = exchange->work;
    return work->lagged || work->roles != personal_hash_roles(exchange);
}

static void fill(struct exchange *exchange)
{
    struct work *work = exchange->work;
    const struct recent *feed = feed_of(exchange);
    struct feed_change change;
    if (must_reload(exchange))
        tell_lagged(exchange, feed->last);
    for (unsigned i = 0; i < CHANGES_PER_TURN && exchange->asked == 0 &&
                         stream_out(exchange)->length < STREAM_BYTES;
         i++) {
        enum err error = feed_after(feed, work->told, &change);
        if (error == ERR_TOO_LARGE)
            tell_lagged(exchange, feed->last);
        if (error != ERR_OK)
            return;
        if (!take_change(exchange, &change))
            continue;
        if (work->change.control == CONTROL_BAN || work->change.control == CONTROL_DELETION)
            tell_lagged(exchange, work->told);
        else if (work->query.shows_muted)
            ask_change(exchange);
        else
            annotation_mutes_ask(exchange, respond_mutes);
    }
}

static bool is_ready(const struct exchange *exchange)
{
    const struct work *work = exchange->work;
    const struct recent *feed = feed_of(exchange);
    return feed != NULL && (work->told < feed->last || must_reload(exchange));
}

// --- the beginning

void handle_annotation_feed(struct exchange *exchange)
{
    static const struct stream_source source = {
        .content_type = "text/event-stream", .beat = ":\n\n", .is_ready = is_ready, .fill = fill};
    struct work *work = memory_zeroed(1, sizeof *work);
    struct host *host = exchange->front->host;
    annotation_query_init(&work->query);
    exchange->work = work;
    exchange->end_work = end_work;
    if (!annotation_take_query(exchange, &work->query))
        return;
    if (!annotation_query_is_filter(&work->query)) {
        exchange_fail(exchange, 400, "invalid",
                      "the feed cannot be sorted or paginated: use only channel, link, author, "
                      "answers_to, since, q and muted");
        return;
    }
    host_follow(host);
    if (feed_of(exchange) == NULL) {
        exchange_fail(exchange, 503, "unavailable", "this node is still starting: retry later");
        return;
    }
    work->run = event_run_of(host);
    work->roles = personal_hash_roles(exchange);
    work->lagged = !event_id_resume(exchange, &work->run, feed_of(exchange)->last, &work->told);
    if (!stream_begin(exchange, &source))
        return;
    // Without data an event is none, but its id counts.
    append_id(exchange);
    buf_append_slice(stream_out(exchange), slice_of_text("\n"));
}
