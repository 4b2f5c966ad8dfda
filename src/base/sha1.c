#include "base/sha1.h"

#include "base/nettle_compat.h"
#include "base/text.h"

#include <nettle/base16.h>
#include <nettle/sha1.h>

struct sha1_hex sha1_hex_of(struct slice bytes)
{
    struct sha1_ctx context;
    uint8_t sum[SHA1_DIGEST_SIZE];
    sha1_init(&context);
    if (bytes.length > 0)
        sha1_update(&context, bytes.length, bytes.bytes);
    NETTLE_DIGEST(sha1_digest, &context, sum);
    struct sha1_hex digest = {0};
    base16_encode_update(digest.text, sizeof sum, sum);
    return digest;
}

bool sha1_hex_parse(struct slice text, struct sha1_hex *out)
{
    if (text.length != SHA1_HEX_BYTES)
        return false;
    for (size_t i = 0; i < SHA1_HEX_BYTES; i++) {
        if (text_hex_value(text.bytes[i]) < 0)
            return false;
        out->text[i] = (char)text_lower(text.bytes[i]);
    }
    out->text[SHA1_HEX_BYTES] = '\0';
    return true;
}
