#include "cli/container/loading_server.h"

#include "base/check.h"
#include "base/thread.h"
#include "cli/container/listeners.h"
#include "cli/container/loading_client.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOADING_CLIENTS_MAX = 256, LOADING_REPLY_BYTES_MAX = 1 << 20, LOADING_READ_BYTES = 4096 };
// The descriptors that the thread polls.
enum { SLOT_STOP, SLOT_SOCKET, SLOT_PORTS, SLOT_CLIENTS = SLOT_PORTS + 16 };
enum { SLOT_COUNT = SLOT_CLIENTS + LOADING_CLIENTS_MAX };

struct loading_server {
    struct loading_config config;
    pthread_t thread;
    struct pollfd slots[SLOT_COUNT]; // a free one has the descriptor -1
    struct loading_client clients[SLOT_COUNT];
    size_t accepted;
};

// Returns false if the client has left, is malformed or does not read its replies.
static bool answer_client(int socket, struct loading_client *client)
{
    uint8_t bytes[LOADING_READ_BYTES];
    struct buf replies;
    ssize_t length = recv(socket, bytes, sizeof bytes, 0);
    if (length <= 0)
        return length < 0 && errno == EAGAIN;
    buf_append(&client->input, bytes, (size_t)length);
    buf_init(&replies, LOADING_REPLY_BYTES_MAX);
    bool stays =
        loading_client_answer(client, &replies) &&
        send(socket, replies.bytes, replies.length, MSG_NOSIGNAL) == (ssize_t)replies.length;
    buf_release(&replies);
    return stays;
}

static void free_slot(struct loading_server *server, size_t slot)
{
    if (server->slots[slot].fd >= 0)
        close(server->slots[slot].fd);
    server->slots[slot] = (struct pollfd){.fd = -1, .events = POLLIN};
    loading_client_release(&server->clients[slot]);
    loading_client_init(&server->clients[slot]);
}

// A new client takes the slot of the oldest one, so waiting clients cannot lock a probe out.
static void accept_client(struct loading_server *server, int listener)
{
    int client = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (client < 0)
        return;
    size_t slot = SLOT_CLIENTS + server->accepted++ % LOADING_CLIENTS_MAX;
    free_slot(server, slot);
    server->slots[slot].fd = client;
}

static void *serve_until_stopped(void *argument)
{
    struct loading_server *server = argument;
    struct pollfd *slots = server->slots;
    while (slots[SLOT_STOP].revents == 0) {
        if (poll(slots, SLOT_COUNT, -1) < 0)
            continue;
        for (size_t slot = SLOT_SOCKET; slot < SLOT_COUNT; slot++) {
            if (slots[slot].revents == 0)
                continue;
            if (slot < SLOT_CLIENTS)
                accept_client(server, slots[slot].fd);
            else if (!answer_client(slots[slot].fd, &server->clients[slot]))
                free_slot(server, slot);
        }
    }
    return NULL;
}

// An address that is unusable stops the node later, with a message of its own.
static void open_listeners(struct loading_server *server)
{
    const char *addresses = server->config.addresses != NULL ? server->config.addresses : "";
    for (size_t slot = SLOT_PORTS; slot < SLOT_CLIENTS && *addresses != '\0'; slot++)
        server->slots[slot].fd = listeners_open_port(listeners_next_address(&addresses));
    if (server->config.socket == NULL)
        return;
    server->slots[SLOT_SOCKET].fd = listeners_open_path(server->config.socket);
    // Anyone may connect, because the replies reveal nothing.
    if (server->slots[SLOT_SOCKET].fd >= 0)
        (void)chmod(server->config.socket, S_IRWXU | S_IRWXG | S_IRWXO);
}

struct loading_server *loading_server_start(const struct loading_config *config)
{
    struct loading_server *server = memory_zeroed(1, sizeof *server);
    server->config = *config;
    for (size_t slot = 0; slot < SLOT_COUNT; slot++)
        server->slots[slot] = (struct pollfd){.fd = -1, .events = POLLIN};
    server->slots[SLOT_STOP].fd = eventfd(0, EFD_CLOEXEC);
    CHECK(server->slots[SLOT_STOP].fd >= 0);
    open_listeners(server);
    CHECK(thread_start(serve_until_stopped, server, &server->thread) == 0);
    return server;
}

void loading_server_stop(struct loading_server *server)
{
    CHECK(eventfd_write(server->slots[SLOT_STOP].fd, 1) == 0);
    CHECK(pthread_join(server->thread, NULL) == 0);
    if (server->slots[SLOT_SOCKET].fd >= 0)
        (void)unlink(server->config.socket);
    for (size_t slot = 0; slot < SLOT_COUNT; slot++)
        free_slot(server, slot);
    free(server);
}
