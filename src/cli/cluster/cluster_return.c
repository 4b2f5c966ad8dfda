#include "cli/cluster/cluster_return.h"

#include "base/check.h"
#include "cli/util/advice.h"
#include "cli/cluster/cluster_await.h"
#include "cli/cluster/cluster_ports.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum fate {
    FATE_NONE,   // not to be started
    FATE_RAN,    // before this command
    FATE_BEGUN,  // by this command
    FATE_FROZEN, // its process neither runs nor ends
    FATE_LOST,   // there is no node in its directory
    FATE_ENDED,  // its process ended instead of serving
    FATE_BROKEN, // its process could not be started
};

struct returning {
    const struct session *session;
    struct cluster *cluster;
    enum fate fates[CLUSTER_NODES_MAX + 1]; // by number
    size_t chosen;
    size_t faults;
    bool stuck; // no majority of the voters runs
};

static void fault(struct returning *returning, enum err e, const char *text)
{
    returning->faults++;
    output_error(&returning->session->output, err_name(e), text);
}

static void tell(const struct returning *returning, unsigned number, const char *what)
{
    if (returning->session->output.json)
        return;
    printf("node %u %s\n", number, what);
    fflush(stdout);
}

static bool holds_node(const struct cluster *cluster, unsigned number)
{
    char path[FILE_PATH_BYTES_MAX];
    return file_path(path, NULL, "%s/node-%u/voter", cluster->directory, number) != ERR_OK ||
           access(path, F_OK) == 0 || errno != ENOENT;
}

static enum fate begin(struct returning *returning, size_t at)
{
    struct cluster *cluster = returning->cluster;
    const struct cluster_file_node *node = &cluster->file.nodes[at];
    struct errmsg detail = {0};
    enum process_state state = process_state(&node->process);
    if (state != PROCESS_ENDED)
        return state == PROCESS_FROZEN ? FATE_FROZEN : FATE_RAN;
    if (!holds_node(cluster, node->number))
        return FATE_LOST;
    enum err e = cluster_ports_check(node, &detail);
    if (e == ERR_OK)
        e = cluster_spawn(cluster, at, CLUSTER_RETURNS, &detail);
    if (e == ERR_OK)
        return FATE_BEGUN;
    fault(returning, e, detail.text);
    return FATE_BROKEN;
}

static void await(struct returning *returning, unsigned number, uint64_t end_ms)
{
    struct cluster *cluster = returning->cluster;
    struct errmsg detail = {0};
    size_t at = cluster_file_find(&cluster->file, number);
    if (at < cluster->file.node_count && cluster->file.nodes[at].record == NODE_LEAVING) {
        // It ends by itself, perhaps at once.
        tell(returning, number, "is leaving");
        return;
    }
    enum err e = cluster_await(cluster, number, returning->chosen > 1, end_ms, &detail);
    if (e == ERR_OK) {
        tell(returning, number,
             returning->fates[number] == FATE_BEGUN ? "is serving again" : "was already running");
    } else if (e == ERR_CUT_OFF) {
        returning->stuck = true;
        char sentence[ERRMSG_BYTES_MAX + 32];
        snprintf(sentence, sizeof sentence, "is running but waiting: %s", detail.text);
        tell(returning, number, sentence);
    } else if (e != ERR_RETRY) {
        fault(returning, e, detail.text);
        if (e == ERR_IO)
            returning->fates[number] = FATE_ENDED;
    }
}

static void advise_frozen(struct returning *returning, unsigned number)
{
    struct buf text;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text, "node %u is frozen: its process is suspended. To restart it, run\n",
                      number);
    advice_add(&text, returning->cluster->directory, "cluster restart %u", number);
    buf_append_u8(&text, 0);
    fault(returning, ERR_UNAVAILABLE, (const char *)text.bytes);
    buf_release(&text);
}

// Another node may have to take its place.
static bool is_lost(const struct returning *returning, unsigned number)
{
    return returning->fates[number] == FATE_LOST || returning->fates[number] == FATE_ENDED;
}

// "2,3": the nodes that are lost. Gives how many.
static size_t list_lost(const struct returning *returning, struct buf *out)
{
    size_t count = 0;
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        if (is_lost(returning, number))
            buf_append_format(out, "%s%u", count++ > 0 ? "," : "", number);
    }
    buf_append_u8(out, 0);
    return count;
}

// What was lost, and the commands that bring new nodes in place of those.
static void advise_lost(struct returning *returning)
{
    const char *directory = returning->cluster->directory;
    struct buf text;
    struct buf numbers;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_init(&numbers, ADVICE_BYTES_MAX);
    size_t count = list_lost(returning, &numbers);
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        if (returning->fates[number] == FATE_LOST)
            buf_append_format(&text, "node %u has lost its data: %s/node-%u is missing or empty\n",
                              number, directory, number);
        else if (returning->fates[number] == FATE_ENDED)
            buf_append_format(&text, "If node %u cannot be repaired, replace it.\n", number);
    }
    if (returning->stuck) {
        buf_append_format(
            &text,
            "If most voters are permanently lost, recover the cluster and replace them with\n");
        advice_recover(&text, directory, (const char *)numbers.bytes, count, false);
    } else {
        buf_append_format(&text, "%s with\n",
                          count > 1 ? "Replace the lost nodes" : "Replace the lost node");
        for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
            if (is_lost(returning, number))
                advice_add(&text, directory, "cluster remove %u", number);
        }
        advice_add(&text, directory, "cluster add --count %zu", count);
    }
    buf_append_u8(&text, 0);
    if (count > 0)
        fault(returning, ERR_NOT_FOUND, (const char *)text.bytes);
    buf_release(&numbers);
    buf_release(&text);
}

// Ends the processes that this command began, if they are still the same.
static void undo(const struct returning *returning)
{
    struct cluster *cluster = returning->cluster;
    struct errmsg detail = {0};
    bool begun[CLUSTER_NODES_MAX] = {0};
    interrupt_clear();
    enum err e = cluster_lock(cluster, &detail);
    if (e == ERR_OK)
        e = cluster_load(cluster, &detail);
    for (size_t i = 0; e == ERR_OK && i < cluster->file.node_count; i++)
        begun[i] = returning->fates[cluster->file.nodes[i].number] == FATE_BEGUN;
    if (e == ERR_OK)
        e = cluster_stop_nodes(cluster, begun, NULL, &detail);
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
        "the first start of this cluster did not finish: run 'brusio cluster stop --dir %.200s', remove that directory, and start again",
        cluster->directory);
    return session_fail(session, ERR_ILLEGAL, &detail);
}

enum exit_code cluster_return(const struct session *session, struct cluster *cluster,
                              const bool *chosen)
{
    struct returning returning = {.session = session, .cluster = cluster};
    if (!cluster->file.complete)
        return refuse_unfinished(session, cluster);
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (!chosen[i])
            continue;
        returning.chosen++;
        returning.fates[cluster->file.nodes[i].number] = begin(&returning, i);
    }
    cluster_unlock(cluster);
    uint64_t end_ms = interrupt_now_ms() + CLUSTER_READY_MS;
    for (unsigned number = 1; number <= CLUSTER_NODES_MAX; number++) {
        enum fate fate = returning.fates[number];
        if (!interrupt_seen() && (fate == FATE_BEGUN || fate == FATE_RAN))
            await(&returning, number, end_ms);
        else if (fate == FATE_FROZEN)
            advise_frozen(&returning, number);
    }
    if (interrupt_seen()) {
        undo(&returning);
        return session_fail(session, ERR_RETRY, &(struct errmsg){"interrupted"});
    }
    advise_lost(&returning);
    return returning.faults == 0 ? EXIT_CODE_OK : EXIT_CODE_FAILED;
}

enum exit_code cluster_return_all(const struct session *session, struct cluster *cluster)
{
    bool all[CLUSTER_NODES_MAX];
    memset(all, true, sizeof all);
    return cluster_return(session, cluster, all);
}
