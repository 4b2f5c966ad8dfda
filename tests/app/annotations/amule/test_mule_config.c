#include "app/annotations/amule/mule_config.h"
#include "testing.h"

static struct mule_config read(const char *text)
{
    struct mule_config config;
    mule_config_read(slice_of_text(text), &config);
    return config;
}

TEST(test_mule_config__reads_how_programs_reach_it)
{
    struct mule_config config = read("[eMule]\r\nPort=4662\r\nECPort=1\r\n[ExternalConnect]\r\n"
                                     "AcceptExternalConnections=1\r\nECAddress=10.0.0.1\r\n"
                                     "ECPort=4799\r\nECPassword=3cb4\r\n[AmuleApi]\nEnabled=1\n"
                                     "BindAddress=::1\nHttpPort=8080\n[0123]\nECPort=2");
    assert_true(config.takes_connections);
    assert_int_equal(config.port, 4799);
    assert_true(slice_equal(config.address, slice_of_text("10.0.0.1")));
    assert_true(slice_equal(config.password, slice_of_text("3cb4")));
    assert_true(config.has_rest);
    assert_int_equal(config.rest_port, 8080);
    assert_true(slice_equal(config.rest_address, slice_of_text("::1")));
    assert_false(config.needs_rest);
}

TEST(test_mule_config__has_the_defaults_of_amule)
{
    static const char *const texts[] = {"",
                                        "[",
                                        "=",
                                        "[ExternalConnect]\nECPort=\n",
                                        "[ExternalConnect]\nECPort=99999999999999999999",
                                        "[ExternalConnect]\nECPort=47x"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct mule_config config = read(texts[i]);
        assert_int_equal(config.port, 4712);
        assert_int_equal(config.rest_port, 4713);
        assert_false(config.takes_connections || config.has_rest);
        assert_int_equal(config.password.length, 0);
    }
}

TEST(test_mule_config__sees_logins_that_are_too_new)
{
    assert_true(read("[ExternalConnect]\nECPasswordVerifier=v1:15:8:1:00:00").needs_rest);
}
