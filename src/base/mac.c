#include "base/mac.h"

#include "base/nettle_compat.h"

#include <nettle/hmac.h>
#include <nettle/memops.h>

struct mac mac_of(struct slice key, struct slice message)
{
    struct hmac_sha256_ctx context;
    struct mac mac;
    hmac_sha256_set_key(&context, key.length, key.bytes);
    hmac_sha256_update(&context, message.length, message.bytes);
    NETTLE_DIGEST(hmac_sha256_digest, &context, mac.bytes);
    return mac;
}

bool mac_text_equal(struct slice a, struct slice b)
{
    return a.length == b.length && memeql_sec(a.bytes, b.bytes, a.length) != 0;
}
