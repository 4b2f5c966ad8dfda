#include "front/http/keys/change_reader.h"

#include "core/gossip/replica.h"
#include "core/space/change_repeats.h"
#include "core/space/key_list.h"
#include "core/space/queue_changes.h"
#include "core/space/space_load.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"

#include <inttypes.h>

enum {
    STEP_KEYS = 64,
    STEP_OPERATIONS = 1024,
    STEP_VALUE_BYTES = 1 << 20,
    CATCH_UP_US = 5 * 1000 * 1000
};

struct step {
    struct change_reader *reader;
    struct space *space;
    struct buf *out;
    struct buf keys;    // each with its length
    struct buf reached; // as in struct change_step
    bool has_news;
    uint32_t key_count;
    uint32_t operation_count;
    size_t value_bytes;
    struct slice key;       // that is being rendered
    bool needs_timer_check; // an expiry may change what that key shows
};

bool change_reader_open(struct exchange *exchange, const struct named *named,
                        struct change_reader *reader)
{
    const struct replica *replica =
        target_prefix(exchange, named->optimistic->id) ? target_replica(exchange, named) : NULL;
    if (replica == NULL)
        return false;
    reader->space = replica->space.id;
    reader->prefix = exchange->key;
    reader->has_more = true;
    reader->with_outcomes = true;
    reader->catch_up_until_us = front_now_us(exchange->front) + CATCH_UP_US;
    struct space *space = local_replica_require(exchange, reader->space);
    return space != NULL && local_replica_require_intact(exchange, space, reader->prefix);
}

bool change_reader_is_idle(const struct change_reader *reader, const struct space *space)
{
    return !reader->has_more && reader->revision == space->revision &&
           !change_repeats_are_due(space, &reader->cursor) &&
           !queue_changes_are_pending(space, &reader->cursor.queue);
}

bool change_reader_is_ahead(const struct exchange *exchange, struct change_reader *reader,
                            const struct space *space)
{
    return front_now_us(exchange->front) < reader->catch_up_until_us &&
           reader->cursor.space == space->id && changes_cursor_is_ahead(space, &reader->cursor);
}

bool change_reader_reset_if_needed(struct change_reader *reader, struct space *space)
{
    struct change_cursor *cursor = &reader->cursor;
    bool resets = cursor->space != space->id || changes_cursor_is_ahead(space, cursor) ||
                  changes_miss_repair(space, cursor) || changes_may_miss_deletion(space, cursor);
    if (resets)
        changes_restart(space, cursor);
    return resets;
}

// --- events

static void begin_event(struct step *step, const char *name)
{
    if (step->reader->is_stream)
        buf_append_format(step->out, "event: %s\ndata: {", name);
    else
        buf_append_format(step->out, "%s{\"event\":\"%s\",", step->reader->count > 0 ? "," : "",
                          name);
    step->reader->count++;
}

static void end_event(struct step *step)
{
    buf_append_slice(step->out, slice_of_text(step->reader->is_stream ? "}\n\n" : "}"));
}

static bool append_put(void *context, const struct space_version *winner)
{
    struct step *step = context;
    char version[STAMP_TEXT_BYTES];
    if (step->reader->only_conflicts && winner->others == 0)
        return false;
    step->needs_timer_check |= winner->others > 0 || winner->expiry_ms != 0;
    stamp_format(winner->stamp, version);
    begin_event(step, "put");
    json_append_bytes(step->out, "key", step->key);
    buf_append_format(step->out, ",\"version\":\"%s\",\"state\":\"%s\",\"conflicts\":%" PRIu32,
                      version, winner->is_stable ? "stable" : "tentative", winner->others);
    lifetime_append_member(step->out, winner->expiry_ms);
    if (step->reader->with_values) {
        json_append_raw(step->out, ",");
        json_append_bytes(step->out, "value", winner->value);
    }
    end_event(step);
    return false;
}

static enum err append_change_key(struct step *step)
{
    if (changes_will_reach(step->space, &step->reader->cursor, step->key))
        return ERR_OK;
    // Any tentative write can lose to an earlier one when the value that it replaces expires.
    step->needs_timer_check = step->space->setting.is_first_wins;
    enum err error = space_read(step->space, step->key, SPACE_LATEST, append_put, step);
    if (error == ERR_NOT_FOUND && !step->reader->only_conflicts) {
        begin_event(step, "delete");
        json_append_bytes(step->out, "key", step->key);
        end_event(step);
    }
    if (error != ERR_OK && error != ERR_NOT_FOUND)
        return error;
    if (step->needs_timer_check && !step->reader->only_conflicts)
        error = change_repeats_on_key(step->space, &step->reader->cursor, step->key);
    return error;
}

static enum err repeat_written_key(struct step *step, struct slice key)
{
    if (step->reader->only_conflicts || key_list_has(buf_slice(&step->keys), key))
        return ERR_OK;
    return change_repeats_on_outcome(step->space, &step->reader->cursor, key);
}

// Returns NULL if the outcome has no event. A forgotten one has an event only in place of that of a
// dismissal, which the client may have missed.
static const char *outcome_event(struct space *space, struct slice rejected_key,
                                 const struct write_outcome *result)
{
    if (result->is_condition)
        return NULL;
    if (result->outcome != OUTCOME_FORGOTTEN)
        return result->outcome == OUTCOME_FINAL ? "final" : "rejected";
    bool was_dismissed =
        space_load(space, rejected_key, &space->versions) == ERR_OK && space->versions.count > 0;
    return was_dismissed ? "forgotten" : NULL;
}

// A rejection consists of two records, and is reported with the one that the walk reaches last.
static enum err append_outcome(struct step *step, struct write_id write)
{
    const struct change_cursor *cursor = &step->reader->cursor;
    uint8_t room[KEY_BYTES_MAX];
    struct slice rejected_key = outcome_key(RECORD_REJECTED, write, room);
    struct write_status status;
    if (!step->reader->with_outcomes)
        return repeat_written_key(step, write.key);
    if (changes_will_reach(step->space, cursor, step->key) ||
        changes_will_reach(step->space, cursor, rejected_key))
        return ERR_OK;
    enum err error = write_status_find(step->space, write, &status);
    if (error != ERR_OK || status.result.outcome == OUTCOME_TENTATIVE ||
        (step->reader->only_conflicts && !status.has_value))
        return error;
    const char *event = outcome_event(step->space, rejected_key, &status.result);
    if (event != NULL) {
        begin_event(step, event);
        local_replica_append_write(step->out, write, &status, step->reader->with_values);
        end_event(step);
    }
    return repeat_written_key(step, write.key);
}

// --- steps

static bool is_record(const struct space *space, struct slice key, struct write_id *write)
{
    enum outcome_record kind;
    return space->setting.is_first_wins && outcome_key_parse(key, &kind, write);
}

static void add_key(struct step *step, struct slice key)
{
    if (key_list_has(buf_slice(&step->keys), key))
        return;
    buf_append_counted(&step->keys, key);
    step->key_count++;
}

static bool has_room(const struct step *step)
{
    return step->operation_count < STEP_OPERATIONS && step->value_bytes < STEP_VALUE_BYTES &&
           step->key_count < STEP_KEYS &&
           step->reader->count + step->key_count < step->reader->limit;
}

static bool gather_key(void *context, const struct operation *operation, enum operation_form form,
                       uint64_t id_head)
{
    struct step *step = context;
    uint8_t room[KEY_BYTES_MAX];
    struct slice key = operation->key;
    struct write_id write = {.key = key};
    (void)form;
    (void)id_head;
    if (is_record(step->space, key, &write)) {
        // If the outcomes are not reported, one entry stands for all those of a key.
        if (!step->reader->with_outcomes)
            write.version = (struct stamp){0};
        key = outcome_key(RECORD_OUTCOME, write, room);
    }
    bool is_first_wins = step->space->setting.is_first_wins;
    bool is_internal = is_first_wins && outcome_key_is_reserved(write.key);
    if (is_first_wins && !is_internal && !key_list_has(buf_slice(&step->reached), write.key))
        buf_append_counted(&step->reached, write.key);
    step->has_news |= !knowledge_has(&step->reader->cursor.floor, operation->dot);
    if (!is_internal && slice_begins(write.key, step->reader->prefix))
        add_key(step, key);
    step->value_bytes += operation->value_bytes;
    step->operation_count++;
    return has_room(step);
}

static void gather_queued_keys(struct step *step)
{
    const struct queued_part *part;
    while (has_room(step) &&
           (part = queue_changes_next(step->space, &step->reader->cursor.queue)) != NULL) {
        if (slice_begins(part->key->name, step->reader->prefix))
            add_key(step, part->key->name);
        step->value_bytes += part->key->latest != NULL ? part->key->latest->value_bytes : 0;
        step->operation_count++;
    }
}

enum err change_reader_step(struct change_reader *reader, struct space *space, struct buf *out)
{
    struct step step = {.reader = reader, .space = space, .out = out};
    buf_init(&step.keys, (size_t)STEP_KEYS * (KEY_BYTES_MAX + 2));
    buf_init(&step.reached, (size_t)STEP_OPERATIONS * (KEY_BYTES_MAX + 2));
    if (!reader->only_conflicts)
        changes_forget_confirmed(space, &reader->cursor);
    enum err error = change_repeats_start_due(space, &reader->cursor);
    if (error == ERR_OK)
        error = queue_changes_begin(space, &reader->cursor.queue);
    if (error == ERR_OK)
        error = changes_walk(space, &space->known, &reader->cursor.seen, gather_key, &step);
    if (error == ERR_OK)
        gather_queued_keys(&step);
    struct cursor in = cursor_of(buf_slice(&step.keys));
    while (cursor_left(&in) > 0 && (error == ERR_OK || error == ERR_NOT_FOUND)) {
        struct write_id write;
        step.key = cursor_counted(&in);
        error = is_record(space, step.key, &write) ? append_outcome(&step, write)
                                                   : append_change_key(&step);
    }
    const struct change_step done = {buf_slice(&step.reached), buf_slice(&step.keys),
                                     step.has_news};
    if ((error == ERR_OK || error == ERR_NOT_FOUND) && !reader->only_conflicts)
        error = change_repeats_on_step(space, &reader->cursor, &done);
    buf_release(&step.reached);
    buf_release(&step.keys);
    reader->has_more = changes_finish_exactly(space, &reader->cursor) ||
                       queue_changes_are_pending(space, &reader->cursor.queue);
    reader->revision = space->revision;
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}
