// Answers Redis clients with LOADING while the first import runs, as Redis does while it loads.
//
// A liveness probe would otherwise restart the container, and with it the import. The server has a
// thread of its own, reads no keys, and disconnects its clients when it stops.
#ifndef BRUSIO_CLI_CONTAINER_LOADING_SERVER_H
#define BRUSIO_CLI_CONTAINER_LOADING_SERVER_H

// Each is borrowed, and may be NULL.
struct loading_config {
    const char *addresses; // as for brusiod's --redis
    const char *socket;
};

struct loading_server;

// Skips the addresses on which it cannot listen. The caller stops the server.
struct loading_server *loading_server_start(const struct loading_config *config);
void loading_server_stop(struct loading_server *server);

#endif
