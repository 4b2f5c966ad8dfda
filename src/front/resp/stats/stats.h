// Statistics about the commands of this node's clients, for INFO, the slow log and the metrics.
//
// A command's duration lasts until its reply is ready, so it includes forwarding and replication.
// It excludes the time for which the command was blocked. Pipelined commands that are submitted as
// one batch (batch.h) share the batch's duration equally, except in the metrics.
//
// The clock is read once per command or batch. Each reading also starts the next measurement.
#ifndef BRUSIO_FRONT_RESP_STATS_STATS_H
#define BRUSIO_FRONT_RESP_STATS_STATS_H

#include "core/command/command.h"
#include "front/resp/connection/client.h"
#include "front/resp/stats/cross_slot.h"
#include "front/resp/stats/latencies.h"

#define STATS_SLOTS 1024
#define STATS_ERROR_KINDS_MAX 128 // scripts can invent error codes
#define STATS_ERROR_CODE_BYTES_MAX 31

struct command_stats {
    const struct command *command; // NULL if this hash table entry is free
    // The command is GET or MGET, whose keyspace hits and misses may have to be counted from its
    // reply.
    bool is_lookup;
    uint64_t calls;
    uint64_t total_us;
    uint64_t rejected;
    uint64_t failed;
    struct latencies *latencies; // owned; NULL until a call has ended
};

struct error_stats {
    uint64_t total;
    unsigned kind_count;
    struct {
        char code[STATS_ERROR_CODE_BYTES_MAX + 1]; // the first word of the reply
        uint64_t count;
    } kinds[STATS_ERROR_KINDS_MAX];
};

// A zeroed struct is empty.
struct stats {
    // A hash table, keyed by the address of each struct command.
    struct command_stats commands[STATS_SLOTS];
    struct error_stats errors;
    uint64_t hits;
    uint64_t misses;
    uint64_t expired_before; // the node's count of expired keys at the last CONFIG RESETSTAT
    uint64_t evicted_before;
    struct cross_slot_counts cross_slot; // CONFIG RESETSTAT keeps these
    uint64_t clock_us;                   // the last reading of the clock
};

// Measures one client's current command or batch.
struct command_meter {
    // The statistics entry of the command being measured outside a batch, or NULL.
    struct command_stats *current;
    unsigned flags; // those of the current command that decide its class; for EXEC, of its commands
    bool has_failed;
    bool has_script; // the batch or transaction has a script, whose reply can have nested errors
    uint64_t start_us;
    uint64_t batch_us; // the duration of the batch so far
    // The part of the batch's duration that has not been attributed to a command yet.
    uint64_t unshared_us;
    // The duration of the batch's last request, while that request's last result is delivered.
    uint64_t request_us;
    struct cross_slot_state cross_slot;
};

struct batched_call {
    uint16_t command; // an index in stats->commands
    uint8_t operation_class;
};

void stats_release(struct stats *stats);

// Returns the statistics of a command, and creates them if necessary.
struct command_stats *stats_of(struct stats *stats, const struct command *command);

// Counts a call of the client's current command, and starts to measure it.
void stats_begin(struct client *client, const struct command *command);
// Counts a command that was refused before it started.
void stats_reject(struct client *client, const struct command *command);
// Counts a command that is unknown or malformed, or that a client has sent before logging in.
void stats_reject_unresolved(struct client *client);
// Returns the time since the client's measurement started, and restarts it.
uint64_t stats_lap(struct client *client);
// Counts the errors in new replies. If the Redis server has run the command itself, an error also
// counts as a failed call, and values and nulls count as keyspace hits and misses. Commands that
// run in a batch (batch.h) report their own hits and misses.
void stats_count_reply(struct client *client, struct slice reply);
// Records the duration of the client's current command, if one is being measured outside a batch.
void stats_end(struct client *client);

// Returns whether a command belongs in the slow log. An unrecorded client's writes do.
bool stats_is_slow(const struct client *client, enum operation_class operation_class,
                   uint64_t duration_us);

// Notes that the current command has joined the client's batch of pipelined commands. Pass the
// result to stats_end_in_batch when the command is answered.
struct batched_call stats_add_to_batch(struct client *client);
// Call it when a reply to the client's batch of commands arrives. Adds the elapsed time to the
// batch's duration, unless it was spent waiting in a blocking command. Returns the time added.
uint64_t stats_on_batch_reply(struct client *client, bool was_blocked);
// Ends the measurement of the batch's first unanswered command, and returns its duration.
uint64_t stats_end_in_batch(struct client *client, struct batched_call call,
                            const struct result *result, size_t unanswered);

// Returns the number of keys that have expired on this node.
uint64_t stats_expired_keys(const struct resp *resp);
uint64_t stats_evicted_keys(const struct resp *resp);
// Implements CONFIG RESETSTAT.
void stats_reset(struct resp *resp);

#endif
