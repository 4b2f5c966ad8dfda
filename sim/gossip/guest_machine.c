#include "sim/gossip/guest_machine.h"

#include "base/check.h"
#include "core/guest/recovery/guest_recovery.h"

#include <stdio.h>
#include <stdlib.h>

#define UTC_START_MS UINT64_C(1700000000000)

enum { TURN_US = 100, CLOCK_START_US = 1000 * 1000 * 1000 };

// --- turns of the event loop

static void end_machine_turn(void *context, void *argument);
static void on_data_done(void *context, uint64_t batch, enum err error);

static void after_event(struct guest_machine *machine)
{
    if (machine->turn == TIMELINE_NO_EVENT)
        machine->turn =
            timeline_add(machine->timeline, timeline_now_us(machine->timeline) + TURN_US,
                         end_machine_turn, machine, NULL);
}

static void on_guest_wake(void *context, void *argument)
{
    struct guest_machine *machine = context;
    (void)argument;
    machine->wake_us = UINT64_MAX;
    after_event(machine);
}

// Does the daemon's part (guest_service/guest_restore.h). Returns whether there is a new list
// to upload.
static bool list_lost_decisions(struct guest_machine *machine)
{
    const struct gossip *gossip = host_gossip(machine->host);
    struct guest_former *former;
    bool has_list = false;
    while (gossip != NULL && (former = guest_recovery_take_report(&machine->formers)) != NULL) {
        struct replica *replica = replica_find(gossip, former->successor);
        if (former->report != GUEST_FORMER_COMPLETE || replica == NULL ||
            !replica->space.setting.is_first_wins)
            continue;
        struct store store = store_sim_open(former->store, on_data_done, machine);
        CHECK(guest_decisions_find_lost(&store, former, replica, machine->on_lost_decision,
                                        machine->lost_decision_context) == ERR_OK);
        store_sim_crash(former->store, 0);
        has_list = true;
    }
    return has_list;
}

static void end_machine_turn(void *context, void *argument)
{
    struct guest_machine *machine = context;
    struct clock clock = clock_sim_port(machine->clock);
    uint64_t now_us = clock.ops->now_us(clock.self);
    (void)argument;
    machine->turn = TIMELINE_NO_EVENT;
    uint64_t wake_us = guest_host_turn(machine->guests, now_us);
    if (list_lost_decisions(machine))
        wake_us = guest_host_wake(machine->guests);
    host_turn_end(machine->host);
    enum err failure = host_failure(machine->host);
    CHECK(failure == ERR_OK || (failure == ERR_REMOVED && machine->is_leaving));
    if (host_is_serving(machine->host))
        store_sim_trust(machine->data);
    if (wake_us >= machine->wake_us)
        return;
    uint64_t delay_us = wake_us > now_us ? wake_us - now_us : 0;
    timeline_cancel(machine->timeline, machine->wake);
    machine->wake_us = wake_us;
    machine->wake = timeline_add(machine->timeline, timeline_now_us(machine->timeline) + delay_us,
                                 on_guest_wake, machine, NULL);
}

static void on_peer_message(void *context, uint64_t peer, struct slice message)
{
    struct guest_machine *machine = context;
    host_on_message(machine->host, peer, message);
    after_event(machine);
}

static void on_data_done(void *context, uint64_t batch, enum err error)
{
    struct guest_machine *machine = context;
    host_on_data_done(machine->host, batch, error);
    after_event(machine);
}

static void on_voter_done(void *context, uint64_t batch, enum err error)
{
    struct guest_machine *machine = context;
    host_on_voter_done(machine->host, batch, error);
    after_event(machine);
}

static void on_machine_wake(void *context)
{
    struct guest_machine *machine = context;
    host_on_wake(machine->host);
    after_event(machine);
}

static void on_machine_opened(void *context, uint64_t connection,
                              const struct guest_identity *identity, const char *host)
{
    struct guest_machine *machine = context;
    machine->guest_events.opened(machine->guests, connection, identity, host);
    after_event(machine);
}

static void on_machine_message(void *context, uint64_t connection,
                               const struct guest_identity *identity, struct slice message)
{
    struct guest_machine *machine = context;
    machine->guest_events.message(machine->guests, connection, identity, message);
    after_event(machine);
}

static void on_active(void *context, uint64_t connection)
{
    struct guest_machine *machine = context;
    machine->guest_events.active(machine->guests, connection);
    after_event(machine);
}

static void on_machine_closed(void *context, uint64_t connection, const char *reason)
{
    struct guest_machine *machine = context;
    machine->guest_events.closed(machine->guests, connection, reason);
    after_event(machine);
}

// --- the process

static void create_stores(struct guest_machine *machine)
{
    const struct delay sync = {.us_min = 100, .us_max = 5000};
    machine->data = store_sim_new(machine->timeline, rng_u64(&machine->rng), &sync);
    machine->voter = store_sim_new(machine->timeline, rng_u64(&machine->rng), &sync);
    if (machine->durability == DURABILITY_INTERVAL)
        store_sim_make_steady(machine->data);
}

void guest_machine_init(struct guest_machine *machine, const char *name, struct net_sim *net,
                        struct guest_links *links, uint64_t seed)
{
    *machine = (struct guest_machine){.timeline = links->timeline, .net = net};
    rng_init(&machine->rng, seed);
    snprintf(machine->endpoint.host, sizeof machine->endpoint.host, "%s", name);
    snprintf(machine->peer_address, sizeof machine->peer_address, "private-%s:1", name);
    guest_links_add(links, &machine->endpoint);
    create_stores(machine);
    guest_formers_init(&machine->formers);
    struct clock_sim_setting clock = {.start_us = CLOCK_START_US,
                                      .wall_start_ms = UTC_START_MS,
                                      .late_us_max = TURN_US,
                                      .seed = rng_u64(&machine->rng)};
    machine->clock = clock_sim_new(machine->timeline, &clock, on_machine_wake, machine);
}

void guest_machine_release(struct guest_machine *machine)
{
    guest_machine_crash(machine);
    guest_formers_release(&machine->formers);
    clock_sim_free(machine->clock);
    if (machine->former_data != NULL)
        store_sim_free(machine->former_data);
    for (size_t i = 0; i < machine->earlier_count; i++)
        store_sim_free(machine->earlier_data[i]);
    free(machine->earlier_data);
    store_sim_free(machine->data);
    store_sim_free(machine->voter);
}

static bool is_member(const struct guest_machine *machine)
{
    return machine->guest_config.self.role == GUEST_ROLE_MEMBER;
}

void guest_machine_start(struct guest_machine *machine)
{
    if (machine->host != NULL)
        return;
    struct host_ports ports = {.data = store_sim_open(machine->data, on_data_done, machine),
                               .voter = store_sim_open(machine->voter, on_voter_done, machine),
                               .clock = clock_sim_port(machine->clock)};
    machine->node_config.claim = store_sim_is_suspect(machine->data) ? CLAIM_SUSPECT : CLAIM_WHOLE;
    machine->node_config.seed = rng_u64(&machine->rng);
    machine->guest_config.seed = rng_u64(&machine->rng);
    CHECK(host_new(&machine->node_config, &ports, &machine->host, NULL) == ERR_OK);
    machine->node_config.init = false;
    struct net net = is_member(machine)
                         ? net_sim_attach(machine->net, host_store_id(machine->host),
                                          machine->peer_address, on_peer_message, machine)
                         : guest_host_peer_net();
    host_connect(machine->host, &net);
    machine->guests = guest_host_new(machine->host, &machine->guest_config);
    machine->guest_events = guest_host_events(machine->guests);
    machine->endpoint.identity = machine->guest_config.self;
    machine->endpoint.events = (struct guest_net_events){.opened = on_machine_opened,
                                                         .message = on_machine_message,
                                                         .active = on_active,
                                                         .closed = on_machine_closed,
                                                         .context = machine};
    struct guest_net port = guest_links_port(&machine->endpoint);
    guest_host_connect(machine->guests, &port);
    machine->wake_us = UINT64_MAX;
    after_event(machine);
}

static void crash_store(struct guest_machine *machine, struct store_sim *store)
{
    store_sim_crash(store, rng_below(&machine->rng, store_sim_unreported(store) + 1));
}

static void cut_power(struct guest_machine *machine, struct store_sim *store)
{
    store_sim_lose_power(store, rng_below(&machine->rng, store_sim_unsynced(store) + 1));
}

static void end_process(struct guest_machine *machine,
                        void (*close_store)(struct guest_machine *, struct store_sim *))
{
    struct clock clock = clock_sim_port(machine->clock);
    if (machine->host == NULL)
        return;
    if (is_member(machine))
        net_sim_detach(machine->net, host_store_id(machine->host));
    machine->endpoint.events.opened = NULL;
    guest_links_update(machine->endpoint.links);
    timeline_cancel(machine->timeline, machine->turn);
    timeline_cancel(machine->timeline, machine->wake);
    machine->turn = TIMELINE_NO_EVENT;
    clock.ops->wake_at(clock.self, UINT64_MAX);
    guest_host_free(machine->guests);
    host_free(machine->host);
    machine->host = NULL;
    close_store(machine, machine->data);
    close_store(machine, machine->voter);
}

void guest_machine_crash(struct guest_machine *machine)
{
    end_process(machine, crash_store);
}

void guest_machine_lose_power(struct guest_machine *machine)
{
    end_process(machine, cut_power);
}

void guest_machine_wipe(struct guest_machine *machine)
{
    guest_machine_crash(machine);
    store_sim_free(machine->data);
    store_sim_free(machine->voter);
    create_stores(machine);
}

static bool wants_all(void *context, uint64_t space)
{
    (void)context;
    (void)space;
    return true;
}

void guest_machine_set_aside(struct guest_machine *guest)
{
    guest_machine_crash(guest);
    struct store former = store_sim_open(guest->data, on_data_done, guest);
    // The daemon reloads earlier stores at this point, and so forgets the progress of their
    // recovery.
    for (struct list *at = guest->formers.channels.next; at != &guest->formers.channels;
         at = at->next) {
        struct guest_former *earlier = LIST_ITEM(at, struct guest_former, link);
        earlier->successor = 0;
        knowledge_clear(&earlier->seen);
    }
    guest->guest_config.formers = &guest->formers;
    CHECK(guest_formers_load(&guest->formers, &former, &guest->guest_config, wants_all,
                             guest->data) == ERR_OK);
    store_sim_crash(guest->data, 0);
    if (guest->former_data != NULL) {
        guest->earlier_data = memory_resize(guest->earlier_data, (guest->earlier_count + 1) *
                                                                     sizeof(struct store_sim *));
        guest->earlier_data[guest->earlier_count++] = guest->former_data;
    }
    guest->former_data = guest->data;
    store_sim_free(guest->voter);
    create_stores(guest);
}

// Stands for the marker files of guest_service/guest_restore.h.
static bool lacks_marker(void *formers, uint64_t space)
{
    const struct list *list = &((struct guest_formers *)formers)->channels;
    for (const struct list *at = list->next; at != list; at = at->next) {
        const struct guest_former *former = LIST_ITEM(at, const struct guest_former, link);
        if (former->space == space &&
            (former->was_recovered || former->report == GUEST_FORMER_RECOVERED))
            return false;
    }
    return true;
}

void guest_machine_forget_recovery(struct guest_machine *guest)
{
    struct guest_formers before;
    CHECK(guest->host == NULL && guest->former_data != NULL && guest->earlier_count == 0);
    guest_formers_init(&before);
    while (!list_empty(&guest->formers.channels))
        list_append(&before.channels, list_take_first(&guest->formers.channels));
    struct store former = store_sim_open(guest->former_data, on_data_done, guest);
    CHECK(guest_formers_load(&guest->formers, &former, &guest->guest_config, lacks_marker,
                             &before) == ERR_OK);
    for (struct list *at = guest->formers.channels.next; at != &guest->formers.channels;
         at = at->next)
        LIST_ITEM(at, struct guest_former, link)->store = guest->former_data;
    store_sim_crash(guest->former_data, 0);
    guest_formers_release(&before);
}

// --- requests

void guest_machine_call(struct guest_machine *machine, node_call *call, void *context)
{
    CHECK(host_call(machine->host, call, context));
    after_event(machine);
}

struct question {
    host_reply *on_reply;
    void *context;
    bool is_answered;
    enum err error;
};

static void on_answer(void *context, const struct reply *reply)
{
    struct question *question = context;
    question->is_answered = true;
    question->error = reply->error;
    if (question->on_reply != NULL)
        question->on_reply(question->context, reply);
}

enum err guest_machine_ask(struct guest_machine *machine, const struct request *request,
                           host_reply *on_reply, void *context)
{
    struct question question = {.on_reply = on_reply, .context = context};
    if (machine->host == NULL)
        return ERR_NETWORK;
    host_request(machine->host, request, on_answer, &question);
    after_event(machine);
    while (!question.is_answered)
        CHECK(timeline_step(machine->timeline));
    return question.error;
}

uint32_t guest_machine_family(const struct guest_machine *machine, const char *family)
{
    const struct cluster_map *map = machine->host != NULL ? host_map(machine->host) : NULL;
    const struct optimistic_keyspace *keyspace =
        map != NULL ? cluster_map_optimistic_named(map, slice_of_text(family)) : NULL;
    return keyspace != NULL ? keyspace->id : 0;
}

struct replica *guest_machine_replica(const struct guest_machine *machine, const char *family,
                                      const char *channel)
{
    uint32_t id = guest_machine_family(machine, family);
    return id != 0 ? replica_find_named(host_gossip(machine->host), id, slice_of_text(channel))
                   : NULL;
}
