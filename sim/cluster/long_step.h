// Steps that take time (rule 56).
//
// A step sees one reading of the clock, and its messages and writes leave the node when the turn
// ends. A long step is therefore simulated by running it at once, and then holding the node in that
// turn while it reports progress. Everything that arrives meanwhile is queued, as for a pause.
#ifndef BRUSIO_SIM_CLUSTER_LONG_STEP_H
#define BRUSIO_SIM_CLUSTER_LONG_STEP_H

#include <stdbool.h>
#include <stdint.h>

struct sim_node;

struct long_steps {
    unsigned left;     // how many of the next turns that run a request are long
    uint64_t least_us; // the range of their lengths
    uint64_t most_us;
    uint64_t end_us; // of the current one
    uint64_t event;  // its next progress report; TIMELINE_NO_EVENT outside a long step
};

// Makes the node's next `count` turns that run a request long.
void long_steps_plan(struct sim_node *node, unsigned count, uint64_t least_us, uint64_t most_us);

// Makes the current turn of a running node last for `duration_us` more.
void long_step_begin(struct sim_node *node, uint64_t duration_us);

// Begins a planned long step if the node has just run a request.
void long_step_after_event(struct sim_node *node);

bool long_step_is_running(const struct sim_node *node);

// Cancels the planned steps, and the progress reports of the current one. The node stays stopped.
void long_steps_cancel(struct sim_node *node);

#endif
