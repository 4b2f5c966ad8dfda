#include "cli/client/token_json.h"

#include "base/text.h"
#include "json/members.h"
#include "redis_format/acl_commands.h"

json_t *token_json_hash(const struct sha256 *sum)
{
    struct buf text;
    buf_init(&text, (size_t)2 * SHA256_BYTES);
    text_append_hex(&text, slice_of(sum->bytes, SHA256_BYTES));
    json_t *hash = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return hash;
}

static void put_token_flag(json_t *token, const char *name, bool is_set)
{
    if (is_set)
        members_put(token, name, json_true());
}

static void put_token_text(json_t *token, const char *name, struct slice text)
{
    if (text.length > 0)
        members_put(token, name, members_new_string("", text));
}

json_t *token_json_of_user(const struct permit *permit)
{
    struct buf commands;
    json_t *token =
        json_pack("{ss,ss,sb,so}", "name", permit->name, "role", role_name(permit->role),
                  "password", true, "sha256", token_json_hash(&permit->sum));
    buf_init(&commands, SIZE_MAX);
    if (permit->denies_commands)
        acl_commands_describe(&commands, &permit->denied);
    put_token_text(token, "commands", buf_slice(&commands));
    buf_release(&commands);
    put_token_text(token, "prefix", permit_prefix(permit));
    put_token_text(token, "pubsub", slice_of_text(permit->pubsub));
    put_token_flag(token, "only_pubsub", permit->has_only_pubsub);
    put_token_flag(token, "scripts", permit->has_scripts);
    put_token_flag(token, "nopass", permit->accepts_any_password);
    if (permit->more_sum_count > 0)
        members_put(token, "more_sha256", json_array());
    for (unsigned i = 0; i < permit->more_sum_count; i++)
        members_append(json_object_get(token, "more_sha256"),
                       token_json_hash(&permit->more_sums[i]));
    return token;
}

static void describe_token_field(struct buf *out, const char *label, const json_t *token,
                                 const char *name)
{
    const char *text = json_string_value(json_object_get(token, name));
    if (text != NULL)
        buf_append_format(out, ", %s '%s'", label, text);
}

void token_json_describe(struct buf *out, const json_t *token)
{
    buf_append_format(out, "role ");
    buf_append_slice(out, members_slice(token, "role"));
    describe_token_field(out, "commands", token, "commands");
    describe_token_field(out, "prefix", token, "prefix");
    describe_token_field(out, "channels", token, "pubsub");
    if (members_have(token, "only_pubsub") && !members_have(token, "pubsub"))
        buf_append_format(out, ", no channels");
    if (members_have(token, "nopass"))
        buf_append_format(out, ", any password");
}
