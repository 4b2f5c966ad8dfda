#include "cli/cluster/cluster_membership.h"

#include "base/check.h"
#include "cli/cluster/cluster_await.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/util/interrupt.h"
#include "cli/session/moves.h"

#include <stdlib.h>
#include <unistd.h>

enum { REMOVED_END_MS = 20000 };

static void say(const struct session *session, unsigned number, const char *what)
{
    if (session->output.json)
        return;
    printf("node %u %s\n", number, what);
    fflush(stdout);
}

// The number that the cluster gives to the next node: the lowest that no member has.
static enum err next_number(const struct cluster *cluster, unsigned *number, struct errmsg *detail)
{
    struct client *client = memory_zeroed(1, sizeof *client);
    struct node_list list;
    node_list_init(&list);
    enum err e = cluster_client_of_all(cluster, cluster->file.node_count, REQUEST_TIMEOUT_MS,
                                       client, detail);
    if (e == ERR_OK)
        e = node_list_fetch(&list, client, detail);
    unsigned next = 1;
    while (e == ERR_OK && node_list_find(&list, next) != NULL)
        next++;
    if (e == ERR_OK && next > CLUSTER_NODES_MAX)
        e = errmsg_set(detail, ERR_ILLEGAL, "cannot add more nodes: the limit is %d",
                       CLUSTER_NODES_MAX);
    size_t at = cluster_file_find(&cluster->file, next);
    if (e == ERR_OK && at < cluster->file.node_count &&
        process_running(&cluster->file.nodes[at].process))
        e = errmsg_set(detail, ERR_BUSY,
                       "node %u is still joining: wait for it before adding another node", next);
    else if (e == ERR_OK && at < cluster->file.node_count)
        e = errmsg_set(detail, ERR_EXISTS,
                       "node %u is no longer a member: run 'brusio cluster remove %u --dir %.200s' "
                       "to clean up",
                       next, next, cluster->directory);
    *number = next;
    node_list_release(&list);
    client_release(client);
    free(client);
    return e;
}

// Data from before would make the node remember another membership.
static enum err check_absent(const struct cluster *cluster, unsigned number, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err e = file_path(path, detail, "%s/node-%u", cluster->directory, number);
    if (e == ERR_OK && access(path, F_OK) == 0)
        e = errmsg_set(detail, ERR_EXISTS,
                       "%.300s exists but belongs to no node of this cluster: remove "
                       "it first",
                       path);
    return e;
}

// Starts one more node, and waits without the lock until it serves. On failure it stays recorded:
// cluster remove takes it out again.
static enum err add_node(struct cluster *cluster, unsigned *number, struct errmsg *detail)
{
    enum err e = cluster_lock(cluster, detail);
    if (e == ERR_OK)
        e = cluster_load(cluster, detail);
    if (e == ERR_OK)
        e = next_number(cluster, number, detail);
    if (e == ERR_OK)
        e = check_absent(cluster, *number, detail);
    if (e != ERR_OK)
        return e;
    size_t at = cluster_file_insert(&cluster->file, *number);
    struct port_reservation reservation = {0};
    e = cluster_ports_add(&cluster->file, at, &reservation, detail);
    if (e == ERR_OK)
        e = cluster_spawn(cluster, at, CLUSTER_JOINS, detail);
    if (e != ERR_OK) {
        cluster_ports_release(&reservation);
        cluster_file_remove(&cluster->file, at);
        return e;
    }
    cluster_unlock(cluster);
    struct errmsg why = {0};
    e = cluster_await(cluster, *number, false, interrupt_now_ms() + CLUSTER_READY_MS, &why);
    cluster_ports_release(&reservation);
    if (e != ERR_OK)
        errmsg_set(detail, e, "%.380s (use 'brusio cluster remove %u' to remove the node)",
                   why.text, *number);
    return e;
}

// Until every node holds what it should.
static enum err await_balance(const struct session *session, const struct cluster *cluster,
                              unsigned number, struct errmsg *detail)
{
    struct client *client = memory_zeroed(1, sizeof *client);
    struct moves_goal goal = {.kind = MOVES_BALANCED, .id = number};
    enum err e = cluster_client_of_all(cluster, cluster->file.node_count, REQUEST_TIMEOUT_MS,
                                       client, detail);
    if (e == ERR_OK)
        e = moves_await(session, client, &goal, detail);
    client_release(client);
    free(client);
    return e;
}

enum exit_code cluster_add_command(struct session *session)
{
    enum exit_code code;
    struct cluster *cluster = cluster_commands_open(session, false, &code);
    if (cluster == NULL)
        return code;
    uint64_t count = options_have(&session->options, OPTION_NEW_NODES)
                         ? session->options.number[OPTION_NEW_NODES]
                         : 1;
    struct errmsg detail = {0};
    enum err e = ERR_OK;
    unsigned number = 0;
    interrupt_init();
    for (uint64_t i = 0; e == ERR_OK && i < count; i++) {
        e = add_node(cluster, &number, &detail);
        if (e == ERR_OK)
            say(session, number, "is serving and copying its data from other nodes");
    }
    cluster_unlock(cluster);
    if (e == ERR_OK)
        e = await_balance(session, cluster, number, &detail);
    if (e == ERR_OK) {
        cluster_commands_print(session, cluster);
        code = session_finish(session);
    } else {
        code = session_fail(session, e, &detail);
    }
    cluster_commands_close(cluster);
    return code;
}

// Asks for the removal, records that it goes on, and waits for its end without the lock.
static enum err drain(const struct session *session, struct cluster *cluster, size_t at,
                      struct errmsg *detail)
{
    unsigned number = cluster->file.nodes[at].number;
    struct client *client = memory_zeroed(1, sizeof *client);
    struct moves_goal goal = {.kind = MOVES_GONE, .id = number};
    enum err e = cluster_client_of_all(cluster, at, REQUEST_TIMEOUT_MS, client, detail);
    if (e == ERR_OK) {
        e = node_remove(client, number, detail);
        // It may have been removed without this program.
        e = e == ERR_NOT_FOUND ? ERR_OK : e;
    }
    if (e == ERR_OK) {
        cluster->file.nodes[at].record = NODE_LEAVING;
        e = cluster_save(cluster, detail);
    }
    cluster_unlock(cluster);
    if (e == ERR_OK) {
        say(session, number, "is leaving; other nodes are copying its data");
        e = moves_await(session, client, &goal, detail);
    }
    client_release(client);
    free(client);
    return e;
}

// The node is no member any more: its process ends by itself, and its place goes.
static enum err drop(struct cluster *cluster, unsigned number, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    size_t place = cluster_file_find(&cluster->file, number);
    process_wait(&cluster->file.nodes[place].process, REMOVED_END_MS);
    enum err e = cluster_lock(cluster, detail);
    if (e == ERR_OK)
        e = cluster_load(cluster, detail);
    size_t at = e == ERR_OK ? cluster_file_find(&cluster->file, number) : 0;
    if (e != ERR_OK || at == cluster->file.node_count)
        return e;
    e = process_stop(&cluster->file.nodes[at].process, 0, NULL, detail);
    if (e == ERR_OK)
        e = file_path(path, detail, "%s/node-%u", cluster->directory, number);
    if (e == ERR_OK)
        e = file_remove_tree(path, detail);
    if (e != ERR_OK)
        return e;
    cluster_file_remove(&cluster->file, at);
    return cluster_save(cluster, detail);
}

enum exit_code cluster_remove_command(struct session *session)
{
    enum exit_code code;
    size_t at;
    struct cluster *cluster = cluster_commands_open_at(session, &at, &code);
    if (cluster == NULL)
        return code;
    unsigned number = cluster->file.nodes[at].number;
    struct errmsg detail = {0};
    interrupt_init();
    enum err e = drain(session, cluster, at, &detail);
    if (e == ERR_OK)
        e = drop(cluster, number, &detail);
    if (e == ERR_OK) {
        if (session->output.json)
            output_json(json_pack("{ss si}", "status", "success", "node_id", (int)number));
        say(session, number, "was removed");
        code = session_finish(session);
    } else {
        code = session_fail(session, e, &detail);
    }
    cluster_commands_close(cluster);
    return code;
}
