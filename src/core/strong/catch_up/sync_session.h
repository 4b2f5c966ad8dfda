// What a source keeps for one node that copies from it or relies on its copy. A node has at most
// one session for each purpose.
//
// Invariant: a session's slots are in one shard. For a learner, this node is the primary, and the
// learner is still in the session's join. For a repair, both nodes are live and in sync. For a
// sweep, this node is the primary.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SESSION_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SESSION_H

#include "core/strong/catch_up/fetcher.h"

// The request that a session has not answered yet.
enum session_task {
    SESSION_IDLE,
    SESSION_LISTING,
    SESSION_OPENING,
    SESSION_CHECKING,
    SESSION_COMPARING
};

// A fetch that waits for the disk or for the link, or one whose answer may be in transit.
struct served_fetch {
    uint64_t number;
    size_t answered;         // the names that earlier parts of the answer have covered
    size_t bytes;            // of those parts
    struct sync_range names; // empty once it is answered
    uint64_t sequence;       // of the answer
};

struct sync_session {
    struct list link;
    node_id client;
    uint64_t id;
    uint32_t keyspace;
    enum sync_purpose purpose;
    uint64_t join_epoch; // of a catch-up
    struct slot_set slots;
    struct shard *shard; // looked up again for each new cluster map
    enum session_task task;
    uint64_t width;           // of the groups whose digests were asked for
    struct slot_set given_up; // the slots that the learner has no copy to repair, in this join
    struct slot_set doubted;  // the slots that the last check has reported as damaged
    // a sweep gets its answer once this is reported; 0 before the check ends
    uint64_t barrier_token;

    struct range_listing listing;
    struct sync_range range;
    struct riblt_encoder encoder;
    uint64_t client_count; // of the records in the client's range
    uint64_t expected;
    uint32_t symbols_sent;
    struct served_fetch fetches[FETCH_WINDOW_MAX];
};

// The fields with which a request begins an exchange.
struct session_request {
    uint64_t id;
    uint64_t keyspace;
    uint64_t join_epoch;
    struct slice slots;
    enum sync_purpose purpose;
};

// Decodes the fields of a message. A repair sends 0 in place of a join epoch.
static inline struct session_request session_request_of(uint64_t id, uint64_t keyspace,
                                                        uint64_t join_epoch, struct slice slots)
{
    return (struct session_request){id, keyspace, join_epoch, slots,
                                    join_epoch == 0 ? PURPOSE_REPAIR : PURPOSE_CATCH_UP};
}

// These functions return borrowed pointers, or NULL. sync_session_next takes NULL for the first.
struct sync_session *sync_session_next(const struct catch_up *catch_up,
                                       const struct sync_session *session);
struct sync_session *sync_session_find(const struct catch_up *catch_up, node_id client,
                                       uint64_t id);

// Replaces the client's session. Returns NULL if the request is invalid.
struct sync_session *sync_session_begin(struct catch_up *catch_up, node_id client,
                                        const struct session_request *request);
void sync_session_end(struct sync_session *session);

// Ends the sessions that the new cluster map has invalidated.
void sync_sessions_on_map(struct catch_up *catch_up);

// Sends the client all batches that must precede an answer (rule 22). Returns false if no answer
// may be sent yet.
bool sync_session_prepare_answer(struct catch_up *catch_up, struct effects *effects,
                                 const struct sync_session *session);

#endif
