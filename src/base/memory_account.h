// The memory that a node may use for requests, and its division among their stages.
//
// A request passes through several stages: input, execution, replication and output. Each stage has
// a share of the account, so a full stage never takes the memory that a later one needs to drain
// it. The shares add up to less than the account, because data is copied between the stages.
//
// Invariants
//  1. No share shrinks when the account grows.
//  2. A record of the maximum size can be written and read with any account. A tiny account, as in
//     the simulator, only makes more requests wait.
//
// Caches and memtables are not part of the account. It allocates nothing itself.
#ifndef BRUSIO_BASE_MEMORY_ACCOUNT_H
#define BRUSIO_BASE_MEMORY_ACCOUNT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// At this size, every share has reached its maximum.
#define MEMORY_ACCOUNT_BYTES_MAX (UINT64_C(4) << 30)

enum memory_share {
    // Limits of one request.
    SHARE_SMALL,      // a request that needs no more than this never waits for memory
    SHARE_MEDIUM,     // a request up to this size does not wait for the clients of larger ones
    SHARE_COMMAND,    // a Redis command, a queued transaction or an HTTP body
    SHARE_READ,       // a reply, and the records that are loaded at once
    SHARE_WRITE,      // the records that a transaction writes
    SHARE_SOLE_WRITE, // the same, if they are large and have no other replica
    SHARE_RECORDS,    // the number of those records
    SHARE_SCRIPT,     // the heap of a script
    // Limits of all requests together.
    SHARE_INPUT,  // the input of Redis clients that the node is reading or running
    SHARE_OUTPUT, // running reads, and the replies that have not been sent
    // all buffers of Redis clients; the excess over the above is for small commands
    SHARE_CLIENTS,
    SHARE_HTTP,     // HTTP bodies
    SHARE_WAITING,  // requests that wait on a replica
    SHARE_TAIL,     // uncommitted records
    SHARE_RECEIPTS, // stored replies to writes
    SHARE_SNAPSHOT, // the overwritten records that a backup or the suspended reads still need
    SHARE_HISTORY,  // each of: the journal, deferred batches, recent commits and keyspace events
    SHARE_MESSAGES, // each of: recent pub/sub messages, and the keys that clients cache
    SHARE_INDEX,    // the indexes of annotation channels
    SHARE_COUNT
};

enum memory_use {
    USE_INPUT,
    USE_REPLIES,     // that Redis clients have not read
    USE_PUSHES,      // the same for push messages
    USE_CONNECTIONS, // the other memory of Redis clients
    USE_HTTP,
    USE_WAITING,
    USE_READS,
    USE_REPLICATION,
    USE_BACKUPS,
    USE_INDEX,
    USE_COUNT
};

extern const char *const memory_use_names[USE_COUNT];

struct memory_account {
    uint64_t bytes;
    size_t shares[SHARE_COUNT];
    // The servers keep their entries current. host_measure_memory updates the others.
    size_t used[USE_COUNT];
    size_t large_reply_bytes; // the part of USE_REPLIES for clients with more than SHARE_MEDIUM
    uint64_t waits;           // how often a request has had to wait for memory
    bool is_port_stalled;     // the Redis server has long been unable to begin commands
};

// If `bytes` is 0, the account has the maximum size.
void memory_account_init(struct memory_account *account, uint64_t bytes);

size_t memory_share_of(uint64_t account_bytes, enum memory_share share);
size_t memory_account_used(const struct memory_account *account);

// Which requests must wait until a node's clients have read their replies (rule 90). Large replies
// stop at half of the limit, so that the other half remains for medium ones.
enum backlog { BACKLOG_NONE, BACKLOG_LARGE, BACKLOG_ALL };

static inline enum backlog memory_account_backlog(const struct memory_account *account)
{
    if (account->used[USE_REPLIES] > 2 * account->shares[SHARE_OUTPUT])
        return BACKLOG_ALL;
    return account->large_reply_bytes > account->shares[SHARE_OUTPUT] ? BACKLOG_LARGE
                                                                      : BACKLOG_NONE;
}

static inline bool backlog_delays(enum backlog backlog, bool is_large)
{
    return backlog >= (is_large ? BACKLOG_LARGE : BACKLOG_ALL);
}

#endif
