// Reloads the TLS certificate when its files change, and logs a daily warning when it is about to
// expire or has expired.
#ifndef BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H
#define BRUSIO_PROG_BRUSIOD_CERTIFICATE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#define CERTIFICATE_SOON_DAYS 21

struct certificate_watch {
    int64_t look_s;       // time of the next check of the expiry
    int64_t files_period; // in which the files were last checked
    bool has_failed;      // the log says that the changed files cannot be loaded
};

// Call it in every iteration of the event loop, with the wall-clock time.
void certificate_watch_poll(struct certificate_watch *watch, uint64_t wall_ms);

#endif
