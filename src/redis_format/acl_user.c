#include "redis_format/acl_user.h"

#include "base/check.h"
#include "base/glob.h"
#include "base/text.h"
#include "base/utf8.h"
#include "redis_format/acl_commands.h"

#include <stdio.h>

enum { ACL_LIST_MAX = 64, ACL_PASSWORDS_MAX = 1 + PERMIT_MORE_SUMS_MAX };
enum { ACL_READS = 1, ACL_WRITES = 2, ACL_READS_AND_WRITES = ACL_READS | ACL_WRITES };

struct acl_pattern {
    struct slice rule;
    struct slice glob;
    unsigned uses; // of keys
};

struct acl_patterns {
    size_t count;
    struct acl_pattern items[ACL_LIST_MAX];
};

// What the rules so far amount to.
struct acl_state {
    struct acl_user *user;
    bool is_on;
    bool needs_no_password;
    bool is_in_selector;
    size_t password_count;
    struct sha256 passwords[ACL_LIST_MAX];
    struct acl_patterns keys;
    struct acl_patterns channels;
    struct command_set denied;
};

static void note_gap(struct acl_user *user, enum acl_gap gap, struct slice rule)
{
    char *text = user->gaps[gap];
    size_t used = strlen(text);
    snprintf(text + used, ACL_GAP_TEXT_BYTES - used, "%s%.*s", used > 0 ? " " : "",
             (int)(rule.length < ACL_GAP_TEXT_BYTES ? rule.length : ACL_GAP_TEXT_BYTES),
             (const char *)rule.bytes);
}

static bool is_acl_word(struct slice rule, const char *word)
{
    bool is_equal = rule.length == strlen(word);
    for (size_t i = 0; is_equal && i < rule.length; i++)
        is_equal = text_lower(rule.bytes[i]) == (uint8_t)word[i];
    return is_equal;
}

static struct slice acl_rest(struct slice rule, size_t skipped)
{
    return slice_of(rule.bytes + skipped, rule.length - skipped);
}

// --- reading the rules

// The rule starts with '>' or '#' to add a password, and with '<' or '!' to remove one.
static void apply_password(struct acl_state *state, struct slice rule)
{
    struct sha256 sum = sha256_of(acl_rest(rule, 1));
    bool is_hash = rule.bytes[0] == '#' || rule.bytes[0] == '!';
    bool adds = rule.bytes[0] == '#' || rule.bytes[0] == '>';
    if (is_hash && !text_read_hex(acl_rest(rule, 1), sum.bytes, SHA256_BYTES)) {
        note_gap(state->user, ACL_GAP_USER, slice_of_text("(an invalid hash)"));
        return;
    }
    size_t kept = 0;
    for (size_t i = 0; i < state->password_count; i++)
        if (sha256_compare(&state->passwords[i], &sum) != 0)
            state->passwords[kept++] = state->passwords[i];
    if (adds && kept < ACL_LIST_MAX)
        state->passwords[kept++] = sum;
    state->password_count = kept;
    state->needs_no_password &= !adds;
}

static void add_acl_pattern(struct acl_state *state, struct acl_patterns *patterns,
                            struct acl_pattern pattern)
{
    if (patterns->count < ACL_LIST_MAX)
        patterns->items[patterns->count++] = pattern;
    else
        note_gap(state->user, ACL_GAP_RULE, pattern.rule);
}

// Reads "~pattern", or "%R~pattern" with R, W or both. Returns false for another rule.
static bool apply_key_pattern(struct acl_state *state, struct slice rule)
{
    unsigned uses = rule.bytes[0] == '~' ? ACL_READS_AND_WRITES : 0;
    size_t at = rule.bytes[0] == '%';
    for (; at > 0 && at < rule.length && strchr("rw", text_lower(rule.bytes[at])) != NULL; at++)
        uses |= text_lower(rule.bytes[at]) == 'r' ? ACL_READS : ACL_WRITES;
    if (uses == 0 || at == rule.length || rule.bytes[at] != '~')
        return false;
    add_acl_pattern(state, &state->keys, (struct acl_pattern){rule, acl_rest(rule, at + 1), uses});
    return true;
}

static void apply_symbol(struct acl_state *state, struct slice rule)
{
    uint8_t first = rule.bytes[0];
    if (first == '>' || first == '<' || first == '#' || first == '!') {
        apply_password(state, rule);
    } else if (first == '&') {
        add_acl_pattern(state, &state->channels,
                        (struct acl_pattern){rule, acl_rest(rule, 1), ACL_READS_AND_WRITES});
    } else if (first == '+' || first == '-') {
        // Dropping a rule that denies something would widen the user's rights.
        if (!acl_commands_apply(&state->denied, rule))
            note_gap(state->user, first == '+' ? ACL_GAP_RULE : ACL_GAP_USER, rule);
    } else if (!apply_key_pattern(state, rule)) {
        // An unknown word may be a password that lacks its '>'.
        note_gap(state->user, ACL_GAP_USER,
                 text_begins(rule, "db=") ? rule : slice_of_text("(an unknown rule)"));
    }
}

static void reset_acl_state(struct acl_state *state, struct acl_user *user, bool has_all_channels)
{
    *state = (struct acl_state){.user = user};
    memset(user->gaps, 0, sizeof user->gaps);
    (void)acl_commands_apply(&state->denied, slice_of_text("-@all"));
    if (has_all_channels)
        apply_symbol(state, slice_of_text("&*"));
}

static void apply_acl_rule(struct acl_state *state, struct slice rule)
{
    static const char *const aliases[][2] = {{"allkeys", "~*"},
                                             {"allchannels", "&*"},
                                             {"allcommands", "+@all"},
                                             {"nocommands", "-@all"}};
    for (size_t i = 0; i < sizeof aliases / sizeof *aliases; i++)
        if (is_acl_word(rule, aliases[i][0]))
            rule = slice_of_text(aliases[i][1]);
    if (state->is_in_selector || rule.bytes[0] == '(') {
        if (!state->is_in_selector)
            note_gap(state->user, ACL_GAP_RULE, slice_of_text("(a selector)"));
        state->is_in_selector = rule.bytes[rule.length - 1] != ')';
    } else if (is_acl_word(rule, "on") || is_acl_word(rule, "off")) {
        state->is_on = is_acl_word(rule, "on");
    } else if (is_acl_word(rule, "nopass") || is_acl_word(rule, "resetpass")) {
        state->needs_no_password = is_acl_word(rule, "nopass");
        state->password_count = 0;
    } else if (is_acl_word(rule, "resetkeys")) {
        state->keys.count = 0;
    } else if (is_acl_word(rule, "resetchannels")) {
        state->channels.count = 0;
    } else if (!is_acl_word(rule, "sanitize-payload") && !is_acl_word(rule, "alldbs") &&
               !is_acl_word(rule, "skip-sanitize-payload") &&
               !is_acl_word(rule, "clearselectors")) {
        apply_symbol(state, rule);
    }
}

// --- choosing the token's fields

static bool is_prefix_pattern(struct slice glob)
{
    return glob_prefix(glob).length + 1 == glob.length && glob.bytes[glob.length - 1] == '*';
}

static bool covers_pattern(const struct acl_pattern *wide, const struct acl_pattern *narrow)
{
    return is_prefix_pattern(wide->glob) && (narrow->uses & ~wide->uses) == 0 &&
           slice_begins(glob_prefix(narrow->glob), glob_prefix(wide->glob));
}

static void drop_covered_patterns(struct acl_patterns *patterns)
{
    for (size_t i = patterns->count; i-- > 0;) {
        bool is_covered = false;
        for (size_t other = 0; other < patterns->count; other++)
            is_covered |=
                other != i && covers_pattern(&patterns->items[other], &patterns->items[i]);
        if (!is_covered)
            continue;
        patterns->count--;
        memmove(&patterns->items[i], &patterns->items[i + 1],
                (patterns->count - i) * sizeof *patterns->items);
    }
}

static void deny_by_rules(struct command_set *denied, const char *rules)
{
    CHECK(acl_commands_apply_all(denied, slice_of_text(rules)));
}

static void choose_key_scope(struct acl_state *state, struct permit *permit)
{
    const struct acl_patterns *keys = &state->keys;
    struct slice prefix = keys->count > 0 ? glob_prefix(keys->items[0].glob) : slice_of_text("");
    unsigned uses = 0;
    for (size_t i = 0; i < keys->count; i++) {
        uses |= keys->items[i].uses;
        while (!slice_begins(glob_prefix(keys->items[i].glob), prefix))
            prefix.length--;
    }
    bool is_exact =
        keys->count == 1 && is_prefix_pattern(keys->items[0].glob) && uses != ACL_WRITES;
    while (prefix.length > PERMIT_PREFIX_BYTES_MAX || !utf8_is_valid(prefix)) {
        prefix.length--;
        is_exact = false;
    }
    for (size_t i = 0; !is_exact && i < keys->count; i++)
        note_gap(state->user, ACL_GAP_KEYS, keys->items[i].rule);
    memcpy(permit->prefix, prefix.bytes, prefix.length);
    permit->prefix_bytes = (uint8_t)prefix.length;
    if ((uses & ACL_WRITES) == 0)
        deny_by_rules(&state->denied, "-@write");
    bool counts_keys = !acl_commands_deny(&state->denied, "dbsize");
    if (uses == 0)
        deny_by_rules(&state->denied, counts_keys ? "-@read -watch +dbsize" : "-@read -watch");
}

static bool is_listable_channel(struct slice glob)
{
    size_t at = 0;
    const char *reason = NULL;
    return glob.length > 0 &&
           (is_prefix_pattern(glob) || glob_prefix(glob).length == glob.length) &&
           memchr(glob.bytes, ',', glob.length) == NULL && text_is_clean(glob, "", &at, &reason);
}

static void choose_channel_scope(struct acl_state *state, struct permit *permit)
{
    const struct acl_patterns *channels = &state->channels;
    bool has_all = channels->count == 1 && is_acl_word(channels->items[0].glob, "*");
    permit->has_only_pubsub = !has_all;
    if (has_all && !permit_is_limited(permit))
        return;
    for (size_t i = 0; i < channels->count; i++) {
        struct slice glob = channels->items[i].glob;
        size_t used = strlen(permit->pubsub);
        if (!is_listable_channel(glob) || used + (used > 0) + glob.length > PERMIT_PUBSUB_BYTES_MAX)
            note_gap(state->user, ACL_GAP_RULE, channels->items[i].rule);
        else
            snprintf(permit->pubsub + used, sizeof permit->pubsub - used, "%s%.*s",
                     used > 0 ? "," : "", (int)glob.length, (const char *)glob.bytes);
    }
}

// The role is the lowest one that has all allowed commands. A token with a prefix cannot be an
// administrator, because administrators see and change the keys of others. Many users have CLIENT
// KILL only as a part of "+@connection", and a lower role confines it to their own connections.
static void choose_role(struct acl_state *state, struct permit *permit)
{
    const struct command_set *denied = &state->denied;
    struct command_set beyond_connections = *denied;
    deny_by_rules(&beyond_connections, "-@connection");
    bool administers = acl_commands_allow_any(&beyond_connections, "admin");
    bool writes = acl_commands_allow_any(denied, "write") ||
                  !acl_commands_deny(denied, "publish") || !acl_commands_deny(denied, "spublish") ||
                  !acl_commands_deny(denied, "script|flush");
    permit->role = administers && !permit_is_limited(permit) ? ROLE_ADMIN
                   : writes                                  ? ROLE_WRITE
                                                             : ROLE_READ;
    permit->has_scripts = acl_commands_allow_any(denied, "scripting");
    permit_set_denied(permit, denied);
}

static void choose_login(struct acl_state *state, struct slice name, struct permit *permit)
{
    bool is_default = slice_equal(name, slice_of_text(PERMIT_DEFAULT_NAME));
    // A rule that could not be read may have been the password.
    bool has_password = state->password_count > 0 || state->user->gaps[ACL_GAP_USER][0] != '\0';
    state->user->has_login =
        state->is_on && (has_password || (state->needs_no_password && !is_default));
    state->user->is_open = state->is_on && state->needs_no_password;
    if (state->password_count > ACL_PASSWORDS_MAX)
        note_gap(state->user, ACL_GAP_USER, slice_of_text("(more than 4 passwords)"));
    if (!permit_user_name_is_valid(name))
        note_gap(state->user, ACL_GAP_USER, slice_of_text("(an unsupported name)"));
    permit->has_password = true;
    permit->accepts_any_password = state->needs_no_password && !is_default;
    if (state->password_count > 0)
        permit->sum = state->passwords[0];
    for (size_t i = 1; i < state->password_count && i < ACL_PASSWORDS_MAX; i++)
        permit->more_sums[permit->more_sum_count++] = state->passwords[i];
}

void acl_user_parse(struct slice name, const struct slice *rules, size_t count,
                    bool has_all_channels, struct acl_user *out)
{
    struct acl_state state;
    *out = (struct acl_user){.has_login = false};
    if (name.length > 0)
        memcpy(out->permit.name, name.bytes, utf8_prefix(name, PERMIT_NAME_BYTES_MAX));
    reset_acl_state(&state, out, has_all_channels);
    for (size_t i = 0; i < count; i++) {
        if (is_acl_word(rules[i], "reset") && !state.is_in_selector)
            reset_acl_state(&state, out, has_all_channels);
        else if (rules[i].length > 0)
            apply_acl_rule(&state, rules[i]);
    }
    if (state.is_in_selector)
        note_gap(out, ACL_GAP_USER, slice_of_text("(an unclosed selector)"));
    drop_covered_patterns(&state.keys);
    drop_covered_patterns(&state.channels);
    choose_key_scope(&state, &out->permit);
    choose_channel_scope(&state, &out->permit);
    choose_role(&state, &out->permit);
    choose_login(&state, name, &out->permit);
}

// --- describing

// A rule ends at a space, so '?' stands for the bytes that cannot be written.
static void append_acl_literal(struct buf *out, struct slice literal)
{
    for (size_t i = 0; i < literal.length; i++) {
        uint8_t byte = literal.bytes[i];
        if (byte != 0 && strchr("*?[]\\", byte) != NULL)
            buf_append_u8(out, '\\');
        buf_append_u8(out, byte <= ' ' ? '?' : byte);
    }
}

void acl_user_describe_keys(struct buf *out, const struct permit *permit)
{
    buf_append_u8(out, '~');
    append_acl_literal(out, permit_prefix(permit));
    buf_append_u8(out, '*');
}

static void append_acl_channel(struct buf *out, size_t start, struct slice literal, bool is_prefix)
{
    buf_append_format(out, "%s&", out->length > start ? " " : "");
    append_acl_literal(out, literal);
    if (is_prefix)
        buf_append_u8(out, '*');
}

void acl_user_describe_channels(struct buf *out, const struct permit *permit)
{
    size_t start = out->length;
    if (strcmp(permit->pubsub, "*") == 0 ||
        (!permit_is_limited(permit) && !permit->has_only_pubsub)) {
        buf_append_format(out, "&*");
        return;
    }
    if (permit->prefix_bytes > 0 && !permit->has_only_pubsub)
        append_acl_channel(out, start, permit_prefix(permit), true);
    for (const char *at = permit->pubsub; *at != '\0';) {
        size_t length = strcspn(at, ",");
        bool is_prefix = length > 0 && at[length - 1] == '*';
        append_acl_channel(out, start, slice_of(at, length - is_prefix), is_prefix);
        at += length + (at[length] == ',');
    }
}

void acl_user_describe_commands(struct buf *out, const struct permit *permit)
{
    struct command_set denied = permit->denied;
    if (permit->role != ROLE_ADMIN)
        deny_by_rules(&denied, "-@admin");
    if (!role_includes(permit->role, ROLE_WRITE))
        deny_by_rules(&denied, "-@write -publish -spublish");
    if (!permit_allows_scripts(permit))
        deny_by_rules(&denied, "-@scripting");
    if (permit->denies_flush)
        deny_by_rules(&denied, "-flushall -flushdb");
    acl_commands_describe(out, &denied);
}
