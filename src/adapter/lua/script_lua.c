#include "adapter/lua/script_lua.h"

#include "adapter/lua/runtime.h"
#include "base/check.h"

#include <stdlib.h>

// An owner has one interpreter for its scripts, and one for libraries.
enum { PLACES_MAX = 32 };

struct place {
    uint64_t owner;
    bool has_libraries;
    uint64_t last_use;       // 0 if this cache entry is free
    struct runtime *runtime; // NULL if this cache entry is free
};

struct engine {
    struct clock clock;
    uint64_t uses;
    struct place places[PLACES_MAX];
};

static struct place *find_place(struct engine *engine, const struct script_id *id)
{
    for (size_t i = 0; i < PLACES_MAX; i++) {
        struct place *place = &engine->places[i];
        if (place->runtime != NULL && place->owner == id->owner &&
            place->has_libraries == id->is_library) {
            place->last_use = ++engine->uses;
            return place;
        }
    }
    return NULL;
}

static void clear_place(struct place *place)
{
    if (place->runtime != NULL)
        runtime_free(place->runtime);
    *place = (struct place){0};
}

// Creates an interpreter for the script in a free cache entry, or in place of the least recently
// used interpreter.
static struct place *add_place(struct engine *engine, const struct script_id *id)
{
    struct place *place = &engine->places[0];
    for (size_t i = 1; i < PLACES_MAX; i++)
        if (engine->places[i].last_use < place->last_use)
            place = &engine->places[i];
    clear_place(place);
    *place = (struct place){id->owner, id->is_library, ++engine->uses,
                            runtime_new(engine->clock, id->is_library)};
    return place;
}

static bool find(void *self, const struct script_id *id, unsigned *flags)
{
    const struct place *place = find_place(self, id);
    return place != NULL && runtime_find(place->runtime, &id->digest, flags);
}

static enum script_outcome load(void *self, const struct script_id *id, struct slice source,
                                unsigned flags, struct script_budget *budget, struct buf *reply)
{
    struct place *place = find_place(self, id);
    // Discard an oversized or unusable interpreter before compiling. Doing so afterwards would also
    // discard the newly compiled script.
    if (place != NULL && !runtime_recycle(place->runtime))
        clear_place(place);
    if (place == NULL || place->runtime == NULL)
        place = add_place(self, id);
    enum script_outcome outcome =
        runtime_load(place->runtime, &id->digest, source, flags, budget, reply);
    if (outcome != SCRIPT_DONE && !runtime_recycle(place->runtime))
        clear_place(place);
    return outcome;
}

static void list(void *self, const struct script_id *id, script_function_visit *visit,
                 void *context)
{
    struct place *place = find_place(self, id);
    CHECK(place != NULL);
    runtime_list(place->runtime, &id->digest, visit, context);
}

static enum script_outcome run(void *self, const struct script_id *id,
                               const struct script_call *call, struct script_budget *budget,
                               struct buf *reply)
{
    struct place *place = find_place(self, id);
    CHECK(place != NULL);
    enum script_outcome outcome = runtime_run(place->runtime, &id->digest, call, budget, reply);
    if (!runtime_recycle(place->runtime))
        clear_place(place);
    return outcome;
}

static void clear(void *self)
{
    struct engine *engine = self;
    for (size_t i = 0; i < PLACES_MAX; i++)
        clear_place(&engine->places[i]);
}

struct script_engine script_lua_open(struct clock clock)
{
    static const struct script_engine_ops ops = {
        .find = find, .load = load, .list = list, .run = run, .clear = clear};
    struct engine *engine = memory_zeroed(1, sizeof *engine);
    engine->clock = clock;
    return (struct script_engine){.ops = &ops, .self = engine};
}

void script_lua_close(struct script_engine *engine)
{
    if (engine->self != NULL)
        clear(engine->self);
    free(engine->self);
    *engine = (struct script_engine){0};
}
