// The operations of an optimistic keyspace, or channel, as bytes that can be carried as a file.
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

// --- export

static void respond_export(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange_bytes(exchange, 200, "application/octet-stream", reply->value);
    else if (reply->error == ERR_NOT_FOUND)
        exchange_fail(exchange, 404, "not_found",
                      "this node does not know which writes the peer in \"since\" already has; see "
                      "/v1/peers, or use since=all");
    else if (reply->error == ERR_TOO_LARGE)
        exchange_fail(exchange, 413, "too_large",
                      "the bundle would exceed the limit of 32 MiB; pass since=<peer id> to "
                      "omit the writes that the receiving peer already has");
    else
        exchange_fail_reply(exchange, reply);
}

// The peer that the bundle is for, 0 for anybody.
static bool take_since(struct exchange *exchange, uint64_t *out)
{
    struct slice text = exchange_argument(exchange, "since");
    *out = 0;
    return text.bytes == NULL || slice_equal(text, slice_of_text("all")) ||
           target_peer(exchange, "the parameter \"since\", unless it is \"all\",", text, out);
}

void handle_bundle_export(struct exchange *exchange)
{
    struct named named;
    struct clock clock = exchange->front->clock;
    struct request request = {.kind = REQUEST_EXPORT, .now_ms = clock.ops->wall_ms(clock.self)};
    if (!target_space(exchange, exchange->rest, &named) || !take_since(exchange, &request.since) ||
        target_replica(exchange, &named) == NULL)
        return;
    request.keyspace = named.optimistic->id;
    request.channel = named.channel;
    exchange_ask(exchange, &request, respond_export);
}

// --- import

static void fail_import(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_CORRUPT || reply->error == ERR_INVALID)
        exchange_fail(exchange, 400, "corrupt",
                      "the body is not a bundle, or the bundle is damaged; export it again");
    else if (reply->error == ERR_VERSION)
        exchange_fail(exchange, 400, "version",
                      "a newer release wrote this bundle; upgrade this node first");
    else if (reply->error == ERR_FOREIGN)
        exchange_fail(exchange, 409, "foreign",
                      "this bundle belongs to another keyspace or cluster; import it into the "
                      "keyspace that it was exported from");
    else
        exchange_fail_reply(exchange, reply);
}

static void respond_import(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        fail_import(exchange, reply);
        return;
    }
    const struct bundle_counts *counts = &reply->bundle;
    json_t *answer = exchange_success();
    members_put(answer, "name", json_string(exchange->keyspace_path));
    members_put(
        answer, "message",
        json_string(
            counts->closed
                ? "the bundle was imported completely"
                : "the bundle was imported, but some writes were rejected or earlier writes "
                  "are missing; sync with a peer, or also import an older bundle"));
    members_put_number(answer, "operations", counts->operations);
    members_put_number(answer, "news", counts->news);
    members_put(answer, "closed", json_boolean(counts->closed));
    exchange_answer(exchange, 200, answer);
}

void handle_bundle_import(struct exchange *exchange)
{
    struct named named;
    struct request request = {.kind = REQUEST_IMPORT, .value = buf_slice(&exchange->body)};
    if (!target_space(exchange, exchange->rest, &named) || target_replica(exchange, &named) == NULL)
        return;
    if (request.value.length == 0) {
        exchange_fail(exchange, 400, "invalid",
                      "the body is empty; send the contents of a bundle file");
        return;
    }
    request.keyspace = named.optimistic->id;
    request.channel = named.channel;
    exchange_ask(exchange, &request, respond_import);
}
