#include "front/http/server/news.h"

#include "base/check.h"
#include "json/members.h"
#include "testing.h"

#include <stdlib.h>

static void add(struct news *news, uint64_t number)
{
    json_t *data = json_object();
    members_put_number(data, "n", number);
    news_add(news, "x", data);
}

TEST(test_news__are_kept_for_a_while)
{
    struct news *news = memory_zeroed(1, sizeof *news);
    struct slice text;
    assert_int_equal(news_after(news, 0, &text), ERR_NOT_FOUND);
    for (uint64_t i = 1; i <= NEWS_MAX + 1; i++)
        add(news, i);
    assert_int_equal(news_after(news, 0, &text), ERR_TOO_LARGE);
    assert_int_equal(news_after(news, 1, &text), ERR_OK);
    assert_true(slice_equal(text, slice_of_text("event: x\ndata: {\"n\":2}\n\n")));
    assert_int_equal(news_after(news, NEWS_MAX, &text), ERR_OK);
    assert_int_equal(news_after(news, NEWS_MAX + 1, &text), ERR_NOT_FOUND);
    news_release(news);
    free(news);
}

TEST(test_news__are_bounded_in_bytes)
{
    struct news *news = memory_zeroed(1, sizeof *news);
    struct slice text;
    enum { LARGE = NEWS_BYTES_MAX / 4 };
    char *large = memory_new(LARGE);
    memset(large, 'x', LARGE);
    for (int i = 0; i < 10; i++) {
        json_t *data = json_object();
        members_put(data, "text", json_stringn(large, LARGE));
        news_add(news, "x", data);
        assert_true(news->bytes <= NEWS_BYTES_MAX);
    }
    assert_int_equal(news->kept, 3);
    assert_int_equal(news_after(news, 6, &text), ERR_TOO_LARGE);
    assert_int_equal(news_after(news, 7, &text), ERR_OK);
    news_release(news);
    free(news);
    free(large);
}
