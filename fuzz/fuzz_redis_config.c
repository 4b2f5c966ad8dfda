// Any redis.conf or redis-server command line is refused, or becomes options of brusiod. The same
// bytes are a client's input during the first import, a library's code and the name of a server.
#include "base/check.h"
#include "cli/container/loading_client.h"
#include "cli/container/redis_service.h"
#include "cli/keyfile/lua_globals.h"
#include "redis_format/rdb_target.h"
#include "redis_format/resp.h"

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

static void check_loading_replies(struct slice input)
{
    struct loading_client client;
    struct buf replies;
    struct slice reply;
    loading_client_init(&client);
    buf_init(&replies, 1 << 20);
    buf_append_slice(&client.input, input);
    if (loading_client_answer(&client, &replies))
        for (struct slice rest = buf_slice(&replies); rest.length > 0;)
            CHECK(resp_read_value(&rest, &reply) == RESP_COMPLETE);
    buf_release(&replies);
    loading_client_release(&client);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    // These configurations have used up their files, so that the input opens none.
    struct redis_config of_file = {.files = REDIS_FILES_MAX};
    struct redis_config of_flags = {.files = REDIS_FILES_MAX};
    struct errmsg detail;
    struct rdb_target target;
    char *flags = memory_zeroed(length + 1, 1);
    if (length > 0)
        memcpy(flags, bytes, length);
    (void)!redis_config_add_text(&of_file, slice_of(bytes, length), "redis.conf", &detail);
    (void)!redis_config_add_flags(&of_flags, flags, &detail);
    check_translation(&of_file);
    check_translation(&of_flags);
    check_loading_replies(slice_of(bytes, length));
    CHECK(!lua_globals_has(slice_of(bytes, length), "server") ||
          memmem(bytes, length, "server", strlen("server")) != NULL);
    CHECK(!rdb_target_parse(flags, &target) || target.version_max > 0);
    free(flags);
    return 0;
}
