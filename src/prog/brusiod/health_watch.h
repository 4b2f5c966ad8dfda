// Logs when a member's disk becomes slow or a link between two members breaks or becomes slow, and
// when the fault ends. These faults are logged even if the cluster cannot exclude the node.
// Also logs when a shortage of space or a condition of host/warnings.h begins and ends, and
// the lasting problems of host/problems.h.
#ifndef BRUSIO_PROG_BRUSIOD_HEALTH_WATCH_H
#define BRUSIO_PROG_BRUSIOD_HEALTH_WATCH_H

#include "host/problems.h"
#include "prog/brusiod/damage_watch.h"

struct health_watch {
    uint64_t check_ms;     // time of the next check
    node_set slow_disks;   // the nodes whose slow disk has been logged
    node_set shortages;    // the nodes whose lack of space has been logged
    node_set on_probation; // as last logged
    // For each node ID: the nodes with higher IDs to which its link is broken. `seen_links` is the
    // result of the last check, and `logged_links` is what has been logged.
    node_set seen_links[NODES_MAX + 1];
    node_set logged_links[NODES_MAX + 1];
    node_set slow_links[NODES_MAX + 1]; // as last logged
    bool is_halted;                     // as last logged
    bool has_single_copy;
    bool is_short_of_runs;
    uint64_t restore_warning;                     // the hash of the text that was last logged
    unsigned problem_checks[PROBLEM_CAUSE_COUNT]; // the consecutive checks that found each
    uint64_t long_turns;                          // as last counted
    struct cluster_id cluster;
    struct damage_watch damage;
};

// Checks the health reports, at most twice per second. Call it in every iteration of the event
// loop.
void health_watch_poll(struct health_watch *watch, const struct host *host, uint64_t now_ms);
// Logs the last turn of the event loop if it has taken a second or more.
void health_watch_report_long_turn(struct health_watch *watch, const struct host *host);

#endif
