#include "model/permit.h"
#include "testing.h"

static struct permit sample(void)
{
    return (struct permit){.name = "app-1",
                           .role = ROLE_WRITE,
                           .sum = sha256_of(slice_of_text("secret")),
                           .made_ms = UINT64_C(1600000000123),
                           .keyspace_count = 2,
                           .keyspaces = {1, 70000},
                           .prefix_bytes = 3,
                           .prefix = {'a', 0, 255}};
}

TEST(test_permit__roles_include_reading_and_an_admin_all)
{
    static const bool includes[ROLE_COUNT][ROLE_COUNT] = {
        [ROLE_READ] = {[ROLE_READ] = true},
        [ROLE_WRITE] = {[ROLE_READ] = true, [ROLE_WRITE] = true},
        [ROLE_DRILL] = {[ROLE_READ] = true, [ROLE_DRILL] = true},
        [ROLE_ADMIN] = {
            [ROLE_READ] = true, [ROLE_WRITE] = true, [ROLE_DRILL] = true, [ROLE_ADMIN] = true}};
    for (unsigned role = ROLE_NONE; role < ROLE_COUNT; role++) {
        enum role back = ROLE_NONE;
        enum err error = role_parse(slice_of_text(role_name((enum role)role)), &back);
        assert_int_equal(error, role == ROLE_NONE ? ERR_INVALID : ERR_OK);
        assert_int_equal(back, role);
        for (unsigned needed = ROLE_READ; needed < ROLE_COUNT; needed++)
            assert_int_equal(role_includes((enum role)role, (enum role)needed),
                             includes[role][needed]);
    }
}

TEST(test_permit__names_are_plain)
{
    static const char *const good[] = {"a", "7", "app-1_x.y", "abcdefghijklmnopqrstuvwxyz012345"};
    static const char *const bad[] = {"",        "A",        "-a",
                                      ".",       "a b",      "a/b",
                                      "default", "\xc3\xa4", "abcdefghijklmnopqrstuvwxyz0123456"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        assert_true(permit_name_is_valid(slice_of_text(good[i])));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(permit_name_is_valid(slice_of_text(bad[i])));
}

static enum err reread(const struct permit *permit, size_t length, struct permit *out)
{
    struct buf bytes;
    buf_init(&bytes, 1000);
    permit_encode(&bytes, permit);
    struct cursor in = cursor_of(slice_of(bytes.bytes, bytes.length - length));
    permit_decode(&in, out);
    enum err error = cursor_finish(&in);
    buf_release(&bytes);
    return error;
}

TEST(test_permit__comes_back_as_it_was)
{
    struct permit permit = sample();
    struct permit back;
    assert_int_equal(reread(&permit, 0, &back), ERR_OK);
    assert_string_equal(back.name, permit.name);
    assert_int_equal(back.role, permit.role);
    assert_memory_equal(back.sum.bytes, permit.sum.bytes, sizeof permit.sum.bytes);
    assert_int_equal(back.made_ms, permit.made_ms);
    assert_int_equal(back.keyspace_count, permit.keyspace_count);
    assert_memory_equal(back.keyspaces, permit.keyspaces, sizeof permit.keyspaces);
    assert_int_equal(back.prefix_bytes, permit.prefix_bytes);
    assert_memory_equal(back.prefix, permit.prefix, sizeof permit.prefix);
    for (size_t missing = 1; missing < 50; missing++)
        assert_int_equal(reread(&permit, missing, &back), ERR_INVALID);
}

TEST(test_permit__the_scripts_permission_comes_back)
{
    struct permit permit = sample();
    struct permit back;
    assert_false(permit_allows_scripts(&permit));
    permit.has_scripts = true;
    assert_int_equal(reread(&permit, 0, &back), ERR_OK);
    assert_int_equal(back.role, permit.role);
    assert_true(permit_allows_scripts(&back));
}

TEST(test_permit__the_pubsub_channels_come_back)
{
    struct permit permit = sample();
    struct permit back;
    memcpy(permit.pubsub, "jobs,task-*", sizeof "jobs,task-*");
    assert_int_equal(reread(&permit, 1, &back), ERR_INVALID);
    assert_int_equal(reread(&permit, 0, &back), ERR_OK);
    assert_int_equal(back.role, permit.role);
    assert_string_equal(back.pubsub, permit.pubsub);
}

TEST(test_permit__an_admin_has_no_limits)
{
    struct permit permit = sample();
    struct permit back;
    assert_true(permit_is_limited(&permit));
    permit.role = ROLE_ADMIN;
    assert_false(permit_is_valid(&permit));
    assert_int_equal(reread(&permit, 0, &back), ERR_INVALID);
    permit.keyspace_count = 0;
    assert_false(permit_is_valid(&permit));
    permit.prefix_bytes = 0;
    assert_true(permit_is_valid(&permit));
    assert_true(permit_has_keyspace(&permit, 5));
}
