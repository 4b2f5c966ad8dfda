#include "model/permit.h"

#include "base/text.h"

// In an encoded token, this bit of the role byte says that the token may run Lua scripts.
#define SCRIPTS_BIT 0x80u
// This bit says that the list of pub/sub channels follows the prefix.
#define PUBSUB_BIT 0x40u
#define NO_FLUSH_BIT 0x20u
// This bit says that the fields of a password token come last.
#define PASSWORD_BIT 0x10u

enum { LOGIN_ONLY_PUBSUB = 1, LOGIN_DENIES_COMMANDS = 2, LOGIN_ANY_PASSWORD = 4 };

static const char *const role_names[ROLE_COUNT] = {[ROLE_NONE] = "none",
                                                   [ROLE_READ] = "read",
                                                   [ROLE_WRITE] = "write",
                                                   [ROLE_DRILL] = "drill",
                                                   [ROLE_ADMIN] = "admin"};

const char *role_name(enum role role)
{
    return role_names[role];
}

enum err role_parse(struct slice name, enum role *out)
{
    for (unsigned role = ROLE_READ; role < ROLE_COUNT; role++) {
        if (!slice_equal(name, slice_of_text(role_names[role])))
            continue;
        *out = (enum role)role;
        return ERR_OK;
    }
    return ERR_INVALID;
}

bool role_includes(enum role role, enum role needed)
{
    return role != ROLE_NONE && (role == needed || role == ROLE_ADMIN || needed == ROLE_READ);
}

bool permit_name_is_valid(struct slice name)
{
    if (name.length < 1 || name.length > PERMIT_RANDOM_NAME_BYTES_MAX ||
        slice_equal(name, slice_of_text(PERMIT_DEFAULT_NAME)))
        return false;
    for (size_t i = 0; i < name.length; i++) {
        uint8_t byte = name.bytes[i];
        bool is_plain = (byte >= 'a' && byte <= 'z') || text_is_digit(byte);
        if (!is_plain && (i == 0 || (byte != '-' && byte != '_' && byte != '.')))
            return false;
    }
    return true;
}

bool permit_user_name_is_valid(struct slice name)
{
    if (name.length < 1 || name.length > PERMIT_NAME_BYTES_MAX ||
        slice_equal(name, slice_of_text(PERMIT_ANONYMOUS_NAME)))
        return false;
    for (size_t i = 0; i < name.length; i++) {
        uint8_t byte = name.bytes[i];
        bool is_plain = text_is_letter(byte) || text_is_digit(byte) || byte == '_';
        if (!is_plain && (i == 0 || byte == 0 || strchr("-.:@+=", byte) == NULL))
            return false;
    }
    return true;
}

static bool is_command_set_empty(const struct command_set *set)
{
    return memcmp(set, &(struct command_set){0}, sizeof *set) == 0;
}

void permit_set_denied(struct permit *permit, const struct command_set *denied)
{
    permit->denied = *denied;
    permit->denies_commands = !is_command_set_empty(denied);
}

bool permit_collides(const struct permit *a, const struct permit *b)
{
    return strcmp(a->name, b->name) == 0 ||
           (!a->has_password && !b->has_password && sha256_compare(&a->sum, &b->sum) == 0);
}

bool permit_is_same(const struct permit *a, const struct permit *b)
{
    struct permit undated = *b;
    struct buf left;
    struct buf right;
    undated.made_ms = a->made_ms;
    buf_init(&left, SIZE_MAX);
    buf_init(&right, SIZE_MAX);
    permit_encode(&left, a);
    permit_encode(&right, &undated);
    bool is_same = slice_equal(buf_slice(&left), buf_slice(&right));
    buf_release(&left);
    buf_release(&right);
    return is_same;
}

static bool is_login_valid(const struct permit *permit)
{
    struct slice name = slice_of_text(permit->name);
    // The node's settings decide what clients without a password may do.
    if (permit->accepts_any_password && strcmp(permit->name, PERMIT_DEFAULT_NAME) == 0)
        return false;
    if (permit->has_password)
        return permit_user_name_is_valid(name) && permit->more_sum_count <= PERMIT_MORE_SUMS_MAX &&
               permit->denies_commands != is_command_set_empty(&permit->denied);
    return permit_name_is_valid(name) && !permit->has_only_pubsub && !permit->denies_commands &&
           permit->more_sum_count == 0 && !permit->accepts_any_password;
}

bool permit_is_valid(const struct permit *permit)
{
    return is_login_valid(permit) && permit->role > ROLE_NONE && permit->role < ROLE_COUNT &&
           permit->keyspace_count <= PERMIT_KEYSPACES_MAX &&
           permit->prefix_bytes <= PERMIT_PREFIX_BYTES_MAX &&
           (permit->role != ROLE_ADMIN || !permit_is_limited(permit));
}

bool permit_has_keyspace(const struct permit *permit, uint32_t id)
{
    bool has = permit->keyspace_count == 0;
    for (unsigned i = 0; i < permit->keyspace_count; i++)
        has |= permit->keyspaces[i] == id;
    return has;
}

bool permit_has_channel(struct slice key_prefix, struct slice pubsub, struct slice name,
                        bool is_prefix)
{
    for (size_t start = 0, end = 0; start < pubsub.length; start = ++end) {
        while (end < pubsub.length && pubsub.bytes[end] != ',')
            end++;
        bool has_star = end > start && pubsub.bytes[end - 1] == '*';
        struct slice item = slice_of(pubsub.bytes + start, end - start - has_star);
        if (has_star ? slice_begins(name, item) : !is_prefix && slice_equal(name, item))
            return true;
    }
    return key_prefix.length > 0 && slice_begins(name, key_prefix);
}

static void decode_pubsub(struct cursor *in, struct permit *out)
{
    struct slice list = cursor_counted(in);
    in->failed |= list.length == 0 || list.length > PERMIT_PUBSUB_BYTES_MAX ||
                  memchr(list.bytes, 0, list.length) != NULL;
    if (!in->failed)
        memcpy(out->pubsub, list.bytes, list.length);
}

static void encode_login(struct buf *out, const struct permit *permit)
{
    buf_append_varint(out, (permit->has_only_pubsub ? LOGIN_ONLY_PUBSUB : 0u) |
                               (permit->accepts_any_password ? LOGIN_ANY_PASSWORD : 0u) |
                               (permit->denies_commands ? LOGIN_DENIES_COMMANDS : 0u));
    if (permit->denies_commands)
        buf_append(out, permit->denied.bytes, sizeof permit->denied.bytes);
    buf_append_varint(out, permit->more_sum_count);
    for (unsigned i = 0; i < permit->more_sum_count; i++)
        buf_append(out, permit->more_sums[i].bytes, SHA256_BYTES);
}

static void decode_login(struct cursor *in, struct permit *out)
{
    uint64_t flags =
        cursor_varint_max(in, LOGIN_ONLY_PUBSUB | LOGIN_DENIES_COMMANDS | LOGIN_ANY_PASSWORD);
    out->accepts_any_password = (flags & LOGIN_ANY_PASSWORD) != 0;
    out->has_only_pubsub = (flags & LOGIN_ONLY_PUBSUB) != 0;
    out->denies_commands = (flags & LOGIN_DENIES_COMMANDS) != 0;
    struct slice denied = cursor_bytes(in, out->denies_commands ? sizeof out->denied.bytes : 0);
    if (denied.length > 0)
        memcpy(out->denied.bytes, denied.bytes, denied.length);
    out->more_sum_count = (uint8_t)cursor_varint_max(in, PERMIT_MORE_SUMS_MAX);
    for (unsigned i = 0; i < out->more_sum_count && !in->failed; i++) {
        struct slice sum = cursor_bytes(in, SHA256_BYTES);
        if (!in->failed)
            memcpy(out->more_sums[i].bytes, sum.bytes, SHA256_BYTES);
    }
}

void permit_encode(struct buf *out, const struct permit *permit)
{
    buf_append_counted(out, slice_of_text(permit->name));
    buf_append_u8(out, (uint8_t)(permit->role | (permit->has_scripts ? SCRIPTS_BIT : 0) |
                                 (permit->denies_flush ? NO_FLUSH_BIT : 0) |
                                 (permit->has_password ? PASSWORD_BIT : 0) |
                                 (permit->pubsub[0] != '\0' ? PUBSUB_BIT : 0)));
    buf_append(out, permit->sum.bytes, SHA256_BYTES);
    buf_append_varint(out, permit->made_ms);
    buf_append_u8(out, permit->keyspace_count);
    for (unsigned i = 0; i < permit->keyspace_count; i++)
        buf_append_varint(out, permit->keyspaces[i]);
    buf_append_counted(out, permit_prefix(permit));
    if (permit->pubsub[0] != '\0')
        buf_append_counted(out, slice_of_text(permit->pubsub));
    if (permit->has_password)
        encode_login(out, permit);
}

void permit_decode(struct cursor *in, struct permit *out)
{
    *out = (struct permit){0};
    struct slice name = cursor_counted(in);
    in->failed |= !permit_user_name_is_valid(name);
    if (!in->failed)
        memcpy(out->name, name.bytes, name.length);
    uint8_t role = cursor_u8(in);
    out->has_scripts = (role & SCRIPTS_BIT) != 0;
    bool has_pubsub = (role & PUBSUB_BIT) != 0;
    out->denies_flush = (role & NO_FLUSH_BIT) != 0;
    out->has_password = (role & PASSWORD_BIT) != 0;
    role &= (uint8_t) ~(SCRIPTS_BIT | PUBSUB_BIT | NO_FLUSH_BIT | PASSWORD_BIT);
    out->role = role < ROLE_COUNT ? (enum role)role : ROLE_NONE;
    struct slice sum = cursor_bytes(in, SHA256_BYTES);
    if (!in->failed)
        memcpy(out->sum.bytes, sum.bytes, SHA256_BYTES);
    out->made_ms = cursor_varint(in);
    uint8_t count = cursor_u8(in);
    in->failed |= count > PERMIT_KEYSPACES_MAX;
    for (unsigned i = 0; i < count && !in->failed; i++)
        out->keyspaces[out->keyspace_count++] = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    struct slice prefix = cursor_counted(in);
    in->failed |= prefix.length > PERMIT_PREFIX_BYTES_MAX;
    if (!in->failed && prefix.length > 0)
        memcpy(out->prefix, prefix.bytes, prefix.length);
    out->prefix_bytes = in->failed ? 0 : (uint8_t)prefix.length;
    if (has_pubsub)
        decode_pubsub(in, out);
    if (out->has_password)
        decode_login(in, out);
    in->failed |= !permit_is_valid(out);
}
