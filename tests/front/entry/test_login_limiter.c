#include "front/entry/login_limiter.h"
#include "testing.h"

#include <arpa/inet.h>

static const struct sockaddr *at(const char *text)
{
    static struct sockaddr_in four;
    static struct sockaddr_in6 six;
    four = (struct sockaddr_in){.sin_family = AF_INET};
    six = (struct sockaddr_in6){.sin6_family = AF_INET6};
    if (inet_pton(AF_INET, text, &four.sin_addr) == 1)
        return (const struct sockaddr *)&four;
    assert_int_equal(inet_pton(AF_INET6, text, &six.sin6_addr), 1);
    return (const struct sockaddr *)&six;
}

TEST(test_login_limiter__are_counted_by_address_and_forgotten)
{
    struct login_limiter login_limiter = {.seed = 1};
    uint64_t now_us = 1000;
    for (unsigned i = 0; i < LOGIN_BURST; i++) {
        assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), now_us), 0);
        login_limiter_add(&login_limiter, at("192.0.2.1"), now_us);
    }
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), now_us),
                     LOGIN_INTERVAL_US);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("::ffff:192.0.2.1"), now_us),
                     LOGIN_INTERVAL_US);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.2"), now_us), 0);
    now_us += LOGIN_INTERVAL_US;
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), now_us), 0);
    login_limiter_add(&login_limiter, at("192.0.2.1"), now_us);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), now_us),
                     LOGIN_INTERVAL_US);
}

TEST(test_login_limiter__take_a_network_as_one_address)
{
    struct login_limiter login_limiter = {.seed = 1};
    for (unsigned i = 0; i < LOGIN_BURST; i++)
        login_limiter_add(&login_limiter, at("2001:db8::1"), 0);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("2001:db8::2"), 0),
                     LOGIN_INTERVAL_US);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("2001:db8:1::1"), 0), 0);
}

TEST(test_login_limiter__what_is_repeated_counts_once)
{
    struct login_limiter login_limiter = {.seed = 1};
    for (unsigned i = 0; i < 2 * LOGIN_BURST; i++)
        login_limiter_add_distinct(&login_limiter, at("192.0.2.1"), slice_of_text("old"), 0);
    assert_int_equal(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), 0), 0);
    for (unsigned i = 0; i < LOGIN_BURST; i++)
        login_limiter_add_distinct(&login_limiter, at("192.0.2.1"),
                                   slice_of_text(i % 2 == 0 ? "a" : "b"), 0);
    assert_true(login_limiter_wait_us(&login_limiter, at("192.0.2.1"), 0) > 0);
}
