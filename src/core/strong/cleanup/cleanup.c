#include "core/strong/cleanup/cleanup.h"

#include "core/strong/cleanup/eviction.h"
#include "core/strong/cleanup/housekeeping.h"

void cleanup_init(struct cleanup *cleanup, struct execution *execution, struct catch_up *catch_up)
{
    memset(cleanup, 0, sizeof *cleanup);
    cleanup->local = execution->local;
    cleanup->storage = execution->storage;
    cleanup->replication = execution->replication;
    cleanup->execution = execution;
    cleanup->housekeeping = housekeeping_new();
    list_init(&cleanup->evictors);
    successor_check_init(&cleanup->successor_check, catch_up);
    cleanup->clears = true;
}

void cleanup_release(struct cleanup *cleanup)
{
    eviction_release(cleanup);
    housekeeping_free(cleanup->housekeeping);
}
