#include "hot_twin.h"

#include "base/check.h"
#include "base/delta.h"
#include "sim/ports/engine_sim.h"

#include <stdlib.h>

enum { BLOCK_BYTES = 64 };

static const struct delay base_sync = {.us_min = 1, .us_max = 50};
static const char last_key[] = "last";

void hot_twin_init(struct hot_twin *twin, uint64_t seed)
{
    memset(twin, 0, sizeof *twin);
    rng_init(&twin->rng, seed);
    twin->disk = file_sim_new(rng_u64(&twin->rng));
    twin->timeline = timeline_new();
    twin->base = store_sim_new(twin->timeline, rng_u64(&twin->rng), &base_sync);
    twin->boot = 1;
    twin->table_bytes_max = 6000;
    twin->clean = true;
}

void hot_twin_release(struct hot_twin *twin)
{
    if (twin->store != NULL)
        hot_twin_kill(twin);
    store_sim_free(twin->base);
    timeline_free(twin->timeline);
    file_sim_free(twin->disk);
}

// The last keys are marks.
static enum store_table table_of(uint8_t key)
{
    return key < TWIN_MARKS_FROM ? STORE_RECORDS : STORE_MARKS;
}

// --- the store's surroundings

static void on_base_done(void *context, uint64_t batch, enum err error)
{
    struct hot_twin *twin = context;
    enum err fault = twin->base_fault;
    twin->base_fault = ERR_OK;
    hot_store_base_done(twin->store, batch, fault != ERR_OK ? fault : error);
}

static uint64_t fill_base(void *context, const struct hot_table *table, struct slice note_key,
                          struct slice note_value)
{
    struct hot_twin *twin = context;
    return engine_sim_fill_base(&twin->base_port, &twin->rng, table, note_key, note_value);
}

static uint32_t state_of(const struct hot_twin *twin, uint64_t record)
{
    return twin->first + (uint32_t)(record - twin->origin);
}

// As the log's thread does.
static void sync_log(struct hot_twin *twin)
{
    struct files files = file_sim_port(twin->disk);
    struct file *logs[LOG_FILES];
    uint64_t last = hot_store_position(twin->store).sequence;
    enum err error = ERR_OK;
    if (twin->sync_failed)
        return;
    hot_store_log_files(twin->store, logs);
    for (int i = 0; i < LOG_FILES && error == ERR_OK; i++)
        error = files.ops->sync(files.self, logs[i]);
    if (error == ERR_OK) {
        twin->log_synced = last;
        twin->synced = state_of(twin, last);
        return;
    }
    hot_store_sync_failed(twin->store, error);
    twin->maybe = twin->maybe || twin->durability == DURABILITY_INTERVAL;
    twin->sync_failed = true;
}

// The store hears of it later.
static void tell_synced(struct hot_twin *twin)
{
    if (twin->log_synced > twin->told)
        hot_store_synced(twin->store, twin->log_synced);
    twin->told = twin->log_synced;
}

static void wait_for_news(void *context)
{
    struct hot_twin *twin = context;
    if (!hot_store_awaits_sync(twin->store)) {
        CHECK(timeline_step(twin->timeline));
        return;
    }
    sync_log(twin);
    tell_synced(twin);
}

static void on_done(void *context, uint64_t batch, enum err error)
{
    struct hot_twin *twin = context;
    uint32_t state = twin->first + (uint32_t)batch;
    CHECK(state > twin->reported && state <= twin->committed);
    if (error != ERR_OK) {
        twin->failed = true;
        return;
    }
    CHECK(!twin->failed);
    CHECK(!twin->sync_failed || twin->durability == DURABILITY_COMMIT);
    CHECK(twin->durability == DURABILITY_INTERVAL || state <= twin->synced);
    twin->reported = state;
}

// --- comparing

static size_t value_length(uint32_t number)
{
    return sizeof number + number * 131u % TWIN_VALUE_BYTES_MAX;
}

static struct slice value_of(uint32_t number, uint8_t bytes[sizeof number + TWIN_VALUE_BYTES_MAX])
{
    size_t length = value_length(number);
    // Values have some blocks in common, so that a delta depends on its base.
    for (size_t at = 0; at < length; at += BLOCK_BYTES)
        memset(bytes + at, (uint8_t)(at / BLOCK_BYTES + (number >> at / BLOCK_BYTES % 8)),
               length - at < BLOCK_BYTES ? length - at : BLOCK_BYTES);
    memcpy(bytes, &number, sizeof number);
    return slice_of(bytes, length);
}

struct scanned {
    struct twin_state state;
    uint8_t next;
};

static bool take_pair(void *context, struct slice key, struct slice value)
{
    struct scanned *scanned = context;
    uint8_t bytes[sizeof(uint32_t) + TWIN_VALUE_BYTES_MAX];
    uint32_t number;
    CHECK(key.length == 1 && key.bytes[0] >= scanned->next && key.bytes[0] < TWIN_KEYS);
    CHECK(value.length >= sizeof number);
    memcpy(&number, value.bytes, sizeof number);
    CHECK(slice_equal(value, value_of(number, bytes)));
    scanned->state.keys[key.bytes[0]] = number;
    scanned->next = (uint8_t)(key.bytes[0] + 1);
    return true;
}

static void check_state(struct hot_twin *twin, uint32_t state)
{
    struct store port = hot_store_port(twin->store);
    struct scanned scanned = {0};
    struct slice nothing = slice_of(NULL, 0);
    CHECK(port.ops->scan(port.self, STORE_RECORDS, nothing, nothing, take_pair, &scanned,
                         STORE_PLAIN) == ERR_OK);
    CHECK(port.ops->scan(port.self, STORE_MARKS, nothing, nothing, take_pair, &scanned,
                         STORE_PLAIN) == ERR_OK);
    CHECK(memcmp(&scanned.state, &twin->states[state], sizeof scanned.state) == 0);
    for (uint8_t key = 0; key < TWIN_KEYS; key++) {
        struct slice found;
        struct slice wanted = slice_of(&key, 1);
        port.ops->expect(port.self, table_of(key), &wanted, 1);
        enum err error = port.ops->get(port.self, table_of(key), wanted, &found, STORE_PLAIN);
        CHECK(error == (scanned.state.keys[key] == 0 ? ERR_NOT_FOUND : ERR_OK));
    }
}

static uint32_t found_state(struct hot_twin *twin)
{
    struct store port = hot_store_port(twin->store);
    struct slice found;
    uint32_t state = 0;
    enum err error =
        port.ops->get(port.self, STORE_META, slice_of_text(last_key), &found, STORE_PLAIN);
    CHECK(error == ERR_OK || error == ERR_NOT_FOUND);
    if (error == ERR_OK)
        memcpy(&state, found.bytes, sizeof state);
    return state;
}

// --- opening

static void forget_store(struct hot_twin *twin, bool finish_base)
{
    uint64_t unreported = store_sim_unreported(twin->base);
    hot_store_free(twin->store);
    twin->store = NULL;
    twin->base_fault = ERR_OK;
    store_sim_crash(twin->base, finish_base ? unreported : rng_below(&twin->rng, unreported + 1));
}

static void settle_suspicion(struct hot_twin *twin)
{
    bool suspect = hot_store_suspect(twin->store);
    CHECK(suspect || !twin->suspicious);
    CHECK(!suspect || twin->suspicious || twin->maybe);
    twin->suspicious = suspect;
    twin->maybe = false;
    if (suspect && rng_one_in(&twin->rng, 2)) {
        twin->maybe = hot_store_trust(twin->store) != ERR_OK;
        twin->suspicious = false;
    }
}

enum err hot_twin_open(struct hot_twin *twin)
{
    twin->base_port = store_sim_open(twin->base, on_base_done, twin);
    twin->durability = rng_one_in(&twin->rng, 2) ? DURABILITY_COMMIT : DURABILITY_INTERVAL;
    struct hot_store_config config = {.files = file_sim_port(twin->disk),
                                      .boot = {twin->boot},
                                      .seed = rng_u64(&twin->rng),
                                      .durability = twin->durability,
                                      .table_bytes_max = twin->table_bytes_max,
                                      .scaled_bytes_max = 8 * twin->table_bytes_max,
                                      .cache_bytes_max = twin->table_bytes_max,
                                      .log_bytes_max = 2 * twin->table_bytes_max,
                                      .log_room_bytes = 4096,
                                      .base = twin->base_port,
                                      .base_fill = fill_base,
                                      .wait = wait_for_news,
                                      .done = on_done,
                                      .context = twin};
    twin->store = hot_store_new(&config);
    enum err error = hot_store_recover(twin->store, "the disk", NULL);
    bool is_steady = twin->durability == DURABILITY_INTERVAL;
    twin->steady = is_steady || (error != ERR_OK && twin->steady);
    twin->unsteady = !is_steady || (error != ERR_OK && twin->unsteady);
    if (error != ERR_OK) {
        twin->unsteady = twin->unsteady || twin->clean; // or there is none
        twin->clean = false;
        forget_store(twin, false);
        file_sim_process_died(twin->disk);
        return error;
    }
    twin->clean = false;
    uint32_t state = found_state(twin);
    CHECK(state >= twin->reported && state <= twin->ceiling);
    check_state(twin, state);
    settle_suspicion(twin);
    twin->origin = hot_store_position(twin->store).sequence;
    twin->told = twin->origin;
    twin->log_synced = twin->origin;
    twin->first = state;
    twin->committed = state;
    twin->ceiling = state;
    twin->reported = state;
    twin->synced = state;
    twin->refused = false;
    twin->failed = false;
    twin->sync_failed = false;
    return ERR_OK;
}

// --- a run

static void put_delta(const struct store *port, uint8_t key, uint32_t former, uint32_t number)
{
    uint8_t base[sizeof number + TWIN_VALUE_BYTES_MAX];
    struct shared *memory = shared_new(sizeof base);
    const struct shared_slice value = {value_of(number, memory->bytes), memory};
    struct buf delta;
    buf_init(&delta, SIZE_MAX);
    delta_encode(value_of(former, base), value.slice, &delta);
    store_put_delta(port, table_of(key), slice_of(&key, 1), value, buf_slice(&delta));
    buf_release(&delta);
    shared_release(memory);
}

void hot_twin_write(struct hot_twin *twin)
{
    struct store port = hot_store_port(twin->store);
    uint32_t number = twin->committed + 1;
    CHECK(number < TWIN_STATES_MAX);
    struct twin_state *state = &twin->states[number];
    *state = twin->states[number - 1];
    for (uint64_t writes = 1 + rng_below(&twin->rng, 3); writes > 0; writes--) {
        uint8_t bytes[sizeof number + TWIN_VALUE_BYTES_MAX];
        uint8_t key = (uint8_t)rng_below(&twin->rng, TWIN_KEYS);
        bool removes = rng_one_in(&twin->rng, 3);
        uint32_t former = state->keys[key];
        state->keys[key] = removes ? 0 : number;
        if (removes)
            port.ops->remove(port.self, table_of(key), slice_of(&key, 1));
        else if (former != 0 && number % 4 != 0)
            put_delta(&port, key, former, number);
        else
            port.ops->put(port.self, table_of(key), slice_of(&key, 1), value_of(number, bytes));
    }
    port.ops->put(port.self, STORE_META, slice_of_text(last_key), slice_of(&number, sizeof number));
    twin->committed = number;
    uint64_t former = hot_store_position(twin->store).sequence;
    (void)port.ops->commit(port.self);
    // What follows a batch that was not logged is not logged; that one itself may have been.
    bool logged = hot_store_position(twin->store).sequence > former;
    CHECK(!logged || !twin->refused);
    if (logged || !twin->refused)
        twin->ceiling = number;
    twin->refused = !logged;
}

void hot_twin_sync(struct hot_twin *twin)
{
    sync_log(twin);
    tell_synced(twin);
}

static void check_when_whole(struct hot_twin *twin)
{
    if (!twin->failed)
        check_state(twin, twin->committed);
}

void hot_twin_step(struct hot_twin *twin)
{
    switch (rng_below(&twin->rng, 11)) {
    case 0:
        hot_store_fill(twin->store);
        break;
    case 1:
        (void)timeline_step(twin->timeline);
        break;
    case 2:
        sync_log(twin);
        break;
    case 3:
        tell_synced(twin);
        if (rng_one_in(&twin->rng, 4))
            hot_store_retry(twin->store);
        break;
    case 4:
    case 5:
        hot_store_poll(twin->store);
        check_when_whole(twin);
        break;
    default:
        hot_twin_write(twin);
    }
}

bool hot_twin_close(struct hot_twin *twin)
{
    uint32_t committed = twin->committed;
    bool settled = hot_store_settle(twin->store) == ERR_OK;
    if (settled) {
        CHECK(!twin->refused && !twin->sync_failed);
        twin->clean = true;
        twin->reported = committed;
        twin->synced = committed;
    }
    twin->unsteady = true; // the base may have all although its report did not come
    twin->maybe = twin->maybe || (!settled && twin->durability == DURABILITY_INTERVAL);
    forget_store(twin, settled);
    file_sim_process_died(twin->disk);
    return settled;
}

void hot_twin_fail(struct hot_twin *twin)
{
    enum err error = rng_one_in(&twin->rng, 2) ? ERR_FULL : ERR_IO;
    if (rng_one_in(&twin->rng, 3)) {
        twin->base_fault = error;
        return;
    }
    file_sim_fail(twin->disk, rng_below(&twin->rng, 40), error);
}

void hot_twin_halt(struct hot_twin *twin)
{
    file_sim_halt(twin->disk, rng_below(&twin->rng, 40));
}

void hot_twin_kill(struct hot_twin *twin)
{
    forget_store(twin, false);
    file_sim_process_died(twin->disk);
}

void hot_twin_cut_power(struct hot_twin *twin)
{
    if (twin->store != NULL)
        forget_store(twin, false);
    file_sim_power_lost(twin->disk);
    twin->reported = twin->synced;
    twin->boot++;
    if (twin->clean)
        return;
    twin->suspicious = twin->suspicious || !twin->unsteady;
    twin->maybe = twin->maybe || twin->steady;
}
