#include "cli/cluster/cluster_await.h"

#include "base/check.h"
#include "cli/util/interrupt.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    CLUSTER_AWAIT_POLL_MS = 100,
    PROBE_TIMEOUT_MS = 2000,
    LOG_LINES = 1, // the last log line has the reason for an exit
    VOTERS_TEXT_BYTES = 200,
    // How long to tolerate a missing quorum. The node may be about to receive a newer cluster map
    // with different voters.
    CUT_OFF_MS = 2000,
};

static enum err check_listed(const struct node_list *list, unsigned id, struct errmsg *detail)
{
    const struct node_entry *entry = node_list_find(list, id);
    if (entry == NULL)
        return errmsg_set(detail, ERR_UNAVAILABLE, "node %u is not listed as a cluster member yet",
                          id);
    if (!node_entry_up(entry) && strcmp(entry->state, "failed") != 0)
        return errmsg_set(detail, ERR_UNAVAILABLE, "node %u is listed as %s", id, entry->state);
    return ERR_OK;
}

static enum err check_ready(struct client *client, struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    // Ask only whether the node is serving. Plain /readyz also waits for the node to catch up,
    // which can take longer than the startup timeout.
    struct request request = {.method = METHOD_GET, .path = "/readyz?check=serving"};
    enum err e = client_send(client, &request, &answer, detail);
    if (e == ERR_OK && answer.status != 200)
        e = errmsg_set(detail, ERR_UNAVAILABLE, "/readyz returns status %ld", answer.status);
    answer_release(&answer);
    return e;
}

// Returns ERR_CUT_OFF if the running voters are not a majority. A voter that the local cluster file
// does not list is assumed to be running elsewhere.
static enum err check_voters(const struct cluster_file *file, const struct node_list *list,
                             struct errmsg *detail)
{
    char stopped[VOTERS_TEXT_BYTES] = "";
    size_t length = 0;
    size_t voters = 0;
    size_t missing = 0;
    for (size_t i = 0; i < list->count; i++) {
        size_t at = cluster_file_find(file, (unsigned)list->entries[i].id);
        voters += list->entries[i].voter;
        if (!list->entries[i].voter || at == file->node_count ||
            process_state(&file->nodes[at].process) == PROCESS_RUNS)
            continue;
        missing++;
        if (length < sizeof stopped)
            length += (size_t)snprintf(stopped + length, sizeof stopped - length, "%s%u",
                                       missing > 1 ? ", " : "", file->nodes[at].number);
    }
    if (missing == 0 || 2 * (voters - missing) > voters)
        return ERR_OK;
    return errmsg_set(detail, ERR_CUT_OFF,
                      "a majority of the %zu voters must be running, but %s %s %s not", voters,
                      missing > 1 ? "nodes" : "node", stopped, missing > 1 ? "are" : "is");
}

// Returns ERR_OK if the node meets the conditions of cluster_await. Otherwise `detail` describes
// the unmet condition.
static enum err probe(struct client *client, const struct cluster_file *file, unsigned number,
                      bool others, struct errmsg *detail)
{
    struct node_list list;
    node_list_init(&list);
    enum err e = node_list_fetch(&list, client, detail);
    if (e != ERR_OK)
        goto done;
    if (list.answered_by > 0 && list.answered_by != number) {
        e = errmsg_set(detail, ERR_FOREIGN,
                       "another node (id %llu) is using the HTTP port assigned to node %u",
                       (unsigned long long)list.answered_by, number);
        goto done;
    }
    e = check_voters(file, &list, detail);
    if (e == ERR_OK)
        e = check_listed(&list, number, detail);
    for (size_t i = 0; e == ERR_OK && others && i < file->node_count; i++) {
        if (file->nodes[i].record != NODE_LEAVING &&
            process_state(&file->nodes[i].process) == PROCESS_RUNS)
            e = check_listed(&list, file->nodes[i].number, detail);
    }
    // Skip /readyz for a node in a failure drill (a simulated outage): the check fails until the
    // drill ends.
    bool drilled = e == ERR_OK && !node_entry_up(node_list_find(&list, number));
    if (e == ERR_OK && !drilled)
        e = check_ready(client, detail);
done:
    node_list_release(&list);
    return e;
}

// Sets `detail` to the reason why a node's process exited: either that another command stopped it,
// or the last line of its log.
static enum err explain_exit(const struct cluster *cluster, const struct cluster_file_node *node,
                             struct errmsg *detail)
{
    if (node->record != NODE_RUNNING)
        return errmsg_set(detail, ERR_LOCKED, "node %u was stopped by another command",
                          node->number);
    char path[FILE_PATH_BYTES_MAX];
    struct buf tail;
    buf_init(&tail, ERRMSG_BYTES_MAX * 8);
    enum err e = file_path(path, detail, "%s/node-%u.log", cluster->directory, node->number);
    if (e == ERR_OK) {
        file_tail(&tail, path, 0, LOG_LINES);
        e = errmsg_set(detail, ERR_IO, "node %u exited during startup; %s ends with:\n%.*s",
                       node->number, path, (int)tail.length,
                       tail.length > 0 ? (const char *)tail.bytes : "");
    }
    buf_release(&tail);
    return e;
}

static enum err explain_removal(unsigned number, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_LOCKED, "node %u was removed by another command", number);
}

static size_t reload_and_find(struct cluster *cluster, unsigned number)
{
    struct cluster_file *latest = memory_zeroed(1, sizeof *latest);
    if (cluster_file_load(latest, cluster->directory, NULL) == ERR_OK)
        cluster->file = *latest;
    free(latest);
    return cluster_file_find(&cluster->file, number);
}

// Checks once whether the node is ready. Returns ERR_BUSY if waiting may help, and sets `missing`
// to the reason.
static enum err check_once(struct cluster *cluster, struct client *client, unsigned number,
                           bool others, struct errmsg *missing, struct errmsg *detail)
{
    size_t at = reload_and_find(cluster, number);
    // Another command records that it stops a node before it does so, perhaps since that reload.
    bool has_exited =
        at < cluster->file.node_count && !process_running(&cluster->file.nodes[at].process);
    if (has_exited)
        at = reload_and_find(cluster, number);
    if (at == cluster->file.node_count)
        return explain_removal(number, detail);
    if (has_exited && !process_running(&cluster->file.nodes[at].process))
        return explain_exit(cluster, &cluster->file.nodes[at], detail);
    enum err e = probe(client, &cluster->file, number, others, missing);
    if (e == ERR_OK)
        return e;
    if (e == ERR_CUT_OFF)
        return errmsg_set(detail, e, "%s", missing->text);
    // Waiting cannot fix a wrong API token, or another node answering on this node's port.
    if (e == ERR_DENIED || e == ERR_FOREIGN)
        return errmsg_set(detail, e, "node %u: %s", number, missing->text);
    return ERR_BUSY;
}

enum err cluster_await(struct cluster *cluster, unsigned number, bool others, uint64_t end_ms,
                       struct errmsg *detail)
{
    struct client *client = memory_zeroed(1, sizeof *client);
    struct errmsg missing = {0};
    size_t at = cluster_file_find(&cluster->file, number);
    enum err e = at < cluster->file.node_count
                     ? cluster_client(cluster, at, PROBE_TIMEOUT_MS, client, detail)
                     : explain_removal(number, detail);
    uint64_t reached_ms = interrupt_now_ms(); // when a quorum was last running
    while (e == ERR_OK) {
        if (interrupt_seen()) {
            e = errmsg_set(detail, ERR_RETRY, "interrupted");
            break;
        }
        e = check_once(cluster, client, number, others, &missing, detail);
        uint64_t now_ms = interrupt_now_ms();
        if (e != ERR_CUT_OFF)
            reached_ms = now_ms;
        if (e != ERR_BUSY && (e != ERR_CUT_OFF || now_ms - reached_ms >= CUT_OFF_MS))
            break;
        e = ERR_OK;
        if (now_ms >= end_ms)
            e = errmsg_set(detail, ERR_TIMEOUT,
                           "node %u is not ready after %d s: %s (see %.200s/node-%u.log)", number,
                           CLUSTER_READY_MS / 1000, missing.text, cluster->directory, number);
        else
            interrupt_sleep(CLUSTER_AWAIT_POLL_MS);
    }
    client_release(client);
    free(client);
    return e;
}
