#include "front/http/server/bearer.h"
#include "testing.h"

static bool check(const char *header)
{
    return slice_equal(bearer_token(slice_of_text(header)), slice_of_text("sesame"));
}

TEST(test_bearer__takes_the_token_only)
{
    assert_true(check("Bearer sesame"));
    assert_true(check("bearer sesame"));
    assert_true(check("Bearer  sesame \t"));
    static const char *const others[] = {"",
                                         "Bearer",
                                         "Bearer ",
                                         "Bearer sesam",
                                         "Bearer sesamex",
                                         "Bearer sesamesesame",
                                         "Bearer Sesame",
                                         "Bearer ses ame",
                                         "Bearer   ",
                                         "Basic sesame",
                                         "sesame",
                                         "Bearer xesame"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_false(check(others[i]));
    assert_int_equal(bearer_token(slice_of(NULL, 0)).length, 0);
}
