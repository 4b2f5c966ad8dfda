#include "prog/brusiod/service.h"

#include "base/log.h"
#include "base/number.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { PINGS_PER_TIMEOUT = 3 };

void service_notify(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = path != NULL ? strlen(path) : 0;
    if (length == 0 || length >= sizeof address.sun_path)
        return;
    memcpy(address.sun_path, path, length);
    if (path[0] == '@') // a socket in Linux's abstract socket namespace
        address.sun_path[0] = '\0';
    int file = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    if (file < 0 || sendto(file, state, strlen(state), MSG_NOSIGNAL | MSG_DONTWAIT,
                           (const struct sockaddr *)&address, size) < 0)
        log_line(LOG_WARNING, "cannot notify the service manager at %s: %s", path, strerror(errno));
    if (file >= 0)
        close(file);
}

uint64_t service_watchdog_ms(void)
{
    const char *timeout = getenv("WATCHDOG_USEC");
    const char *process = getenv("WATCHDOG_PID");
    uint64_t us;
    uint64_t id;
    if (timeout == NULL || !number_parse(timeout, 1, UINT64_MAX, &us))
        return 0;
    if (process != NULL && (!number_parse(process, 0, UINT64_MAX, &id) || id != (uint64_t)getpid()))
        return 0;
    return us / 1000 / PINGS_PER_TIMEOUT + 1;
}

void service_feed_watchdog(void)
{
    service_notify("WATCHDOG=1");
}
