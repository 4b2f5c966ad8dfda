// Keys and values of optimistic keyspaces: read and written at this node, with the
// versions that are in conflict.
#include "base/hash.h"
#include "core/space/outcome.h"
#include "front/http/server/entity_tag.h"
#include "front/http/server/offload.h"
#include "front/http/server/conditions.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"
#include "front/http/server/target.h"

#include <inttypes.h>

// --- reading

static const char *state_name(bool is_stable)
{
    return is_stable ? "stable" : "tentative";
}

static void fail_read(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND)
        exchange_fail(
            exchange, 404, "not_found",
            exchange->only_stable
                ? "this node has no stable version of the key (one confirmed by the primary) yet; "
                  "read it without view=stable"
                : "no such key");
    else if (reply->error == ERR_UNAVAILABLE && exchange->only_stable &&
             !target_is_damaged(exchange) && !target_is_first_wins(exchange))
        exchange_fail(
            exchange, 503, "unavailable",
            "this node does not have the key's stable version (the one confirmed by the primary), "
            "because a newer version arrived first; read from the keyspace's primary, or without "
            "view=stable");
    else
        exchange_fail_reply(exchange, reply);
}

// How many versions there are beside the one that was read. False, and answered, when none was, or
// when the bytes are bad.
static bool count_conflicts(struct exchange *exchange, const struct reply *reply, unsigned *out)
{
    struct cursor in = cursor_of(reply->versions);
    struct version_entry entry;
    *out = 0;
    if (reply->error != ERR_OK) {
        fail_read(exchange, reply);
        return false;
    }
    while (version_entry_next(&in, &entry))
        *out += 1;
    if (reply->conflicts > *out)
        *out = reply->conflicts;
    if (!in.failed)
        return true;
    exchange_fail(exchange, 500, "corrupt",
                  "the stored versions of the key are damaged; check this node's log");
    return false;
}

// What the headers say of the version that was read. False, and answered, when it is not the one
// that was asked for.
static bool say_version(struct exchange *exchange, const struct reply *reply, unsigned conflicts,
                        uint64_t form)
{
    exchange->answer.state = state_name(reply->is_stable);
    exchange->answer.conflicts = conflicts;
    exchange->answer.expiry_ms = reply->expiry_ms;
    return conditions_check_read(exchange, reply->stamp, form);
}

static void respond_bytes(struct exchange *exchange, const struct reply *reply)
{
    unsigned conflicts;
    if (count_conflicts(exchange, reply, &conflicts) && say_version(exchange, reply, conflicts, 0))
        exchange_bytes(exchange, 200, "application/octet-stream", reply->value);
}

// The fields of a version, without braces.
static void append_version(struct buf *out, const struct version_entry *version)
{
    char stamp[STAMP_TEXT_BYTES];
    stamp_format(version->stamp, stamp);
    json_append_bytes(out, "value", version->value);
    buf_append_format(out, ",\"version\":\"%s\",\"state\":\"%s\"", stamp,
                      state_name(version->is_stable));
    lifetime_append_member(out, version->expiry_ms);
}

static void render_versions(struct buf *out, struct slice key, const struct reply *reply)
{
    struct version_entry version = {.stamp = reply->stamp,
                                    .is_stable = reply->is_stable,
                                    .expiry_ms = reply->expiry_ms,
                                    .value = reply->value};
    json_append_raw(out, "{\"status\":\"success\",");
    json_append_bytes(out, "key", key);
    json_append_raw(out, ",");
    append_version(out, &version);
    json_append_raw(out, ",\"conflicts\":[");
    struct cursor in = cursor_of(reply->versions);
    for (bool first = true; version_entry_next(&in, &version); first = false) {
        buf_append_format(out, first ? "{" : ",{");
        append_version(out, &version);
        json_append_raw(out, "}");
    }
    buf_append_format(out, "],\"conflicts_total\":%" PRIu32 "}", reply->conflicts);
}

// What the JSON says beside the version itself, as one number: conflicts come and go.
static uint64_t form_of(const struct reply *reply)
{
    uint64_t form = hash64(reply->versions, reply->expiry_ms << 1 | reply->is_stable);
    form = (uint64_t)reply->versions_hash << ENTITY_TAG_HASH_SHIFT | (uint32_t)form;
    return form == 0 ? 1 : form;
}

static void respond_json(struct exchange *exchange, const struct reply *reply)
{
    unsigned conflicts;
    if (count_conflicts(exchange, reply, &conflicts) &&
        say_version(exchange, reply, conflicts, form_of(reply)))
        offload_answer(exchange, reply, render_versions);
}

// Whether a header Accept names JSON itself, with or without parameters.
static bool take_format(struct exchange *exchange, bool *json)
{
    struct slice text = exchange_argument(exchange, "format");
    *json = text.bytes != NULL || exchange_names_json(exchange, "Accept");
    if (text.bytes == NULL || slice_equal(text, slice_of_text("json")))
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the format must be json; omit it to get the raw value");
    return false;
}

static bool take_view(struct exchange *exchange, bool *only_stable)
{
    struct slice text = exchange_argument(exchange, "view");
    *only_stable = slice_equal(text, slice_of_text("stable"));
    if (text.bytes == NULL || *only_stable || slice_equal(text, slice_of_text("latest")))
        return true;
    exchange_fail(exchange, 400, "invalid", "the view must be latest or stable");
    return false;
}

static bool refuse_consistency(struct exchange *exchange)
{
    if (exchange_argument(exchange, "consistency").bytes == NULL)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the parameter consistency is for strong keyspaces only, and this "
                  "keyspace is optimistic; use view=latest or view=stable");
    return false;
}

void ask_optimistic_get(struct exchange *exchange, struct request *request)
{
    bool json = false;
    if (!refuse_consistency(exchange) || !take_view(exchange, &request->only_stable) ||
        !take_format(exchange, &json) || !target_after(exchange, &request->item.expected))
        return;
    exchange->only_stable = request->only_stable;
    exchange->answer.vary = "Accept";
    exchange_ask(exchange, request, json ? respond_json : respond_bytes);
}

// --- writing

// The client needs the version to ask for the write's outcome.
static void mark_state(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK || !target_is_first_wins(exchange))
        return;
    exchange->answer.tag = reply->stamp;
    exchange->answer.state = state_name(reply->is_stable);
}

static void fail_write(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_INVALID && target_is_first_wins(exchange))
        exchange_fail(exchange, 400, "invalid",
                      "a key of a first-wins keyspace must have at most %u bytes, and must not "
                      "start with two bytes 0xff",
                      FIRST_WINS_KEY_BYTES_MAX);
    else if (reply->error == ERR_TOO_LARGE && target_is_first_wins(exchange))
        exchange_fail(exchange, 413, "too_large",
                      "a first-wins keyspace allows %u MiB per value and %u tentative writes per "
                      "key; shorten the value, or synchronize this node with the primary",
                      FIRST_WINS_VALUE_BYTES_MAX >> 20, FIRST_WINS_TENTATIVE_MAX);
    else if (reply->error == ERR_DENIED)
        exchange_fail(exchange, 403, "denied",
                      "writes to this keyspace are signed, so this node can write only keys that "
                      "start with the fingerprint of its own signing key");
    else if (reply->error == ERR_INVALID)
        exchange_fail(exchange, 400, "invalid",
                      "the key or the value is not valid for this keyspace");
    else if (reply->error == ERR_TOO_LARGE)
        exchange_fail(exchange, 413, "too_large",
                      "the value is too large, or the key has more conflicting versions than one "
                      "write can replace");
    else
        exchange_fail_reply(exchange, reply);
}

static void respond_put(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        fail_write(exchange, reply);
        return;
    }
    exchange_empty(exchange, reply->existed ? 204 : 201);
    exchange->answer.tag = reply->stamp;
    mark_state(exchange, reply);
}

static void respond_delete(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND)
        exchange_fail(exchange, 404, "not_found", "no such key; nothing was deleted");
    else if (reply->error != ERR_OK)
        fail_write(exchange, reply);
    else
        exchange_empty(exchange, 204);
    mark_state(exchange, reply);
}

void ask_optimistic_write(struct exchange *exchange, struct request *request)
{
    // It could not be kept: this node alone takes the write, and remembers no ids.
    if (exchange_header(exchange, "Idempotency-Key").bytes != NULL) {
        exchange_fail(exchange, 400, "invalid",
                      "optimistic keyspaces do not support Idempotency-Key; use If-Match or "
                      "If-None-Match instead");
        return;
    }
    if (exchange_argument(exchange, "wait").bytes != NULL) {
        exchange_fail(exchange, 400, "invalid",
                      "a write does not wait for its outcome; omit the parameter wait, and pass "
                      "it to /v1/writes with the write's ETag");
        return;
    }
    // When it expires is reckoned here, once, from the time at which it was asked.
    if (!lifetime_take_expiry(exchange, request, &request->item.expiry_ms))
        return;
    request->outcome_wait = OUTCOME_WAIT_IF_CONNECTED;
    conditions_ask(exchange, request, request->kind == REQUEST_PUT ? respond_put : respond_delete);
}
