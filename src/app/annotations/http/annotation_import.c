// Bringing in a document of the Web Annotation Data Model.
//
// First all of it is read, so that a document with a fault changes nothing; then each annotation is
// compared with what is stored under its id; then what is new is written, several at a time.
#include "app/annotations/annotation_import.h"

#include "app/annotations/annotation_content.h"
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "base/check.h"
#include "core/gossip/control.h"
#include "front/http/server/offload.h"
#include "json/members.h"
#include "people/registry.h"

#include <stdlib.h>

enum {
    ITEMS_PER_TURN = 32,
    WRITES_AT_ONCE = EXCHANGE_ASKED_MAX,
    // Parsed JSON takes about so many bytes for each of its text.
    JSON_FACTOR = 6,
};

enum fate { FATE_FOREIGN, FATE_UNPROVEN, FATE_NEW, FATE_NEWER, FATE_UNCHANGED, FATE_COUNT };

struct item {
    enum fate fate;
    bool differs;        // it is not newer than the stored version, but has other content
    bool is_present;     // it is foreign, and a dry run has found it or a newer version
    struct stamp stored; // the version that a newer one replaces
};

// The result of looking up one of the document's authors in the registry.
struct signer {
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    bool is_person;
    struct signing_secret secret;
};

struct work {
    struct annotation_target target;
    struct annotation_import import;
    bool is_dry_run;
    json_t *fields;
    struct item *items;
    struct signer *signers; // room for two per item: its author and its parent's
    size_t signer_count;
    size_t at;
    size_t counts[FATE_COUNT];
    struct annotation annotation; // in hand
    bool writing;                 // in the midst of asking
    struct reply failed;          // the first write that was refused; else ERR_OK
};

static void end_work(void *context)
{
    struct work *work = context;
    annotation_import_release(&work->import);
    json_decref(work->fields);
    free(work->items);
    free(work->signers);
    free(work);
}

static const struct signer *find_signer(const struct work *work,
                                        const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    for (size_t i = 0; i < work->signer_count; i++)
        if (memcmp(work->signers[i].author, author, ANNOTATION_AUTHOR_BYTES) == 0)
            return &work->signers[i];
    return NULL;
}

// An administrator restores the notes of people under their own author keys. The result is cached,
// because items are read again within replies of the host, where the registry cannot be read.
static bool signs_for(void *context, const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    const struct exchange *exchange = context;
    struct work *work = exchange->work;
    const struct signer *known = find_signer(work, author);
    struct person person;
    if (known != NULL)
        return known->is_person;
    struct signer *signer = &work->signers[work->signer_count++];
    memcpy(signer->author, author, ANNOTATION_AUTHOR_BYTES);
    signer->is_person = registry_person(exchange->front->registry, author, &person) == ERR_OK;
    if (signer->is_person)
        signer->secret = person.secret;
    return signer->is_person;
}

// Reads the item in hand again: it was good before.
static void read_again(struct work *work)
{
    enum annotation_claim claim;
    struct errmsg problem;
    CHECK(annotation_import_read(&work->import, work->at, &work->annotation, &claim, &problem) ==
          ERR_OK);
}

static struct request request_for(const struct work *work, enum request_kind kind, struct buf *key)
{
    buf_init(key, ANNOTATION_KEY_BYTES);
    annotation_key_encode(key, &work->annotation.id);
    return (struct request){.kind = kind,
                            .keyspace = work->target.family,
                            .channel = work->annotation.channel,
                            .key = buf_slice(key)};
}

// --- writing

// Returns the items that are not stored although their content is not in the channel.
static json_t *list_skipped(const struct work *work)
{
    json_t *skipped = json_array();
    for (size_t i = 0; i < work->import.items.count; i++) {
        const struct item *item = &work->items[i];
        const char *reason = item->is_present              ? NULL
                             : item->fate == FATE_FOREIGN  ? "foreign"
                             : item->fate == FATE_UNPROVEN ? "unproven"
                             : item->differs               ? "not_newer"
                                                           : NULL;
        if (reason != NULL)
            members_append(skipped, json_pack("{sI,ss}", "index", (json_int_t)i, "reason", reason));
    }
    return skipped;
}

static void answer(struct exchange *exchange)
{
    const struct work *work = exchange->work;
    static const char *const names[FATE_COUNT] = {[FATE_FOREIGN] = "foreign",
                                                  [FATE_UNPROVEN] = "unproven",
                                                  [FATE_NEW] = "created",
                                                  [FATE_NEWER] = "replaced",
                                                  [FATE_UNCHANGED] = "unchanged"};
    json_t *json = exchange_success();
    members_put(json, "items", json_integer((json_int_t)work->import.items.count));
    for (size_t i = 0; i < FATE_COUNT; i++)
        members_put(json, names[i], json_integer((json_int_t)work->counts[i]));
    json_t *skipped = list_skipped(work);
    if (json_array_size(skipped) > 0)
        members_put(json, "skipped", json_incref(skipped));
    json_decref(skipped);
    exchange_answer(exchange, 200, json);
}

static void write_more(struct exchange *exchange);

static void respond_write(struct exchange *exchange, const struct reply *reply)
{
    struct work *work = exchange->work;
    if (reply->error == ERR_MISMATCH)
        work->counts[FATE_UNCHANGED]++; // it was changed meanwhile, and that counts
    else if (reply->error != ERR_OK && work->failed.error == ERR_OK)
        work->failed = (struct reply){.error = reply->error};
    else if (reply->error == ERR_OK)
        work->counts[reply->existed ? FATE_NEWER : FATE_NEW]++;
    if (!work->writing)
        write_more(exchange);
}

static void write_one(struct exchange *exchange, const struct item *item)
{
    struct work *work = exchange->work;
    struct buf key;
    struct buf value;
    read_again(work);
    struct request request = request_for(work, REQUEST_PUT, &key);
    buf_init(&value, ANNOTATION_VALUE_BYTES_MAX);
    annotation_encode(&value, &work->annotation);
    request.value = buf_slice(&value);
    request.item.condition = item->fate == FATE_NEW ? CONDITION_ABSENT : CONDITION_STAMP;
    request.item.expected = item->stored;
    const struct signer *signer = find_signer(work, work->annotation.id.author);
    request.item.author = signer != NULL && signer->is_person ? &signer->secret : NULL;
    exchange_ask(exchange, &request, respond_write);
    buf_release(&key);
    buf_release(&value);
}

static void write_more(struct exchange *exchange)
{
    struct work *work = exchange->work;
    work->writing = true;
    while (work->at < work->import.items.count && exchange->asked < WRITES_AT_ONCE &&
           work->failed.error == ERR_OK) {
        const struct item *item = &work->items[work->at];
        bool is_written = item->fate == FATE_NEW || item->fate == FATE_NEWER;
        if (is_written && work->is_dry_run)
            work->counts[item->fate]++;
        else if (is_written)
            write_one(exchange, item);
        work->at++;
    }
    work->writing = false;
    if (exchange->asked > 0)
        return;
    // What was written stays; the rest is written when the same is sent again.
    if (work->failed.error != ERR_OK)
        annotation_fail_write(exchange, &work->failed);
    else
        answer(exchange);
}

// --- comparing

static void compare(struct exchange *exchange);

static void respond_stored(struct exchange *exchange, const struct reply *reply)
{
    struct work *work = exchange->work;
    struct item *item = &work->items[work->at];
    struct annotation stored;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    bool is_news = reply->error == ERR_NOT_FOUND ||
                   annotation_decode(&work->annotation.id, reply->value, &stored) != ERR_OK ||
                   annotation_import_is_news(&work->annotation, &stored);
    item->stored = reply->stamp;
    if (item->fate == FATE_FOREIGN)
        item->is_present = !is_news;
    else if (reply->error == ERR_NOT_FOUND)
        item->fate = FATE_NEW;
    else if (is_news)
        item->fate = FATE_NEWER;
    else
        item->fate = FATE_UNCHANGED;
    item->differs = item->fate == FATE_UNCHANGED &&
                    annotation_content_hash(&work->annotation) != annotation_content_hash(&stored);
    work->counts[FATE_UNCHANGED] += item->fate == FATE_UNCHANGED;
    work->at++;
    exchange_later(exchange, compare);
}

static bool is_left_out(const struct item *item)
{
    return item->fate == FATE_FOREIGN || item->fate == FATE_UNPROVEN;
}

// A dry run also looks up foreign items, to tell whether leaving them out loses anything.
static bool is_compared(const struct work *work, const struct item *item)
{
    return !is_left_out(item) || (work->is_dry_run && item->fate == FATE_FOREIGN);
}

// One in each turn, and those of others at once.
static void compare(struct exchange *exchange)
{
    struct work *work = exchange->work;
    struct buf key;
    while (work->at < work->import.items.count && !is_compared(work, &work->items[work->at]))
        work->at++;
    if (work->at == work->import.items.count) {
        work->at = 0;
        write_more(exchange);
        return;
    }
    read_again(work);
    struct request request = request_for(work, REQUEST_READ, &key);
    exchange_ask(exchange, &request, respond_stored);
    buf_release(&key);
}

static void begin_comparing(struct exchange *exchange)
{
    struct work *work = exchange->work;
    bool found = false;
    if (!annotation_family(exchange, &work->target.family, &found))
        return;
    work->at = 0;
    if (work->is_dry_run && !found)
        write_more(exchange); // nothing is stored yet, so every item is new
    else
        exchange_later(exchange, compare);
}

// --- reading

static void read_some(struct exchange *exchange)
{
    static const enum fate fates[] = {[ANNOTATION_OURS] = FATE_NEW,
                                      [ANNOTATION_FOREIGN] = FATE_FOREIGN,
                                      [ANNOTATION_UNPROVEN] = FATE_UNPROVEN};
    struct work *work = exchange->work;
    struct errmsg problem;
    enum annotation_claim claim;
    for (size_t i = 0; i < ITEMS_PER_TURN && work->at < work->import.items.count; i++) {
        enum err error =
            annotation_import_read(&work->import, work->at, &work->annotation, &claim, &problem);
        if (error != ERR_OK) {
            annotation_fail(exchange, error, &problem);
            return;
        }
        struct item *item = &work->items[work->at++];
        item->fate = fates[claim];
        work->counts[item->fate] += is_left_out(item);
    }
    if (work->at < work->import.items.count)
        exchange_later(exchange, read_some);
    else if (work->is_dry_run)
        begin_comparing(exchange);
    else if (work->counts[FATE_FOREIGN] + work->counts[FATE_UNPROVEN] == work->import.items.count)
        answer(exchange);
    else
        annotation_family_make(exchange, begin_comparing);
}

static uint64_t space_of(void *context, struct slice channel)
{
    const struct exchange *exchange = context;
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct optimistic_keyspace *family =
        map != NULL ? cluster_map_optimistic_named(map, slice_of_text(ANNOTATION_FAMILY)) : NULL;
    if (family == NULL)
        return 0;
    const struct gossip *gossip = host_gossip(exchange->front->host);
    const struct replica *replica = replica_find_named(gossip, family->id, channel);
    return replica != NULL ? replica->space.id
                           : control_space_id(cluster_map_root(map), family->id, channel,
                                              control_generation(gossip, channel));
}

static bool take_arguments(struct exchange *exchange, struct work *work)
{
    static const char *const names[] = {"channel", "as", "dry_run"};
    if (!annotation_arguments_only(exchange, names, 3) ||
        !annotation_take_channel(exchange, &work->target) ||
        !annotation_author(exchange, &work->import.author))
        return false;
    work->import.channel = slice_of(work->target.channel, work->target.channel_length);
    struct slice dry_run = exchange_argument(exchange, "dry_run");
    work->is_dry_run = slice_equal(dry_run, slice_of_text("true"));
    if (dry_run.bytes != NULL && !work->is_dry_run &&
        !slice_equal(dry_run, slice_of_text("false"))) {
        exchange_fail(exchange, 400, "invalid", "the argument \"dry_run\" must be true or false");
        return false;
    }
    struct slice as = exchange_argument(exchange, "as");
    work->import.as_own = as.bytes != NULL;
    work->import.space_of = space_of;
    work->import.signs_for = exchange->access.permit.role == ROLE_ADMIN ? signs_for : NULL;
    work->import.context = exchange;
    if (as.bytes == NULL || slice_equal(as, slice_of_text("own")))
        return true;
    exchange_fail(exchange, 400, "invalid", "the argument \"as\" must be \"own\"");
    return false;
}

static bool take_document(struct exchange *exchange, struct work *work)
{
    struct errmsg problem;
    if (exchange_hold(exchange, exchange->body.length * JSON_FACTOR) != ERR_OK) {
        exchange_fail_busy(exchange);
        return false;
    }
    enum err error = offload_fields(exchange, &work->fields, &problem);
    if (error == ERR_OK)
        error = annotation_items_of(work->fields, &work->import.items, &problem);
    if (error != ERR_OK)
        annotation_fail(exchange, error, &problem);
    return error == ERR_OK;
}

void handle_annotation_import(struct exchange *exchange)
{
    struct work *work = memory_zeroed(1, sizeof *work);
    exchange->work = work;
    exchange->end_work = end_work;
    if (!take_arguments(exchange, work) || !take_document(exchange, work))
        return;
    if (work->import.as_own)
        annotation_import_index(&work->import);
    work->items = memory_zeroed(work->import.items.count + 1, sizeof *work->items);
    work->signers = memory_zeroed(2 * work->import.items.count + 1, sizeof *work->signers);
    exchange_later(exchange, read_some);
}
