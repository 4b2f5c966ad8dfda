// Values as Redis dumps them.
#include "redis_format/rdb_value.h"

#include "redis_format/rdb_packed.h"
#include "testing.h"

// Appends a string as it is, and an item of a collection as "key=value ".
static enum err print_item(void *context, const struct chunk_item *item)
{
    struct buf *out = context;
    if (item->part == CHUNK_FIELD_EXPIRY) {
        struct cursor in = cursor_of(item->value);
        buf_append_format(out, "until %u ", (unsigned)cursor_u64_be(&in));
        return ERR_OK;
    }
    if (item->key.length > 0) {
        buf_append_slice(out, item->key);
        buf_append_u8(out, '=');
    }
    buf_append_slice(out, item->value);
    if (item->key.length > 0)
        buf_append_u8(out, ' ');
    return ERR_OK;
}

static enum err read_payload(struct slice payload, struct buf *out)
{
    struct rdb_reader reader;
    struct rdb_value value = {.visit = print_item, .context = out};
    if (!rdb_payload_open(&reader, payload, 1000))
        return ERR_CORRUPT;
    rdb_value_read(&reader, rdb_read_little_endian(&reader, 1), &value);
    return reader.error;
}

static void expect(struct slice dumped, enum err error, const char *value)
{
    struct buf found;
    buf_init(&found, 1000);
    assert_int_equal(read_payload(dumped, &found), error);
    if (error == ERR_OK)
        assert_true(slice_equal(buf_slice(&found), slice_of_text(value)));
    buf_release(&found);
}

#define BYTES(literal) slice_of("" literal, sizeof(literal) - 1)

// What redis-server 7.0 answers to DUMP.
TEST(test_rdb__reads_what_redis_writes)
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

TEST(test_rdb__reads_what_it_writes)
{
    static const size_t lengths[] = {0, 1, 63, 64, 70000};
    static uint8_t bytes[70000];
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        struct buf dumped;
        struct buf found;
        memset(bytes, 'x', sizeof bytes);
        buf_init(&dumped, sizeof bytes + 64);
        buf_init(&found, sizeof bytes);
        buf_append_u8(&dumped, RDB_STRING);
        rdb_append_string(&dumped, slice_of(bytes, lengths[i]));
        rdb_payload_finish(&dumped, RDB_VERSION_REDIS_5);
        assert_int_equal(read_payload(buf_slice(&dumped), &found), ERR_OK);
        assert_true(slice_equal(buf_slice(&found), slice_of(bytes, lengths[i])));
        dumped.bytes[0] ^= 1;
        assert_int_equal(read_payload(buf_slice(&dumped), &found), ERR_CORRUPT);
        buf_release(&dumped);
        buf_release(&found);
    }
}

// Without a sum, so that the rest is looked at.
TEST(test_rdb__takes_any_bytes)
{
    expect(BYTES(""), ERR_CORRUPT, "");
    expect(BYTES("\0\3a\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\77\0\11\0\0\0\0\0\0\0\0\0"), ERR_VERSION, "");
    expect(BYTES("\4\1a\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\0\303\2\5\40\0\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
    expect(BYTES("\0\1a\377\0\0\0\0\0\0\0\0\0"), ERR_CORRUPT, "");
    expect(BYTES("\0\201\0\0\1\0\0\0\0\0\11\0\0\0\0\0\0\0\0\0"), ERR_INVALID, "");
}

#define UNCHECKED(literal) BYTES(literal "\120\0\0\0\0\0\0\0\0\0")

TEST(test_rdb__reads_every_integer_width_of_a_ziplist)
{
    expect(UNCHECKED("\15\55\55\0\0\0\52\0\0\0\10\0"
                     "\0\1a\3\375\2\376\377\3\300\0\200\4\360\0\0\200\5\320\1\0\0\1"
                     "\6\340\377\377\377\377\377\377\377\177\12\361\377"),
           ERR_INVALID, "");
    expect(UNCHECKED("\15\56\56\0\0\0\53\0\0\0\10\0"
                     "\0\1a\3\375\2\376\377\3\300\0\200\4\360\0\0\200\5\320\1\0\0\1"
                     "\6\340\377\377\377\377\377\377\377\177\12\361\377"),
           ERR_OK, "a=12 -1=-32768 -8388608=16777217 9223372036854775807=0 ");
}

// The time is 1000, so the field "b" has expired.
TEST(test_rdb__reads_a_zipmap_with_unused_bytes_and_a_long_length)
{
    expect(UNCHECKED("\11\22\2\1a\1\2x??\1b\376\1\0\0\0\0y\377"), ERR_OK, "a=x b=y ");
    expect(UNCHECKED("\11\4\1\1a\377"), ERR_INVALID, "");
}

TEST(test_rdb__reads_both_back_links_at_each_boundary)
{
    static const size_t lengths[] = {122, 16377, 16378, 16379, 2097146};
    static uint8_t bytes[2097146];
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        struct slice string = slice_of(bytes, lengths[i]);
        size_t sizes[2];
        for (enum listpack_links links = 0; links <= LISTPACK_LINKS_LONG; links++) {
            struct buf elements;
            buf_init(&elements, SIZE_MAX);
            listpack_append_string(&elements, string, links);
            listpack_append_integer(&elements, 7);
            struct packed packed = {PACKING_LISTPACK, .in = cursor_of(buf_slice(&elements))};
            assert_int_equal(packed_next(&packed).length, lengths[i]);
            assert_int_equal(packed_next_integer(&packed), 7);
            assert_int_equal(cursor_finish(&packed.in), ERR_OK);
            sizes[links] = elements.length;
            buf_release(&elements);
        }
        assert_int_equal(sizes[1] - sizes[0], lengths[i] == 16378 || lengths[i] == 2097146);
    }
}

TEST(test_rdb__leaves_out_expired_hash_fields)
{
    expect(UNCHECKED("\30\1\0\0\0\0\0\0\0\3\0\1a\1x\1\1b\1y\107\320\1c\1z"), ERR_OK,
           "a=x c=z until 2000 ");
    expect(UNCHECKED("\31\1\0\0\0\0\0\0\0\27\27\0\0\0\6\0\201a\2\201x\2\0\1\201b\2\201y\2\1\1\377"),
           ERR_OK, "a=x ");
    expect(UNCHECKED("\26\2\1a\1x\377\377\377\377\377\377\377\377\1b\1y\1\0\0\0\0\0\0\0"), ERR_OK,
           "a=x ");
}
