#include "core/space/space.h"

#include "base/check.h"
#include "core/space/checkpoint.h"
#include "core/space/space_labels.h"
#include "core/space/space_records.h"
#include "core/space/space_signers.h"

static const char id_domain[] = "brusio space 1";

uint64_t space_id_of(uint64_t cluster_high, uint64_t cluster_low, uint32_t keyspace,
                     struct slice channel)
{
    struct buf head;
    buf_init(&head, sizeof id_domain + 8 + 8 + 4);
    buf_append_slice(&head, slice_of_text(id_domain));
    buf_append_u64_be(&head, cluster_high);
    buf_append_u64_be(&head, cluster_low);
    buf_append_u32_be(&head, keyspace);
    CHECK(!head.overflown);
    struct slice pieces[] = {buf_slice(&head), channel};
    struct sha256 sum = sha256_of_pieces(pieces, 2);
    buf_release(&head);
    return sha256_head(&sum);
}

// --- a space, and none

static void init_memory(struct space *space)
{
    knowledge_init(&space->known);
    knowledge_init(&space->stable);
    knowledge_init(&space->horizon);
    knowledge_init(&space->strays);
    knowledge_init(&space->collected);
    space_digests_init(&space->digests);
    knowledge_init(&space->visible);
    knowledge_init(&space->hidden);
    buf_init(&space->forecast_cache.results, SIZE_MAX / 2);
    write_queue_init(&space->queue);
    versions_init(&space->versions);
    buf_init(&space->entries, STORE_VALUE_BYTES_MAX);
    buf_init(&space->scratch, 1 + OPERATION_BYTES_MAX);
    buf_init(&space->swept_after, STORE_KEY_BYTES_MAX);
    buf_init(&space->labelled_after, STORE_KEY_BYTES_MAX);
    buf_init(&space->signers, SPACE_SIGNERS_BYTES_MAX);
}

static void release_memory(struct space *space)
{
    knowledge_release(&space->known);
    knowledge_release(&space->stable);
    knowledge_release(&space->horizon);
    knowledge_release(&space->strays);
    knowledge_release(&space->collected);
    baseline_assign(&space->baseline, NULL);
    space_digests_release(&space->digests);
    knowledge_release(&space->visible);
    knowledge_release(&space->hidden);
    buf_release(&space->forecast_cache.results);
    write_queue_release(&space->queue);
    versions_release(&space->versions);
    buf_release(&space->entries);
    buf_release(&space->scratch);
    buf_release(&space->swept_after);
    buf_release(&space->labelled_after);
    buf_release(&space->signers);
}

enum err space_open(struct space *space, uint64_t id, const struct space_setting *setting,
                    struct overlay *store, uint64_t seed)
{
    *space = (struct space){.id = id, .setting = *setting, .store = store};
    rng_init(&space->rng, seed);
    init_memory(space);
    space->queue.generation = hash64(slice_of(&id, sizeof id), seed);
    space->change_count = space->queue.generation;
    enum err error = space_records_load(space);
    if (error == ERR_OK)
        error = space_labels_load(space);
    if (error == ERR_OK)
        error = write_queue_load(space);
    knowledge_copy(&space->collected, &space->horizon);
    if (error == ERR_OK && space->forgetting)
        space_reset(space);
    if (error != ERR_OK)
        release_memory(space);
    return error;
}

void space_release(struct space *space)
{
    release_memory(space);
}

void space_reset(struct space *space)
{
    release_memory(space);
    init_memory(space);
    space->origin = 0;
    space->next = 0;
    space->lost_count = 0;
    space->change_count++;
    space->certificates = 0;
    space->covered = 0;
    space->damaged = false;
    space->lacks_view = false;
    space->labels_state = LABELS_CLEARING;
    space->labels_noted = false;
    buf_clear(&space->labelled_after);
}

// --- what is known

static enum err unite(const struct knowledge *set, const struct knowledge *more,
                      struct knowledge *out)
{
    knowledge_copy(out, set);
    return knowledge_merge(out, more);
}

// Swaps `set` with `grown`, which contains it, and bases it on the replica's chain.
static void grow(struct space *space, struct effects *effects, enum record_kind kind,
                 struct knowledge *set, struct knowledge *grown)
{
    knowledge_rebase(grown, space->baseline);
    space_put_set(space, effects, kind, set, grown);
    knowledge_swap(set, grown);
    if (knowledge_equal(set, grown))
        return;
    space_put_state(space, effects); // a space that has records has a state
    space->revision++;
}

static void rebase(struct space *space, struct effects *effects, enum record_kind kind,
                   struct knowledge *set)
{
    struct knowledge same = {0};
    knowledge_copy(&same, set);
    grow(space, effects, kind, set, &same);
    knowledge_release(&same);
}

void space_adopt_baseline(struct space *space, struct effects *effects, struct baseline *chain)
{
    if (space->forgetting || baseline_equal(space->baseline, chain))
        return;
    space_put_baselines(space, effects, chain);
    space_put_state(space, effects);
    baseline_assign(&space->baseline, chain);
    rebase(space, effects, RECORD_KNOWN, &space->known);
    rebase(space, effects, RECORD_STABLE, &space->stable);
    rebase(space, effects, RECORD_HORIZON, &space->horizon);
}

enum err space_apply_close(struct space *space, struct effects *effects,
                           const struct knowledge *known)
{
    struct knowledge grown = {0};
    if (space->forgetting)
        return ERR_BUSY;
    space_hear(space, effects, known);
    enum err error = unite(&space->known, known, &grown);
    if (error == ERR_OK) {
        grow(space, effects, RECORD_KNOWN, &space->known, &grown);
        struct knowledge strays = {0};
        knowledge_swap(&strays, &space->strays);
        knowledge_missing(&strays, &space->known, &space->strays);
        space_put_set(space, effects, RECORD_STRAYS, &strays, &space->strays);
        knowledge_release(&strays);
        checkpoint_advance(space, effects);
    }
    knowledge_release(&grown);
    return error;
}

static enum err stabilise(struct space *space, struct effects *effects,
                          const struct knowledge *stable, const struct knowledge *horizon)
{
    struct knowledge grown[2] = {{0}, {0}};
    enum err error = unite(&space->stable, stable, &grown[0]);
    if (error == ERR_OK)
        error = unite(&space->horizon, horizon, &grown[1]);
    if (error == ERR_OK) {
        grow(space, effects, RECORD_STABLE, &space->stable, &grown[0]);
        grow(space, effects, RECORD_HORIZON, &space->horizon, &grown[1]);
    }
    knowledge_release(&grown[0]);
    knowledge_release(&grown[1]);
    return error;
}

enum err space_stabilise(struct space *space, struct effects *effects,
                         const struct knowledge *stable, const struct knowledge *horizon)
{
    static const struct knowledge none;
    struct knowledge both = {0};
    if (space->forgetting)
        return ERR_BUSY;
    space_hear(space, effects, stable);
    space_hear(space, effects, horizon);
    // A damaged space, which may lack what it knows, extends no horizon (rule R17).
    bool adopts = !space->damaged && knowledge_contains(&space->known, horizon);
    knowledge_copy(&both, stable);
    enum err error = knowledge_merge(&both, adopts ? horizon : &none);
    if (error == ERR_OK)
        error = stabilise(space, effects, &both, adopts ? horizon : &none);
    knowledge_release(&both);
    return error;
}

// --- what peers compare

void space_summarise(const struct space *space, uint64_t salt, struct space_summary *out)
{
    out->known = knowledge_quick_hash(&space->known, salt);
    out->horizon = knowledge_quick_hash(&space->horizon, salt);
    out->live = digest_fold(&space->digests.total, salt);
}

static void check_digests(const struct space_digests *digests)
{
    struct digest total = {0};
    for (unsigned group = 0; group < DIGEST_GROUPS; group++) {
        if (digests->groups[group] == NULL)
            continue;
        struct digest part = space_digests_group(digests, group);
        digest_merge(&total, &part);
    }
    CHECK(digest_equal(&total, &digests->total));
}

void space_invariants(const struct space *space)
{
    knowledge_invariants(&space->known);
    knowledge_invariants(&space->stable);
    knowledge_invariants(&space->horizon);
    knowledge_invariants(&space->strays);
    CHECK(knowledge_contains(&space->known, &space->horizon));
    CHECK(knowledge_contains(&space->stable, &space->horizon));
    CHECK(space->clock <= OPERATION_COUNTER_MAX && space->lost_count <= SPACE_LOST_MAX);
    CHECK(space->origin == 0 || space->next >= 1);
    check_digests(&space->digests);
}
