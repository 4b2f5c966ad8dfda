// Arbitrary bytes are never accepted as a TLS record, and a sealed record opens to the bytes that
// were sealed unless it was changed. The first two bytes choose the byte to change.
#include "adapter/net/net_tls_record.h"
#include "base/check.h"
#include "input.h"

#include <gnutls/crypto.h>

static enum err open_first(struct net_tls_cipher cipher, struct slice input,
                           struct net_tls_record *out)
{
    static uint8_t opened[NET_TLS_OPENED_BYTES];
    cipher.sequence = 0;
    return net_tls_record_open(&cipher, input, opened, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static uint8_t key_bytes[16];
    const gnutls_datum_t key = {.data = key_bytes, .size = sizeof key_bytes};
    struct cursor input = cursor_of(slice_of(bytes, length));
    size_t changed = cursor_u16_be(&input);
    struct slice plain = input_rest(&input);
    struct rope_view rest = rope_view_of(plain);
    struct net_tls_cipher cipher = {.sequence = 0};
    struct net_tls_record record;
    struct buf sealed;
    CHECK(gnutls_aead_cipher_init(&cipher.handle, GNUTLS_CIPHER_AES_128_GCM, &key) == 0);
    CHECK(open_first(cipher, plain, &record) != ERR_OK);

    buf_init(&sealed, SIZE_MAX);
    CHECK(net_tls_record_seal(&cipher, &rest, &sealed) == ERR_OK);
    CHECK(open_first(cipher, buf_slice(&sealed), &record) == ERR_OK);
    CHECK(rest.length <= plain.length);
    CHECK(record.is_data && record.sealed_bytes == sealed.length);
    CHECK(slice_equal(record.plain, slice_of(plain.bytes, plain.length - rest.length)));
    CHECK(open_first(cipher, slice_of(sealed.bytes, changed % sealed.length), &record) ==
          ERR_RETRY);
    sealed.bytes[changed % sealed.length] ^= 1;
    CHECK(open_first(cipher, buf_slice(&sealed), &record) != ERR_OK);
    buf_release(&sealed);
    net_tls_cipher_release(&cipher);
    return 0;
}
