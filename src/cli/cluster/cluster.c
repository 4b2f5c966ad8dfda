#include "cli/cluster/cluster.h"
#include "cli/util/advice.h"

#include "base/check.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/cluster/cluster_sharing.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOCK_MS = CLUSTER_STOP_MS + 5000,
    POLL_MS = 100,
    ADDRESS_BYTES = 32,
    ARGUMENTS_MAX = 30,
};

// brusiod is what BRUSIOD names, or stands beside this program.
static enum err find_daemon(char daemon[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    const char *named = getenv("BRUSIOD");
    enum err e;
    if (named != NULL && named[0] != '\0') {
        e = file_path(daemon, detail, "%s", named);
    } else {
        char self[FILE_PATH_BYTES_MAX];
        ssize_t length = readlink("/proc/self/exe", self, sizeof self - 1);
        if (length <= 0)
            return errmsg_set(detail, ERR_NOT_FOUND,
                              "cannot locate brusiod: set BRUSIOD to its path");
        self[length] = '\0';
        *strrchr(self, '/') = '\0';
        e = file_path(daemon, detail, "%s/brusiod", self);
    }
    if (e == ERR_OK && access(daemon, X_OK) != 0)
        e = errmsg_set(detail, ERR_NOT_FOUND,
                       "cannot run %s: %s (set BRUSIOD to the path of brusiod)", daemon,
                       strerror(errno));
    return e;
}

enum err cluster_init(struct cluster *cluster, const char *directory, struct errmsg *detail)
{
    *cluster = (struct cluster){.lock = -1};
    char *absolute = realpath(directory, NULL);
    if (absolute == NULL)
        return errmsg_set(detail, ERR_NOT_FOUND, "cannot open the directory %s: %s", directory,
                          strerror(errno));
    enum err e = file_path(cluster->directory, detail, "%s", absolute);
    free(absolute);
    return e == ERR_OK ? find_daemon(cluster->daemon, detail) : e;
}

enum err cluster_lock(struct cluster *cluster, struct errmsg *detail)
{
    CHECK(cluster->lock < 0);
    int descriptor = open(cluster->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0)
        return errmsg_set(detail, ERR_IO, "cannot open %s: %s", cluster->directory,
                          strerror(errno));
    uint64_t end_ms = interrupt_now_ms() + LOCK_MS;
    while (flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
        if (interrupt_now_ms() >= end_ms) {
            close(descriptor);
            return errmsg_set(detail, ERR_LOCKED,
                              "another 'brusio cluster' command is running in %s",
                              cluster->directory);
        }
        interrupt_sleep(POLL_MS);
    }
    cluster->lock = descriptor;
    return ERR_OK;
}

void cluster_unlock(struct cluster *cluster)
{
    if (cluster->lock >= 0)
        close(cluster->lock);
    cluster->lock = -1;
}

enum err cluster_load(struct cluster *cluster, struct errmsg *detail)
{
    return cluster_file_load(&cluster->file, cluster->directory, detail);
}

enum err cluster_save(const struct cluster *cluster, struct errmsg *detail)
{
    CHECK(cluster->lock >= 0);
    return cluster_file_save(&cluster->file, cluster->directory, detail);
}

// The paths and addresses of one daemon's command line.
struct command_line {
    char data[FILE_PATH_BYTES_MAX];
    char log[FILE_PATH_BYTES_MAX];
    char token[FILE_PATH_BYTES_MAX];
    char key[FILE_PATH_BYTES_MAX];
    struct cluster_addresses addresses;
    char peer[ADDRESS_BYTES];
    char join[ADDRESS_BYTES];
    char redis[ADDRESS_BYTES];
    char redis_cluster[ADDRESS_BYTES];
    char sentinel[ADDRESS_BYTES];
    char *arguments[ARGUMENTS_MAX];
    size_t count;
};

// The node through which node `at` joins: one that runs and stays, if there is any.
static size_t join_through(const struct cluster *cluster, size_t at)
{
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        const struct cluster_file_node *node = &cluster->file.nodes[i];
        if (i != at && node->record == NODE_RUNNING &&
            process_state(&node->process) == PROCESS_RUNS)
            return i;
    }
    return 0;
}

static enum err command_line_fill(struct command_line *line, const struct cluster *cluster,
                                  size_t at, struct errmsg *detail)
{
    const struct cluster_file_node *node = &cluster->file.nodes[at];
    const char *directory = cluster->directory;
    snprintf(line->peer, ADDRESS_BYTES, "127.0.0.1:%u", node->peer_port);
    snprintf(line->redis, ADDRESS_BYTES, "127.0.0.1:%u", node->redis_port);
    snprintf(line->redis_cluster, ADDRESS_BYTES, "127.0.0.1:%u", node->redis_cluster_port);
    snprintf(line->sentinel, ADDRESS_BYTES, "127.0.0.1:%u", node->sentinel_port);
    snprintf(line->join, ADDRESS_BYTES, "127.0.0.1:%u",
             cluster->file.nodes[join_through(cluster, at)].peer_port);
    enum err e = file_path(line->data, detail, "%s/node-%u", directory, node->number);
    if (e == ERR_OK)
        e = file_path(line->log, detail, "%s/node-%u.log", directory, node->number);
    if (e == ERR_OK)
        e = file_path(line->token, detail, "%s/token", directory);
    if (e == ERR_OK)
        e = file_path(line->key, detail, "%s/key", directory);
    return e;
}

static void add_option(struct command_line *line, char *name, char *value)
{
    CHECK(line->count + 2 < ARGUMENTS_MAX);
    line->arguments[line->count++] = name;
    line->arguments[line->count++] = value;
}

static void command_line_compose(struct command_line *line, struct cluster *cluster,
                                 const struct cluster_file_node *node, enum cluster_role role)
{
    line->arguments[line->count++] = cluster->daemon;
    add_option(line, "--data", line->data);
    add_option(line, "--http", line->addresses.http);
    add_option(line, "--listen", line->peer);
    add_option(line, "--token-file", line->token);
    add_option(line, "--key-file", line->key);
    add_option(line, "--durability", cluster->file.durability);
    if (role == CLUSTER_FIRST)
        line->arguments[line->count++] = "--init";
    else if (role == CLUSTER_JOINS)
        add_option(line, "--join", line->join);
    if (cluster->file.redis_port > 0)
        add_option(line, "--redis", line->redis);
    if (node->redis_cluster_port > 0)
        add_option(line, "--redis-cluster", line->redis_cluster);
    if (node->sentinel_port > 0)
        add_option(line, "--sentinel", line->sentinel);
    if (line->addresses.advertised_http[0] != '\0')
        add_option(line, "--advertise-http", line->addresses.advertised_http);
    if (line->addresses.guest_listen[0] != '\0')
        add_option(line, "--guest-listen", line->addresses.guest_listen);
}

static enum err make_data_directory(const struct cluster *cluster, const char *data,
                                    struct errmsg *detail)
{
    char from[FILE_PATH_BYTES_MAX];
    char to[FILE_PATH_BYTES_MAX];
    struct buf key;
    if (mkdir(data, 0700) != 0)
        return errmsg_set(detail, ERR_IO, "cannot create %s: %s", data, strerror(errno));
    buf_init(&key, SECRET_BYTES_MAX);
    enum err e = file_path(from, detail, "%s/" CLUSTER_AUTHOR_KEY, cluster->directory);
    if (e == ERR_OK)
        e = file_path(to, detail, "%s/" CLUSTER_AUTHOR_KEY, data);
    if (e == ERR_OK)
        e = file_read(&key, from, detail);
    if (e == ERR_OK)
        e = file_write(to, buf_slice(&key), 0600, detail);
    buf_release(&key);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err cluster_spawn(struct cluster *cluster, size_t at, enum cluster_role role,
                       struct errmsg *detail)
{
    CHECK(cluster->lock >= 0);
    struct cluster_file_node *node = &cluster->file.nodes[at];
    if (cluster->file.is_guest)
        return advice_set(detail, ERR_ILLEGAL, cluster->directory, "join",
                          "%.200s holds a guest peer; to start it, run", cluster->directory);
    struct command_line *line = memory_zeroed(1, sizeof *line);
    cluster_sharing_addresses(&cluster->file, at, &line->addresses);
    enum err e = cluster_ports_give_redis(&cluster->file, at, detail);
    if (e == ERR_OK)
        e = command_line_fill(line, cluster, at, detail);
    if (e == ERR_OK && role != CLUSTER_RETURNS)
        e = make_data_directory(cluster, line->data, detail);
    if (e != ERR_OK)
        goto done;
    command_line_compose(line, cluster, node, role);
    e = process_spawn(&node->process, line->arguments, line->log, detail);
    if (e != ERR_OK)
        goto done;
    enum node_record before = node->record;
    node->record = before == NODE_LEAVING ? NODE_LEAVING : NODE_RUNNING;
    e = cluster_save(cluster, detail);
    if (e != ERR_OK && process_stop(&node->process, 0, NULL, NULL) == ERR_OK)
        node->record = before; // a process that no file names could not be found again
done:
    free(line);
    return e;
}

static enum err add_node(struct target *target, const struct cluster *cluster, size_t at,
                         struct errmsg *detail)
{
    char text[ADDRESS_BYTES];
    snprintf(text, sizeof text, "http://127.0.0.1:%u", cluster->file.nodes[at].http_port);
    return target_add(target, text, detail);
}

// Begins a client of the endpoints that `target` has, with the cluster's token.
static enum err begin_client(const struct cluster *cluster, struct target *target, long timeout_ms,
                             struct client *client, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char text[SECRET_BYTES_MAX];
    enum err e = file_path(path, detail, "%s/token", cluster->directory);
    if (e == ERR_OK)
        e = file_read_secret(text, path, detail);
    if (e == ERR_OK)
        e = target_set_token(target, text, detail);
    return e == ERR_OK ? client_init(client, target, timeout_ms, detail) : e;
}

enum err cluster_client(const struct cluster *cluster, size_t at, long timeout_ms,
                        struct client *client, struct errmsg *detail)
{
    struct target *target = memory_zeroed(1, sizeof *target);
    enum err e = add_node(target, cluster, at, detail);
    if (e == ERR_OK)
        e = begin_client(cluster, target, timeout_ms, client, detail);
    free(target);
    return e;
}

enum err cluster_client_of_all(const struct cluster *cluster, size_t last, long timeout_ms,
                               struct client *client, struct errmsg *detail)
{
    struct target *target = memory_zeroed(1, sizeof *target);
    size_t count = cluster->file.node_count;
    enum err e = ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < count; i++) {
        if (i != last && process_state(&cluster->file.nodes[i].process) == PROCESS_RUNS)
            e = add_node(target, cluster, i, detail);
    }
    if (e == ERR_OK && last < count && process_running(&cluster->file.nodes[last].process))
        e = add_node(target, cluster, last, detail);
    if (e == ERR_OK && target->endpoint_count == 0)
        e = advice_set(detail, ERR_UNAVAILABLE, cluster->directory,
                       cluster->file.is_guest ? "join" : "cluster start",
                       "no node of this cluster is running; to start the nodes, run");
    if (e == ERR_OK)
        e = begin_client(cluster, target, timeout_ms, client, detail);
    free(target);
    return e;
}

enum err cluster_stop_nodes(struct cluster *cluster, const bool *chosen, bool *forced,
                            struct errmsg *detail)
{
    CHECK(cluster->lock >= 0);
    uint64_t end_ms = interrupt_now_ms() + CLUSTER_STOP_MS;
    enum err e = ERR_OK;
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (chosen[i] && cluster->file.nodes[i].record != NODE_LEAVING)
            cluster->file.nodes[i].record = NODE_STOPPED;
    }
    // Recorded first, so that whoever watches sees an orderly stop and no death.
    enum err saved = cluster_save(cluster, detail);
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (chosen[i])
            process_terminate(&cluster->file.nodes[i].process);
    }
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (!chosen[i])
            continue;
        uint64_t now_ms = interrupt_now_ms();
        const struct process *process = &cluster->file.nodes[i].process;
        bool ended = process_wait(process, now_ms < end_ms ? end_ms - now_ms : 0);
        if (forced != NULL)
            forced[i] = !ended;
        enum err stopped = ended ? ERR_OK : process_stop(process, 0, NULL, detail);
        e = e == ERR_OK ? stopped : e;
    }
    return e == ERR_OK ? saved : e;
}
