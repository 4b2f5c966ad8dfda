#include "adapter/guest_port/guest_certificate.h"

#include "testing.h"

static const struct signing_secret authority = {{1}};
static const struct signing_secret other_authority = {{2}};
static const struct signing_secret device = {{3}};

struct chain {
    struct buf bytes;
    struct slice leaf;
    struct slice issuer;
};

static struct chain issue(const struct signing_secret *issuer,
                          const struct guest_identity *identity)
{
    struct signing_key subject = signing_key_of(&device);
    struct chain chain;
    buf_init(&chain.bytes, GUEST_CHAIN_BYTES_MAX);
    assert_int_equal(guest_certificate_issue(issuer, &subject, identity, &chain.bytes), ERR_OK);
    struct cursor in = cursor_of(buf_slice(&chain.bytes));
    chain.leaf = cursor_counted(&in);
    chain.issuer = cursor_counted(&in);
    assert_int_equal(cursor_finish(&in), ERR_OK);
    return chain;
}

static enum err verify(struct slice leaf, struct slice issuer, struct guest_identity *out)
{
    struct signing_key key = signing_key_of(&authority);
    return guest_certificate_verify(&key, leaf, issuer, out);
}

TEST(test_guest_certificate__states_the_role_the_person_and_the_device)
{
    const struct guest_identity identities[] = {{.role = GUEST_ROLE_MEMBER},
                                                {.role = GUEST_ROLE_GUEST, .author = {7, 0, 255}}};
    struct signing_key key = signing_key_of(&device);
    for (unsigned i = 0; i < 2; i++) {
        struct chain chain = issue(&authority, &identities[i]);
        struct guest_identity read;
        assert_int_equal(verify(chain.leaf, chain.issuer, &read), ERR_OK);
        assert_int_equal(read.role, identities[i].role);
        assert_int_equal(read.device, guest_device_id(&key));
        assert_memory_equal(read.author, identities[i].author, GUEST_AUTHOR_BYTES);
        buf_release(&chain.bytes);
    }
}

TEST(test_guest_certificate__rejects_every_other_issuer)
{
    const struct guest_identity member = {.role = GUEST_ROLE_MEMBER};
    struct chain own = issue(&authority, &member);
    struct chain foreign = issue(&other_authority, &member);
    struct chain by_device = issue(&device, &member);
    struct guest_identity read;
    assert_int_equal(verify(foreign.leaf, foreign.issuer, &read), ERR_DENIED);
    assert_int_equal(verify(foreign.leaf, own.issuer, &read), ERR_DENIED);
    assert_int_equal(verify(by_device.leaf, own.leaf, &read), ERR_DENIED);
    assert_int_equal(verify(own.issuer, own.issuer, &read), ERR_DENIED);
    assert_int_equal(verify(slice_of(NULL, 0), own.issuer, &read), ERR_DENIED);
    buf_release(&own.bytes);
    buf_release(&foreign.bytes);
    buf_release(&by_device.bytes);
}

TEST(test_guest_certificate__rejects_a_changed_name)
{
    const struct guest_identity guest = {.role = GUEST_ROLE_GUEST};
    struct chain chain = issue(&authority, &guest);
    struct guest_identity read;
    uint8_t *name = memmem(chain.bytes.bytes, chain.bytes.length, "guest 0", 7);
    assert_non_null(name);
    name[6] = '1';
    assert_int_equal(verify(chain.leaf, chain.issuer, &read), ERR_DENIED);
    buf_release(&chain.bytes);
}
