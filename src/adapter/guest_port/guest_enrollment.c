#include "adapter/guest_port/guest_enrollment.h"

#include "base/text.h"

// The first byte of each message.
enum { APPLICATION = 0xe0, ADMISSION = 0xe1, REJECTION = 0xe2 };
enum { CREDENTIALS_FORMAT = 1 };

static const char application_domain[] = "brusio guest application 1";
static const char credentials_magic[] = "brusio guest\n";

static void read_bytes(struct cursor *in, void *out, size_t length)
{
    struct slice bytes = cursor_bytes(in, length);
    if (!in->failed)
        memcpy(out, bytes.bytes, length);
}

// --- applications

// Returns the bytes that a device signs when it redeems an invitation. The caller releases them.
static struct buf signed_bytes(const uint8_t secret[GUEST_SECRET_BYTES], struct slice name)
{
    struct buf bytes;
    buf_init(&bytes, sizeof application_domain + GUEST_SECRET_BYTES + name.length);
    buf_append_slice(&bytes, slice_of_text(application_domain));
    buf_append(&bytes, secret, GUEST_SECRET_BYTES);
    buf_append_slice(&bytes, name);
    return bytes;
}

void guest_application_encode(struct buf *out, const uint8_t secret[GUEST_SECRET_BYTES],
                              struct slice name, const struct signing_secret *device)
{
    struct buf bytes = signed_bytes(secret, name);
    struct signing_key key = signing_key_of(device);
    struct signature signature = signing_sign(device, buf_slice(&bytes));
    buf_release(&bytes);
    buf_append_u8(out, APPLICATION);
    buf_append(out, secret, GUEST_SECRET_BYTES);
    buf_append(out, key.bytes, sizeof key.bytes);
    buf_append(out, signature.bytes, sizeof signature.bytes);
    buf_append_counted(out, name);
}

enum err guest_application_decode(struct slice message, struct guest_application *out)
{
    struct cursor in = cursor_of(message);
    struct signature signature;
    if (cursor_u8(&in) != APPLICATION)
        return ERR_INVALID;
    read_bytes(&in, out->secret, sizeof out->secret);
    read_bytes(&in, out->device.bytes, sizeof out->device.bytes);
    read_bytes(&in, signature.bytes, sizeof signature.bytes);
    out->name = cursor_counted(&in);
    if (cursor_finish(&in) != ERR_OK || out->name.length > GUEST_NAME_BYTES_MAX)
        return ERR_INVALID;
    struct buf bytes = signed_bytes(out->secret, out->name);
    bool is_signed = signing_verify(&out->device, buf_slice(&bytes), &signature);
    buf_release(&bytes);
    return is_signed ? ERR_OK : ERR_INVALID;
}

// --- replies

static void append_admission(struct buf *out, const struct guest_admission *admission)
{
    buf_append_varint(out, admission->person);
    buf_append(out, admission->author.bytes, sizeof admission->author.bytes);
    buf_append(out, admission->beacon_key, sizeof admission->beacon_key);
    buf_append_counted(out, admission->chain);
}

static void read_admission(struct cursor *in, struct guest_admission *out)
{
    out->person = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    read_bytes(in, out->author.bytes, sizeof out->author.bytes);
    read_bytes(in, out->beacon_key, sizeof out->beacon_key);
    out->chain = cursor_counted(in);
    if (out->chain.length > GUEST_CHAIN_BYTES_MAX)
        in->failed = true;
}

void guest_admission_encode(struct buf *out, const struct guest_admission *admission)
{
    buf_append_u8(out, ADMISSION);
    append_admission(out, admission);
}

// The error is sent by name, because error numbers differ between releases.
void guest_rejection_encode(struct buf *out, enum err error, const char *reason)
{
    buf_append_u8(out, REJECTION);
    buf_append_counted(out, slice_of_text(err_name(error)));
    buf_append_counted(out, slice_of_text(reason));
}

static enum err error_named(struct slice name)
{
    for (unsigned error = ERR_OK + 1; error < ERR_COUNT; error++)
        if (slice_equal(name, slice_of_text(err_name((enum err)error))))
            return (enum err)error;
    return ERR_INVALID;
}

enum err guest_admission_decode(struct slice message, struct guest_admission *out,
                                struct errmsg *detail)
{
    struct cursor in = cursor_of(message);
    uint8_t kind = cursor_u8(&in);
    if (kind == ADMISSION) {
        read_admission(&in, out);
        if (cursor_finish(&in) == ERR_OK && out->person != 0)
            return ERR_OK;
    } else if (kind == REJECTION) {
        struct slice name = cursor_counted(&in);
        struct slice reason = cursor_counted(&in);
        if (cursor_finish(&in) == ERR_OK && reason.length > 0 &&
            text_is_clean(reason, "", NULL, NULL))
            return errmsg_set(detail, error_named(name), "%.*s", (int)reason.length,
                              (const char *)reason.bytes);
    }
    return errmsg_set(detail, ERR_INVALID, "the member sent a malformed reply");
}

// --- the credentials file

void guest_credentials_encode(struct buf *out, const struct guest_credentials *credentials)
{
    buf_append_slice(out, slice_of_text(credentials_magic));
    buf_append_u8(out, CREDENTIALS_FORMAT);
    buf_append(out, credentials->authority.bytes, sizeof credentials->authority.bytes);
    buf_append(out, credentials->device.bytes, sizeof credentials->device.bytes);
    buf_append_counted(out, credentials->addresses);
    append_admission(out, &credentials->admission);
}

enum err guest_credentials_decode(struct slice bytes, struct guest_credentials *out)
{
    struct slice magic = slice_of_text(credentials_magic);
    struct cursor in = cursor_of(bytes);
    if (!slice_equal(cursor_bytes(&in, magic.length), magic))
        return ERR_CORRUPT;
    uint8_t format = cursor_u8(&in);
    if (format != CREDENTIALS_FORMAT)
        return format > CREDENTIALS_FORMAT ? ERR_VERSION : ERR_CORRUPT;
    read_bytes(&in, out->authority.bytes, sizeof out->authority.bytes);
    read_bytes(&in, out->device.bytes, sizeof out->device.bytes);
    out->addresses = cursor_counted(&in);
    read_admission(&in, &out->admission);
    return cursor_finish(&in) == ERR_OK && out->addresses.length <= GUEST_ADDRESSES_BYTES_MAX
               ? ERR_OK
               : ERR_CORRUPT;
}
