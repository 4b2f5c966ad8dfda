#include "core/space/decision_builder.h"

#include "core/causal/origin_range.h"
#include "core/space/outcome.h"
#include "core/space/space_load.h"

enum err decision_builder_begin(struct decision_builder *builder, struct decision_origins *origins,
                                struct space *space, struct buf *out)
{
    *builder = (struct decision_builder){
        .origins = origins, .space = space, .out = out, .clock = space->clock};
    enum err error = checkpoint_make(space, &builder->checkpoint);
    if (!knowledge_is_empty(&builder->checkpoint.decisions))
        (void)decision_builder_use_checkpoints(builder);
    return error;
}

// Peers hide an origin's decisions from its first one on, so checkpoints start with new origins.
bool decision_builder_use_checkpoints(struct decision_builder *builder)
{
    if (!builder->origins->has_checkpoints && builder->out->length == 0)
        *builder->origins = (struct decision_origins){.has_checkpoints = true};
    return builder->origins->has_checkpoints;
}

static struct dot next_dot(struct decision_builder *builder, struct dot *last)
{
    while (last->origin == 0 || origin_person(last->origin) != 0)
        last->origin = rng_u64(&builder->space->rng);
    return (struct dot){last->origin, last->sequence + 1};
}

void decision_builder_append(struct decision_builder *builder, struct dot *last,
                             struct operation *operation)
{
    *last = next_dot(builder, last);
    operation->space = builder->space->id;
    operation->dot = *last;
    operation->counter = builder->clock + (builder->clock < OPERATION_COUNTER_MAX);
    operation->awaits_checkpoint = builder->origins->has_checkpoints;
    operation_encode(builder->out, operation, operation->dead ? OPERATION_DELETE : OPERATION_PUT);
}

static void raise_if_room(struct context *context, struct dot dot)
{
    // The header that names the dot stays stored instead (rule R8).
    enum err error = context_raise(context, dot);
    (void)error;
}

void decision_builder_supersede(struct decision_builder *builder, const struct versions *versions,
                                bool replaces_value, struct context *context)
{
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
    versions_trim_context(versions, &builder->space->horizon, builder->origins->main.origin,
                          context);
}

enum err decision_builder_replace(struct decision_builder *builder, struct slice key,
                                  const struct slice *value)
{
    struct versions *versions = &builder->space->versions;
    struct operation record = {.key = key, .dead = value == NULL};
    enum err error = space_load(builder->space, key, versions);
    if (error == ERR_OK)
        error = versions_context(versions, &record.context);
    if (value != NULL)
        operation_set_value(&record, *value);
    decision_builder_append(builder, &builder->origins->main, &record);
    return error;
}

static enum err add_all_up_to(struct knowledge *set, struct dot last)
{
    return last.sequence == 0
               ? ERR_OK
               : knowledge_add_interval(set, last.origin, (struct interval){1, last.sequence});
}

// A checkpoint names itself too.
static enum err append_checkpoint(struct decision_builder *builder)
{
    struct knowledge *decisions = &builder->checkpoint.decisions;
    struct buf bytes;
    enum err error = add_all_up_to(decisions, next_dot(builder, &builder->origins->main));
    if (error == ERR_OK)
        error = add_all_up_to(decisions, builder->origins->cleanup);
    buf_init(&bytes, FIRST_WINS_VALUE_BYTES_MAX);
    checkpoint_encode(&bytes, &builder->checkpoint);
    struct slice value = buf_slice(&bytes);
    if (error == ERR_OK)
        error = bytes.overflown
                    ? ERR_TOO_LARGE
                    : decision_builder_replace(builder, slice_of_text(CHECKPOINT_KEY), &value);
    buf_release(&bytes);
    return error;
}

enum err decision_builder_finish(struct decision_builder *builder, enum err error)
{
    if (error == ERR_OK && builder->origins->has_checkpoints &&
        (builder->out->length > 0 || checkpoint_is_awaited(builder->space)))
        error = append_checkpoint(builder);
    checkpoint_release(&builder->checkpoint);
    return builder->out->overflown ? ERR_TOO_LARGE : error;
}
