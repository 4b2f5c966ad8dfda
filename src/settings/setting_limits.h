// The limits, choices and defaults that both a row of settings.def and another module need.
#ifndef BRUSIO_SETTINGS_SETTING_LIMITS_H
#define BRUSIO_SETTINGS_SETTING_LIMITS_H

#include <stdint.h>

#define IO_THREADS_MAX 64
#define MEMORY_BYTES_MIN (UINT64_C(16) << 20)
#define RESP_CLIENTS_MAX 100000
#define SENTINEL_NAME_DEFAULT "mymaster"

// The values of --redis-outage.
enum outage_mode { OUTAGE_ERROR, OUTAGE_CLOSE, OUTAGE_AUTO };

#endif
