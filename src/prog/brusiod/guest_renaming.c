#include "prog/brusiod/guest_renaming.h"

#include "base/check.h"
#include "core/guest/guest_message.h"

#include <stdlib.h>

struct renaming {
    struct guest_renamings *renamings;
    uint64_t connection;
    struct person_edit edit;
};

static void finish(struct renaming *renaming, enum guest_outcome outcome)
{
    const struct guest_net *net = &renaming->renamings->net;
    struct buf reply;
    buf_init(&reply, sizeof(struct guest_message));
    guest_message_encode(&reply, &(struct guest_message){.kind = GUEST_DONE, .done = {outcome}});
    net->ops->send(net->self, renaming->connection, buf_slice(&reply));
    buf_release(&reply);
    free(renaming);
}

static void on_stored(void *context, enum err error, const struct errmsg *detail)
{
    struct renaming *renaming = context;
    (void)detail;
    renaming->renamings->pending--;
    finish(renaming, error == ERR_OK ? GUEST_ACCEPTED : GUEST_REFUSED);
}

// Reads the device's person into `out`. Returns false if the device is unknown or revoked.
static bool find_person(struct registry *registry, const struct guest_identity *identity,
                        struct person *out)
{
    if (registry_person(registry, identity->author, out) != ERR_OK)
        return false;
    const struct credential *device = person_credential(out, identity->device);
    return device != NULL && device->kind == CREDENTIAL_DEVICE && !device->is_revoked;
}

bool guest_renamings_take(struct guest_renamings *renamings, uint64_t connection,
                          const struct guest_identity *identity, struct slice message)
{
    struct guest_message request;
    if (identity->role != GUEST_ROLE_GUEST || guest_message_decode(message, &request) != ERR_OK ||
        request.kind != GUEST_RENAME)
        return false;
    struct renaming *renaming = memory_zeroed(1, sizeof *renaming);
    struct person_edit *edit = &renaming->edit;
    renaming->renamings = renamings;
    renaming->connection = connection;
    memcpy(edit->id, identity->author, sizeof edit->id);
    edit->renames = true;
    if (!find_person(renamings->registry, identity, &edit->person) ||
        !person_name_copy(request.rename.name, edit->name))
        finish(renaming, GUEST_DENIED);
    else if (renamings->pending == GUEST_RENAMINGS_MAX ||
             registry_submit(renamings->registry, change_person, edit, on_stored, renaming) !=
                 ERR_OK)
        finish(renaming, GUEST_REFUSED);
    else
        renamings->pending++;
    return true;
}
