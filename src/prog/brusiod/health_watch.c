#include "prog/brusiod/health_watch.h"

#include "base/hash.h"
#include "base/log.h"
#include "core/fitness/crash_loop.h"
#include "host/warnings.h"

enum { HEALTH_WATCH_CHECK_INTERVAL_MS = 500, PROBLEM_CHECKS = 10 };

static void log_disks(struct health_watch *watch, const struct health *health)
{
    node_set slow = health_slow_disks(health);
    node_set changed = (slow ^ watch->slow_disks) & health->reporting;
    watch->slow_disks ^= changed;
    for (node_id id = node_set_first(changed); id != NODE_NONE; id = node_set_after(changed, id)) {
        if (node_set_has(slow, id))
            log_line(LOG_WARNING,
                     "node %u has a slow disk: a write takes %llu ms to become durable; check "
                     "the disk and what else uses it",
                     id, (unsigned long long)(health->members[id].report.disk_latency_us / 1000));
        else
            log_line(LOG_INFO, "the disk of node %u is no longer slow", id);
    }
}

static void log_shortages(struct health_watch *watch, const struct health *health)
{
    node_set lacking = health_space_shortages(health).total;
    node_set changed = (lacking ^ watch->shortages) & health->reporting;
    watch->shortages ^= changed;
    for (node_id id = node_set_first(changed); id != NODE_NONE; id = node_set_after(changed, id)) {
        if (node_set_has(lacking, id))
            log_line(
                LOG_WARNING,
                "node %u cannot copy its slots, because it lacks at least %llu MiB; free space on "
                "its disk, or raise its --store-bytes-max",
                id, (unsigned long long)health_missing_mib(health, id));
        else
            log_line(LOG_INFO, "node %u no longer lacks space for its slots", id);
    }
}

static void log_crash_loops(struct health_watch *watch, const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        if (node->is_on_probation && !node_set_has(watch->on_probation, node->id))
            log_line(LOG_WARNING,
                     "node %u keeps crashing, so other replicas remain the primaries until it has "
                     "run for %llu seconds; check its log",
                     node->id, (unsigned long long)crash_loop_probation_ms(node) / 1000);
    }
    watch->on_probation = crash_loop_on_probation(map);
}

// Logs the links between nodes that have broken or recovered. A link must be broken in two
// consecutive checks, because a crashed node looks like a broken link until all reports about it
// have arrived.
static void log_links(struct health_watch *watch, const struct health *health,
                      const struct cluster_map *map, node_id id)
{
    node_set running = health_running(health, map);
    node_set broken = health_broken_links(health, map, id);
    for (node_id other = node_set_after(running, id); other != NODE_NONE;
         other = node_set_after(running, other)) {
        bool is_logged = node_set_has(watch->logged_links[id], other);
        if (!is_logged && node_set_has(broken & watch->seen_links[id], other)) {
            log_line(LOG_WARNING,
                     "the network link between nodes %u and %u is broken, although both are "
                     "running; check the firewalls and routes between them",
                     id, other);
            watch->logged_links[id] |= node_bit(other);
        } else if (is_logged && !node_set_has(broken, other) &&
                   node_set_has(health->reporting, id) && node_set_has(health->reporting, other)) {
            log_line(LOG_INFO, "the network link between nodes %u and %u works again", id, other);
            watch->logged_links[id] &= ~node_bit(other);
        }
    }
    watch->seen_links[id] = broken;
}

static void log_slow_links(struct health_watch *watch, const struct health *health, node_id id)
{
    if (!node_set_has(health->reporting, id))
        return;
    node_set slow = health_slow_links(health, id);
    node_set changed = (slow ^ watch->slow_links[id]) & health->reporting;
    watch->slow_links[id] ^= changed;
    for (node_id other = node_set_after(changed, id); other != NODE_NONE;
         other = node_set_after(changed, other)) {
        if (node_set_has(slow, other))
            log_line(LOG_WARNING,
                     "the network link between nodes %u and %u has become slow; check the route "
                     "between them, what else uses it, and whether they lack CPU time",
                     id, other);
        else
            log_line(LOG_INFO, "the network link between nodes %u and %u is no longer slow", id,
                     other);
    }
}

static void log_risks(struct health_watch *watch, const struct host *host)
{
    char text[WARNING_BYTES_MAX];
    struct node_status status = host_status(host);
    bool is_halted = warning_of_halt(&status, text);
    if (is_halted && !watch->is_halted)
        log_line(LOG_ERROR, "%s", text);
    else if (!is_halted && watch->is_halted)
        log_line(LOG_INFO, "an operator has resolved the rollback, and the cluster continues");
    watch->is_halted = is_halted;
    if (!status.serving)
        return;
    bool has_single_copy = warning_of_single_copy(host_map(host), text);
    if (has_single_copy && !watch->has_single_copy)
        log_line(LOG_WARNING, "%s", text);
    else if (!has_single_copy && watch->has_single_copy)
        log_line(LOG_INFO, "writes are no longer acknowledged with only one complete copy");
    watch->has_single_copy = has_single_copy;
    bool is_short_of_runs = warning_of_runs(host_gossip(host), text);
    if (is_short_of_runs && !watch->is_short_of_runs)
        log_line(LOG_WARNING, "%s", text);
    watch->is_short_of_runs = is_short_of_runs;
}

// A failover or a start of all nodes causes problems that end by themselves.
static void log_problems(struct health_watch *watch, const struct host *host)
{
    struct problem problem;
    for (enum problem_cause cause = 0; cause < PROBLEM_CAUSE_COUNT; cause++) {
        if (!problem_find(host, cause, &problem))
            watch->problem_checks[cause] = 0;
        else if (++watch->problem_checks[cause] == PROBLEM_CHECKS)
            log_line(LOG_WARNING, "%s", problem.text);
    }
}

static void log_restore(struct health_watch *watch, const struct host *host)
{
    char text[WARNING_BYTES_MAX];
    const struct cluster_map *map = host_map(host);
    struct node_status status = host_status(host);
    uint64_t warning = warning_of_restore(&status, map, text) ? hash64(slice_of_text(text), 0) : 0;
    if (warning != 0 && warning != watch->restore_warning)
        log_line(status.roams ? LOG_WARNING : LOG_INFO, "%s", text);
    if (!cluster_id_is_zero(watch->cluster) && !cluster_id_equal(watch->cluster, map->cluster))
        log_line(LOG_INFO, "joined the restored cluster, and will send it what the backup lacks");
    watch->restore_warning = warning;
    watch->cluster = map->cluster;
}

void health_watch_report_long_turn(struct health_watch *watch, const struct host *host)
{
    enum { LOGGED_US = 1000 * 1000 };
    struct long_turns turns = host_long_turns(host);
    if (turns.count != watch->long_turns && turns.last_us >= LOGGED_US)
        log_line(LOG_INFO,
                 "clients waited while this node was busy for %llu ms; the longest step without "
                 "a progress report took %llu ms",
                 (unsigned long long)turns.last_us / 1000,
                 (unsigned long long)turns.last_gap_us / 1000);
    watch->long_turns = turns.count;
}

void health_watch_poll(struct health_watch *watch, const struct host *host, uint64_t now_ms)
{
    const struct cluster_map *map = host_map(host);
    if (map != NULL)
        damage_watch_poll(&watch->damage, host);
    if (map == NULL || now_ms < watch->check_ms)
        return;
    watch->check_ms = now_ms + HEALTH_WATCH_CHECK_INTERVAL_MS;
    log_risks(watch, host);
    log_restore(watch, host);
    log_problems(watch, host);
    log_crash_loops(watch, map);
    log_disks(watch, host_health(host));
    log_shortages(watch, host_health(host));
    for (unsigned i = 0; i < map->node_count; i++) {
        log_links(watch, host_health(host), map, map->nodes[i].id);
        log_slow_links(watch, host_health(host), map->nodes[i].id);
    }
}
