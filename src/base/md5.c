#include "base/md5.h"

#include "base/nettle_compat.h"

#include <nettle/md5.h>

struct md5 md5_of(struct slice bytes)
{
    struct md5_ctx context;
    struct md5 sum;
    md5_init(&context);
    md5_update(&context, bytes.length, bytes.bytes);
    NETTLE_DIGEST(md5_digest, &context, sum.bytes);
    return sum;
}
