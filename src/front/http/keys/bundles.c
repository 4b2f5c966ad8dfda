// Exports and imports bundles, which are files with the operations of one optimistic keyspace or
// channel. Both directions stream: each request to the host transfers one piece of the bundle.
#include "base/check.h"
#include "base/percent.h"
#include "base/text.h"
#include "front/http/server/handlers.h"
#include "front/http/server/stream.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <stdlib.h>

struct transfer {
    struct exchange *exchange; // borrowed; owns the transfer
    struct request request;    // the next request to the host
    uint8_t channel[KEYSPACE_NAME_BYTES_MAX];
    bool is_complete;
};

// Frees the node's resources at once if the client disconnected in the middle of a bundle.
static void end_transfer(void *work)
{
    struct transfer *transfer = work;
    struct front *front = transfer->exchange->front;
    struct request *request = &transfer->request;
    if (front != NULL && !transfer->is_complete && request->bundle.piece.offset > 0) {
        request->kind = REQUEST_EXPORT;
        request->bundle.piece.cancels = true;
        host_request(front->host, request, host_ignore_reply, NULL);
    }
    free(transfer);
}

// Like target_space, but also finds control channels, which only a backup may address.
static bool target_any_space(struct exchange *exchange, struct named *out)
{
    static const char prefix[] = KEYSPACE_CONTROL "/";
    const struct cluster_map *map = host_map(exchange->front->host);
    char *path = exchange->keyspace_path;
    size_t length;
    if (map == NULL ||
        percent_decode(exchange->rest, (uint8_t *)path, KEYSPACE_PATH_BYTES_MAX, &length) !=
            ERR_OK ||
        !text_begins(slice_of(path, length), prefix))
        return target_space(exchange, exchange->rest, out);
    path[length] = '\0';
    *out = (struct named){.optimistic =
                              cluster_map_optimistic_named(map, slice_of_text(KEYSPACE_CONTROL)),
                          .channel = slice_of(path + strlen(prefix), length - strlen(prefix))};
    return (out->optimistic != NULL && keyspace_name_is_valid(out->channel)) ||
           target_space(exchange, exchange->rest, out);
}

static struct transfer *new_transfer(struct exchange *exchange, enum request_kind kind,
                                     struct named named)
{
    struct transfer *transfer = memory_zeroed(1, sizeof *transfer);
    uint8_t *channel = transfer->channel;
    CHECK(named.channel.length <= sizeof transfer->channel);
    transfer->exchange = exchange;
    transfer->request = (struct request){.kind = kind,
                                         .keyspace = named.optimistic->id,
                                         .channel = slice_copy_to(&channel, named.channel),
                                         .bundle.piece = {.transfer = (uintptr_t)transfer}};
    exchange->work = transfer;
    exchange->end_work = end_transfer;
    return transfer;
}

// Returns NULL after it has answered with an error.
static struct transfer *begin_transfer(struct exchange *exchange, enum request_kind kind)
{
    struct named named;
    if (!target_space(exchange, exchange->rest, &named) || target_replica(exchange, &named) == NULL)
        return NULL;
    return new_transfer(exchange, kind, named);
}

// --- export

static bool is_complete(const struct exchange *exchange)
{
    const struct transfer *transfer = exchange->work;
    return transfer->is_complete;
}

static bool has_more(const struct exchange *exchange)
{
    return !is_complete(exchange);
}

static void count_piece(struct transfer *transfer, const struct reply *reply)
{
    transfer->request.bundle.piece.offset += reply->value.length;
    transfer->is_complete = reply->bundle.closed;
}

static void respond_next_piece(struct exchange *exchange, const struct reply *reply)
{
    // The node was paused and has not processed the request. The stream asks again.
    if (reply->error == ERR_RETRY)
        return;
    if (reply->error == ERR_OK) {
        count_piece(exchange->work, reply);
        buf_append_slice(stream_out(exchange), reply->value);
    }
    if (reply->error != ERR_OK || is_complete(exchange))
        stream_end(exchange);
}

static void ask_next_piece(struct exchange *exchange)
{
    struct transfer *transfer = exchange->work;
    exchange_ask(exchange, &transfer->request, respond_next_piece);
}

static void respond_first_piece(struct exchange *exchange, const struct reply *reply)
{
    static const struct stream_source source = {.content_type = "application/octet-stream",
                                                .beat = "",
                                                .is_ready = has_more,
                                                .fill = ask_next_piece,
                                                .is_complete = is_complete};
    if (reply->error == ERR_NOT_FOUND) {
        exchange_fail(exchange, 404, "not_found",
                      "cannot export only the writes that the peer named by \"since\" lacks: this "
                      "node does not know which writes it has; see /v1/peers, or use since=all");
        return;
    }
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    count_piece(exchange->work, reply);
    if (is_complete(exchange))
        exchange_bytes(exchange, 200, source.content_type, reply->value);
    else if (stream_begin(exchange, &source))
        buf_append_slice(stream_out(exchange), reply->value);
}

// The peer that the bundle is for, 0 for anybody.
static bool take_since(struct exchange *exchange, uint64_t *out)
{
    struct slice text = exchange_argument(exchange, "since");
    *out = 0;
    return text.bytes == NULL || slice_equal(text, slice_of_text("all")) ||
           target_peer(exchange, "the parameter \"since\", unless it is \"all\",", text, out);
}

static void ask_first_piece(struct exchange *exchange, struct transfer *transfer)
{
    struct clock clock = exchange->front->clock;
    transfer->request.now_ms = clock.ops->wall_ms(clock.self);
    exchange_ask(exchange, &transfer->request, respond_first_piece);
}

void handle_bundle_export(struct exchange *exchange)
{
    struct transfer *transfer = begin_transfer(exchange, REQUEST_EXPORT);
    if (transfer != NULL && take_since(exchange, &transfer->request.bundle.since))
        ask_first_piece(exchange, transfer);
}

void handle_replica_export(struct exchange *exchange)
{
    struct named named;
    if (!target_any_space(exchange, &named) || target_replica(exchange, &named) == NULL)
        return;
    struct transfer *transfer = new_transfer(exchange, REQUEST_EXPORT, named);
    transfer->request.bundle.restores = true;
    ask_first_piece(exchange, transfer);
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
    if (exchange->body_continues)
        return;
    struct transfer *transfer = exchange->work;
    const struct bundle_counts *counts = &reply->bundle;
    transfer->is_complete = true;
    json_t *answer = exchange_success();
    members_put(answer, "name", json_string(exchange->keyspace_path));
    members_put(
        answer, "message",
        json_string(
            counts->closed
                ? "the bundle was imported completely"
                : "the bundle was imported, but some writes were rejected or earlier writes "
                  "are missing; to get them, sync with a peer, import an earlier bundle, or "
                  "repeat the import with an admin token"));
    members_put_number(answer, "operations", counts->operations);
    members_put_number(answer, "news", counts->news);
    members_put(answer, "closed", json_boolean(counts->closed));
    exchange_answer(exchange, 200, answer);
}

// Called once per piece of the body (upload.h).
void handle_bundle_import(struct exchange *exchange)
{
    struct transfer *transfer =
        exchange->work != NULL ? exchange->work : begin_transfer(exchange, REQUEST_IMPORT);
    if (transfer == NULL)
        return;
    if (exchange->body.length == 0) {
        exchange_fail(exchange, 400, "invalid",
                      "the body is empty; send the contents of a bundle file");
        return;
    }
    struct request request = transfer->request;
    request.value = buf_slice(&exchange->body);
    request.bundle.piece.has_more = exchange->body_continues;
    request.bundle.is_untrusted = exchange->access.permit.role != ROLE_ADMIN;
    transfer->request.bundle.piece.offset += request.value.length;
    exchange_ask(exchange, &request, respond_import);
}

// An interrupted restore of a whole cluster may import the same replica again.
static bool begin_restore(struct exchange *exchange)
{
    struct named named;
    if (!target_any_space(exchange, &named))
        return false;
    const struct replica *replica = named_replica(exchange, &named);
    if (replica != NULL && !knowledge_is_empty(&replica->space.known) &&
        !lineage_is_restoring(&host_map(exchange->front->host)->lineage)) {
        exchange_fail(exchange, 409, "exists",
                      "the keyspace has a history of its own; delete it before the restore");
        return false;
    }
    new_transfer(exchange, REQUEST_IMPORT, named)->request.bundle.restores = true;
    return true;
}

void handle_replica_import(struct exchange *exchange)
{
    if (exchange->work != NULL || begin_restore(exchange))
        handle_bundle_import(exchange);
}
