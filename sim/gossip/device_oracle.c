#include "sim/gossip/device_oracle.h"

#include "base/check.h"
#include "core/gossip/sync_table.h"
#include "core/node/guest_requests.h"
#include "core/space/space_store.h"
#include "model/conditional_codec.h"
#include "sim/check/refusal_check.h"

#include <stdlib.h>

struct space *device_oracle_space(const struct guest_machine *machine, const char *keyspace)
{
    struct replica *replica = guest_machine_replica(machine, keyspace, "");
    return replica != NULL ? &replica->space : NULL;
}

bool device_oracle_is_downloading(const struct guest_machine *machine, const char *keyspace)
{
    const struct replica *replica = guest_machine_replica(machine, keyspace, "");
    return replica == NULL || subscription_is_incomplete(
                                  guest_request_copy_state(host_gossip(machine->host), replica));
}

// --- reads and writes

struct shown_versions {
    uint32_t numbers[VERSIONS_MAX]; // the winner first
    unsigned count;
};

static bool add_shown_version(void *context, const struct space_version *version)
{
    struct shown_versions *shown = context;
    if (version->value.length >= sizeof *shown->numbers)
        memcpy(&shown->numbers[shown->count++], version->value.bytes, sizeof *shown->numbers);
    return shown->count < VERSIONS_MAX;
}

static bool fails_checksum(struct space *space, struct slice key)
{
    struct space_key name;
    struct slice value;
    space_key_versions(&name, space->id, slot_of_key(key), key);
    return overlay_get(space->store, STORE_VERSIONS, space_key_slice(&name), &value) == ERR_CORRUPT;
}

// check_refusal verifies the reason for `lacks_view`.
static bool is_excused(struct space *space, struct slice key, enum space_view view, enum err error)
{
    if (error == ERR_CORRUPT)
        return fails_checksum(space, key);
    return error == ERR_UNAVAILABLE &&
           (space->lacks_view || (view == SPACE_STABLE && refusal_excuses_key(space, key)));
}

static void read_shown_versions(struct space *space, uint8_t key, enum space_view view,
                                struct shown_versions *out)
{
    out->count = out->numbers[0] = 0;
    uint64_t utc_ms = space->utc_ms;
    space->utc_ms = 0;
    enum err error = space_read(space, slice_of(&key, 1), view, add_shown_version, out);
    space->utc_ms = utc_ms;
    CHECK(error == ERR_OK || error == ERR_NOT_FOUND ||
          is_excused(space, slice_of(&key, 1), view, error));
}

uint32_t device_oracle_read(struct space *space, uint8_t key, enum space_view view)
{
    struct shown_versions shown;
    read_shown_versions(space, key, view, &shown);
    return shown.numbers[0];
}

enum outcome device_oracle_outcome(struct space *seats, const struct device_write *write)
{
    struct write_outcome found;
    CHECK(outcome_find(seats, (struct write_id){slice_of(&write->key, 1), write->version},
                       &found) == ERR_OK);
    return found.outcome;
}

static void take_version(void *context, const struct reply *reply)
{
    ((struct device_write *)context)->version = reply->stamp;
}

enum err device_oracle_write(struct device_oracle *oracle, struct guest_machine *machine,
                             struct device_write write)
{
    const char *keyspace = write.is_seat ? DEVICE_SEATS : DEVICE_CARTS;
    struct space *space = device_oracle_space(machine, keyspace);
    uint32_t number = oracle->last + 1;
    struct shown_versions seen;
    CHECK(number < DEVICE_WRITES_MAX);
    if (space == NULL)
        return ERR_UNAVAILABLE;
    read_shown_versions(space, write.key, SPACE_LATEST, &seen);
    write.base = seen.numbers[0];
    size_t value_bytes = sizeof number + write.padding_bytes;
    uint8_t *value = memcpy(memory_zeroed(1, value_bytes), &number, sizeof number);
    struct request request = {.kind = write.is_delete ? REQUEST_DELETE : REQUEST_PUT,
                              .keyspace = guest_machine_family(machine, keyspace),
                              .key = slice_of(&write.key, 1),
                              .item.expiry_ms = write.expiry_ms,
                              .value = slice_of(value, write.is_delete ? 0 : value_bytes)};
    enum err error = guest_machine_ask(machine, &request, take_version, &write);
    free(value);
    if (error != ERR_OK)
        return error;
    oracle->writes[++oracle->last] = write;
    for (unsigned i = 0; i < seen.count; i++)
        oracle->writes[seen.numbers[i]].is_replaced = true;
    return ERR_OK;
}

void device_oracle_transact(struct device_oracle *oracle, struct guest_machine *machine,
                            uint8_t key)
{
    struct space *seats = device_oracle_space(machine, DEVICE_SEATS);
    uint32_t number = oracle->last + 1;
    struct device_write write = {.is_seat = true, .key = key};
    struct buf steps;
    CHECK(number < DEVICE_WRITES_MAX);
    if (seats == NULL)
        return;
    if (device_oracle_read(seats, key, SPACE_LATEST) != 0)
        write.key++;
    uint8_t other = write.key ^ 1;
    struct conditional_step put = {
        .kind = STEP_PUT, .key = slice_of(&other, 1), .value = slice_of(&number, sizeof number)};
    struct conditional_step vacate = {
        .kind = device_oracle_read(seats, other, SPACE_LATEST) != 0 ? STEP_DELETE : STEP_IF_ABSENT,
        .key = put.key};
    conditional_begin(&steps, (struct operation_id){0});
    conditional_append(&steps, key == DEVICE_PAIR_KEY ? &put : &vacate);
    put.key = slice_of(&write.key, 1);
    conditional_append(&steps, &put);
    struct request request =
        conditional_request(guest_machine_family(machine, DEVICE_SEATS), buf_slice(&steps));
    if (guest_machine_ask(machine, &request, take_version, &write) == ERR_OK)
        oracle->writes[++oracle->last] = write;
    buf_release(&steps);
}

// --- checks at any time

static bool shows_half(struct space *seats, enum space_view view)
{
    return device_oracle_read(seats, DEVICE_PAIR_KEY, view) !=
               device_oracle_read(seats, DEVICE_PAIR_KEY + 1, view) ||
           (device_oracle_read(seats, DEVICE_MOVE_KEY, view) != 0 &&
            device_oracle_read(seats, DEVICE_MOVE_KEY + 1, view) != 0);
}

void device_oracle_on_crash(struct device_oracle *oracle, const struct guest_machine *machine)
{
    memset(oracle->has_shown[machine - oracle->world->machines], 0, sizeof *oracle->has_shown);
    oracle->has_served[machine - oracle->world->machines] = false;
}

// A refusal needs its reason when it begins, and lasts until the next checkpoint (rule R42).
static void check_refusal(struct device_oracle *oracle, uint32_t machine, struct space *seats)
{
    bool may_be_new_member =
        machine < oracle->world->member_count && knowledge_is_empty(&seats->visible);
    bool needs_reason = oracle->has_served[machine] && seats->lacks_view && !may_be_new_member;
    oracle->has_served[machine] = !seats->lacks_view;
    for (uint8_t key = 0; key <= DEVICE_MOVE_KEY + 1 && needs_reason; key++)
        needs_reason = !refusal_excuses_replica(seats, slice_of(&key, 1));
    if (needs_reason)
        guest_world_violation(
            oracle->world, "machine %u refuses reads although no key has lost its value", machine);
}

void device_oracle_check_views(struct device_oracle *oracle)
{
    struct guest_world *world = oracle->world;
    for (uint32_t i = 0; i < world->machine_count; i++) {
        struct space *seats = device_oracle_space(&world->machines[i], DEVICE_SEATS);
        if (seats == NULL || seats->revision == oracle->checked_revisions[i])
            continue;
        oracle->checked_revisions[i] = seats->revision;
        check_refusal(oracle, i, seats);
        if (i < world->member_count || seats->lacks_view)
            continue;
        if (shows_half(seats, SPACE_LATEST) || shows_half(seats, SPACE_STABLE))
            guest_world_violation(world, "machine %u shows half of a transaction", i);
        for (uint8_t key = 0; key < DEVICE_LASTING_KEYS; key++) {
            bool shows = device_oracle_read(seats, key, SPACE_STABLE) != 0;
            if (oracle->has_shown[i][key] && !shows)
                guest_world_violation(world, "the sold seat %u is free on machine %u", key, i);
            oracle->has_shown[i][key] = shows;
        }
    }
}

static void check_single_sale(struct device_oracle *oracle, const struct device_write *sale)
{
    for (uint32_t i = oracle->forgotten + 1; i <= oracle->last; i++) {
        const struct device_write *other = &oracle->writes[i];
        if (other != sale && other->outcome == OUTCOME_FINAL && other->key == sale->key &&
            other->base == sale->base)
            guest_world_violation(oracle->world, "seat %u was sold twice", sale->key);
    }
}

static void check_outcome(struct device_oracle *oracle, struct space *seats,
                          struct device_write *write)
{
    enum outcome outcome = device_oracle_outcome(seats, write);
    if (outcome == OUTCOME_TENTATIVE || outcome == write->outcome)
        return;
    if (write->outcome != OUTCOME_TENTATIVE)
        guest_world_violation(oracle->world, "an outcome of seat %u has changed", write->key);
    write->outcome = outcome;
    if (outcome == OUTCOME_FINAL && write->key < DEVICE_LASTING_KEYS)
        check_single_sale(oracle, write);
}

void device_oracle_check_outcomes(struct device_oracle *oracle)
{
    for (uint32_t i = 0; i < oracle->world->machine_count; i++) {
        struct space *seats = device_oracle_space(&oracle->world->machines[i], DEVICE_SEATS);
        for (uint32_t j = oracle->forgotten + 1; seats != NULL && j <= oracle->last; j++)
            if (oracle->writes[j].is_seat)
                check_outcome(oracle, seats, &oracle->writes[j]);
    }
}

// --- checks after the faults

static const char *pending_in(const struct guest_world *world, const struct guest_machine *machine,
                              const char *keyspace)
{
    struct space *first = device_oracle_space(world->machines, keyspace);
    struct space *space = device_oracle_space(machine, keyspace);
    uint64_t device = machine->guest_config.self.device;
    if (space == NULL || !digest_equal(&space->digests.total, &first->digests.total) ||
        !knowledge_equal(&space->known, &first->known))
        return "the replicas differ";
    if (space->lacks_view || device_oracle_is_downloading(machine, keyspace))
        return "a replica refuses reads";
    for (uint8_t key = 0; key < DEVICE_KEYS; key++)
        if (device_oracle_read(space, key, SPACE_LATEST) !=
            device_oracle_read(first, key, SPACE_LATEST))
            return "the reads differ";
    if (!knowledge_contains(&space->stable, &space->known))
        return "an operation is not stable";
    if (space->queue.writes.count > 0)
        return "a write stays queued";
    if (host_gossip(machine->host)->differs_from_cluster)
        return "a device reports a difference";
    for (uint32_t i = 0; device != 0 && i < world->member_count; i++) {
        const struct sync_record *record =
            sync_table_find(host_gossip(world->machines[i].host), device, space->id);
        if (record == NULL || record->unsent != 0 ||
            record->received != knowledge_dots(&space->known))
            return "a member lists a backlog that does not exist";
    }
    return NULL;
}

static const char *pending_write(struct device_oracle *oracle, uint32_t number)
{
    const struct device_write *write = &oracle->writes[number];
    bool is_shown = false;
    struct shown_versions shown;
    if (write->is_seat)
        return write->outcome == OUTCOME_TENTATIVE ? "a booking has no outcome" : NULL;
    read_shown_versions(device_oracle_space(oracle->world->machines, DEVICE_CARTS), write->key,
                        SPACE_LATEST, &shown);
    for (unsigned i = 0; i < shown.count; i++)
        is_shown |= shown.numbers[i] == number;
    uint64_t expiry_ms = write->expiry_ms != 0 ? write->expiry_ms : UINT64_MAX;
    bool has_expired = expiry_ms <= host_utc_ms(oracle->world->machines->host);
    if (is_shown && expiry_ms < oracle->swept_ms)
        return "an expired cart was not removed";
    if (is_shown)
        return write->is_replaced ? "a replaced cart has returned" : NULL;
    return write->is_replaced || write->is_delete || has_expired ? NULL : "a cart was lost";
}

const char *device_oracle_pending(struct device_oracle *oracle, uint32_t machines)
{
    const char *pending = NULL;
    for (uint32_t i = 0; i < 2 * machines && pending == NULL; i++)
        pending = pending_in(oracle->world, &oracle->world->machines[i / 2],
                             i % 2 == 0 ? DEVICE_SEATS : DEVICE_CARTS);
    for (uint32_t i = oracle->forgotten + 1; i <= oracle->last && pending == NULL; i++)
        pending = pending_write(oracle, i);
    return pending;
}
