// Muting authors.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_mutes.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/local_read.h"
#include "base/check.h"
#include "base/text.h"
#include "front/http/server/personal.h"
#include "json/members.h"

#define MUTE_PREFIX "mute/"

enum { PREFIX_BYTES = sizeof MUTE_PREFIX - 1, DIGITS = 2 * ANNOTATION_AUTHOR_BYTES };

struct request annotation_mutes_request(void)
{
    return (struct request){.kind = REQUEST_KEPT,
                            .list.prefix = slice_of_text(MUTE_PREFIX),
                            .list.limit = ANNOTATION_MUTES_MAX};
}

// Initializes `out` with the prefix of the caller's keys. Each person has a separate list.
static void prefix_of(const struct exchange *exchange, struct buf *out)
{
    buf_init(out, KEY_BYTES_MAX);
    personal_append_settings_prefix(out, exchange);
    buf_append_slice(out, slice_of_text(MUTE_PREFIX));
}

void annotation_mutes_ask(struct exchange *exchange, exchange_respond *respond)
{
    struct request request = annotation_mutes_request();
    struct buf prefix;
    prefix_of(exchange, &prefix);
    request.list.prefix = buf_slice(&prefix);
    exchange_ask(exchange, &request, respond);
    buf_release(&prefix);
}

static void on_lookup(void *context, const struct reply *reply)
{
    bool *is_muted = context;
    *is_muted = reply->entries.length > 0;
}

bool annotation_mutes_has(const struct exchange *exchange,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    bool is_muted = false;
    struct buf key;
    prefix_of(exchange, &key);
    text_append_hex(&key, slice_of(author, ANNOTATION_AUTHOR_BYTES));
    struct request request = {
        .kind = REQUEST_KEPT, .list.prefix = buf_slice(&key), .list.limit = 1};
    local_read(exchange->front->host, &request, on_lookup, &is_muted);
    buf_release(&key);
    return is_muted;
}

// The author's digits in a key that is kept; no bytes when it is none.
static struct slice digits_of(const struct scan_entry *kept)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    if (kept->key.length < PREFIX_BYTES + DIGITS)
        return slice_of(NULL, 0);
    struct slice digits = slice_of(kept->key.bytes + kept->key.length - DIGITS, DIGITS);
    return annotation_author_parse(digits, author) == ERR_OK ? digits : slice_of(NULL, 0);
}

void annotation_mutes_take(struct annotation_query *query, const struct reply *reply)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    struct scan_entry kept;
    struct cursor in = cursor_of(reply->entries);
    while (scan_entry_next(&in, &kept)) {
        struct slice digits = digits_of(&kept);
        if (digits.length > 0 && annotation_author_parse(digits, author) == ERR_OK)
            annotation_query_mute(query, author);
    }
}

json_t *annotation_mutes_to_json(const struct reply *reply)
{
    struct scan_entry kept;
    struct cursor in = cursor_of(reply->entries);
    json_t *authors = json_array();
    while (scan_entry_next(&in, &kept)) {
        struct slice digits = digits_of(&kept);
        if (digits.length > 0)
            members_append(authors, members_new_string("", digits));
    }
    return authors;
}

static void respond_muted(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    json_t *answer = exchange_success();
    members_put(answer, "authors", annotation_mutes_to_json(reply));
    exchange_answer(exchange, 200, answer);
}

void handle_muted(struct exchange *exchange)
{
    if (annotation_arguments_only(exchange, NULL, 0))
        annotation_mutes_ask(exchange, respond_muted);
}

// The author whom the path names, as digits to exchange->key.
static bool take_author(struct exchange *exchange)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    struct slice digits = exchange->rest;
    if (annotation_author_parse(digits, author) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the author must be 32 hexadecimal digits in lower case");
        return false;
    }
    memcpy(exchange->key_bytes, digits.bytes, digits.length);
    exchange->key = slice_of(exchange->key_bytes, digits.length);
    return annotation_arguments_only(exchange, NULL, 0);
}

static void respond_kept(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    json_t *answer = exchange_success();
    members_put(answer, "author", members_new_string("", exchange->key));
    members_put(answer, "muted", json_boolean(exchange->method == METHOD_PUT));
    exchange_answer(exchange, 200, answer);
}

// An empty value keeps nothing.
static void keep(struct exchange *exchange, const char *value)
{
    struct buf key;
    prefix_of(exchange, &key);
    buf_append_slice(&key, exchange->key);
    struct request request = {
        .kind = REQUEST_KEEP, .key = buf_slice(&key), .value = slice_of_text(value)};
    exchange_ask(exchange, &request, respond_kept);
    buf_release(&key);
}

static void respond_room(struct exchange *exchange, const struct reply *reply)
{
    struct scan_entry kept;
    struct cursor in = cursor_of(reply->entries);
    unsigned others = 0;
    while (scan_entry_next(&in, &kept))
        others += !slice_equal(digits_of(&kept), exchange->key);
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else if (others >= ANNOTATION_MUTES_MAX)
        exchange_fail(exchange, 409, "full",
                      "cannot mute the author: the limit is %u muted authors; unmute one first",
                      ANNOTATION_MUTES_MAX);
    else
        keep(exchange, "1");
}

void handle_mute(struct exchange *exchange)
{
    if (take_author(exchange))
        annotation_mutes_ask(exchange, respond_room);
}

void handle_unmute(struct exchange *exchange)
{
    if (take_author(exchange))
        keep(exchange, "");
}
