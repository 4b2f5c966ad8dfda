// An optimistic keyspace, or channel, as this node keeps it: how far it is known to be stable,
// whether it is kept at all, and exchanges of it.
#include "core/first_wins/decisions.h"
#include "core/optimistic/gossip.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

// All answers here begin alike.
static json_t *begin_answer(const struct exchange *exchange)
{
    json_t *answer = exchange_success();
    members_put(answer, "name", json_string(exchange->keyspace_path));
    return answer;
}

// --- stability

// The number of what the primary has published last.
static json_t *number_json(struct stamp number)
{
    if (stamp_is_zero(number))
        return json_null();
    json_t *object = json_object();
    members_put_number(object, "epoch", number.counter);
    members_put_number(object, "sequence", number.id);
    return object;
}

static json_t *operations_json(const struct space *space)
{
    struct knowledge tentative;
    knowledge_init(&tentative);
    knowledge_missing(&space->known, &space->stable, &tentative);
    uint64_t queued = knowledge_dots(&space->queue.dots);
    json_t *object = json_object();
    members_put_number(object, "known", knowledge_dots(&space->known) + queued);
    members_put_number(object, "stable", knowledge_dots(&space->stable));
    members_put_number(object, "tentative", knowledge_dots(&tentative) + queued);
    members_put_number(object, "horizon", knowledge_dots(&space->horizon));
    members_put_number(object, "origins", knowledge_origins(&space->known));
    knowledge_release(&tentative);
    return object;
}

static json_t *versions_json(const struct space *space)
{
    json_t *object = json_object();
    members_put_number(object, "live", space->digests.total.count);
    members_put(object, "digest",
                json_sprintf("%016" PRIx64, digest_fold(&space->digests.total, 0)));
    members_put_number(object, "certificates", space->certificates);
    members_put_number(object, "covered", space->covered);
    return object;
}

void handle_stability(struct exchange *exchange)
{
    struct named named;
    if (!target_space(exchange, exchange->rest, &named))
        return;
    if (!access_has_all_of(&exchange->access, named.optimistic->id)) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
        return;
    }
    const struct replica *replica = target_replica(exchange, &named);
    if (replica == NULL)
        return;
    const struct space *space = &replica->space;
    json_t *answer = begin_answer(exchange);
    members_put(answer, "primary", node_to_json(named.optimistic->primary));
    members_put_number(answer, "primary_epoch", named.optimistic->primary_epoch);
    members_put(answer, "number", number_json(replica->stability_number));
    members_put(answer, "operations", operations_json(space));
    members_put(answer, "versions", versions_json(space));
    members_put_number(answer, "hot", rumor_count(&replica->rumor));
    members_put(answer, "damaged", json_boolean(space->damaged));
    if (named.optimistic->is_first_wins) {
        members_put(answer, "paused", json_boolean(named.optimistic->is_paused));
        members_put(answer, "stalled", json_boolean(decisions_are_stalled(replica)));
    }
    members_put_number(answer, "bad", space->bad);
    members_put_number(answer, "unfit", space->unfit);
    members_put_number(answer, "twins", space->twins);
    members_put_number(answer, "reissued", space->reissued);
    exchange_answer(exchange, 200, answer);
}

// --- subscriptions

static void succeed(struct exchange *exchange, unsigned status, const char *message)
{
    json_t *answer = begin_answer(exchange);
    members_put(answer, "message", json_string(message));
    exchange_answer(exchange, status, answer);
}

static void ask(struct exchange *exchange, enum request_kind kind, const struct named *named,
                uint64_t since, exchange_respond *respond)
{
    struct request request = {.kind = kind,
                              .keyspace = named->optimistic->id,
                              .channel = named->channel,
                              .bundle.since = since};
    exchange_ask(exchange, &request, respond);
}

static void respond_subscribe(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        succeed(exchange, 200, "subscribed; this node will fetch the data from its peers");
    else if (reply->error == ERR_BUSY)
        exchange_fail(exchange, 503, "busy",
                      "this node is still deleting its previous copy; retry shortly");
    else
        exchange_fail_reply(exchange, reply);
}

void handle_subscribe(struct exchange *exchange)
{
    struct named named;
    if (target_space(exchange, exchange->rest, &named))
        ask(exchange, REQUEST_SUBSCRIBE, &named, 0, respond_subscribe);
}

static void respond_unsubscribe(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        succeed(exchange, 200, "unsubscribed; this node no longer stores a copy");
    else if (reply->error == ERR_RETRY)
        exchange_fail(exchange, 409, "retry",
                      "cannot unsubscribe: some of this node's writes have not reached a member "
                      "yet; sync with a member, then retry");
    else if (reply->error == ERR_ILLEGAL)
        exchange_fail(exchange, 409, "illegal",
                      "cannot unsubscribe: a member stores every optimistic keyspace; only a "
                      "roaming peer can unsubscribe");
    else
        exchange_fail_reply(exchange, reply);
}

void handle_unsubscribe(struct exchange *exchange)
{
    struct named named;
    if (target_space(exchange, exchange->rest, &named) && target_replica(exchange, &named) != NULL)
        ask(exchange, REQUEST_UNSUBSCRIBE, &named, 0, respond_unsubscribe);
}

// --- exchanges

static void respond_exchange(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK || reply->error == ERR_EXISTS)
        succeed(exchange, 202, "the exchange has started");
    else if (reply->error == ERR_UNAVAILABLE)
        exchange_fail(
            exchange, 503, "unavailable",
            "cannot start a sync with a peer: no peer is available, or a sync is already running; "
            "see /v1/peers and retry later");
    else
        exchange_fail_reply(exchange, reply);
}

// The peer that the body names; 0 without one.
static bool take_peer(struct exchange *exchange, uint64_t *out)
{
    static const char *const names[] = {"peer"};
    struct errmsg problem;
    struct slice text;
    json_t *fields = NULL;
    bool good = false;
    *out = 0;
    if (exchange->body.length == 0)
        return true;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK ||
        members_only(fields, names, 1, &problem) != ERR_OK ||
        (members_have(fields, "peer") && members_text(fields, "peer", &text, &problem) != ERR_OK))
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    else
        good =
            !members_have(fields, "peer") || target_peer(exchange, "the field \"peer\"", text, out);
    json_decref(fields);
    return good;
}

static bool knows_peer(struct exchange *exchange, uint64_t peer)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    if (peer == 0 || peers_find(&gossip->peers, peer) != NULL)
        return true;
    exchange_fail(exchange, 404, "not_found",
                  "this node knows no peer with the given id; see /v1/peers");
    return false;
}

void handle_exchange(struct exchange *exchange)
{
    struct named named;
    uint64_t peer = 0;
    if (target_space(exchange, exchange->rest, &named) && take_peer(exchange, &peer) &&
        target_replica(exchange, &named) != NULL && knows_peer(exchange, peer))
        ask(exchange, REQUEST_EXCHANGE, &named, peer, respond_exchange);
}
