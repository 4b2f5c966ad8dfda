// The command ACL, which describes tokens as Redis users. `brusio tokens` changes them.
#include "base/text.h"
#include "core/command/help.h"
#include "front/resp/connection/client.h"
#include "redis_format/acl_user.h"

#include <inttypes.h>

enum { ACL_TEXT_BYTES_MAX = 64 << 10 };

typedef void acl_describer(struct buf *out, const struct permit *permit);

// Lists the users in the order of their names. The root token, or the login without a password,
// is the default user unless a password token has that name.
struct user_list {
    unsigned count;
    const struct permit *items[PERMITS_MAX + 1];
    struct permit built_in;
};

static void insert_user(struct user_list *users, const struct permit *permit)
{
    unsigned at = users->count++;
    for (; at > 0 && strcmp(users->items[at - 1]->name, permit->name) > 0; at--)
        users->items[at] = users->items[at - 1];
    users->items[at] = permit;
}

static void list_users(const struct resp *resp, struct user_list *out)
{
    const struct cluster_map *map = host_map(resp->host);
    out->count = 0;
    out->built_in =
        (resp->settings.needs_no_password ? access_of_anonymous() : access_of_root()).permit;
    memcpy(out->built_in.name, PERMIT_DEFAULT_NAME, sizeof PERMIT_DEFAULT_NAME);
    for (unsigned i = 0; map != NULL && i < map->permit_count; i++)
        insert_user(out, &map->permits[i]);
    if (map == NULL || cluster_map_permit_named(map, slice_of_text(PERMIT_DEFAULT_NAME)) == NULL)
        insert_user(out, &out->built_in);
}

static bool is_nopass(const struct resp *resp, const struct user_list *users,
                      const struct permit *permit)
{
    return permit == &users->built_in ? resp->settings.needs_no_password
                                      : permit->accepts_any_password;
}

// The root token may be short and is valid over HTTP too, so its hash stays secret.
static unsigned count_shown_hashes(const struct user_list *users, const struct permit *permit)
{
    return permit == &users->built_in || permit->accepts_any_password ? 0
                                                                      : 1u + permit->more_sum_count;
}

static void append_password_hash(struct buf *out, const struct permit *permit, unsigned index)
{
    const struct sha256 *sum = index == 0 ? &permit->sum : &permit->more_sums[index - 1];
    text_append_hex(out, slice_of(sum->bytes, SHA256_BYTES));
}

// Uses the rules of Valkey, because Redis cannot limit a user to databases.
static void describe_databases(struct buf *out, const struct cluster_map *map,
                               const struct permit *permit)
{
    const char *separator = "db=";
    uint32_t number = 0;
    size_t start = out->length;
    for (unsigned i = 0; i < permit->keyspace_count; i++) {
        if (!database_number(map, permit->keyspaces[i], &number))
            continue;
        buf_append_format(out, "%s%" PRIu32, separator, number);
        separator = ",";
    }
    if (out->length == start)
        buf_append_format(out, "resetdbs");
}

static void describe_user(struct buf *out, const struct resp *resp, const struct user_list *users,
                          const struct permit *permit)
{
    struct buf channels;
    buf_init(&channels, ACL_TEXT_BYTES_MAX);
    acl_user_describe_channels(&channels, permit);
    buf_append_format(out, "user %s on %s", permit->name,
                      is_nopass(resp, users, permit) ? "nopass " : "");
    for (unsigned i = 0; i < count_shown_hashes(users, permit); i++) {
        buf_append_u8(out, '#');
        append_password_hash(out, permit, i);
        buf_append_u8(out, ' ');
    }
    acl_user_describe_keys(out, permit);
    if (!slice_equal(buf_slice(&channels), slice_of_text("&*")))
        buf_append_format(out, " resetchannels");
    if (channels.length > 0)
        buf_append_format(out, " %.*s", (int)channels.length, (const char *)channels.bytes);
    if (permit->keyspace_count > 0) {
        buf_append_u8(out, ' ');
        describe_databases(out, host_map(resp->host), permit);
    }
    buf_append_u8(out, ' ');
    acl_user_describe_commands(out, permit);
    buf_release(&channels);
}

static void acl_list(struct client *client)
{
    struct user_list users;
    struct buf text;
    list_users(client->resp, &users);
    buf_init(&text, ACL_TEXT_BYTES_MAX);
    writer_array(&client->out, users.count);
    for (unsigned i = 0; i < users.count; i++) {
        buf_clear(&text);
        describe_user(&text, client->resp, &users, users.items[i]);
        writer_bytes(&client->out, buf_slice(&text));
    }
    buf_release(&text);
}

static void acl_users(struct client *client)
{
    struct user_list users;
    list_users(client->resp, &users);
    writer_array(&client->out, users.count);
    for (unsigned i = 0; i < users.count; i++)
        writer_text(&client->out, users.items[i]->name);
}

static void write_user(struct client *client, const struct user_list *users,
                       const struct permit *permit)
{
    static const struct {
        const char *name;
        acl_describer *describe;
    } parts[] = {{"commands", acl_user_describe_commands},
                 {"keys", acl_user_describe_keys},
                 {"channels", acl_user_describe_channels}};
    struct writer *out = &client->out;
    struct buf text;
    bool has_no_password = is_nopass(client->resp, users, permit);
    buf_init(&text, ACL_TEXT_BYTES_MAX);
    writer_map(out, 6u + (permit->keyspace_count > 0));
    writer_text(out, "flags");
    writer_set(out, 1u + has_no_password);
    writer_text(out, "on");
    if (has_no_password)
        writer_text(out, "nopass");
    writer_text(out, "passwords");
    writer_array(out, count_shown_hashes(users, permit));
    for (unsigned i = 0; i < count_shown_hashes(users, permit); i++) {
        append_password_hash(&text, permit, i);
        writer_bytes(out, buf_slice(&text));
        buf_clear(&text);
    }
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        parts[i].describe(&text, permit);
        writer_text(out, parts[i].name);
        writer_bytes(out, buf_slice(&text));
        buf_clear(&text);
    }
    if (permit->keyspace_count > 0) {
        describe_databases(&text, host_map(client->resp->host), permit);
        writer_text(out, "databases");
        writer_bytes(out, buf_slice(&text));
    }
    writer_text(out, "selectors");
    writer_array(out, 0);
    buf_release(&text);
}

static void acl_getuser(struct client *client)
{
    struct user_list users;
    list_users(client->resp, &users);
    for (unsigned i = 0; i < users.count; i++) {
        if (slice_equal(client_argument(client, 2), slice_of_text(users.items[i]->name))) {
            write_user(client, &users, users.items[i]);
            return;
        }
    }
    writer_null(&client->out);
}

static void acl_whoami(struct client *client)
{
    writer_text(&client->out, access_name(&client->access));
}

static const struct command acl_subcommands[] = {
    {"acl|getuser", NULL, 3, ADMINISTERS, .serve = acl_getuser, .syntax = "username",
     .summary = "Describe a token as a Redis user"},
    HELP_SUBCOMMAND("acl"),
    {"acl|list", NULL, 2, ADMINISTERS, .serve = acl_list, .syntax = "",
     .summary = "Describe all tokens as the lines of an ACL file"},
    {"acl|users", NULL, 2, ADMINISTERS, .serve = acl_users, .syntax = "",
     .summary = "Return the names of all tokens"},
    {"acl|whoami", NULL, 2, DISCOVERY, .serve = acl_whoami, .syntax = "",
     .summary = "Return the name of the connection's token"},
    {0},
};

const struct command acl_commands[] = {
    {"acl", NULL, -2, 0, .syntax = "WHOAMI|USERS|LIST|GETUSER username",
     .summary = "Describe tokens as Redis users; use `brusio tokens` to manage them",
     .subcommands = acl_subcommands},
    {0},
};
