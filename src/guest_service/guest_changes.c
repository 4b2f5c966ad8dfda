#include "guest_service/guest_changes.h"

#include "app/annotations/annotation.h"
#include "base/check.h"
#include "base/log.h"
#include "core/gossip/control.h"
#include "core/guest/guest_message.h"

#include <inttypes.h>
#include <stdlib.h>

struct pending_change {
    struct guest_changes *changes;
    uint64_t connection;
    uint64_t device;
    struct person_edit edit;
    struct decision decision;
};

static void finish_change(struct pending_change *change, enum guest_outcome outcome)
{
    const struct guest_net *net = &change->changes->net;
    struct buf reply;
    buf_init(&reply, sizeof(struct guest_message));
    guest_message_encode(&reply, &(struct guest_message){.kind = GUEST_DONE, .done = {outcome}});
    net->ops->send(net->self, change->connection, buf_slice(&reply));
    buf_release(&reply);
    free(change);
}

static void on_stored(void *context, enum err error, const struct errmsg *detail)
{
    struct pending_change *change = context;
    const struct moderation *moderation = &change->decision.moderation;
    (void)detail;
    if (error == ERR_OK && moderation->record.kind != CONTROL_NONE)
        log_line(LOG_INFO, "moderation in \"%s\": %s %s by device %016" PRIx64,
                 moderation->channel.name, moderation->record.active ? "added" : "removed",
                 moderation->record.kind == CONTROL_BAN ? "a ban" : "a hidden note",
                 change->device);
    change->changes->pending--;
    finish_change(change, error == ERR_OK ? GUEST_ACCEPTED : GUEST_REFUSED);
}

static void guest_changes_submit(struct pending_change *change, registry_change *apply,
                                 void *argument)
{
    struct guest_changes *changes = change->changes;
    if (changes->pending < GUEST_CHANGES_MAX &&
        registry_submit(changes->registry, apply, argument, on_stored, change) == ERR_OK)
        changes->pending++;
    else
        finish_change(change, GUEST_REFUSED);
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

static bool read_decision(const struct guest_message_moderate *request, struct decision *out)
{
    struct errmsg problem;
    size_t subject_bytes = request->is_ban ? CONTROL_AUTHOR_BYTES : CONTROL_NOTE_BYTES;
    if (annotation_check_channel(request->channel, &problem) != ERR_OK ||
        request->subject.length != subject_bytes ||
        (request->original.length != 0 &&
         (request->is_ban || request->original.length != subject_bytes)))
        return false;
    memcpy(out->moderation.channel.name, request->channel.bytes, request->channel.length);
    out->moderation.record =
        control_record_of(request->is_ban ? CONTROL_BAN : CONTROL_HIDE, request->subject);
    out->moderation.record.active = request->is_active;
    out->has_original = request->original.length > 0;
    if (out->has_original)
        memcpy(out->original, request->original.bytes, sizeof out->original);
    return true;
}

static bool moderates(const struct guest_changes *changes, const struct guest_identity *identity,
                      struct slice channel)
{
    struct replica *control = control_find(host_gossip(changes->host), channel);
    return control_access_of_author(control, identity->author).role == CHANNEL_ROLE_MODERATE;
}

bool guest_changes_take(struct guest_changes *changes, uint64_t connection,
                        const struct guest_identity *identity, struct slice message)
{
    struct guest_message request;
    if (identity->role != GUEST_ROLE_GUEST || guest_message_decode(message, &request) != ERR_OK ||
        (request.kind != GUEST_RENAME && request.kind != GUEST_MODERATE))
        return false;
    struct pending_change *change = memory_zeroed(1, sizeof *change);
    struct person_edit *edit = &change->edit;
    change->changes = changes;
    change->connection = connection;
    change->device = identity->device;
    memcpy(edit->id, identity->author, sizeof edit->id);
    edit->renames = request.kind == GUEST_RENAME;
    bool is_known = find_person(changes->registry, identity, &edit->person);
    // Operators revoke a stolen device by its name, so it must not change that name.
    if (is_known && edit->renames && !person_has_keyspace(&edit->person) &&
        person_name_copy(request.rename.name, edit->name))
        guest_changes_submit(change, change_person, edit);
    else if (is_known && !edit->renames && read_decision(&request.moderate, &change->decision) &&
             moderates(changes, identity, request.moderate.channel))
        guest_changes_submit(change, change_decide, &change->decision);
    else
        finish_change(change, GUEST_DENIED);
    return true;
}
