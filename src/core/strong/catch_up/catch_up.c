#include "core/strong/catch_up/catch_up.h"

#include "core/strong/catch_up/learner.h"
#include "core/strong/catch_up/sync_range.h"
#include "core/strong/catch_up/sync_source.h"

void catch_up_init(struct catch_up *catch_up, struct replication *replication, uint64_t seed)
{
    *catch_up = (struct catch_up){.local = replication->local,
                                  .storage = replication->storage,
                                  .replication = replication,
                                  .learner = learner_new(),
                                  .sync_range_items = SYNC_RANGE_ITEMS};
    rng_init(&catch_up->rng, seed);
}

void catch_up_release(struct catch_up *catch_up)
{
    sync_source_release(catch_up);
    learner_free(catch_up->learner);
    promotions_release(&catch_up->promotions);
}
