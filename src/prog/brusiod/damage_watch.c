#include "prog/brusiod/damage_watch.h"

#include "base/log.h"
#include "host/warnings.h"

static const struct {
    enum log_level level;
    const char *text;
} outcomes[] = {
    [INTEGRITY_DAMAGED] = {LOG_WARNING, "is damaged in this node's store; check the disk"},
    [INTEGRITY_REPAIRED] = {LOG_INFO, "has been repaired"},
    [INTEGRITY_RECOVERED] = {LOG_INFO, "has recovered lost keys from a copy that has returned"},
    [INTEGRITY_COPY_KEPT] =
        {LOG_WARNING, "has a lost key of which this node keeps a copy. The key is restored if that "
                      "copy is current; otherwise, 'brusio verify --save-copies DIR' saves it"},
    [INTEGRITY_STALLED] =
        {LOG_ERROR,
         "is damaged, and no replica that is up can repair it; start the nodes that are down"},
    [INTEGRITY_UNVERIFIED] = {
        LOG_ERROR, "had no intact copy, and continues with the newest records that remain; "
                   "compare its keys with a backup"}};

static void log_lost(const struct cluster_map *map, const struct integrity *integrity,
                     const struct integrity_event *event)
{
    char text[WARNING_BYTES_MAX];
    struct lost_span lost = lost_table_span(&integrity->lost, event->keyspace, event->slot);
    for (size_t i = 0; i < lost.count && i < INTEGRITY_LISTED_MAX; i++) {
        warning_of_lost_record(map, store_key_slice(&lost.records[i]->key), text);
        log_line(LOG_ERROR, "%s", text);
    }
}

static void log_event(const struct cluster_map *map, const struct integrity *integrity,
                      const struct integrity_event *event)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, event->keyspace);
    if (keyspace == NULL)
        return;
    log_line(outcomes[event->kind].level, "slot %u of keyspace '%s' %s", event->slot,
             keyspace->keyspace.name, outcomes[event->kind].text);
    if (outcomes[event->kind].level == LOG_ERROR)
        log_lost(map, integrity, event);
}

void damage_watch_poll(struct damage_watch *watch, const struct host *host)
{
    const struct integrity *integrity = host_integrity(host);
    unsigned long long pending = integrity->event_count - watch->event_count;
    unsigned rewritten = 0;
    if (pending > INTEGRITY_EVENTS_MAX) {
        log_line(LOG_WARNING, "%llu reports of damage and repairs are left out of the log",
                 pending - INTEGRITY_EVENTS_MAX);
        watch->event_count = integrity->event_count - INTEGRITY_EVENTS_MAX;
    }
    for (; watch->event_count < integrity->event_count; watch->event_count++) {
        const struct integrity_event *event =
            &integrity->events[watch->event_count % INTEGRITY_EVENTS_MAX];
        if (event->kind == INTEGRITY_REWRITTEN)
            rewritten++;
        else if (event->kind == INTEGRITY_DISCARDED)
            log_line(LOG_WARNING, "damaged keys of an optimistic keyspace were discarded, and are "
                                  "fetched again if a peer has them; check the disk");
        else
            log_event(host_map(host), integrity, event);
    }
    if (rewritten > 0)
        log_line(
            LOG_WARNING,
            "damaged or missing index entries and counters have been restored (%u); check the disk",
            rewritten);
    if (integrity->unrepaired_pairs > watch->unrepaired_pairs)
        log_line(
            LOG_ERROR,
            "the store has damage that cannot be repaired in place; the node rebuilds "
            "it when enough other replicas are in sync, or when it is restarted with --rebuild");
    watch->unrepaired_pairs = integrity->unrepaired_pairs;
}
