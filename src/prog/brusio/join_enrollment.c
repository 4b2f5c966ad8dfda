#include "prog/brusio/join_enrollment.h"

#include "adapter/guest_port/guest_call.h"
#include "adapter/guest_port/guest_enrollment.h"
#include "base/text.h"
#include "cli/util/file.h"

#include <stdio.h>

_Static_assert(INVITATION_LINK_SECRET_BYTES == GUEST_SECRET_BYTES, "a link has the whole secret");

// Reads and decodes the guest credentials file at `path`. `out` points into the buffer `bytes`.
static enum err load(const char *path, struct buf *bytes, struct guest_credentials *out,
                     struct errmsg *detail)
{
    enum err error = file_read(bytes, path, detail);
    if (error != ERR_OK)
        return error;
    error = guest_credentials_decode(buf_slice(bytes), out);
    return error == ERR_OK
               ? ERR_OK
               : errmsg_set(detail, error, "cannot read %.400s: %s", path, err_sentence(error));
}

static enum err save(const char *path, const struct guest_credentials *credentials,
                     struct errmsg *detail)
{
    struct buf bytes;
    buf_init(&bytes, GUEST_CREDENTIALS_BYTES_MAX);
    guest_credentials_encode(&bytes, credentials);
    enum err error = file_write(path, buf_slice(&bytes), 0600, detail);
    buf_release(&bytes);
    return error;
}

static enum err create_device(const char *path, struct guest_credentials *out,
                              struct errmsg *detail)
{
    char hex[2 * SIGNING_SECRET_BYTES + 1];
    enum err error = file_random_hex(hex, SIGNING_SECRET_BYTES, detail);
    if (error != ERR_OK)
        return error;
    (void)text_read_hex(slice_of_text(hex), out->device.bytes, SIGNING_SECRET_BYTES);
    return save(path, out, detail);
}

static bool is_loopback(struct slice addresses)
{
    return text_begins(addresses, "127.") || text_begins(addresses, "[::1]") ||
           text_begins(addresses, "localhost:");
}

// Returns whether this result makes it pointless to try the next address in the invitation. After
// other errors, such as an unreachable or overloaded node, another node may still succeed.
static bool is_final(enum err error)
{
    return error == ERR_OK || error == ERR_NOT_FOUND || error == ERR_INVALID ||
           error == ERR_TOO_LARGE;
}

// Sends the request to redeem the invitation to each address in the link, until one gives a
// definitive answer. If none does, returns the error from the first address. `out` points into
// `reply`.
static enum err apply(const struct invitation_link *link, struct slice application,
                      struct buf *reply, struct guest_admission *out, struct errmsg *detail)
{
    char addresses[sizeof link->addresses];
    char *rest = NULL;
    enum err first = ERR_OK;
    memcpy(addresses, link->addresses, sizeof addresses);
    for (const char *address = strtok_r(addresses, ",", &rest); address != NULL;
         address = strtok_r(NULL, ",", &rest)) {
        struct errmsg problem = {""};
        buf_clear(reply);
        enum err error = guest_call(&link->authority, address, application, reply, &problem);
        if (error == ERR_OK)
            error = guest_admission_decode(buf_slice(reply), out, &problem);
        const char *hint = error == ERR_NETWORK && is_loopback(slice_of_text(address))
                               ? "; the link works only on the computer of the inviting node, "
                                 "unless that node sets --guest-listen"
                               : "";
        if (first == ERR_OK || is_final(error))
            first = errmsg_set(detail, error, "cannot accept the invitation: %.300s%s",
                               problem.text, hint);
        if (is_final(error))
            return error;
    }
    return first != ERR_OK ? first
                           : errmsg_set(detail, ERR_INVALID, "the invitation link has no address");
}

enum err join_enroll(const char *data_directory, const struct invitation_link *link,
                     struct slice name, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    struct guest_credentials credentials = {.authority = link->authority};
    struct buf file, application, reply;
    buf_init(&file, GUEST_CREDENTIALS_BYTES_MAX);
    buf_init(&application, GUEST_CREDENTIALS_BYTES_MAX);
    buf_init(&reply, GUEST_CREDENTIALS_BYTES_MAX);
    enum err error = file_path(path, detail, "%s/%s", data_directory, GUEST_CREDENTIALS_FILE);
    if (error == ERR_OK)
        error = load(path, &file, &credentials, detail);
    bool is_foreign = memcmp(&credentials.authority, &link->authority, SIGNING_KEY_BYTES) != 0;
    if (error == ERR_NOT_FOUND ||
        (error == ERR_OK && is_foreign && credentials.admission.person == 0)) {
        credentials.authority = link->authority;
        error = create_device(path, &credentials, detail);
    } else if (error == ERR_OK && is_foreign) {
        error = errmsg_set(detail, ERR_FOREIGN,
                           "the directory holds a guest of another cluster: choose another --dir");
    }
    if (error != ERR_OK)
        goto done;
    guest_application_encode(&application, link->secret, name, &credentials.device);
    error = apply(link, buf_slice(&application), &reply, &credentials.admission, detail);
    credentials.addresses = slice_of_text(link->addresses);
    if (error == ERR_OK)
        error = save(path, &credentials, detail);
done:
    buf_release(&file);
    buf_release(&application);
    buf_release(&reply);
    return error;
}

enum err join_inspect(const char *data_directory, bool *is_local, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    struct guest_credentials credentials = {.admission.person = 0};
    struct buf file;
    buf_init(&file, GUEST_CREDENTIALS_BYTES_MAX);
    enum err error = file_path(path, detail, "%s/%s", data_directory, GUEST_CREDENTIALS_FILE);
    if (error == ERR_OK)
        error = load(path, &file, &credentials, detail);
    if (error == ERR_OK && credentials.admission.person == 0)
        error = ERR_NOT_FOUND;
    *is_local = is_loopback(credentials.addresses);
    buf_release(&file);
    return error;
}
