// Resolves host names asynchronously, using one thread per name.
//
// Guarantees
//  1. It calls getaddrinfo, so /etc/hosts, mDNS and other sources in nsswitch.conf apply.
//  2. A slow lookup delays neither other lookups, nor the event loop, nor process exit.
//  3. `found` is called once from the event loop, unless the lookup is cancelled first. It is never
//     called from inside net_names_find.
//
// Invariants
//  1. Concurrent lookups of the same name share one thread and one result.
//  2. There are at most NET_NAMES_MAX threads.
//  3. Threads share only the reference-counted `struct net_names_mail` with the event loop.
//
// Results are not cached. That is left to the system resolver.
#ifndef BRUSIO_ADAPTER_NET_NET_NAMES_H
#define BRUSIO_ADAPTER_NET_NET_NAMES_H

#include "base/err.h"
#include "base/list.h"

#include <netdb.h>
#include <uv.h>

#define NET_NAMES_MAX 256

struct net_names_mail;

struct net_names {
    uv_async_t bell;   // wakes the event loop when a lookup ends; `bell.data` belongs to the caller
    struct list asked; // names that are being looked up
    unsigned asked_count;
    struct net_names_mail *mail;
};

// `status` is the result of getaddrinfo. If it is 0, `addresses` has at least one entry, with port
// 0. The address list is valid only during the call.
typedef void net_names_found(void *owner, int status, const struct addrinfo *addresses);

// A pending lookup. The caller must keep it alive until `found` is called or the lookup is
// cancelled.
struct net_lookup {
    struct list in_name;
    net_names_found *found;
    void *owner;
};

void net_names_init(struct net_names *names, uv_loop_t *loop, void *bell_data);

// Starts a host name lookup. Returns ERR_BUSY and leaves `lookup` cancelled if too many are in
// progress.
WARN_UNUSED enum err net_names_find(struct net_names *names, const char *host,
                                    struct net_lookup *lookup, net_names_found *found, void *owner);

// net_lookup_cancel has no effect on a lookup that has completed or was never started.
void net_lookup_init(struct net_lookup *lookup);
void net_lookup_cancel(struct net_lookup *lookup);

// Closes the resolver. All lookups must have been cancelled. libuv calls `closed` when it has
// closed the handle `names->bell`.
void net_names_close(struct net_names *names, uv_close_cb closed);

#endif
