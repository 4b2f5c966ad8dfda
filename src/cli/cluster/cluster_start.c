#include "cli/cluster/cluster_start.h"

#include "base/check.h"
#include "base/signing.h"
#include "base/text.h"
#include "cli/cluster/cluster_await.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/cluster/cluster_sharing.h"
#include "cli/util/advice.h"
#include "cli/util/interrupt.h"
#include "cli/client/keyspace_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    NODES_DEFAULT = 3,
    COPIES_DEFAULT = 3, // the nodes' own

    HTTP_PORT_DEFAULT = 5000,
    PEER_PORT_DISTANCE = 1000,
    SECRET_BYTES = 32,
    SETTLE_MS = 20000,
    SETTLE_POLL_MS = 200,
    START_ATTEMPTS_MAX = 3,
};

bool cluster_start_exists(const struct cluster *cluster)
{
    char path[FILE_PATH_BYTES_MAX];
    return file_path(path, NULL, "%s/cluster.json", cluster->directory) == ERR_OK &&
           access(path, F_OK) == 0;
}

static uint64_t number_or(const struct options *options, enum option_id id, uint64_t otherwise)
{
    return options_have(options, id) ? options->number[id] : otherwise;
}

static const char *text_or(const struct options *options, enum option_id id, const char *otherwise)
{
    return options_have(options, id) ? options->text[id] : otherwise;
}

static enum err fill_file(struct cluster_file *file, const struct options *options,
                          struct port_reservation *reservation, struct errmsg *detail)
{
    *file = (struct cluster_file){.node_count =
                                      (size_t)number_or(options, OPTION_NODES, NODES_DEFAULT)};
    for (size_t i = 0; i < file->node_count; i++)
        file->nodes[i] =
            (struct cluster_file_node){.number = (unsigned)i + 1, .record = NODE_STOPPED};
    snprintf(file->strategy, CHOICE_BYTES, "%s", text_or(options, OPTION_STRATEGY, "full"));
    snprintf(file->durability, CHOICE_BYTES, "%s", text_or(options, OPTION_DURABILITY, "commit"));
    file->redis_port = (unsigned)number_or(options, OPTION_REDIS_PORT, 0);
    file->sentinel_port = (unsigned)number_or(options, OPTION_SENTINEL_PORT, 0);
    if (cluster_sharing_choose(file, options, detail) != ERR_OK)
        return ERR_INVALID;
    bool full = strcmp(file->strategy, "full") == 0;
    file->replication_factor = number_or(options, OPTION_REPLICATION_FACTOR, 0);
    if (full && file->replication_factor > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "--replication-factor requires --strategy consistent");
    if (file->replication_factor > file->node_count)
        return errmsg_set(detail, ERR_INVALID,
                          "--replication-factor %llu exceeds the number of nodes, which is %zu",
                          (unsigned long long)file->replication_factor, file->node_count);
    // Asked for by its number: the cluster begins with a copy on every node, and would keep them.
    if (!full && file->replication_factor == 0)
        file->replication_factor = COPIES_DEFAULT;
    unsigned http_port = (unsigned)number_or(options, OPTION_HTTP_PORT, HTTP_PORT_DEFAULT);
    unsigned peer_port =
        (unsigned)number_or(options, OPTION_PEER_PORT, http_port + PEER_PORT_DISTANCE);
    if (http_port > 0)
        return cluster_ports_lay_out(file, http_port, peer_port, detail);
    if (options_have(options, OPTION_PEER_PORT))
        return errmsg_set(detail, ERR_INVALID,
                          "--http-port 0 picks free ports for both HTTP and peer traffic: omit "
                          "--peer-port");
    return cluster_ports_pick(file, reservation, detail);
}

// Data from before would make the nodes remember another cluster.
static enum err check_absent(const struct cluster *cluster, struct errmsg *detail)
{
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        char path[FILE_PATH_BYTES_MAX];
        enum err e = file_path(path, detail, "%s/node-%u", cluster->directory,
                               cluster->file.nodes[i].number);
        if (e != ERR_OK)
            return e;
        if (access(path, F_OK) == 0)
            return errmsg_set(detail, ERR_EXISTS,
                              "%.300s exists, but the directory has no cluster.json: remove it or "
                              "choose another directory",
                              path);
    }
    return ERR_OK;
}

static enum err write_secret(const struct cluster *cluster, const char *name, const char *secret,
                             struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char line[SECRET_BYTES_MAX + 1];
    enum err e = file_path(path, detail, "%s/%s", cluster->directory, name);
    int length = snprintf(line, sizeof line, "%s\n", secret);
    return e == ERR_OK ? file_write(path, slice_of(line, (size_t)length), 0600, detail) : e;
}

// The token that the options give, or a random one.
static enum err choose_token(char token[SECRET_BYTES_MAX], const struct options *options,
                             struct errmsg *detail)
{
    enum err e;
    struct target *target = memory_zeroed(1, sizeof *target);
    if (options_have(options, OPTION_TOKEN_FILE))
        e = file_read_secret(token, options->text[OPTION_TOKEN_FILE], detail);
    else
        e = file_random_hex(token, SECRET_BYTES, detail);
    if (e == ERR_OK)
        e = target_set_token(
            target, options_have(options, OPTION_TOKEN) ? options->text[OPTION_TOKEN] : token,
            detail);
    memcpy(token, target->token, sizeof target->token);
    free(target);
    return e;
}

static enum err write_author_key(const struct cluster *cluster, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char digits[2 * SIGNING_SECRET_BYTES + 1];
    struct signing_secret key;
    enum err e = file_path(path, detail, "%s/" CLUSTER_AUTHOR_KEY, cluster->directory);
    if (e == ERR_OK)
        e = file_random_hex(digits, sizeof key.bytes, detail);
    if (e != ERR_OK)
        return e;
    CHECK(text_read_hex(slice_of_text(digits), key.bytes, sizeof key.bytes));
    return file_write(path, slice_of(key.bytes, sizeof key.bytes), 0600, detail);
}

static enum err write_secrets(const struct cluster *cluster, const struct options *options,
                              struct errmsg *detail)
{
    char token[SECRET_BYTES_MAX];
    char key[2 * SECRET_BYTES + 1];
    enum err e = choose_token(token, options, detail);
    if (e == ERR_OK)
        e = write_secret(cluster, "token", token, detail);
    if (e == ERR_OK)
        e = file_random_hex(key, SECRET_BYTES, detail);
    if (e == ERR_OK)
        e = write_secret(cluster, "key", key, detail);
    return e == ERR_OK ? write_author_key(cluster, detail) : e;
}

static void progress(const struct session *session, const struct cluster_file_node *node,
                     const char *what)
{
    if (session->output.json)
        return;
    printf("node %u %s\n", node->number, what);
    fflush(stdout);
}

// New nodes vote once they have been there for a moment; before, the cluster would not bear the
// loss of the first one. The number of voters is odd, and seven at most.
static bool all_vote(const struct node_list *list)
{
    size_t voters = 0;
    for (size_t i = 0; i < list->count; i++)
        voters += list->entries[i].voter;
    return voters >= 7 || voters + 1 >= list->count;
}

// Waits a while for slots that are being brought in sync, and for votes; a cluster that needs
// longer serves all the same.
static void settle(const struct cluster *cluster)
{
    struct client *client = memory_zeroed(1, sizeof *client);
    struct node_list list;
    node_list_init(&list);
    uint64_t end_ms = interrupt_now_ms() + SETTLE_MS;
    if (cluster_client(cluster, 0, REQUEST_TIMEOUT_MS, client, NULL) == ERR_OK) {
        while (node_list_fetch(&list, client, NULL) == ERR_OK &&
               !(node_list_settled(&list) && all_vote(&list) && !node_list_is_catching_up(&list)) &&
               interrupt_now_ms() < end_ms && !interrupt_seen())
            interrupt_sleep(SETTLE_POLL_MS);
    }
    node_list_release(&list);
    client_release(client);
    free(client);
}

static enum err set_strategy(const struct cluster *cluster, struct errmsg *detail)
{
    if (strcmp(cluster->file.strategy, "full") == 0)
        return ERR_OK;
    struct client *client = memory_zeroed(1, sizeof *client);
    enum err e = cluster_client(cluster, 0, REQUEST_TIMEOUT_MS, client, detail);
    if (e == ERR_OK)
        e = strategy_set(client, cluster->file.strategy, cluster->file.replication_factor, NULL,
                         detail);
    client_release(client);
    free(client);
    return e;
}

static enum err await(struct cluster *cluster, size_t at, struct errmsg *detail)
{
    return cluster_await(cluster, cluster->file.nodes[at].number, true,
                         interrupt_now_ms() + CLUSTER_READY_MS, detail);
}

// One after the other, so that the cluster gives them the numbers 1, 2, 3 and on.
static enum err make_nodes(struct cluster *cluster, const struct session *session,
                           struct errmsg *detail)
{
    size_t count = cluster->file.node_count;
    enum err e = ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < count; i++) {
        e = cluster_spawn(cluster, i, i == 0 ? CLUSTER_FIRST : CLUSTER_JOINS, detail);
        if (e == ERR_OK)
            e = await(cluster, i, detail);
        if (e == ERR_OK)
            progress(session, &cluster->file.nodes[i], "serves");
    }
    for (size_t i = 0; e == ERR_OK && i < count; i++)
        e = await(cluster, i, detail);
    if (e == ERR_OK)
        e = set_strategy(cluster, detail);
    if (e != ERR_OK)
        return e;
    settle(cluster);
    cluster->file.complete = true;
    return cluster_save(cluster, detail);
}

// Undoes a start that failed: its processes, their data and the secrets go, the logs stay.
static void undo(struct cluster *cluster)
{
    static const char *const names[] = {"cluster.json", "token", "key", CLUSTER_AUTHOR_KEY};
    bool all[CLUSTER_NODES_MAX];
    char path[FILE_PATH_BYTES_MAX];
    struct errmsg why = {0};
    memset(all, true, sizeof all);
    interrupt_clear();
    enum err e = cluster_stop_nodes(cluster, all, NULL, &why);
    for (size_t i = 0; e == ERR_OK && i < cluster->file.node_count; i++) {
        e = file_path(path, &why, "%s/node-%u", cluster->directory, cluster->file.nodes[i].number);
        if (e == ERR_OK)
            e = file_remove_tree(path, &why);
    }
    // cluster.json goes last: as long as there is anything else, it tells what.
    for (size_t i = sizeof names / sizeof *names; e == ERR_OK && i-- > 0;) {
        e = file_path(path, &why, "%s/%s", cluster->directory, names[i]);
        if (e == ERR_OK)
            e = file_remove_tree(path, &why);
    }
    if (e != ERR_OK)
        fprintf(stderr, "brusio: cannot clean up after the failed start: %s\n", why.text);
}

// Sets `lost_port` if the attempt failed and another process now listens on one of its ports.
static enum err attempt_start(struct cluster *cluster, const struct session *session,
                              bool *lost_port, struct errmsg *detail)
{
    struct port_reservation reservation = {0};
    *lost_port = false;
    enum err e = fill_file(&cluster->file, &session->options, &reservation, detail);
    if (e == ERR_OK)
        e = check_absent(cluster, detail);
    for (size_t i = 0; e == ERR_OK && i < cluster->file.node_count; i++)
        e = cluster_ports_check(&cluster->file.nodes[i], detail);
    if (e != ERR_OK)
        goto done;
    e = write_secrets(cluster, &session->options, detail);
    if (e == ERR_OK)
        e = cluster_save(cluster, detail);
    if (e == ERR_OK)
        e = make_nodes(cluster, session, detail);
    if (e != ERR_OK) {
        bool interrupted = interrupt_seen();
        undo(cluster);
        *lost_port = !interrupted && cluster_ports_any_in_use(&cluster->file);
    }
done:
    cluster_ports_release(&reservation);
    return e;
}

// A reservation does not stop a server that names the port and sets SO_REUSEADDR. If such a server
// gets to a port before the node does, the start is repeated with other ports.
enum err cluster_start_new(struct cluster *cluster, const struct session *session,
                           struct errmsg *detail)
{
    for (unsigned attempt = 1;; attempt++) {
        bool lost_port;
        enum err e = attempt_start(cluster, session, &lost_port, detail);
        if (!lost_port || attempt == START_ATTEMPTS_MAX || cluster_start_exists(cluster))
            return e;
        if (!session->output.json)
            printf("Another program took one of the ports. Starting again.\n");
    }
}

static enum err differs(const char *option, const char *recorded, struct errmsg *detail)
{
    return errmsg_set(
        detail, ERR_MISMATCH,
        "this cluster was created with --%s %s: omit --%s to restart it, or choose another "
        "directory for a new cluster",
        option, recorded, option);
}

static enum err compare_number(const struct options *options, enum option_id id, uint64_t recorded,
                               struct errmsg *detail)
{
    if (!options_have(options, id) || options->number[id] == recorded)
        return ERR_OK;
    char text[24];
    snprintf(text, sizeof text, "%llu", (unsigned long long)recorded);
    return differs(option_spec_of(options, id)->name, text, detail);
}

static enum err compare_text(const struct options *options, enum option_id id, const char *recorded,
                             struct errmsg *detail)
{
    if (!options_have(options, id) || strcmp(options->text[id], recorded) == 0)
        return ERR_OK;
    return differs(option_spec_of(options, id)->name, recorded, detail);
}

static enum err compare_token(const struct cluster *cluster, const struct options *options,
                              struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char recorded[SECRET_BYTES_MAX];
    char given[SECRET_BYTES_MAX] = "";
    if (!options_have(options, OPTION_TOKEN) && !options_have(options, OPTION_TOKEN_FILE))
        return ERR_OK;
    enum err e = file_path(path, detail, "%s/token", cluster->directory);
    if (e == ERR_OK)
        e = file_read_secret(recorded, path, detail);
    if (e == ERR_OK && options_have(options, OPTION_TOKEN_FILE))
        e = file_read_secret(given, options->text[OPTION_TOKEN_FILE], detail);
    if (e != ERR_OK)
        return e;
    const char *token = options_have(options, OPTION_TOKEN) ? options->text[OPTION_TOKEN] : given;
    return strcmp(token, recorded) == 0
               ? ERR_OK
               : errmsg_set(detail, ERR_MISMATCH,
                            "the given token differs from this cluster's token in %.300s", path);
}

static enum err change_host(struct cluster *cluster, const struct options *options,
                            struct errmsg *detail)
{
    struct cluster_file *file = &cluster->file;
    char before[CLUSTER_HOST_BYTES];
    char command[2 * CLUSTER_HOST_BYTES];
    memcpy(before, file->host, sizeof before);
    if (cluster_sharing_choose(file, options, detail) != ERR_OK)
        return ERR_MISMATCH;
    for (size_t i = 0; i < file->node_count && strcmp(before, file->host) != 0; i++) {
        if (!process_running(&file->nodes[i].process))
            continue;
        snprintf(command, sizeof command, "cluster restart --host %s", options->text[OPTION_HOST]);
        return advice_set(detail, ERR_ILLEGAL, cluster->directory, command,
                          "the running nodes must restart to change --host; run");
    }
    return ERR_OK;
}

enum err cluster_start_change(struct cluster *cluster, const struct options *options,
                              struct errmsg *detail)
{
    struct cluster_file *file = &cluster->file;
    enum err e = change_host(cluster, options, detail);
    if (e != ERR_OK)
        return e;
    const char *wanted = text_or(options, OPTION_DURABILITY, file->durability);
    if (strcmp(wanted, file->durability) == 0)
        return options_have(options, OPTION_HOST) ? cluster_save(cluster, detail) : ERR_OK;
    for (size_t i = 0; i < file->node_count; i++) {
        if (process_running(&file->nodes[i].process))
            return errmsg_set(
                detail, ERR_MISMATCH,
                "this cluster is running with --durability %s: stop it first, then change "
                "the durability",
                file->durability);
    }
    snprintf(file->durability, CHOICE_BYTES, "%s", wanted);
    return cluster_save(cluster, detail);
}

enum err cluster_start_compare(const struct cluster *cluster, const struct options *options,
                               struct errmsg *detail)
{
    const struct cluster_file *file = &cluster->file;
    bool any_port =
        options_have(options, OPTION_HTTP_PORT) && options->number[OPTION_HTTP_PORT] == 0;
    enum err e = compare_number(options, OPTION_NODES, file->node_count, detail);
    if (e == ERR_OK && !any_port)
        e = compare_number(options, OPTION_HTTP_PORT, file->nodes[0].http_port, detail);
    if (e == ERR_OK)
        e = compare_number(options, OPTION_PEER_PORT, file->nodes[0].peer_port, detail);
    if (e == ERR_OK)
        e = compare_text(options, OPTION_STRATEGY, file->strategy, detail);
    if (e == ERR_OK)
        e = compare_number(options, OPTION_REPLICATION_FACTOR, file->replication_factor, detail);
    return e == ERR_OK ? compare_token(cluster, options, detail) : e;
}
