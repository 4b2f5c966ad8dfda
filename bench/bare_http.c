// The HTTP baseline for servers.py: libmicrohttpd, configured as in brusio, that answers every
// request with the same value.
//
//   bare_http PORT VALUE_BYTES
#include "base/check.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CONNECTIONS_MAX = 1024 };

static struct MHD_Response *response;

static enum MHD_Result answer(void *context, struct MHD_Connection *connection, const char *url,
                              const char *method, const char *version, const char *upload_data,
                              size_t *upload_data_size, void **request)
{
    static int seen;
    (void)context, (void)url, (void)method, (void)version, (void)upload_data,
        (void)upload_data_size;
    // The first call for a request carries only the headers.
    if (*request == NULL) {
        *request = &seen;
        return MHD_YES;
    }
    return MHD_queue_response(connection, MHD_HTTP_OK, response);
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: bare_http PORT VALUE_BYTES\n");
        return 2;
    }
    size_t length = strtoul(argv[2], NULL, 10);
    char *value = memory_new(length);
    memset(value, 'v', length);
    response = MHD_create_response_from_buffer(length, value, MHD_RESPMEM_MUST_FREE);
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_Daemon *daemon =
        MHD_start_daemon(MHD_USE_EPOLL, 0, NULL, NULL, answer, NULL, MHD_OPTION_SOCK_ADDR, &address,
                         MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX, MHD_OPTION_END);
    if (response == NULL || daemon == NULL) {
        fprintf(stderr, "bare_http: cannot listen on port %s\n", argv[1]);
        return EXIT_FAILURE;
    }
    struct pollfd ready = {.fd = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
                           .events = POLLIN};
    while (MHD_run(daemon) == MHD_YES) {
        MHD_UNSIGNED_LONG_LONG timeout_ms = 0;
        int wait_ms = MHD_get_timeout(daemon, &timeout_ms) == MHD_YES ? (int)timeout_ms : -1;
        (void)poll(&ready, 1, wait_ms);
    }
    return EXIT_FAILURE;
}
