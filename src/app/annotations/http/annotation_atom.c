// Atom feeds for a channel, a link, an author or the replies to an author, and the URLs of these
// feeds.
//
// A feed reader cannot send a token, so a feed URL contains a key: a MAC of the feed's subject,
// keyed with the cluster's root token (base/mac.h). The key grants access only to that feed, works
// on every node until the token changes, and needs no state on the server. A URL that was issued to
// a named token includes that token's name, and stops working when the token is revoked.
#include "app/annotations/atom.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_list.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/author_names.h"
#include "base/mac.h"
#include "base/percent.h"
#include "base/sha256.h"
#include "base/text.h"
#include "front/http/server/forwarded.h"
#include "front/http/server/personal.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

enum {
    ENTRIES_MAX = 50,
    DOCUMENT_BYTES_MAX = 8 << 20,
    ADDRESS_BYTES_MOST = 3 * LINK_BYTES_MAX + FORWARDED_PREFIX_BYTES_MAX + 256,
};

// What a feed is about: one query argument (channel, link, author or answers_to) and its value.
struct subject {
    const char *name;
    const char *title; // the start of the feed's title; the subject's value follows
    size_t length;
    uint8_t value[LINK_BYTES_MAX]; // percent-decoded
};

static struct slice value_of(const struct subject *subject)
{
    return slice_of(subject->value, subject->length);
}

// --- subjects

static bool take_subject(struct exchange *exchange, struct subject *out)
{
    static const struct subject kinds[] = {{.name = "channel", .title = "Notes in the channel "},
                                           {.name = "link", .title = "Notes on "},
                                           {.name = "author", .title = "Notes by "},
                                           {.name = "answers_to", .title = "Replies to "}};
    unsigned given = 0;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct slice text = exchange_argument(exchange, kinds[i].name);
        if (text.bytes == NULL)
            continue;
        given++;
        out->name = kinds[i].name;
        out->title = kinds[i].title;
        if (percent_decode(text, out->value, sizeof out->value, &out->length) != ERR_OK)
            given = 2;
    }
    if (given != 1)
        exchange_fail(exchange, 400, "invalid",
                      "pass exactly one of the query parameters channel, link, author and "
                      "answers_to, with a percent-encoded value");
    return given == 1;
}

// Adds the feed's subject (a channel, link or author) to `query` as a filter. If its value is
// invalid, sends an error response and returns false.
static bool set_query(struct exchange *exchange, const struct subject *subject,
                      struct annotation_query *query)
{
    struct errmsg problem;
    enum err error =
        annotation_query_set(query, slice_of_text(subject->name), value_of(subject), &problem);
    if (error != ERR_OK)
        annotation_fail(exchange, error, &problem);
    return error == ERR_OK;
}

// --- URLs

// Appends a text that identifies the feed: the cluster id and the feed's subject, such as its
// channel. The feed's access key and its Atom id are both derived from this text.
static void append_named(struct buf *out, const struct cluster_map *map,
                         const struct subject *subject)
{
    buf_append_format(out, "feed of %016" PRIx64 "%016" PRIx64 ": %s=", cluster_map_root(map).high,
                      cluster_map_root(map).low, subject->name);
    buf_append_slice(out, value_of(subject));
}

static void append_key(struct buf *out, const struct exchange *exchange,
                       const struct subject *subject)
{
    const struct permit *permit = &exchange->access.permit;
    struct buf named;
    buf_init(&named, ADDRESS_BYTES_MOST);
    append_named(&named, host_map(exchange->front->host), subject);
    if (permit->name[0] != '\0') {
        buf_append_format(&named, " for %s ", permit->name);
        text_append_hex(&named, slice_of(permit->sum.bytes, SHA256_BYTES));
    }
    struct mac mac = mac_of(exchange->front->token, buf_slice(&named));
    text_append_hex(out, slice_of(mac.bytes, sizeof mac.bytes));
    buf_release(&named);
}

// Appends the path and query of the feed's URL.
static void append_address(struct buf *out, const struct exchange *exchange,
                           const struct subject *subject)
{
    buf_append_format(out, "/atom?%s=", subject->name);
    percent_append(out, value_of(subject));
    if (exchange->access.permit.name[0] != '\0') {
        buf_append_format(out, "&for=");
        personal_append_handle(out, &exchange->access);
    }
    buf_append_format(out, "&key=");
    append_key(out, exchange, subject);
}

void handle_atom_address(struct exchange *exchange)
{
    struct subject subject;
    struct buf address;
    struct annotation_query query;
    if (target_map(exchange) == NULL || !take_subject(exchange, &subject))
        return;
    annotation_query_init(&query);
    if (set_query(exchange, &subject, &query)) {
        buf_init(&address, ADDRESS_BYTES_MOST);
        append_address(&address, exchange, &subject);
        json_t *answer = exchange_success();
        members_put(answer, "address", members_new_string("", buf_slice(&address)));
        buf_release(&address);
        exchange_answer(exchange, 200, answer);
    }
    annotation_query_release(&query);
}

// --- feeds

static void append_title(struct buf *out, const struct exchange *exchange,
                         const struct subject *subject)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    buf_append_format(out, "%s", subject->title);
    json_t *name = annotation_author_parse(value_of(subject), author) == ERR_OK
                       ? author_names_read(exchange, slice_of(NULL, 0), author)
                       : json_null();
    if (json_is_string(name))
        buf_append_slice(out, slice_of_json(name));
    else
        buf_append_slice(out, value_of(subject));
    json_decref(name);
}

// Appends the feed's Atom id, a hash of the cluster id and the feed's subject, such as its channel.
// It is the same on every node and never changes.
static void append_id(struct buf *out, const struct exchange *exchange,
                      const struct subject *subject)
{
    struct buf named;
    buf_init(&named, ADDRESS_BYTES_MOST);
    append_named(&named, host_map(exchange->front->host), subject);
    struct sha256 sum = sha256_of(buf_slice(&named));
    buf_append_format(out, "urn:brusio:feed:");
    text_append_hex(out, slice_of(sum.bytes, sizeof sum.bytes / 2));
    buf_release(&named);
}

static void show_atom_feed(struct exchange *exchange, json_t *page)
{
    struct subject subject;
    struct buf parts[3];
    struct buf document;
    // handle_atom has already validated the feed's subject, so parsing it again succeeds.
    if (take_subject(exchange, &subject)) {
        for (size_t i = 0; i < 3; i++)
            buf_init(&parts[i], ADDRESS_BYTES_MOST);
        append_id(&parts[0], exchange, &subject);
        append_title(&parts[1], exchange, &subject);
        struct slice prefix =
            forwarded_prefix(exchange_proxy_header(exchange, "X-Forwarded-Prefix"));
        if (prefix.length > 1) // a reverse proxy serves this node under a sub-path
            buf_append_slice(&parts[2], prefix);
        append_address(&parts[2], exchange, &subject);
        struct atom_feed feed = {.id = buf_slice(&parts[0]),
                                 .title = buf_slice(&parts[1]),
                                 .self = buf_slice(&parts[2]),
                                 .annotations = json_object_get(page, "annotations")};
        buf_init(&document, DOCUMENT_BYTES_MAX);
        atom_append(&document, &feed);
        exchange_bytes(exchange, 200, "application/atom+xml; charset=utf-8", buf_slice(&document));
        buf_release(&document);
        for (size_t i = 0; i < 3; i++)
            buf_release(&parts[i]);
    }
    json_decref(page);
}

// A feed URL may name an API token in its "for" parameter. If so, gives the request that token's
// permissions. Returns false if the token no longer exists.
static bool take_permit(struct exchange *exchange)
{
    struct slice handle = exchange_argument(exchange, "for");
    return handle.bytes == NULL ||
           (personal_find_handle(exchange->front, handle, &exchange->access) == ERR_OK &&
            (!exchange->access.is_personal || personal_load(exchange) == ERR_OK));
}

static bool check_key(struct exchange *exchange, const struct subject *subject)
{
    struct buf key;
    buf_init(&key, 2 * MAC_BYTES);
    bool good = take_permit(exchange);
    append_key(&key, exchange, subject);
    good = good && mac_text_equal(exchange_argument(exchange, "key"), buf_slice(&key));
    buf_release(&key);
    if (!good)
        exchange_fail(
            exchange, 403, "denied",
            "the access key in the URL does not match this feed, or the token has changed: get a "
            "new URL from the web page or from GET /v1/atom");
    return good;
}

void handle_atom(struct exchange *exchange)
{
    struct subject subject;
    if (target_map(exchange) == NULL || !take_subject(exchange, &subject) ||
        !check_key(exchange, &subject))
        return;
    struct annotation_query *query = annotation_list_new(exchange, show_atom_feed);
    query->limit = ENTRIES_MAX;
    if (set_query(exchange, &subject, query))
        annotation_list_begin(exchange);
}
