// Error codes of the whole program, from one table.
//
// Promise: every fallible function returns an `enum err`, and every code has a short stable name
// (for JSON bodies and scripts) and a sentence for people. Cores return codes only; adapters add
// detail in a caller's `struct errmsg`.
#ifndef BRUSIO_BASE_ERR_H
#define BRUSIO_BASE_ERR_H

#include "base/level.h"

#define ERR_TABLE(X)                                                                               \
    X(OK, "ok", "success")                                                                         \
    X(INVALID, "invalid", "the input is malformed")                                                \
    X(TOO_LARGE, "too_large", "the input exceeds a size limit")                                    \
    X(NOT_FOUND, "not_found", "the requested item does not exist")                                 \
    X(EXISTS, "exists", "the item already exists")                                                 \
    X(MISMATCH, "mismatch", "the request's condition failed")                                      \
    X(ILLEGAL, "illegal", "this change is not allowed in the cluster's current state")             \
    X(UNAVAILABLE, "unavailable", "no replica is available")                                       \
    X(CUT_OFF, "cut_off", "this node cannot reach a quorum of voters")                             \
    X(RETRY, "retry", "the request was not applied and is safe to retry")                          \
    X(UNDECIDED, "undecided", "the primary failed over before it confirmed the write")             \
    X(UNKNOWN, "outcome_unknown", "the operation may or may not have taken effect")                \
    X(TIMEOUT, "timeout", "the request timed out")                                                 \
    X(BUSY, "busy", "the node is overloaded")                                                      \
    X(FULL, "full", "the disk or the store is full")                                               \
    X(IO, "io", "an I/O error occurred")                                                           \
    X(CORRUPT, "corrupt", "the stored data is corrupt")                                            \
    X(LOCKED, "locked", "another process is using the data directory")                             \
    X(FOREIGN, "foreign", "the data belongs to another cluster or store")                          \
    X(REMOVED, "removed", "this node was removed from the cluster")                                \
    X(VERSION, "version", "the data was written by a newer release")                               \
    X(ROAMING, "roaming", "this node is a roaming peer, and the request needs a cluster member")   \
    X(NETWORK, "network", "a network connection failed")                                           \
    X(DENIED, "denied", "the peer could not authenticate with the cluster key")                    \
    X(NOT_YET, "not_yet", "some members still run an older release that lacks this feature")       \
    X(NOT_INTEGER, "not_integer", "value is not an integer or out of range")                       \
    X(TYPE, "type", "the key holds a value of another type")                                       \
    X(FORBIDDEN, "forbidden", "the token has no permission for this keyspace or key")              \
    X(HALTED, "halted", "the cluster has halted because a data directory was rolled back")         \
    X(CONFIRM, "confirm", "the request has waited and must be sent again before it can run")       \
    IF_MADE_UP(X(MADE_UP, "made_up", "a test error that no release knows"))

enum err {
#define X(name, text, sentence) ERR_##name,
    ERR_TABLE(X)
#undef X
        ERR_COUNT
};

#define ERRMSG_BYTES_MAX 512

// Human detail that an adapter adds to a code; the caller owns it.
struct errmsg {
    char text[ERRMSG_BYTES_MAX];
};

#define WARN_UNUSED __attribute__((warn_unused_result))

// The short name of a code, such as "not_found"; never NULL.
const char *err_name(enum err e);

// A sentence for people; never NULL.
const char *err_sentence(enum err e);

// Formats `detail` (may be NULL, then nothing happens) and returns `e`, so that a function can end
// in `return errmsg_set(detail, ERR_IO, ...)`. Text past ERRMSG_BYTES_MAX - 1 bytes is cut.
enum err errmsg_set(struct errmsg *detail, enum err e, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
