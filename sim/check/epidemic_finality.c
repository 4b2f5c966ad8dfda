#include "sim/check/epidemic_finality.h"

#include "base/check.h"
#include "core/space/changes.h"
#include "core/space/write_status.h"
#include "sim/check/epidemic_oracle.h"
#include "sim/check/refusal_check.h"

#include <stdlib.h>

struct inspection {
    struct epidemic_finality *oracle;
    uint64_t keys; // one bit for each key with a new final value
    const char *violation;
};

struct stable_value {
    struct stamp version;
    uint64_t value_hash;
};

void epidemic_finality_release(struct epidemic_finality *oracle)
{
    free(oracle->writes);
}

void finality_view_reset(struct finality_view *view)
{
    knowledge_release(&view->examined);
    *view = (struct finality_view){0};
}

void epidemic_finality_add(struct epidemic_finality *oracle, const struct finality_write *write)
{
    oracle->writes = memory_resize(oracle->writes, (oracle->count + 1) * sizeof *oracle->writes);
    oracle->has_transactions |=
        oracle->count > 0 &&
        stamp_compare(oracle->writes[oracle->count - 1].version, write->version) == 0;
    oracle->writes[oracle->count++] = *write;
    if (write->key >= oracle->keys)
        oracle->keys = write->key + 1;
}

// Returns the first part.
static struct finality_write *find_write(const struct epidemic_finality *oracle,
                                         struct stamp version)
{
    for (uint32_t i = 0; i < oracle->count; i++)
        if (stamp_compare(oracle->writes[i].version, version) == 0)
            return &oracle->writes[i];
    return NULL;
}

static struct finality_write *next_part(const struct epidemic_finality *oracle,
                                        struct finality_write *part)
{
    struct finality_write *next = part + 1;
    return next < oracle->writes + oracle->count && stamp_compare(next->version, part->version) == 0
               ? next
               : NULL;
}

static struct finality_write *find_part(const struct epidemic_finality *oracle, struct write_id id)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct finality_write *part = find_write(oracle, id.version);
    while (part != NULL && !slice_equal(epidemic_oracle_key(part->key, text), id.key))
        part = next_part(oracle, part);
    return part;
}

static bool has_changed_key(const struct finality_write *write)
{
    return write->outcome == OUTCOME_FINAL && !write->is_redundant && !write->is_condition;
}

static const struct finality_write *last_final(const struct epidemic_finality *oracle, uint32_t key)
{
    const struct finality_write *last = NULL;
    for (uint32_t i = 0; i < oracle->count; i++) {
        const struct finality_write *write = &oracle->writes[i];
        if (write->key == key && has_changed_key(write) &&
            (last == NULL || write->rank > last->rank))
            last = write;
    }
    return last;
}

static bool is_expired(const struct epidemic_finality *oracle, const struct finality_write *write)
{
    return write->expiry_ms != 0 && write->expiry_ms <= oracle->utc_ms;
}

static bool is_result_of(const struct epidemic_finality *oracle, const struct finality_write *write,
                         struct stamp shown)
{
    return stamp_is_zero(shown) ? write->is_delete || is_expired(oracle, write)
                                : stamp_compare(shown, write->version) == 0;
}

static const char *check_outcome(struct epidemic_finality *oracle, struct finality_write *write,
                                 enum outcome outcome)
{
    bool has_put = false;
    bool has_conflict = false;
    if (write->outcome != OUTCOME_TENTATIVE)
        return write->outcome == outcome ? NULL : "the outcome of a write has changed";
    oracle->decided++;
    if (oracle->first_transaction == 0 && next_part(oracle, write) != NULL)
        oracle->first_transaction = oracle->decided;
    for (struct finality_write *part = write; part != NULL; part = next_part(oracle, part))
        has_put |= !part->is_delete && !part->is_condition;
    for (struct finality_write *part = write; part != NULL; part = next_part(oracle, part)) {
        const struct finality_write *last = last_final(oracle, part->key);
        struct stamp current = last == NULL || last->is_delete ? (struct stamp){0} : last->version;
        bool has_seen = stamp_compare(part->seen, current) == 0;
        bool may_be_absent = last == NULL || last->is_delete || is_expired(oracle, last);
        bool accepts_absence = (part->is_delete && !has_put) || stamp_is_zero(part->seen);
        part->outcome = outcome;
        part->rank = oracle->decided;
        part->is_redundant = outcome == OUTCOME_FINAL && part->is_delete && !has_seen;
        if (outcome == OUTCOME_FINAL && !has_seen && !(may_be_absent && accepts_absence))
            return "a write became final without having seen the final value";
        has_conflict |= !has_seen && !(accepts_absence && stamp_is_zero(current));
    }
    return outcome == OUTCOME_CONFLICT && !has_conflict ? "a write was rejected without a conflict"
                                                        : NULL;
}

static bool inspect_operation(void *context, const struct operation *operation,
                              enum operation_form form, uint64_t id_head)
{
    struct inspection *inspection = context;
    enum outcome_record kind;
    struct write_id id = {operation->key, operation->version};
    bool is_outcome = outcome_key_parse(operation->key, &kind, &id) && kind == RECORD_OUTCOME;
    (void)id_head;
    if (form != OPERATION_PUT || (!is_outcome && operation->role != OPERATION_FINAL))
        return true;
    struct finality_write *write = find_part(inspection->oracle, id);
    if (write == NULL)
        inspection->violation = "a write that no peer made was decided";
    else if (is_outcome)
        inspection->violation =
            check_outcome(inspection->oracle, find_write(inspection->oracle, id.version),
                          (enum outcome)operation->value.bytes[0]);
    else
        inspection->keys |= UINT64_C(1) << write->key;
    return inspection->violation == NULL;
}

static bool copy_stable(void *out, const struct space_version *version)
{
    *(struct stable_value *)out = (struct stable_value){version->stamp, hash64(version->value, 0)};
    return false;
}

// The version is zero if the key has no stable value. Expiry is ignored.
static struct stable_value read_stable(struct space *space, uint32_t key)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct stable_value value = {.value_hash = 0};
    uint64_t utc_ms = space->utc_ms;
    space->utc_ms = 0;
    struct slice name = epidemic_oracle_key(key, text);
    enum err error = space_read(space, name, SPACE_STABLE, copy_stable, &value);
    space->utc_ms = utc_ms;
    CHECK(error == ERR_OK || error == ERR_NOT_FOUND ||
          (error == ERR_UNAVAILABLE && refusal_excuses_key(space, name)));
    return error == ERR_OK ? value : (struct stable_value){.value_hash = 0};
}

static const char *check_stable(const struct epidemic_finality *oracle, struct finality_view *view,
                                struct space *space, uint32_t key)
{
    struct stable_value value = read_stable(space, key);
    char text[EPIDEMIC_KEY_BYTES];
    const struct finality_write *write =
        find_part(oracle, (struct write_id){epidemic_oracle_key(key, text), value.version});
    if (write == NULL)
        return NULL;
    if (write->outcome != OUTCOME_FINAL || write->value_hash != value.value_hash)
        return "the stable view shows a value that is not final";
    if (write->rank < view->ranks[key])
        return "the stable view has returned to an older value";
    view->ranks[key] = write->rank;
    return NULL;
}

// --- transactions

// Returns whether the stable view is the state after some decision. It may lack any decision from
// before the first transaction.
static bool is_stable_view_whole(const struct epidemic_finality *oracle, struct space *space)
{
    struct stamp shown[FINALITY_KEYS_MAX] = {{0}};
    uint32_t *by_rank = memory_zeroed(oracle->decided + 1, sizeof *by_rank);
    uint64_t differing = 0; // one bit for each key
    for (uint32_t i = oracle->count; i-- > 0;)
        by_rank[oracle->writes[i].rank] = i;
    for (uint32_t key = 0; key < oracle->keys; key++) {
        shown[key] = read_stable(space, key).version;
        const struct finality_write *write = find_write(oracle, shown[key]);
        if (write != NULL && write->rank >= oracle->first_transaction)
            differing |= UINT64_C(1) << key;
    }
    for (uint32_t rank = oracle->first_transaction; rank <= oracle->decided && differing != 0;
         rank++)
        for (struct finality_write *part = &oracle->writes[by_rank[rank]]; part != NULL;
             part = next_part(oracle, part)) {
            uint64_t bit = UINT64_C(1) << part->key;
            if (has_changed_key(part))
                differing = is_result_of(oracle, part, shown[part->key]) ? differing & ~bit
                                                                         : differing | bit;
        }
    free(by_rank);
    return differing == 0;
}

static bool may_have_vanished(const struct epidemic_finality *oracle,
                              const struct finality_write *part)
{
    for (uint32_t i = 0; i < oracle->count; i++)
        if (oracle->writes[i].key == part->key &&
            stamp_compare(oracle->writes[i].seen, part->version) == 0)
            return true;
    return part->expiry_ms != 0;
}

// Returns false if one key shows a transaction, and another still has the state that it replaces.
static bool is_latest_view_whole(const struct epidemic_finality *oracle, struct space *space)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct stable_value shown[FINALITY_KEYS_MAX] = {{.value_hash = 0}};
    for (uint32_t key = 0; key < oracle->keys; key++) {
        enum err error = space_read(space, epidemic_oracle_key(key, text), SPACE_LATEST,
                                    copy_stable, &shown[key]);
        CHECK(error == ERR_OK || error == ERR_NOT_FOUND);
    }
    for (uint32_t key = 0; key < oracle->keys; key++)
        for (struct finality_write *part = find_write(oracle, shown[key].version); part != NULL;
             part = next_part(oracle, part))
            if (!part->is_condition && stamp_compare(shown[part->key].version, part->seen) == 0 &&
                (!stamp_is_zero(part->seen) || !may_have_vanished(oracle, part)))
                return false;
    return true;
}

// A refusal needs its reason when it begins, and lasts until the next checkpoint (rule R42).
static const char *check_refusal(const struct epidemic_finality *oracle, struct space *space,
                                 bool begins)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct stable_value value;
    bool is_excused = !begins;
    for (uint32_t key = 0; key < oracle->keys; key++) {
        struct slice name = epidemic_oracle_key(key, text);
        is_excused = is_excused || refusal_excuses_replica(space, name);
        if (space_read(space, name, SPACE_STABLE, copy_stable, &value) != ERR_UNAVAILABLE ||
            space_read(space, name, SPACE_LATEST, copy_stable, &value) != ERR_UNAVAILABLE)
            return "a replica that has lost its view serves a read";
    }
    return is_excused ? NULL : "a replica refuses reads although no key has lost its value";
}

static const char *check_views(const struct epidemic_finality *oracle, struct space *space)
{
    if (!oracle->has_transactions)
        return NULL;
    if (oracle->first_transaction != 0 && !is_stable_view_whole(oracle, space))
        return "the stable view shows a state that the primary never had";
    return is_latest_view_whole(oracle, space) ? NULL
                                               : "the latest view shows a part of a transaction";
}

// --- checks of a peer

const char *epidemic_finality_check_step(struct epidemic_finality *oracle,
                                         struct finality_view *view, struct space *space)
{
    struct inspection inspection = {.oracle = oracle};
    if (view->revision == space->revision)
        return NULL;
    view->revision = space->revision;
    if (changes_walk(space, &space->known, &view->examined, inspect_operation, &inspection) !=
        ERR_OK)
        return "the operations are unreadable";
    if (inspection.violation != NULL || space->forgetting)
        return inspection.violation;
    bool has_served = view->has_served;
    view->has_served = !space->lacks_view;
    if (space->lacks_view)
        return check_refusal(oracle, space, has_served);
    for (uint32_t key = 0; key < FINALITY_KEYS_MAX && inspection.violation == NULL; key++)
        if ((inspection.keys >> key & 1) != 0)
            inspection.violation = check_stable(oracle, view, space, key);
    return inspection.violation != NULL ? inspection.violation : check_views(oracle, space);
}

static const char *check_write(const struct epidemic_finality *oracle, struct space *space,
                               const struct finality_write *write)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct write_id id = {epidemic_oracle_key(write->key, text), write->version};
    struct write_status status;
    bool keeps_value =
        outcome_is_rejection(write->outcome) && !write->is_dismissed && !write->is_condition;
    bool may_forget = space->setting.outcome_retention_ms != 0 && !keeps_value;
    if (write_status_find(space, id, &status) != ERR_OK ||
        (status.result.outcome != write->outcome &&
         !(may_forget && status.result.outcome == OUTCOME_FORGOTTEN)))
        return "the outcome of a write is lost";
    if (keeps_value && (!status.has_value || hash64(status.value, 0) != write->value_hash))
        return "a rejected value is lost";
    if (write != last_final(oracle, write->key))
        return NULL;
    bool is_right = is_result_of(oracle, write, read_stable(space, write->key).version);
    return is_right ? NULL : "the stable view does not show the last final write";
}

const char *epidemic_finality_check_end(const struct epidemic_finality *oracle, struct space *space,
                                        bool may_have_lost)
{
    const char *violation = NULL;
    for (uint32_t i = 0; i < oracle->count && violation == NULL; i++) {
        const struct finality_write *write = &oracle->writes[i];
        if (write->outcome != OUTCOME_TENTATIVE)
            violation = check_write(oracle, space, write);
        else if (write->is_acknowledged && !may_have_lost)
            violation = "an acknowledged write was never decided";
    }
    return violation;
}
