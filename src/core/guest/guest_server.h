// The server side of the guest protocol. A member or a guest uses it to answer a guest's requests.
//
// Invariants
//  1. Every request that names a channel passes the access check (guest_access_of) before anything
//     is read or written.
//  2. The reply for a channel without access is the same as for a channel that does not exist.
//  3. The reply to HELLO lists only the channels to which the client has access, and their guests.
#ifndef BRUSIO_CORE_GUEST_GUEST_SERVER_H
#define BRUSIO_CORE_GUEST_GUEST_SERVER_H

#include "core/guest/guest_backlog.h"

// The state that all incoming guest connections share. A zeroed struct is ready for use.
struct guest_server {
    struct guest_roster *rosters; // each channel's recent guests; owned; empty on a guest
    uint32_t roster_count;
    struct guest_backlogs backlogs;
};

struct guest_channel {
    uint64_t control; // replica ID of the channel's access records (`notes`: of its notes)
    uint64_t notes;
    uint32_t roster; // index of the channel's guest list in `rosters`, or UINT32_MAX
};

// A guest that has connected to this node.
struct guest_client {
    struct guest_identity identity;
    char host[GUEST_CONTACT_BYTES_MAX + 1]; // the IP address that it connected from
    struct guest_channel *channels; // owned; the channels that it could access at the last check
    uint32_t channel_count;
    bool may_stay; // set by the caller: there is room to keep the connection open
    bool is_greeted;
    uint64_t told_contacts; // identifies the state of the rosters when it was last sent contacts
    uint64_t told_mark;     // guest_server_mark() when the client's last HELLO was answered
};

void guest_server_release(struct guest_server *server);
void guest_client_release(struct guest_client *client);

// Appends the reply to a request. Returns false if the connection must be closed without a reply.
WARN_UNUSED bool guest_server_answer(struct guest_server *server, struct guest_local *local,
                                     struct guest_client *client,
                                     const struct guest_message *request, struct buf *reply);

// Recomputes which channels the client may access. This reads the access records of every channel.
void guest_server_list_channels(struct guest_server *server, struct guest_local *local,
                                struct guest_client *client);

// Returns a hash that changes when the client has something new to fetch. It does not read the
// store.
uint64_t guest_server_mark(const struct guest_server *server, const struct guest_local *local,
                           const struct guest_client *client);

#endif
