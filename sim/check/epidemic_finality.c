#include "sim/check/epidemic_finality.h"

#include "base/check.h"
#include "core/space/changes.h"
#include "core/space/write_status.h"
#include "sim/check/epidemic_oracle.h"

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
    oracle->writes[oracle->count++] = *write;
}

static struct finality_write *find_write(const struct epidemic_finality *oracle,
                                         struct stamp version)
{
    for (uint32_t i = 0; i < oracle->count; i++)
        if (stamp_compare(oracle->writes[i].version, version) == 0)
            return &oracle->writes[i];
    return NULL;
}

static const struct finality_write *last_final(const struct epidemic_finality *oracle, uint32_t key)
{
    const struct finality_write *last = NULL;
    for (uint32_t i = 0; i < oracle->count; i++) {
        const struct finality_write *write = &oracle->writes[i];
        if (write->key == key && write->outcome == OUTCOME_FINAL && !write->is_redundant &&
            (last == NULL || write->rank > last->rank))
            last = write;
    }
    return last;
}

static bool is_expired(const struct epidemic_finality *oracle, const struct finality_write *write)
{
    return write->expiry_ms != 0 && write->expiry_ms <= oracle->utc_ms;
}

static const char *check_outcome(struct epidemic_finality *oracle, struct finality_write *write,
                                 enum outcome outcome)
{
    if (write->outcome != OUTCOME_TENTATIVE)
        return write->outcome == outcome ? NULL : "the outcome of a write has changed";
    const struct finality_write *last = last_final(oracle, write->key);
    struct stamp current = last == NULL || last->is_delete ? (struct stamp){0} : last->version;
    bool has_seen = stamp_compare(write->seen, current) == 0;
    bool may_be_absent = last == NULL || last->is_delete || is_expired(oracle, last);
    bool accepts_absence = write->is_delete || stamp_is_zero(write->seen);
    write->outcome = outcome;
    write->rank = ++oracle->decided;
    write->is_redundant = outcome == OUTCOME_FINAL && write->is_delete && !has_seen;
    if (outcome == OUTCOME_FINAL && !has_seen && !(may_be_absent && accepts_absence))
        return "a write became final without having seen the final value";
    if (outcome == OUTCOME_CONFLICT && has_seen)
        return "a write was rejected although it had seen the final value";
    if (outcome == OUTCOME_CONFLICT && write->is_delete && stamp_is_zero(current))
        return "a delete was rejected although the key had no value";
    return NULL;
}

static bool inspect_operation(void *context, const struct operation *operation,
                              enum operation_form form, uint64_t id_head)
{
    struct inspection *inspection = context;
    enum outcome_record kind;
    struct write_id id = {.version = operation->version};
    bool is_outcome = outcome_key_parse(operation->key, &kind, &id) && kind == RECORD_OUTCOME;
    (void)id_head;
    if (form != OPERATION_PUT || (!is_outcome && operation->role != OPERATION_FINAL))
        return true;
    struct finality_write *write = find_write(inspection->oracle, id.version);
    if (write == NULL)
        inspection->violation = "a write that no peer made was decided";
    else if (is_outcome)
        inspection->violation =
            check_outcome(inspection->oracle, write, (enum outcome)operation->value.bytes[0]);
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
    enum err error =
        space_read(space, epidemic_oracle_key(key, text), SPACE_STABLE, copy_stable, &value);
    space->utc_ms = utc_ms;
    return error == ERR_OK ? value : (struct stable_value){.value_hash = 0};
}

static const char *check_stable(const struct epidemic_finality *oracle, struct finality_view *view,
                                struct space *space, uint32_t key)
{
    struct stable_value value = read_stable(space, key);
    const struct finality_write *write = find_write(oracle, value.version);
    if (write == NULL)
        return NULL;
    if (write->outcome != OUTCOME_FINAL || write->value_hash != value.value_hash)
        return "the stable view shows a value that is not final";
    if (write->rank < view->ranks[key])
        return "the stable view has returned to an older value";
    view->ranks[key] = write->rank;
    return NULL;
}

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
    for (uint32_t key = 0; key < FINALITY_KEYS_MAX && inspection.violation == NULL; key++)
        if ((inspection.keys >> key & 1) != 0)
            inspection.violation = check_stable(oracle, view, space, key);
    return inspection.violation;
}

static const char *check_write(const struct epidemic_finality *oracle, struct space *space,
                               const struct finality_write *write)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct write_id id = {epidemic_oracle_key(write->key, text), write->version};
    struct write_status status;
    if (write_status_find(space, id, &status) != ERR_OK || status.result.outcome != write->outcome)
        return "the outcome of a write is lost";
    if (outcome_is_rejection(write->outcome) && !write->is_dismissed &&
        (!status.has_value || hash64(status.value, 0) != write->value_hash))
        return "a rejected value is lost";
    if (write != last_final(oracle, write->key))
        return NULL;
    struct stamp shown = read_stable(space, write->key).version;
    bool is_right = stamp_is_zero(shown) ? write->is_delete || is_expired(oracle, write)
                                         : stamp_compare(shown, write->version) == 0;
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
