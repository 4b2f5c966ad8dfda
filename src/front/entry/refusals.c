#include "front/entry/refusals.h"

#include "base/log.h"
#include "front/entry/ip_address.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>

static void write_address(const struct sockaddr *address, char out[INET6_ADDRSTRLEN])
{
    union ip_address ip = ip_address_of(address);
    if (ip.any.sa_family == AF_UNSPEC ||
        inet_ntop(ip.any.sa_family, ip_address_bytes(&ip).bytes, out, INET6_ADDRSTRLEN) == NULL)
        snprintf(out, INET6_ADDRSTRLEN, "%s",
                 address->sa_family == AF_UNIX ? "a client of the Unix socket"
                                               : "an unknown address");
}

void refusals_log(struct refusals *refusals, uint64_t now_us, const struct sockaddr *address,
                  const char *who, const char *what)
{
    char host[INET6_ADDRSTRLEN];
    char others[64] = "";
    if (now_us < refusals->next_us) {
        refusals->suppressed++;
        return;
    }
    if (refusals->suppressed > 0)
        snprintf(others, sizeof others, "; %" PRIu64 " more refusals were not logged",
                 refusals->suppressed);
    write_address(address, host);
    if (who != NULL)
        log_line(LOG_WARNING, "refused %s with the token \"%s\": %s%s", host, who, what, others);
    else
        log_line(LOG_WARNING, "refused %s: %s%s", host, what, others);
    *refusals = (struct refusals){.next_us = now_us + REFUSAL_US};
}
