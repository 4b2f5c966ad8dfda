#include "sim/ports/directory_sim.h"

#include "base/check.h"

static bool begin_change(struct directory_sim *directory)
{
    if (directory->changes_left == 0)
        return false;
    directory->changes_left--;
    return true;
}

static bool exists(void *self, enum rebuild_place place)
{
    const struct directory_sim *directory = self;
    return directory->places[place].id != 0;
}

static bool has_flag(void *self, enum rebuild_place place, enum store_flag flag)
{
    const struct directory_sim *directory = self;
    return directory->places[place].flags[flag];
}

static bool set_flag(void *self, enum rebuild_place place, enum store_flag flag, bool is_set)
{
    struct directory_sim *directory = self;
    CHECK(exists(self, place));
    if (!begin_change(directory))
        return false;
    directory->places[place].flags[flag] = is_set;
    return true;
}

static bool create_store(void *self, enum rebuild_place place)
{
    struct directory_sim *directory = self;
    CHECK(!exists(self, place));
    if (!begin_change(directory))
        return false;
    directory->places[place].id = ++directory->last_id;
    return true;
}

static bool rename_store(void *self, enum rebuild_place from, enum rebuild_place to)
{
    struct directory_sim *directory = self;
    CHECK(exists(self, from) && !exists(self, to));
    CHECK(to != PLACE_REPLACED || !directory->places[from].has_only_copy);
    if (!begin_change(directory))
        return false;
    directory->places[to] = directory->places[from];
    directory->places[from] = (struct placed_store){0};
    return true;
}

static bool keep_store(void *self, enum rebuild_place place, unsigned *number)
{
    struct directory_sim *directory = self;
    CHECK(exists(self, place));
    if (!begin_change(directory))
        return false;
    directory->places[place] = (struct placed_store){0};
    *number = ++directory->kept_count;
    return true;
}

static bool remove_store(void *self, enum rebuild_place place)
{
    struct directory_sim *directory = self;
    CHECK(place == PLACE_NEW || place == PLACE_REPLACED);
    if (!begin_change(directory))
        return false;
    directory->places[place] = (struct placed_store){0};
    return true;
}

static const char *describe_failure(void)
{
    return "the process was killed";
}

struct directory_sim directory_sim_make(void)
{
    return (struct directory_sim){
        .places[PLACE_CURRENT].id = 1, .last_id = 1, .changes_left = UINT64_MAX};
}

struct rebuild_directory directory_sim_port(struct directory_sim *directory)
{
    static const struct rebuild_directory_ops ops = {.exists = exists,
                                                     .has_flag = has_flag,
                                                     .set_flag = set_flag,
                                                     .create = create_store,
                                                     .rename = rename_store,
                                                     .keep = keep_store,
                                                     .remove = remove_store,
                                                     .failure = describe_failure};
    return (struct rebuild_directory){.ops = &ops, .self = directory, .path = "."};
}
