#include "cli/session/moves.h"

#include "cli/util/advice.h"
#include "cli/util/interrupt.h"
#include "cli/client/keyspace_list.h"
#include "cli/util/progress.h"

#include <stdio.h>
#include <stdlib.h>

enum { SLOTS_OF_KEYSPACE = 16384 }; // as model/slot.h has it

// One time of waiting.
struct wait {
    struct progress progress;
    struct node_list list;
    uint64_t answered_ms; // when a node last answered
    uint64_t moved_ms;    // when the number of slots left last changed
    uint64_t left;
    bool stall_told;
};

// Returns whether a member has its slots, but still lacks optimistic data or its vote.
static bool awaits_members(const struct node_list *list)
{
    return node_list_moves_left(list) == 0 && node_list_is_catching_up(list);
}

bool moves_reached(struct moves_goal *goal, const struct node_list *list)
{
    const struct node_entry *entry = goal->kind == MOVES_MEMBER
                                         ? node_list_find_peer(list, goal->peer_address)
                                         : node_list_find(list, goal->id);
    if (goal->kind == MOVES_GONE)
        return entry == NULL && !awaits_members(list);
    if (entry == NULL || !node_entry_up(entry))
        return false;
    goal->id = entry->id;
    return goal->kind == MOVES_MEMBER || (node_list_moves_left(list) == 0 && !awaits_members(list));
}

static void tell_stall(struct wait *wait, const struct moves_goal *goal)
{
    progress_end(&wait->progress);
    if (goal->kind == MOVES_MEMBER)
        fprintf(stderr, "still waiting for a node at %s; press Ctrl-C to stop waiting\n",
                goal->peer_address);
    else if (awaits_members(&wait->list))
        fprintf(stderr,
                "a node is still catching up (see 'brusio nodes'); press Ctrl-C to stop waiting\n");
    else
        fprintf(stderr,
                "no data has moved for a while: a node that is down may have the only copy (see "
                "'brusio nodes'); press Ctrl-C to stop waiting\n");
    wait->stall_told = true;
}

static void show(struct wait *wait, const struct moves_goal *goal, uint64_t now_ms)
{
    uint64_t left = node_list_moves_left(&wait->list);
    if (left != wait->left) {
        wait->left = left;
        wait->moved_ms = now_ms;
        wait->stall_told = false;
    }
    if (goal->kind != MOVES_MEMBER)
        progress_show(&wait->progress, left);
    if (!wait->stall_told && now_ms - wait->moved_ms >= MOVES_STALL_MS)
        tell_stall(wait, goal);
}

// Slots that no node orders writes of: all that are in sync for them are down.
static uint64_t slots_orphaned(const struct node_list *list, struct client *client)
{
    struct keyspace_list keyspaces;
    keyspace_list_init(&keyspaces);
    uint64_t slots = 0;
    if (keyspace_list_fetch(&keyspaces, client, NULL) == ERR_OK) {
        for (size_t i = 0; i < keyspaces.count; i++)
            slots += strcmp(keyspaces.entries[i].mode, "strong") == 0 ? SLOTS_OF_KEYSPACE : 0;
    }
    for (size_t i = 0; i < list->count; i++) {
        uint64_t ordered = list->entries[i].slots_primary;
        slots = slots > ordered ? slots - ordered : 0;
    }
    keyspace_list_release(&keyspaces);
    return slots;
}

// The node is down, nothing has moved for a while, and of some slots nobody else has anything.
static bool is_stranded(const struct wait *wait, const struct moves_goal *goal,
                        struct client *client, uint64_t now_ms)
{
    const struct node_entry *entry = node_list_find(&wait->list, goal->id);
    return goal->kind == MOVES_GONE && entry != NULL && !entry->alive && entry->slots_in_sync > 0 &&
           !wait->list.cut_off && now_ms - wait->moved_ms >= MOVES_STRANDED_MS &&
           slots_orphaned(&wait->list, client) > 0;
}

// What can be done, with commands to paste for a local cluster.
static void advise_stranded(const struct session *session, uint64_t id)
{
    const char *directory = session_directory(session);
    char *absolute = directory != NULL ? realpath(directory, NULL) : NULL;
    char node[24];
    snprintf(node, sizeof node, "%llu", (unsigned long long)id);
    struct buf text;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text,
                      "node %s will leave the cluster once it is back up and its data is copied "
                      "to other nodes. If its data is permanently lost, ",
                      node);
    if (absolute != NULL) {
        buf_append_slice(&text, slice_of_text("continue without it by running\n"));
        advice_recover(&text, absolute, node, 1, true);
    } else {
        buf_append_format(
            &text,
            "stop all nodes, run 'brusio recover-voters --destroyed %s --accept-loss' on the data "
            "directories of the other nodes, and restart those nodes",
            node);
    }
    fprintf(stderr, "%.*s\n", (int)text.length, (const char *)text.bytes);
    buf_release(&text);
    free(absolute);
}

// One look at the cluster. True when there is nothing to wait for any more: the goal is reached, or
// `e` says why it cannot be.
static bool look(const struct session *session, struct wait *wait, struct client *client,
                 struct moves_goal *goal, enum err *e, struct errmsg *detail)
{
    *e = node_list_fetch(&wait->list, client, detail);
    uint64_t now_ms = interrupt_now_ms();
    if (*e == ERR_DENIED || *e == ERR_CORRUPT)
        return true;
    if (*e != ERR_OK)
        return now_ms - wait->answered_ms >= MOVES_SILENCE_MS;
    wait->answered_ms = now_ms;
    bool reached = moves_reached(goal, &wait->list);
    show(wait, goal, now_ms);
    if (reached || !is_stranded(wait, goal, client, now_ms))
        return reached;
    progress_end(&wait->progress);
    if (!wait->progress.output->json)
        advise_stranded(session, goal->id);
    *e =
        errmsg_set(detail, ERR_UNAVAILABLE,
                   "node %llu is down and has the only copy of some keys, so it is not removed yet",
                   (unsigned long long)goal->id);
    return true;
}

enum err moves_await(const struct session *session, struct client *client, struct moves_goal *goal,
                     struct errmsg *detail)
{
    struct wait wait = {.answered_ms = interrupt_now_ms(), .moved_ms = interrupt_now_ms()};
    progress_init(&wait.progress, &session->output, "slots");
    node_list_init(&wait.list);
    enum err e;
    while (!look(session, &wait, client, goal, &e, detail)) {
        if (interrupt_seen()) {
            e = errmsg_set(
                detail, ERR_RETRY,
                "interrupted: the operation continues in the cluster; see 'brusio nodes'");
            break;
        }
        interrupt_sleep(MOVES_POLL_MS);
    }
    progress_end(&wait.progress);
    node_list_release(&wait.list);
    return e;
}
