#include "adapter/guest_port/guest_dial.h"

#include "base/check.h"

#include <netdb.h>

void guest_dial_init(struct guest_dial *dial, const struct net_address *target, bool has_proxy,
                     bool prefers_proxy)
{
    bool starts_with_proxy = has_proxy && prefers_proxy;
    *dial = (struct guest_dial){.target = *target,
                                .round = starts_with_proxy ? GUEST_ROUND_PROXY : GUEST_ROUND_DIRECT,
                                .awaits_proxy = has_proxy && !prefers_proxy,
                                .awaits_patient = starts_with_proxy};
    buf_init(&dial->untried, SIZE_MAX);
}

void guest_dial_release(struct guest_dial *dial)
{
    buf_release(&dial->untried);
    dial->awaits_proxy = dial->awaits_patient = false;
}

void guest_dial_add_addresses(struct guest_dial *dial, const struct addrinfo *found, uint16_t port)
{
    for (; found != NULL; found = found->ai_next) {
        struct sockaddr_storage address;
        net_address_choose(found, 0, port, &address);
        buf_append(&dial->untried, &address, sizeof address);
    }
}

bool guest_dial_has_address(const struct guest_dial *dial)
{
    return dial->untried.length > 0;
}

struct sockaddr_storage guest_dial_take_address(struct guest_dial *dial)
{
    struct sockaddr_storage address;
    CHECK(guest_dial_has_address(dial));
    memcpy(&address, dial->untried.bytes, sizeof address);
    buf_consume(&dial->untried, sizeof address);
    return address;
}

bool guest_dial_is_hurried(const struct guest_dial *dial)
{
    return dial->round == GUEST_ROUND_DIRECT &&
           (guest_dial_has_address(dial) || dial->awaits_proxy);
}

bool guest_dial_on_failure(struct guest_dial *dial, bool was_cut_short, const char *reason)
{
    dial->awaits_patient |= was_cut_short;
    if (dial->round == GUEST_ROUND_PROXY)
        errmsg_set(&dial->proxy_failure, ERR_NETWORK, "%s", reason);
    if (guest_dial_has_address(dial))
        return true;
    if (!dial->awaits_proxy && !dial->awaits_patient)
        return false;
    dial->round = dial->awaits_proxy ? GUEST_ROUND_PROXY : GUEST_ROUND_PATIENT;
    dial->awaits_patient &= dial->awaits_proxy;
    dial->awaits_proxy = false;
    return true;
}

void guest_dial_describe(const struct guest_dial *dial, const struct guest_proxy *proxy,
                         const char *reason, struct errmsg *out)
{
    char address[NET_ADDRESS_TEXT_BYTES];
    if (dial->proxy_failure.text[0] == '\0') {
        errmsg_set(out, ERR_NETWORK, "%s", reason);
        return;
    }
    net_address_write(&proxy->address, address);
    errmsg_set(out, ERR_NETWORK,
               "there is no direct connection, and the proxy at %.60s failed: %.150s", address,
               dial->proxy_failure.text);
}
