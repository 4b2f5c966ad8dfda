// Derives control records from registry entries and writes them to this member's control channels
// (core/gossip/control.h).
//
// Publishing is idempotent: a record is written only if the control channel lacks it or has a lower
// sequence number (rule R20). Any member can therefore publish any entry at any time.
#ifndef BRUSIO_REGISTRY_PUBLISHER_H
#define BRUSIO_REGISTRY_PUBLISHER_H

#include "host/host.h"
#include "registry/entry.h"

struct publisher {
    struct host *host;             // borrowed
    struct signing_secret control; // the control key
    // Called once with the reply to each write.
    host_reply *on_written;
    void *context;
    unsigned pending;   // writes without a reply; the callback must decrement this count
    bool is_incomplete; // a record could not be written yet; the caller resets this flag
};

// Publishes the records that follow from one entry: the grants, devices and name of a person, a
// ban, a hide or a channel's deletion. Entries of other kinds are ignored.
void publisher_publish_entry(struct publisher *publisher, struct slice key, struct slice value);

// Publishes one record in the control channel that is named `channel`.
void publisher_publish(struct publisher *publisher, struct slice channel,
                       const struct control_record *record);

#endif
