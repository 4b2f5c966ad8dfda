#include "prog/brusio/join_command.h"

#include "base/check.h"
#include "base/text.h"
#include "cli/cluster/cluster.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/util/advice.h"
#include "cli/util/interrupt.h"
#include "json/members.h"
#include "prog/brusio/join_access.h"
#include "prog/brusio/join_autostart.h"
#include "prog/brusio/join_directory.h"
#include "prog/brusio/join_enrollment.h"

#include <stdlib.h>
#include <unistd.h>

enum {
    TOKEN_BYTES = 32,
    LINK_BYTES_MAX = 8192,
    NAME_BYTES_MAX = 64,
    POLL_MS = 50,
    START_MS = 60000,
    FIRST_SYNC_MS = 10000,
    GREETING_MS = 2000 // how long a peer that has its channels waits for a member's answer
};

struct join {
    const struct session *session;
    bool has_link;
    struct invitation_link link;
    struct cluster cluster;
    char data[FILE_PATH_BYTES_MAX];
    char token[FILE_PATH_BYTES_MAX]; // the path of the token file
    char log[FILE_PATH_BYTES_MAX];
    bool is_loopback;
    json_t *channels;     // the names of the channels that the peer has
    json_t *keyspaces;    // the names of the keyspaces that it has been granted
    bool lacks_keyspaces; // some that the link grants have not arrived
    struct join_access access;
    char unit[FILE_PATH_BYTES_MAX]; // the path of the systemd unit, if --autostart is given
};

// --- the directory

static enum err read_link(struct join *join, const char *word, struct errmsg *detail)
{
    struct buf text;
    enum err e = ERR_OK;
    buf_init(&text, LINK_BYTES_MAX);
    if (strcmp(word, "-") == 0)
        e = file_read_descriptor(&text, STDIN_FILENO, "standard input", detail);
    else
        buf_append_slice(&text, slice_of_text(word));
    if (e == ERR_OK)
        e = invitation_link_parse(buf_slice(&text), &join->link, detail);
    buf_release(&text);
    join->has_link = true;
    return e;
}

static enum err choose_directory(const struct join *join, char out[FILE_PATH_BYTES_MAX],
                                 struct errmsg *detail)
{
    const char *named = session_directory(join->session);
    if (named != NULL)
        return file_path(out, detail, "%s", named);
    return join->has_link ? join_directory_default(&join->link.authority, out, detail)
                          : join_directory_find(out, detail);
}

static enum err open_directory(struct join *join, struct errmsg *detail)
{
    struct cluster *cluster = &join->cluster;
    char directory[FILE_PATH_BYTES_MAX];
    enum err e = choose_directory(join, directory, detail);
    if (e == ERR_OK && join->has_link)
        e = join_directory_make(directory, detail);
    if (e == ERR_OK)
        e = cluster_init(cluster, directory, detail);
    if (e == ERR_OK)
        e = cluster_lock(cluster, detail);
    if (e == ERR_OK)
        e = file_path(join->data, detail, "%s/node-1", cluster->directory);
    if (e == ERR_OK)
        e = file_path(join->token, detail, "%s/token", cluster->directory);
    if (e == ERR_OK)
        e = file_path(join->log, detail, "%s/node-1.log", cluster->directory);
    if (e != ERR_OK)
        return e;
    e = cluster_load(cluster, detail);
    if (e == ERR_OK && !cluster->file.is_guest)
        return errmsg_set(detail, ERR_EXISTS,
                          "%.300s holds a local cluster: choose another directory with --dir",
                          cluster->directory);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err enroll(struct join *join, struct errmsg *detail)
{
    const char *name = join->session->options.text[OPTION_NAME];
    enum err e = ERR_OK;
    if (join->has_link) {
        struct slice text = text_trim(slice_of_text(name != NULL ? name : ""));
        if (text.length > NAME_BYTES_MAX)
            return errmsg_set(detail, ERR_INVALID, "--name is longer than %d bytes",
                              NAME_BYTES_MAX);
        e = join_directory_make(join->data, detail);
        if (e == ERR_OK)
            e = join_enroll(join->data, &join->link, text, detail);
        if (e != ERR_OK)
            return e;
    }
    e = join_inspect(join->data, &join->is_loopback, detail);
    return e == ERR_NOT_FOUND
               ? errmsg_set(detail, e, "%.300s holds no guest peer: specify an invitation link",
                            join->cluster.directory)
               : e;
}

// --- the process

static enum err write_token(const struct join *join, struct errmsg *detail)
{
    char token[2 * TOKEN_BYTES + 2];
    if (access(join->token, F_OK) == 0)
        return ERR_OK;
    enum err e = file_random_hex(token, TOKEN_BYTES, detail);
    token[2 * TOKEN_BYTES] = '\n';
    return e == ERR_OK ? file_write(join->token, slice_of(token, 2 * TOKEN_BYTES + 1), 0600, detail)
                       : e;
}

// Chooses the ports of the guest node. An existing node keeps its previous ports, so that browser
// bookmarks and the addresses that other guests have stored stay valid.
static enum err choose_ports(struct join *join, struct port_reservation *reservation,
                             struct errmsg *detail)
{
    const struct options *options = &join->session->options;
    struct cluster_file *file = &join->cluster.file;
    bool has_port = options_have(options, OPTION_HTTP_PORT);
    enum err e = ERR_OK;
    if (file->node_count == 0) {
        *file = (struct cluster_file){.is_guest = true,
                                      .complete = true,
                                      .strategy = "full",
                                      .durability = "commit",
                                      .node_count = 1,
                                      .nodes = {{.number = 1, .record = NODE_STOPPED}}};
        e = cluster_ports_pick(file, reservation, detail);
    } else if (has_port && options->number[OPTION_HTTP_PORT] == 0) {
        e = cluster_ports_pick(file, reservation, detail);
    }
    if (has_port && options->number[OPTION_HTTP_PORT] != 0)
        file->nodes[0].http_port = (unsigned)options->number[OPTION_HTTP_PORT];
    return e == ERR_OK ? cluster_ports_check(file->nodes, detail) : e;
}

static enum err spawn(struct join *join, struct errmsg *detail)
{
    struct cluster_file_node *node = join->cluster.file.nodes;
    char http[32];
    char guests[32];
    snprintf(http, sizeof http, "127.0.0.1:%u", node->http_port);
    snprintf(guests, sizeof guests, "%s:%u", join->is_loopback ? "127.0.0.1" : "[::]",
             node->peer_port);
    char *const arguments[] = {join->cluster.daemon,
                               "--guest",
                               "--data",
                               join->data,
                               "--http",
                               http,
                               "--token-file",
                               join->token,
                               "--guest-listen",
                               guests,
                               join->is_loopback ? NULL : "--beacon",
                               NULL};
    enum err e = process_spawn(&node->process, arguments, join->log, detail);
    if (e != ERR_OK)
        return e;
    node->record = NODE_RUNNING;
    e = cluster_save(&join->cluster, detail);
    if (e != ERR_OK && process_stop(&node->process, 0, NULL, NULL) == ERR_OK)
        node->record = NODE_STOPPED;
    return e;
}

static enum err report_exit(const struct join *join, struct errmsg *detail)
{
    struct buf tail;
    buf_init(&tail, ERRMSG_BYTES_MAX);
    file_tail(&tail, join->log, 0, 1);
    errmsg_set(detail, ERR_IO, "the peer has exited: %.*s", (int)tail.length,
               tail.length > 0 ? (const char *)tail.bytes : "");
    buf_release(&tail);
    return ERR_IO;
}

// Fetches the guest node's list of channels into `join->channels`. Returns an error if the node
// does not answer yet.
static enum err list_channels(struct join *join, struct client *client)
{
    json_t *reply = NULL;
    json_t *channel;
    size_t index;
    struct errmsg ignored;
    enum err e = client_ask_json(client, METHOD_GET, "/v1/channels", NULL, &reply, &ignored);
    json_array_clear(join->channels);
    json_array_foreach(json_object_get(reply, "channels"), index, channel)
    {
        json_array_append(join->channels, json_object_get(channel, "name"));
    }
    json_decref(reply);
    return e == ERR_NETWORK || e == ERR_TIMEOUT ? e : ERR_OK;
}

static bool is_keyspace_listed(const struct join *join, const json_t *known, uint32_t id)
{
    const json_t *name = NULL;
    for (size_t i = 0; i < json_array_size(known); i++)
        if (json_integer_value(json_object_get(json_array_get(known, i), "id")) == id)
            name = json_object_get(json_array_get(known, i), "name");
    for (size_t i = 0; i < json_array_size(join->keyspaces); i++)
        if (json_equal(name, json_array_get(join->keyspaces, i)))
            return true;
    return false;
}

// A device that already has keyspaces looks ready before the grants of a new link have arrived.
static bool lacks_invited_keyspaces(const struct join *join, struct client *client)
{
    json_t *reply = NULL;
    struct errmsg ignored;
    if (join->link.keyspace_count == 0)
        return false;
    bool lacks =
        client_ask_json(client, METHOD_GET, "/v1/keyspaces", NULL, &reply, &ignored) != ERR_OK;
    for (unsigned i = 0; i < join->link.keyspace_count && !lacks; i++)
        lacks =
            !is_keyspace_listed(join, json_object_get(reply, "keyspaces"), join->link.keyspaces[i]);
    json_decref(reply);
    return lacks;
}

// Fetches the device's keyspaces into `join->keyspaces`. Returns whether there are any, and they
// have been downloaded.
static bool list_keyspaces(struct join *join, struct client *client)
{
    json_t *peers = NULL;
    json_t *cluster = NULL;
    struct errmsg ignored;
    enum err e = client_ask_json(client, METHOD_GET, "/v1/peers", NULL, &peers, &ignored);
    const json_t *names = json_object_get(json_object_get(peers, "self"), "keyspaces");
    json_array_clear(join->keyspaces);
    for (size_t i = 0; i < json_array_size(names); i++)
        if (!slice_begins(slice_of_json(json_array_get(names, i)), slice_of_text("annotations/")))
            json_array_append(join->keyspaces, json_array_get(names, i));
    join->lacks_keyspaces = lacks_invited_keyspaces(join, client);
    if (e == ERR_OK && json_array_size(join->keyspaces) > 0)
        e = client_ask_json(client, METHOD_GET, "/v1/cluster", NULL, &cluster, &ignored);
    bool is_ready =
        e == ERR_OK && slice_equal(members_slice(cluster, "state"), slice_of_text("healthy"));
    json_decref(peers);
    json_decref(cluster);
    return is_ready;
}

// Waits until the newly started guest node answers requests. It then waits briefly for the node's
// first channel to arrive from the cluster, and for a member's word on its access.
static enum err await_peer(struct join *join, struct errmsg *detail)
{
    const struct process *process = &join->cluster.file.nodes[0].process;
    uint64_t end_ms = interrupt_now_ms() + START_MS;
    bool has_answered = false;
    struct client client;
    enum err e = cluster_client(&join->cluster, 0, REQUEST_TIMEOUT_MS, &client, detail);
    if (e != ERR_OK)
        return e;
    while (process_running(process) && interrupt_now_ms() < end_ms) {
        if (list_channels(join, &client) == ERR_OK && !has_answered) {
            has_answered = true;
            end_ms = interrupt_now_ms() + (join->has_link ? FIRST_SYNC_MS : GREETING_MS);
        }
        if (has_answered)
            join_access_fetch(&join->access, &client);
        bool is_ready = has_answered && list_keyspaces(join, &client);
        if (json_array_size(join->keyspaces) == 0)
            is_ready = json_array_size(join->channels) > 0;
        // A member may not have heard yet of an invitation that another one has just redeemed.
        if ((is_ready && !join->lacks_keyspaces && join->access.is_connected) ||
            (join->access.is_denied && !join->has_link))
            break;
        interrupt_sleep(POLL_MS);
    }
    client_release(&client);
    if (!process_running(process))
        return report_exit(join, detail);
    return has_answered
               ? ERR_OK
               : errmsg_set(detail, ERR_TIMEOUT, "the peer does not answer; see %.400s", join->log);
}

// Starts the guest node. If it is already running and an invitation was just redeemed, it is
// restarted, because it must read the new credentials.
static enum err start_peer(struct join *join, struct errmsg *detail)
{
    const struct process *process = &join->cluster.file.nodes[0].process;
    struct port_reservation reservation = {.count = 0};
    enum err e = write_token(join, detail);
    if (e == ERR_OK && process_running(process) &&
        (join->has_link || options_have(&join->session->options, OPTION_HTTP_PORT)))
        e = process_stop(process, CLUSTER_STOP_MS, NULL, detail);
    if (e == ERR_OK && !process_running(process)) {
        e = choose_ports(join, &reservation, detail);
        if (e == ERR_OK)
            e = spawn(join, detail);
    }
    if (e == ERR_OK)
        e = await_peer(join, detail);
    cluster_ports_release(&reservation);
    return e;
}

static bool starts_at_login(const struct join *join)
{
    return strcmp(join->session->options.text[OPTION_AUTOSTART], "on") == 0;
}

// --- output

static void append_names(struct buf *out, const char *title, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        buf_append_format(out, "%s%s", i > 0 ? ", " : title,
                          json_string_value(json_array_get(names, i)));
}

// Prints the result of `brusio join`. The printed URL includes the sign-in token only if the output
// is a terminal, because redirected output could end up in a log.
static void print_text(const struct join *join, const char *url)
{
    const char *directory = join->cluster.directory;
    char token[SECRET_BYTES_MAX] = "";
    struct buf text;
    if (join->session->output.terminal && file_read_secret(token, join->token, NULL) != ERR_OK)
        token[0] = '\0';
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text, "Your peer is running");
    append_names(&text, ". Its channels: ", join->channels);
    append_names(&text, ". Its keyspaces: ", join->keyspaces);
    if (json_array_size(join->channels) + json_array_size(join->keyspaces) == 0)
        buf_append_format(&text, ", but has no channel%s",
                          join->access.is_denied ? "" : " yet: it has not reached the cluster");
    else if (join->lacks_keyspaces)
        buf_append_format(&text, ". It still waits for keyspaces of the invitation");
    buf_append_format(&text, ".\n");
    join_access_explain(&join->access, &text);
    if (join->unit[0] != '\0')
        buf_append_format(&text,
                          starts_at_login(join) ? "It starts at login, through %s.\n"
                                                : "It does not start at login; removed %s.\n",
                          join->unit);
    if (json_array_size(join->channels) == 0 && json_array_size(join->keyspaces) > 0)
        buf_append_format(&text, "\nApplications connect to %s\nTheir token is in ", url);
    else
        buf_append_format(&text, "\nOpen this in a browser:  %s%s%s\n\nThe page's token is in ",
                          url, token[0] != '\0' ? "#token=" : "", token);
    advice_quote(&text, join->token);
    buf_append_format(&text, ".\nTo stop the peer, and to start it again:\n");
    advice_add(&text, directory, "cluster stop");
    buf_append_u8(&text, '\n');
    advice_add(&text, directory, "join");
    printf("%.*s\n", (int)text.length, (const char *)text.bytes);
    buf_release(&text);
}

static void print_result(const struct join *join)
{
    char url[64];
    snprintf(url, sizeof url, "http://127.0.0.1:%u/", join->cluster.file.nodes[0].http_port);
    if (!join->session->output.json) {
        print_text(join, url);
        return;
    }
    json_t *result = json_pack("{ss,sO,sO,sO}", "url", url, "channels", join->channels, "keyspaces",
                               join->keyspaces, "lost", join->access.lost);
    output_json_bytes(result, "directory", slice_of_text(join->cluster.directory));
    output_json(result);
}

enum exit_code join_command(struct session *session)
{
    struct join *join = memory_zeroed(1, sizeof *join);
    struct errmsg detail = {""};
    join->session = session;
    join->cluster.lock = -1;
    join->channels = json_array();
    join->keyspaces = json_array();
    join->access.lost = json_array();
    enum err e = session->word_count > 0 ? read_link(join, session->words[0], &detail) : ERR_OK;
    if (e == ERR_OK)
        e = open_directory(join, &detail);
    if (e == ERR_OK)
        e = enroll(join, &detail);
    if (e == ERR_OK)
        e = start_peer(join, &detail);
    if (e == ERR_OK && options_have(&session->options, OPTION_AUTOSTART))
        e = join_autostart_set(join->cluster.directory, starts_at_login(join), join->unit, &detail);
    if (e == ERR_OK)
        print_result(join);
    cluster_unlock(&join->cluster);
    json_decref(join->channels);
    json_decref(join->keyspaces);
    json_decref(join->access.lost);
    free(join);
    if (e == ERR_INVALID)
        return session_usage(session, "%s", detail.text);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
