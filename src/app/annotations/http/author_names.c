#include "app/annotations/http/author_names.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/author_name.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/local_read.h"
#include "base/check.h"
#include "core/gossip/answers.h"
#include "core/gossip/control.h"
#include "front/http/server/personal.h"
#include "json/members.h"

// --- reading

static void on_name(void *context, const struct reply *reply)
{
    struct control_record *record = context;
    struct slice name;
    if (reply->error == ERR_OK && author_name_decode(reply->value, &name) == ERR_OK) {
        memcpy(record->name, name.bytes, name.length);
        record->sequence = reply->stamp.counter;
    }
}

bool author_names_read_record(struct host *host, uint32_t family,
                              const uint8_t author[ANNOTATION_AUTHOR_BYTES],
                              struct control_record *out)
{
    struct annotation_id id = author_name_id(author);
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = family,
                              .channel = slice_of_text(AUTHOR_NAMES_CHANNEL),
                              .key = slice_of(&id, sizeof id)};
    if (replica_find_named(host_gossip(host), family, request.channel) == NULL)
        return false;
    *out = control_record_of(CONTROL_NAME, slice_of(author, ANNOTATION_AUTHOR_BYTES));
    local_read(host, &request, on_name, out);
    return out->sequence > 0;
}

// Reads an author's display name from a channel's access records, `control`. For an author without
// a grant, the record is only a copy that remains after the author deletes the name. Only guests
// use such a copy, because they do not have the original.
static bool read_from(const struct exchange *exchange, struct replica *control, struct slice author,
                      struct control_record *out)
{
    return (exchange->front->is_guest || control_read(control, CONTROL_GRANT, author, out)) &&
           control_read(control, CONTROL_NAME, author, out);
}

// Looks for the author's display name in the access records of `channel`. If `channel` is empty,
// searches those of all channels that the client may read.
static bool read_published(const struct exchange *exchange, struct slice channel,
                           struct slice author, struct control_record *out)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    if (channel.length > 0)
        return read_from(exchange, control_find(gossip, channel), author, out);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *control = LIST_ITEM(at, struct replica, link);
        if (control->setting.space.has_owner &&
            personal_role(exchange, slice_of_text(control->channel)) != CHANNEL_ROLE_NONE &&
            read_from(exchange, control, author, out))
            return true;
    }
    return false;
}

static void on_pending_name(void *context, const struct reply *reply)
{
    struct control_record *record = context;
    struct cursor entries = cursor_of(reply->entries);
    struct scan_entry setting;
    struct version_entry version;
    if (!scan_entry_next(&entries, &setting))
        return;
    struct cursor versions = cursor_of(setting.versions);
    if (version_entry_next(&versions, &version) && version.value.length <= sizeof record->name) {
        memcpy(record->name, version.value.bytes, version.value.length - 1);
        record->sequence = 1;
    }
}

// Reads a display name that this guest's user has chosen and no cluster member has stored yet.
// Returns false if there is none, or if `author` is not this guest's user.
static bool read_pending(struct host *host, const uint8_t author[ANNOTATION_AUTHOR_BYTES],
                         struct control_record *out)
{
    const struct request request = {
        .kind = REQUEST_KEPT, .list.prefix = slice_of_text(SETTING_PENDING_NAME), .list.limit = 1};
    uint8_t own[ANNOTATION_AUTHOR_BYTES];
    *out = (struct control_record){.sequence = 0};
    local_read(host, &request, on_pending_name, out);
    if (out->sequence == 0)
        return false;
    struct signing_key key = signing_key_of(host_gossip(host)->author);
    space_fingerprint(&key, own);
    return memcmp(own, author, sizeof own) == 0;
}

static json_t *name_to_json(const char *name)
{
    return name[0] != '\0' ? json_string(name) : json_null();
}

json_t *author_names_read(const struct exchange *exchange, struct slice channel,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct gossip *gossip = host_gossip(exchange->front->host);
    const struct optimistic_keyspace *family =
        map == NULL ? NULL : cluster_map_optimistic_named(map, slice_of_text(ANNOTATION_FAMILY));
    const struct person *person = exchange->person;
    struct control_record record;
    if (person != NULL && memcmp(person->id, author, sizeof person->id) == 0)
        return name_to_json(person->name);
    if (family == NULL || gossip == NULL)
        return json_null();
    bool has_name =
        (exchange->front->is_guest && read_pending(exchange->front->host, author, &record)) ||
        author_names_read_record(exchange->front->host, family->id, author, &record) ||
        read_published(exchange, channel, slice_of(author, ANNOTATION_AUTHOR_BYTES), &record);
    return has_name ? name_to_json(record.name) : json_null();
}

void author_names_put(const struct exchange *exchange, json_t *annotation)
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    const json_t *digits = json_object_get(annotation, "author");
    struct slice text = slice_of_json(digits);
    CHECK(annotation_author_parse(text, author) == ERR_OK);
    members_put(annotation, "author_name",
                author_names_read(exchange, members_slice(annotation, "channel"), author));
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
    members_put(answer, "author_name", author_names_read(exchange, slice_of(NULL, 0), me.author));
    exchange_answer(exchange, 200, answer);
}

static void respond_name_write(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        exchange_later(exchange, answer_own);
    else
        exchange_fail_reply(exchange, reply);
}

// On a guest, saves the user's new display name in a local setting. The guest sends the name to a
// cluster member when it next reaches one (core/guest/guest_visit.c).
static void write_pending(struct exchange *exchange)
{
    struct buf value;
    buf_init(&value, AUTHOR_NAME_BYTES_MAX + 1);
    buf_append_slice(&value, exchange->key);
    buf_append_u8(&value, 0);
    struct request request = {.kind = REQUEST_KEEP,
                              .key = slice_of_text(SETTING_PENDING_NAME),
                              .value = buf_slice(&value)};
    exchange_ask(exchange, &request, respond_name_write);
    buf_release(&value);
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
    if (exchange->person != NULL) {
        handle_person_rename_self(exchange);
        return;
    }
    if (exchange->front->is_guest) {
        write_pending(exchange);
        return;
    }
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
    exchange_ask(exchange, &request, respond_name_write);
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
