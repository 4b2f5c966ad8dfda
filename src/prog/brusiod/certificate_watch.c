#include "prog/brusiod/certificate_watch.h"

#include "adapter/tls/certificate.h"
#include "base/log.h"

#include <inttypes.h>

enum { DAY_S = 24 * 3600 };

void certificate_watch_poll(struct certificate_watch *watch, uint64_t wall_ms)
{
    int64_t now_s = (int64_t)(wall_ms / 1000);
    int64_t left_s = certificate_expiry_s() - now_s;
    if (certificate_expiry_s() == 0 || now_s < watch->look_s)
        return;
    watch->look_s = now_s + DAY_S;
    if (left_s <= 0)
        log_line(
            LOG_ERROR,
            "the TLS certificate has expired and clients will reject it: renew it and send SIGHUP");
    else if (left_s < CERTIFICATE_SOON_DAYS * DAY_S)
        log_line(LOG_WARNING,
                 "the TLS certificate expires in %" PRId64 " days: renew it and send SIGHUP",
                 left_s / DAY_S);
}
