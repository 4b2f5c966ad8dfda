#include "prog/brusiod/certificate_watch.h"

#include "adapter/tls/certificate.h"
#include "base/log.h"

#include <inttypes.h>

enum { DAY_S = 24 * 3600, FILES_PERIOD_S = 5 };

// The two files may be replaced one after the other, so a failed load is retried.
static void follow_files(struct certificate_watch *watch)
{
    struct errmsg detail;
    bool had_failed = watch->has_failed;
    bool has_changed = certificate_has_changed_files();
    watch->has_failed = has_changed && certificate_reload(&detail) != ERR_OK;
    if (watch->has_failed && !had_failed) {
        log_line(
            LOG_WARNING,
            "cannot load the changed TLS certificate, so the previous one remains in effect: %s",
            detail.text);
    } else if (has_changed && !watch->has_failed) {
        log_line(LOG_INFO, "loaded the changed TLS certificate");
        watch->look_s = 0;
    }
}

static void check_expiry(struct certificate_watch *watch, int64_t now_s)
{
    int64_t left_s = certificate_expiry_s() - now_s;
    watch->look_s = now_s + (left_s > 0 && left_s < DAY_S ? left_s : DAY_S);
    if (left_s <= 0)
        log_line(LOG_ERROR, "the TLS certificate has expired and clients will reject it: renew it");
    else if (left_s < CERTIFICATE_SOON_DAYS * DAY_S)
        log_line(LOG_WARNING, "the TLS certificate expires in %" PRId64 " days: renew it",
                 left_s / DAY_S);
}

void certificate_watch_poll(struct certificate_watch *watch, uint64_t wall_ms)
{
    int64_t now_s = (int64_t)(wall_ms / 1000);
    if (certificate_expiry_s() == 0)
        return;
    if (now_s / FILES_PERIOD_S != watch->files_period)
        follow_files(watch);
    watch->files_period = now_s / FILES_PERIOD_S;
    if (now_s >= watch->look_s)
        check_expiry(watch, now_s);
}
