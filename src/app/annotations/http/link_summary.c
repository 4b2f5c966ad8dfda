#include "app/annotations/http/link_summary.h"

#include "json/members.h"

#include <stdlib.h>

// Further ratings of one link are ignored.
enum { VOTES_MAX = 100000 };

struct vote {
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    uint64_t modified_ms;
    uint8_t rating;
};

void link_summary_init(struct link_summary *summary)
{
    *summary = (struct link_summary){.title_created_ms = UINT64_MAX};
    buf_init(&summary->title, ANNOTATION_TEXT_BYTES_MAX);
    buf_init(&summary->votes, VOTES_MAX * sizeof(struct vote));
}

void link_summary_release(struct link_summary *summary)
{
    buf_release(&summary->title);
    buf_release(&summary->votes);
}

void link_summary_add(struct link_summary *summary, const struct annotation *annotation)
{
    struct slice title = annotation_title(annotation);
    summary->annotations++;
    if (title.length > 0 && annotation->created_ms < summary->title_created_ms) {
        summary->title_created_ms = annotation->created_ms;
        buf_clear(&summary->title);
        buf_append_slice(&summary->title, title);
    }
    if (annotation->has_rating) {
        struct vote vote = {.modified_ms = annotation->modified_ms, .rating = annotation->rating};
        memcpy(vote.author, annotation->id.author, sizeof vote.author);
        buf_append(&summary->votes, &vote, sizeof vote);
    }
}

// Orders by author, and an author's newest vote first.
static int compare_votes(const void *left, const void *right)
{
    const struct vote *a = left;
    const struct vote *b = right;
    int order = memcmp(a->author, b->author, sizeof a->author);
    return order != 0 ? order
                      : (a->modified_ms < b->modified_ms) - (a->modified_ms > b->modified_ms);
}

static void put_rating(json_t *json, struct vote *votes, size_t count)
{
    uint64_t sum = 0;
    uint64_t authors = 0;
    if (count > 0)
        qsort(votes, count, sizeof *votes, compare_votes);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && memcmp(votes[i].author, votes[i - 1].author, sizeof votes->author) == 0)
            continue;
        sum += votes[i].rating;
        authors++;
    }
    members_put(json, "rating",
                authors > 0 ? json_real((double)sum / (double)authors) : json_null());
    members_put_number(json, "ratings", authors);
}

json_t *link_summary_to_json(struct link_summary *summary)
{
    json_t *json = json_object();
    struct slice title = buf_slice(&summary->title);
    members_put(json, "title", title.length > 0 ? members_new_string("", title) : json_null());
    members_put_number(json, "annotations", summary->annotations);
    put_rating(json, (void *)summary->votes.bytes, summary->votes.length / sizeof(struct vote));
    return json;
}
