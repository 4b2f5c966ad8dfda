// Looks host names up, each in a thread of its own.
//
// Promise
//  1. The system's own resolver is asked (getaddrinfo), so that /etc/hosts, mDNS and whatever else
//     nsswitch.conf names count here as everywhere else on the machine.
//  2. A name that takes long holds up nothing: no other name, not the event loop, and not the end
//     of the process, which leaves the thread behind.
//  3. `found` is called from the event loop, once, unless the lookup was cancelled before; never
//     from inside net_names_find.
//
// Invariants
//  1. One thread for a name at a time: whoever asks for the same one meanwhile waits for the same
//     answer.
//  2. At most NET_NAMES_MAX threads; past them net_names_find refuses.
//  3. A thread and its maker share nothing but `struct net_names_mail`, which the last of them
//     frees.
//
// It keeps no answer: how long one is good is the system's business.
#ifndef BRUSIO_ADAPTER_NET_NET_NAMES_H
#define BRUSIO_ADAPTER_NET_NET_NAMES_H

#include "base/err.h"
#include "base/list.h"

#include <netdb.h>
#include <uv.h>

#define NET_NAMES_MAX 256

struct net_names_mail;

struct net_names {
    uv_async_t bell;   // `data` is its owner's
    struct list asked; // names that are being looked up
    unsigned asked_count;
    struct net_names_mail *mail;
};

// `status` is getaddrinfo's; with 0 there is at least one address in `addresses`, borrowed for the
// call. Their ports are 0.
typedef void net_names_found(void *owner, int status, const struct addrinfo *addresses);

// One that asked. Its maker keeps it until it was called or has cancelled.
struct net_lookup {
    struct list in_name;
    net_names_found *found;
    void *owner;
};

void net_names_init(struct net_names *names, uv_loop_t *loop, void *bell_data);

// ERR_BUSY when too many names are being looked up; then `lookup` is as if cancelled.
WARN_UNUSED enum err net_names_find(struct net_names *names, const char *host,
                                    struct net_lookup *lookup, net_names_found *found, void *owner);

// Does nothing after `found` was called, or when nothing was asked since net_lookup_init.
void net_lookup_init(struct net_lookup *lookup);
void net_lookup_cancel(struct net_lookup *lookup);

// All lookups must have been cancelled. `closed` is libuv's, for `bell`.
void net_names_close(struct net_names *names, uv_close_cb closed);

#endif
