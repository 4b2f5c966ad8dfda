#include "core/node/guest_requests.h"

#include "core/causal/origin_range.h"
#include "core/gossip/keyspace_grant.h"

struct usage {
    uint64_t origins;
    uint64_t operations;
};

// Counts the device's queued dots, and its known ones that are not in `excluded`.
static struct usage count_own(const struct space *space, const struct knowledge *excluded)
{
    struct usage usage = {knowledge_origins(&space->queue.dots),
                          knowledge_dots(&space->queue.dots)};
    struct knowledge dots = {0};
    knowledge_missing(&space->known, excluded, &dots);
    for (uint32_t i = 0; i < dots.count; i++) {
        const struct intervals *intervals = &dots.origins[i];
        if (origin_person(intervals->origin) != space->setting.person)
            continue;
        usage.origins++;
        for (uint32_t j = 0; j < intervals->count; j++)
            usage.operations += intervals->list[j].last - intervals->list[j].first + 1;
    }
    knowledge_release(&dots);
    return usage;
}

const char *guest_request_limit(const struct replica *replica)
{
    static const struct knowledge none;
    if (replica == NULL || !replica_is_keyspace(replica) || replica->space.setting.person == 0)
        return NULL;
    const struct space *space = &replica->space;
    struct usage unconfirmed = count_own(space, &space->stable);
    bool adds_origin = knowledge_of(&space->known, space->origin) == NULL &&
                       knowledge_of(&space->queue.dots, space->origin) == NULL;
    if (unconfirmed.operations >= DEVICE_UNCONFIRMED_MAX ||
        (adds_origin && !space->setting.is_first_wins &&
         unconfirmed.origins >= DEVICE_UNCONFIRMED_ORIGINS_MAX))
        return "this device has too many unconfirmed writes; connect it to the cluster";
    if (!adds_origin)
        return NULL;
    if (knowledge_origins(&space->known) >= DEVICE_KEYSPACE_ORIGINS_MAX)
        return "the keyspace's writers have restarted too often; continue in a new keyspace";
    if (count_own(space, &none).origins >= DEVICE_ORIGINS_MAX)
        return "this device has restarted too often; let it synchronize, and then invite it again "
               "with a new directory";
    return NULL;
}

enum subscription_state guest_request_copy_state(const struct gossip *gossip,
                                                 const struct replica *replica)
{
    if (replica == NULL || !replica_is_keyspace(replica) || replica->space.setting.person == 0)
        return SUBSCRIPTION_NONE;
    return subscription_state_of(&gossip->overlay, replica->keyspace, slice_of(NULL, 0));
}

static enum err check_write(const struct gossip *gossip, const struct replica *replica,
                            const struct request *request, uint64_t device)
{
    struct replica *control = replica != NULL ? keyspace_grant_control(gossip, replica)
                                              : control_find(gossip, request->channel);
    if (control_access_of_device(control, device).role < CHANNEL_ROLE_WRITE ||
        guest_request_copy_state(gossip, replica) == SUBSCRIPTION_DELETED)
        return ERR_FORBIDDEN;
    return guest_request_limit(replica) != NULL ? ERR_FULL : ERR_OK;
}

enum err guest_request_check(const struct gossip *gossip, uint64_t device,
                             const struct request *request)
{
    const struct replica *replica = replica_find_named(gossip, request->keyspace, request->channel);
    enum subscription_state state = guest_request_copy_state(gossip, replica);
    if (subscription_is_incomplete(state))
        return ERR_UNAVAILABLE;
    switch (request->kind) {
    case REQUEST_READ:
    case REQUEST_LIST:
    case REQUEST_SCAN:
        return ERR_OK;
    case REQUEST_PUT:
    case REQUEST_DELETE:
        return check_write(gossip, replica, request, device);
    case REQUEST_CONDITIONAL:
        return request->run.for_primary ? check_write(gossip, replica, request, device) : ERR_OK;
    case REQUEST_SUBSCRIBE:
        return control_find(gossip, request->channel) != NULL ? ERR_OK : ERR_FORBIDDEN;
    case REQUEST_UNSUBSCRIBE:
        return state == SUBSCRIPTION_DELETED ? ERR_OK : ERR_FORBIDDEN;
    default:
        return ERR_FORBIDDEN;
    }
}
