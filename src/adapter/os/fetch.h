// Memory that is asked for before it is needed, so that nobody waits for it then.
#ifndef BRUSIO_ADAPTER_OS_FETCH_H
#define BRUSIO_ADAPTER_OS_FETCH_H

#include <stddef.h>
#include <stdint.h>

#define FETCH_LINE_BYTES 64u

static inline void fetch(const void *bytes, size_t length)
{
    for (size_t at = 0; at < length; at += FETCH_LINE_BYTES)
        __builtin_prefetch((const uint8_t *)bytes + at);
}

#endif
