#include "app/annotations/annotation_query.h"

#include "app/annotations/annotation_proof.h"
#include "base/check.h"
#include "base/text.h"
#include "base/utc_time.h"

#include <stdlib.h>

// How far an author's clock may be ahead without affecting the order.
enum { CLOCK_SKEW_MS_MAX = 5 * 60 * 1000 };

void annotation_query_init(struct annotation_query *query)
{
    memset(query, 0, sizeof *query);
    query->limit = ANNOTATION_LIMIT_DEFAULT;
}

void annotation_query_release(struct annotation_query *query)
{
    free(query->mutes);
    query->mutes = NULL;
    query->mute_count = 0;
}

// --- setting

static enum err set_channel(struct annotation_query *query, struct slice value,
                            struct errmsg *problem)
{
    enum err error = annotation_check_channel(value, problem);
    if (error != ERR_OK)
        return error;
    query->channel_length = value.length;
    memcpy(query->channel, value.bytes, value.length);
    return ERR_OK;
}

static enum err set_link(struct annotation_query *query, struct slice value, struct errmsg *problem)
{
    struct link link;
    struct link_fault fault;
    enum err error = link_parse(value, &link, &fault);
    if (error != ERR_OK)
        return errmsg_set(problem, error, "the link is invalid at byte %zu: %s", fault.at,
                          fault.reason);
    link_keys(&link, &query->keys);
    return ERR_OK;
}

static enum err set_author(struct annotation_query *query, struct slice value,
                           struct errmsg *problem)
{
    if (annotation_author_parse(value, query->author) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "the author must be 32 hexadecimal digits in lower case");
}

static enum err set_answered(struct annotation_query *query, struct slice value,
                             struct errmsg *problem)
{
    if (annotation_author_parse(value, query->answered) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "answers_to must be an author id: 32 hexadecimal digits in lower case");
}

static enum err set_since(struct annotation_query *query, struct slice value,
                          struct errmsg *problem)
{
    if (utc_time_parse_rfc3339(value, &query->since_ms) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "since must be a time, such as \"2026-03-01T12:30:00.250Z\"");
}

static enum err set_needle(struct annotation_query *query, struct slice value,
                           struct errmsg *problem)
{
    size_t at;
    const char *reason;
    if (value.length > ANNOTATION_NEEDLE_BYTES_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE, "the search text q is too long: at most %u bytes",
                          ANNOTATION_NEEDLE_BYTES_MAX);
    if (value.length == 0)
        return errmsg_set(problem, ERR_INVALID, "q is empty: leave it out");
    if (!text_is_clean(value, "\n\t", &at, &reason))
        return errmsg_set(problem, ERR_INVALID, "q is invalid at byte %zu: %s", at, reason);
    annotation_search_parse(value, &query->search);
    return ERR_OK;
}

static enum err set_tag(struct annotation_query *query, struct slice value, struct errmsg *problem)
{
    if (value.length == 0 || value.length > sizeof query->tag)
        return errmsg_set(problem, ERR_INVALID, "the tag must have 1 to %d bytes",
                          ANNOTATION_TAG_BYTES_MAX);
    query->tag_length = value.length;
    memcpy(query->tag, value.bytes, value.length);
    return ERR_OK;
}

static enum err set_muted(struct annotation_query *query, struct slice value,
                          struct errmsg *problem)
{
    query->shows_muted = slice_equal(value, slice_of_text("show"));
    return query->shows_muted ? ERR_OK : errmsg_set(problem, ERR_INVALID, "muted must be \"show\"");
}

static enum err set_conflicts(struct annotation_query *query, struct slice value,
                              struct errmsg *problem)
{
    query->only_conflicts = slice_equal(value, slice_of_text("only"));
    return query->only_conflicts ? ERR_OK
                                 : errmsg_set(problem, ERR_INVALID, "conflicts must be \"only\"");
}

static enum err set_sort(struct annotation_query *query, struct slice value, struct errmsg *problem)
{
    static const char *const names[ANNOTATION_SORT_COUNT] = {[ANNOTATION_SORT_TIME] = "time",
                                                             [ANNOTATION_SORT_CREATED] = "created",
                                                             [ANNOTATION_SORT_RATING] = "rating"};
    for (unsigned i = 0; i < ANNOTATION_SORT_COUNT; i++) {
        query->sort = (enum annotation_sort)i;
        if (slice_equal(value, slice_of_text(names[i])))
            return ERR_OK;
    }
    return errmsg_set(problem, ERR_INVALID, "sort must be \"time\", \"created\" or \"rating\"");
}

static enum err set_order(struct annotation_query *query, struct slice value,
                          struct errmsg *problem)
{
    query->ascending = slice_equal(value, slice_of_text("asc"));
    if (query->ascending || slice_equal(value, slice_of_text("desc")))
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID, "order must be \"asc\" or \"desc\"");
}

static enum err set_limit(struct annotation_query *query, struct slice value,
                          struct errmsg *problem)
{
    uint32_t limit = 0;
    bool good = value.length > 0 && value.length <= 4;
    for (size_t i = 0; good && i < value.length; i++) {
        good = text_is_digit(value.bytes[i]);
        limit = limit * 10 + (uint32_t)(value.bytes[i] - '0');
    }
    if (!good || limit < 1 || limit > ANNOTATION_LIMIT_MAX)
        return errmsg_set(problem, ERR_INVALID, "the limit must be an integer from 1 to %u",
                          ANNOTATION_LIMIT_MAX);
    query->limit = limit;
    return ERR_OK;
}

static void read_place(struct cursor *in, struct annotation_place *out)
{
    *out = (struct annotation_place){.rank = cursor_u8(in), .time_ms = cursor_u64_be(in)};
    struct slice key = cursor_bytes(in, ANNOTATION_KEY_BYTES);
    struct slice channel = cursor_bytes(in, cursor_left(in));
    if (channel.length == 0 || annotation_check_channel(channel, NULL) != ERR_OK ||
        annotation_key_decode(key, &out->id) != ERR_OK) {
        in->failed = true;
        return;
    }
    out->channel_length = (uint8_t)channel.length;
    memcpy(out->channel, channel.bytes, channel.length);
}

static enum err set_cursor(struct annotation_query *query, struct slice value,
                           struct errmsg *problem)
{
    uint8_t bytes[ANNOTATION_CURSOR_BYTES_MAX / 2] = {0};
    size_t length = value.length / 2;
    struct cursor in = cursor_of(slice_of(bytes, length));
    if (length > sizeof bytes || !text_read_hex(value, bytes, length))
        in = cursor_of(slice_of(NULL, 0));
    query->cursor_sort = cursor_u8(&in);
    query->cursor_ascending = cursor_u8(&in);
    read_place(&in, &query->after);
    if (cursor_finish(&in) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID, "invalid cursor: pass the cursor of the previous page");
}

struct setting {
    const char *name;
    enum err (*set)(struct annotation_query *query, struct slice value, struct errmsg *problem);
};

enum {
    SETTING_CHANNEL,
    SETTING_LINK,
    SETTING_AUTHOR,
    SETTING_ANSWERED,
    SETTING_SINCE,
    SETTING_NEEDLE,
    SETTING_TAG,
    SETTING_MUTED,
    SETTING_SORT,
    SETTING_CONFLICTS,
    SETTING_ORDER,
    SETTING_LIMIT,
    SETTING_CURSOR,
    SETTING_COUNT
};

static const struct setting settings[SETTING_COUNT] = {
    [SETTING_CHANNEL] = {"channel", set_channel},
    [SETTING_LINK] = {"link", set_link},
    [SETTING_AUTHOR] = {"author", set_author},
    [SETTING_ANSWERED] = {"answers_to", set_answered},
    [SETTING_SINCE] = {"since", set_since},
    [SETTING_NEEDLE] = {"q", set_needle},
    [SETTING_TAG] = {"tag", set_tag},
    [SETTING_MUTED] = {"muted", set_muted},
    [SETTING_SORT] = {"sort", set_sort},
    [SETTING_CONFLICTS] = {"conflicts", set_conflicts},
    [SETTING_ORDER] = {"order", set_order},
    [SETTING_LIMIT] = {"limit", set_limit},
    [SETTING_CURSOR] = {"cursor", set_cursor},
};

static bool is_given(const struct annotation_query *query, unsigned setting)
{
    return (query->given & 1u << setting) != 0;
}

enum err annotation_query_set(struct annotation_query *query, struct slice name, struct slice value,
                              struct errmsg *problem)
{
    for (unsigned i = 0; i < SETTING_COUNT; i++) {
        if (!slice_equal(name, slice_of_text(settings[i].name)))
            continue;
        if (is_given(query, i))
            return errmsg_set(problem, ERR_INVALID, "%s is given twice", settings[i].name);
        query->given |= 1u << i;
        return settings[i].set(query, value, problem);
    }
    return errmsg_set(problem, ERR_INVALID,
                      "unknown argument: use channel, link, author, answers_to, since, q, tag, "
                      "muted, conflicts, sort, order, limit or cursor");
}

enum err annotation_query_check(const struct annotation_query *query, struct errmsg *problem)
{
    if (is_given(query, SETTING_CURSOR) && (query->cursor_sort != (uint8_t)query->sort ||
                                            query->cursor_ascending != (uint8_t)query->ascending))
        return errmsg_set(
            problem, ERR_INVALID,
            "the cursor belongs to another sort or order: start again without a cursor");
    return ERR_OK;
}

bool annotation_query_is_filter(const struct annotation_query *query)
{
    return query->given < 1u << SETTING_SORT;
}

bool annotation_query_is_indexed(const struct annotation_query *query)
{
    const unsigned scanned = 1u << SETTING_LINK | 1u << SETTING_AUTHOR | 1u << SETTING_ANSWERED |
                             1u << SETTING_NEEDLE | 1u << SETTING_CONFLICTS;
    return (query->given & scanned) == 0 && (!query->ascending || query->now_ms == 0);
}

bool annotation_query_has_since(const struct annotation_query *query)
{
    return is_given(query, SETTING_SINCE);
}

// --- muted authors

static int compare_authors(const void *a, const void *b)
{
    return memcmp(a, b, ANNOTATION_AUTHOR_BYTES);
}

void annotation_query_mute(struct annotation_query *query,
                           const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    if (query->mutes == NULL)
        query->mutes = memory_zeroed(ANNOTATION_MUTES_MAX, sizeof *query->mutes);
    if (query->mute_count == ANNOTATION_MUTES_MAX)
        return;
    memcpy(query->mutes[query->mute_count++], author, ANNOTATION_AUTHOR_BYTES);
    // They come in order; this is for those that do not.
    uint32_t at = query->mute_count - 1;
    for (; at > 0 && compare_authors(query->mutes[at - 1], author) > 0; at--)
        memcpy(query->mutes[at], query->mutes[at - 1], ANNOTATION_AUTHOR_BYTES);
    memcpy(query->mutes[at], author, ANNOTATION_AUTHOR_BYTES);
}

bool annotation_query_is_muted(const struct annotation_query *query,
                               const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    return !query->shows_muted && query->mute_count > 0 &&
           bsearch(author, query->mutes, query->mute_count, sizeof *query->mutes,
                   compare_authors) != NULL;
}

// --- whose words they are

typedef bool author_test(const struct annotation_query *query,
                         const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Whether the test holds for who says it: who signed it in another cluster, or else whose note it
// is. Checking a signature takes long, so it is done only where the two differ.
static bool holds_for_speaker(const struct annotation_query *query,
                              const struct annotation *annotation, author_test *test)
{
    struct annotation_proof proof;
    bool by_owner = test(query, annotation->id.author);
    if (annotation->proof.length == 0 || annotation_proof_read(annotation->proof, &proof) != ERR_OK)
        return by_owner;
    bool by_signer = test(query, proof.id.author);
    if (by_owner == by_signer)
        return by_owner;
    return annotation_proof_is_good(annotation->proof) ? by_signer : by_owner;
}

static bool is_asked_for(const struct annotation_query *query,
                         const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    return memcmp(query->author, author, ANNOTATION_AUTHOR_BYTES) == 0;
}

bool annotation_query_hides(const struct annotation_query *query,
                            const struct annotation *annotation)
{
    return holds_for_speaker(query, annotation, annotation_query_is_muted);
}

// --- matching

struct slice annotation_query_channel(const struct annotation_query *query)
{
    return slice_of(query->channel, query->channel_length);
}

struct slice annotation_query_author(const struct annotation_query *query)
{
    return slice_of(query->author, is_given(query, SETTING_AUTHOR) ? ANNOTATION_AUTHOR_BYTES : 0);
}

static bool is_about(const struct annotation_query *query, const struct annotation *annotation)
{
    size_t found = link_keys_find(&query->keys, &annotation->keys);
    return query->keys.count == 0 ||
           (query->has_key ? found == query->key : found < query->keys.count);
}

static bool answers(const struct annotation *annotation,
                    const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    return memcmp(annotation->replies_to.author, author, ANNOTATION_AUTHOR_BYTES) == 0 &&
           memcmp(annotation->id.author, author, ANNOTATION_AUTHOR_BYTES) != 0;
}

bool annotation_query_matches(const struct annotation_query *query,
                              const struct annotation *annotation)
{
    struct slice channel = annotation_query_channel(query);
    return (channel.length == 0 || slice_equal(channel, annotation->channel)) &&
           is_about(query, annotation) &&
           (!is_given(query, SETTING_ANSWERED) || answers(annotation, query->answered)) &&
           (!is_given(query, SETTING_SINCE) || annotation->modified_ms > query->since_ms) &&
           (query->tag_length == 0 ||
            annotation_has_tag(annotation, slice_of(query->tag, query->tag_length))) &&
           annotation_search_matches(&query->search, annotation) &&
           (!is_given(query, SETTING_AUTHOR) || holds_for_speaker(query, annotation, is_asked_for));
}

// --- order

struct annotation_sort_fields annotation_sort_fields_of(const struct annotation *annotation)
{
    return (struct annotation_sort_fields){
        .created_ms = annotation->created_ms,
        .modified_ms = annotation->modified_ms,
        .id = annotation->id,
        .rank = (uint8_t)(annotation->has_rating ? annotation->rating + 1 : 0)};
}

uint64_t annotation_sort_time_ms(const struct annotation_sort_fields *fields,
                                 enum annotation_sort sort)
{
    return sort == ANNOTATION_SORT_CREATED ? fields->created_ms : fields->modified_ms;
}

uint64_t annotation_query_future_ms(const struct annotation_query *query)
{
    return query->now_ms > 0 ? query->now_ms + CLOCK_SKEW_MS_MAX + 1 : UINT64_MAX;
}

struct annotation_place annotation_query_place_of(const struct annotation_query *query,
                                                  const struct annotation_sort_fields *fields,
                                                  struct slice channel)
{
    struct annotation_place place = {.id = fields->id,
                                     .time_ms = annotation_sort_time_ms(fields, query->sort),
                                     .channel_length = (uint8_t)channel.length};
    if (place.time_ms >= annotation_query_future_ms(query))
        place.time_ms = 0;
    CHECK(channel.length <= sizeof place.channel);
    memcpy(place.channel, channel.bytes, channel.length);
    if (query->sort == ANNOTATION_SORT_RATING)
        place.rank = fields->rank;
    return place;
}

struct annotation_place annotation_query_place(const struct annotation_query *query,
                                               const struct annotation *annotation)
{
    struct annotation_sort_fields fields = annotation_sort_fields_of(annotation);
    return annotation_query_place_of(query, &fields, annotation->channel);
}

bool annotation_query_goes_on(const struct annotation_query *query)
{
    return is_given(query, SETTING_CURSOR);
}

// Upwards.
static int compare_places(const struct annotation_place *a, const struct annotation_place *b)
{
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms ? -1 : 1;
    int order = memcmp(&a->id, &b->id, sizeof a->id);
    return order != 0 ? order
                      : slice_compare(slice_of(a->channel, a->channel_length),
                                      slice_of(b->channel, b->channel_length));
}

int annotation_query_compare(const struct annotation_query *query, const struct annotation_place *a,
                             const struct annotation_place *b)
{
    return query->ascending ? compare_places(a, b) : compare_places(b, a);
}

void annotation_query_append_cursor(const struct annotation_query *query,
                                    const struct annotation_place *last, struct buf *out)
{
    struct buf bytes;
    buf_init(&bytes, ANNOTATION_CURSOR_BYTES_MAX / 2);
    buf_append_u8(&bytes, (uint8_t)query->sort);
    buf_append_u8(&bytes, query->ascending);
    buf_append_u8(&bytes, last->rank);
    buf_append_u64_be(&bytes, last->time_ms);
    annotation_key_encode(&bytes, &last->id);
    buf_append(&bytes, last->channel, last->channel_length);
    CHECK(!bytes.overflown);
    text_append_hex(out, buf_slice(&bytes));
    buf_release(&bytes);
}
