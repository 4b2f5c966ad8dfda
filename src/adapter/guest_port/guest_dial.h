// The order of the attempts to make one connection on the guest port.
//
// A *round* tries each address of one host name. The direct round gives all attempts but the last
// only a short time, so that a dead address does not hold up the others. The round through the
// proxy follows. If an attempt was cut short, a patient round repeats the direct one, because the
// link may only be slow. Once the proxy has worked, later connections try it first.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_DIAL_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_DIAL_H

#include "adapter/guest_port/guest_proxy.h"
#include "base/buf.h"

enum guest_round { GUEST_ROUND_DIRECT, GUEST_ROUND_PROXY, GUEST_ROUND_PATIENT };

// A zeroed struct has no attempt left.
struct guest_dial {
    struct net_address target;
    enum guest_round round;
    bool awaits_proxy;
    bool awaits_patient;
    struct buf untried; // the remaining addresses of the round's host, each a sockaddr_storage
    struct errmsg proxy_failure; // empty if there was none
};

// Begins the first round.
void guest_dial_init(struct guest_dial *dial, const struct net_address *target, bool has_proxy,
                     bool prefers_proxy);
// Frees the addresses, and cancels the remaining attempts.
void guest_dial_release(struct guest_dial *dial);

// Copies the addresses that the round's host has, and gives them `port`.
void guest_dial_add_addresses(struct guest_dial *dial, const struct addrinfo *found, uint16_t port);
bool guest_dial_has_address(const struct guest_dial *dial);
// Removes the first untried address, which must exist.
struct sockaddr_storage guest_dial_take_address(struct guest_dial *dial);

// Returns whether the current attempt gets only a short time.
bool guest_dial_is_hurried(const struct guest_dial *dial);

// Records a failed attempt. Returns false if it was the last one. Otherwise, the next one goes to
// an untried address. If there is none, a new round has begun, whose host must be resolved.
bool guest_dial_on_failure(struct guest_dial *dial, bool was_cut_short, const char *reason);

// Describes the failure of all attempts, of which the last has failed for `reason`.
void guest_dial_describe(const struct guest_dial *dial, const struct guest_proxy *proxy,
                         const char *reason, struct errmsg *out);

#endif
