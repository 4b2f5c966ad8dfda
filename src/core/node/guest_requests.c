#include "core/node/guest_requests.h"

#include "core/gossip/keyspace_grant.h"

static bool may_write(const struct gossip *gossip, const struct request *request, uint64_t device)
{
    const struct replica *replica = replica_find_named(gossip, request->keyspace, request->channel);
    struct replica *control = replica != NULL ? keyspace_grant_control(gossip, replica)
                                              : control_find(gossip, request->channel);
    return control_access_of_device(control, device).role >= CHANNEL_ROLE_WRITE;
}

enum err guest_request_check(const struct gossip *gossip, uint64_t device,
                             const struct request *request)
{
    switch (request->kind) {
    case REQUEST_READ:
    case REQUEST_LIST:
    case REQUEST_SCAN:
        return ERR_OK;
    case REQUEST_PUT:
    case REQUEST_DELETE:
        return may_write(gossip, request, device) ? ERR_OK : ERR_FORBIDDEN;
    case REQUEST_CONDITIONAL:
        return !request->run.for_primary || may_write(gossip, request, device) ? ERR_OK
                                                                               : ERR_FORBIDDEN;
    case REQUEST_SUBSCRIBE:
        return control_find(gossip, request->channel) != NULL ? ERR_OK : ERR_FORBIDDEN;
    default:
        return ERR_FORBIDDEN;
    }
}
