// The encoding of a REQUEST_RUN and of its reply.
//
// The request's value, called a program, holds the caller and one or more transactions. Each is a
// single command or the body of a MULTI. The reply holds one result for each transaction that was
// run, in order. The executor may stop after any transaction, and the gateway then sends the rest
// again.
//
//   program:     RESP version, role, token name, key prefix, database, attachments, transaction...
//   transaction: command | 0, watches, number of commands, command...
//   command:     number of arguments, argument...
//   watch:       key, whether it existed, its version or watermark
//   result:      kind and flags (1 byte), length (4 bytes), body, [messages], [hits, misses],
//                [timeout, retry]
//
// Numbers are varints, and strings are length-prefixed. Decoding is safe on any bytes.
#ifndef BRUSIO_CORE_COMMAND_PROGRAM_H
#define BRUSIO_CORE_COMMAND_PROGRAM_H

#include "core/command/call.h"

#define PROGRAM_ARGUMENTS_MAX (1u << 20)

struct program_header {
    enum resp_version version;
    struct caller caller;
    struct slice attachments; // see call_attachment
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
// Reads the start of a transaction. Returns false, and reads nothing, if it is a single command.
bool program_read_multi(struct cursor *in, struct slice *watches, size_t *count);
// The result points into `list` and the input. It has no arguments if the bytes are malformed.
struct arguments program_read_command(struct cursor *in, struct argument_list *list);

// The state of a key at the time of WATCH.
struct watch {
    struct slice key;
    bool exists;
    struct stamp stamp; // the key's version, or its watermark if it is absent (rule 47)
};

void watch_append(struct buf *out, const struct watch *watch);
// Returns false at the end, or if the bytes are malformed.
bool watch_next(struct cursor *in, struct watch *out);

enum result_kind {
    RESULT_REPLY,    // the body is the command's reply
    RESULT_REPLIES,  // the body holds the replies of a MULTI; read them with result_next_reply
    RESULT_CONFLICT, // a watched key has changed, so nothing was done
    RESULT_FAILED,   // the body is one byte, an enum err; nothing was done
    RESULT_BLOCKED,  // the command found nothing; the body is its reply for a timeout
    RESULT_MISSING,  // the body is the name of an attachment; nothing was done
    RESULT_STOPPED,  // a script exceeded its budget; the body is the error reply; nothing was done
    RESULT_KIND_COUNT
};

struct result {
    enum result_kind kind;
    struct slice body;
    struct slice messages; // see struct call_effects
    struct lookups lookups;
    uint64_t timeout_ms; // of RESULT_BLOCKED
    struct slice retry;  // of RESULT_BLOCKED: the encoded command to send instead; may be empty
};

// To write a result, call result_begin, append the body, and pass the returned position to
// result_end. That function ignores `result->body`.
size_t result_begin(struct buf *out);
void result_end(struct buf *out, size_t start, const struct result *result);
// The same for each reply in the body of RESULT_REPLIES.
size_t result_begin_reply(struct buf *out);
void result_end_reply(struct buf *out, size_t start);

// Returns false at the end, or if the bytes are malformed.
bool result_next(struct cursor *in, struct result *out);
struct slice result_next_reply(struct cursor *body);

#endif
