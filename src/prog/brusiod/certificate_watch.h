// Says in the log, once a day, that the certificate ends soon.
#ifndef BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H
#define BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H

#include <stdint.h>

#define CERTIFICATE_SOON_DAYS 21

struct certificate_watch {
    int64_t look_s; // not before
};

// In each turn of the loop, with the time of day.
void certificate_watch_look(struct certificate_watch *watch, uint64_t wall_ms);

#endif
