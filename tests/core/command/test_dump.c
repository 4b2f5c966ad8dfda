// Values as Redis dumps them.
#include "core/command/dump.h"

#include "testing.h"

static void expect(struct slice dumped, enum err error, const char *value)
{
    struct buf found;
    buf_init(&found, 1000);
    assert_int_equal(dump_read(dumped, &found), error);
    if (error == ERR_OK)
        assert_true(slice_equal(buf_slice(&found), slice_of_text(value)));
    buf_release(&found);
}

#define BYTES(literal) slice_of("" literal, sizeof(literal) - 1)

// What redis-server 7.0 answers to DUMP.
TEST(test_dump__reads_what_redis_writes)
{
    expect(BYTES("\000\003\141\142\143\012\000\331\254\060\075\101\162\242\342"), ERR_OK, "abc");
    expect(BYTES("\000\300\014\012\000\074\052\370\121\134\004\274\325"), ERR_OK, "12");
    expect(BYTES("\000\302\025\315\133\007\012\000\244\267\311\011\340\351\067\236"), ERR_OK,
           "123456789");
    char many[101] = {0};
    memset(many, 'a', 100);
    expect(BYTES("\000\303\011\100\144\001\141\141\340\127\000\001\141\141\012\000\350\243"
                 "\265\007\260\155\362\161"),
           ERR_OK, many);
    expect(BYTES("\000\303\033\046\015\164\157\040\142\145\040\157\162\040\156\157\164\040"
                 "\164\100\014\000\054\200\006\340\002\023\001\142\145\012\000\352\273\342"
                 "\304\024\233\115\345"),
           ERR_OK, "to be or not to be, to be or not to be");
}

TEST(test_dump__reads_what_it_writes)
{
    static const size_t lengths[] = {0, 1, 63, 64, 70000};
    static uint8_t bytes[70000];
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        struct buf dumped;
        struct buf found;
        memset(bytes, 'x', sizeof bytes);
        buf_init(&dumped, sizeof bytes + 64);
        buf_init(&found, sizeof bytes);
        dump_write(&dumped, slice_of(bytes, lengths[i]));
        assert_int_equal(dump_read(buf_slice(&dumped), &found), ERR_OK);
        assert_true(slice_equal(buf_slice(&found), slice_of(bytes, lengths[i])));
        dumped.bytes[0] ^= 1;
        assert_int_equal(dump_read(buf_slice(&dumped), &found), ERR_CORRUPT);
        buf_release(&dumped);
        buf_release(&found);
    }
}

// Without a sum, so that the rest is looked at.
TEST(test_dump__takes_any_bytes)
{
    expect(BYTES(""), ERR_CORRUPT, "");
    expect(BYTES("\0\3a\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\4\1a\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\0\303\2\5\40\0\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\0\1a\377\0\0\0\0\0\0\0\0\0"), ERR_CORRUPT, "");
    expect(BYTES("\0\201\0\0\1\0\0\0\0\0\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
}
