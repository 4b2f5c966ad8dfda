#include "adapter/lua/script_lua.h"

#include "adapter/lua/runtime.h"
#include "base/check.h"
#include "base/list.h"

#include <stdlib.h>

// An owner has one interpreter for its scripts, and one for libraries. It gets a further one while
// those that it has are in use by suspended calls.
enum { IDLE_PLACES_MAX = 32 };

struct place {
    struct list link;
    uint64_t owner;
    bool has_libraries;
    uint64_t clearings; // of the engine, when the interpreter was created
    struct runtime *runtime;
};

struct engine {
    struct list idle; // the places that no call is using, least recently used first
    size_t idle_count;
    size_t heap_bytes_max; // of one script, as of the last `load`
    uint64_t clearings;
};

static struct place *place_of(struct list *link)
{
    return LIST_ITEM(link, struct place, link);
}

static bool suits(const struct place *place, const struct script_id *id)
{
    return place->owner == id->owner && place->has_libraries == id->is_library;
}

// Returns an idle place that has the script and sets `flags`, or returns NULL.
static struct place *find_script(struct engine *engine, const struct script_id *id, unsigned *flags)
{
    for (struct list *link = engine->idle.previous; link != &engine->idle; link = link->previous)
        if (suits(place_of(link), id) && runtime_find(place_of(link)->runtime, &id->digest, flags))
            return place_of(link);
    return NULL;
}

static struct place *take_place(struct engine *engine, struct place *place)
{
    list_remove(&place->link);
    CHECK(engine->idle.previous != &place->link); // static analysis cannot infer this
    engine->idle_count--;
    return place;
}

static void free_place(struct place *place)
{
    runtime_free(place->runtime);
    free(place);
}

static void free_oldest(struct engine *engine)
{
    engine->idle_count--;
    free_place(place_of(list_take_first(&engine->idle)));
}

static size_t idle_bytes(const struct engine *engine)
{
    size_t bytes = 0;
    for (struct list *link = engine->idle.next; link != &engine->idle; link = link->next)
        bytes += runtime_heap_bytes(place_of(link)->runtime);
    return bytes;
}

static void return_place(struct engine *engine, struct place *place)
{
    list_append(&engine->idle, &place->link);
    engine->idle_count++;
    while (engine->idle_count > IDLE_PLACES_MAX ||
           (engine->idle_count > 1 && idle_bytes(engine) > engine->heap_bytes_max / 2))
        free_oldest(engine);
}

static void recycle_place(struct engine *engine, struct place *place)
{
    if (place->clearings == engine->clearings &&
        runtime_recycle(place->runtime, engine->heap_bytes_max))
        return_place(engine, place);
    else
        free_place(place);
}

// Takes an idle interpreter in which the script can be compiled, or creates one. An oversized or
// unusable one is discarded now, because doing so afterwards would also discard the new script.
static struct place *take_place_for(struct engine *engine, const struct script_id *id)
{
    struct list *link = engine->idle.previous;
    while (link != &engine->idle && !suits(place_of(link), id))
        link = link->previous;
    if (link != &engine->idle) {
        struct place *place = take_place(engine, place_of(link));
        if (runtime_recycle(place->runtime, engine->heap_bytes_max))
            return place;
        free_place(place);
    }
    struct place *place = memory_new(sizeof *place);
    *place = (struct place){.owner = id->owner,
                            .has_libraries = id->is_library,
                            .clearings = engine->clearings,
                            .runtime = runtime_new(id->is_library)};
    return place;
}

static bool find_script_flags(void *self, const struct script_id *id, unsigned *flags)
{
    struct place *place = find_script(self, id, flags);
    if (place != NULL)
        return_place(self, take_place(self, place));
    return place != NULL;
}

static enum script_outcome load(void *self, const struct script_id *id, struct slice source,
                                unsigned flags, struct script_budget *budget, struct buf *reply)
{
    ((struct engine *)self)->heap_bytes_max = script_budget_heap_max(budget);
    struct place *place = take_place_for(self, id);
    enum script_outcome outcome =
        runtime_load(place->runtime, &id->digest, source, flags, budget, reply);
    if (outcome == SCRIPT_DONE)
        return_place(self, place);
    else
        recycle_place(self, place);
    return outcome;
}

static struct place *find_loaded(struct engine *engine, const struct script_id *id)
{
    unsigned flags;
    struct place *place = find_script(engine, id, &flags);
    CHECK(place != NULL);
    return place;
}

static void list(void *self, const struct script_id *id, script_function_visit *visit,
                 void *context)
{
    runtime_list(find_loaded(self, id)->runtime, &id->digest, visit, context);
}

static enum script_outcome run(void *self, const struct script_id *id,
                               const struct script_call *call, struct script_budget *budget,
                               struct buf *reply)
{
    struct place *place = take_place(self, find_loaded(self, id));
    enum script_outcome outcome = runtime_run(place->runtime, &id->digest, call, budget, reply);
    recycle_place(self, place);
    return outcome;
}

static void clear(void *self)
{
    struct engine *engine = self;
    engine->clearings++;
    while (engine->idle_count > 0)
        free_oldest(engine);
}

struct script_engine script_lua_open(void)
{
    static const struct script_engine_ops ops = {
        .find = find_script_flags, .load = load, .list = list, .run = run, .clear = clear};
    struct engine *engine = memory_zeroed(1, sizeof *engine);
    list_init(&engine->idle);
    return (struct script_engine){.ops = &ops, .self = engine};
}

void script_lua_close(struct script_engine *engine)
{
    if (engine->self != NULL)
        clear(engine->self);
    free(engine->self);
    *engine = (struct script_engine){0};
}
