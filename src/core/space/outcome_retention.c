#include "core/space/outcome_retention.h"

#include "base/check.h"
#include "core/space/outcome.h"

enum { VISITS_MAX = 4096, RECORDS_MAX = 512 }; // per batch

struct search {
    struct space *space;
    struct buf keys; // of due outcomes and of dismissed values, each with its length
    uint32_t key_count;
    uint32_t visits;
    uint64_t stopped_at; // the current origin's first sequence number that was not examined, or 0
};

struct watermarks {
    struct stamp list[RECORDS_MAX]; // a counter for each writer
    uint32_t count;
};

static bool is_due(const struct space *space, const struct write_outcome *outcome)
{
    return outcome->decided_ms <= space->utc_ms &&
           space->utc_ms - outcome->decided_ms >= space->setting.outcome_retention_ms;
}

static bool is_full(const struct search *search)
{
    return search->visits == VISITS_MAX || search->key_count == RECORDS_MAX;
}

static bool visit_operation(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct search *search = context;
    enum outcome_record kind;
    struct write_id write;
    struct write_outcome outcome;
    (void)id_head;
    bool is_record = outcome_key_parse(operation->key, &kind, &write);
    bool is_outcome = is_record && kind == RECORD_OUTCOME && form == OPERATION_PUT &&
                      outcome_decode(operation->value, &outcome) == ERR_OK;
    if (is_full(search) || (is_outcome && !is_due(search->space, &outcome))) {
        search->stopped_at = operation->dot.sequence;
        return false;
    }
    search->visits++;
    if (is_outcome || (is_record && kind == RECORD_REJECTED && operation->dead)) {
        buf_append_counted(&search->keys, operation->key);
        search->key_count++;
    }
    return true;
}

static enum err search_origin(struct search *search, const struct intervals *unexamined,
                              struct knowledge *examined)
{
    enum err error = ERR_OK;
    search->stopped_at = 0;
    for (uint32_t i = 0; i < unexamined->count && error == ERR_OK && search->stopped_at == 0; i++) {
        struct interval interval = unexamined->list[i];
        error =
            space_walk_origin(search->space, unexamined->origin, interval, visit_operation, search);
        if (search->stopped_at != 0)
            interval.last = search->stopped_at - 1;
        if (error == ERR_OK && interval.first <= interval.last)
            error = knowledge_add_interval(examined, unexamined->origin, interval);
    }
    return error;
}

static void raise_watermark(struct watermarks *watermarks, struct stamp version)
{
    uint64_t writer = outcome_writer(version.id);
    uint32_t i = 0;
    while (i < watermarks->count && watermarks->list[i].id != writer)
        i++;
    CHECK(i < RECORDS_MAX);
    watermarks->count += i == watermarks->count;
    if (version.counter >= watermarks->list[i].counter)
        watermarks->list[i] = (struct stamp){version.counter, writer};
}

// The outcome of a rejected write stays until its value is dismissed.
static enum err forget_write(struct decision_builder *builder, struct slice record_key,
                             struct watermarks *watermarks)
{
    uint8_t room[KEY_BYTES_MAX];
    enum outcome_record kind;
    struct write_id write;
    struct write_outcome outcome;
    struct slice value;
    bool is_record = outcome_key_parse(record_key, &kind, &write);
    CHECK(is_record);
    enum err error = outcome_find(builder->space, write, &outcome);
    if (error != ERR_OK || outcome.outcome == OUTCOME_TENTATIVE ||
        !is_due(builder->space, &outcome))
        return error;
    error = outcome_find_rejected(builder->space, write, &value);
    if (error != ERR_NOT_FOUND)
        return error;
    raise_watermark(watermarks, write.version);
    return decision_builder_replace(builder, outcome_key(RECORD_OUTCOME, write, room), NULL);
}

static enum err append_watermark(struct decision_builder *builder, struct stamp watermark)
{
    uint8_t room[KEY_BYTES_MAX];
    uint8_t bytes[sizeof watermark.counter];
    uint64_t stored;
    enum err error = outcome_find_watermark(builder->space, watermark.id, &stored);
    if (error != ERR_OK || stored >= watermark.counter)
        return error;
    put_be(bytes, sizeof bytes, watermark.counter);
    struct slice value = slice_of(bytes, sizeof bytes);
    return decision_builder_replace(builder, outcome_watermark_key(watermark.id, room), &value);
}

enum err outcome_retention_forget(struct decision_builder *builder, struct knowledge *examined)
{
    if (builder->space->setting.outcome_retention_ms == 0)
        return ERR_OK;
    struct search search = {.space = builder->space};
    struct watermarks watermarks = {.count = 0};
    struct knowledge unexamined = {0};
    enum err error = ERR_OK;
    buf_init(&search.keys, (size_t)RECORDS_MAX * (KEY_BYTES_MAX + 2));
    knowledge_rebase(examined, builder->space->baseline);
    knowledge_missing(&builder->space->known, examined, &unexamined);
    for (uint32_t i = 0; i < unexamined.count && error == ERR_OK && !is_full(&search); i++)
        error = search_origin(&search, &unexamined.origins[i], examined);
    struct cursor keys = cursor_of(buf_slice(&search.keys));
    while (error == ERR_OK && cursor_left(&keys) > 0)
        error = forget_write(builder, cursor_counted(&keys), &watermarks);
    for (uint32_t i = 0; i < watermarks.count && error == ERR_OK; i++)
        error = append_watermark(builder, watermarks.list[i]);
    knowledge_release(&unexamined);
    buf_release(&search.keys);
    return error;
}
