#include "core/guest/guest_deletion.h"

#include "core/guest/guest_batch.h"
#include "core/guest/guest_intake.h"
#include "core/guest/guest_keyspaces.h"

void guest_deletion_ask(const struct guest_local *local, struct replica *control,
                        struct buf *request)
{
    struct buf records;
    buf_init(&records, GUEST_BATCH_BYTES);
    guest_access_append_records(&records, control, &local->config.self);
    struct guest_message message = {.kind = GUEST_INQUIRE,
                                    .inquire = {.channel = slice_of_text(control->channel),
                                                .space = control->space.id,
                                                .operations = buf_slice(&records)}};
    guest_message_encode(request, &message);
    buf_release(&records);
}

// Returns whether the request proves that `device` once had access to the channel. Its first
// operation must be the device's access record, signed by `owner`. The signature covers the
// channel's ID, so a record from another channel is not accepted.
static bool proves_access(const struct signing_key *owner, uint64_t device,
                          const struct guest_message_inquire *request)
{
    const struct control_record record = control_record_of_device(device);
    struct cursor in = cursor_of(request->operations);
    struct operation operation;
    enum operation_form form;
    struct buf key;
    operation_decode(&in, request->space, &operation, &form);
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    control_key_encode(&key, owner, CONTROL_DEVICE, control_record_subject(&record));
    bool is_proof = !in.failed && slice_equal(operation.key, buf_slice(&key)) &&
                    operation_signature_is_good(&operation) &&
                    memcmp(&operation.author, owner, sizeof *owner) == 0;
    buf_release(&key);
    return is_proof;
}

// A bare header would hide a record without delivering the one that replaces it.
static bool are_all_puts(const struct guest_message_inquire *request)
{
    struct cursor in = cursor_of(request->operations);
    struct operation operation;
    enum operation_form form = OPERATION_PUT;
    while (form == OPERATION_PUT && cursor_left(&in) > 0)
        operation_decode(&in, request->space, &operation, &form);
    return form == OPERATION_PUT;
}

bool guest_deletion_is_confirmed(const struct guest_local *local,
                                 const struct guest_identity *client,
                                 const struct guest_message_inquire *request)
{
    const struct optimistic_keyspace *family = guest_local_family(local, true);
    const struct cluster_map *map = &local->node.agreement->map;
    const struct replica *control = control_find(local->gossip, request->channel);
    struct cluster_id cluster = cluster_map_root(map);
    uint32_t keyspace = keyspace_grant_id(request->channel);
    if (family == NULL || !proves_access(&family->owner, client->device, request))
        return false;
    // A keyspace that a restore has lost, together with its control channel, was not deleted.
    if (keyspace != 0)
        return control != NULL && control->space.id == request->space &&
               keyspace < map->next_keyspace_id && cluster_map_optimistic(map, keyspace) == NULL;
    for (uint64_t earlier = control_generation(local->gossip, request->channel); earlier-- > 0;)
        if (control_space_id(cluster, family->id, request->channel, earlier) == request->space)
            return true;
    return false;
}

void guest_deletion_recover_access(struct guest_local *local, const struct guest_identity *client,
                                   const struct guest_message_inquire *request)
{
    const struct optimistic_keyspace *family = guest_local_family(local, true);
    bool is_keyspace_missing =
        keyspace_grant_id(request->channel) != 0 &&
        keyspace_grant_find(&local->node.agreement->map, request->channel) == NULL;
    if (family == NULL || local->gossip->parts_for_good || is_keyspace_missing ||
        request->space != control_space_id(cluster_map_root(&local->node.agreement->map),
                                           family->id, request->channel,
                                           control_generation(local->gossip, request->channel)) ||
        !proves_access(&family->owner, client->device, request) ||
        peering_keep_channel(local->node.peering, family, request->channel, 0) != ERR_OK)
        return;
    // Only the control key can sign these records, so they are as good as a member's.
    struct guest_access signer = {.replica = replica_find(local->gossip, request->space),
                                  .is_control = true,
                                  .is_member = true};
    if (signer.replica != NULL &&
        control_access_of_device(signer.replica, client->device).number == 0 &&
        are_all_puts(request))
        (void)guest_intake_operations(local, &signer, request->operations,
                                      GUEST_PUSH_OPERATIONS_MAX);
}

void guest_deletion_apply(struct guest_local *local, const struct replica *control)
{
    const struct replica *notes = replica_find_named(
        local->gossip, guest_local_family(local, false)->id, slice_of_text(control->channel));
    if (notes != NULL)
        gossip_drop(local->gossip, notes->space.id);
    if (keyspace_grant_is(control->channel))
        guest_keyspaces_remove(&local->node, keyspace_grant_id(slice_of_text(control->channel)));
    gossip_drop(local->gossip, control->space.id);
}
