#include "settings/setting_table.h"

#include "base/log.h"
#include "base/memory_account.h"
#include "model/cluster_map.h"
#include "model/database.h"
#include "settings/setting_limits.h"

const struct option_spec setting_specs[SETTING_COUNT] = {
#define SETTING(id, store, ...) __VA_ARGS__,
#include "settings/settings.def"
};

const struct option_spec *setting_find_redis_name(struct slice name)
{
    for (const struct option_spec *spec = setting_specs; spec < setting_specs + SETTING_COUNT;
         spec++)
        if (spec->redis_name != NULL && slice_equal(slice_of_text(spec->redis_name), name))
            return spec;
    return NULL;
}
