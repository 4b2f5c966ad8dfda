#include "adapter/guest_port/guest_enrollment.h"

#include "testing.h"

static const struct signing_secret device = {{3}};
static const uint8_t secret[GUEST_SECRET_BYTES] = {9};

TEST(test_guest_enrollment__an_application_is_valid_only_as_the_device_signed_it)
{
    struct guest_application application;
    struct buf bytes;
    buf_init(&bytes, GUEST_CREDENTIALS_BYTES_MAX);
    guest_application_encode(&bytes, secret, slice_of_text("Anna"), &device);
    assert_int_equal(guest_application_decode(buf_slice(&bytes), &application), ERR_OK);
    assert_memory_equal(application.secret, secret, sizeof secret);
    assert_true(slice_equal(application.name, slice_of_text("Anna")));
    for (size_t i = 0; i < bytes.length; i++) {
        bytes.bytes[i] ^= 1;
        assert_int_equal(guest_application_decode(buf_slice(&bytes), &application), ERR_INVALID);
        bytes.bytes[i] ^= 1;
    }
    buf_release(&bytes);
}

TEST(test_guest_enrollment__a_rejection_carries_its_error_and_reason)
{
    struct guest_admission admission;
    struct errmsg detail;
    struct buf bytes;
    buf_init(&bytes, GUEST_CREDENTIALS_BYTES_MAX);
    guest_rejection_encode(&bytes, ERR_NOT_FOUND, "it has expired");
    assert_int_equal(guest_admission_decode(buf_slice(&bytes), &admission, &detail), ERR_NOT_FOUND);
    assert_string_equal(detail.text, "it has expired");
    buf_clear(&bytes);
    guest_rejection_encode(&bytes, ERR_OK, "\033[2J");
    assert_int_equal(guest_admission_decode(buf_slice(&bytes), &admission, &detail), ERR_INVALID);
    assert_null(strchr(detail.text, '\033'));
    buf_release(&bytes);
}

TEST(test_guest_enrollment__credentials_are_read_whole_or_not_at_all)
{
    const struct guest_credentials written = {
        .authority = {{1}},
        .device = device,
        .addresses = slice_of_text("a:1,b:2"),
        .admission = {.person = 70000, .author = {{5}}, .chain = slice_of_text("chain")}};
    struct guest_credentials read;
    struct buf bytes;
    buf_init(&bytes, GUEST_CREDENTIALS_BYTES_MAX);
    guest_credentials_encode(&bytes, &written);
    assert_int_equal(guest_credentials_decode(buf_slice(&bytes), &read), ERR_OK);
    assert_int_equal(read.admission.person, 70000);
    assert_memory_equal(&read.device, &device, sizeof device);
    assert_true(slice_equal(read.addresses, written.addresses));
    assert_true(slice_equal(read.admission.chain, written.admission.chain));
    for (size_t length = 0; length < bytes.length; length++)
        assert_int_equal(guest_credentials_decode(slice_of(bytes.bytes, length), &read),
                         ERR_CORRUPT);
    bytes.bytes[strlen("brusio guest\n")]++;
    assert_int_equal(guest_credentials_decode(buf_slice(&bytes), &read), ERR_VERSION);
    buf_release(&bytes);
}
