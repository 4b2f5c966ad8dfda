#include "app/annotations/http/author_names.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/author_name.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

// --- reading

// A pending read of one author's display name.
struct reading {
    json_t *name; // NULL if the author has no name
    // Set by on_name or author_names_read, whichever finishes first. The other frees this struct.
    bool is_over;
};

static void on_name(void *context, const struct reply *reply)
{
    struct reading *reading = context;
    struct slice name;
    if (reading->is_over) {
        free(reading);
        return;
    }
    reading->is_over = true;
    if (reply->error == ERR_OK && author_name_decode(reply->value, &name) == ERR_OK)
        reading->name = members_new_string("", name);
}

// Returns true if this node stores the channel of display names. Then `*family` is the id of the
// annotations keyspace.
static bool keeps_names(const struct host *host, uint32_t *family)
{
    const struct cluster_map *map = host_map(host);
    const struct gossip *gossip = host_gossip(host);
    const struct optimistic_keyspace *found =
        map == NULL ? NULL : cluster_map_optimistic_named(map, slice_of_text(ANNOTATION_FAMILY));
    if (found == NULL || gossip == NULL)
        return false;
    *family = found->id;
    return replica_find_named(gossip, found->id, slice_of_text(AUTHOR_NAMES_CHANNEL)) != NULL;
}

json_t *author_names_read(const struct exchange *exchange,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    struct host *host = exchange->front->host;
    struct annotation_id id = author_name_id(author);
    uint32_t family;
    if (!keeps_names(host, &family))
        return json_null();
    struct buf key;
    buf_init(&key, ANNOTATION_KEY_BYTES);
    annotation_key_encode(&key, &id);
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = family,
                              .channel = slice_of_text(AUTHOR_NAMES_CHANNEL),
                              .key = buf_slice(&key)};
    struct reading *reading = memory_zeroed(1, sizeof *reading);
    host_request(host, &request, on_name, reading);
    buf_release(&key);
    json_t *name = reading->name;
    if (reading->is_over)
        free(reading);
    else
        reading->is_over = true;
    return name != NULL ? name : json_null();
}

void author_names_put(const struct exchange *exchange, json_t *annotation)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    const json_t *digits = json_object_get(annotation, "author");
    struct slice text = slice_of_json(digits);
    CHECK(annotation_author_parse(text, author) == ERR_OK);
    members_put(annotation, "author_name", author_names_read(exchange, author));
}

// --- the user's own name

static void answer_own(struct exchange *exchange)
{
    struct signing_key key;
    static const uint8_t no_number[ANNOTATION_NUMBER_BYTES];
    if (!annotation_author(exchange, &key))
        return;
    struct annotation_id me = annotation_id_of(&key, no_number);
    json_t *answer = exchange_success();
    members_put(answer, "author", annotation_author_to_json(&me));
    members_put(answer, "author_name", author_names_read(exchange, me.author));
    exchange_answer(exchange, 200, answer);
}

static void respond_write(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        exchange_later(exchange, answer_own);
    else
        exchange_fail_reply(exchange, reply);
}

// Sets the display name of this node's user to exchange->key, or deletes the name if exchange->key
// is empty.
static void write_own(struct exchange *exchange)
{
    struct signing_key author;
    static const uint8_t no_number[ANNOTATION_NUMBER_BYTES];
    uint32_t family;
    struct buf key;
    struct buf value;
    if (!annotation_take_family(exchange, slice_of(NULL, 0), &family) ||
        !annotation_author(exchange, &author))
        return;
    if (family == 0) {
        exchange_later(exchange, answer_own);
        return;
    }
    struct annotation_id me = annotation_id_of(&author, no_number);
    buf_init(&key, ANNOTATION_KEY_BYTES);
    buf_init(&value, AUTHOR_NAME_BYTES_MAX + 1);
    annotation_key_encode(&key, &me);
    author_name_encode(&value, exchange->key);
    struct request request = {.kind = exchange->key.length > 0 ? REQUEST_PUT : REQUEST_DELETE,
                              .keyspace = family,
                              .channel = slice_of_text(AUTHOR_NAMES_CHANNEL),
                              .key = buf_slice(&key)};
    if (exchange->key.length > 0)
        request.value = buf_slice(&value);
    exchange_ask(exchange, &request, respond_write);
    buf_release(&key);
    buf_release(&value);
}

void handle_author_name(struct exchange *exchange)
{
    if (annotation_arguments_only(exchange, NULL, 0))
        answer_own(exchange);
}

void handle_author_name_set(struct exchange *exchange)
{
    static const char *const names[] = {"name"};
    struct slice name;
    struct errmsg problem;
    if (!annotation_arguments_only(exchange, NULL, 0))
        return;
    json_t *fields = annotation_body(exchange);
    if (fields == NULL)
        return;
    enum err error = members_only(fields, names, 1, &problem);
    if (error == ERR_OK)
        error = members_string(fields, "name", &name, &problem);
    if (error == ERR_OK)
        error = author_name_check(name, &problem);
    if (error != ERR_OK) {
        annotation_fail(exchange, error, &problem);
    } else {
        memcpy(exchange->key_bytes, name.bytes, name.length);
        exchange->key = slice_of(exchange->key_bytes, name.length);
        annotation_family_make(exchange, write_own);
    }
    json_decref(fields);
}

void handle_author_name_delete(struct exchange *exchange)
{
    exchange->key = slice_of(NULL, 0);
    if (annotation_arguments_only(exchange, NULL, 0))
        write_own(exchange);
}
