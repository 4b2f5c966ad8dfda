// Command lines as a table: what each must become, or which word must be blamed.

#include "cli/util/options.h"
#include "testing.h"

#include <string.h>

enum { WORDS_MAX = 10 };

static enum err parse(struct options *options, struct errmsg *detail, const char *const *words)
{
    char *arguments[WORDS_MAX];
    int count = 0;
    for (; words[count] != NULL; count++)
        arguments[count] = (char *)(uintptr_t)words[count];
    return options_parse(options, NULL, count, arguments, detail);
}

TEST(test_options__sorts_options_from_words)
{
    struct options options;
    struct errmsg detail = {0};
    const char *const words[] = {"--json", "put",       "--keyspace", "logs",
                                 "key",    "--limit=7", "-",          NULL};
    assert_int_equal(parse(&options, &detail, words), ERR_OK);
    assert_true(options.given ==
                (OPTION_BIT(OPTION_JSON) | OPTION_BIT(OPTION_KEYSPACE) | OPTION_BIT(OPTION_LIMIT)));
    assert_string_equal(options.text[OPTION_KEYSPACE], "logs");
    assert_int_equal(options.number[OPTION_LIMIT], 7);
    assert_int_equal(options.word_count, 3);
    assert_string_equal(options.words[0], "put");
    assert_string_equal(options.words[1], "key");
    assert_string_equal(options.words[2], "-");
}

TEST(test_options__end_at_two_dashes)
{
    struct options options;
    struct errmsg detail = {0};
    const char *const words[] = {"put", "--", "--json", "-5", NULL};
    assert_int_equal(parse(&options, &detail, words), ERR_OK);
    assert_true(options.given == 0);
    assert_int_equal(options.word_count, 3);
    assert_string_equal(options.words[1], "--json");
    assert_string_equal(options.words[2], "-5");
}

TEST(test_options__take_empty_values)
{
    struct options options;
    struct errmsg detail = {0};
    const char *const words[] = {"--prefix=", "", NULL};
    assert_int_equal(parse(&options, &detail, words), ERR_OK);
    assert_string_equal(options.text[OPTION_PREFIX], "");
    assert_string_equal(options.words[0], "");
}

TEST(test_options__gather_endpoints)
{
    struct options options;
    struct errmsg detail = {0};
    const char *const words[] = {"--endpoint", "a:1", "--endpoint=b:2", NULL};
    assert_int_equal(parse(&options, &detail, words), ERR_OK);
    assert_int_equal(options.endpoint_count, 2);
    assert_string_equal(options.endpoints[0], "a:1");
    assert_string_equal(options.endpoints[1], "b:2");
}

TEST(test_options__bound_endpoints)
{
    struct options options;
    struct errmsg detail = {0};
    char word[] = "--endpoint=a";
    char *arguments[OPTION_ENDPOINTS_MAX + 1];
    for (size_t i = 0; i <= OPTION_ENDPOINTS_MAX; i++)
        arguments[i] = word;
    assert_int_equal(options_parse(&options, NULL, OPTION_ENDPOINTS_MAX, arguments, &detail),
                     ERR_OK);
    assert_int_equal(options_parse(&options, NULL, OPTION_ENDPOINTS_MAX + 1, arguments, &detail),
                     ERR_INVALID);
}

TEST(test_options__bound_words)
{
    struct options options;
    struct errmsg detail = {0};
    char word[] = "word";
    char last[] = "one-more";
    char *arguments[OPTION_WORDS_MAX + 1];
    for (size_t i = 0; i < OPTION_WORDS_MAX; i++)
        arguments[i] = word;
    arguments[OPTION_WORDS_MAX] = last;
    assert_int_equal(options_parse(&options, NULL, OPTION_WORDS_MAX, arguments, &detail), ERR_OK);
    assert_int_equal(options_parse(&options, NULL, OPTION_WORDS_MAX + 1, arguments, &detail),
                     ERR_INVALID);
    assert_non_null(strstr(detail.text, last));
}

TEST(test_options__blame_the_word_at_fault)
{
    static const struct {
        const char *words[WORDS_MAX];
        const char *blamed;
    } cases[] = {
        {{"--nope", NULL}, "--nope"},
        {{"-x", NULL}, "-x"},
        {{"--jso", NULL}, "--jso"},
        {{"--json=1", NULL}, "--json"},
        {{"get", "--keyspace", NULL}, "--keyspace"},
        {{"--token", "a", "--token=b", NULL}, "--token"},
        {{"--limit", "0", NULL}, "--limit"},
        {{"--limit", "-1", NULL}, "-1"},
        {{"--limit", "", NULL}, "--limit"},
        {{"--limit", "4294967296", NULL}, "4294967296"},
        {{"--limit", "99999999999999999999999", NULL}, "99999999999999999999999"},
        {{"--http-port", "65536", NULL}, "65536"},
        {{"--nodes", "3x", NULL}, "3x"},
        {{"--strategy", "ful", NULL}, "'ful'"},
        {{"--strategy", "full|consistent", NULL}, "--strategy"},
        {{"--mode", "eventual", NULL}, "'eventual'"},
        {{"--retention", "7", NULL}, "--retention"},
        {{"--retention", "19ms", NULL}, "from 20ms to 3660d"},
        {{"--rumor-k", "65", NULL}, "65"},
        {{"--family=yes", NULL}, "--family"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct options options;
        struct errmsg detail = {0};
        assert_int_equal(parse(&options, &detail, cases[i].words), ERR_INVALID);
        if (strstr(detail.text, cases[i].blamed) == NULL)
            fail_msg("'%s' does not blame '%s'", detail.text, cases[i].blamed);
    }
}

TEST(test_options__read_durations)
{
    struct options options;
    struct errmsg detail = {0};
    const char *const words[] = {"--retention", "7d", "--signed", NULL};
    assert_int_equal(parse(&options, &detail, words), ERR_OK);
    assert_int_equal(options.number[OPTION_RETENTION], 604800000);
    assert_true(options_have(&options, OPTION_SIGNED));
    assert_false(options_have(&options, OPTION_FAMILY));
}
