// Sends status notifications to systemd. This implements sd_notify(3) without linking libsystemd.
//
// Nothing is sent unless NOTIFY_SOCKET is set.
#ifndef BRUSIO_PROG_BRUSIOD_SERVICE_H
#define BRUSIO_PROG_BRUSIOD_SERVICE_H

#include <stdint.h>

// `state` holds newline-separated assignments, such as "READY=1".
void service_notify(const char *state);

// Returns the interval at which to send "WATCHDOG=1", or 0 if systemd's watchdog is disabled.
uint64_t service_watchdog_ms(void);
void service_feed_watchdog(void);

#endif
