#include "app/annotations/page_site.h"

#include "base/check.h"

#include <string.h>

// These parameters record who shared a video, where playback starts and how it was found.
#define YOUTUBE_SHARED " si t pp feature ab_channel "
#define X_SHARED " s t "

static const struct page_site sites[] = {
    {"youtube.com", "youtube.com", YOUTUBE_SHARED, NULL, NULL},
    {"m.youtube.com", "youtube.com", YOUTUBE_SHARED, NULL, NULL},
    {"youtu.be", "youtube.com", YOUTUBE_SHARED, "v", "/watch"},
    {"x.com", "x.com", X_SHARED, NULL, NULL},
    {"twitter.com", "x.com", X_SHARED, NULL, NULL},
    {"mobile.twitter.com", "x.com", X_SHARED, NULL, NULL},
    {"open.spotify.com", "open.spotify.com", " si ", NULL, NULL},
    {".m.wikipedia.org", ".wikipedia.org", "", NULL, NULL},
};

static bool is_of_site(struct slice host, const char *name)
{
    size_t length = strlen(name);
    if (name[0] != '.')
        return slice_equal(host, slice_of_text(name));
    return host.length > length && memcmp(host.bytes + host.length - length, name, length) == 0;
}

const struct page_site *page_site_of(struct slice host)
{
    for (size_t i = 0; i < sizeof sites / sizeof sites[0]; i++)
        if (is_of_site(host, sites[i].host))
            return &sites[i];
    return NULL;
}

void page_site_rename(const struct page_site *site, struct buf *text, size_t at)
{
    size_t length = strlen(site->host);
    CHECK(text->length - at >= length);
    text->length -= length;
    buf_append_slice(text, slice_of_text(site->name));
}

bool page_site_adds(const struct page_site *site, struct slice name)
{
    if (site == NULL || name.length == 0)
        return false;
    for (const char *at = site->shared; (at = strchr(at, ' ')) != NULL; at++)
        if (strncmp(at + 1, (const char *)name.bytes, name.length) == 0 &&
            at[1 + name.length] == ' ')
            return true;
    return false;
}
