// One call of a command: its arguments, the transaction view and the writer for the reply.
//
// Functions that return bool and take a call write Redis' error reply before they return false,
// unless their comment says otherwise. The command must then return without another reply.
#ifndef BRUSIO_CORE_COMMAND_CALL_H
#define BRUSIO_CORE_COMMAND_CALL_H

#include "core/command/events.h"
#include "core/command/writer.h"
#include "model/value_type.h"

// A command's arguments, starting with its name. The memory is borrowed.
struct arguments {
    const struct slice *items;
    size_t count;
};

// The API token on whose behalf a command runs. The slices are borrowed.
struct caller {
    struct slice name;
    enum role role;
    struct slice prefix; // every key must start with it
    uint32_t database;   // the number that the client chose with SELECT
};

enum call_origin {
    ORIGIN_CLIENT, // the command is a transaction of its own, and may block
    ORIGIN_MULTI,  // it was queued by MULTI
    ORIGIN_SCRIPT, // a script calls it
    ORIGIN_READONLY_SCRIPT
};

// The results of a transaction other than its writes and its replies.
struct call_effects {
    struct buf messages;    // the length-prefixed channel and text of each message to publish
    bool is_blocked;        // set by call_block
    uint64_t timeout_ms;    // of the blocked command; 0 means no timeout
    struct buf retry;       // the encoded command of call_block_as; empty if there is none
    uint64_t script_us;     // the time that the transaction's scripts have taken
    bool is_stopped;        // a script has exceeded its budget
    struct slice missing;   // the attachment that the gateway must send; empty if there is none
    struct lookups lookups; // of the commands that have the flag READS
};

struct command;
struct command_context;

struct call {
    struct arguments arguments;
    struct txn *txn;
    struct writer *out;
    const struct command *command; // set by command_call
    enum call_origin origin;
    const struct caller *caller;
    struct command_context *context; // the state of this process (context.h)
    struct call_effects *effects;
    struct slice attachments; // length-prefixed names and values; see call_attachment
};

// --- arguments

// Returns whether `text` equals the lowercase `word`, ignoring case.
bool argument_is(struct slice text, const char *word);

static inline size_t call_count(const struct call *call)
{
    return call->arguments.count;
}

// Argument 0 is the command's name.
static inline struct slice call_argument(const struct call *call, size_t i)
{
    return call->arguments.items[i];
}

// Returns whether argument `i` exists and equals the lowercase `word`. Writes no reply.
static inline bool call_is(const struct call *call, size_t i, const char *word)
{
    return i < call_count(call) && argument_is(call_argument(call, i), word);
}

// Parses argument `i` as a signed 64-bit integer.
bool call_integer(struct call *call, size_t i, int64_t *out);
// Parses an integer from `least` to `most`. `message` replaces both of Redis' default errors if it
// is not NULL; it has no "ERR " prefix.
bool call_integer_in(struct call *call, size_t i, int64_t least, int64_t most, const char *message,
                     int64_t *out);
// Parses an integer that is not negative, such as the count of LPOP.
bool call_positive(struct call *call, size_t i, int64_t *out);
// Parses the timeout of a blocking command, which is in seconds and may have a fraction.
bool call_timeout(struct call *call, size_t i, uint64_t *timeout_ms);

// --- keys

// Opens the key in argument `i`. Fails with WRONGTYPE if it exists and has another type. Also
// returns false if the transaction has failed.
bool call_open(struct call *call, size_t i, enum value_type type, struct key *key);

// --- replies

void call_ok(struct call *call);
// Writes "ERR " and the message. Like the next three functions, it always returns false.
bool call_error(struct call *call, const char *message);
bool call_syntax_error(struct call *call);
bool call_arity_error(struct call *call);
// Writes the reply for an error code, such as ERR_TYPE or ERR_NOT_INTEGER.
bool call_fail(struct call *call, enum err error);
// Like call_fail, for code that has no call.
void writer_failure(struct writer *out, const struct caller *caller, enum err error);

// --- effects

// Blocks the client until one of the keys in arguments `first` to `first + count - 1` is written.
// The command then runs again. It must have written no key, and must also write the reply for a
// timeout. Inside MULTI or a script, the client gets that reply immediately.
void call_block(struct call *call, size_t first, size_t count, uint64_t timeout_ms);
// Like call_block, but the gateway sends `replacement` instead of the command from now on. This is
// for arguments that must be resolved only once. The replacement is sent at once, and then waits.
void call_block_as(struct call *call, struct arguments replacement, uint64_t timeout_ms);

// Publishes a message after the transaction has committed. The gateway sends it.
void call_publish(struct call *call, struct slice channel, struct slice text);

// Returns data that the gateway keeps and sends only on demand, such as the body of a script. If it
// was not sent, returns false without a reply, and the command must return. The transaction is then
// aborted and runs again with the attachment. `value` is empty if the gateway does not have it.
// `name` must not be empty, and must point into the client's arguments.
bool call_attachment(struct call *call, struct slice name, struct slice *value);

#endif
