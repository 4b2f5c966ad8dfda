#include "cli/cluster/cluster_return.h"

#include "base/check.h"
#include "cli/util/advice.h"
#include "cli/cluster/cluster_await.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum outcome {
    OUTCOME_NONE,         // the node was not selected for the restart
    OUTCOME_RUNNING,      // was already running
    OUTCOME_STARTED,      // started by this command
    OUTCOME_FROZEN,       // its process is suspended
    OUTCOME_LOST,         // its data directory is missing or empty
    OUTCOME_EXITED,       // its process exited during startup
    OUTCOME_SPAWN_FAILED, // its process could not be started
};

struct restart {
    const struct session *session;
    struct cluster *cluster;
    enum outcome outcomes[CLUSTER_NODES_MAX + 1]; // indexed by node id
    size_t chosen;
    size_t errors;
    bool lacks_quorum; // no majority of the voters is running
};

static void report_error(struct restart *restart, enum err e, const char *text)
{
    restart->errors++;
    output_error(&restart->session->output, err_name(e), text);
}

static void report(const struct restart *restart, unsigned number, const char *what)
{
    if (restart->session->output.json)
        return;
    printf("node %u %s\n", number, what);
    fflush(stdout);
}

static bool has_data(const struct cluster *cluster, unsigned number)
{
    char path[FILE_PATH_BYTES_MAX];
    return file_path(path, NULL, "%s/node-%u/voter", cluster->directory, number) != ERR_OK ||
           access(path, F_OK) == 0 || errno != ENOENT;
}

static enum outcome start_node(struct restart *restart, size_t at)
{
    struct cluster *cluster = restart->cluster;
    const struct cluster_file_node *node = &cluster->file.nodes[at];
    struct errmsg detail = {0};
    enum process_state state = process_state(&node->process);
    if (state != PROCESS_ENDED)
        return state == PROCESS_FROZEN ? OUTCOME_FROZEN : OUTCOME_RUNNING;
    if (!has_data(cluster, node->number))
        return OUTCOME_LOST;
    enum err e = cluster_ports_check(node, &detail);
    if (e == ERR_OK)
        e = cluster_spawn(cluster, at, CLUSTER_RETURNS, &detail);
    if (e == ERR_OK)
        return OUTCOME_STARTED;
    report_error(restart, e, detail.text);
    return OUTCOME_SPAWN_FAILED;
}

static void await_return(struct restart *restart, unsigned number, uint64_t end_ms)
{
    struct cluster *cluster = restart->cluster;
    struct errmsg detail = {0};
    size_t at = cluster_file_find(&cluster->file, number);
    if (at < cluster->file.node_count && cluster->file.nodes[at].record == NODE_LEAVING) {
        // A node that is leaving the cluster exits by itself, possibly right away.
        report(restart, number, "is leaving");
        return;
    }
    enum err e = cluster_await(cluster, number, restart->chosen > 1, end_ms, &detail);
    if (e == ERR_OK) {
        report(restart, number,
               restart->outcomes[number] == OUTCOME_STARTED ? "is serving again"
                                                            : "was already running");
    } else if (e == ERR_CUT_OFF) {
        restart->lacks_quorum = true;
        char sentence[ERRMSG_BYTES_MAX + 32];
        snprintf(sentence, sizeof sentence, "is running but waiting: %s", detail.text);
        report(restart, number, sentence);
    } else if (e != ERR_RETRY) {
        report_error(restart, e, detail.text);
        if (e == ERR_IO)
            restart->outcomes[number] = OUTCOME_EXITED;
    }
}

static void advise_frozen(struct restart *restart, unsigned number)
{
    struct buf text;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text, "node %u is frozen: its process is suspended. To restart it, run\n",
                      number);
    advice_add(&text, restart->cluster->directory, "cluster restart %u", number);
    buf_append_u8(&text, 0);
    report_error(restart, ERR_UNAVAILABLE, (const char *)text.bytes);
    buf_release(&text);
}

// Returns whether the node has lost its data or exited during startup, and so may need replacing.
static bool is_lost(const struct restart *restart, unsigned number)
{
    return restart->outcomes[number] == OUTCOME_LOST || restart->outcomes[number] == OUTCOME_EXITED;
}

// Appends the ids of the nodes that lost their data or exited during startup, such as "2,3", and
// returns how many there are.
static size_t list_lost(const struct restart *restart, struct buf *out)
{
    size_t count = 0;
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        if (is_lost(restart, number))
            buf_append_format(out, "%s%u", count++ > 0 ? "," : "", number);
    }
    buf_append_u8(out, 0);
    return count;
}

// Reports the nodes that lost their data or exited during startup, with the commands that replace
// them.
static void advise_lost(struct restart *restart)
{
    const char *directory = restart->cluster->directory;
    struct buf text;
    struct buf numbers;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_init(&numbers, ADVICE_BYTES_MAX);
    size_t count = list_lost(restart, &numbers);
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        if (restart->outcomes[number] == OUTCOME_LOST)
            buf_append_format(&text, "node %u has lost its data: %s/node-%u is missing or empty\n",
                              number, directory, number);
        else if (restart->outcomes[number] == OUTCOME_EXITED)
            buf_append_format(&text, "If node %u cannot be repaired, replace it.\n", number);
    }
    if (restart->lacks_quorum) {
        buf_append_format(
            &text,
            "If most voters are permanently lost, recover the cluster and replace them with\n");
        advice_recover(&text, directory, (const char *)numbers.bytes, count, false);
    } else {
        buf_append_format(&text, "%s with\n",
                          count > 1 ? "Replace the lost nodes" : "Replace the lost node");
        for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
            if (is_lost(restart, number))
                advice_add(&text, directory, "cluster remove %u", number);
        }
        advice_add(&text, directory, "cluster add --count %zu", count);
    }
    buf_append_u8(&text, 0);
    if (count > 0)
        report_error(restart, ERR_NOT_FOUND, (const char *)text.bytes);
    buf_release(&numbers);
    buf_release(&text);
}

// Stops the nodes that this command started.
static void undo_return(const struct restart *restart)
{
    struct cluster *cluster = restart->cluster;
    struct errmsg detail = {0};
    bool started[CLUSTER_NODES_MAX] = {0};
    interrupt_clear();
    enum err e = cluster_lock(cluster, &detail);
    if (e == ERR_OK)
        e = cluster_load(cluster, &detail);
    for (size_t i = 0; e == ERR_OK && i < cluster->file.node_count; i++)
        started[i] = restart->outcomes[cluster->file.nodes[i].number] == OUTCOME_STARTED;
    if (e == ERR_OK)
        e = cluster_stop_nodes(cluster, started, NULL, &detail);
    cluster_unlock(cluster);
    if (e != ERR_OK)
        fprintf(stderr, "brusio: cannot stop a node that this command started: %s\n", detail.text);
}

static enum exit_code refuse_unfinished(const struct session *session,
                                        const struct cluster *cluster)
{
    struct errmsg detail;
    errmsg_set(
        &detail, ERR_ILLEGAL,
        "the first start of this cluster did not finish: run 'brusio cluster stop --dir %.200s', "
        "remove that directory, and start again",
        cluster->directory);
    return session_fail(session, ERR_ILLEGAL, &detail);
}

enum exit_code cluster_return(const struct session *session, struct cluster *cluster,
                              const bool *chosen)
{
    struct restart restart = {.session = session, .cluster = cluster};
    if (!cluster->file.complete)
        return refuse_unfinished(session, cluster);
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (!chosen[i])
            continue;
        restart.chosen++;
        restart.outcomes[cluster->file.nodes[i].number] = start_node(&restart, i);
    }
    cluster_unlock(cluster);
    uint64_t end_ms = interrupt_now_ms() + CLUSTER_READY_MS;
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        enum outcome outcome = restart.outcomes[number];
        if (!interrupt_seen() && (outcome == OUTCOME_STARTED || outcome == OUTCOME_RUNNING))
            await_return(&restart, number, end_ms);
        else if (outcome == OUTCOME_FROZEN)
            advise_frozen(&restart, number);
    }
    if (interrupt_seen()) {
        undo_return(&restart);
        return session_fail(session, ERR_RETRY, &(struct errmsg){"interrupted"});
    }
    advise_lost(&restart);
    return restart.errors == 0 ? EXIT_CODE_OK : EXIT_CODE_FAILED;
}

enum exit_code cluster_return_all(const struct session *session, struct cluster *cluster)
{
    bool all[CLUSTER_NODES_MAX];
    memset(all, true, sizeof all);
    return cluster_return(session, cluster, all);
}
