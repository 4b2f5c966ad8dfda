#include "front/http/keys/txn_body.h"

#include "base/base64.h"
#include "core/executor/conditional.h"
#include "core/space/outcome.h"
#include "front/http/server/entity_tag.h"
#include "json/members.h"

struct parser {
    const struct txn_limits *limits;
    struct buf *out;
    struct buf key; // holds the current step's key if it was sent as base64
    struct buf value;
};

typedef enum err item_reader(struct parser *parser, const json_t *item,
                             struct conditional_step *step, struct errmsg *problem);

// Reads the JSON field `name`. If the request has the field `encoded` instead, decodes its Base64
// into the buffer `room`.
static enum err read_bytes(const json_t *item, const char *name, const char *encoded,
                           struct buf *room, struct slice *out, struct errmsg *problem)
{
    if (!members_have(item, encoded))
        return members_string(item, name, out, problem);
    if (members_have(item, name))
        return errmsg_set(problem, ERR_INVALID, "give either \"%s\" or \"%s\"", name, encoded);
    if (members_string(item, encoded, out, problem) != ERR_OK)
        return ERR_INVALID;
    buf_clear(room);
    if (base64_read_lenient(room, *out) != ERR_OK)
        return errmsg_set(problem, ERR_INVALID, "\"%s\" is not valid base64", encoded);
    *out = buf_slice(room);
    return ERR_OK;
}

static enum err read_version(const json_t *item, struct stamp *out, struct errmsg *problem)
{
    struct slice text = members_slice(item, "etag");
    struct entity_tag tag;
    if (text.length == 0 || !entity_tag_next(&text, &tag) || !tag.is_ours || tag.is_weak ||
        text.length > 0)
        return errmsg_set(problem, ERR_INVALID, "\"etag\" must be an ETag that a node returned");
    *out = tag.stamp;
    return ERR_OK;
}

static enum err read_condition(struct parser *parser, const json_t *item,
                               struct conditional_step *step, struct errmsg *problem)
{
    static const char *const names[] = {"key",  "key_base64", "exists",
                                        "etag", "value",      "value_base64"};
    if (members_only(item, names, sizeof names / sizeof *names, problem) != ERR_OK ||
        read_bytes(item, "key", "key_base64", &parser->key, &step->key, problem) != ERR_OK)
        return ERR_INVALID;
    if (json_object_size(item) != 2)
        return errmsg_set(problem, ERR_INVALID,
                          "a condition needs exactly one of \"exists\", \"etag\" and \"value\"");
    if (members_have(item, "etag")) {
        step->kind = STEP_IF_VERSION;
        return read_version(item, &step->stamp, problem);
    }
    if (members_have(item, "exists")) {
        bool exists = false;
        enum err error = members_boolean(item, "exists", &exists, problem);
        step->kind = exists ? STEP_IF_EXISTS : STEP_IF_ABSENT;
        return error;
    }
    step->kind = STEP_IF_VALUE;
    return read_bytes(item, "value", "value_base64", &parser->value, &step->value, problem);
}

static enum err read_operation(struct parser *parser, const json_t *item,
                               struct conditional_step *step, struct errmsg *problem)
{
    static const char *const names[] = {"op", "key", "key_base64", "value", "value_base64", "ttl"};
    enum { NAMES_WITHOUT_VALUE = 3 };
    struct slice op = members_slice(item, "op");
    if (slice_equal(op, slice_of_text("get")))
        step->kind = STEP_GET;
    else if (slice_equal(op, slice_of_text("put")))
        step->kind = STEP_PUT;
    else if (slice_equal(op, slice_of_text("delete")))
        step->kind = STEP_DELETE;
    else
        return errmsg_set(problem, ERR_INVALID, "\"op\" must be \"get\", \"put\" or \"delete\"");
    size_t count = step->kind == STEP_PUT ? sizeof names / sizeof *names : NAMES_WITHOUT_VALUE;
    if (members_only(item, names, count, problem) != ERR_OK ||
        read_bytes(item, "key", "key_base64", &parser->key, &step->key, problem) != ERR_OK)
        return ERR_INVALID;
    if (step->kind != STEP_PUT)
        return ERR_OK;
    int64_t ttl_s = 0;
    if (members_have(item, "ttl") &&
        members_integer(item, "ttl", 1, REQUEST_TTL_S_MAX, &ttl_s, problem) != ERR_OK)
        return ERR_INVALID;
    step->ttl_ms = (uint64_t)ttl_s * 1000;
    return read_bytes(item, "value", "value_base64", &parser->value, &step->value, problem);
}

static enum err check_step(const struct txn_limits *limits, const struct conditional_step *step,
                           struct errmsg *problem)
{
    if (limits->is_first_wins && !outcome_key_is_writable(step->key))
        return errmsg_set(problem, ERR_INVALID,
                          "the key must have 1 to %u bytes, and must not start with two bytes 0xff",
                          FIRST_WINS_KEY_BYTES_MAX);
    if (step->key.length > LONG_KEY_BYTES_MAX)
        return errmsg_set(problem, ERR_INVALID, "the key is too long: the limit is %u bytes",
                          LONG_KEY_BYTES_MAX);
    if (step->value.length > limits->value_bytes_max)
        return errmsg_set(problem, ERR_TOO_LARGE, "the value is too large: the limit is %zu bytes",
                          limits->value_bytes_max);
    return access_has_key(limits->access, limits->keyspace, step->key) ? ERR_OK : ERR_FORBIDDEN;
}

static enum err encode_list(struct parser *parser, const json_t *body, const char *name,
                            item_reader *read_item, struct errmsg *problem)
{
    const json_t *list = json_object_get(body, name);
    if (list != NULL && (!json_is_array(list) || json_array_size(list) > TXN_LIST_ITEMS_MAX))
        return errmsg_set(problem, ERR_INVALID, "\"%s\" must be an array of at most %d objects",
                          name, TXN_LIST_ITEMS_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        struct conditional_step step = {0};
        struct errmsg reason;
        reason.text[0] = '\0';
        if (!json_is_object(item))
            return errmsg_set(problem, ERR_INVALID, "%s[%zu] must be an object", name, i);
        enum err error = read_item(parser, item, &step, &reason);
        if (error == ERR_OK)
            error = check_step(parser->limits, &step, &reason);
        if (error != ERR_OK)
            return errmsg_set(problem, error, "%s[%zu]: %.400s", name, i, reason.text);
        conditional_append(parser->out, &step);
    }
    return ERR_OK;
}

static enum err check_shape(const json_t *body, bool has_views, struct errmsg *problem)
{
    static const char *const names[] = {"keyspace", "if", "then", "else", "view"};
    if (members_only(body, names, sizeof names / sizeof *names - !has_views, problem) != ERR_OK)
        return ERR_INVALID;
    if (json_array_size(json_object_get(body, "if")) > 0)
        return ERR_OK;
    if (json_array_size(json_object_get(body, "then")) == 0)
        return errmsg_set(problem, ERR_INVALID,
                          "the transaction is empty: give an array of conditions in \"if\" or of "
                          "operations in \"then\"");
    if (json_array_size(json_object_get(body, "else")) > 0)
        return errmsg_set(problem, ERR_INVALID, "\"else\" requires a condition in \"if\"");
    return ERR_OK;
}

enum err txn_body_encode(const json_t *body, const struct txn_limits *limits, struct buf *out,
                         struct errmsg *problem)
{
    struct parser parser = {.limits = limits, .out = out};
    buf_init(&parser.key, RUN_BYTES_MAX);
    buf_init(&parser.value, RUN_BYTES_MAX);
    enum err error = check_shape(body, limits->is_first_wins, problem);
    if (error == ERR_OK)
        error = encode_list(&parser, body, "if", read_condition, problem);
    if (error == ERR_OK)
        error = encode_list(&parser, body, "then", read_operation, problem);
    conditional_append(out, &(struct conditional_step){.kind = STEP_ELSE});
    if (error == ERR_OK)
        error = encode_list(&parser, body, "else", read_operation, problem);
    if (error == ERR_OK && out->overflown)
        error = errmsg_set(problem, ERR_TOO_LARGE, "the transaction is too large: split it");
    buf_release(&parser.key);
    buf_release(&parser.value);
    return error;
}
