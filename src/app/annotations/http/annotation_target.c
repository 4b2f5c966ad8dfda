#include "app/annotations/http/annotation_target.h"

#include "app/annotations/http/author_names.h"
#include "base/check.h"
#include "base/percent.h"
#include "front/http/server/offload.h"
#include "front/http/server/personal.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

// --- the family

bool annotation_family(struct exchange *exchange, uint32_t *family, bool *found)
{
    const struct cluster_map *map = target_map(exchange);
    struct slice name = slice_of_text(ANNOTATION_FAMILY);
    *found = false;
    if (map == NULL)
        return false;
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic_named(map, name);
    bool fits = optimistic == NULL || (optimistic->is_family && optimistic->is_signed);
    if (!fits || cluster_map_keyspace_named(map, name) != NULL) {
        exchange_fail(
            exchange, 409, "exists",
            "the keyspace \"" ANNOTATION_FAMILY
            "\" exists, but is not a family of signed channels; annotations need that name for "
            "their own keyspace");
        return false;
    }
    *found = optimistic != NULL;
    *family = optimistic != NULL ? optimistic->id : 0;
    return true;
}

static void respond_make(struct exchange *exchange, const struct reply *reply)
{
    // Somebody else may have made it meanwhile.
    if (reply->error != ERR_OK && reply->error != ERR_EXISTS)
        exchange_fail_reply(exchange, reply);
    else
        exchange->step(exchange);
}

void annotation_family_make(struct exchange *exchange, exchange_step *then)
{
    uint32_t family;
    bool found;
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    if (!annotation_family(exchange, &family, &found))
        return;
    if (found) {
        then(exchange);
        return;
    }
    struct optimistic_keyspace *optimistic = &change.optimistic;
    optimistic->is_family = true;
    optimistic->is_signed = true;
    snprintf(optimistic->name, sizeof optimistic->name, "%s", ANNOTATION_FAMILY);
    snprintf(change.name, sizeof change.name, "%s", ANNOTATION_FAMILY);
    if (getrandom(&optimistic->secret, sizeof optimistic->secret, 0) !=
        (ssize_t)sizeof optimistic->secret) {
        exchange_fail(exchange, 500, "io", "cannot get random bytes from the operating system: %s",
                      strerror(errno));
        return;
    }
    exchange->step = then;
    exchange_ask(exchange, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                 respond_make);
}

bool annotation_author(struct exchange *exchange, struct signing_key *out)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    if (exchange->person != NULL) {
        *out = signing_key_of(&exchange->person->secret);
        return true;
    }
    if (gossip == NULL || gossip->author == NULL) {
        exchange_fail(exchange, 503, "unavailable",
                      "this node has no signing key yet: retry later");
        return false;
    }
    *out = signing_key_of(gossip->author);
    return true;
}

uint64_t annotation_wall_ms(const struct exchange *exchange)
{
    const struct clock *clock = &exchange->front->clock;
    return clock->ops->wall_ms(clock->self);
}

bool annotation_may_moderate(struct exchange *exchange, struct slice channel)
{
    if (exchange->access.permit.role == ROLE_ADMIN ||
        personal_role(exchange, channel) == CHANNEL_ROLE_MODERATE)
        return true;
    exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
    exchange_fail(exchange, 403, "forbidden",
                  "this request requires an admin token, or a person who moderates the channel");
    return false;
}

// --- what the path, the query and the body say

bool annotation_take_id(struct exchange *exchange, struct slice text, struct annotation_id *out)
{
    if (annotation_id_parse(text, out) == ERR_OK)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the id must be 32 hexadecimal digits, a dash and 16 more digits, in lower "
                  "case");
    return false;
}

bool annotation_take_channel(struct exchange *exchange, struct annotation_target *target)
{
    struct errmsg problem;
    struct slice text = exchange_argument(exchange, "channel");
    target->channel_length = 0;
    if (text.bytes == NULL)
        return true;
    enum err error =
        percent_decode(text, target->channel, sizeof target->channel, &target->channel_length);
    if (error != ERR_OK)
        errmsg_set(&problem, error, "the channel name is too long or has invalid percent-encoding");
    else
        error =
            annotation_check_channel(slice_of(target->channel, target->channel_length), &problem);
    if (error != ERR_OK)
        annotation_fail(exchange, error, &problem);
    return error == ERR_OK;
}

struct arguments {
    const char *const *names;
    size_t count;
    bool good;
};

static bool check_argument(void *context, struct slice name, struct slice value)
{
    struct arguments *arguments = context;
    (void)value;
    arguments->good = false;
    for (size_t i = 0; i < arguments->count; i++)
        arguments->good |= slice_equal(name, slice_of_text(arguments->names[i]));
    return arguments->good;
}

bool annotation_arguments_only(struct exchange *exchange, const char *const *names, size_t count)
{
    struct arguments arguments = {.names = names, .count = count, .good = true};
    exchange_arguments(exchange, check_argument, &arguments);
    if (!arguments.good)
        exchange_fail(exchange, 400, "invalid", "unknown query argument: see /openapi.json");
    return arguments.good;
}

struct setting {
    struct annotation_query *query;
    const char *skipped;
    struct errmsg problem;
    enum err error;
};

static bool set_argument(void *context, struct slice name, struct slice value)
{
    struct setting *setting = context;
    uint8_t bytes[LINK_BYTES_MAX + 1];
    size_t length = 0;
    if (setting->skipped != NULL && slice_equal(name, slice_of_text(setting->skipped)))
        return true;
    setting->error = percent_decode(value, bytes, sizeof bytes, &length);
    if (setting->error == ERR_OK)
        setting->error =
            annotation_query_set(setting->query, name, slice_of(bytes, length), &setting->problem);
    else
        errmsg_set(&setting->problem, setting->error,
                   "the argument \"%.*s\" is too long or has invalid percent-encoding",
                   name.length < 64 ? (int)name.length : 64, (const char *)name.bytes);
    return setting->error == ERR_OK;
}

bool annotation_take_query(struct exchange *exchange, struct annotation_query *query)
{
    return annotation_take_query_except(exchange, NULL, query);
}

bool annotation_take_query_except(struct exchange *exchange, const char *skipped,
                                  struct annotation_query *query)
{
    struct setting setting = {.query = query, .skipped = skipped, .error = ERR_OK};
    exchange_arguments(exchange, set_argument, &setting);
    if (setting.error == ERR_OK)
        setting.error = annotation_query_check(query, &setting.problem);
    if (setting.error != ERR_OK)
        annotation_fail(exchange, setting.error, &setting.problem);
    return setting.error == ERR_OK;
}

// Each line of the text ends with a newline alone, whatever the writer's system ends it with.
static void mend_lines(json_t *fields)
{
    const json_t *text = json_object_get(fields, "text");
    size_t length = json_string_length(text);
    struct buf mended;
    if (length == 0 || memchr(json_string_value(text), '\r', length) == NULL)
        return;
    buf_init(&mended, length);
    const char *bytes = json_string_value(text);
    for (size_t i = 0; i < length; i++)
        if (bytes[i] != '\r' || i + 1 == length || bytes[i + 1] != '\n')
            buf_append_u8(&mended, bytes[i] == '\r' ? '\n' : (uint8_t)bytes[i]);
    members_put(fields, "text", json_stringn((const char *)mended.bytes, mended.length));
    buf_release(&mended);
}

json_t *annotation_body(struct exchange *exchange)
{
    json_t *fields = NULL;
    struct errmsg problem;
    if (exchange->body.length > ANNOTATION_BODY_BYTES_MAX)
        exchange_fail(exchange, 413, "too_large",
                      "the body is too large: the limit for this route is %u bytes",
                      ANNOTATION_BODY_BYTES_MAX);
    else if (offload_fields(exchange, &fields, &problem) != ERR_OK)
        annotation_fail(exchange, ERR_INVALID, &problem);
    else
        mend_lines(fields);
    return fields;
}

// --- answers

void annotation_fail(struct exchange *exchange, enum err error, const struct errmsg *problem)
{
    if (error == ERR_TOO_LARGE)
        exchange_fail(exchange, 413, "too_large", "%s", problem->text);
    else
        exchange_fail(exchange, 400, "invalid", "%s", problem->text);
}

void annotation_fail_write(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_DENIED)
        exchange_fail(exchange, 403, "denied",
                      "the annotation belongs to another author: only its author can change it");
    else
        exchange_fail_reply(exchange, reply);
}

// An answer that waits for the name of its author; the exchange's work until it ends.
struct naming {
    json_t *annotation;
    unsigned status;
    struct stamp stamp;
    void *work; // what the exchange had
    void (*end_work)(void *work);
};

static void end_naming(void *context)
{
    struct naming *naming = context;
    json_decref(naming->annotation);
    if (naming->work != NULL)
        naming->end_work(naming->work);
    free(naming);
}

static void answer_named(struct exchange *exchange)
{
    const struct naming *naming = exchange->work;
    json_t *json = exchange_success();
    author_names_put(exchange, naming->annotation);
    members_put(json, "annotation", json_incref(naming->annotation));
    exchange_answer(exchange, naming->status, json);
    exchange->answer.tag = naming->stamp;
}

void annotation_answer_entry(struct exchange *exchange, unsigned status,
                             const struct annotation_entry *entry)
{
    struct naming *naming = memory_new(sizeof *naming);
    *naming = (struct naming){.annotation = annotation_entry_to_json(entry),
                              .status = status,
                              .stamp = entry->stamp,
                              .work = exchange->work,
                              .end_work = exchange->end_work};
    exchange->work = naming;
    exchange->end_work = end_naming;
    exchange_later(exchange, answer_named);
}

// --- the channels

void annotation_channels_gather(const struct exchange *exchange, uint32_t family,
                                struct annotation_channels *out)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    *out = (struct annotation_channels){0};
    if (gossip == NULL)
        return;
    out->items = memory_zeroed(gossip->replica_count + 1, sizeof *out->items);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        // The names of authors have a channel that is none of annotations.
        if (replica->keyspace != family || replica->leaving ||
            annotation_check_channel(slice_of_text(replica->channel), NULL) != ERR_OK)
            continue;
        if (exchange->access.is_personal &&
            personal_role(exchange, slice_of_text(replica->channel)) == CHANNEL_ROLE_NONE)
            continue;
        CHECK(out->count < gossip->replica_count);
        struct annotation_channel *item = &out->items[out->count++];
        snprintf(item->name, sizeof item->name, "%s", replica->channel);
    }
}

void annotation_channels_release(struct annotation_channels *channels)
{
    free(channels->items);
    *channels = (struct annotation_channels){0};
}

bool annotation_channels_have(const struct annotation_channels *channels, struct slice name)
{
    bool found = false;
    for (size_t i = 0; i < channels->count && !found; i++)
        found = slice_equal(slice_of_text(channels->items[i].name), name);
    return found;
}

bool annotation_take_family(struct exchange *exchange, struct slice channel, uint32_t *family)
{
    struct annotation_channels channels;
    bool found;
    if (!annotation_family(exchange, family, &found))
        return false;
    if (channel.length == 0)
        return true;
    annotation_channels_gather(exchange, *family, &channels);
    bool kept = found && annotation_channels_have(&channels, channel);
    annotation_channels_release(&channels);
    if (!kept && exchange->access.is_personal)
        exchange_fail(exchange, 404, "not_found",
                      "you have no access to a channel of this name: see /v1/channels");
    else if (!kept)
        exchange_fail(
            exchange, 404, "not_found",
            "this node does not have the channel: see /v1/channels, or subscribe with POST "
            "/v1/channels");
    return kept;
}
