// Hashes of several pages are written once, and are then renamed between two slots. A hash is
// always whole, and in the end it has exactly one of its two names.
#include "sim/workloads/workload.h"

enum { HASHES = 6, FIELDS = 7 };

struct hash {
    bool may_exist;
    uint64_t sent_us;
    uint64_t acknowledged_us; // 0 unless its creation was acknowledged
};

static void on_created(const struct pipeline *pipeline, struct cursor replies)
{
    struct hash *hash = (struct hash *)pipeline->workload->state + pipeline->items[0];
    enum err error = redis_reply_error(redis_reply_next(&replies));
    hash->may_exist = error != ERR_RETRY;
    hash->sent_us = pipeline->sent_us;
    hash->acknowledged_us = error == ERR_OK ? workload_now_us(pipeline->workload) : 0;
}

// Returns whether a reply to HKEYS shows a hash.
static bool check_fields(const struct workload *workload, unsigned index, struct slice reply)
{
    unsigned count = 0;
    for (struct cursor in = redis_reply_elements(reply); cursor_left(&in) > 0; count++)
        (void)redis_reply_next(&in);
    if (count != 0 && count != FIELDS)
        cluster_sim_loss(workload->cluster, "hash %u has %u of its %u fields", index, count,
                         FIELDS);
    return count > 0;
}

static void on_renamed(const struct pipeline *pipeline, struct cursor replies)
{
    struct slice renamed = redis_reply_next(&replies);
    struct slice fields = redis_reply_next(&replies);
    cluster_sim_trace(pipeline->workload->cluster, "rename of hash %u: %.*s", pipeline->items[0],
                      REDIS_REPLY_TEXT(renamed));
    if (redis_reply_error(fields) == ERR_OK)
        (void)check_fields(pipeline->workload, pipeline->items[0], fields);
}

static void renames_act(struct workload *workload)
{
    unsigned index = workload_draw(workload, HASHES);
    unsigned from = workload_draw(workload, 2);
    struct hash *hash = (struct hash *)workload->state + index;
    struct pipeline *pipeline =
        workload_open_pipeline(workload, hash->may_exist ? on_renamed : on_created);
    pipeline->items[0] = index;
    if (hash->may_exist)
        redis_client_add(pipeline->client, "rename r%u.%u r%u.%u;hkeys r%u.%u", index, from, index,
                         1 - from, index, 1 - from);
    else
        redis_client_add(pipeline->client, "hset r%u.0 a 1 b 1 c 1 d 1 e 1 f 1 g 1", index);
    hash->may_exist = true;
    redis_client_send(pipeline->client);
}

static void check_hash(struct workload *workload, unsigned index)
{
    const struct hash *hash = (struct hash *)workload->state + index;
    unsigned names = 0;
    bool is_excused = false;
    for (unsigned name = 0; name < 2; name++) {
        struct slice reply = workload_ask(workload, "hkeys r%u.%u", index, name);
        is_excused |= reply.length == 0;
        names += check_fields(workload, index, reply);
        (void)workload_ask(workload, "del r%u.%u", index, name);
    }
    for (unsigned name = 0; name < 2 && names == 0 && hash->acknowledged_us != 0; name++)
        is_excused |= ledger_excuses_write(&workload->cluster->ledger,
                                           workload_key(workload, "r%u.%u", index, name),
                                           hash->sent_us, hash->acknowledged_us);
    if (names > hash->may_exist || (names == 0 && hash->acknowledged_us != 0 && !is_excused))
        cluster_sim_loss(workload->cluster, "hash %u has %u names", index, names);
}

static void renames_check(struct workload *workload)
{
    for (unsigned index = 0; index < HASHES; index++)
        check_hash(workload, index);
}

const struct workload_kind rename_workload = {.choice = CHOICE_RENAMES,
                                              .state_bytes = HASHES * sizeof(struct hash),
                                              .act = renames_act,
                                              .check = renames_check};
