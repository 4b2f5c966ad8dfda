#include "core/strong/catch_up/catch_up.h"

#include "core/strong/catch_up/learner.h"
#include "core/strong/catch_up/sync_range.h"
#include "core/strong/catch_up/sync_session.h"

void catch_up_init(struct catch_up *catch_up, struct replication *replication, uint64_t seed)
{
    *catch_up = (struct catch_up){.local = replication->local,
                                  .storage = replication->storage,
                                  .replication = replication,
                                  .learner = learner_new(catch_up),
                                  .sync_range_items = SYNC_RANGE_ITEMS};
    list_init(&catch_up->sessions);
    rng_init(&catch_up->rng, seed);
}

void catch_up_release(struct catch_up *catch_up)
{
    while (!list_empty(&catch_up->sessions))
        sync_session_end(sync_session_next(catch_up, NULL));
    learner_free(catch_up->learner);
    promotions_release(&catch_up->promotions);
}
