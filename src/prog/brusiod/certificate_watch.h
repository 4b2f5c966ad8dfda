// Logs a daily warning when the TLS certificate is about to expire or has expired.
#ifndef BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H
#define BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H

#include <stdint.h>

#define CERTIFICATE_SOON_DAYS 21

struct certificate_watch {
    int64_t look_s; // time of the next check
};

// Logs the certificate expiry warning if one is due. Call it in every iteration of the event loop,
// with the wall-clock time.
void certificate_watch_poll(struct certificate_watch *watch, uint64_t wall_ms);

#endif
