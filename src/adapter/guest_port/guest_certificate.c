#include "adapter/guest_port/guest_certificate.h"

#include "base/sha256.h"
#include "base/text.h"

#include <gnutls/abstract.h>
#include <gnutls/x509.h>

enum { SERIAL_BYTES = 16, NAME_BYTES_MAX = 64, CHAIN_LENGTH = 2 };

static const char authority_name[] = "brusio certificate authority";
static const char member_name[] = "member";
static const char guest_prefix[] = "guest ";

static gnutls_datum_t datum_of(struct slice bytes)
{
    return (gnutls_datum_t){.data = (unsigned char *)(uintptr_t)bytes.bytes,
                            .size = (unsigned)bytes.length};
}

static struct sha256 hash_of(const struct signing_key *key)
{
    return sha256_of(slice_of(key->bytes, sizeof key->bytes));
}

uint64_t guest_device_id(const struct signing_key *key)
{
    struct sha256 hash = hash_of(key);
    return sha256_head(&hash);
}

// --- conversions, whose results the caller must deinitialize even if they fail

static bool import_secret(const struct signing_secret *secret, gnutls_x509_privkey_t *out)
{
    struct signing_key key = signing_key_of(secret);
    gnutls_datum_t public = datum_of(slice_of(key.bytes, sizeof key.bytes));
    gnutls_datum_t seed = datum_of(slice_of(secret->bytes, sizeof secret->bytes));
    return gnutls_x509_privkey_init(out) == 0 &&
           gnutls_x509_privkey_import_ecc_raw(*out, GNUTLS_ECC_CURVE_ED25519, &public, NULL,
                                              &seed) == 0;
}

static bool import_certificate(struct slice der, gnutls_x509_crt_t *out)
{
    gnutls_datum_t datum = datum_of(der);
    return gnutls_x509_crt_init(out) == 0 &&
           gnutls_x509_crt_import(*out, &datum, GNUTLS_X509_FMT_DER) == 0;
}

// --- issuing

static bool set_key(gnutls_x509_crt_t certificate, const struct signing_key *key)
{
    gnutls_pubkey_t public = NULL;
    gnutls_datum_t datum = datum_of(slice_of(key->bytes, sizeof key->bytes));
    bool ok = gnutls_pubkey_init(&public) == 0 &&
              gnutls_pubkey_import_ecc_raw(public, GNUTLS_ECC_CURVE_ED25519, &datum, NULL) == 0 &&
              gnutls_x509_crt_set_pubkey(certificate, public) == 0;
    gnutls_pubkey_deinit(public);
    return ok;
}

static bool draft(const struct signing_key *key, struct slice name, bool is_authority,
                  gnutls_x509_crt_t *out)
{
    struct sha256 serial = hash_of(key);
    serial.bytes[0] = (serial.bytes[0] & 0x3f) | 0x40; // a positive number without leading zeros
    unsigned usage = is_authority ? GNUTLS_KEY_KEY_CERT_SIGN : GNUTLS_KEY_DIGITAL_SIGNATURE;
    return gnutls_x509_crt_init(out) == 0 && gnutls_x509_crt_set_version(*out, 3) == 0 &&
           gnutls_x509_crt_set_serial(*out, serial.bytes, SERIAL_BYTES) == 0 &&
           gnutls_x509_crt_set_activation_time(*out, 0) == 0 &&
           gnutls_x509_crt_set_expiration_time(*out, (time_t)-1) == 0 &&
           gnutls_x509_crt_set_dn_by_oid(*out, GNUTLS_OID_X520_COMMON_NAME, 0, name.bytes,
                                         (unsigned)name.length) == 0 &&
           set_key(*out, key) && gnutls_x509_crt_set_ca_status(*out, is_authority) == 0 &&
           gnutls_x509_crt_set_key_usage(*out, usage) == 0;
}

static bool append_der(struct buf *out, gnutls_x509_crt_t certificate)
{
    gnutls_datum_t der;
    if (gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_DER, &der) != 0)
        return false;
    buf_append_counted(out, slice_of(der.data, der.size));
    gnutls_free(der.data);
    return !out->overflown;
}

static void append_name(struct buf *out, const struct guest_identity *identity)
{
    if (identity->role == GUEST_ROLE_MEMBER) {
        buf_append_slice(out, slice_of_text(member_name));
        return;
    }
    buf_append_slice(out, slice_of_text(guest_prefix));
    text_append_hex(out, slice_of(identity->author, sizeof identity->author));
}

enum err guest_certificate_issue(const struct signing_secret *authority,
                                 const struct signing_key *subject,
                                 const struct guest_identity *identity, struct buf *chain)
{
    struct signing_key authority_key = signing_key_of(authority);
    gnutls_x509_privkey_t signer = NULL;
    gnutls_x509_crt_t issuer = NULL;
    gnutls_x509_crt_t leaf = NULL;
    struct buf name;
    buf_init(&name, NAME_BYTES_MAX);
    append_name(&name, identity);
    bool ok = import_secret(authority, &signer) &&
              draft(&authority_key, slice_of_text(authority_name), true, &issuer) &&
              gnutls_x509_crt_sign2(issuer, issuer, signer, GNUTLS_DIG_SHA512, 0) == 0 &&
              draft(subject, buf_slice(&name), false, &leaf) &&
              gnutls_x509_crt_sign2(leaf, issuer, signer, GNUTLS_DIG_SHA512, 0) == 0 &&
              append_der(chain, leaf) && append_der(chain, issuer);
    buf_release(&name);
    gnutls_x509_crt_deinit(leaf);
    gnutls_x509_crt_deinit(issuer);
    gnutls_x509_privkey_deinit(signer);
    return ok ? ERR_OK : ERR_IO;
}

// --- verifying

static bool read_key(gnutls_x509_crt_t certificate, struct signing_key *out)
{
    gnutls_ecc_curve_t curve;
    gnutls_datum_t x = {0};
    gnutls_datum_t y = {0};
    bool ok = gnutls_x509_crt_get_pk_ecc_raw(certificate, &curve, &x, &y) == 0 &&
              curve == GNUTLS_ECC_CURVE_ED25519 && x.size == sizeof out->bytes;
    if (ok)
        memcpy(out->bytes, x.data, sizeof out->bytes);
    gnutls_free(x.data);
    gnutls_free(y.data);
    return ok;
}

static bool read_role(gnutls_x509_crt_t certificate, struct guest_identity *out)
{
    char text[NAME_BYTES_MAX];
    size_t length = sizeof text;
    if (gnutls_x509_crt_get_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, 0, text,
                                      &length) != 0)
        return false;
    struct slice name = slice_of(text, length);
    struct slice prefix = slice_of_text(guest_prefix);
    if (slice_equal(name, slice_of_text(member_name))) {
        out->role = GUEST_ROLE_MEMBER;
        return true;
    }
    out->role = GUEST_ROLE_GUEST;
    return slice_begins(name, prefix) &&
           text_read_hex(slice_of(text + prefix.length, length - prefix.length), out->author,
                         sizeof out->author);
}

enum err guest_certificate_verify(const struct signing_key *authority, struct slice leaf,
                                  struct slice issuer, struct guest_identity *out)
{
    const unsigned flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS | GNUTLS_VERIFY_DO_NOT_ALLOW_SAME;
    gnutls_x509_crt_t holder = NULL;
    gnutls_x509_crt_t anchor = NULL;
    struct guest_identity identity = {0};
    struct signing_key key;
    unsigned status = 0;
    bool ok = import_certificate(issuer, &anchor) && read_key(anchor, &key) &&
              memcmp(&key, authority, sizeof key) == 0 && import_certificate(leaf, &holder) &&
              gnutls_x509_crt_verify(holder, &anchor, 1, flags, &status) == 0 && status == 0 &&
              read_key(holder, &key) && read_role(holder, &identity);
    gnutls_x509_crt_deinit(holder);
    gnutls_x509_crt_deinit(anchor);
    if (!ok)
        return ERR_DENIED;
    identity.device = guest_device_id(&key);
    *out = identity;
    return ERR_OK;
}

enum err guest_certificate_use(struct gnutls_certificate_credentials_st *credentials,
                               struct slice chain, const struct signing_secret *secret)
{
    gnutls_x509_crt_t certificates[CHAIN_LENGTH] = {NULL, NULL};
    gnutls_x509_privkey_t key = NULL;
    struct cursor in = cursor_of(chain);
    bool ok = import_certificate(cursor_counted(&in), &certificates[0]) &&
              import_certificate(cursor_counted(&in), &certificates[1]) &&
              cursor_finish(&in) == ERR_OK && import_secret(secret, &key) &&
              gnutls_certificate_set_x509_key(credentials, certificates, CHAIN_LENGTH, key) >= 0;
    for (unsigned i = 0; i < CHAIN_LENGTH; i++)
        gnutls_x509_crt_deinit(certificates[i]);
    gnutls_x509_privkey_deinit(key);
    return ok ? ERR_OK : ERR_INVALID;
}
