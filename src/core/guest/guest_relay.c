#include "core/guest/guest_relay.h"

#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/guest/guest_dots.h"

static struct replica *control_of(const struct guest_local *local, const struct replica *notes)
{
    return control_find(local->gossip, slice_of_text(notes->channel));
}

struct control_access guest_relay_author(const struct guest_local *local,
                                         const struct replica *notes,
                                         const struct operation *operation)
{
    const struct control_access no_access = {.role = CHANNEL_ROLE_NONE};
    if (operation->key.length < CONTROL_AUTHOR_BYTES)
        return no_access;
    struct control_access author =
        control_access_of_author(control_of(local, notes), operation->key.bytes);
    return author.number == origin_person(operation->dot.origin) || !RULE(GUEST_RELAY_ORIGIN)
               ? author
               : no_access;
}

static bool collect_revoked(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct control_record device;
    (void)id_head;
    if (form == OPERATION_PUT && control_key_kind(operation->key) == CONTROL_DEVICE &&
        control_record_decode(CONTROL_DEVICE, control_key_subject(operation->key), operation->value,
                              &device) == ERR_OK &&
        !device.active)
        buf_append(context, device.author, sizeof device.author);
    return true;
}

// Device records are stored by device, so finding a person's devices takes a scan of the channel's
// access records. The result is cached until they change.
static bool refresh_revoked(struct guest_revoked *revoked, struct space *control)
{
    if (revoked->space == control->id && revoked->revision == control->revision)
        return true;
    buf_clear(&revoked->authors);
    enum err error = guest_dots_walk_all(control, collect_revoked, &revoked->authors);
    bool is_complete = error == ERR_OK && !revoked->authors.overflown;
    revoked->space = is_complete ? control->id : 0;
    revoked->revision = control->revision;
    return is_complete;
}

static bool has_revoked_device(struct guest_revoked *revoked, struct space *control,
                               const uint8_t author[CONTROL_AUTHOR_BYTES])
{
    if (!refresh_revoked(revoked, control))
        return true;
    for (size_t at = 0; at < revoked->authors.length; at += CONTROL_AUTHOR_BYTES)
        if (memcmp(revoked->authors.bytes + at, author, CONTROL_AUTHOR_BYTES) == 0)
            return true;
    return false;
}

bool guest_relay_is_allowed(struct guest_local *local, const struct replica *notes,
                            const struct control_access *author)
{
    return author->number != 0 && (author->role >= CHANNEL_ROLE_WRITE || !RULE(GUEST_RELAY_BAN)) &&
           (!RULE(GUEST_RELAY_DEVICE) ||
            !has_revoked_device(&local->revoked, &control_of(local, notes)->space, author->author));
}
