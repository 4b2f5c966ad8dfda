// Parses the expiry times in the arguments of commands.
#ifndef BRUSIO_CORE_COMMAND_EXPIRY_TIME_H
#define BRUSIO_CORE_COMMAND_EXPIRY_TIME_H

#include "core/command/call.h"

// How an expiry time is given. The names are those of SET's options: EX and PX are relative, and
// EXAT and PXAT are Unix times.
enum time_form { TIME_NONE, TIME_EX, TIME_PX, TIME_EXAT, TIME_PXAT };

// Returns which of the options EX, PX, EXAT and PXAT argument `i` is, or TIME_NONE. Writes no
// reply.
enum time_form expiry_time_form(const struct call *call, size_t i);

// Converts argument `i` to a Unix time in milliseconds, which may be in the past or negative.
bool expiry_time_parse(struct call *call, size_t i, enum time_form form, int64_t *at_ms);
// Like expiry_time_parse, but the argument must be positive, and the result is capped at the latest
// expiry time that a key can have.
bool expiry_time_parse_positive(struct call *call, size_t i, enum time_form form,
                                uint64_t *expiry_ms);

// Replies that the expiry time is invalid, and returns false.
bool expiry_time_refuse(struct call *call);

// Clamps a positive Unix time to the latest expiry time that a key can have.
static inline uint64_t expiry_time_clamp(int64_t at_ms)
{
    return (uint64_t)at_ms < REQUEST_EXPIRY_MS_MAX ? (uint64_t)at_ms : REQUEST_EXPIRY_MS_MAX;
}

// Sets the expiry time of an existing key that key_open opened. Deletes the key if that time has
// passed.
void expiry_time_set(struct txn *txn, struct key *key, int64_t at_ms);
// Removes the TTL of a key that key_open opened. Returns false if it has none.
bool expiry_time_remove(struct txn *txn, struct key *key);

#endif
