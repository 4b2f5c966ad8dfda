// The registry of people, invitations and moderation decisions, as one member uses it. The data is
// in the reserved strong keyspace KEYSPACE_REGISTRY (entry.h), of which every member has a full
// copy. docs/internals/people.md describes the design.
//
// Guarantees
//  1. Changes are serializable, take effect at most once, and need a quorum. Lookups read the local
//     copy, so people can sign in at a member that is cut off from the others.
//  2. Every job (a submitted change or listing) gets exactly one call of its `done` function, from
//     registry_run or registry_close.
//  3. Every change is published to other peers as access and moderation records (publisher.h).
//     Normally, this member has written them when `done` is called. After a crash, a background
//     task (repair.h) publishes them.
//
// The first change creates the registry keyspace and the keyspace for the published records. A
// cluster that uses neither people nor moderation has neither keyspace.
#ifndef BRUSIO_PEOPLE_REGISTRY_H
#define BRUSIO_PEOPLE_REGISTRY_H

#include "host/host.h"
#include "people/changes.h"

#define REGISTRY_JOBS_MAX 1024u
#define REGISTRY_PAGE_ENTRIES_MAX 64u

struct registry;

// Creates the registry's in-memory state. `host`, the driver of the local node, is not owned and
// must stay valid until it has answered all requests.
struct registry *registry_open(struct host *host, struct clock clock);
// Closes the registry and fails its unfinished changes and listings with ERR_UNKNOWN. The memory is
// freed once the local node has answered all pending requests.
void registry_close(struct registry *registry);

// Advances the queued changes and listings. It must not be called from a reply callback of
// host_request.
void registry_run(struct registry *registry);
// Returns whether registry_run must be called before the event loop sleeps.
bool registry_wants_run(const struct registry *registry);
// Returns the monotonic time at which registry_run must be called next, or UINT64_MAX if there is
// none.
uint64_t registry_due_us(const struct registry *registry);

// Fills `out` from the operating system's random number generator.
void registry_random(void *out, size_t length);

// --- lookups in this member's copy of the registry
//
// These functions return ERR_NOT_FOUND if the entry or the registry does not exist. They return
// ERR_UNAVAILABLE if the copy cannot be read now, which is always the case within a reply callback
// of host_request.

WARN_UNUSED enum err registry_root(struct registry *registry, struct registry_root *out);
WARN_UNUSED enum err registry_person(struct registry *registry, const uint8_t id[PERSON_ID_BYTES],
                                     struct person *out);
// Returns ERR_OK and an empty list for a person who has never signed out.
WARN_UNUSED enum err registry_sign_outs(struct registry *registry,
                                        const uint8_t id[PERSON_ID_BYTES], struct sign_outs *out);
// Reads any entry. Always initializes `value`, which the caller must release.
WARN_UNUSED enum err registry_entry(struct registry *registry, struct entry_key key,
                                    struct buf *value);
// Sets `*out` to the registry's version, which differs after every change.
WARN_UNUSED enum err registry_revision(struct registry *registry, struct stamp *out);

// --- jobs: changes and listings, which run one at a time in the order of their submission

// Called when a registry change or listing has finished. `detail` describes an error and is valid
// only during the call. In addition to the errors of the change, `error` can be ERR_ROAMING (this
// node is not a member), ERR_BUSY, or an error of a
// request to a strong keyspace.
typedef void registry_done(void *context, enum err error, const struct errmsg *detail);

// Returns whether REGISTRY_JOBS_MAX jobs are waiting.
bool registry_is_full(const struct registry *registry);

// Queues a change to the registry (changes.h), which is later run and committed. `argument` must
// stay valid until `done` is called. Returns ERR_BUSY, and never calls `done`, if the queue is
// full.
WARN_UNUSED enum err registry_submit(struct registry *registry, registry_change *change,
                                     void *argument, registry_done *done, void *context);

// Queues change_decide, or on a guest passes the decision to a member. The queue must not be full.
// On a guest, `done` can also get ERR_NETWORK, and can be called before this function returns.
void registry_decide(struct registry *registry, struct decision *decision, registry_done *done,
                     void *context);

// How a guest, which has no copy of the registry, reaches a member's.
struct registry_remote {
    // Behaves as registry_decide.
    void (*submit)(void *self, const struct decision *decision, registry_done *done, void *context);
    // Fails all pending decisions. registry_close calls it.
    void (*cancel)(void *self);
    void *self; // borrowed until registry_close
};
void registry_set_remote(struct registry *registry, struct registry_remote remote);

// Queues the redemption of an invitation (change_redeem). First generates the signing key that is
// used if the redemption creates a new person.
WARN_UNUSED enum err registry_redeem(struct registry *registry, struct redemption *redemption,
                                     registry_done *done, void *context);

// One page of a listing of registry entries. To request the first page, zero the struct and set
// `kind`. Each call of registry_list then replaces the contents with the next page. A page can be
// empty although it is not the last.
struct registry_page {
    enum entry_kind kind; // ENTRY_UNKNOWN lists entries of all kinds
    uint16_t slot;        // with `after`, the listing's cursor; SLOTS after the last page
    struct entry_key after;
    // The page's keys and values, as alternating length-prefixed strings. The caller must release
    // this buffer.
    struct buf entries;
    bool is_unpublished; // publishing these entries to other peers (publisher.h) is incomplete
};

// Queues a read of the next page of a listing, and otherwise behaves like registry_submit. Also
// publishes any access and moderation records of the page's entries that are missing (publisher.h).
WARN_UNUSED enum err registry_list(struct registry *registry, struct registry_page *page,
                                   registry_done *done, void *context);

// Pass a restored author key to this node's daemon without storing it. A cluster without people
// then gets no registry, which would open its guest port.
void registry_pass_author(struct registry *registry, const struct signing_secret *key);
bool registry_take_author(struct registry *registry, struct signing_secret *out);

// Returns the change of the cluster map that creates the registry's keyspace.
struct change registry_keyspace_creation(const struct host *host);

#endif
