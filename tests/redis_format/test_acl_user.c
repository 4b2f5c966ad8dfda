#include "redis_format/acl_commands.h"
#include "redis_format/acl_user.h"
#include "testing.h"

enum { RULES_MAX = 32 };

static struct acl_user user;

static void parse(const char *rules)
{
    struct slice words[RULES_MAX];
    size_t count = 0;
    for (const char *at = rules; *at != '\0'; at += *at == ' ') {
        words[count] = slice_of(at, strcspn(at, " "));
        at += words[count++].length;
    }
    acl_user_parse(slice_of_text("app"), words, count, false, &user);
    assert_true(user.gaps[ACL_GAP_USER][0] != '\0' || permit_is_valid(&user.permit));
}

static void expect_gaps(const char *keys, const char *rule, const char *whole)
{
    assert_string_equal(user.gaps[ACL_GAP_KEYS], keys);
    assert_string_equal(user.gaps[ACL_GAP_RULE], rule);
    assert_string_equal(user.gaps[ACL_GAP_USER], whole);
}

static bool denies(const char *command)
{
    return acl_commands_deny(&user.permit.denied, command);
}

static void expect_description(const char *rules, const char *expected)
{
    struct buf text;
    parse(rules);
    buf_init(&text, SIZE_MAX);
    acl_commands_describe(&text, &user.permit.denied);
    buf_append_u8(&text, '\0');
    assert_string_equal((const char *)text.bytes, expected);
    buf_release(&text);
}

TEST(test_acl_user__the_table_is_sorted_and_its_numbers_are_unique)
{
    static const struct {
        unsigned number;
        const char *name;
    } rows[] = {
#define ROW(number, name, categories) {number, name},
#include "redis_format/acl_commands.def"
#undef ROW
    };
    bool is_used[COMMAND_SET_BITS] = {true};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_true(i == 0 || strcmp(rows[i - 1].name, rows[i].name) < 0);
        assert_in_range(rows[i].number, 1, sizeof rows / sizeof *rows);
        assert_false(is_used[rows[i].number]);
        is_used[rows[i].number] = true;
    }
}

TEST(test_acl_user__the_usual_rules_give_the_lowest_role_that_suffices)
{
    parse("on >secret ~* &* +@all");
    assert_int_equal(user.permit.role, ROLE_ADMIN);
    assert_false(user.permit.denies_commands || user.permit.has_only_pubsub);
    parse("on >secret allkeys allcommands -@dangerous +INFO");
    assert_int_equal(user.permit.role, ROLE_WRITE);
    assert_true(denies("keys") && denies("config|set") && denies("a-later-command"));
    assert_false(denies("info") || denies("eval"));
    assert_true(user.permit.has_only_pubsub && user.permit.has_scripts);
    parse("on >secret ~* +@read +client -client|kill");
    assert_int_equal(user.permit.role, ROLE_READ);
    assert_true(denies("ping") && denies("client|kill") && !denies("client|id"));
    parse("on >secret ~shop:* ~shop:carts:* &orders &news.* +@all");
    assert_int_equal(user.permit.role, ROLE_WRITE);
    assert_true(slice_equal(permit_prefix(&user.permit), slice_of_text("shop:")));
    assert_string_equal(user.permit.pubsub, "orders,news.*");
    expect_gaps("", "", "");
}

TEST(test_acl_user__missing_rights_to_keys_deny_commands)
{
    parse("on >secret %R~logs:* +@all");
    assert_true(denies("set") && !denies("get"));
    expect_gaps("", "", "");
    parse("on >secret ~* resetkeys &* +@all");
    assert_true(denies("set") && denies("get") && denies("watch") && !denies("publish"));
    expect_gaps("", "", "");
}

TEST(test_acl_user__every_difference_is_a_gap)
{
    parse("on >secret ~app:a:* ~app:b:* +@all");
    expect_gaps("~app:a:* ~app:b:*", "", "");
    assert_true(slice_equal(permit_prefix(&user.permit), slice_of_text("app:")));
    parse("on >secret ~one +@all");
    expect_gaps("~one", "", "");
    parse("on >secret %W~logs:* +@all");
    expect_gaps("%W~logs:*", "", "");
    parse("on >secret ~a* &a?b +get +select|1 (+set ~b*)");
    expect_gaps("", "+select|1 (a selector) &a?b", "");
    assert_true(denies("set") && denies("select"));
    parse("on secret >other ~* +@all");
    expect_gaps("", "", "(an unknown rule)");
    parse("on >1 >2 >3 >4 >5 ~* +@all");
    expect_gaps("", "", "(more than 4 passwords)");
}

TEST(test_acl_user__later_rules_override_earlier_passwords)
{
    const struct sha256 second = sha256_of(slice_of_text("b"));
    parse("on nopass >a >b >b "
          "#2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881 <a <x");
    assert_true(user.has_login && !user.permit.accepts_any_password);
    assert_int_equal(user.permit.more_sum_count, 0);
    assert_int_equal(sha256_compare(&user.permit.sum, &second), 0);
    parse("on >a nopass");
    assert_true(user.has_login && user.permit.accepts_any_password);
    parse("on >a reset >b");
    assert_false(user.has_login);
    parse("on >a resetpass");
    assert_false(user.has_login);
}

TEST(test_acl_user__a_description_is_as_short_as_usual_rules)
{
    expect_description("~* +@all", "+@all");
    expect_description("~* +@all -@dangerous +info", "+@all -@dangerous +info");
    expect_description("~* +@all -flushall", "+@all -flushall");
    expect_description("~* +@read +ping", "-@all +@read +ping");
}
