#include "adapter/net/net_tls_record.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

enum {
    HEADER_BYTES = 5, // the content type, the legacy version and the length
    TAG_BYTES = 16,   // of each cipher that net_tls.c allows
    SEQUENCE_BYTES = 8,
    APPLICATION_DATA = 23,
    LEGACY_VERSION = 0x0303,
    PARTS_MAX = 64
};

void net_tls_cipher_release(struct net_tls_cipher *cipher)
{
    if (cipher->handle != NULL)
        gnutls_aead_cipher_deinit(cipher->handle);
    gnutls_memset(cipher, 0, sizeof *cipher);
}

enum err net_tls_cipher_load(struct net_tls_cipher *cipher, gnutls_session_t session,
                             enum net_tls_direction direction)
{
    gnutls_datum_t iv;
    gnutls_datum_t key;
    gnutls_aead_cipher_hd_t handle;
    uint8_t sequence[SEQUENCE_BYTES];
    net_tls_cipher_release(cipher);
    if (gnutls_record_get_state(session, direction == NET_TLS_READING, NULL, &iv, &key, sequence) !=
            0 ||
        iv.size != sizeof cipher->iv ||
        gnutls_aead_cipher_init(&handle, gnutls_cipher_get(session), &key) != 0)
        return ERR_IO;
    struct cursor in = cursor_of(slice_of(sequence, sizeof sequence));
    cipher->handle = handle;
    cipher->sequence = cursor_u64_be(&in);
    memcpy(cipher->iv, iv.data, sizeof cipher->iv);
    return ERR_OK;
}

enum err net_tls_set_sequence(gnutls_session_t session, enum net_tls_direction direction,
                              uint64_t sequence)
{
    uint8_t bytes[SEQUENCE_BYTES];
    put_be(bytes, sizeof bytes, sequence);
    return gnutls_record_set_state(session, direction == NET_TLS_READING, bytes) == 0 ? ERR_OK
                                                                                      : ERR_IO;
}

static void next_nonce(struct net_tls_cipher *cipher, uint8_t nonce[NET_TLS_NONCE_BYTES])
{
    memset(nonce, 0, NET_TLS_NONCE_BYTES);
    put_be(nonce + NET_TLS_NONCE_BYTES - SEQUENCE_BYTES, SEQUENCE_BYTES, cipher->sequence++);
    for (unsigned i = 0; i < NET_TLS_NONCE_BYTES; i++)
        nonce[i] ^= cipher->iv[i];
}

static giovec_t part_of(struct slice slice)
{
    return (giovec_t){.iov_base = (void *)(uintptr_t)slice.bytes, .iov_len = slice.length};
}

enum err net_tls_record_seal(struct net_tls_cipher *cipher, struct rope_view *plain,
                             struct buf *out)
{
    static const uint8_t type = APPLICATION_DATA;
    giovec_t parts[PARTS_MAX + 1];
    uint8_t nonce[NET_TLS_NONCE_BYTES];
    size_t length = 0;
    int count = 0;
    for (; plain->length > 0 && length < NET_TLS_RECORD_BYTES && count < PARTS_MAX; count++) {
        parts[count] = part_of(rope_view_next(plain, NET_TLS_RECORD_BYTES - length).slice);
        length += parts[count].iov_len;
    }
    parts[count++] = part_of(slice_of(&type, sizeof type));
    length += sizeof type + TAG_BYTES;
    uint8_t *record = buf_extend(out, HEADER_BYTES + length);
    if (record == NULL)
        return ERR_IO;
    record[0] = APPLICATION_DATA;
    put_be(record + 1, 2, LEGACY_VERSION);
    put_be(record + 3, 2, length);
    giovec_t header = part_of(slice_of(record, HEADER_BYTES));
    next_nonce(cipher, nonce);
    int result =
        gnutls_aead_cipher_encryptv(cipher->handle, nonce, sizeof nonce, &header, 1, TAG_BYTES,
                                    parts, count, record + HEADER_BYTES, &length);
    return result == 0 ? ERR_OK : ERR_IO;
}

enum err net_tls_record_open(struct net_tls_cipher *cipher, struct slice input, uint8_t *into,
                             struct net_tls_record *out)
{
    struct cursor in = cursor_of(input);
    uint8_t outer_type = cursor_u8(&in);
    (void)cursor_u16_be(&in); // the tag authenticates the legacy version
    size_t sealed_length = cursor_u16_be(&in);
    if (in.failed)
        return ERR_RETRY;
    if (outer_type != APPLICATION_DATA || sealed_length <= TAG_BYTES ||
        sealed_length > NET_TLS_OPENED_BYTES + TAG_BYTES)
        return ERR_INVALID;
    struct slice sealed = cursor_bytes(&in, sealed_length);
    if (in.failed)
        return ERR_RETRY;
    uint8_t nonce[NET_TLS_NONCE_BYTES];
    size_t length = sealed.length - TAG_BYTES;
    next_nonce(cipher, nonce);
    if (gnutls_aead_cipher_decrypt(cipher->handle, nonce, sizeof nonce, input.bytes, HEADER_BYTES,
                                   TAG_BYTES, sealed.bytes, sealed.length, into, &length) != 0)
        return ERR_INVALID;
    // The content is followed by its type, which is not zero, and then by zeros as padding.
    while (length > 0 && into[length - 1] == 0)
        length--;
    if (length == 0)
        return ERR_INVALID;
    *out = (struct net_tls_record){.sealed_bytes = HEADER_BYTES + sealed.length,
                                   .is_data = into[length - 1] == APPLICATION_DATA,
                                   .plain = slice_of(into, length - 1)};
    return ERR_OK;
}
