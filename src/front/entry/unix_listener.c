#include "front/entry/unix_listener.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { UNIX_BACKLOG = 1024 };

_Static_assert(UNIX_LISTENER_PATH_BYTES_MAX < sizeof((struct sockaddr_un *)0)->sun_path,
               "the path must fit with its terminator");

static int new_unix_socket(void)
{
    return socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

static bool has_listener(const struct sockaddr_un *address)
{
    int probe = new_unix_socket();
    if (probe < 0)
        return false;
    bool is_answered = connect(probe, (const struct sockaddr *)address, sizeof *address) == 0 ||
                       errno == EAGAIN; // its backlog is full
    close(probe);
    return is_answered;
}

// Returns why the path cannot be used, or NULL.
static const char *remove_stale_socket(const struct sockaddr_un *address)
{
    struct stat file;
    if (lstat(address->sun_path, &file) != 0)
        return NULL;
    if (!S_ISSOCK(file.st_mode))
        return "a file with that name exists and is not a socket";
    if (has_listener(address))
        return "another process listens on it";
    return unlink(address->sun_path) == 0 ? NULL : strerror(errno);
}

// No client can connect before `listen`, so none gets in under the permissions of the umask.
static const char *bind_and_listen(int fd, const struct sockaddr_un *address, unsigned mode)
{
    if (bind(fd, (const struct sockaddr *)address, sizeof *address) != 0)
        return errno == ENOENT ? "its directory does not exist" : strerror(errno);
    if ((mode == 0 || chmod(address->sun_path, mode) == 0) && listen(fd, UNIX_BACKLOG) == 0)
        return NULL;
    const char *reason = strerror(errno);
    (void)unlink(address->sun_path);
    return reason;
}

enum err unix_listener_open(const char *path, unsigned mode, int *fd, struct errmsg *detail)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = strlen(path);
    *fd = -1;
    if (length == 0 || length > UNIX_LISTENER_PATH_BYTES_MAX)
        return errmsg_set(detail, ERR_INVALID, "the path of a socket must have 1 to %d bytes",
                          UNIX_LISTENER_PATH_BYTES_MAX);
    memcpy(address.sun_path, path, length);
    int listener = new_unix_socket();
    const char *reason = listener < 0 ? strerror(errno) : remove_stale_socket(&address);
    if (reason == NULL)
        reason = bind_and_listen(listener, &address, mode);
    if (reason == NULL) {
        *fd = listener;
        return ERR_OK;
    }
    if (listener >= 0)
        close(listener);
    return errmsg_set(detail, ERR_NETWORK, "cannot listen on the socket %s: %s", path, reason);
}

// The file goes first, because another process may replace it once nothing listens.
void unix_listener_close(int fd)
{
    struct sockaddr_un address = {0};
    socklen_t length = sizeof address;
    if (getsockname(fd, (struct sockaddr *)&address, &length) == 0)
        (void)unlink(address.sun_path);
    close(fd);
}

bool unix_listener_has_backlog(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) != 0;
}
