// The constants and specifications of brusiod's settings, which are derived from settings.def.
#ifndef BRUSIO_SETTINGS_SETTING_TABLE_H
#define BRUSIO_SETTINGS_SETTING_TABLE_H

#include "base/option_spec.h"
#include "base/slice.h"

enum setting_id {
#define SETTING(id, ...) SETTING_##id,
#include "settings/settings.def"
    SETTING_COUNT
};

extern const struct option_spec setting_specs[SETTING_COUNT];

// Returns the setting whose `redis_name` is `name`, or NULL.
const struct option_spec *setting_find_redis_name(struct slice name);

#endif
