#include "front/http/server/answer.h"

#include "base/utf8.h"
#include "core/node/guest_requests.h"
#include "front/http/server/entity_tag.h"
#include "front/http/server/lifetime.h"
#include "front/http/server/node_json.h"
#include "host/lack.h"
#include "host/problems.h"
#include "front/http/server/personal_quota.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <microhttpd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

// What a client is asked to wait when a node cannot take its request now.
enum { RETRY_AFTER_S = 1 };

bool answer_add_headers(const struct answer *answer, struct MHD_Response *response)
{
    bool done = true;
    if (answer->content_type != NULL)
        done = done && MHD_add_response_header(response, "Content-Type", answer->content_type);
    if (!stamp_is_zero(answer->tag)) {
        char tag[ENTITY_TAG_BYTES];
        entity_tag_format(answer->tag, answer->form, tag);
        done = done && MHD_add_response_header(response, "ETag", tag);
    }
    if (answer->coding != NULL)
        done = done && MHD_add_response_header(response, "Content-Encoding", answer->coding);
    if (answer->policy != NULL)
        done = done &&
               MHD_add_response_header(response, "Content-Security-Policy", answer->policy) &&
               MHD_add_response_header(response, "X-Content-Type-Options", "nosniff") &&
               MHD_add_response_header(response, "Referrer-Policy", "no-referrer") &&
               MHD_add_response_header(response, "Cache-Control", "no-cache");
    if (answer->vary != NULL)
        done = done && MHD_add_response_header(response, "Vary", answer->vary);
    if (answer->retry_after_s > 0) {
        char seconds[16];
        snprintf(seconds, sizeof seconds, "%u", answer->retry_after_s);
        done = done && MHD_add_response_header(response, "Retry-After", seconds);
    }
    if (answer->allow != NULL)
        done = done && MHD_add_response_header(response, "Allow", answer->allow);
    if (answer->location != NULL)
        done = done && MHD_add_response_header(response, "Location", answer->location);
    if (answer->cookie[0] != 0)
        done = done && MHD_add_response_header(response, "Set-Cookie", answer->cookie);
    if (answer->authenticate)
        done = done &&
               MHD_add_response_header(response, "WWW-Authenticate", "Bearer realm=\"brusio\"");
    if (answer->is_for_page)
        done = done && MHD_add_response_header(response, "X-Brusio-Page", "1");
    if (answer->local)
        done = done && MHD_add_response_header(response, "Brusio-Consistency", "local");
    if (answer->expiry_ms != 0) {
        struct buf expires;
        buf_init(&expires, ANSWER_COOKIE_BYTES);
        lifetime_append(&expires, answer->expiry_ms);
        buf_append_u8(&expires, 0);
        done = done &&
               MHD_add_response_header(response, "Brusio-Expires", (const char *)expires.bytes);
        buf_release(&expires);
    }
    if (answer->state != NULL) {
        char conflicts[16];
        snprintf(conflicts, sizeof conflicts, "%u", answer->conflicts);
        done = done && MHD_add_response_header(response, "Brusio-State", answer->state) &&
               MHD_add_response_header(response, "Brusio-Conflicts", conflicts);
    }
    if (answer->close)
        done = done && MHD_add_response_header(response, "Connection", "close");
    return done;
}

struct MHD_Response *answer_response(struct answer *answer)
{
    // The library frees the bytes once they are sent, so nothing is copied.
    struct MHD_Response *response = MHD_create_response_from_buffer(
        answer->body.length, answer->body.bytes, MHD_RESPMEM_MUST_FREE);
    if (response == NULL)
        return NULL;
    buf_init(&answer->body, answer->body.max);
    if (answer_add_headers(answer, response))
        return response;
    MHD_destroy_response(response);
    return NULL;
}

// The code and the advice for each error of the host; what is not here is a fault of this node's.
struct outcome {
    unsigned status;
    unsigned retry_after_s;
    const char *advice;
};

static const struct outcome OUTCOMES[ERR_COUNT] = {
    [ERR_INVALID] = {400, 0, "correct the request"},
    [ERR_TOO_LARGE] = {413, 0, "send less data"},
    [ERR_NOT_FOUND] = {404, 0, "check the name"},
    [ERR_EXISTS] = {409, 0, "choose another name, or update the existing one"},
    [ERR_MISMATCH] = {412, 0, "read the current version before you retry"},
    [ERR_ILLEGAL] = {409, 0, "check the cluster's state at /v1/nodes"},
    [ERR_UNAVAILABLE] = {503, RETRY_AFTER_S, "retry later; /v1/nodes shows which nodes are down"},
    [ERR_CUT_OFF] = {503, RETRY_AFTER_S,
                     "try another node, or read with consistency=local; the node recovers when it "
                     "can reach the others again, and `brusio nodes` names those that it needs"},
    [ERR_HALTED] = {503, 0, "`brusio nodes` explains how to continue"},
    [ERR_ROAMING] = {503, 0,
                     "/v1/nodes lists the members; this node serves only optimistic keyspaces"},
    [ERR_RETRY] = {503, RETRY_AFTER_S, "send the same request again"},
    [ERR_CONFIRM] = {503, RETRY_AFTER_S, "send the same request again"},
    [ERR_UNDECIDED] =
        {504, 0, "it may still take effect later; a retry is safe with the same Idempotency-Key"},
    [ERR_UNKNOWN] =
        {504, 0, "it may still take effect later; a retry is safe with the same Idempotency-Key"},
    [ERR_TIMEOUT] = {504, 0, "retry, or try another node"},
    [ERR_BUSY] = {503, RETRY_AFTER_S, "send fewer requests at once"},
    [ERR_NOT_YET] = {503, 0, "install the new release on every member first"},
    [ERR_FORBIDDEN] = {403, 0,
                       "use another token; `brusio tokens list` shows each token's role and scope"},
    [ERR_TYPE] = {409, 0, "read it with a command for its type, or overwrite it"},
    [ERR_FULL] = {507, 0,
                  "delete data, or give the node a larger disk or a larger --store-bytes-max; "
                  "reads and deletes still work"},
};

static struct outcome outcome_of(enum err error)
{
    struct outcome none = {500, 0, "check this node's log"};
    return OUTCOMES[error].status == 0 ? none : OUTCOMES[error];
}

// HTTP has a name of its own for what the other parts call full.
static const char *name_of(enum err error)
{
    return error == ERR_FULL ? "insufficient_storage" : err_name(error);
}

static json_t *error_json(const char *name, const char *message)
{
    json_t *object = json_object();
    members_put(object, "error", json_string(name));
    members_put(object, "message", json_string(message));
    return object;
}

void exchange_fail(struct exchange *exchange, unsigned status, const char *name, const char *format,
                   ...)
{
    char message[ERRMSG_BYTES_MAX + 128];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    utf8_mend(message); // it may quote what a client sent, cut anywhere
    exchange_answer(exchange, status, error_json(name, message));
    exchange->answer.retry_after_s = status == 503 ? RETRY_AFTER_S : 0;
    // What was to be said of a version that is not shown.
    exchange->answer.tag = (struct stamp){0};
    exchange->answer.form = 0;
    exchange->answer.expiry_ms = 0;
    exchange->answer.is_unchanged = false;
    exchange->answer.state = NULL;
}

void exchange_fail_busy(struct exchange *exchange)
{
    buf_release(&exchange->answer.body);
    exchange->answer = (struct answer){.body = exchange->answer.body};
    exchange_fail(exchange, 503, err_name(ERR_BUSY),
                  "this node is overloaded: retry later, or try another node");
}

// "2", "2 or 3", "2, 3 or 4", with `last` for " or ".
static void append_nodes_text(struct buf *out, node_set nodes, const char *last)
{
    unsigned left = node_set_count(nodes);
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        left--;
        buf_append_format(out, "%u%s", id, left == 0 ? "" : left == 1 ? last : ", ");
    }
}

// Nobody else has what these nodes hold: if they never come back, somebody has to say so.
static void append_way_out(struct buf *out, node_set awaited)
{
    bool one = node_set_count(awaited) == 1;
    buf_append_format(out, "; if node%s ", one ? "" : "s");
    append_nodes_text(out, awaited, " and ");
    buf_append_format(out,
                      " %s permanently lost, `brusio recover-voters --accept-loss` continues "
                      "without the data that only %s had",
                      one ? "is" : "are", one ? "it" : "they");
}

// Of these, the ones that behave as dead because somebody wanted it.
static node_set drilled_of(const struct exchange *exchange, node_set awaited)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    node_set drilled = 0;
    for (unsigned i = 0; map != NULL && i < map->node_count; i++)
        if (map->nodes[i].state == NODE_FAILED)
            drilled |= awaited & node_bit(map->nodes[i].id);
    return drilled;
}

// The way out is to end the drill.
static void append_drill(struct buf *out, node_set drilled)
{
    node_id first = node_set_first(drilled);
    buf_append_format(out, "node ");
    append_nodes_text(out, drilled, " and ");
    buf_append_format(out, " %s failed by a drill: run `brusio recover %u` to end it",
                      node_set_count(drilled) == 1 ? "is" : "are", first);
}

static void fail_awaiting(struct exchange *exchange, node_set awaited,
                          const struct outcome *outcome)
{
    const struct host *host = exchange->front->host;
    struct problem problem;
    bool lacks_minimum =
        host_map(host) != NULL &&
        problem_find_unmet_minimum(
            host,
            cluster_map_keyspace_named(host_map(host), slice_of_text(exchange->keyspace_path)),
            &problem);
    struct buf message;
    buf_init(&message, 2 * ERRMSG_BYTES_MAX + WARNING_BYTES_MAX);
    buf_append_format(&message, "%s: ", err_sentence(ERR_UNAVAILABLE));
    if (awaited != 0) {
        buf_append_format(&message, "waiting for node ");
        append_nodes_text(&message, awaited, " or ");
        buf_append_format(&message, " to come back; ");
    }
    node_set drilled = drilled_of(exchange, awaited);
    if (drilled != 0)
        append_drill(&message, drilled);
    if (drilled == 0 || drilled != awaited) {
        buf_append_format(&message, drilled != 0 ? "; " : "");
        buf_append_slice(&message, slice_of_text(lacks_minimum ? problem.text : outcome->advice));
        if (awaited != 0 && !lacks_minimum && (awaited & ~host_status(host).unheard) == 0)
            append_way_out(&message, awaited);
    }
    buf_append_u8(&message, 0);
    json_t *answer = error_json(err_name(ERR_UNAVAILABLE), (const char *)message.bytes);
    members_put(answer, "awaited", nodes_to_json(awaited));
    buf_release(&message);
    exchange_answer(exchange, outcome->status, answer);
}

// Says what is full, and on which node.
static void fail_full(struct exchange *exchange, const struct outcome *outcome)
{
    char reason[LACK_TEXT_BYTES_MAX] = "a replica of this key is out of space";
    struct store_lack lack = host_lack(exchange->front->host);
    const struct gossip *gossip = host_gossip(exchange->front->host);
    const struct strong *strong = host_strong(exchange->front->host);
    const char *device_limit =
        gossip != NULL ? guest_request_limit(replica_find_named(gossip, exchange->asked_keyspace,
                                                                slice_of(NULL, 0)))
                       : NULL;
    if (device_limit != NULL) {
        exchange_fail(exchange, outcome->status, name_of(ERR_FULL), "%s", device_limit);
        return;
    }
    if (strong != NULL && strong_is_bound_by_limit(strong, exchange->asked_keyspace)) {
        exchange_fail(exchange, outcome->status, name_of(ERR_FULL),
                      "the keyspace has reached its size limit; delete keys, or raise the limit "
                      "with `brusio keyspaces change NAME --size-limit SIZE`");
        return;
    }
    if (lack.of == STORE_LACK_NOTHING && gossip != NULL && replica_channels_are_full(gossip)) {
        exchange_fail(exchange, outcome->status, name_of(ERR_FULL),
                      "cannot create the channel: the limit is %u channels per node; delete one "
                      "with `brusio channels delete`, or unsubscribe a roaming peer from one",
                      GOSSIP_CHANNELS_MAX);
        return;
    }
    if (lack.of != STORE_LACK_NOTHING)
        lack_text(lack, reason);
    else if (strong != NULL && strong_full_members(strong) != 0)
        snprintf(reason, sizeof reason, "node %u is out of space",
                 node_set_first(strong_full_members(strong)));
    exchange_fail(exchange, outcome->status, name_of(ERR_FULL), "%s; %s", reason, outcome->advice);
}

// A suspect or a node that is marked as down also returns ERR_CUT_OFF while it can reach a quorum.
// Returns the message for such a node, or NULL.
static const char *exclusion_message(const struct host *host, struct problem *problem)
{
    const struct cluster_map *map = host_map(host);
    struct node_status status = host_status(host);
    const struct map_node *self = map != NULL ? cluster_map_node(map, status.self) : NULL;
    if (self != NULL && problem_find(host, PROBLEM_AWAITED_REPLICA, problem))
        return problem->text;
    if (self == NULL || self->state != NODE_DOWN)
        return NULL;
    if (self->down_reason == DOWN_BROKEN_LINK)
        return "this node is excluded because of a broken network link, and cannot forward the "
               "request: try another node; this node returns once it can reach all nodes that are "
               "up";
    if (self->down_reason == DOWN_SLOW_DISK)
        return "this node is excluded because its disk is slow, and cannot forward the request: "
               "try another node; this node returns once its disk has recovered";
    return status.cut_off_us == 0 ? "this node is marked as down, and cannot reach the key's "
                                    "primary: try another node"
                                  : NULL;
}

static bool is_copy_in_state(const struct exchange *exchange, enum subscription_state state)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    return gossip != NULL &&
           guest_request_copy_state(gossip, replica_find_named(gossip, exchange->asked_keyspace,
                                                               slice_of(NULL, 0))) == state;
}

void exchange_fail_reply(struct exchange *exchange, const struct reply *reply)
{
    enum err error = reply->error;
    struct outcome outcome = outcome_of(error);
    struct problem problem;
    const char *exclusion =
        error == ERR_CUT_OFF ? exclusion_message(exchange->front->host, &problem) : NULL;
    if (error == ERR_UNAVAILABLE && target_is_damaged(exchange))
        exchange_fail(exchange, outcome.status, name_of(error),
                      "this node's copy of keyspace \"%s\" is damaged; wait until a peer has "
                      "repaired it, or run `brusio verify` if it is the only member",
                      exchange->keyspace_path);
    else if (error == ERR_UNAVAILABLE && is_copy_in_state(exchange, SUBSCRIPTION_PAUSED))
        exchange_fail(
            exchange, outcome.status, name_of(error),
            "the cluster was restored without some of this device's decisions in keyspace "
            "\"%s\"; run `brusio keyspaces resume` there, and keep the device connected",
            exchange->keyspace_path);
    else if (error == ERR_UNAVAILABLE && (target_is_first_wins(exchange) ||
                                          is_copy_in_state(exchange, SUBSCRIPTION_DOWNLOADING)))
        exchange_fail(exchange, outcome.status, name_of(error),
                      "this node has not finished synchronizing keyspace \"%s\"; connect it to a "
                      "member, or use another node",
                      exchange->keyspace_path);
    else if (error == ERR_UNAVAILABLE)
        fail_awaiting(exchange, reply->awaited, &outcome);
    else if (exclusion != NULL)
        exchange_fail(exchange, outcome.status, name_of(error), "%s", exclusion);
    else if (error == ERR_FORBIDDEN && exchange->access.is_personal)
        exchange_fail(exchange, outcome.status, name_of(error),
                      "your role in this channel does not allow the request: /v1/channels lists "
                      "your channels");
    else if (error == ERR_FORBIDDEN && is_copy_in_state(exchange, SUBSCRIPTION_DELETED))
        exchange_fail(exchange, outcome.status, name_of(error),
                      "keyspace \"%s\" was deleted, so this copy is read-only: "
                      "ask an administrator for a new invitation",
                      exchange->keyspace_path);
    else if (error == ERR_FORBIDDEN && exchange->front->is_guest)
        exchange_fail(exchange, outcome.status, name_of(error),
                      "this node is a guest: it can only read the channels and keyspaces that it "
                      "was invited to, and write to those where it still has write access");
    else if (error == ERR_ROAMING && exchange->front->is_guest)
        exchange_fail(exchange, outcome.status, name_of(error),
                      "this node is a guest, and the request needs a cluster member: ask an "
                      "administrator of the cluster");
    else if (error == ERR_FULL && exchange->is_over_quota)
        personal_quota_fail(exchange);
    else if (error == ERR_FULL)
        fail_full(exchange, &outcome);
    else
        exchange_fail(exchange, outcome.status, name_of(error), "%s: %s", err_sentence(error),
                      outcome.advice);
    exchange->answer.retry_after_s = outcome.retry_after_s;
    if (error == ERR_MISMATCH)
        exchange->answer.tag = reply->stamp;
}

void exchange_fail_put(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_EXISTS && exchange_header(exchange, "Idempotency-Key").bytes != NULL)
        exchange_fail(exchange, 422, "reused",
                      "this Idempotency-Key was already used to write a different value: use a new "
                      "key for each write");
    else
        exchange_fail_reply(exchange, reply);
}
