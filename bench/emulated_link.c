// Emulates the network between two zones for zones.py.
//
//   emulated_link FROM_PORT TO_PORT ROUND_TRIP_US
//
// It relays each connection between two loopback ports, with half the delay in each direction.
#include "base/check.h"
#include "measure.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PACKET_BYTES_MAX = 16 << 10, PACKETS_MAX = 256 };

struct packet {
    uint64_t due_ns;
    size_t length;
    uint8_t bytes[PACKET_BYTES_MAX];
};

struct direction {
    int from; // both descriptors are owned
    int to;
    uint64_t received;
    uint64_t sent;
    struct packet packets[PACKETS_MAX]; // a ring
};

static uint64_t delay_ns;

// Returns false at the end of the input.
static bool receive_packet(struct direction *direction)
{
    struct packet *packet = &direction->packets[direction->received % PACKETS_MAX];
    ssize_t length = read(direction->from, packet->bytes, sizeof packet->bytes);
    if (length <= 0)
        return false;
    packet->length = (size_t)length;
    packet->due_ns = now_ns() + delay_ns;
    direction->received++;
    return true;
}

static void *relay(void *argument)
{
    struct direction *direction = argument;
    for (bool is_open = true; is_open || direction->sent < direction->received;) {
        const struct packet *next = &direction->packets[direction->sent % PACKETS_MAX];
        uint64_t queued = direction->received - direction->sent;
        struct timespec wait = {.tv_nsec = (long)next->due_ns - (long)now_ns()};
        struct pollfd input = {.fd = is_open && queued < PACKETS_MAX ? direction->from : -1,
                               .events = POLLIN};
        if (queued > 0 && wait.tv_nsec <= 0) {
            is_open &= send(direction->to, next->bytes, next->length, MSG_NOSIGNAL) >= 0;
            direction->sent++;
        } else if (ppoll(&input, 1, queued > 0 ? &wait : NULL, NULL) > 0) {
            is_open = receive_packet(direction);
        }
    }
    shutdown(direction->to, SHUT_WR);
    close(direction->from);
    close(direction->to);
    free(direction);
    return NULL;
}

static void start_relay(int from, int to)
{
    struct direction *direction = memory_zeroed(1, sizeof *direction);
    pthread_t thread;
    direction->from = dup(from);
    direction->to = dup(to);
    CHECK(setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
    CHECK(pthread_create(&thread, NULL, relay, direction) == 0);
    pthread_detach(thread);
}

static struct sockaddr_in loopback_address(const char *port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
                                .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: emulated_link FROM_PORT TO_PORT ROUND_TRIP_US\n");
        return 2;
    }
    const struct sockaddr_in from = loopback_address(argv[1]);
    const struct sockaddr_in to = loopback_address(argv[2]);
    delay_ns = strtoull(argv[3], NULL, 10) * 1000 / 2;
    CHECK(delay_ns < 1000000000);
    prctl(PR_SET_TIMERSLACK, 1UL);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (listener < 0 || bind(listener, (const struct sockaddr *)&from, sizeof from) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
        perror("emulated_link: cannot listen");
        return EXIT_FAILURE;
    }
    for (;;) {
        int client = accept(listener, NULL, NULL);
        int server = socket(AF_INET, SOCK_STREAM, 0);
        CHECK(client >= 0 && server >= 0);
        if (connect(server, (const struct sockaddr *)&to, sizeof to) == 0) {
            start_relay(client, server);
            start_relay(server, client);
        }
        close(client);
        close(server);
    }
}
