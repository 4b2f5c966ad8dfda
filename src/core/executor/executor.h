// The entry point of the command layer. It executes the client requests and background tasks of
// strong keyspaces, each inside a transaction (core/txn).
#ifndef BRUSIO_CORE_EXECUTOR_EXECUTOR_H
#define BRUSIO_CORE_EXECUTOR_EXECUTOR_H

#include "core/command/scripts.h"
#include "model/cluster_map.h"

// The result must be released with executor_close.
struct executor executor_open(void);
void executor_close(struct executor *executor);

// Sets the time limits of transactions and scripts from the cluster map (rule 57).
void executor_set_time_limit(const struct executor *executor, const struct cluster_map *map);

// Returns the context in which the executor's commands run, which is borrowed.
struct command_context *executor_context(const struct executor *executor);

// Returns the executor's scripting state. The caller uses it to set the script engine.
struct scripts *executor_scripts(const struct executor *executor);
// Returns the counts of subscribers that scripts see. The caller must empty them before
// executor_close.
struct subscribers *executor_subscribers(const struct executor *executor);

// Returns the static name of the last command that has started outside a script, or NULL.
const char *executor_last_command(const struct executor *executor);

// The result is borrowed from the executor.
const struct redelivery_counts *executor_redeliveries(const struct executor *executor);

#endif
