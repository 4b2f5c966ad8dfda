#include "front/http/server/conditions.h"

#include "base/check.h"
#include "front/http/server/entity_tag.h"

#include <stdlib.h>

// A conditional write is retried if another write changes the key first. This limits the attempts.
enum { TRIES_MAX = 16 };

// The combined contents of all If-Match lines, or of all If-None-Match lines.
struct condition_header {
    bool is_there;
    bool any; // `*`
    bool malformed;
    unsigned count;          // number of entity tags
    struct entity_tag first; // the first tag
    // If `looks` is set, the tags are compared with `present`, the key's current version.
    bool looks;
    struct entity_tag present;
    bool weakly; // weak tags can match too
    bool any_form;
    bool found;
    uint64_t found_form; // the greatest of the matching tags
};

static bool names(const struct condition_header *condition_header, const struct entity_tag *tag)
{
    return condition_header->looks && tag->is_ours && (condition_header->weakly || !tag->is_weak) &&
           stamp_compare(tag->stamp, condition_header->present.stamp) == 0 &&
           (condition_header->any_form || tag->form == condition_header->present.form);
}

static bool read_line(void *context, struct slice name, struct slice line)
{
    struct condition_header *condition_header = context;
    struct entity_tag tag;
    (void)name;
    condition_header->malformed |= condition_header->any; // `*` must be the only entry
    condition_header->is_there = true;
    if (slice_equal(line, slice_of_text("*"))) {
        condition_header->malformed |= condition_header->count > 0;
        condition_header->any = true;
        condition_header->found = condition_header->looks;
        return true;
    }
    while (entity_tag_next(&line, &tag)) {
        if (condition_header->count++ == 0)
            condition_header->first = tag;
        condition_header->found |= names(condition_header, &tag);
        if (names(condition_header, &tag) && tag.form > condition_header->found_form)
            condition_header->found_form = tag.form;
    }
    condition_header->malformed |= line.length > 0 || condition_header->count == 0;
    return true;
}

static const char IF_MATCH[] = "If-Match";
static const char IF_NONE_MATCH[] = "If-None-Match";

// Parses an If-Match or If-None-Match header and checks whether it matches `present`, the key's
// current version, which is NULL if the key does not exist.
static struct condition_header find(const struct exchange *exchange, const char *name,
                                    const struct entity_tag *present, bool any_form)
{
    struct condition_header condition_header = {
        .looks = present != NULL, .any_form = any_form, .weakly = name == IF_NONE_MATCH};
    if (present != NULL)
        condition_header.present = *present;
    if (exchange->has_conditions)
        exchange_headers(exchange, name, read_line, &condition_header);
    return condition_header;
}

bool conditions_take(struct exchange *exchange)
{
    const char *const names[] = {IF_MATCH, IF_NONE_MATCH};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (!find(exchange, names[i], NULL, false).malformed)
            continue;
        exchange_fail(
            exchange, 400, "invalid",
            "the header %s must be * or a comma-separated list of entity tags, such as \"5-1\"",
            names[i]);
        return false;
    }
    return true;
}

bool conditions_check_read(struct exchange *exchange, struct stamp stamp, uint64_t form)
{
    const struct entity_tag present = {.is_ours = true, .stamp = stamp, .form = form};
    struct condition_header match = find(exchange, IF_MATCH, &present, false);
    if (match.is_there && !match.found) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_MISMATCH, .stamp = stamp});
        return false;
    }
    exchange->answer.tag = stamp;
    exchange->answer.form = form;
    exchange->answer.is_unchanged = find(exchange, IF_NONE_MATCH, &present, false).found;
    return true;
}

// In an optimistic keyspace, a write replaces only the versions that its tag stands for (rule R6).
static void limit_to_seen(struct item_request *item, uint64_t form)
{
    item->versions_hash = (uint32_t)(form >> ENTITY_TAG_HASH_SHIFT);
    item->keeps_conflicts = item->versions_hash == 0;
}

// --- writes that must read the key first

struct checked_write {
    struct request request;
    exchange_respond *respond;
    unsigned tries;
    // A copy of the request's key, because the handler's copy does not outlive the call.
    uint8_t key[];
};

static void read_key(struct exchange *exchange);

static void on_written(struct exchange *exchange, const struct reply *reply)
{
    struct checked_write *checked_write = exchange->work;
    if (reply->error != ERR_MISMATCH)
        checked_write->respond(exchange, reply);
    else if (checked_write->tries < TRIES_MAX)
        read_key(exchange);
    else
        checked_write->respond(exchange, &(struct reply){.error = ERR_RETRY});
}

// Rejects a write whose preconditions failed. A write with an idempotency key may be a retry of a
// successful write, and must then get the original reply. Such a write is submitted with a version
// that never matches, which returns either the stored reply or ERR_MISMATCH.
static void conditions_refuse(struct exchange *exchange, struct stamp present)
{
    const struct checked_write *checked_write = exchange->work;
    if (operation_id_is_zero(checked_write->request.item.operation)) {
        checked_write->respond(exchange, &(struct reply){.error = ERR_MISMATCH, .stamp = present});
        return;
    }
    struct request request = checked_write->request;
    request.item.condition = CONDITION_STAMP;
    // never matches
    request.item.expected = (struct stamp){.counter = UINT64_MAX, .id = UINT64_MAX};
    exchange_ask(exchange, &request, checked_write->respond);
}

static void on_read(struct exchange *exchange, const struct reply *reply)
{
    struct checked_write *checked_write = exchange->work;
    bool exists =
        reply->error == ERR_OK || reply->error == ERR_TYPE || reply->error == ERR_TOO_LARGE;
    if (!exists && reply->error != ERR_NOT_FOUND) {
        checked_write->respond(exchange, reply);
        return;
    }
    const struct entity_tag version = {.is_ours = true, .stamp = reply->stamp};
    const struct entity_tag *present = exists ? &version : NULL;
    struct condition_header match = find(exchange, IF_MATCH, present, true);
    if ((match.is_there && !match.found) || find(exchange, IF_NONE_MATCH, present, true).found) {
        conditions_refuse(exchange, present == NULL ? (struct stamp){0} : version.stamp);
        return;
    }
    checked_write->request.item.condition = present == NULL ? CONDITION_ABSENT : CONDITION_STAMP;
    checked_write->request.item.expected = present == NULL ? (struct stamp){0} : version.stamp;
    if (match.count > 0)
        limit_to_seen(&checked_write->request.item, match.found_form);
    uint32_t hash = checked_write->request.item.versions_hash;
    if (hash != 0 && reply->versions_hash != 0 && hash != reply->versions_hash)
        conditions_refuse(exchange, version.stamp);
    else
        exchange_ask(exchange, &checked_write->request, on_written);
}

static void read_key(struct exchange *exchange)
{
    struct checked_write *checked_write = exchange->work;
    const struct request *write = &checked_write->request;
    const struct request request = {.kind = REQUEST_READ,
                                    .keyspace = write->keyspace,
                                    .channel = write->channel,
                                    .key = write->key};
    checked_write->tries++;
    exchange_ask(exchange, &request, on_read);
}

bool conditions_ask(struct exchange *exchange, const struct request *request,
                    exchange_respond *respond)
{
    struct request simple = *request;
    struct condition_header match = find(exchange, IF_MATCH, NULL, false);
    struct condition_header none = find(exchange, IF_NONE_MATCH, NULL, false);
    bool one_tag = match.count == 1 && match.first.is_ours && !match.first.is_weak;
    if (!match.is_there && none.any) {
        simple.item.condition = CONDITION_ABSENT;
    } else if (!none.is_there && match.any) {
        simple.item.condition = CONDITION_PRESENT;
    } else if (!none.is_there && one_tag) {
        simple.item.condition = CONDITION_STAMP;
        simple.item.expected = match.first.stamp;
        limit_to_seen(&simple.item, match.first.form);
    } else if (match.is_there || none.is_there) {
        struct checked_write *checked_write =
            memory_zeroed(1, sizeof *checked_write + request->key.length);
        checked_write->request = *request;
        checked_write->respond = respond;
        memcpy(checked_write->key, request->key.bytes, request->key.length);
        checked_write->request.key.bytes = checked_write->key;
        CHECK(exchange->work == NULL);
        exchange->work = checked_write;
        exchange->end_work = free;
        exchange->keeps_body = true;
        read_key(exchange);
        return true;
    }
    exchange_ask(exchange, &simple, respond);
    return false;
}
