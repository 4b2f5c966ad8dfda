#include "core/strong/repair/table_check.h"

#include "core/strong/storage/digest_notes.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"

struct step {
    struct table_check *check;
    struct storage *storage;
    struct effects *effects;
};

void table_check_begin(struct table_check *check, struct effects *effects)
{
    *check = (struct table_check){.token = effects->tokens[EFFECT_DATA]};
    table_scan_begin(&check->scan, STORE_RECORDS + 1, slice_of(NULL, 0));
}

static bool pass_pair(void *context, struct slice key, struct slice value)
{
    (void)context;
    (void)key;
    (void)value;
    return true;
}

static bool is_dispensable_note(struct slice key)
{
    return slice_begins(key, slice_of_text(NOTE_LOST)) ||
           slice_begins(key, slice_of_text(NOTE_DIGESTS)) ||
           slice_begins(key, slice_of_text(NOTE_COUNTS));
}

// No checksum reveals a note that the disk has dropped or reverted, so all are written again. A
// step takes one keyspace, whose notes have up to 300 KB. Returns false if no keyspace is left.
static bool rewrite_next_notes(struct table_check *check, struct storage *storage,
                               struct effects *effects)
{
    const struct map_keyspace *next =
        cluster_map_keyspace_from(&storage->local->agreement->map, check->next_keyspace);
    if (next == NULL)
        return false;
    digest_notes_rewrite(storage, next->keyspace.id);
    key_counts_rewrite(storage, next->keyspace.id);
    check->next_keyspace = (uint64_t)next->keyspace.id + 1;
    check->token = effects_token(effects, EFFECT_DATA);
    return true;
}

static bool visit_damaged(void *context, struct slice key)
{
    const struct step *step = context;
    enum store_table table = step->check->scan.table;
    bool is_index = table == STORE_KEY_INDEX || table == STORE_EXPIRIES;
    bool is_optimistic = table == STORE_OPERATIONS || table == STORE_VERSIONS;
    // The records restore the indexes, other replicas the optimistic data, and memory the notes.
    bool is_restorable =
        is_index || is_optimistic || (table == STORE_META && is_dispensable_note(key));
    if (!is_restorable) {
        step->check->unrepaired++;
        return true;
    }
    if (table == STORE_KEY_INDEX)
        key_index_set_gaps(step->storage, step->effects, true);
    // Without its list of versions, a key would read as absent from an intact replica. A truncated
    // list keeps it unreadable until the replica removes it and marks itself as damaged (rule R17).
    if (table == STORE_VERSIONS)
        effects_put(step->effects, EFFECT_DATA, table, key, slice_of_text("\xff"));
    else
        effects_remove(step->effects, EFFECT_DATA, table, key);
    if (is_index)
        step->check->removed++;
    step->check->token = effects_token(step->effects, EFFECT_DATA);
    step->check->has_lost_optimistic |= is_optimistic;
    if (!is_optimistic)
        integrity_report(&step->storage->integrity, INTEGRITY_REWRITTEN, 0, 0);
    return true;
}

bool table_check_step(struct table_check *check, struct storage *storage, struct effects *effects,
                      struct budget *budget)
{
    struct step step = {check, storage, effects};
    const struct scan_visitor visitor = {
        .pair = pass_pair, .damaged = visit_damaged, .context = &step};
    struct slice none = slice_of(NULL, 0);
    while (storage->durable_token >= check->token) {
        // The notes are rewritten after the scan of STORE_META, which has removed the damaged ones.
        if (check->scan.table > STORE_META && rewrite_next_notes(check, storage, effects))
            break;
        if (check->scan.table == STORE_TABLE_COUNT)
            return true;
        if (table_scan_step(&check->scan, &storage->background, none, &visitor, budget) !=
            SCAN_FINISHED)
            break;
        table_scan_begin(&check->scan, check->scan.table + 1, none);
    }
    return false;
}
