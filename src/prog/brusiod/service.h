// What the process tells systemd, or whoever else started it: sd_notify(3) without its library.
//
// Does nothing when nobody asked for it, by the variables NOTIFY_SOCKET and WATCHDOG_USEC.
#ifndef BRUSIO_PROG_BRUSIOD_SERVICE_H
#define BRUSIO_PROG_BRUSIOD_SERVICE_H

#include <stdint.h>

// `state` as "READY=1"; several are separated by line ends.
void service_tell(const char *state);

// How often "WATCHDOG=1" is to be told; 0: never.
uint64_t service_watchdog_ms(void);

#endif
