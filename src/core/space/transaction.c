#include "core/space/transaction.h"

#include "base/check.h"
#include "core/space/queue_forecast.h"
#include "core/space/space_change.h"
#include "core/space/space_records.h"

#include <stdlib.h>

static enum err make_part(struct space *space, const struct transaction_part *part,
                          struct slice next_key, struct knowledge *linked, struct operation *out)
{
    const struct version *replaced;
    CHECK(outcome_key_is_writable(next_key));
    *out = (struct operation){.key = part->key, .expiry_ms = part->expiry_ms};
    operation_set_value(out, part->value);
    if (!slice_equal(next_key, part->key)) {
        out->next_key_bytes = (uint16_t)next_key.length;
        memcpy(out->next_key, next_key.bytes, next_key.length);
    }
    enum err error = queue_forecast_link_write(space, out, &replaced, linked);
    out->is_delete = part->kind == PART_DELETE && replaced != NULL;
    out->is_condition = part->kind != PART_PUT && !out->is_delete;
    return part->kind == PART_PUT && space->room_low ? ERR_FULL : error;
}

static enum err make_parts(struct space *space, const struct transaction_part *parts,
                           uint32_t count, struct operation *out)
{
    struct knowledge linked = {0};
    enum err error = ERR_OK;
    bool writes = false;
    for (uint32_t i = 0; i < count && error == ERR_OK; i++) {
        error = make_part(space, &parts[i], parts[(i + 1) % count].key, &linked, &out[i]);
        writes |= !out[i].is_condition;
    }
    if (space->setting.person == 0 && knowledge_dots(&linked) + count > FIRST_WINS_LINKED_MAX)
        error = ERR_TOO_LARGE;
    knowledge_release(&linked);
    return error == ERR_OK && !writes ? ERR_NOT_FOUND : error;
}

enum err transaction_write(struct space *space, struct effects *effects,
                           const struct transaction_part *parts, uint32_t count,
                           struct space_written *out)
{
    size_t bytes = 0;
    CHECK(space->setting.is_first_wins && count >= 1 && count <= FIRST_WINS_TRANSACTION_KEYS_MAX);
    for (uint32_t i = 0; i < count; i++)
        bytes += parts[i].value.length;
    if (bytes > FIRST_WINS_VALUE_BYTES_MAX)
        return ERR_TOO_LARGE;
    if (space->forgetting || space->lost_count > 0 || !space_has_room(space, bytes))
        return ERR_BUSY;
    struct operation *operations = memory_zeroed(count, sizeof *operations);
    enum err error = make_parts(space, parts, count, operations);
    if (error == ERR_OK)
        error = space_issue_parts(space, effects, operations, count, bytes);
    *out = (struct space_written){
        .dot = operations[count - 1].dot, .count = count, .stamp = operations[0].version};
    free(operations);
    return error;
}
