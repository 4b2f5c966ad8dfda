// A connection to a running aMule, used to list its files and set comments. There are two
// transports: External Connections (aMule 2.3 to 3.1) and aMule's REST API (3.1 and later).
//
// A closed or lost connection can be opened again.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_H

#include "app/annotations/amule/ec_messages.h"
#include "cli/client/client.h"
#include "cli/client/connection.h"
#include "cli/session/session.h"

// The address and credentials of an aMule instance.
struct mule_place {
    char address[ENDPOINT_BYTES_MAX]; // "host:port", or "http://host:port" for aMule's REST API
    char password[SECRET_BYTES_MAX];  // plain text; empty if only `password_hash` is known
    char password_hash[EC_PASSWORD_DIGITS + 1];
};

struct mule {
    struct mule_place place;
    const struct mule_transport *transport;
    long timeout_ms;
    struct connection connection; // for aMule's External Connections protocol
    struct client client;         // for aMule's REST API
};

// The operations of one transport to aMule (External Connections or REST). `files` has the format
// in mule_files.h, and `identity` is the key of one file in that JSON object.
struct mule_transport {
    enum err (*open)(struct mule *mule, struct errmsg *detail);
    enum err (*list)(struct mule *mule, json_t *files, struct errmsg *detail);
    // Sets a shared file's comment and rating. aMule does not confirm the change, so call `list`
    // afterwards to verify it.
    enum err (*say)(struct mule *mule, const char *identity, const json_t *opinion,
                    struct errmsg *detail);
    void (*close)(struct mule *mule);
};

extern const struct mule_transport mule_transport_ec;   // mule_ec.c
extern const struct mule_transport mule_transport_rest; // mule_rest.c

// Chooses External Connections or REST from the form of aMule's address, and logs in to aMule. Call
// `mule->transport->close` even if this fails.
WARN_UNUSED enum err mule_open(struct mule *mule, long timeout_ms, struct errmsg *detail);

// Determines aMule's address and password from the command-line options, the environment and
// amule.conf (see 'brusio amule sync --help'). Returns ERR_NOT_FOUND without an amule.conf,
// ERR_DENIED without a password, and ERR_UNAVAILABLE if aMule does not accept external connections.
WARN_UNUSED enum err mule_find(const struct session *session, struct mule_place *place,
                               struct errmsg *detail);

#endif
