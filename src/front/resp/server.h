// The Redis server of a node: what Redis clients ask in RESP2 or RESP3 is asked of the host, so
// that any node answers everything.
//
// It owns no thread and no event loop: the caller polls one file descriptor and calls
// resp_server_run.
//
// Promise
//  1. Each command is answered once, in order, with a value or an error in Redis' words; an unknown
//     one too. What is refused changes nothing.
//  2. Nothing but AUTH, HELLO, QUIT and RESET answers without a token. Whoever has shown one that
//     is revoked is cut.
//  3. Memory is bounded: by clients, by the bytes of a command, by what a client has not read, and
//     by the bytes of all together: past that, whoever holds most is cut.
//  4. After a pause of the process that outlived its lease, no write that had come in before is
//     carried out (rule 37).
#ifndef BRUSIO_FRONT_RESP_SERVER_H
#define BRUSIO_FRONT_RESP_SERVER_H

#include "host/host.h"
#include "port/pipe.h"

#define RESP_CLIENTS_MAX 10000

struct resp_server;

struct resp_server_config {
    // "host:port", "[address]:port" or ":port" for all addresses; port 0: any free one. For clients
    // that ask any node for everything, and for those that find each key's node themselves: these
    // are told of the members that have an entrance (core/node/entrances.h). NULL: for none.
    const char *listen_address;
    const char *cluster_address;
    const char *token; // 1 to TOKEN_BYTES_MAX bytes, copied
    struct host *host; // borrowed; it may answer what it owes after the server was closed
    struct clock clock;
    const struct pipe_ops *pipes; // borrowed: how clients are read and written; NULL: plainly
    uint32_t clients_max;  // 0: as many as the system lets this process have, to RESP_CLIENTS_MAX
    size_t held_bytes_max; // of all commands and answers together; 0: 256 MiB
};

// Gives a server that listens, to be ended by resp_server_close. ERR_INVALID (config) or
// ERR_NETWORK (the address), both with detail.
WARN_UNUSED enum err resp_server_open(const struct resp_server_config *config,
                                      struct resp_server **out, struct errmsg *detail);

// Closes all connections. NULL is fine.
void resp_server_close(struct resp_server *server);

// Sets the root token. If it changed, clients that authenticated with the old one are disconnected.
// Returns ERR_INVALID and keeps the old token if the new one is invalid.
WARN_UNUSED enum err resp_server_set_token(struct resp_server *server, const char *token,
                                           struct errmsg *detail);

// To be polled for readability; it stays the same.
int resp_server_fd(const struct resp_server *server);

// Does for each client what can be done without waiting, for a bounded time. To be called when the
// descriptor is readable, and while resp_server_wants_run.
void resp_server_run(struct resp_server *server);

// Must it run before the caller waits again?
bool resp_server_wants_run(const struct resp_server *server);

#endif
