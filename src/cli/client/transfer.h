// Sends one HTTP request to one endpoint, over libcurl.
//
// A transfer finishes within `timeout_ms`, unless the reply is a stream. An interrupt aborts it
// immediately. The request is never resent, so its outcome is unknown if no reply arrives.
#ifndef BRUSIO_CLI_CLIENT_TRANSFER_H
#define BRUSIO_CLI_CLIENT_TRANSFER_H

#include "cli/client/client.h"

enum transfer_end {
    TRANSFER_ANSWERED,
    TRANSFER_UNSENT,     // nothing of the request was sent
    TRANSFER_UNANSWERED, // some or all of the request was sent, but no full reply arrived
    TRANSFER_NO_ADDRESS, // the endpoint is not a valid URL
    TRANSFER_TOO_LARGE,  // the reply exceeds ANSWER_BYTES_MAX
};

struct transfer {
    void *multi; // borrowed; libcurl's connection pool
    long timeout_ms;
    // Called at growing intervals while no data arrives. Returning false aborts the transfer. May
    // be NULL.
    bool (*keep_waiting)(void *context);
    void *context;
    // The next two fields are set when a transfer fails.
    const char *reason; // libcurl's error text; a static string
    bool timed_out;
};

// A TLS connection costs libcurl tens of milliseconds, so it is worth reusing.
bool transfer_has_tls(const char *url);

// Restricts a libcurl easy handle to HTTP and HTTPS, also after a redirect.
void transfer_allow_only_http(void *curl);

// Makes a libcurl easy handle trust the authorities in `ca_file` instead of those of the system.
// Does nothing if `ca_file` is NULL.
void transfer_trust_only(void *curl, const char *ca_file);

// Sets the options that every request to a node needs: no proxy, and TLS certificates verified
// against BRUSIO_CA_FILE or else the system's store. `curl` is a libcurl easy handle.
void transfer_set_transport(void *curl);

enum transfer_end transfer_run(struct transfer *transfer, const struct target *target, size_t at,
                               const struct request *request, struct answer *answer);

#endif
