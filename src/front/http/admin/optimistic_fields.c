#include "front/http/admin/optimistic_fields.h"

#include "front/http/admin/database_field.h"
#include "json/members.h"

#include <errno.h>
#include <sys/random.h>

struct flag_field {
    const char *name;
    size_t offset; // of a bool in struct optimistic_keyspace
};

struct pace_field {
    const char *name;
    size_t offset; // of a uint64_t in struct optimistic_keyspace, in ms
};

static const struct flag_field FLAGS[] = {
    {"family", offsetof(struct optimistic_keyspace, is_family)},
    {"first_wins", offsetof(struct optimistic_keyspace, is_first_wins)},
    {"paused", offsetof(struct optimistic_keyspace, is_paused)},
    {"signed", offsetof(struct optimistic_keyspace, is_signed)}};

static const struct pace_field PACES[] = {
    {"rumor_ms", offsetof(struct optimistic_keyspace, rumor_ms)},
    {"anti_entropy_ms", offsetof(struct optimistic_keyspace, anti_entropy_ms)},
    {"audit_ms", offsetof(struct optimistic_keyspace, audit_ms)},
    {"retention_ms", offsetof(struct optimistic_keyspace, retention_ms)},
    {"outcome_retention_ms", offsetof(struct optimistic_keyspace, outcome_retention_ms)},
    {"stability_ms", offsetof(struct optimistic_keyspace, stability_ms)},
};

enum { FLAG_COUNT = sizeof FLAGS / sizeof FLAGS[0], PACE_COUNT = sizeof PACES / sizeof PACES[0] };

static const char RUMOR_K[] = "rumor_k";

static bool fail(struct exchange *exchange, const struct errmsg *problem)
{
    exchange_fail(exchange, 400, "invalid", "%s", problem->text);
    return false;
}

bool optimistic_take_mode(struct exchange *exchange, const json_t *fields, bool *is_optimistic)
{
    struct slice mode = slice_of_text("strong");
    struct errmsg problem;
    if (members_have(fields, "mode") && members_text(fields, "mode", &mode, &problem) != ERR_OK)
        return fail(exchange, &problem);
    *is_optimistic = slice_equal(mode, slice_of_text("optimistic"));
    if (*is_optimistic || slice_equal(mode, slice_of_text("strong")))
        return true;
    exchange_fail(exchange, 400, "invalid", "the field \"mode\" must be strong or optimistic");
    return false;
}

// Fields of strong keyspaces get a message of their own.
static bool refuse_others(struct exchange *exchange, const json_t *fields)
{
    static const char *const strong[] = {"strategy", "replication_factor", "min_in_sync"};
    const char *known[4 + FLAG_COUNT + PACE_COUNT] = {"name", "mode", DATABASE_FIELD, RUMOR_K};
    struct errmsg problem;
    for (size_t i = 0; i < sizeof strong / sizeof strong[0]; i++) {
        if (!members_have(fields, strong[i]))
            continue;
        exchange_fail(exchange, 400, "invalid",
                      "the field \"%s\" is for strong keyspaces only, because every member "
                      "stores a full copy of an optimistic keyspace; remove it",
                      strong[i]);
        return false;
    }
    for (size_t i = 0; i < FLAG_COUNT; i++)
        known[4 + i] = FLAGS[i].name;
    for (size_t i = 0; i < PACE_COUNT; i++)
        known[4 + FLAG_COUNT + i] = PACES[i].name;
    return members_only(fields, known, sizeof known / sizeof known[0], &problem) == ERR_OK ||
           fail(exchange, &problem);
}

static bool take_flag(struct exchange *exchange, const json_t *fields,
                      const struct flag_field *field, struct optimistic_keyspace *out)
{
    struct errmsg problem;
    bool *value = (bool *)(void *)((char *)out + field->offset);
    return !members_have(fields, field->name) ||
           members_boolean(fields, field->name, value, &problem) == ERR_OK ||
           fail(exchange, &problem);
}

static bool take_pace(struct exchange *exchange, const json_t *fields,
                      const struct pace_field *field, struct optimistic_keyspace *out)
{
    struct errmsg problem;
    int64_t value = 0;
    if (!members_have(fields, field->name))
        return true;
    if (members_integer(fields, field->name, OPTIMISTIC_MS_MIN, (int64_t)OPTIMISTIC_MS_MAX, &value,
                        &problem) != ERR_OK)
        return fail(exchange, &problem);
    *(uint64_t *)(void *)((char *)out + field->offset) = (uint64_t)value;
    return true;
}

static bool take_rumor_k(struct exchange *exchange, const json_t *fields,
                         struct optimistic_keyspace *out)
{
    struct errmsg problem;
    int64_t value = 0;
    if (!members_have(fields, RUMOR_K))
        return true;
    if (members_integer(fields, RUMOR_K, 1, OPTIMISTIC_RUMOR_K_MAX, &value, &problem) != ERR_OK)
        return fail(exchange, &problem);
    out->rumor_k = (uint32_t)value;
    return true;
}

bool optimistic_take_settings(struct exchange *exchange, const json_t *fields,
                              struct optimistic_keyspace *out)
{
    *out = optimistic_keyspace_default();
    bool good = refuse_others(exchange, fields) && take_rumor_k(exchange, fields, out);
    for (size_t i = 0; good && i < FLAG_COUNT; i++)
        good = take_flag(exchange, fields, &FLAGS[i], out);
    for (size_t i = 0; good && i < PACE_COUNT; i++)
        good = take_pace(exchange, fields, &PACES[i], out);
    if (good && out->is_first_wins && (out->is_family || out->is_signed))
        exchange_fail(exchange, 400, "invalid",
                      "a first-wins keyspace can be neither a family nor signed");
    else if (good && out->is_paused && !out->is_first_wins)
        exchange_fail(exchange, 400, "invalid", "only a first-wins keyspace can be paused");
    else if (good && out->outcome_retention_ms != 0 && !out->is_first_wins)
        exchange_fail(exchange, 400, "invalid",
                      "only a first-wins keyspace has outcomes to retain");
    if (exchange_is_answered(exchange))
        return false;
    if (getrandom(&out->secret, sizeof out->secret, 0) == (ssize_t)sizeof out->secret)
        return true;
    exchange_fail(exchange, 500, "io", "cannot get random bytes: %s", strerror(errno));
    return false;
}

bool optimistic_refuse_settings(struct exchange *exchange, const json_t *fields)
{
    const char *found = members_have(fields, RUMOR_K) ? RUMOR_K : NULL;
    for (size_t i = 0; i < FLAG_COUNT; i++)
        found = members_have(fields, FLAGS[i].name) ? FLAGS[i].name : found;
    for (size_t i = 0; i < PACE_COUNT; i++)
        found = members_have(fields, PACES[i].name) ? PACES[i].name : found;
    if (found == NULL)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the field \"%s\" is for optimistic keyspaces only; remove it, or set "
                  "\"mode\":\"optimistic\"",
                  found);
    return false;
}

void optimistic_put_settings(json_t *object, const struct optimistic_keyspace *optimistic)
{
    const char *base = (const char *)optimistic;
    for (size_t i = 0; i < FLAG_COUNT; i++)
        members_put(object, FLAGS[i].name,
                    json_boolean(*(const bool *)(const void *)(base + FLAGS[i].offset)));
    members_put_number(object, RUMOR_K, optimistic->rumor_k);
    for (size_t i = 0; i < PACE_COUNT; i++) {
        uint64_t ms = *(const uint64_t *)(const void *)(base + PACES[i].offset);
        if (ms != 0)
            members_put_number(object, PACES[i].name, ms);
    }
}
