// Measures an anti-entropy session, "changes since" and tombstone collection after the same 1,000
// changes, in optimistic keyspaces of 100,000 and 1,000,000 keys. Two replicas run the real cores
// on stores in memory, which count the records that are read.
#include "base/check.h"
#include "core/gossip/session.h"
#include "core/space/changes.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum { CHANGES = 1000, SPACE_ID = 1, SESSION_ID = 1, KEY_BYTES = 16 };

// A store in memory, on top of another one.
struct layer {
    struct overlay records;
    struct store store;
};

struct bench_peer {
    struct layer layer;
    struct overlay unsynced;
    struct effects effects;
    struct space space;
    struct session_world world;
    struct session *session;
};

struct counted_scan {
    store_visit *visit;
    void *context;
};

static uint64_t records_read;
static unsigned depth; // of nested layers, of which only the top one counts

static enum err layer_get(void *self, enum store_table table, struct slice key, struct slice *out,
                          const struct store_mode *mode)
{
    struct layer *layer = self;
    (void)mode;
    records_read += depth++ == 0;
    enum err error = layer != NULL ? overlay_get(&layer->records, table, key, out) : ERR_NOT_FOUND;
    depth--;
    return error;
}

static bool count_record(void *context, struct slice key, struct slice value)
{
    const struct counted_scan *scan = context;
    records_read++;
    return scan->visit(scan->context, key, value);
}

static enum err layer_scan(void *self, enum store_table table, struct slice first, struct slice end,
                           store_visit *visit, void *context, const struct store_mode *mode)
{
    struct layer *layer = self;
    struct counted_scan scan = {visit, context};
    (void)mode;
    if (layer == NULL)
        return ERR_OK;
    enum err error = depth++ == 0
                         ? overlay_scan(&layer->records, table, first, end, count_record, &scan)
                         : overlay_scan(&layer->records, table, first, end, visit, context);
    depth--;
    return error;
}

static const struct store_ops LAYER_OPS = {.get = layer_get, .scan = layer_scan};

static void ignore_news(void *context, struct space *space, struct dot dot)
{
    (void)context;
    (void)space;
    (void)dot;
}

static void peer_open(struct bench_peer *peer, const struct store *base, uint64_t seed)
{
    *peer = (struct bench_peer){.layer.store = {.ops = &LAYER_OPS, .self = &peer->layer},
                                .world = {.on_news = ignore_news, .allowance_bytes = INT64_MAX}};
    overlay_init(&peer->layer.records, base);
    overlay_init(&peer->unsynced, &peer->layer.store);
    effects_init(&peer->effects);
    CHECK(space_open(&peer->space, SPACE_ID, &(struct space_setting){0}, &peer->unsynced, seed) ==
          ERR_OK);
}

static void peer_close(struct bench_peer *peer)
{
    if (peer->session != NULL)
        session_free(peer->session);
    space_release(&peer->space);
    effects_release(&peer->effects);
    overlay_release(&peer->unsynced);
    overlay_release(&peer->layer.records);
}

// Moves the peer's writes to its store, and clears its effects.
static void peer_commit(struct bench_peer *peer)
{
    struct effects *effects = &peer->effects;
    struct effects unused;
    uint64_t token = overlay_token(&peer->unsynced, effects);
    effects_init(&unused);
    for (size_t i = 0; i < effects->write_count; i++) {
        const struct effect_write *write = &effects->writes[i];
        struct slice key = effects_bytes(effects, write->key);
        if (write->remove)
            overlay_remove(&peer->layer.records, &unused, write->table, key);
        else
            overlay_put(&peer->layer.records, &unused, write->table, key,
                        effects_bytes(effects, write->value));
    }
    effects_release(&unused);
    effects_clear(effects);
    overlay_on_durable(&peer->unsynced, token);
}

static void peer_write(struct bench_peer *peer, unsigned number, bool deletes)
{
    char key[KEY_BYTES];
    struct space_written written;
    snprintf(key, sizeof key, "key:%u", number);
    struct space_write write = {
        .key = slice_of_text(key), .value = slice_of_text(deletes ? "" : "value"), .dead = deletes};
    CHECK(space_write(&peer->space, &peer->effects, &write, &written) == ERR_OK);
    peer_commit(peer);
}

static void deliver_messages(struct bench_peer *from, struct bench_peer *to)
{
    session_on_durable(from->session, &from->effects, from->unsynced.durable);
    session_pump(from->session, &from->effects);
    for (size_t i = 0; i < from->effects.send_count; i++) {
        struct message message;
        struct buf bytes;
        size_t control_bytes;
        buf_init(&bytes, MESSAGE_BYTES_MAX);
        rope_view_append_to(effects_message(&from->effects, &from->effects.sends[i]), &bytes);
        CHECK(message_decode(buf_slice(&bytes), &message) == ERR_OK);
        if (to->session == NULL)
            to->session = session_accept(&to->space, &to->world, 1, &message.session_open,
                                         (struct stamp){0}, false, &to->effects, &control_bytes);
        else
            session_on_message(to->session, &to->effects, &message, (struct stamp){0});
        buf_release(&bytes);
    }
    peer_commit(from);
}

static void run_session(struct bench_peer *from, struct bench_peer *to)
{
    from->session = session_open(&from->space, &from->world, 2, SESSION_ID, 0, false,
                                 (struct stamp){0}, &from->effects);
    while (!session_is_over(from->session)) {
        deliver_messages(from, to);
        deliver_messages(to, from);
    }
    CHECK(digest_equal(&from->space.digests.total, &to->space.digests.total));
}

static bool append_key(void *keys, const struct operation *operation, enum operation_form form,
                       uint64_t id_head)
{
    (void)form;
    (void)id_head;
    buf_append_counted(keys, operation->key);
    return true;
}

static bool count_value(void *count, const struct space_version *version)
{
    *(unsigned *)count += version->value.length > 0;
    return false;
}

static void read_changes(struct space *space, struct change_cursor *cursor)
{
    struct buf keys;
    unsigned values = 0;
    unsigned deletes = 0;
    buf_init(&keys, (size_t)CHANGES * KEY_BYTES);
    CHECK(!changes_may_miss_deletion(space, cursor));
    CHECK(changes_walk(space, &space->known, &cursor->seen, append_key, &keys) == ERR_OK);
    for (struct cursor in = cursor_of(buf_slice(&keys)); cursor_left(&in) > 0;) {
        struct slice key = cursor_counted(&in);
        if (!changes_will_reach(space, cursor, key))
            deletes += space_read(space, key, SPACE_LATEST, count_value, &values) == ERR_NOT_FOUND;
    }
    CHECK(!changes_finish(space, cursor) && values == CHANGES / 2 && deletes == CHANGES / 2);
    buf_release(&keys);
}

static void collect_garbage(struct bench_peer *peer)
{
    struct space *space = &peer->space;
    CHECK(space_stabilise(space, &peer->effects, &space->known, &space->known) == ERR_OK);
    for (bool is_done = false; !is_done; peer_commit(peer))
        is_done = space_collect(space, &peer->effects);
    CHECK(space->certificates == 0 && space->covered == 0);
}

// Prints the cost since `*began`, and starts the next measurement.
static void print_cost(const char *task, unsigned keys, clock_t *began)
{
    printf("{\"task\": \"%s\", \"keys\": %u, \"changes\": %d, \"records_read\": %" PRIu64
           ", \"cpu_ms\": %.1f}\n",
           task, keys, CHANGES, records_read, (double)(clock() - *began) * 1000 / CLOCKS_PER_SEC);
    records_read = 0;
    *began = clock();
}

static void measure(const struct store *base, unsigned keys)
{
    struct bench_peer writer;
    struct bench_peer reader;
    struct change_cursor cursor = {.space = SPACE_ID};
    peer_open(&writer, base, 2);
    peer_open(&reader, base, 3);
    knowledge_copy(&cursor.seen, &reader.space.known);
    for (unsigned i = 0; i < CHANGES; i++)
        peer_write(&writer, i * (keys / CHANGES), i % 2 == 0);
    clock_t began = clock();
    records_read = 0;
    run_session(&writer, &reader);
    print_cost("sync", keys, &began);
    read_changes(&reader.space, &cursor);
    print_cost("changes since", keys, &began);
    collect_garbage(&reader);
    print_cost("tombstone collection", keys, &began);
    change_cursor_release(&cursor);
    peer_close(&reader);
    peer_close(&writer);
}

int main(void)
{
    const struct store empty = {.ops = &LAYER_OPS};
    struct bench_peer base;
    peer_open(&base, &empty, 1);
    for (unsigned keys = 100000, written = 0; keys <= 1000000; keys *= 10) {
        while (written < keys)
            peer_write(&base, written++, false);
        collect_garbage(&base);
        measure(&base.layer.store, keys);
    }
    peer_close(&base);
    return 0;
}
