// Sends a client's commands on keys to the command layer, and writes their replies.
//
// A batch holds the commands that a pipeline had ready, or one MULTI, encoded as a program
// (core/command/program.h). It is submitted as one REQUEST_RUN. If the reply covers only some of
// the commands, the rest is submitted again. A client has at most one batch, and reads no further
// commands until it has been answered. That slows clients down when the cluster is overloaded.
//
// A blocked command is submitted alone, again and again, until it has a result or its timeout has
// passed. Only a reply from the primary ends the wait, so a timeout never hides a successful pop.
#ifndef BRUSIO_FRONT_RESP_BATCH_H
#define BRUSIO_FRONT_RESP_BATCH_H

#include "core/command/command.h"
#include "core/command/program.h"

#define BATCH_COMMANDS_MAX 256
#define BATCH_BYTES_MAX (256u << 10)

struct client;

enum batch_kind {
    BATCH_ANY_SLOT,
    BATCH_ONE_SLOT, // the keys of all commands are in `slot`
    BATCH_REMOTE    // one transaction, which runs on a remote view (remote.h)
};

// Receives the result of a MULTI: RESULT_REPLIES, RESULT_CONFLICT, RESULT_FAILED or RESULT_STOPPED.
typedef void batch_finish(struct client *client, const struct result *result);

struct batch {
    enum batch_kind kind;
    uint32_t keyspace;
    uint16_t slot;
    unsigned flags; // of all its commands
    struct buf program;
    size_t header_bytes;
    size_t count;         // transactions that have no reply yet
    size_t answered;      // transactions at the start of `program` that have one
    batch_finish *finish; // NULL unless the batch is a MULTI
    bool is_measured;     // its commands have statistics of their own (stats.h)
    bool is_stale;        // its writes must not be submitted (client.h)
    uint64_t refused_us;  // since when the node has refused it as overloaded; 0 if it has not

    bool is_blocked;      // the first unanswered command waits for its keys
    bool is_unblocked;    // CLIENT UNBLOCK has ended the wait
    bool fails_unblocked; // the command then replies with an error
    uint64_t blocked_ms;  // since when, UTC
    uint64_t deadline_us; // 0 if there is no timeout
    uint64_t polled_us;   // when it was last submitted

    // The results of the last request that batch_continue has yet to act on.
    struct buf replacement; // the command to submit instead of the blocked one
    struct buf missing;     // the name of the attachment that the primary needs
    struct buf messages;    // to be published
    struct buf attachments; // those that are sent with the first unanswered transaction
    bool needs_rewrite;
};

void batch_init(struct batch *batch);
void batch_release(struct batch *batch);
// Returns the bytes that the batch has allocated.
size_t batch_held(const struct batch *batch);

void batch_begin(struct client *client, uint32_t keyspace, enum batch_kind kind);
// Adds the client's current command.
void batch_add(struct client *client, const struct command *command);
// Adds a MULTI of `count` encoded commands with the combined flags `flags`, as the only
// transaction.
void batch_add_multi(struct client *client, struct slice watches, struct slice commands,
                     size_t count, unsigned flags, batch_finish *finish);

static inline bool batch_has_room(const struct batch *batch)
{
    return batch->kind != BATCH_REMOTE && batch->count < BATCH_COMMANDS_MAX &&
           batch->program.length < BATCH_BYTES_MAX;
}

static inline bool batch_is_pending(const struct batch *batch)
{
    return batch->count > 0 || batch->messages.length > 0;
}

// Submits the unanswered commands. Call it while the batch is pending, no request is outstanding
// and no attachment is missing.
void batch_continue(struct client *client);

// Supplies the attachment named in `missing`. An empty value means that the gateway has none.
void batch_attach(struct batch *batch, struct slice value);

// Withdraws the request of a blocked command.
void batch_cancel(struct client *client);

// Ends the wait of a blocked command as a timeout does, or with an error. A result that the primary
// has already produced takes precedence. Returns false if the client is not blocked.
bool batch_unblock(struct client *client, bool with_error);

#endif
