#include "cli/keyfile/repeated_keys.h"

#include "testing.h"

TEST(test_repeated_keys__only_the_last_row_of_a_key_remains)
{
    enum { KEYS = 5000, ROWS = 12000 };
    struct repeated_keys keys = {0};
    for (uint64_t row = 0; row < ROWS; row++) {
        uint64_t key = row % KEYS;
        assert_int_equal(repeated_keys_add(&keys, slice_of(&key, sizeof key), row), ERR_OK);
    }
    assert_int_equal(repeated_keys_add(&keys, slice_of_text("once"), ROWS), ERR_OK);
    for (uint64_t row = 0; row < ROWS; row++) {
        uint64_t key = row % KEYS;
        assert_int_equal(repeated_keys_is_replaced(&keys, slice_of(&key, sizeof key), row),
                         row < ROWS - KEYS);
    }
    assert_false(repeated_keys_is_replaced(&keys, slice_of_text("once"), ROWS));
    assert_int_equal(keys.count, KEYS);
    repeated_keys_release(&keys);
}
