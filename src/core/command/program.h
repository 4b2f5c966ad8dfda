// The encoding of a REQUEST_RUN that carries Redis commands to the node that executes them, and of
// its reply.
//
// The request's value is called a program. It holds the caller's identity and one or more
// transactions. Each transaction is a single command or the body of a MULTI. The reply holds one
// result for each transaction that was run, in order. The executor may stop after any transaction.
// The node that holds the client's connection then sends the remaining transactions again.
//
//   program:     RESP version and flags, role, token name, key prefix, database, [channels],
//                [denied commands], attachments, transaction...
//   transaction: command | 0, watches, number of commands, command...
//   command:     number of arguments, argument...
//   watch:       key, whether it existed, its version or watermark
//   result:      kind and flags (1 byte), length (4 bytes), body, [messages], [shard messages],
//                [read keys], [writes], [[0, 0, missed keys], hits, misses], [timeout, retry],
//                [ticket]
//
// Numbers are varints, and strings are length-prefixed. Decoding is safe on any bytes.
#ifndef BRUSIO_CORE_COMMAND_PROGRAM_H
#define BRUSIO_CORE_COMMAND_PROGRAM_H

#include "core/command/call.h"

#define PROGRAM_ARGUMENTS_MAX (1u << 20)

struct program_header {
    enum resp_version version;
    struct caller caller;
    // These ask for `read_keys` and `writes` in the results, for client-side caching.
    bool reports_reads;
    bool reports_writes;
    bool reports_misses; // asks for `missed_keys`; needs cluster version 0.4
    // Extra data for the commands, such as script bodies (see call_attachment).
    struct slice attachments;
};

void program_append_header(struct buf *out, const struct program_header *header);
void program_append_command(struct buf *out, struct arguments arguments);
// Starts a MULTI. The caller appends `count` commands.
void program_append_multi(struct buf *out, struct slice watches, size_t count);

// Memory for decoded arguments. A zeroed struct is empty, and the owner frees `items`.
struct argument_list {
    struct slice *items;
    size_t capacity;
};

// The next functions set `in->failed` if the bytes are malformed.
struct program_header program_read_header(struct cursor *in);
// Reads the header of a MULTI transaction. Returns false, and consumes nothing, if the next
// transaction is a single command.
bool program_read_multi(struct cursor *in, struct slice *watches, size_t *count);
// Decodes the next command. The result points into `list` and the input. It has no arguments if the
// input is malformed.
struct arguments program_read_command(struct cursor *in, struct argument_list *list);
// Returns whether the next transaction is a single command with at least one argument, and if so
// its name and that argument.
bool program_peek_command(struct cursor in, struct slice *name, struct slice *first);
// Decodes the next command of any transaction. Returns false at the end.
bool program_next_command(struct cursor *in, struct argument_list *list, struct arguments *out);

// A gateway has looked up each command before it encodes it. It keeps the results in a list beside
// the program, in the same order, so that the same node does not look them up again. An entry may
// be NULL, and program_read_resolved also returns NULL after the last one.
struct command;
void program_append_resolved(struct buf *out, const struct command *command);
const struct command *program_read_resolved(struct cursor *in);

// Skips one transaction in `in`, and its commands in `resolved`.
void program_skip_transaction(struct cursor *in, struct cursor *resolved,
                              struct argument_list *list);

// The state of a key at the time of WATCH.
struct watch {
    struct slice key;
    bool exists;
    // The key's version; for an absent key, a version that any later delete of the key will exceed
    // (rule 47).
    struct stamp stamp;
};

void watch_append(struct buf *out, const struct watch *watch);
// Decodes the next watched key. Returns false at the end, or if the input is malformed.
bool watch_next(struct cursor *in, struct watch *out);

enum result_kind {
    RESULT_REPLY,    // the body is the command's reply
    RESULT_REPLIES,  // the body holds the replies of a MULTI; read them with result_next_reply
    RESULT_CONFLICT, // a watched key has changed, so nothing was done
    RESULT_FAILED,   // the body is one byte, an enum err; nothing was done
    RESULT_BLOCKED,  // a blocking command must wait; the body is the reply to send if it times out
    // Nothing was done; the body names data, such as a script, to send with the retry.
    RESULT_MISSING,
    // The transaction exceeded its time limit, or a script its memory, and nothing was done. The
    // body is the error reply.
    RESULT_STOPPED,
    RESULT_KIND_COUNT
};

// Begins the body of a RESULT_STOPPED whose transaction needs a damaged key.
#define RESULT_DAMAGED_KEY "ERR the value of the key '"

struct result {
    enum result_kind kind;
    struct slice body;
    struct slice messages; // the pub/sub messages to publish, encoded as in struct call_effects
    struct slice shard_messages;
    struct slice read_keys; // as in struct call_effects
    struct slice writes;    // as txn_describe_writes encodes them
    struct lookups lookups;
    struct slice missed_keys; // length-prefixed
    uint64_t timeout_ms;      // for RESULT_BLOCKED: how long the command may wait
    // For RESULT_BLOCKED: the encoded command to retry with instead of the original; may be empty.
    struct slice retry;
    struct pop_ticket ticket; // for a RESULT_REPLY whose pop is pending; otherwise its version is 0
};

// To write a result, call result_begin, append the body, and pass the returned position to
// result_end. That function ignores `result->body`.
size_t result_begin(struct buf *out);
void result_end(struct buf *out, size_t start, const struct result *result);
// To write one reply of a MULTI into a RESULT_REPLIES body, call result_begin_reply, append the
// reply, and pass the returned position to result_end_reply.
size_t result_begin_reply(struct buf *out);
void result_end_reply(struct buf *out, size_t start);

// Decodes the next transaction's result. Returns false at the end, or if the input is malformed.
bool result_next(struct cursor *in, struct result *out);
struct slice result_next_reply(struct cursor *body);

#endif
