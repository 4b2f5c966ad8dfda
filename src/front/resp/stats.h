// Statistics about the commands of this node's clients, for INFO and the slow log.
//
// A command's duration lasts until its reply is ready, so it includes forwarding and replication.
// It excludes the time for which the command was blocked. Commands that travel together (batch.h)
// share their duration equally.
//
// The clock is read once per command or batch. Each reading also starts the next measurement.
#ifndef BRUSIO_FRONT_RESP_STATS_H
#define BRUSIO_FRONT_RESP_STATS_H

#include "core/command/command.h"
#include "front/resp/batch.h"

#define STATS_SLOTS 1024

struct resp;

struct command_stats {
    const struct command *command; // NULL if the slot is free
    bool is_lookup;                // a GET or MGET, which the front may serve without a batch
    uint64_t calls;
    uint64_t total_us;
    uint64_t rejected;
    uint64_t failed;
};

// A zeroed struct is empty.
struct stats {
    struct command_stats commands[STATS_SLOTS]; // a hash table by the address of the command's row
    uint64_t hits;
    uint64_t misses;
    uint64_t expired_before; // the node's count of expired keys at the last CONFIG RESETSTAT
    uint64_t clock_us;       // the last reading of the clock
};

// Measures one client's current command or batch.
struct meter {
    struct command_stats *current; // of the command that the front serves; or NULL
    uint64_t start_us;
    uint64_t unshared_us; // the batch's duration that no command has been charged with yet
    unsigned batch_next;  // the index in `batch` of the first unanswered command
    uint16_t batch[BATCH_COMMANDS_MAX]; // indexes in stats->commands
};

// Returns the statistics of a command, and creates them if necessary.
struct command_stats *stats_of(struct stats *stats, const struct command *command);

// Counts a call of the client's current command, and starts to measure it.
void stats_begin(struct client *client, const struct command *command);
// Returns the time since the client's measurement started, and restarts it.
uint64_t stats_lap(struct client *client);
// Counts a reply that the front has written as a failure, or as hits and misses. The result of a
// batch contains its own counts of hits and misses.
void stats_count_reply(struct stats *stats, struct command_stats *command, struct slice reply);
// Ends the measurement of the command that the front has served, if there is one.
void stats_end(struct client *client);

// Moves the measurement of the current command to position `index` of the client's batch.
void stats_add_to_batch(struct client *client, size_t index);
// Charges the batch with the time since the last call, unless it was blocked.
void stats_on_batch_reply(struct client *client);
// Ends the measurement of the batch's first unanswered command, and returns its duration.
uint64_t stats_end_in_batch(struct client *client, const struct result *result);

// Returns the number of keys that have expired on this node.
uint64_t stats_expired_keys(const struct resp *resp);
// Implements CONFIG RESETSTAT.
void stats_reset(struct resp *resp);

#endif
