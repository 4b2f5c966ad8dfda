#include "core/node/health/health_reporter.h"

// For one interval after a change, reports are sent this many times as often.
enum { REPEATS = 5 };
enum { BACKLOG_POLL_US = 5 * 1000 };

// Copies the program version into a health report. Versions are displayed in terminals and web
// pages, so a version that is too long or not printable ASCII is dropped.
static void copy_version(struct health_report *report, struct slice version)
{
    if (version.length == 0 || version.length > PROGRAM_VERSION_BYTES_MAX)
        return;
    for (size_t i = 0; i < version.length; i++)
        if (version.bytes[i] <= ' ' || version.bytes[i] > '~')
            return;
    memcpy(report->version, version.bytes, version.length);
}

void health_reporter_init(struct health_reporter *reporter, const struct agreement *agreement,
                          struct health *health, const struct ack_time *ack_times,
                          const char *version)
{
    *reporter =
        (struct health_reporter){.agreement = agreement, .health = health, .ack_times = ack_times};
    if (version != NULL)
        copy_version(&reporter->own, slice_of_text(version));
}

// Returns the fields that are the same for all receivers. The result borrows from `member`.
static struct message_health_report make_message(const struct member_health *member)
{
    return (struct message_health_report){.unheard = member->report.unheard,
                                          .disk_latency_us = member->report.disk_latency_us,
                                          .has_slow_disk = member->report.has_slow_disk,
                                          .version = slice_of_text(member->report.version),
                                          .slow_links = member->latency.slow_links,
                                          .unheard_by = member->latency.unheard_by,
                                          .ack_us = member->latency.ack_us,
                                          .damaged_slots = member->damage.slots,
                                          .lost_records = member->damage.lost_records,
                                          .damaged_metadata = member->damage.metadata,
                                          .repairs = member->damage.repairs,
                                          .unverified_slots = member->damage.unverified_slots,
                                          .missing_home_bytes = member->space.home_bytes,
                                          .missing_total_bytes = member->space.total_bytes,
                                          .account_bytes = member->memory.account_bytes,
                                          .backlog = member->memory.backlog,
                                          .room = member->status.room,
                                          .has_optimistic_data = member->status.has_optimistic_data,
                                          .log_voters = member->status.log_voters,
                                          .stalled_keyspace = member->status.stall.keyspace,
                                          .stalled_log_epoch = member->status.stall.log_epoch,
                                          .stalled_by = member->status.stall.awaited,
                                          .has_lost_voters = member->status.stall.has_lost_voters,
                                          .sync_us = member->status.sync_us,
                                          .fetched_bytes = member->status.fetched_bytes,
                                          .serves_clients = member->status.gateway.serves_clients,
                                          .is_stopping = member->status.gateway.is_stopping,
                                          .permitted_stops =
                                              member->status.gateway.permitted_stops};
}

static void record_state(struct health *health, node_id from,
                         const struct message_health_report *message, uint64_t now_us)
{
    struct member_health *member = &health->members[from];
    struct health_report report = {.unheard = message->unheard & ~node_bit(from),
                                   .disk_latency_us = message->disk_latency_us,
                                   .has_slow_disk = message->has_slow_disk};
    copy_version(&report, message->version);
    health_on_report(health, from, &report, now_us);
    member->damage = (struct damage_report){message->damaged_slots, message->lost_records,
                                            message->damaged_metadata, message->repairs,
                                            message->unverified_slots};
    member->space =
        (struct space_report){message->missing_home_bytes, message->missing_total_bytes};
    member->memory = (struct memory_report){
        message->account_bytes,
        message->backlog <= BACKLOG_ALL ? (enum backlog)message->backlog : BACKLOG_ALL};
    member->status = (struct status_report){
        .room = message->room <= ROOM_FULL ? (enum room)message->room : ROOM_LOW,
        .has_optimistic_data = message->has_optimistic_data,
        .log_voters = message->log_voters,
        .stall = {message->stalled_log_epoch, (uint32_t)message->stalled_keyspace,
                  message->stalled_by, message->has_lost_voters},
        .sync_us = message->sync_us,
        .fetched_bytes = message->fetched_bytes,
        .gateway = {message->serves_clients, message->is_stopping, message->permitted_stops}};
}

static void record_latency(struct health_reporter *reporter, const struct map_node *from,
                           const struct message_health_report *message, uint64_t now_us)
{
    const struct agreement *agreement = reporter->agreement;
    uint64_t own_us = agreement->busy.turn_us[agreement_self(agreement)];
    uint64_t peer_us = agreement->busy.turn_us[from->id];
    link_monitor_on_message(&reporter->links, from, message, own_us > peer_us ? own_us : peer_us,
                            now_us);
    reporter->own_ack_us[from->id] = message->receiver_ack_us;
    const struct latency_report report = {.slow_links = message->slow_links,
                                          .unheard_by = message->unheard_by,
                                          .ack_us = message->ack_us};
    health_on_latency(reporter->health, from->id, &report, now_us);
}

void health_reporter_on_message(struct health_reporter *reporter, const struct map_node *from,
                                const struct message *message, uint64_t now_us)
{
    const struct message_health_report *report = &message->health_report;
    record_state(reporter->health, from->id, report, now_us);
    // An echo is a time of the process that it is addressed to.
    if (report->sent_us != 0 &&
        message->to_incarnation == reporter->agreement->identity.incarnation)
        record_latency(reporter, from, report, now_us);
}

static void update_latency(struct health_reporter *reporter, node_id self, uint64_t now_us)
{
    node_set others = reporter->health->reporting & ~node_bit(self);
    struct latency_report own = {
        .slow_links = link_monitor_slow(&reporter->links, &reporter->agreement->map, self)};
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id))
        if (reporter->own_ack_us[id] > own.ack_us)
            own.ack_us = reporter->own_ack_us[id];
    health_on_latency(reporter->health, self, &own, now_us);
}

static void send_report(struct health_reporter *reporter, struct effects *effects)
{
    const struct cluster_map *map = &reporter->agreement->map;
    node_id self = agreement_self(reporter->agreement);
    update_latency(reporter, self, effects->now_us);
    for (const struct map_node *to = map->nodes; to < map->nodes + map->node_count; to++) {
        if (to->id == self)
            continue;
        struct message message = {.kind = MESSAGE_HEALTH_REPORT,
                                  .health_report = make_message(&reporter->health->members[self])};
        struct message_health_report *report = &message.health_report;
        report->unheard_by = reporter->unheard_by;
        report->account_bytes = reporter->memory.account_bytes;
        report->backlog = reporter->memory.backlog;
        report->receiver_ack_us = ack_time_us(&reporter->ack_times[to->id], effects->now_us);
        link_monitor_stamp(&reporter->links, to, effects->now_us, report);
        agreement_send(reporter->agreement, effects, to->id, &message);
    }
    reporter->sent_us = effects->now_us;
}

void health_reporter_watch_memory(struct health_reporter *reporter, struct effects *effects,
                                  const struct memory_account *account)
{
    enum backlog backlog = memory_account_backlog(account);
    bool has_changed = backlog != reporter->memory.backlog;
    reporter->memory = (struct memory_report){account->bytes, backlog};
    if (has_changed && reporter->changed_us != 0 && agreement_is_named(reporter->agreement))
        send_report(reporter, effects);
    if (backlog != BACKLOG_NONE)
        effects_wake(effects, effects->now_us + BACKLOG_POLL_US);
}

// Returns whether the other members should learn the reports that the node has set at once.
static bool has_news(const struct health_reporter *reporter, const struct member_health *known)
{
    const struct status_report *status = &reporter->status;
    return memcmp(&known->damage, &reporter->damage, sizeof known->damage) != 0 ||
           (known->space.home_bytes > 0) != (reporter->space.home_bytes > 0) ||
           (known->space.total_bytes > 0) != (reporter->space.total_bytes > 0) ||
           known->status.room != status->room ||
           known->status.has_optimistic_data != status->has_optimistic_data ||
           known->status.log_voters != status->log_voters ||
           known->status.stall.log_epoch != status->stall.log_epoch ||
           (known->status.gateway.serves_clients && !status->gateway.serves_clients) ||
           known->status.gateway.is_stopping != status->gateway.is_stopping ||
           known->status.gateway.permitted_stops != status->gateway.permitted_stops ||
           (known->status.sync_us == 0 && status->sync_us != 0);
}

void health_reporter_tick(struct health_reporter *reporter, struct effects *effects)
{
    const struct cluster_map *map = &reporter->agreement->map;
    struct health_report *own = &reporter->own;
    uint64_t now_us = effects->now_us;
    if (!agreement_is_named(reporter->agreement))
        return;
    node_id self = agreement_self(reporter->agreement);
    struct member_health *known = &reporter->health->members[self];
    node_set unheard = agreement_silent(reporter->agreement, SILENCE_UNHEARD, now_us);
    disk_monitor_tick(&reporter->disk, effects);
    node_set unheard_by = health_unheard_by(reporter->health, self) & ~unheard;
    bool has_changed = has_news(reporter, known) || reporter->changed_us == 0 ||
                       unheard != own->unheard || unheard_by != reporter->unheard_by ||
                       reporter->disk.slowness.is_slow != own->has_slow_disk;
    if (has_changed)
        reporter->changed_us = now_us;
    known->damage = reporter->damage;
    known->space = reporter->space;
    known->status = reporter->status;
    own->unheard = unheard;
    reporter->unheard_by = unheard_by;
    own->disk_latency_us = reporter->disk.latency_us;
    own->has_slow_disk = reporter->disk.slowness.is_slow;
    health_on_own_report(reporter->health, self, own, now_us);
    uint64_t interval_us = health_report_interval_us(map);
    if (now_us < reporter->changed_us + interval_us)
        interval_us /= REPEATS;
    if (has_changed ||
        now_us >= agreement_period_end_us(reporter->agreement, reporter->sent_us, interval_us))
        send_report(reporter, effects);
}

node_set health_reporter_unreachable(const struct health_reporter *reporter)
{
    const struct cluster_map *map = &reporter->agreement->map;
    node_id self = agreement_self(reporter->agreement);
    return node_set_has(cluster_map_in_state(map, NODE_DOWN), self)
               ? health_unreachable(reporter->health, self)
               : 0;
}
