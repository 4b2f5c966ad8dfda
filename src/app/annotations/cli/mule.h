// A running aMule: its files, and what its user says of them. Two ways lead there: External
// Connections (2.3 to 3.1), and the REST interface of 3.1 and later.
//
// Promise: what goes wrong is said with what to do about it. An aMule that is closed, or was lost,
// can be opened again.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_H

#include "app/annotations/amule/ec_messages.h"
#include "cli/client/client.h"
#include "cli/client/connection.h"
#include "cli/session/session.h"

// Where it is, and how to log in.
struct mule_place {
    char address[ENDPOINT_BYTES_MAX]; // "host:port", or "http://host:port" of the REST interface
    char password[SECRET_BYTES_MAX];  // as typed; "" when only its hash is known
    char password_hash[EC_PASSWORD_DIGITS + 1];
};

struct mule {
    struct mule_place place;
    const struct mule_way *way;
    long timeout_ms;
    struct connection connection; // of External Connections
    struct client client;         // of the REST interface
};

// One way. Files are as mule_files.h has them; `identity` is the name of one among them.
struct mule_way {
    enum err (*open)(struct mule *mule, struct errmsg *detail);
    enum err (*list)(struct mule *mule, json_t *files, struct errmsg *detail);
    // Whether the comment was taken is seen by listing again.
    enum err (*say)(struct mule *mule, const char *identity, const json_t *opinion,
                    struct errmsg *detail);
    void (*close)(struct mule *mule);
};

extern const struct mule_way mule_way_ec;   // mule_ec.c
extern const struct mule_way mule_way_rest; // mule_rest.c

// Logs in by the way that the place names. To be closed by its way in any case.
WARN_UNUSED enum err mule_open(struct mule *mule, long timeout_ms, struct errmsg *detail);

// The place that options, the environment and aMule's own configuration name; see the help of
// 'brusio amule sync'. ERR_INVALID, ERR_DENIED without a password, ERR_NETWORK when that aMule lets
// nobody in.
WARN_UNUSED enum err mule_find(const struct session *session, struct mule_place *place,
                               struct errmsg *detail);

#endif
