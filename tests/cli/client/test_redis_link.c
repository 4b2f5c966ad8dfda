#include "cli/client/redis_link.h"
#include "testing.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { COMMAND_BYTES = 16 << 20, SILENT_MS = 30 * 1000 };

static void *read_slowly(void *listener)
{
    uint8_t bytes[64 << 10];
    int fd = accept(*(int *)listener, NULL, NULL);
    while (read(fd, bytes, sizeof bytes) > 0)
        usleep(2000);
    close(fd);
    return NULL;
}

TEST(test_redis_link__an_export_that_advances_is_not_silent)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    pthread_t server;
    assert_int_equal(bind(listener, (struct sockaddr *)&address, length), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &length), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(pthread_create(&server, NULL, read_slowly, &listener), 0);

    char no_password[] = "";
    struct redis_link link = {.url = &(struct redis_url){.password = no_password}, .exports = true};
    snprintf(link.address, sizeof link.address, "127.0.0.1:%u", ntohs(address.sin_port));
    assert_int_equal(redis_link_open(&link), ERR_OK);
    void *command = calloc(1, COMMAND_BYTES);
    link.silent_ms = SILENT_MS;
    assert_int_equal(redis_link_write(&link, slice_of(command, COMMAND_BYTES)), ERR_OK);
    assert_true(link.silent_ms < SILENT_MS);
    free(command);
    redis_link_close(&link);
    assert_int_equal(pthread_join(server, NULL), 0);
    close(listener);
}
