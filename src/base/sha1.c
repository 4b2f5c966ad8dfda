#include "base/sha1.h"

#include "base/nettle_compat.h"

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
        uint8_t byte = text.bytes[i];
        if (byte >= 'A' && byte <= 'F')
            byte += 'a' - 'A';
        if ((byte < '0' || byte > '9') && (byte < 'a' || byte > 'f'))
            return false;
        out->text[i] = (char)byte;
    }
    out->text[SHA1_HEX_BYTES] = '\0';
    return true;
}
