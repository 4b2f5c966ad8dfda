#include "core/guest/guest_quota.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/gossip/stability.h"
#include "core/guest/guest_dots.h"
#include "core/node/guest_requests.h"
#include "core/space/checkpoint.h"
#include "core/space/outcome.h"
#include "core/space/space_change.h"

#include <stdlib.h>

enum {
    OPERATIONS = 50000,
    BYTES = 64 << 20,
    HEADERS_PER_KEY = 15,
    ORIGINS = 2048,
    INTERVALS = 8192,
    CHANNEL_INTERVALS = 128 << 10,
    // A device that was rolled back has forgotten some of its origins.
    DEVICE_ORIGINS = DEVICE_ORIGINS_MAX + ORIGINS,
    // Until its claim (rule R24), each write of an upload can add an interval.
    DEVICE_INTERVALS = DEVICE_ORIGINS + DEVICE_UNCONFIRMED_MAX,
    KEYSPACE_INTERVALS = DEVICE_KEYSPACE_ORIGINS_MAX + DEVICE_INTERVALS,
    USAGE_US = 10 * 1000 * 1000,
    INTERVAL_BYTES_MAX = 22, // encoded size of a sequence number range, including a writer ID
};

// Guests can upload to all members at once. The sum of their uploads must stay below the limits at
// which members refuse each other's operations, or anti-entropy between members could not finish
// (rule R18).
_Static_assert(HEADERS_PER_KEY < VERSIONS_MAX / NODES_MAX, "a key has room for all uploads");
_Static_assert(HEADERS_PER_KEY == FIRST_WINS_DEVICE_WINDOW, "a device sends what a member takes");
_Static_assert(2 * CHANNEL_INTERVALS * INTERVAL_BYTES_MAX < STABILITY_BYTES_MAX,
               "a stability record has room for the guests' dots in both of its sets");

_Static_assert(2 * DEVICE_INTERVALS * INTERVAL_BYTES_MAX < STABILITY_BYTES_MAX,
               "one device cannot fill a stability record");

// Like any other client, a device can store any amount in a keyspace (rule R44).
static const struct guest_limits device_limits = {.operations = UINT64_MAX / 2,
                                                  .bytes = UINT64_MAX / 2,
                                                  .headers_per_key = HEADERS_PER_KEY,
                                                  .origins = DEVICE_ORIGINS,
                                                  .intervals = DEVICE_INTERVALS,
                                                  .channel_intervals = KEYSPACE_INTERVALS};

struct guest_limits guest_limits_default(void)
{
    return (struct guest_limits){.operations = OPERATIONS,
                                 .bytes = BYTES,
                                 .headers_per_key = HEADERS_PER_KEY,
                                 .origins = ORIGINS,
                                 .intervals = INTERVALS,
                                 .channel_intervals = CHANNEL_INTERVALS};
}

static uint64_t size_of(const struct operation *operation)
{
    return GUEST_HEADER_BYTES + operation->context.count * sizeof(struct dot) +
           operation->value.length;
}

static bool count_operation(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct guest_usage *usage = context;
    (void)form;
    (void)id_head;
    usage->operations++;
    usage->bytes += size_of(operation);
    return true;
}

static void count_stored(struct guest_usage *usage, struct space *space,
                         const struct intervals *intervals)
{
    struct interval all = {.first = 1, .last = KNOWLEDGE_SEQUENCE_MAX};
    // An unreadable store stops the node, so an incomplete count has no consequences.
    enum err error = space_walk_origin(space, intervals->origin, all, count_operation, usage);
    (void)error;
}

// Adds the writer IDs (origins) and sequence number ranges in `set` to the quota's usage. `set` is
// the replica's version vector, or its set of operations of which only the header has arrived. If
// `counts_store` is set, also counts the person's stored operations.
static void count_set(struct guest_quota *quota, const struct knowledge *set, bool counts_store)
{
    const struct knowledge *known = &quota->space->known;
    struct knowledge room = {0};
    const struct knowledge all = knowledge_since(set, NULL, &room);
    for (uint32_t i = 0; i < all.count; i++) {
        const struct intervals *intervals = &all.origins[i];
        uint32_t person = origin_person(intervals->origin);
        if (person != 0)
            quota->channel_intervals += intervals->count;
        if (person != quota->usage->person)
            continue;
        quota->intervals += intervals->count;
        if (set != known && knowledge_of(known, intervals->origin) != NULL)
            continue;
        quota->origins++;
        if (counts_store)
            count_stored(quota->usage, quota->space, intervals);
    }
    knowledge_release(&room);
}

struct guest_quota guest_quota_begin(struct guest_quotas *quotas, struct space *space,
                                     uint32_t person, uint64_t now_us)
{
    uint64_t words[] = {space->id, person};
    uint64_t hash = hash64(slice_of(words, sizeof words), quotas->hash_seed);
    struct guest_usage *usage = &quotas->usages[hash % GUEST_USAGES_MAX];
    bool is_channel = space->setting.is_signed;
    struct guest_quota quota = {
        .limits = is_channel ? &quotas->limits : &device_limits, .space = space, .usage = usage};
    bool is_stale =
        usage->space != space->id || usage->person != person || usage->expires_us <= now_us;
    if (is_stale)
        *usage = (struct guest_usage){
            .space = space->id, .person = person, .expires_us = now_us + USAGE_US};
    count_set(&quota, &space->known, is_stale && is_channel);
    count_set(&quota, &space->strays, is_stale && is_channel);
    return quota;
}

// All devices can write a key of a keyspace, so only those headers count that `person` wrote.
static uint32_t count_headers(const struct space *space, uint32_t person)
{
    const struct versions *versions = &space->versions;
    uint32_t count = 0;
    for (uint32_t i = 0; i < versions->count; i++)
        count += !versions->list[i].is_gone &&
                 (space->setting.is_signed ||
                  origin_person(versions->list[i].header.dot.origin) == person);
    return count;
}

// Returns whether the key stays within its limit on stored versions (headers) with this operation.
// A key at the limit still accepts an operation that replaces at least one version, so that the
// author can resolve conflicts. The check applies the operation to an in-memory copy of the
// versions.
bool guest_quota_key_has_room(const struct guest_quota *quota, const struct operation *operation,
                              enum operation_form form)
{
    static const struct knowledge none;
    struct versions *versions = &quota->space->versions;
    if (space_hand_load_tidy(quota->space, operation->key) != ERR_OK)
        return false;
    // Decided writes that were retained until their checkpoint do not count (rule R42).
    if (quota->space->setting.is_first_wins)
        checkpoint_retain(quota->space);
    uint32_t before = count_headers(quota->space, quota->usage->person);
    if (before < quota->limits->headers_per_key)
        return true;
    struct sha256 id = operation_id_of(operation);
    (void)versions_apply(versions, operation, &id, form, false, false, &none);
    return count_headers(quota->space, quota->usage->person) <= before;
}

static bool dots_have_room(const struct guest_quota *quota, uint64_t origins, uint64_t intervals)
{
    const struct guest_limits *limits = quota->limits;
    return (origins == 0 || quota->origins + origins <= limits->origins) &&
           (intervals == 0 || (quota->intervals + intervals <= limits->intervals &&
                               quota->channel_intervals + intervals <= limits->channel_intervals));
}

bool guest_quota_charge(struct guest_quota *quota, const struct operation *operation,
                        enum operation_form form)
{
    const struct space *space = quota->space;
    const struct knowledge *set = form == OPERATION_BARE ? &space->strays : &space->known;
    const struct intervals *before = knowledge_of(set, operation->dot.origin);
    struct guest_usage *usage = quota->usage;
    uint64_t factor = operation->dead ? 2 : 1;
    bool adds_origin = before == NULL && knowledge_of(&space->known, operation->dot.origin) == NULL;
    bool adds_interval =
        before == NULL || knowledge_intervals_with(set, operation->dot) > before->count;
    bool fits = operation->dot.sequence <= GUEST_SEQUENCE_MAX &&
                usage->operations < factor * quota->limits->operations &&
                usage->bytes + size_of(operation) <= factor * quota->limits->bytes &&
                dots_have_room(quota, adds_origin, adds_interval) &&
                guest_quota_key_has_room(quota, operation, form);
    if (!fits && RULE(GUEST_QUOTA))
        return false;
    usage->operations++;
    usage->bytes += size_of(operation);
    quota->origins += adds_origin;
    quota->intervals += adds_interval;
    quota->channel_intervals += adds_interval;
    return true;
}

bool guest_quota_allows_claim(const struct guest_quota *quota, const struct knowledge *claim)
{
    struct knowledge merged = {0};
    uint64_t intervals = 0;
    guest_dots_of_person(&quota->space->known, quota->usage->person, &merged);
    bool fits = knowledge_merge(&merged, claim) == ERR_OK;
    for (uint32_t i = 0; i < merged.count; i++) {
        intervals += merged.origins[i].count;
        if (knowledge_greatest(&merged, merged.origins[i].origin) > GUEST_SEQUENCE_MAX)
            fits = false;
    }
    fits = fits &&
           dots_have_room(quota, merged.count > quota->origins ? merged.count - quota->origins : 0,
                          intervals > quota->intervals ? intervals - quota->intervals : 0);
    knowledge_release(&merged);
    return fits || !RULE(GUEST_QUOTA);
}

void guest_quotas_release(struct guest_quotas *quotas)
{
    for (struct table_node *node = table_first(&quotas->copies), *next; node != NULL; node = next) {
        next = table_next(&quotas->copies, node);
        free(node);
    }
    table_release(&quotas->copies);
}

static bool has_same_owner(const struct table_node *node, const void *context)
{
    const struct guest_copies *copies = (const struct guest_copies *)node;
    const struct guest_copies *wanted = context;
    return copies->space == wanted->space &&
           memcmp(&copies->author, &wanted->author, sizeof wanted->author) == 0;
}

struct guest_copies *guest_quota_copies(struct guest_quotas *quotas, const struct space *space,
                                        const struct signing_key *author)
{
    uint64_t hash = hash64(slice_of(author, sizeof *author), quotas->hash_seed + space->id);
    const struct guest_copies wanted = {.space = space->id, .author = *author};
    struct guest_copies *copies =
        (struct guest_copies *)table_find(&quotas->copies, hash, has_same_owner, &wanted);
    if (copies == NULL) {
        copies = memory_new(sizeof *copies);
        *copies = wanted;
        table_add(&quotas->copies, &copies->link, hash);
    }
    return copies;
}

bool guest_quota_charge_copy(struct guest_quotas *quotas, struct space *space,
                             const struct operation *operation)
{
    const struct guest_limits *limits = &quotas->limits;
    struct guest_copies *copies = guest_quota_copies(quotas, space, &operation->author);
    uint64_t factor = operation->dead ? 2 : 1;
    if (space_hand_load_tidy(space, operation->key) != ERR_OK)
        return false;
    bool fits = copies->origins < limits->origins &&
                copies->operations < factor * limits->operations &&
                copies->bytes + size_of(operation) <= factor * limits->bytes &&
                count_headers(space, 0) < factor * limits->headers_per_key;
    if (!fits && RULE(GUEST_QUOTA))
        return false;
    copies->operations++;
    copies->bytes += size_of(operation);
    return true;
}
