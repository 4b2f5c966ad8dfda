#include "core/space/decision_batch.h"

#include "base/check.h"
#include "core/causal/origin_range.h"
#include "core/space/forecast.h"
#include "core/space/key_list.h"
#include "core/space/outcome_retention.h"
#include "core/space/space_change.h"

#include <stdlib.h>

enum { BATCH_KEYS = 256, DECISION_BYTES = 200 };

// The decisions about one key.
struct selection {
    bool has_decisions;
    const struct version *result; // the key's final write afterwards, or NULL
    struct context context;       // the decided writes
};

// The keys of one batch.
struct batch_keys {
    struct decision_builder builder;
    struct decision_batches *batches;
    struct buf linked;     // the keys that were visited together with another, each with its length
    uint32_t device_steps; // the decided writes of devices
};

void decision_batches_release(struct decision_batches *batches)
{
    knowledge_release(&batches->known);
    knowledge_release(&batches->waiting);
    knowledge_release(&batches->examined);
    *batches = (struct decision_batches){.is_in_round = false};
}

// Appends `operation` with the value of `source`.
static enum err append_copy(struct decision_builder *builder, struct operation *operation,
                            const struct version *source)
{
    struct operation stored;
    enum operation_form form;
    enum err error =
        space_find(builder->space, source->header.dot, sha256_head(&source->id), &stored, &form);
    if (error != ERR_OK)
        return error;
    operation_set_value(operation, stored.value);
    decision_builder_append(builder, &builder->origins->main, operation);
    return ERR_OK;
}

static enum err append_records(struct decision_builder *builder, const struct forecast_step *step)
{
    const struct space *space = builder->space;
    const struct operation *header = &step->write->header;
    const struct write_outcome outcome = {
        .outcome = step->outcome,
        .is_delete = header->is_delete,
        .is_condition = header->is_condition,
        .decided_ms = space->setting.outcome_retention_ms != 0 ? space->utc_ms : 0};
    struct write_id write = {header->key, header->version};
    uint8_t room[KEY_BYTES_MAX];
    struct buf value;
    struct operation record = {.key = outcome_key(RECORD_REJECTED, write, room)};
    bool keeps_value = outcome_is_rejection(step->outcome) && !header->is_condition;
    enum err error = keeps_value ? append_copy(builder, &record, step->write) : ERR_OK;
    buf_init(&value, DECISION_BYTES);
    outcome_encode(&value, &outcome);
    record.key = outcome_key(RECORD_OUTCOME, write, room);
    operation_set_value(&record, buf_slice(&value));
    decision_builder_append(builder, &builder->origins->main, &record);
    buf_release(&value);
    return error;
}

// Selects as many whole writes as the batch and each key's context can hold. Returns the number of
// their steps.
static uint32_t select_steps(const struct decision_builder *builder,
                             const struct forecast *forecast, struct selection *by_key)
{
    size_t bytes = builder->out->length;
    bool is_full = false;
    uint32_t count = 0;
    while (count < forecast->count && (!is_full || forecast->steps[count].continues)) {
        const struct forecast_step *step = &forecast->steps[count++];
        const struct operation *write = &step->write->header;
        struct selection *selection = &by_key[step->key->index];
        enum err error = context_raise(&selection->context, write->dot);
        CHECK(error == ERR_OK);
        selection->has_decisions = true;
        selection->result = step->result;
        bytes += DECISION_BYTES + 2 * write->key.length + write->value_bytes;
        // The other half of the context is left for older operations.
        is_full |=
            bytes >= DECISION_BATCH_BYTES || selection->context.count >= CONTEXT_ENTRIES_MAX / 2;
    }
    return count;
}

// One operation replaces the decided writes with the final value, so that no peer sees the key
// without both. Checkpoints ensure that too. An unchanged value is then not copied, because the
// values of all keys of a transaction need not fit into a batch.
static enum err append_final(struct decision_builder *builder, const struct forecast_key *key,
                             const struct selection *selection)
{
    struct decision_origins *origins = builder->origins;
    const struct version *result = selection->result;
    bool keeps_value = origins->has_checkpoints && result != NULL && result == key->final;
    struct operation operation = {.key = key->name, .context = selection->context};
    if (key->final != NULL && !keeps_value) {
        enum err error = context_raise(&operation.context, key->final->header.dot);
        CHECK(error == ERR_OK);
    }
    decision_builder_supersede(builder, &key->versions, result != key->final, &operation.context);
    if (keeps_value || result == NULL || result->header.is_delete) {
        operation.dead = true;
        decision_builder_append(builder, keeps_value ? &origins->cleanup : &origins->main,
                                &operation);
        return ERR_OK;
    }
    operation.role = OPERATION_FINAL;
    operation.version = result->header.version;
    operation.expiry_ms = result->header.expiry_ms;
    return append_copy(builder, &operation, result);
}

static enum err note_waiting(struct decision_batches *batches, const struct versions *versions,
                             const struct context *decided)
{
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < versions->count && error == ERR_OK; i++) {
        struct dot dot = versions->list[i].header.dot;
        if (version_is_tentative(&versions->list[i]) && !context_covers(decided, dot))
            error = knowledge_add(&batches->waiting, dot);
    }
    return error;
}

static enum err append_decisions(struct batch_keys *page, const struct forecast *forecast)
{
    struct decision_builder *builder = &page->builder;
    struct selection *by_key = memory_zeroed(forecast->key_count, sizeof *by_key);
    uint32_t count = select_steps(builder, forecast, by_key);
    enum err error = ERR_OK;
    for (const struct forecast_key *key = forecast->first; key != NULL && error == ERR_OK;
         key = key->next) {
        const struct selection *selection = &by_key[key->index];
        if (key != forecast->first)
            buf_append_counted(&page->linked, key->name);
        error = note_waiting(page->batches, &key->versions, &selection->context);
        if (error == ERR_OK && selection->has_decisions)
            error = append_final(builder, key, selection);
    }
    for (uint32_t i = 0; i < count && error == ERR_OK; i++)
        if (!forecast->steps[i].is_repeat)
            error = append_records(builder, &forecast->steps[i]);
    if (count > 0 && origin_person(forecast->steps[count - 1].write->header.dot.origin) != 0)
        page->device_steps += count;
    page->batches->has_full_window |= page->device_steps >= FIRST_WINS_DEVICE_WINDOW;
    free(by_key);
    return error;
}

// Returns ERR_RETRY if the key must be the first of a batch.
static enum err decide_key(struct batch_keys *page, struct slice key)
{
    struct forecast forecast;
    if (key_list_has(buf_slice(&page->linked), key))
        return ERR_OK;
    enum err error = forecast_make(page->builder.space, key, FORECAST_TO_DECIDE, &forecast);
    if (error == ERR_OK && forecast.key_count > 1 &&
        !decision_builder_use_checkpoints(&page->builder))
        error = ERR_RETRY;
    if (error == ERR_OK)
        error = append_decisions(page, &forecast);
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

static enum err decide_page(struct batch_keys *page)
{
    struct decision_batches *batches = page->batches;
    struct list_cursor cursor = {batches->slot, slice_of(batches->key, batches->key_bytes)};
    struct list_cursor decided = {0};
    struct list_entry entry;
    struct buf keys;
    buf_init(&keys, (size_t)BATCH_KEYS * 2 * KEY_BYTES_MAX);
    buf_init(&page->linked, SIZE_MAX / 2);
    enum err error = space_list_labelled(page->builder.space, LABEL_TENTATIVE, slice_of(NULL, 0),
                                         &cursor, BATCH_KEYS, &keys);
    continue_after(batches, cursor);
    struct cursor in = cursor_of(buf_slice(&keys));
    while (error == ERR_OK && list_entry_next(&in, &entry)) {
        error = page->builder.out->length < DECISION_BATCH_BYTES ? decide_key(page, entry.key)
                                                                 : ERR_RETRY;
        if (error == ERR_RETRY)
            continue_after(batches, decided);
        decided = (struct list_cursor){slot_of_key(entry.key), entry.key};
    }
    buf_release(&keys);
    buf_release(&page->linked);
    return error == ERR_RETRY ? ERR_OK : error;
}

enum err decision_batch_make(struct decision_batches *batches, struct space *space,
                             struct knowledge *settled, struct buf *out)
{
    struct batch_keys page = {.batches = batches};
    if (!batches->is_in_round) {
        batches->is_in_round = true;
        batches->has_full_window = false;
        continue_after(batches, (struct list_cursor){0});
        knowledge_copy(&batches->known, &space->known);
        knowledge_clear(&batches->waiting);
    }
    enum err error = decision_builder_begin(&page.builder, &batches->origins, space, out);
    // Hidden decisions are from an abandoned log. A batch with only a checkpoint adopts them.
    if (error == ERR_OK && batches->slot < SLOTS && !checkpoint_is_awaited(space))
        error = decide_page(&page);
    error = decision_builder_finish(&page.builder, error);
    if (error != ERR_OK || batches->slot < SLOTS || out->length > 0)
        return error;
    batches->is_in_round = false;
    knowledge_subtract(&batches->known, &batches->waiting);
    knowledge_rebase(settled, space->baseline);
    return knowledge_merge(settled, &batches->known);
}

static void append_marker(struct decision_builder *builder, const struct operation *expired)
{
    struct operation marker = {.key = expired->key,
                               .context = {.count = 1, .entries = {expired->dot}},
                               .role = OPERATION_FINAL,
                               .version = expired->version,
                               .expiry_ms = EXPIRY_MARKER_MS};
    decision_builder_supersede(builder, &builder->space->versions, false, &marker.context);
    operation_set_value(&marker, slice_of(NULL, 0));
    decision_builder_append(builder, &builder->origins->main, &marker);
}

enum err decision_batch_expire(struct decision_batches *batches, struct space *space,
                               struct slice keys, uint64_t until_ms, struct buf *out)
{
    struct decision_builder builder;
    if (checkpoint_is_awaited(space))
        return ERR_OK;
    enum err error = decision_builder_begin(&builder, &batches->origins, space, out);
    for (struct cursor in = cursor_of(keys);
         cursor_left(&in) > 0 && out->length < DECISION_BATCH_BYTES;) {
        if (space_hand_load(space, cursor_counted(&in)) != ERR_OK)
            continue;
        const struct version *final = forecast_newest_final(&space->versions);
        if (final != NULL && version_is_expired(final, until_ms) &&
            !version_is_expiry_marker(final))
            append_marker(&builder, &final->header);
    }
    if (error == ERR_OK)
        error = outcome_retention_forget(&builder, &batches->examined);
    return decision_builder_finish(&builder, error);
}
