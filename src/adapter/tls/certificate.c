#include "adapter/tls/certificate.h"

#include "base/check.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { CHAIN_MAX = 16 };

struct certificate {
    gnutls_pcert_st chain[CHAIN_MAX];
    unsigned count;
    gnutls_privkey_t key;
    int64_t end_s;
};

static struct certificate *current;
static struct certificate *former; // for connections that are beginning

static void release(struct certificate *certificate)
{
    if (certificate == NULL)
        return;
    for (unsigned i = 0; i < certificate->count; i++)
        gnutls_pcert_deinit(&certificate->chain[i]);
    if (certificate->key != NULL)
        gnutls_privkey_deinit(certificate->key);
    free(certificate);
}

static enum err read_chain(struct certificate *certificate, const char *path, struct errmsg *detail)
{
    gnutls_datum_t text;
    gnutls_x509_crt_t chain[CHAIN_MAX];
    unsigned count = CHAIN_MAX;
    int result = gnutls_load_file(path, &text);
    if (result < 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s", path);
    result = gnutls_x509_crt_list_import(chain, &count, &text, GNUTLS_X509_FMT_PEM, 0);
    gnutls_free(text.data);
    if (result <= 0)
        return errmsg_set(detail, ERR_INVALID, "%.300s holds no certificate as PEM: %s", path,
                          gnutls_strerror(result));
    certificate->end_s = (int64_t)gnutls_x509_crt_get_expiration_time(chain[0]);
    result = gnutls_pcert_import_x509_list(certificate->chain, chain, &count, 0);
    certificate->count = result == 0 ? count : 0;
    for (unsigned i = 0; i < count; i++)
        gnutls_x509_crt_deinit(chain[i]);
    return result == 0 ? ERR_OK
                       : errmsg_set(detail, ERR_INVALID, "%.300s cannot be used: %s", path,
                                    gnutls_strerror(result));
}

static enum err read_key(struct certificate *certificate, const char *path, struct errmsg *detail)
{
    gnutls_datum_t text;
    if (gnutls_load_file(path, &text) < 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s", path);
    int result = gnutls_privkey_init(&certificate->key);
    if (result == 0)
        result =
            gnutls_privkey_import_x509_raw(certificate->key, &text, GNUTLS_X509_FMT_PEM, NULL, 0);
    gnutls_memset(text.data, 0, text.size);
    gnutls_free(text.data);
    return result == 0 ? ERR_OK
                       : errmsg_set(detail, ERR_INVALID, "%.300s holds no key as PEM: %s", path,
                                    gnutls_strerror(result));
}

// Whether what the key signs is of the certificate.
static bool is_pair(const struct certificate *certificate)
{
    gnutls_pubkey_t own;
    uint8_t ids[2][64];
    size_t sizes[2] = {sizeof ids[0], sizeof ids[1]};
    if (gnutls_pubkey_init(&own) != 0)
        return false;
    bool same = gnutls_pubkey_import_privkey(own, certificate->key, 0, 0) == 0 &&
                gnutls_pubkey_get_key_id(own, 0, ids[0], &sizes[0]) == 0 &&
                gnutls_pubkey_get_key_id(certificate->chain[0].pubkey, 0, ids[1], &sizes[1]) == 0 &&
                sizes[0] == sizes[1] && memcmp(ids[0], ids[1], sizes[0]) == 0;
    gnutls_pubkey_deinit(own);
    return same;
}

enum err certificate_load(const char *certificate_path, const char *key_path, struct errmsg *detail)
{
    struct certificate *fresh = memory_zeroed(1, sizeof *fresh);
    enum err error = read_chain(fresh, certificate_path, detail);
    if (error == ERR_OK)
        error = read_key(fresh, key_path, detail);
    if (error == ERR_OK && !is_pair(fresh))
        error = errmsg_set(detail, ERR_INVALID, "%.200s is not the key of %.200s", key_path,
                           certificate_path);
    if (error != ERR_OK) {
        release(fresh);
        return error;
    }
    release(former);
    former = current;
    current = fresh;
    return ERR_OK;
}

void certificate_release(void)
{
    release(former);
    release(current);
    former = NULL;
    current = NULL;
}

int64_t certificate_end_s(void)
{
    return current != NULL ? current->end_s : 0;
}

static int choose(gnutls_session_t session, const gnutls_datum_t *authorities, int authority_count,
                  const gnutls_pk_algorithm_t *algorithms, int algorithm_count,
                  gnutls_pcert_st **chain, unsigned *count, gnutls_privkey_t *key)
{
    (void)session;
    (void)authorities;
    (void)authority_count;
    (void)algorithms;
    (void)algorithm_count;
    CHECK(current != NULL);
    *chain = current->chain;
    *count = current->count;
    *key = current->key;
    return 0;
}

void *certificate_chooser(void)
{
    return (void *)(uintptr_t)choose;
}
