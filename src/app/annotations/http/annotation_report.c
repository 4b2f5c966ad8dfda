#include "app/annotations/http/annotation_report.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/annotation_proof.h"
#include "app/annotations/author_name.h"
#include "app/annotations/http/annotation_change.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/moderation.h"
#include "base/check.h"
#include "core/gossip/control.h"
#include "front/http/server/front.h"
#include "front/http/server/personal.h"
#include "json/members.h"

#include <stdlib.h>

enum { CHANGES_PER_TURN = 64 };

struct report {
    struct front *front;     // the HTTP server, not owned; NULL after it has shut down
    struct annotation_id me; // holds the author id of this node's user
    uint64_t told;           // change feed position of the last change reported or being read
    bool asks;               // a read of the changed annotation or name is awaiting its reply
    struct annotation_change change;
    struct annotation_query mutes; // used only for its list of muted authors
};

// Selects the clients that receive an "annotation" event. A zeroed struct selects every client that
// may read the channel.
struct audience {
    bool can_be_muted;
    bool is_muted_by_node;                   // applies to clients without a personal token
    uint8_t writer[ANNOTATION_AUTHOR_BYTES]; // the author whom a person may have muted
    // A reply to another author's note is sent as two events. The event with `answers_me` set goes
    // to that author (`addressee`), and the event without it goes to all other clients.
    bool has_addressee;
    bool answers_me;
    uint8_t addressee[ANNOTATION_AUTHOR_BYTES];
};

static void free_report(struct report *report)
{
    annotation_query_release(&report->mutes);
    free(report);
}

static const struct recent *feed_of(const struct report *report)
{
    return &host_gossip(report->front->host)->feed;
}

static bool is_by(const struct annotation_id *id, const struct annotation_id *author)
{
    return memcmp(id->author, author->author, sizeof id->author) == 0;
}

// Returns the data of an "annotation" event for the current change. `annotation` is NULL if the
// annotation was deleted.
static json_t *event_json(const struct report *report, const struct annotation *annotation,
                          bool answers_me)
{
    const struct annotation_id *id = &report->change.id;
    bool replies = annotation != NULL && annotation_is_reply(annotation);
    json_t *event = json_object();
    members_put(event, "id", annotation_id_to_json("", id));
    members_put(event, "channel",
                members_new_string("", slice_of_text(report->change.channel.name)));
    members_put(event, "author", annotation_author_to_json(id));
    members_put(event, "deleted", json_boolean(annotation == NULL));
    members_put(event, "link",
                annotation == NULL ? json_null()
                                   : members_new_string("", annotation_identity(annotation)));
    members_put(event, "replies_to",
                replies ? annotation_id_to_json("", &annotation->replies_to) : json_null());
    members_put(event, "answers_me", json_boolean(answers_me));
    return event;
}

// Returns the ID under which the annotation was first written. It differs from the current ID if
// the annotation was imported.
static struct annotation_id original_id(const struct annotation *annotation)
{
    struct annotation_proof proof;
    bool has_proof = annotation->proof.length > 0 &&
                     annotation_proof_read(annotation->proof, &proof) == ERR_OK &&
                     !is_by(&proof.id, &annotation->id) &&
                     annotation_proof_is_good(annotation->proof);
    return has_proof ? proof.id : annotation->id;
}

static void report_annotation(const struct report *report, const struct annotation *annotation)
{
    struct event_buffer *events = &report->front->event_buffer;
    struct annotation_id original = original_id(annotation);
    struct audience audience = {.can_be_muted = true,
                                .is_muted_by_node =
                                    annotation_query_is_muted(&report->mutes, original.author),
                                .has_addressee = annotation_is_reply(annotation) &&
                                                 !is_by(&annotation->replies_to, &annotation->id)};
    struct slice bytes = slice_of(&audience, sizeof audience);
    memcpy(audience.writer, original.author, sizeof audience.writer);
    memcpy(audience.addressee, annotation->replies_to.author, sizeof audience.addressee);
    event_buffer_add_for(events, "annotation", event_json(report, annotation, false), bytes);
    audience.answers_me = true;
    if (audience.has_addressee)
        event_buffer_add_for(events, "annotation", event_json(report, annotation, true), bytes);
}

static void submit_for_report(struct report *report, const struct request *request,
                              host_reply *respond)
{
    report->asks = true;
    host_request(report->front->host, request, respond, report);
}

// Call this when the read of a changed annotation or name returns. Returns false, and frees
// `report`, if the HTTP server has shut down.
static bool take_reply(struct report *report)
{
    report->asks = false;
    if (report->front != NULL)
        return true;
    free_report(report);
    return false;
}

static void tell_name(const struct report *report, const struct reply *reply)
{
    struct slice name;
    bool is_called = reply->error == ERR_OK && author_name_decode(reply->value, &name) == ERR_OK;
    json_t *event = json_object();
    members_put(event, "author", annotation_author_to_json(&report->change.id));
    members_put(event, "author_name", is_called ? members_new_string("", name) : json_null());
    event_buffer_add(&report->front->event_buffer, "author", event);
}

static void on_report_read(void *context, const struct reply *reply)
{
    struct report *report = context;
    const struct annotation_change *change = &report->change;
    struct annotation_entry entry;
    struct version_entry winner = {.stamp = reply->stamp, .value = reply->value};
    if (!take_reply(report))
        return;
    if (change->is_name)
        tell_name(report, reply);
    else if (reply->error == ERR_NOT_FOUND)
        event_buffer_add(&report->front->event_buffer, "annotation",
                         event_json(report, NULL, false));
    else if (reply->error == ERR_OK &&
             annotation_entry_read(slice_of_text(change->channel.name), &change->id, &winner,
                                   slice_of(NULL, 0), &entry) == ERR_OK &&
             !moderation_hides_read(report->front->host, entry.annotation.channel, &change->id,
                                    reply))
        report_annotation(report, &entry.annotation);
}

static void on_mutes(void *context, const struct reply *reply)
{
    struct report *report = context;
    if (!take_reply(report))
        return;
    struct buf key;
    struct request request = annotation_change_read(&report->change, &key);
    annotation_query_release(&report->mutes);
    annotation_mutes_take(&report->mutes, reply);
    submit_for_report(report, &request, on_report_read);
    buf_release(&key);
}

static void ask_mutes(struct report *report)
{
    struct request request = annotation_mutes_request();
    submit_for_report(report, &request, on_mutes);
}

// Sends the event for a change of a person's display name, or for a moderation action or channel
// deletion.
static void report_control(const struct report *report)
{
    const struct annotation_change *change = &report->change;
    struct replica *control =
        control_find(host_gossip(report->front->host), slice_of_text(change->channel.name));
    struct slice author = slice_of(change->id.author, sizeof change->id.author);
    struct control_record name;
    json_t *event = json_pack("{ss}", "channel", change->channel.name);
    if (change->is_name) {
        bool has_name = control_read(control, CONTROL_NAME, author, &name) && name.name[0] != '\0';
        members_put(event, "author", annotation_author_to_json(&change->id));
        members_put(event, "author_name", has_name ? json_string(name.name) : json_null());
    }
    event_buffer_add(&report->front->event_buffer, change->is_name ? "author" : "moderation",
                     event);
}

// --- the server's callbacks

static void *begin_report(struct front *front)
{
    static const uint8_t number[ANNOTATION_NUMBER_BYTES];
    const struct gossip *gossip = host_gossip(front->host);
    struct report *report = memory_zeroed(1, sizeof *report);
    annotation_query_init(&report->mutes);
    host_follow(front->host);
    report->front = front;
    report->told = gossip->feed.last;
    if (gossip->author != NULL) {
        struct signing_key key = signing_key_of(gossip->author);
        report->me = annotation_id_of(&key, number);
    }
    return report;
}

static bool is_due(const void *context)
{
    const struct report *report = context;
    return !report->asks && report->told < feed_of(report)->last;
}

static void run(void *context)
{
    struct report *report = context;
    struct feed_change change;
    for (unsigned i = 0; i < CHANGES_PER_TURN && is_due(report); i++) {
        if (feed_after(feed_of(report), report->told, &change) != ERR_OK) {
            report->told = feed_of(report)->last;
            event_buffer_add(&report->front->event_buffer, "lagged", json_object());
            return;
        }
        report->told = change.number;
        const char *channel = annotation_change_of_access(report->front->host, &change);
        if (channel != NULL)
            event_buffer_add(&report->front->event_buffer, "moderation",
                             json_pack("{ss}", "channel", channel));
        if (!annotation_change_take(report->front->host, &change, &report->change))
            continue;
        if (report->change.control == CONTROL_NONE)
            ask_mutes(report);
        else
            report_control(report);
    }
}

static void end(void *context)
{
    struct report *report = context;
    report->front = NULL;
    if (!report->asks)
        free_report(report);
}

static bool is_in_audience(const struct exchange *exchange, const struct event_topic *topic)
{
    const struct report *report = exchange->front->report;
    bool is_person = exchange->access.is_personal;
    const uint8_t *me = is_person ? exchange->access.person : report->me.author;
    struct audience audience;
    memcpy(&audience, topic->audience, sizeof audience);
    if (audience.has_addressee &&
        audience.answers_me != (memcmp(me, audience.addressee, sizeof audience.addressee) == 0))
        return false;
    return !audience.can_be_muted || !(is_person ? annotation_mutes_has(exchange, audience.writer)
                                                 : audience.is_muted_by_node);
}

static bool may_read(const struct exchange *exchange, const struct event_topic *topic)
{
    const struct optimistic_keyspace *family = cluster_map_optimistic_named(
        host_map(exchange->front->host), slice_of_text(ANNOTATION_FAMILY));
    if (exchange->access.is_personal)
        return personal_role(exchange, slice_of_text(topic->channel)) != CHANNEL_ROLE_NONE;
    return !permit_is_limited(&exchange->access.permit) ||
           (family != NULL && access_has_all_of(&exchange->access, family->id));
}

static bool report_is_visible(const struct exchange *exchange, const struct event_topic *topic)
{
    return may_read(exchange, topic) && is_in_audience(exchange, topic);
}

const struct reporter annotation_reporter = {.begin = begin_report,
                                             .is_due = is_due,
                                             .run = run,
                                             .end = end,
                                             .is_visible = report_is_visible};
