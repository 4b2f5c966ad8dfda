// Any redis.conf or redis-server command line is refused, or becomes options of brusiod.
#include "base/check.h"
#include "cli/container/redis_service.h"

#include <stdlib.h>

static void check_translation(struct redis_config *config)
{
    struct redis_service service;
    redis_service_translate(config, "/data", &service);
    for (size_t i = 0; i < service.option_count; i++)
        CHECK(strncmp(service.options[i], "--", 2) == 0);
    CHECK(service.password == NULL || service.password[0] != '\0');
    redis_service_release(&service);
    redis_config_release(config);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    // These configurations have used up their files, so that the input opens none.
    struct redis_config of_file = {.files = REDIS_FILES_MAX};
    struct redis_config of_flags = {.files = REDIS_FILES_MAX};
    struct errmsg detail;
    char *flags = memory_zeroed(length + 1, 1);
    if (length > 0)
        memcpy(flags, bytes, length);
    (void)!redis_config_add_text(&of_file, slice_of(bytes, length), "redis.conf", &detail);
    (void)!redis_config_add_flags(&of_flags, flags, &detail);
    check_translation(&of_file);
    check_translation(&of_flags);
    free(flags);
    return 0;
}
