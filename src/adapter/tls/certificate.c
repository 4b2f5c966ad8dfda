#include "adapter/tls/certificate.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/sha256.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { CHAIN_MAX = 16 };

struct source_file {
    char *path;         // owned
    struct stat status; // from before the file was read
};

struct certificate {
    struct source_file chain_file;
    struct source_file key_file;
    gnutls_x509_crt_t chain[CHAIN_MAX];
    unsigned count;
    gnutls_x509_privkey_t key;
    int64_t expiry_s;
};

static struct certificate *current;
static pthread_mutex_t current_lock = PTHREAD_MUTEX_INITIALIZER;

static void release(struct certificate *certificate)
{
    if (certificate == NULL)
        return;
    for (unsigned i = 0; i < certificate->count; i++)
        gnutls_x509_crt_deinit(certificate->chain[i]);
    if (certificate->key != NULL)
        gnutls_x509_privkey_deinit(certificate->key);
    free(certificate->chain_file.path);
    free(certificate->key_file.path);
    free(certificate);
}

static void replace_current(struct certificate *certificate)
{
    CHECK(pthread_mutex_lock(&current_lock) == 0);
    release(current);
    current = certificate;
    CHECK(pthread_mutex_unlock(&current_lock) == 0);
}

static enum err read_chain(struct certificate *certificate, const char *path, struct errmsg *detail)
{
    gnutls_datum_t text;
    unsigned count = CHAIN_MAX;
    if (gnutls_load_file(path, &text) < 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", path, strerror(errno));
    int result =
        gnutls_x509_crt_list_import(certificate->chain, &count, &text, GNUTLS_X509_FMT_PEM, 0);
    gnutls_free(text.data);
    if (result <= 0)
        return errmsg_set(detail, ERR_INVALID, "%.300s contains no PEM certificate: %s", path,
                          gnutls_strerror(result));
    certificate->count = count;
    certificate->expiry_s = (int64_t)gnutls_x509_crt_get_expiration_time(certificate->chain[0]);
    return ERR_OK;
}

static enum err read_key(struct certificate *certificate, const char *path, struct errmsg *detail)
{
    gnutls_datum_t text;
    if (gnutls_load_file(path, &text) < 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", path, strerror(errno));
    int result = gnutls_x509_privkey_init(&certificate->key);
    if (result == 0)
        result = gnutls_x509_privkey_import2(certificate->key, &text, GNUTLS_X509_FMT_PEM, NULL, 0);
    gnutls_memset(text.data, 0, text.size);
    gnutls_free(text.data);
    return result == 0 ? ERR_OK
                       : errmsg_set(detail, ERR_INVALID, "%.300s contains no PEM private key: %s",
                                    path, gnutls_strerror(result));
}

static bool key_matches(const struct certificate *certificate)
{
    uint8_t ids[2][64];
    size_t sizes[2] = {sizeof ids[0], sizeof ids[1]};
    return gnutls_x509_privkey_get_key_id(certificate->key, 0, ids[0], &sizes[0]) == 0 &&
           gnutls_x509_crt_get_key_id(certificate->chain[0], 0, ids[1], &sizes[1]) == 0 &&
           sizes[0] == sizes[1] && memcmp(ids[0], ids[1], sizes[0]) == 0;
}

static void remember_file(const char *path, struct source_file *out)
{
    out->path = memory_copy(path, strlen(path) + 1);
    (void)stat(path, &out->status); // reading the file reports the error
}

static bool has_changed(const struct source_file *file)
{
    const struct stat *old = &file->status;
    struct stat now;
    return stat(file->path, &now) != 0 || now.st_ino != old->st_ino ||
           now.st_size != old->st_size || now.st_ctim.tv_sec != old->st_ctim.tv_sec ||
           now.st_ctim.tv_nsec != old->st_ctim.tv_nsec;
}

bool certificate_has_changed_files(void)
{
    return has_changed(&current->chain_file) || has_changed(&current->key_file);
}

enum err certificate_reload(struct errmsg *detail)
{
    return certificate_load(current->chain_file.path, current->key_file.path, detail);
}

enum err certificate_load(const char *certificate_path, const char *key_path, struct errmsg *detail)
{
    struct certificate *fresh = memory_zeroed(1, sizeof *fresh);
    remember_file(certificate_path, &fresh->chain_file);
    remember_file(key_path, &fresh->key_file);
    enum err error = read_chain(fresh, certificate_path, detail);
    if (error == ERR_OK)
        error = read_key(fresh, key_path, detail);
    if (error == ERR_OK && !key_matches(fresh))
        error = errmsg_set(detail, ERR_INVALID,
                           "the private key %.200s does not match the certificate %.200s", key_path,
                           certificate_path);
    if (error != ERR_OK) {
        release(fresh);
        return error;
    }
    replace_current(fresh);
    return ERR_OK;
}

void certificate_release(void)
{
    replace_current(NULL);
}

int64_t certificate_expiry_s(void)
{
    return current != NULL ? current->expiry_s : 0;
}

void certificate_append_pin(struct buf *out)
{
    gnutls_pubkey_t key;
    gnutls_datum_t encoded;
    // The certificate was parsed when it was loaded, so only memory can be lacking.
    CHECK(gnutls_pubkey_init(&key) == 0);
    CHECK(gnutls_pubkey_import_x509(key, current->chain[0], 0) == 0);
    CHECK(gnutls_pubkey_export2(key, GNUTLS_X509_FMT_DER, &encoded) == 0);
    struct sha256 hash = sha256_of(slice_of(encoded.data, encoded.size));
    buf_append_format(out, "sha256//");
    base64_append(out, slice_of(hash.bytes, sizeof hash.bytes));
    gnutls_free(encoded.data);
    gnutls_pubkey_deinit(key);
}

static bool copy_current(gnutls_pcert_st **chain, unsigned *count, gnutls_privkey_t *key)
{
    CHECK(current != NULL);
    if (gnutls_privkey_init(key) != 0)
        return false;
    *count = current->count;
    *chain = gnutls_calloc(*count, sizeof **chain);
    if (*chain != NULL &&
        gnutls_privkey_import_x509(*key, current->key, GNUTLS_PRIVKEY_IMPORT_COPY) == 0 &&
        gnutls_pcert_import_x509_list(*chain, current->chain, count, 0) == 0)
        return true;
    gnutls_free(*chain);
    gnutls_privkey_deinit(*key);
    return false;
}

bool certificate_copy(gnutls_pcert_st **chain, unsigned *count, gnutls_privkey_t *key)
{
    CHECK(pthread_mutex_lock(&current_lock) == 0);
    bool is_copied = copy_current(chain, count, key);
    CHECK(pthread_mutex_unlock(&current_lock) == 0);
    return is_copied;
}
