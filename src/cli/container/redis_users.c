#include "cli/container/redis_users.h"

#include "base/check.h"
#include "base/text.h"

#include <stdlib.h>
#include <strings.h>

bool redis_users_is_definition(const struct redis_directive *directive)
{
    return strcmp(directive->name, "user") == 0 && directive->count > 0;
}

// Since Redis 7, a new user has no channels by default.
static bool grants_all_channels(const struct redis_config *config)
{
    const struct redis_directive *setting = redis_config_find(config, "acl-pubsub-default");
    return setting != NULL && setting->count == 1 &&
           strcasecmp(setting->values[0], "allchannels") == 0;
}

void redis_users_parse(const struct redis_config *config, const struct redis_directive *directive,
                       struct acl_user *out)
{
    CHECK(redis_users_is_definition(directive));
    struct slice *words = memory_zeroed(directive->count, sizeof *words);
    for (size_t i = 0; i < directive->count; i++)
        words[i] = slice_of_text(directive->values[i]);
    acl_user_parse(words[0], words + 1, directive->count - 1, grants_all_channels(config), out);
    free(words);
}

bool redis_users_parse_password(const struct redis_config *config, struct acl_user *out)
{
    const struct redis_directive *password = redis_config_find(config, "requirepass");
    if (password == NULL || password->count != 1 || password->values[0][0] == '\0')
        return false;
    for (size_t i = 0; i < config->count; i++)
        if (redis_users_is_definition(&config->items[i]) &&
            strcmp(config->items[i].values[0], PERMIT_DEFAULT_NAME) == 0)
            return false;
    const struct slice words[] = {slice_of_text("on"), slice_of_text(">"), slice_of_text("~*"),
                                  slice_of_text("+@all")};
    acl_user_parse(slice_of_text(PERMIT_DEFAULT_NAME), words, sizeof words / sizeof *words, true,
                   out);
    out->permit.sum = sha256_of(slice_of_text(password->values[0]));
    return true;
}

static void append_quoted_rule(struct buf *out, const char *word)
{
    buf_append_format(out, " \"");
    for (const uint8_t *at = (const uint8_t *)word; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~' || *at == '"' || *at == '\\')
            buf_append_format(out, "\\x%02x", *at);
        else
            buf_append_u8(out, *at);
    buf_append_u8(out, '"');
}

static void append_hashed_rule(struct buf *out, const char *word)
{
    const struct sha256 sum = sha256_of(slice_of_text(word + 1));
    buf_append_format(out, " \"%c", word[0] == '>' ? '#' : '!');
    text_append_hex(out, slice_of(sum.bytes, SHA256_BYTES));
    buf_append_u8(out, '"');
}

void redis_users_append(struct buf *out, const struct redis_config *config,
                        const struct redis_directive *directive)
{
    buf_append_format(out, "user");
    for (size_t i = 0; i < directive->count; i++) {
        const char *word = directive->values[i];
        if (i > 0 && (word[0] == '>' || word[0] == '<'))
            append_hashed_rule(out, word);
        else
            append_quoted_rule(out, word);
        if ((i == 0 || strcasecmp(word, "reset") == 0) && grants_all_channels(config))
            append_quoted_rule(out, "allchannels");
    }
    buf_append_u8(out, '\n');
}
