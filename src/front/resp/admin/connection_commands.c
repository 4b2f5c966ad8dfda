// Connection commands: AUTH, HELLO, SELECT, CLIENT and related ones.
#include "base/integer.h"
#include "core/command/help.h"
#include "front/resp/admin/client_control.h"
#include "front/resp/admin/client_filter.h"
#include "front/resp/admin/client_tracking.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/connection/databases.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/pubsub/tracking.h"
#include "front/resp/topology/roles.h"
#include "redis_format/resp.h"

#include <inttypes.h>
#include <stdio.h>

enum { LINE_BYTES_MAX = 1024 };

// --- AUTH

static enum err find_access(const struct resp *resp, struct slice given, struct access *out)
{
    if (resp->password_bytes == 0 ||
        !token_is(given, slice_of(resp->password, resp->password_bytes)))
        return access_find(given, slice_of(resp->token, resp->token_bytes), host_map(resp->host),
                           out);
    *out = access_of_root();
    return ERR_OK;
}

// As in Redis, a user without a password accepts any, but only if the client names the user.
// Libraries recognize the error reply, and continue.
static bool admit_anonymously(struct client *client, bool names_user)
{
    if (names_user)
        client->access = access_of_anonymous();
    else
        writer_error(&client->out,
                     "ERR AUTH <password> called without any password configured for the default "
                     "user. Are you sure your configuration is correct?");
    return names_user;
}

// `name` is the user that the client has named, or "default".
static enum err find_login(const struct resp *resp, struct slice name, struct slice given,
                           struct access *out)
{
    const struct cluster_map *map = host_map(resp->host);
    bool is_default = slice_equal(name, slice_of_text(PERMIT_DEFAULT_NAME));
    enum err error = find_access(resp, given, out);
    if (error == ERR_OK && (is_default || slice_equal(name, slice_of_text(out->permit.name))))
        return ERR_OK;
    return is_default && map == NULL ? error : access_find_user(name, given, map, out);
}

// Authenticates the client. An address with too many failed logins is throttled, even for the
// correct root token or password. A random named token is still accepted, because it cannot be
// guessed.
static bool authenticate(struct client *client, size_t user, size_t password)
{
    struct slice given = client_argument(client, password);
    struct access access;
    bool has_name = user != 0 && !client_argument_is(client, user, PERMIT_DEFAULT_NAME);
    struct slice name =
        has_name ? client_argument(client, user) : slice_of_text(PERMIT_DEFAULT_NAME);
    enum err error = find_login(client->resp, name, given, &access);
    bool is_guessable = error == ERR_OK && (access_is_root(&access) || access.permit.has_password);
    uint64_t wait_us = client_login_wait_us(client);
    if (error == ERR_OK && (wait_us == 0 || !is_guessable)) {
        client->access = access;
        return true;
    }
    if (error == ERR_UNAVAILABLE) {
        writer_error(&client->out, "LOADING this node has not joined a cluster yet");
        return false;
    }
    if (wait_us == 0)
        client_add_failed_login(client, given);
    if (!has_name && client_initial_access(client).is_anonymous)
        return admit_anonymously(client, user != 0);
    if (wait_us > 0)
        writer_error(&client->out,
                     "WRONGPASS too many failed logins from this address: try again in "
                     "%" PRIu64 " s",
                     wait_us / 1000000 + 1);
    else
        writer_error(&client->out, "WRONGPASS invalid username-password pair or user is disabled.");
    return false;
}

static void handle_auth(struct client *client)
{
    size_t count = client_argument_count(client);
    if (count > 3)
        writer_error(&client->out, "ERR syntax error");
    else if (authenticate(client, count == 3 ? 1 : 0, count - 1))
        writer_status(&client->out, "OK");
}

// --- HELLO

// Validates argument `i` as a client or library name and copies it to `out`. Replies with an error
// and returns false if it is invalid.
static bool take_name(struct client *client, size_t i, const char *what, struct buf *out)
{
    struct slice text = client_argument(client, i);
    bool is_good = text.length <= CLIENT_NAME_BYTES_MAX;
    for (size_t at = 0; is_good && at < text.length; at++)
        is_good = text.bytes[at] > ' ' && text.bytes[at] <= '~';
    if (!is_good) {
        writer_error(&client->out,
                     text.length > CLIENT_NAME_BYTES_MAX
                         ? "ERR %s cannot be longer than 64 KiB"
                         : "ERR %s cannot contain spaces, newlines or special characters.",
                     what);
        return false;
    }
    buf_release(out);
    buf_append_slice(out, text);
    return true;
}

static void greet(struct client *client)
{
    struct writer *out = &client->out;
    writer_map(out, 7);
    writer_text(out, "server");
    writer_text(out, "redis");
    writer_text(out, "version");
    writer_text(out, RESP_REDIS_VERSION);
    writer_text(out, "proto");
    writer_integer(out, out->version);
    writer_text(out, "id");
    writer_integer(out, (int64_t)client->id);
    writer_text(out, "mode");
    writer_text(out, roles_mode(client));
    writer_text(out, "role");
    writer_text(out, client->port == PORT_SENTINEL            ? "sentinel"
                     : roles_view(client).master != NODE_NONE ? "replica"
                                                              : "master");
    writer_text(out, "modules");
    writer_array(out, 0);
}

static void handle_hello(struct client *client)
{
    size_t count = client_argument_count(client);
    enum resp_version version = client->out.version;
    size_t name = 0;
    int64_t number = 0;
    if (count > 1 && !integer_read(client_argument(client, 1), &number)) {
        writer_error(&client->out, "ERR Protocol version is not an integer or out of range");
        return;
    }
    if (count > 1 && !client_argument_is(client, 1, "2") && !client_argument_is(client, 1, "3")) {
        writer_error(&client->out, "NOPROTO unsupported protocol version");
        return;
    }
    if (count > 1)
        version = client_argument_is(client, 1, "3") ? RESP3 : RESP2;
    for (size_t i = 2; i < count; i++) {
        if (client_argument_is(client, i, "auth") && i + 2 < count) {
            if (!authenticate(client, i + 1, i + 2))
                return;
            i += 2;
        } else if (client_argument_is(client, i, "setname") && i + 1 < count) {
            name = ++i;
        } else {
            struct slice option = client_argument(client, i);
            int length = (int)(option.length < LINE_BYTES_MAX ? option.length : LINE_BYTES_MAX);
            writer_error(&client->out, "ERR Syntax error in HELLO option '%.*s'", length,
                         (const char *)option.bytes);
            return;
        }
    }
    if (client_must_log_in(client)) {
        client_demand_login(
            client, "NOAUTH HELLO must be called with the client already authenticated, otherwise "
                    "the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the "
                    "client and select the RESP protocol version at the same time");
        return;
    }
    if (name > 0 && !take_name(client, name, "Client names", &client->profile.name))
        return;
    client->out.version = version;
    greet(client);
}

// --- QUIT, RESET and SELECT

static void handle_quit(struct client *client)
{
    writer_status(&client->out, "OK");
    client_close(client, CLOSE_AFTER_OUTPUT);
}

static void handle_reset(struct client *client)
{
    client->out.version = RESP2;
    client->access = client_initial_access(client);
    transaction_end(client);
    client->reads_replicas = false;
    client->reply_mode = REPLY_ON;
    client->database = 0;
    topics_forget(client);
    tracking_end(client);
    list_remove(&client->monitor_link);
    buf_release(&client->profile.name);
    writer_status(&client->out, "RESET");
}

// The setting `databases` does not hide the keyspaces that were created by name.
static bool is_database_in_range(const struct resp *resp, int64_t number, struct database *out)
{
    uint32_t limit = resp->settings.databases;
    if (number <= 0 || number > DATABASE_NUMBER_MAX)
        return number == 0;
    bool exists = database_find(resp->host, (uint32_t)number, out);
    if (limit > 0 && number < DATABASE_NAMED_FIRST)
        return number < limit;
    return exists || number < DATABASES_DEFAULT;
}

static void handle_select(struct client *client)
{
    const struct host *host = client->resp->host;
    struct database database = {.is_here = true};
    int64_t number = 0;
    // SELECT 0 must succeed even while the node is starting, because clients send it on connect.
    if (!integer_read(client_argument(client, 1), &number)) {
        writer_error(&client->out, "ERR value is not an integer or out of range");
    } else if (number != 0 && client_finds_nodes(client)) {
        writer_error(&client->out, "ERR SELECT is not allowed in cluster mode");
    } else if (number != 0 && host_map(host) == NULL) {
        writer_error(&client->out, "LOADING this node has not joined a cluster yet");
    } else if (!is_database_in_range(client->resp, number, &database)) {
        writer_error(&client->out, "ERR DB index is out of range");
    } else if (!database.is_here) {
        writer_error(&client->out,
                     "ERR this node has no replica of '%s': connect to a cluster member",
                     database.name);
    } else {
        client->database = (uint32_t)number;
        writer_status(&client->out, "OK");
    }
}

// --- CLIENT

static void client_id(struct client *client)
{
    writer_integer(&client->out, (int64_t)client->id);
}

static void client_info(struct client *client)
{
    struct buf text;
    buf_init(&text, LINE_BYTES_MAX + 3 * (size_t)CLIENT_NAME_BYTES_MAX);
    client_filter_describe(&text, client);
    writer_report(&client->out, buf_slice(&text));
    buf_release(&text);
}

static void client_getname(struct client *client)
{
    if (client->profile.name.length == 0)
        writer_null(&client->out);
    else
        writer_bytes(&client->out, buf_slice(&client->profile.name));
}

static void client_setname(struct client *client)
{
    if (take_name(client, 2, "Client names", &client->profile.name))
        writer_status(&client->out, "OK");
}

static void client_setinfo(struct client *client)
{
    bool good = false;
    if (client_argument_is(client, 2, "lib-name"))
        good = take_name(client, 3, "lib-name", &client->profile.library);
    else if (client_argument_is(client, 2, "lib-ver"))
        good = take_name(client, 3, "lib-ver", &client->profile.library_version);
    else
        writer_error(&client->out, "ERR Unrecognized option");
    if (good)
        writer_status(&client->out, "OK");
}

// NO-EVICT and NO-TOUCH have no effect.
static void client_agree(struct client *client)
{
    if (client_argument_is(client, 2, "on") || client_argument_is(client, 2, "off"))
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR syntax error");
}

static const struct command client_subcommands[] = {
    {"client|caching", NULL, 3, NO_MULTI, .serve = client_tracking_caching, .syntax = "YES|NO",
     .summary = "Choose whether the keys of the next command or transaction are tracked"},
    {"client|getname", NULL, 2, DISCOVERY, .serve = client_getname, .syntax = "",
     .summary = "Return the connection's name"},
    {"client|getredir", NULL, 2, 0, .serve = client_tracking_get_redirection, .syntax = "",
     .summary = "Return the id of the connection that receives the invalidations"},
    HELP_SUBCOMMAND("client"),
    {"client|id", NULL, 2, DISCOVERY, .serve = client_id, .syntax = "",
     .summary = "Return the connection's id"},
    {"client|info", NULL, 2, DISCOVERY, .serve = client_info, .syntax = "",
     .summary = "Describe the connection"},
    {"client|kill", NULL, -3, 0, .serve = client_control_kill,
     .syntax = "[ID id] [ADDR address] [LADDR address] [USER name] [TYPE type] [MAXAGE seconds] "
               "[SKIPME YES|NO]",
     .summary = "Close the connections that match all filters"},
    {"client|list", NULL, -2, DISCOVERY, .serve = client_control_list,
     .syntax = "[TYPE type] [ID id [id ...]]", .summary = "Describe the connections to all nodes"},
    {"client|no-evict", NULL, 3, DISCOVERY, .serve = client_agree, .syntax = "ON|OFF",
     .summary = "Accepted for compatibility; has no effect"},
    {"client|no-touch", NULL, 3, DISCOVERY, .serve = client_agree, .syntax = "ON|OFF",
     .summary = "Accepted for compatibility; has no effect"},
    {"client|reply", NULL, 3, NO_MULTI, .serve = client_control_reply, .syntax = "ON|OFF|SKIP",
     .summary = "Enable or disable the replies on this connection"},
    {"client|setinfo", NULL, 4, DISCOVERY, .serve = client_setinfo,
     .syntax = "LIB-NAME|LIB-VER text",
     .summary = "Record the name or version of the client library"},
    {"client|setname", NULL, 3, DISCOVERY, .serve = client_setname, .syntax = "name",
     .summary = "Name the connection"},
    {"client|tracking", NULL, -3, DISCOVERY | NO_MULTI, .serve = client_tracking_switch,
     .syntax = "ON|OFF [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
     .summary = "Enable or disable invalidations for client-side caching"},
    {"client|trackinginfo", NULL, 2, 0, .serve = client_tracking_info, .syntax = "",
     .summary = "Describe the connection's tracking options"},
    {"client|unblock", NULL, -3, 0, .serve = client_control_unblock, .syntax = "id [TIMEOUT|ERROR]",
     .summary = "End the wait of a connection's blocking command"},
    {0},
};

const struct command connection_commands[] = {
    {"auth", NULL, -2, NO_AUTH, .serve = handle_auth, .syntax = "[default] token",
     .summary = "Authenticate with a token"},
    {"client", NULL, -2, 0,
     .syntax = "ID|INFO|LIST|KILL filter ...|UNBLOCK id|REPLY mode|GETNAME|SETNAME name|"
               "SETINFO LIB-NAME|LIB-VER text|TRACKING ON|OFF",
     .summary = "Inspect and control connections", .subcommands = client_subcommands},
    {"hello", NULL, -1, NO_AUTH, .serve = handle_hello,
     .syntax = "[2|3 [AUTH default token] [SETNAME name]]",
     .summary = "Select the protocol version"},
    {"quit", NULL, -1, NO_AUTH | IMMEDIATE | SUBSCRIBER, .serve = handle_quit, .syntax = "",
     .summary = "Close the connection"},
    {"reset", NULL, 1, NO_AUTH | IMMEDIATE | SUBSCRIBER, .serve = handle_reset, .syntax = "",
     .summary = "Reset the connection's state"},
    {"select", NULL, 2, 0, .serve = handle_select, .syntax = "number",
     .summary = "Select a keyspace by its number in INFO keyspace"},
    {0},
};
