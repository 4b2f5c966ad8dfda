#include "core/space/decision_outline.h"

#include "core/space/outcome.h"
#include "core/space/space_change.h"

// A smaller value is not worth the risk of another round trip.
enum { OMITTED_BYTES_MIN = 4 << 10 };

void decision_outline_make(struct slice batch, struct buf *out)
{
    for (struct cursor in = cursor_of(batch); cursor_left(&in) > 0;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, 0, &operation, &form);
        operation_encode(out, &operation,
                         operation.value_bytes >= OMITTED_BYTES_MIN ? OPERATION_BARE : form);
    }
}

// The value is borrowed until the next call of the space.
static enum err restore_value(struct space *space, struct operation *operation)
{
    enum outcome_record kind;
    struct write_id write;
    bool is_record = outcome_key_parse(operation->key, &kind, &write);
    enum err error = space_hand_load(space, is_record ? write.key : operation->key);
    for (uint32_t i = 0; error == ERR_OK && i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        struct operation stored = {0};
        enum operation_form form;
        if (!version_is_live(version) ||
            sha256_compare(&version->header.value_hash, &operation->value_hash) != 0)
            continue;
        error = space_find(space, version->header.dot, sha256_head(&version->id), &stored, &form);
        operation->value = stored.value;
        if (error == ERR_OK && operation_value_is_good(operation))
            return ERR_OK;
    }
    return error == ERR_OK ? ERR_NOT_FOUND : error;
}

enum err decision_outline_restore(struct space *space, struct slice outline, struct buf *out)
{
    for (struct cursor in = cursor_of(outline); cursor_left(&in) > 0 && !out->overflown;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, space->id, &operation, &form);
        enum err error = form == OPERATION_BARE ? restore_value(space, &operation) : ERR_OK;
        if (error != ERR_OK)
            return error;
        operation_encode(out, &operation, operation.dead ? OPERATION_DELETE : OPERATION_PUT);
    }
    return out->overflown ? ERR_TOO_LARGE : ERR_OK;
}
