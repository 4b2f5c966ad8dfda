// What clients publish, kept for a moment.
#include "core/node/posts.h"

#include "testing.h"

enum { POSTS_BYTES_MAX = 4 << 20 };

static void add(struct recent *posts, const char *channel, struct slice text)
{
    posts_add(posts, &(struct post){.channel = slice_of_text(channel), .text = text});
}

TEST(test_posts__come_in_order_while_somebody_follows)
{
    struct recent posts = {0};
    struct post post;
    add(&posts, "a", slice_of_text("unheard"));
    posts_follow(&posts, POSTS_BYTES_MAX);
    assert_int_equal(posts_after(&posts, 0, &post), ERR_NOT_FOUND);
    add(&posts, "a", slice_of_text("one"));
    add(&posts, "", slice_of_text(""));
    assert_int_equal(posts_after(&posts, 0, &post), ERR_OK);
    assert_true(slice_equal(post.channel, slice_of_text("a")));
    assert_true(slice_equal(post.text, slice_of_text("one")));
    assert_int_equal(posts_after(&posts, 1, &post), ERR_OK);
    assert_int_equal(post.channel.length + post.text.length, 0);
    recent_release(&posts);
}

TEST(test_posts__are_bounded_in_number_and_bytes)
{
    static uint8_t large[POSTS_BYTES_MAX / 4];
    struct recent posts = {0};
    struct post post;
    posts_follow(&posts, POSTS_BYTES_MAX);
    for (unsigned i = 0; i <= POSTS_MAX; i++)
        add(&posts, "a", slice_of_text("b"));
    assert_int_equal(posts_after(&posts, 0, &post), ERR_TOO_LARGE);
    assert_int_equal(posts_after(&posts, 1, &post), ERR_OK);
    for (unsigned i = 0; i < 4; i++)
        add(&posts, "a", slice_of(large, sizeof large));
    assert_true(posts.bytes <= POSTS_BYTES_MAX);
    assert_int_equal(posts_after(&posts, posts.last - 4, &post), ERR_TOO_LARGE);
    assert_int_equal(posts_after(&posts, posts.last - 3, &post), ERR_OK);
    recent_release(&posts);
}
