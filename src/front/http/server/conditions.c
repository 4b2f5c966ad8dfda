#include "front/http/server/conditions.h"

#include "base/check.h"
#include "front/http/server/entity_tag.h"

#include <stdlib.h>

// How often a conditional write is attempted when concurrent writes keep changing the key.
enum { TRIES_MAX = 16 };

// The combined contents of all If-Match lines, or of all If-None-Match lines.
struct wanted {
    bool is_there;
    bool any; // `*`
    bool malformed;
    unsigned count; // number of tags
    struct entity_tag first; // the first tag
    // If `looks` is set, the tags are compared with `present`, the key's current version.
    bool looks;
    struct entity_tag present;
    bool weakly; // weak tags can match too
    bool any_form;
    bool found;
};

static bool names(const struct wanted *wanted, const struct entity_tag *tag)
{
    return wanted->looks && tag->is_ours && (wanted->weakly || !tag->is_weak) &&
           stamp_compare(tag->stamp, wanted->present.stamp) == 0 &&
           (wanted->any_form || tag->form == wanted->present.form);
}

static bool read_line(void *context, struct slice name, struct slice line)
{
    struct wanted *wanted = context;
    struct entity_tag tag;
    (void)name;
    wanted->malformed |= wanted->any; // `*` must be the only entry
    wanted->is_there = true;
    if (slice_equal(line, slice_of_text("*"))) {
        wanted->malformed |= wanted->count > 0;
        wanted->any = true;
        wanted->found = wanted->looks;
        return true;
    }
    while (entity_tag_next(&line, &tag)) {
        if (wanted->count++ == 0)
            wanted->first = tag;
        wanted->found |= names(wanted, &tag);
    }
    wanted->malformed |= line.length > 0 || wanted->count == 0;
    return true;
}

static const char IF_MATCH[] = "If-Match";
static const char IF_NONE_MATCH[] = "If-None-Match";

// Parses a header and checks whether it matches `present`, which is NULL if the key does not exist.
static struct wanted find(const struct exchange *exchange, const char *name,
                          const struct entity_tag *present, bool any_form)
{
    struct wanted wanted = {
        .looks = present != NULL, .any_form = any_form, .weakly = name == IF_NONE_MATCH};
    if (present != NULL)
        wanted.present = *present;
    if (exchange->has_conditions)
        exchange_headers(exchange, name, read_line, &wanted);
    return wanted;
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

bool conditions_settle(struct exchange *exchange, struct stamp stamp, uint64_t form)
{
    const struct entity_tag present = {.is_ours = true, .stamp = stamp, .form = form};
    struct wanted match = find(exchange, IF_MATCH, &present, false);
    if (match.is_there && !match.found) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_MISMATCH, .stamp = stamp});
        return false;
    }
    exchange->answer.tag = stamp;
    exchange->answer.form = form;
    exchange->answer.is_unchanged = find(exchange, IF_NONE_MATCH, &present, false).found;
    return true;
}

// --- writes that must read the key first

struct careful {
    struct request request;
    exchange_respond *respond;
    unsigned tries;
};

static void look(struct exchange *exchange);

static void on_written(struct exchange *exchange, const struct reply *reply)
{
    struct careful *careful = exchange->work;
    if (reply->error != ERR_MISMATCH)
        careful->respond(exchange, reply);
    else if (careful->tries < TRIES_MAX)
        look(exchange);
    else
        careful->respond(exchange, &(struct reply){.error = ERR_RETRY});
}

// Called when the preconditions fail. A write with an idempotency key may be a retry of one that
// succeeded, so it is submitted with an impossible version to obtain the stored reply.
static void refuse(struct exchange *exchange, struct stamp present)
{
    const struct careful *careful = exchange->work;
    if (operation_id_is_zero(careful->request.operation)) {
        careful->respond(exchange, &(struct reply){.error = ERR_MISMATCH, .stamp = present});
        return;
    }
    struct request request = careful->request;
    request.condition = CONDITION_STAMP;
    request.expected = (struct stamp){.counter = UINT64_MAX, .id = UINT64_MAX}; // never matches
    exchange_ask(exchange, &request, careful->respond);
}

static void on_looked(struct exchange *exchange, const struct reply *reply)
{
    struct careful *careful = exchange->work;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND) {
        careful->respond(exchange, reply);
        return;
    }
    const struct entity_tag version = {.is_ours = true, .stamp = reply->stamp};
    const struct entity_tag *present = reply->error == ERR_OK ? &version : NULL;
    struct wanted match = find(exchange, IF_MATCH, present, true);
    if ((match.is_there && !match.found) || find(exchange, IF_NONE_MATCH, present, true).found) {
        refuse(exchange, present == NULL ? (struct stamp){0} : version.stamp);
        return;
    }
    careful->request.condition = present == NULL ? CONDITION_ABSENT : CONDITION_STAMP;
    careful->request.expected = present == NULL ? (struct stamp){0} : version.stamp;
    exchange_ask(exchange, &careful->request, on_written);
}

static void look(struct exchange *exchange)
{
    struct careful *careful = exchange->work;
    const struct request *write = &careful->request;
    const struct request request = {.kind = REQUEST_READ,
                                    .keyspace = write->keyspace,
                                    .channel = write->channel,
                                    .key = write->key,
                                    .now_ms = write->now_ms};
    careful->tries++;
    exchange_ask(exchange, &request, on_looked);
}

bool conditions_ask(struct exchange *exchange, const struct request *request,
                    exchange_respond *respond)
{
    struct request simple = *request;
    struct wanted match = find(exchange, IF_MATCH, NULL, false);
    struct wanted none = find(exchange, IF_NONE_MATCH, NULL, false);
    bool one_tag = match.count == 1 && match.first.is_ours && !match.first.is_weak;
    if (!match.is_there && none.any) {
        simple.condition = CONDITION_ABSENT;
    } else if (!none.is_there && match.any) {
        simple.condition = CONDITION_PRESENT;
    } else if (!none.is_there && one_tag) {
        simple.condition = CONDITION_STAMP;
        simple.expected = match.first.stamp;
    } else if (match.is_there || none.is_there) {
        struct careful *careful = memory_zeroed(1, sizeof *careful);
        *careful = (struct careful){.request = *request, .respond = respond};
        CHECK(exchange->work == NULL);
        exchange->work = careful;
        exchange->end_work = free;
        exchange->keeps_body = true;
        look(exchange);
        return true;
    }
    exchange_ask(exchange, &simple, respond);
    return false;
}
