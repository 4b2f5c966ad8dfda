// Channels of annotations: which are kept here, and which of them the user chose.
//
// A member keeps every channel that it hears of, for others may come for it; a roaming peer keeps
// those that were asked for. What the user chose is kept beside, under "channel/<name>".
#include "app/annotations/annotation_json.h"
#include "app/annotations/annotation_tally.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_scan.h"
#include "app/annotations/http/author_names.h"
#include "app/annotations/http/channel_indexes.h"
#include "app/annotations/index_lookup.h"
#include "base/check.h"
#include "base/percent.h"
#include "core/gossip/control.h"
#include "front/http/server/personal.h"
#include "json/members.h"

#include <stdlib.h>

#define CHOSEN_PREFIX "channel/"
enum { PREFIX_BYTES = sizeof CHOSEN_PREFIX - 1 };

// --- the list

struct listing {
    struct annotation_scan scan;
    struct annotation_tally *tallies; // one for each channel
    struct annotation_channels chosen;
};

static void end_listing(void *context)
{
    struct listing *listing = context;
    annotation_scan_release(&listing->scan);
    annotation_channels_release(&listing->chosen);
    free(listing->tallies);
    free(listing);
}

static bool visit(struct exchange *exchange, struct slice channel, const struct scan_entry *scanned)
{
    struct listing *listing = exchange->work;
    annotation_tally_add(&listing->tallies[listing->scan.at], channel, scanned);
    return true;
}

// Who writes at this node, and what they are called.
static void put_author(const struct exchange *exchange, json_t *json)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    static const uint8_t no_number[ANNOTATION_NUMBER_BYTES];
    if (gossip == NULL || gossip->author == NULL) {
        members_put(json, "author", json_null());
        members_put(json, "author_name", json_null());
        return;
    }
    struct signing_key key =
        signing_key_of(exchange->person != NULL ? &exchange->person->secret : gossip->author);
    struct annotation_id id = annotation_id_of(&key, no_number);
    members_put(json, "author", annotation_author_to_json(&id));
    author_names_put(exchange, json);
}

// What neighbours keep and this node does not: something to subscribe to.
static json_t *nearby_to_json(struct exchange *exchange, const struct annotation_channels *kept)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    json_t *names = json_array();
    uint32_t family;
    uint32_t keyspace;
    struct slice name;
    bool found;
    if (gossip == NULL || exchange->access.is_personal ||
        !annotation_family(exchange, &family, &found) || !found)
        return names;
    struct cursor in = cursor_of(buf_slice(&gossip->nearby));
    while (nearby_next(&in, &keyspace, &name))
        if (keyspace == family && annotation_check_channel(name, NULL) == ERR_OK &&
            !annotation_channels_have(kept, name))
            members_append(names, members_new_string("", name));
    return names;
}

// Returns why the person cannot use the channel of a grant, or NULL if the person can.
static const char *reason_for_loss(const struct exchange *exchange, const struct grant *grant)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    struct slice name = slice_of_text(grant->channel.name);
    if (gossip == NULL || personal_role(exchange, name) != CHANNEL_ROLE_NONE)
        return NULL;
    if (grant->channel.generation < control_generation(gossip, name))
        return "deleted";
    if (grant->role == CHANNEL_ROLE_NONE)
        return "removed";
    struct slice id = slice_of(exchange->person->id, PERSON_ID_BYTES);
    return control_is_active(control_find(gossip, name), CONTROL_BAN, id) ? "banned" : NULL;
}

// Returns the channels to which the calling person once had access.
static json_t *lost_to_json(const struct exchange *exchange)
{
    const struct person *person = exchange->person;
    json_t *lost = json_array();
    for (unsigned i = 0; i < person->grant_count; i++) {
        const struct grant *grant = &person->grants[i];
        const char *reason = reason_for_loss(exchange, grant);
        if (reason != NULL)
            members_append(lost,
                           json_pack("{ss,ss}", "name", grant->channel.name, "reason", reason));
    }
    return lost;
}

void channels_put_caller(struct exchange *exchange, const struct annotation_channels *kept,
                         json_t *json)
{
    put_author(exchange, json);
    members_put(json, "nearby", nearby_to_json(exchange, kept));
    if (exchange->access.is_personal)
        members_put(json, "lost", lost_to_json(exchange));
}

static void answer(struct exchange *exchange)
{
    struct listing *listing = exchange->work;
    const struct annotation_channels *channels = &listing->scan.channels;
    json_t *json = exchange_success();
    json_t *items = json_array();
    channels_put_caller(exchange, channels, json);
    members_put(json, "channels", items);
    for (size_t i = 0; i < channels->count; i++) {
        struct slice name = slice_of_text(channels->items[i].name);
        json_t *item = annotation_tally_to_json(&listing->tallies[i], name);
        bool chosen = exchange->access.is_personal || exchange->front->is_guest ||
                      annotation_channels_have(&listing->chosen, name);
        members_put(item, "subscribed", json_boolean(chosen));
        members_put(item, "role", json_string(channel_role_name(personal_role(exchange, name))));
        members_append(items, item);
    }
    exchange_answer(exchange, 200, json);
}

static void finish(struct exchange *exchange)
{
    exchange_later(exchange, answer);
}

// Returns false if a channel has no index.
static bool tally_from_indexes(struct exchange *exchange)
{
    struct listing *listing = exchange->work;
    const struct annotation_channels *channels = &listing->scan.channels;
    const struct annotation_query without_mutes = {.shows_muted = true};
    for (size_t i = 0; i < channels->count; i++) {
        const struct annotation_index *index =
            channel_indexes_find(exchange, slice_of_text(channels->items[i].name), &without_mutes);
        if (index == NULL)
            return false;
        listing->tallies[i] = index_lookup_tally(index);
    }
    return true;
}

static void tally_channels(struct exchange *exchange)
{
    struct listing *listing = exchange->work;
    if (tally_from_indexes(exchange)) {
        answer(exchange);
        return;
    }
    memset(listing->tallies, 0, listing->scan.channels.count * sizeof *listing->tallies);
    annotation_scan_again(exchange, 0);
}

static void begin_scan(struct exchange *exchange)
{
    struct listing *listing = exchange->work;
    uint32_t family;
    if (!annotation_take_family(exchange, slice_of(NULL, 0), &family))
        return;
    listing->scan.visit = visit;
    listing->scan.end = finish;
    listing->scan.runs_in_background = true;
    annotation_scan_prepare(exchange, family, slice_of(NULL, 0));
    listing->tallies = memory_zeroed(listing->scan.channels.count + 1, sizeof *listing->tallies);
    exchange_later(exchange, tally_channels);
}

static void ask_chosen(struct exchange *exchange);

// Adds what was chosen; pages follow each other by key.
static void respond_chosen(struct exchange *exchange, const struct reply *reply)
{
    struct annotation_channels *chosen = &((struct listing *)exchange->work)->chosen;
    struct cursor in = cursor_of(reply->entries);
    struct scan_entry kept;
    size_t before = chosen->count;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    while (scan_entry_next(&in, &kept) && chosen->count < GOSSIP_REPLICAS_MAX) {
        struct slice name = slice_of(kept.key.bytes + PREFIX_BYTES, kept.key.length - PREFIX_BYTES);
        struct annotation_channel *item = &chosen->items[chosen->count];
        if (name.length >= sizeof item->name)
            continue;
        memcpy(item->name, name.bytes, name.length);
        chosen->count++;
    }
    if (chosen->count - before == LIST_LIMIT_MAX)
        ask_chosen(exchange);
    else
        begin_scan(exchange);
}

static void ask_chosen(struct exchange *exchange)
{
    const struct annotation_channels *chosen = &((struct listing *)exchange->work)->chosen;
    struct buf after;
    buf_init(&after, KEY_BYTES_MAX);
    if (chosen->count > 0) {
        buf_append_slice(&after, slice_of_text(CHOSEN_PREFIX));
        buf_append_slice(&after, slice_of_text(chosen->items[chosen->count - 1].name));
    }
    struct request request = {.kind = REQUEST_KEPT,
                              .list.prefix = slice_of_text(CHOSEN_PREFIX),
                              .list.cursor = {.key = buf_slice(&after)},
                              .list.limit = LIST_LIMIT_MAX};
    exchange_ask(exchange, &request, respond_chosen);
    buf_release(&after);
}

void handle_channels(struct exchange *exchange)
{
    struct listing *listing = memory_zeroed(1, sizeof *listing);
    listing->chosen.items = memory_zeroed(GOSSIP_REPLICAS_MAX, sizeof *listing->chosen.items);
    exchange->work = listing;
    exchange->end_work = end_listing;
    if (!annotation_arguments_only(exchange, NULL, 0))
        return;
    if (exchange->access.is_personal)
        begin_scan(exchange);
    else
        ask_chosen(exchange);
}

// --- choosing; the name is exchange->key, and the work a bool: the channel was kept before

void channels_set_subscribed(struct exchange *exchange, struct slice channel, bool is_subscribed,
                             exchange_respond *respond)
{
    struct buf key;
    buf_init(&key, KEY_BYTES_MAX);
    buf_append_slice(&key, slice_of_text(CHOSEN_PREFIX));
    buf_append_slice(&key, channel);
    struct request request = {.kind = REQUEST_KEEP,
                              .key = buf_slice(&key),
                              .value = slice_of_text(is_subscribed ? "1" : "")};
    exchange_ask(exchange, &request, respond);
    buf_release(&key);
}

static bool is_kept(struct exchange *exchange, uint32_t family)
{
    struct annotation_channels channels;
    annotation_channels_gather(exchange, family, &channels);
    bool kept = annotation_channels_have(&channels, exchange->key);
    annotation_channels_release(&channels);
    return kept;
}

// Tells how the channel stands now.
static void succeed(struct exchange *exchange, unsigned status, bool subscribed)
{
    uint32_t family;
    bool found;
    if (!annotation_family(exchange, &family, &found))
        return;
    json_t *json = exchange_success();
    members_put(json, "name", members_new_string("", exchange->key));
    members_put(json, "subscribed", json_boolean(subscribed));
    members_put(json, "kept", json_boolean(found && is_kept(exchange, family)));
    exchange_answer(exchange, status, json);
}

static void respond_chosen_now(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        succeed(exchange, *(const bool *)exchange->work ? 200 : 201, true);
}

static void respond_subscribe(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        channels_set_subscribed(exchange, exchange->key, true, respond_chosen_now);
}

// Who reads a channel wants to know the names of those who write there.
static void respond_subscribe_names(struct exchange *exchange, const struct reply *reply)
{
    uint32_t family;
    (void)reply;
    if (!annotation_take_family(exchange, slice_of(NULL, 0), &family))
        return;
    struct request request = {
        .kind = REQUEST_SUBSCRIBE, .keyspace = family, .channel = exchange->key};
    exchange_ask(exchange, &request, respond_subscribe);
}

static void subscribe(struct exchange *exchange)
{
    uint32_t family;
    if (!annotation_take_family(exchange, slice_of(NULL, 0), &family))
        return;
    *(bool *)exchange->work = is_kept(exchange, family);
    struct request request = {.kind = REQUEST_SUBSCRIBE,
                              .keyspace = family,
                              .channel = slice_of_text(AUTHOR_NAMES_CHANNEL)};
    exchange_ask(exchange, &request, respond_subscribe_names);
}

static bool take_name(struct exchange *exchange, struct slice name)
{
    struct errmsg problem;
    enum err error = annotation_check_channel(name, &problem);
    if (error != ERR_OK) {
        annotation_fail(exchange, error, &problem);
        return false;
    }
    memcpy(exchange->key_bytes, name.bytes, name.length);
    exchange->key = slice_of(exchange->key_bytes, name.length);
    return true;
}

void handle_channel_subscribe(struct exchange *exchange)
{
    static const char *const names[] = {"name"};
    struct slice name;
    struct errmsg problem;
    exchange->work = memory_zeroed(1, sizeof(bool));
    exchange->end_work = free;
    if (!annotation_arguments_only(exchange, NULL, 0))
        return;
    json_t *fields = annotation_body(exchange);
    if (fields == NULL)
        return;
    if (members_only(fields, names, 1, &problem) != ERR_OK ||
        members_text(fields, "name", &name, &problem) != ERR_OK)
        annotation_fail(exchange, ERR_INVALID, &problem);
    else if (take_name(exchange, name))
        annotation_family_make(exchange, subscribe);
    json_decref(fields);
}

static void respond_forgotten(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        succeed(exchange, 200, false);
}

static void respond_unsubscribe(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        channels_set_subscribed(exchange, exchange->key, false, respond_forgotten);
    else if (reply->error == ERR_RETRY)
        exchange_fail(exchange, 409, "retry",
                      "cannot unsubscribe: this peer's writes have not reached a member of the "
                      "cluster yet; let it sync with one, then retry");
    else
        exchange_fail_reply(exchange, reply);
}

// Only a roaming peer lets its copy go: a member keeps every channel.
static void unsubscribe(struct exchange *exchange, uint32_t family)
{
    struct request request = {
        .kind = REQUEST_UNSUBSCRIBE, .keyspace = family, .channel = exchange->key};
    if (host_status(exchange->front->host).roams)
        exchange_ask(exchange, &request, respond_unsubscribe);
    else
        channels_set_subscribed(exchange, exchange->key, false, respond_forgotten);
}

void handle_channel_unsubscribe(struct exchange *exchange)
{
    uint8_t bytes[KEYSPACE_NAME_BYTES_MAX];
    size_t length = 0;
    uint32_t family;
    if (percent_decode(exchange->rest, bytes, sizeof bytes, &length) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the channel name is too long or has invalid percent-encoding");
        return;
    }
    struct slice name = slice_of(bytes, length);
    if (take_name(exchange, name) && annotation_arguments_only(exchange, NULL, 0) &&
        annotation_take_family(exchange, name, &family))
        unsubscribe(exchange, family);
}
