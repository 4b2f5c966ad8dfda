// An authenticated connection to a Redis or Valkey server.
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
    bool exports;      // may be set if the server receives keys, for the wording of errors
    uint64_t database; // the selected one
    void *curl;        // provides the TCP or TLS connection, and no protocol
    bool has_replied;
    unsigned silent_ms;  // spent waiting since the last bytes arrived or were exported
    struct buf received; // bytes that have not been used yet
    size_t lent;         // the first bytes of `received`, which redis_link_read_value has returned
    struct buf info;     // see redis_link_ask_info
    struct buf line;     // the first line of the last reply, NUL-terminated
};

// The caller closes the link, also after an error, and may then open it again.
WARN_UNUSED enum err redis_link_open(struct redis_link *link);
void redis_link_close(struct redis_link *link);
// Sets an address that a server has announced, before the link is opened.
void redis_link_set_address(struct redis_link *link, struct slice host, struct slice port);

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

// Sends commands in RESP.
WARN_UNUSED enum err redis_link_write(struct redis_link *link, struct slice commands);
// Reads a whole reply, which is valid until the next read. If it is an error, returns
// ERR_FORBIDDEN, and the connection stays usable.
WARN_UNUSED enum err redis_link_read_value(struct redis_link *link, struct slice *reply);
// These send a command, and then act like redis_link_read_value.
WARN_UNUSED enum err redis_link_ask(struct redis_link *link, const char *const *words, size_t count,
                                    struct slice *reply);
WARN_UNUSED enum err redis_link_select(struct redis_link *link, uint64_t database);
// Reads all sections of INFO into `info`.
WARN_UNUSED enum err redis_link_ask_info(struct redis_link *link);

// Appends bytes to the temporary file of a download.
WARN_UNUSED enum err redis_link_save(const struct redis_link *link, FILE *file, struct slice bytes);

// Reads the rest of a reply whose first line starts with '$' into a file.
WARN_UNUSED enum err redis_link_copy_snapshot(struct redis_link *link, FILE *file,
                                              struct progress *progress);

// These set `detail`. The second quotes the server's last reply, and returns ERR_INVALID. `advice`
// may be NULL.
enum err redis_link_fail(const struct redis_link *link, enum err error, const char *reason);
enum err redis_link_fail_refused(const struct redis_link *link, const char *advice);

#endif
