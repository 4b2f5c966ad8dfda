#include "prog/brusiod/new_store.h"

#include "base/check.h"
#include "prog/brusiod/service.h"
#include "store/common/store_budget.h"
#include "store/lmdb/store_builder.h"
#include "store/lmdb/store_salvage.h"

#include <sys/statvfs.h>
#include <time.h>

enum { MIB = 1 << 20 };

struct watchdog {
    struct progress_hook progress; // first, so that the hook can find `reported_s`
    time_t reported_s;
};

static void tell_service_manager(struct progress_hook *progress)
{
    struct watchdog *watchdog = (struct watchdog *)progress;
    time_t now_s = time(NULL);
    if (now_s != watchdog->reported_s)
        service_notify(
            "WATCHDOG=1\nEXTEND_TIMEOUT_USEC=60000000\nSTATUS=reading the damaged store");
    watchdog->reported_s = now_s;
}

// Only measures if `directory` is NULL.
static enum err run_pass(const struct new_store_config *config, const char *directory,
                         struct new_store_plan *out)
{
    struct watchdog watchdog = {.progress.report = tell_service_manager};
    struct store_salvage *source = store_salvage_open(config->source, &watchdog.progress);
    struct store_builder *target = store_builder_new(directory, config->store_bytes_max);
    out->carried = carry_over(&(struct carry_over_config){.source = store_salvage_port(source),
                                                          .target = store_builder_port(target),
                                                          .map = config->map,
                                                          .self = config->self,
                                                          .logs = directory != NULL});
    out->bytes = store_builder_bytes(target) + STORE_RESERVE_SHORT_BYTES;
    enum err error = store_builder_finish(target);
    store_salvage_close(source);
    return error;
}

struct new_store_plan new_store_measure(const struct new_store_config *config)
{
    struct new_store_plan plan;
    enum err error = run_pass(config, NULL, &plan);
    CHECK(error == ERR_OK);
    return plan;
}

enum err new_store_write(const struct new_store_config *config, struct new_store_plan *plan,
                         struct errmsg *detail)
{
    struct statvfs disk;
    uint64_t free_bytes =
        statvfs(config->target, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
    if (free_bytes < plan->bytes)
        return errmsg_set(
            detail, ERR_FULL,
            "the data that may exist only in %.200s does not fit beside it; free %llu MiB on "
            "its disk and restart the node",
            config->source, (unsigned long long)(plan->bytes - free_bytes) / MIB + 1);
    enum err error = run_pass(config, config->target, plan);
    return error == ERR_OK ? ERR_OK
                           : errmsg_set(detail, error, "cannot write the new store %.200s: %s",
                                        config->target, err_sentence(error));
}
