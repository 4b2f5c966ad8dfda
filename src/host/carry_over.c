#include "host/carry_over.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "core/strong/storage/digest_notes.h"
#include "core/strong/storage/key_index.h"
#include "host/identity.h"
#include "host/carry_spaces.h"

#include <stdlib.h>

enum { NOTE_NAME_BYTES_MAX = 32 };

struct carry_over {
    const struct carry_over_config *config;
    const struct rebuild_source *source;
    const struct rebuild_target *target;
    struct carry_over_result result;
    bool has_sole_slots;
    struct buf scratch;

    // The keyspace that is being carried over.
    uint32_t keyspace;
    struct slot_set slots;
    uint64_t sums[SLOTS];
    bool is_complete;
};

static struct slice note_name(uint8_t out[NOTE_NAME_BYTES_MAX], const char *prefix,
                              uint32_t keyspace)
{
    uint8_t *at = out;
    size_t length = slice_copy_to(&at, slice_of_text(prefix)).length;
    put_be(at, sizeof keyspace, keyspace);
    return slice_of(out, length + sizeof keyspace);
}

// Visits the pairs whose keys begin with `prefix` and the current keyspace.
static bool scan_keyspace(struct carry_over *carry, enum store_table table, const char *prefix,
                          salvage_visit *visit)
{
    uint8_t first[NOTE_NAME_BYTES_MAX];
    uint8_t end[NOTE_NAME_BYTES_MAX];
    return carry->source->scan(carry->source->self, table,
                               note_name(first, prefix, carry->keyspace),
                               note_name(end, prefix, carry->keyspace + 1), visit, carry);
}

// --- records

static void carry_record(void *context, struct slice name, const struct slice *value)
{
    struct carry_over *carry = context;
    struct record record;
    struct expiry_key expiry;
    if (!store_key_is_valid(name))
        return;
    if (value == NULL || record_decode(*value, &record) != ERR_OK) {
        carry->target->put_damaged(carry->target->self, STORE_RECORDS, name);
        carry->is_complete = false;
        return;
    }
    carry->target->put(carry->target->self, STORE_RECORDS, name, *value);
    if (record.dead)
        return;
    carry->sums[store_key_slot(name)] += digest_term(hash64(name, 0), record.stamp);
    if (record.expiry_ms != 0)
        carry->target->put(
            carry->target->self, STORE_EXPIRIES,
            expiry_key_of_record(&expiry, name, record.expiry_ms - record.extended_ms),
            slice_of(NULL, 0));
}

static void carry_records(struct carry_over *carry, enum store_kind kind)
{
    for (unsigned slot = 0; slot_set_find(&carry->slots, &slot);) {
        struct store_key first;
        struct store_key end;
        store_key_of(&first, carry->keyspace, kind, slot, slice_of(NULL, 0));
        while (slot < SLOTS && slot_set_has(&carry->slots, slot))
            slot++;
        store_key_of(&end, carry->keyspace, kind, slot, slice_of(NULL, 0));
        if (!carry->source->scan(carry->source->self, STORE_RECORDS, store_key_slice(&first),
                                 store_key_slice(&end), carry_record, carry))
            carry->is_complete = false;
    }
}

// The key index is in other pages, so it has the names of the keys that a lost page held.
static void carry_index_entry(void *context, struct slice key, const struct slice *value)
{
    struct carry_over *carry = context;
    struct indexed_key indexed;
    struct store_key name;
    struct slice record;
    if (value == NULL || !key_index_parse(key, *value, &indexed) ||
        !slot_set_has(&carry->slots, indexed.slot))
        return;
    carry->target->put(carry->target->self, STORE_KEY_INDEX, key, *value);
    key_position_to_record(indexed.position, carry->keyspace, indexed.slot, &name);
    if (!carry->is_complete && carry->source->get(carry->source->self, STORE_RECORDS,
                                                  store_key_slice(&name), &record) == ERR_CORRUPT)
        carry->target->put_damaged(carry->target->self, STORE_RECORDS, store_key_slice(&name));
}

static void carry_digests(void *context, struct slice key, const struct slice *value)
{
    struct carry_over *carry = context;
    if (value == NULL)
        return;
    buf_clear(&carry->scratch);
    digest_notes_restrict(*value, &carry->slots, carry->sums, &carry->scratch);
    carry->target->put(carry->target->self, STORE_META, key, buf_slice(&carry->scratch));
}

static void copy_note(void *context, struct slice key, const struct slice *value)
{
    const struct carry_over *carry = context;
    if (value != NULL)
        carry->target->put(carry->target->self, STORE_META, key, *value);
}

static void carry_slots(struct carry_over *carry)
{
    memset(carry->sums, 0, sizeof carry->sums);
    carry->is_complete = true;
    for (enum store_kind kind = RECORD_KEY; kind < RECORD_KIND_COUNT; kind++)
        carry_records(carry, kind);
    // The node computes what is missing of the index and of the digests.
    if (scan_keyspace(carry, STORE_KEY_INDEX, "", carry_index_entry) && carry->source->is_current)
        (void)scan_keyspace(carry, STORE_META, NOTE_INDEXED, copy_note);
    (void)scan_keyspace(carry, STORE_META, NOTE_DIGESTS, carry_digests);
}

// --- keyspaces

static void claim_slots(struct carry_over *carry, struct slice name, const struct slot_set *slots)
{
    buf_clear(&carry->scratch);
    slot_set_encode(&carry->scratch, slots);
    carry->target->put(carry->target->self, STORE_META, name, buf_slice(&carry->scratch));
}

static void report_loss(struct carry_over *carry, const struct keyspace *keyspace, const char *loss)
{
    carry->result.is_incomplete |= !eviction_takes_any_key(keyspace->options.eviction);
    if (carry->config->logs)
        log_line(LOG_ERROR,
                 "rebuild: this node has the only copy of %u slots of keyspace '%s', and %s",
                 slot_set_count(&carry->slots), keyspace->name, loss);
}

// Returns whether the damaged store says that it has every write of the carried slots. It does not
// if it is an older copy, or has lost the end of a catch-up.
static bool is_up_to_date(const struct carry_over *carry, struct slice claim_name)
{
    struct slot_set unclaimed = carry->slots;
    struct slot_set claimed = {0};
    struct slice claim;
    if (!carry->source->is_current)
        return false;
    if (carry->source->get(carry->source->self, STORE_META, claim_name, &claim) != ERR_OK)
        return true;
    struct cursor in = cursor_of(claim);
    slot_set_decode(&in, &claimed);
    slot_set_subtract(&unclaimed, &claimed);
    return slot_set_is_empty(&unclaimed);
}

static void carry_keyspace(struct carry_over *carry, const struct map_keyspace *placement)
{
    const struct keyspace *keyspace = &placement->keyspace;
    uint8_t name_bytes[NOTE_NAME_BYTES_MAX];
    struct slice claim_name = note_name(name_bytes, NOTE_LISTED, keyspace->id);
    carry->keyspace = keyspace->id;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slot_set_put(&carry->slots, slot,
                     map_keyspace_slot(placement, (uint16_t)slot)->in_sync ==
                         node_bit(carry->config->self->id));
    claim_slots(carry, claim_name, &carry->slots);
    if (slot_set_is_empty(&carry->slots))
        return;
    bool is_current = is_up_to_date(carry, claim_name);
    if (!is_current && eviction_takes_any_key(keyspace->options.eviction)) {
        report_loss(carry, keyspace, "evicts all their keys, which may be outdated");
        return;
    }
    carry->has_sole_slots = true;
    carry_slots(carry);
    if (!is_current) {
        carry->result.outdated_slots += slot_set_count(&carry->slots);
        report_loss(carry, keyspace,
                    "any of their keys may be missing or outdated; compare them with a backup");
    } else if (!carry->is_complete) {
        report_loss(carry, keyspace,
                    "could not read all of their pages; each slot that has lost data "
                    "is logged when the node serves again");
    }
}

// --- the whole store

static void carry_note(void *context, struct slice key, const struct slice *value)
{
    struct carry_over *carry = context;
    // The last readable copy of a lost record (rule 75) counts only beside its placeholder, which a
    // slot that is not carried over lacks.
    if (slice_begins(key, slice_of_text(NOTE_LOST)) && (value == NULL || value->length > 0))
        carry->result.is_incomplete = true;
    // A keyspace without a claim would count as newer than the store, and thus as complete.
    if (slice_begins(key, slice_of_text(NOTE_LISTED)))
        claim_slots(carry, key, &(struct slot_set){0});
    else if (!slice_begins(key, slice_of_text(NOTE_DIGESTS)) &&
             !slice_begins(key, slice_of_text(NOTE_COUNTS)) &&
             !slice_begins(key, slice_of_text(NOTE_INDEXED)))
        copy_note(context, key, value);
}

static void copy_receipts(void *context, struct slice key, const struct slice *value)
{
    const struct carry_over *carry = context;
    if (value != NULL)
        carry->target->put(carry->target->self, STORE_MARKS, key, *value);
}

static void carry_member(struct carry_over *carry)
{
    const struct cluster_map *map = carry->config->map;
    struct slice none = slice_of(NULL, 0);
    buf_append_u64_be(&carry->scratch, carry->config->self->store_id);
    carry->target->put(carry->target->self, STORE_META, slice_of_text(IDENTITY_OWNER_KEY),
                       buf_slice(&carry->scratch));
    (void)carry->source->scan(carry->source->self, STORE_META, none, none, carry_note, carry);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        carry_keyspace(carry, &map->keyspaces[i]);
    // Receipts and write intents span several pairs, so a part of the table would not load.
    if (carry->has_sole_slots && carry->source->is_current &&
        carry->source->scan(carry->source->self, STORE_MARKS, none, none, NULL, NULL))
        (void)carry->source->scan(carry->source->self, STORE_MARKS, none, none, copy_receipts,
                                  carry);
}

static void carry_optimistic(struct carry_over *carry)
{
    const struct cluster_map *map = carry->config->map;
    if (carry_spaces(carry->source, carry->target) || (map != NULL && map->optimistic_count == 0))
        return;
    carry->result.is_incomplete = true;
    if (carry->config->logs)
        log_line(LOG_ERROR,
                 "rebuild: some writes to optimistic keyspaces may be unreadable; they are "
                 "fetched again if a peer has them, and are lost otherwise");
}

struct carry_over_result carry_over(const struct carry_over_config *config)
{
    struct carry_over *carry = memory_zeroed(1, sizeof *carry);
    carry->config = config;
    carry->source = &config->source;
    carry->target = &config->target;
    buf_init(&carry->scratch, STORE_VALUE_BYTES_MAX);
    if (config->map != NULL)
        carry_member(carry);
    carry_optimistic(carry);
    struct carry_over_result result = carry->result;
    buf_release(&carry->scratch);
    free(carry);
    return result;
}
