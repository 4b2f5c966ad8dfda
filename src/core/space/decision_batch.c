#include "core/space/decision_batch.h"

#include "core/causal/origin_range.h"
#include "core/space/forecast.h"
#include "core/space/space_change.h"

// A batch ends after this many keys, or after the first decision that passes this size.
enum { BATCH_KEYS = 256, BATCH_BYTES = 256 << 10, DECISION_BYTES = 200 };

struct builder {
    struct decision_batches *batches;
    struct space *space;
    struct buf *out;
    uint64_t clock; // not below the counter of any operation that the batch supersedes
};

// The decisions about one key.
struct selection {
    uint32_t count;               // of the forecast's steps
    const struct version *result; // the key's final write afterwards, or NULL
    struct context context;       // what the key's new operation supersedes
};

void decision_batches_release(struct decision_batches *batches)
{
    knowledge_release(&batches->known);
    knowledge_release(&batches->waiting);
    *batches = (struct decision_batches){.is_in_round = false};
}

static void append_operation(struct builder *builder, struct operation *operation)
{
    struct dot *last = &builder->batches->last;
    while (last->origin == 0 || origin_person(last->origin) != 0)
        last->origin = rng_u64(&builder->space->rng);
    last->sequence++;
    operation->space = builder->space->id;
    operation->dot = *last;
    operation->counter = builder->clock + (builder->clock < OPERATION_COUNTER_MAX);
    operation_encode(builder->out, operation, operation->dead ? OPERATION_DELETE : OPERATION_PUT);
}

// Appends `operation` with the value of `source`.
static enum err append_copy(struct builder *builder, struct operation *operation,
                            const struct version *source)
{
    struct operation stored;
    enum operation_form form;
    enum err error =
        space_find(builder->space, source->header.dot, sha256_head(&source->id), &stored, &form);
    if (error != ERR_OK)
        return error;
    operation_set_value(operation, stored.value);
    append_operation(builder, operation);
    return ERR_OK;
}

static enum err append_records(struct builder *builder, const struct forecast_step *step)
{
    const struct operation *header = &step->write->header;
    struct write_id write = {header->key, header->version};
    uint8_t room[KEY_BYTES_MAX];
    const uint8_t value[] = {(uint8_t)step->outcome, header->is_delete};
    struct operation record = {.key = outcome_key(RECORD_REJECTED, write, room)};
    enum err error =
        outcome_is_rejection(step->outcome) ? append_copy(builder, &record, step->write) : ERR_OK;
    record.key = outcome_key(RECORD_OUTCOME, write, room);
    operation_set_value(&record, slice_of(value, sizeof value));
    append_operation(builder, &record);
    return error;
}

// Selects as many decisions as the batch and one context can hold.
static void select_steps(const struct builder *builder, const struct forecast *forecast,
                         struct selection *out)
{
    size_t bytes = builder->out->length;
    *out = (struct selection){.result = forecast->final};
    if (forecast->final != NULL)
        out->context = (struct context){.count = 1, .entries = {forecast->final->header.dot}};
    // The other half of the context is left for older operations.
    while (out->count < forecast->count && bytes < BATCH_BYTES &&
           out->context.count < CONTEXT_ENTRIES_MAX / 2) {
        const struct forecast_step *step = &forecast->steps[out->count];
        const struct operation *write = &step->write->header;
        if (context_raise(&out->context, write->dot) != ERR_OK)
            break;
        out->result = step->result;
        bytes += DECISION_BYTES + 2 * write->key.length + write->value_bytes;
        out->count++;
    }
}

static void raise_if_room(struct context *context, struct dot dot)
{
    // The header that names the dot stays stored instead (rule R8).
    enum err error = context_raise(context, dot);
    (void)error;
}

// Adds the key's older operations. Conflicting final values (rule R32) stay until a write replaces
// the key's value.
static void supersede_history(struct builder *builder, bool replaces_value, struct context *context)
{
    const struct versions *versions = &builder->space->versions;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (version->header.counter > builder->clock)
            builder->clock = version->header.counter;
        if (version->header.role != OPERATION_TENTATIVE &&
            (replaces_value || !version_is_live(version)))
            raise_if_room(context, version->header.dot);
    }
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct context *inherited = &versions->list[i].header.context;
        for (uint32_t j = 0; j < inherited->count; j++)
            raise_if_room(context, inherited->entries[j]);
    }
}

// One operation replaces the decided writes with the final value, so that no peer sees the key
// without both.
static enum err append_final(struct builder *builder, struct slice key,
                             const struct forecast *forecast, const struct selection *selection)
{
    const struct version *result = selection->result;
    struct operation operation = {.key = key, .context = selection->context};
    supersede_history(builder, result != forecast->final, &operation.context);
    if (result == NULL || result->header.is_delete) {
        operation.dead = true;
        append_operation(builder, &operation);
        return ERR_OK;
    }
    operation.role = OPERATION_FINAL;
    operation.version = result->header.version;
    operation.expiry_ms = result->header.expiry_ms;
    return append_copy(builder, &operation, result);
}

static enum err note_waiting(struct builder *builder, const struct context *decided)
{
    const struct versions *versions = &builder->space->versions;
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < versions->count && error == ERR_OK; i++) {
        struct dot dot = versions->list[i].header.dot;
        if (version_is_tentative(&versions->list[i]) && !context_covers(decided, dot))
            error = knowledge_add(&builder->batches->waiting, dot);
    }
    return error;
}

static enum err decide_key(struct builder *builder, struct slice key)
{
    struct forecast forecast = {0};
    struct selection selection;
    enum err error = space_hand_load(builder->space, key);
    if (error == ERR_OK)
        error = forecast_make(builder->space, FORECAST_TO_DECIDE, &forecast);
    if (error != ERR_OK)
        goto done;
    select_steps(builder, &forecast, &selection);
    error = note_waiting(builder, &selection.context);
    if (error == ERR_OK && selection.count > 0)
        error = append_final(builder, key, &forecast, &selection);
    for (uint32_t i = 0; i < selection.count && error == ERR_OK; i++)
        if (!forecast.steps[i].is_repeat)
            error = append_records(builder, &forecast.steps[i]);
done:
    forecast_release(&forecast);
    return error;
}

static void continue_after(struct decision_batches *batches, struct list_cursor cursor)
{
    batches->slot = cursor.slot;
    batches->key_bytes = (uint16_t)cursor.key.length;
    if (cursor.key.length > 0)
        memmove(batches->key, cursor.key.bytes, cursor.key.length);
}

static enum err decide_page(struct builder *builder)
{
    struct decision_batches *batches = builder->batches;
    struct list_cursor cursor = {batches->slot, slice_of(batches->key, batches->key_bytes)};
    struct list_entry entry;
    struct buf page;
    buf_init(&page, (size_t)BATCH_KEYS * 2 * KEY_BYTES_MAX);
    enum err error = space_list_labelled(builder->space, LABEL_TENTATIVE, slice_of(NULL, 0),
                                         &cursor, BATCH_KEYS, &page);
    continue_after(batches, cursor);
    struct cursor in = cursor_of(buf_slice(&page));
    while (error == ERR_OK && builder->out->length < BATCH_BYTES && list_entry_next(&in, &entry)) {
        error = decide_key(builder, entry.key);
        if (builder->out->length >= BATCH_BYTES)
            continue_after(batches, (struct list_cursor){slot_of_key(entry.key), entry.key});
    }
    buf_release(&page);
    return builder->out->overflown ? ERR_TOO_LARGE : error;
}

enum err decision_batch_make(struct decision_batches *batches, struct space *space,
                             struct knowledge *settled, struct buf *out)
{
    struct builder builder = {
        .batches = batches, .space = space, .out = out, .clock = space->clock};
    if (!batches->is_in_round) {
        batches->is_in_round = true;
        continue_after(batches, (struct list_cursor){0});
        knowledge_copy(&batches->known, &space->known);
        knowledge_clear(&batches->waiting);
    }
    enum err error = batches->slot < SLOTS ? decide_page(&builder) : ERR_OK;
    if (error != ERR_OK || batches->slot < SLOTS || out->length > 0)
        return error;
    batches->is_in_round = false;
    knowledge_missing(&batches->known, &batches->waiting, &batches->known);
    return knowledge_merge(settled, &batches->known);
}

static void append_marker(struct builder *builder, const struct operation *expired)
{
    struct operation marker = {.key = expired->key,
                               .context = {.count = 1, .entries = {expired->dot}},
                               .role = OPERATION_FINAL,
                               .version = expired->version,
                               .expiry_ms = EXPIRY_MARKER_MS};
    supersede_history(builder, false, &marker.context);
    operation_set_value(&marker, slice_of(NULL, 0));
    append_operation(builder, &marker);
}

void decision_batch_expire(struct decision_batches *batches, struct space *space, struct slice keys,
                           uint64_t until_ms, struct buf *out)
{
    struct builder builder = {
        .batches = batches, .space = space, .out = out, .clock = space->clock};
    for (struct cursor in = cursor_of(keys); cursor_left(&in) > 0 && out->length < BATCH_BYTES;) {
        if (space_hand_load(space, cursor_counted(&in)) != ERR_OK)
            continue;
        const struct version *final = forecast_newest_final(&space->versions);
        if (final != NULL && version_is_expired(final, until_ms) &&
            !version_is_expiry_marker(final))
            append_marker(&builder, &final->header);
    }
}
