// An authenticated connection to a Redis or Valkey server that is imported.
//
// Error messages never contain the password. After an error, the connection can only be closed.
#ifndef BRUSIO_CLI_CLIENT_REDIS_LINK_H
#define BRUSIO_CLI_CLIENT_REDIS_LINK_H

#include "cli/client/redis_url.h"
#include "cli/util/progress.h"

enum { REDIS_ADDRESS_BYTES = 300 };

// The caller sets `url` and `detail`, which are borrowed, and zeroes the rest.
struct redis_link {
    const struct redis_url *url;
    struct errmsg *detail;
    char address[REDIS_ADDRESS_BYTES]; // HOST:PORT; may be set to override that of the URL
    void *curl;                        // provides the TCP or TLS connection, and no protocol
    bool has_replied;
    unsigned silent_ms;  // spent waiting since the last bytes arrived
    struct buf received; // bytes that have not been used yet
    struct buf line;     // the first line of the last reply, NUL-terminated
    struct buf text;     // see redis_link_read_text
};

// The caller closes the link, also after an error, and may then open it again.
WARN_UNUSED enum err redis_link_open(struct redis_link *link);
void redis_link_close(struct redis_link *link);

// Appends the bytes that have arrived to `received`. If there are none, waits for a moment instead.
WARN_UNUSED enum err redis_link_receive(struct redis_link *link);
// Reads the next line that is not empty into `line`.
WARN_UNUSED enum err redis_link_read_line(struct redis_link *link);

WARN_UNUSED enum err redis_link_send(struct redis_link *link, const char *const *words,
                                     size_t count);
// Sends a command and reads the first line of its reply.
WARN_UNUSED enum err redis_link_call(struct redis_link *link, const char *const *words,
                                     size_t count);
bool redis_link_replied(const struct redis_link *link, const char *start);

// These read the rest of a reply whose first line starts with '$', into `text` or into a file.
WARN_UNUSED enum err redis_link_read_text(struct redis_link *link);
WARN_UNUSED enum err redis_link_copy_snapshot(struct redis_link *link, FILE *file,
                                              struct progress *progress);

// These set `detail`. The second quotes the server's last reply, and returns ERR_INVALID.
enum err redis_link_fail(const struct redis_link *link, enum err error, const char *reason);
enum err redis_link_fail_refused(const struct redis_link *link, const char *advice);

#endif
