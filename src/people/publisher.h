// Publishes the registry's access and moderation decisions to other peers. This module converts
// registry entries to control records, and writes them to the control channels, which peers
// replicate (core/gossip/control.h).
//
// Publishing is idempotent: a record is written only if the control channel lacks it or has a lower
// sequence number (rule R20). Any member can therefore publish any entry at any time.
#ifndef BRUSIO_PEOPLE_PUBLISHER_H
#define BRUSIO_PEOPLE_PUBLISHER_H

#include "host/host.h"
#include "people/entry.h"

struct publisher {
    struct host *host;             // borrowed
    struct signing_secret control; // the private key that signs the published records
    // Called once with the reply to each write.
    host_reply *on_written;
    void *context;
    unsigned pending;   // writes without a reply; the callback must decrement this count
    bool is_incomplete; // a record could not be written yet; the caller resets this flag
};

// Publishes the access and moderation records that one registry entry implies. The entry can be a
// person (with grants, devices and a name), a ban, a hidden note or a channel's deletion. Entries
// of other kinds are ignored.
void publisher_publish_entry(struct publisher *publisher, struct slice key, struct slice value);

// Writes one access or moderation record to the control channel of `channel`, unless that control
// channel already has the record or a newer one.
void publisher_publish(struct publisher *publisher, struct slice channel,
                       const struct control_record *record);

#endif
