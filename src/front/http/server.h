// The HTTP server of a node: takes requests, asks the host, answers.
//
// It owns no thread and no event loop: the caller polls one file descriptor and calls
// http_server_run.
//
// Promise
//  1. Every request is answered, at the latest when its limit has passed, with JSON that names the
//     error if there is one; a request that is refused changes nothing.
//  2. No path but those that are open (router.h: health, the page, signing in, and feeds whose
//     address has a key) answers without the token, or a browser's session (browser_session.h).
//  3. Memory is bounded: by connections, by the bytes of each body, and by the bytes of all bodies
//     and answers together, also of those that the host works on.
//  4. Past a bound the answer is a 503 with Retry-After. Callers that send or read too slowly, or
//     not at all, are cut (callers.h), so that they do not keep others out.
//
//  5. After a pause of the process that outlived its lease, nothing that had come in before is
//     carried out: it is answered with a 503, and its connection ends.
//
// What it does not do: HTTP/2.
#ifndef BRUSIO_FRONT_HTTP_SERVER_H
#define BRUSIO_FRONT_HTTP_SERVER_H

#include "front/entry/redis_call.h"
#include "front/entry/token.h"
#include "front/entry/trusted_proxies.h"
#include "front/status/time_series.h"
#include "host/host.h"
#include "port/compaction.h"

// At once; fewer where the process may not open enough descriptors.
#define HTTP_CONNECTIONS_MAX 1024

struct http_server;
struct registry;
struct routes;

// Zero in a number takes the default.
struct http_server_config {
    // "host:port", "[address]:port" or ":port" for all addresses; port 0: any free one.
    const char *listen_address;
    // The callback for MHD_OPTION_HTTPS_CERT_CALLBACK2 and a GnuTLS priority string. If they are
    // set, the server accepts HTTPS only. Both are NULL for plain HTTP.
    void *certificate_callback;
    const char *tls_priorities;
    const char *token; // 1 to TOKEN_BYTES_MAX bytes, copied
    struct host *host; // borrowed; it may answer what it owes after the server was closed
    struct clock clock;
    // Adds to /metrics what the program measures itself; NULL: nothing.
    void (*measure)(void *context, struct buf *out);
    // How many bytes users may still add; NULL: not known.
    uint64_t (*room_bytes)(void *context);
    // Appends the addresses of the guest ports for an invitation, separated by commas; may be NULL.
    void (*guest_addresses)(void *context, struct buf *out);
    // Appends the Redis options for a new node at that peer address, each with a NUL; may be NULL.
    void (*join_options)(void *context, const char *listen, struct buf *out);
    struct process_load (*measure_load)(void *context); // for the history; may be NULL
    redis_call_start *call_redis;                       // may be NULL
    void *measure_context;                              // of these six
    struct compactor compactor;                         // of the data store; may be all zero
    bool is_guest;                                      // the node is a guest peer
    bool has_default_pops;                              // otherwise the cluster's default applies
    enum pop_mode default_pops;  // of the strong keyspaces that are created through this server
    const struct routes *routes; // of an application, beside the server's own; borrowed, or NULL
    uint32_t connections_max;    // at most HTTP_CONNECTIONS_MAX, the default
    uint32_t idle_timeout_s;     // a connection that asks nothing more is closed; 60
    uint32_t request_timeout_ms; // until a request for records is given up; 30,000
    uint32_t change_timeout_ms;  // until a change of the map is given up; 120,000
    size_t value_bytes_max;      // at most VALUE_BYTES_MAX, the default
    size_t held_bytes_max;       // of bodies and answers of all requests together; SHARE_HTTP
    size_t intake_bytes_max;     // of large bodies worked on at once, others wait; 16 MiB
};

// Gives a server that listens, to be ended by http_server_close. ERR_INVALID (config) or
// ERR_NETWORK (the address), both with detail.
WARN_UNUSED enum err http_server_open(const struct http_server_config *config,
                                      struct http_server **out, struct errmsg *detail);

// Answers those that still wait, as far as one run goes, and closes all connections. NULL is fine.
void http_server_close(struct http_server *server);

// Sets the root token. If it changed, streams that were opened with the old one are closed, and
// browsers must sign in again. Returns ERR_INVALID and keeps the old token if the new one is
// invalid.
WARN_UNUSED enum err http_server_set_token(struct http_server *server, const char *token,
                                           struct errmsg *detail);

// Sets the reverse proxies whose X-Forwarded-* headers are accepted. `proxies` is copied. A new
// server trusts none.
void http_server_set_proxies(struct http_server *server, const struct trusted_proxies *proxies);

// To be polled for readability; it stays the same.
int http_server_fd(const struct http_server *server);

// Returns the registry of people (people/registry.h), which the server runs. It is valid until
// the server is closed.
struct registry *http_server_registry(const struct http_server *server);

// The port that it listens on.
uint16_t http_server_port(const struct http_server *server);

// Does whatever can be done without waiting. To be called when the descriptor is readable, when
// http_server_timeout_ms has passed, and while http_server_wants_run.
void http_server_run(struct http_server *server);

// Milliseconds until it must run even if nothing happens; UINT64_MAX for never. One of this and
// http_server_run is to be called in each turn of the loop.
uint64_t http_server_timeout_ms(struct http_server *server);

// Must it run before the caller waits again: was a waiting request answered, or is something half
// read?
bool http_server_wants_run(struct http_server *server);

// Appends this node's report for SURVEY_HISTORY.
void http_server_append_history(const struct http_server *server, struct buf *out);

#endif
