// Hides the API change between Nettle 3 and Nettle 4, whose *_digest functions take no length.
#ifndef BRUSIO_BASE_NETTLE_COMPAT_H
#define BRUSIO_BASE_NETTLE_COMPAT_H

#include <nettle/version.h>

// Calls a *_digest function of Nettle. `array` must have exactly the size of the digest.
#if NETTLE_VERSION_MAJOR >= 4
#define NETTLE_DIGEST(function, context, array) function(context, array)
#else
#define NETTLE_DIGEST(function, context, array) function(context, sizeof(array), array)
#endif

#endif
