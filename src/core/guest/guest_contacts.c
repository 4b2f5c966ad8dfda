#include "core/guest/guest_contacts.h"

#include "base/check.h"
#include "base/text.h"

bool guest_contact_init(struct guest_contact *contact, uint64_t device, struct slice address)
{
    if (address.length == 0 || address.length > GUEST_CONTACT_BYTES_MAX ||
        !text_is_clean(address, "", NULL, NULL))
        return false;
    *contact = (struct guest_contact){.device = device};
    memcpy(contact->address, address.bytes, address.length);
    return true;
}

void guest_contact_encode(struct buf *out, const struct guest_contact *contact)
{
    buf_append_u64_be(out, contact->device);
    buf_append_counted(out, slice_of_text(contact->address));
}

bool guest_contact_next(struct cursor *in, struct guest_contact *out)
{
    if (cursor_left(in) == 0)
        return false;
    uint64_t device = cursor_u64_be(in);
    if (!guest_contact_init(out, device, cursor_counted(in)))
        in->failed = true;
    return !in->failed;
}

void guest_contacts_note(struct guest_contacts *contacts, const struct guest_contact *contact)
{
    uint32_t at = 0;
    while (at < contacts->count && contacts->items[at].device != contact->device)
        at++;
    if (at == contacts->count || strcmp(contacts->items[at].address, contact->address) != 0)
        contacts->revision++;
    if (at == GUEST_CONTACTS_MAX)
        at--;
    else if (at == contacts->count)
        contacts->count++;
    memmove(contacts->items + 1, contacts->items, at * sizeof *contacts->items);
    contacts->items[0] = *contact;
}

void guest_roster_note(struct guest_roster *roster, const struct guest_contact *contact,
                       struct rng *rng)
{
    uint64_t at = 0;
    while (at < roster->count && roster->items[at].device != contact->device)
        at++;
    if (at < roster->count && strcmp(roster->items[at].address, contact->address) == 0)
        return;
    if (at == GUEST_ROSTER_MAX)
        at = rng_below(rng, GUEST_ROSTER_MAX);
    else if (at == roster->count)
        roster->items = memory_resize(roster->items, ++roster->count * sizeof *roster->items);
    roster->items[at] = *contact;
    roster->revision++;
}
