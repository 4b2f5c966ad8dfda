// The text forms of a run's plan: a summary for people, and a file that replays the run.
//
// A plan file has one item per line. It lists every choice that is on and every fault, so a new
// choice or a changed fault generator does not affect it. The seed still decides the number of
// nodes, the clients' commands and all delays. docs/internals/testing.md describes the format.
#ifndef BRUSIO_SIM_MAIN_PLAN_FILE_H
#define BRUSIO_SIM_MAIN_PLAN_FILE_H

#include "base/err.h"
#include "sim/runs/strong_run.h"

#include <stdio.h>

// Prints the run's choices, its faults and which of them are skipped.
void plan_print(const struct strong_run_setting *setting);

WARN_UNUSED enum err plan_file_save(const char *path, const struct strong_run_setting *setting,
                                    struct errmsg *detail);

// Replaces `setting`, which then borrows `faults`.
WARN_UNUSED enum err plan_file_load(const char *path, struct strong_run_setting *setting,
                                    struct fault_plan *faults, struct errmsg *detail);

// These read and write a set of FAULT_KIND_BIT as a list such as "crash,power-loss".
bool fault_kinds_parse(const char *text, uint64_t *out);
void fault_kinds_print(uint64_t kinds, FILE *out);

#endif
