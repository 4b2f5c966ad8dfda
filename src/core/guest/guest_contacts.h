// The addresses at which guests were last seen. Guests use them to reach each other while no
// cluster member is reachable. A wrong address is harmless (rule R5), because TLS certificates
// prove who answers at an address.
#ifndef BRUSIO_CORE_GUEST_GUEST_CONTACTS_H
#define BRUSIO_CORE_GUEST_GUEST_CONTACTS_H

#include "base/buf.h"
#include "base/random.h"

#define GUEST_CONTACTS_MAX 32u
#define GUEST_ROSTER_MAX 4096u
// Room for an IPv6 address in brackets and a port.
#define GUEST_CONTACT_BYTES_MAX 63u

struct guest_contact {
    uint64_t device;
    char address[GUEST_CONTACT_BYTES_MAX + 1]; // "host:port"
};

// A list of guests' addresses. A zeroed struct is an empty list. When the list is full, adding an
// entry removes the oldest one.
struct guest_contacts {
    struct guest_contact items[GUEST_CONTACTS_MAX]; // most recently seen first
    uint32_t count;
    uint64_t revision; // increases when a device is added or its address changes
};

// Initializes a guest's address entry. Returns false if the address is empty, too long or not
// printable.
WARN_UNUSED bool guest_contact_init(struct guest_contact *contact, uint64_t device,
                                    struct slice address);
void guest_contact_encode(struct buf *out, const struct guest_contact *contact);
// Decodes the next guest address entry. Returns false at the end of the input. For malformed input,
// it also returns false and sets `in->failed`.
bool guest_contact_next(struct cursor *in, struct guest_contact *out);

void guest_contacts_note(struct guest_contacts *contacts, const struct guest_contact *contact);

// The guests of one channel that a member has seen. The member gives each guest a random sample.
struct guest_roster {
    uint64_t control;            // identifies the channel by the replica ID of its access records
    struct guest_contact *items; // owned
    uint32_t count;
    uint64_t revision; // increases when a device is added or its address changes
};

// Adds or updates an entry. In a full roster, a new entry replaces a random one.
void guest_roster_note(struct guest_roster *roster, const struct guest_contact *contact,
                       struct rng *rng);

#endif
