// The registry of people, invitations and moderation decisions, as one member uses it. The data is
// in the reserved strong keyspace KEYSPACE_REGISTRY (entry.h), of which every member has a full
// copy. docs/internals/people.md describes the design.
//
// Guarantees
//  1. Changes are serializable, take effect at most once, and need a quorum. Lookups read the local
//     copy, so people can sign in at a member that is cut off.
//  2. Every job gets exactly one call of its `done` function, from registry_run or registry_close.
//  3. The control records that follow from a change are published. Normally, they are in this
//     member's control channels when `done` is called. After a crash, the repair (repair.h)
//     publishes them.
//
// The first change creates the registry and the control family. A cluster that uses neither people
// nor moderation has neither keyspace.
#ifndef BRUSIO_REGISTRY_REGISTRY_H
#define BRUSIO_REGISTRY_REGISTRY_H

#include "host/host.h"
#include "registry/changes.h"

#define REGISTRY_JOBS_MAX 1024u
#define REGISTRY_PAGE_ENTRIES_MAX 64u

struct registry;

// Borrows `host`, which must stay valid until it has answered all requests.
struct registry *registry_open(struct host *host, struct clock clock);
// Fails the unfinished jobs with ERR_UNKNOWN. The memory is freed after the host's last reply.
void registry_close(struct registry *registry);

// Advances the jobs. Must not be called from within a reply of the host.
void registry_run(struct registry *registry);
// Returns whether registry_run must be called before the event loop sleeps.
bool registry_wants_run(const struct registry *registry);
// Returns the time by the clock's now_us at which registry_run must be called, or UINT64_MAX.
uint64_t registry_due_us(const struct registry *registry);

// Fills `out` from the operating system's random number generator.
void registry_random(void *out, size_t length);

// --- lookups in the local copy
//
// These return ERR_NOT_FOUND if the entry or the registry does not exist, and ERR_UNAVAILABLE if
// the copy cannot be read now. That is always the case within a reply of the host.

WARN_UNUSED enum err registry_root(struct registry *registry, struct registry_root *out);
WARN_UNUSED enum err registry_person(struct registry *registry, const uint8_t id[PERSON_ID_BYTES],
                                     struct person *out);
// Returns a version that differs after every change.
WARN_UNUSED enum err registry_revision(struct registry *registry, struct stamp *out);

// --- jobs, which run one at a time in the order of their submission

// `detail` describes an error and is borrowed for the call. In addition to the errors of the
// change, `error` can be ERR_ROAMING, ERR_NOT_YET, ERR_BUSY, or an error of a strong request.
typedef void registry_done(void *context, enum err error, const struct errmsg *detail);

// Returns whether REGISTRY_JOBS_MAX jobs are waiting.
bool registry_is_full(const struct registry *registry);

// Runs a change (changes.h) and commits it. `argument` is borrowed until `done` is called. Returns
// ERR_BUSY, and never calls `done`, if the registry is full.
WARN_UNUSED enum err registry_submit(struct registry *registry, registry_change *change,
                                     void *argument, registry_done *done, void *context);

// Submits change_redeem, after generating the author key that a new person would get.
WARN_UNUSED enum err registry_redeem(struct registry *registry, struct redemption *redemption,
                                     registry_done *done, void *context);

// One page of a listing. A zeroed page with `kind` set requests the first page, and each job
// replaces it with the next one. A page can be empty although it is not the last.
struct registry_page {
    enum entry_kind kind; // ENTRY_UNKNOWN lists entries of all kinds
    uint16_t slot;        // the cursor; SLOTS after the last page
    struct entry_key after;
    // The keys and values, as alternating counted slices. The caller must release this buffer.
    struct buf entries;
    bool is_unpublished; // some control records of these entries could not be published yet
};

// Like registry_submit, but reads the next page. Also publishes the page's control records.
WARN_UNUSED enum err registry_list(struct registry *registry, struct registry_page *page,
                                   registry_done *done, void *context);

#endif
