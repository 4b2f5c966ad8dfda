#include "front/http/server/news.h"

#include "base/check.h"
#include "json/members.h"

static void drop_oldest(struct news *news)
{
    struct buf *oldest = &news->events[(news->last - news->kept + 1) % NEWS_MAX];
    news->bytes -= oldest->length;
    news->kept--;
    buf_release(oldest);
}

void news_release(struct news *news)
{
    while (news->kept > 0)
        drop_oldest(news);
}

void news_add(struct news *news, const char *name, json_t *data)
{
    if (news->kept == NEWS_MAX)
        drop_oldest(news);
    struct buf *event = &news->events[++news->last % NEWS_MAX];
    news->kept++;
    buf_init(event, NEWS_BYTES_MAX);
    buf_append_format(event, "event: %s\ndata: ", name);
    members_write(event, data);
    buf_append_slice(event, slice_of_text("\n\n"));
    CHECK(!event->overflown);
    news->bytes += event->length;
    while (news->bytes > NEWS_BYTES_MAX)
        drop_oldest(news);
}

enum err news_after(const struct news *news, uint64_t after, struct slice *text)
{
    if (after >= news->last)
        return ERR_NOT_FOUND;
    if (news->last - after > news->kept)
        return ERR_TOO_LARGE;
    *text = buf_slice(&news->events[(after + 1) % NEWS_MAX]);
    return ERR_OK;
}
