#include "front/resp/pubsub/keyspace_events.h"

#include "base/rule.h"
#include "core/strong/strong_state.h"
#include "front/resp/connection/databases.h"
#include "front/resp/pubsub/topics.h"

enum { PREPARED_US = 5 * 1000 * 1000 };

static bool has_id(const struct keyspace_ids *ids, uint32_t id)
{
    for (unsigned i = 0; i < ids->count; i++)
        if (ids->ids[i] == id)
            return true;
    return false;
}

// Other keyspaces, such as the registry of users, must not appear in notifications.
static bool find_origin(const struct resp *resp, uint32_t keyspace, enum notice_audience audience,
                        struct notice_origin *out)
{
    struct database database;
    if (cluster_map_keyspace(host_map(resp->host), keyspace) == NULL ||
        !database_of_keyspace(resp->host, keyspace, &database))
        return false;
    *out = (struct notice_origin){database.number, keyspace, audience};
    return true;
}

static void disconnect(struct resp *resp, uint32_t keyspace, enum notice_audience audience)
{
    struct notice_origin origin;
    if (find_origin(resp, keyspace, audience, &origin))
        topics_disconnect_notified(resp, &origin);
}

// The log must belong to one keyspace.
static void deliver_log(struct resp *resp, struct cursor log, bool is_polled)
{
    struct logged_transaction transaction;
    struct notice_origin origin;
    struct slice key = slice_of(NULL, 0);
    if (!key_events_next_transaction(&log, &transaction))
        return;
    uint32_t keyspace = transaction.id.keyspace;
    enum notice_audience audience = is_polled ? AUDIENCE_OF_KEYSPACE
                                    : has_id(&resp->keyspace_events->remote, keyspace)
                                        ? AUDIENCE_OF_PRIMARY
                                        : AUDIENCE_ALL;
    if (!find_origin(resp, keyspace, audience, &origin))
        return;
    do {
        for (uint8_t code; (code = key_events_next(&transaction, &key)) != KEY_EVENT_NONE;) {
            if (code == KEY_EVENT_UNKNOWN) {
                topics_disconnect_notified(resp, &origin);
                return;
            }
            topics_notify(resp->topics, &origin, key, code);
        }
    } while (key_events_next_transaction(&log, &transaction));
}

// --- the feeds of primaries

static void on_event_page(struct resp *resp, uint32_t keyspace, struct feed_page *page,
                          bool is_first)
{
    if (is_first)
        disconnect(resp, keyspace, AUDIENCE_OF_KEYSPACE);
    deliver_log(resp, page->entries, true);
}

static void on_gap(struct resp *resp, uint32_t keyspace)
{
    resp->keyspace_events->epoch = 0;
    disconnect(resp, keyspace, AUDIENCE_OF_KEYSPACE);
}

static void follow_primaries(struct resp *resp, const struct map_keyspace *keyspace)
{
    node_set followed = 0;
    for (uint16_t slot = 0; slot < SLOTS; slot++) {
        node_id primary = map_keyspace_slot(keyspace, slot)->primary;
        if (primary != NODE_NONE && !node_set_has(followed, primary))
            (void)remote_feeds_cover(&resp->keyspace_events->feeds, resp, keyspace->keyspace.id,
                                     slot);
        followed |= node_bit(primary);
    }
}

static void choose_sources(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    const struct cluster_map *map = host_map(resp->host);
    const struct keyspace_ids former = events->remote;
    struct notice_origin origin;
    events->epoch = map->epoch;
    events->remote.count = 0;
    for (unsigned i = 0; i < map->keyspace_count && RULE(POLL_EVENTS); i++) {
        uint32_t id = map->keyspaces[i].keyspace.id;
        bool is_remote = !strong_has_all(host_strong(resp->host), id);
        if (!find_origin(resp, id, AUDIENCE_ALL, &origin))
            continue;
        if (is_remote != has_id(&former, id) && events->is_following)
            topics_disconnect_notified(resp, &origin);
        if (is_remote) {
            events->remote.ids[events->remote.count++] = id;
            follow_primaries(resp, &map->keyspaces[i]);
        } else {
            remote_feeds_close_keyspace(&events->feeds, id);
        }
    }
}

// --- following

void keyspace_events_init(struct keyspace_events *events)
{
    *events = (struct keyspace_events){
        .feeds = {.wants_events = true, .on_page = on_event_page, .on_gap = on_gap}};
    list_init(&events->feeds.all);
}

void keyspace_events_release(struct keyspace_events *events)
{
    remote_feeds_close(&events->feeds);
}

static const struct recent *own_logs(const struct resp *resp)
{
    return &host_strong(resp->host)->replication.notifications.committed;
}

static bool is_wanted(const struct resp *resp)
{
    return (topics_want_notices(resp->topics) ||
            resp->run_us < resp->keyspace_events->wanted_until_us) &&
           host_strong(resp->host) != NULL && host_map(resp->host) != NULL;
}

static void follow_in_step(void *context, const struct node_parts *parts)
{
    (void)context;
    notifications_follow(&parts->strong->replication.notifications);
}

static void start_following(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    (void)host_call(resp->host, follow_in_step, NULL);
    events->position = own_logs(resp)->last;
    choose_sources(resp);
    events->is_following = true;
}

static void deliver_own_logs(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    const struct cluster_map *map = host_map(resp->host);
    struct slice log;
    enum err error;
    while ((error = recent_after(own_logs(resp), events->position, &log)) == ERR_OK) {
        events->position++;
        deliver_log(resp, cursor_of(log), false);
    }
    for (unsigned i = 0; error == ERR_TOO_LARGE && i < map->keyspace_count; i++)
        disconnect(resp, map->keyspaces[i].keyspace.id, AUDIENCE_ALL);
    events->position = own_logs(resp)->last;
}

void keyspace_events_run(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    if (!is_wanted(resp)) {
        remote_feeds_close(&events->feeds);
        events->is_following = false;
        return;
    }
    if (!events->is_following)
        start_following(resp);
    if (resp_has_new_map(resp))
        keyspace_events_update(resp);
    deliver_own_logs(resp);
    if (events->feeds.is_due)
        remote_feeds_poll(&events->feeds);
}

bool keyspace_events_have_work(const struct resp *resp)
{
    const struct keyspace_events *events = resp->keyspace_events;
    return is_wanted(resp) && (!events->is_following || events->feeds.is_due ||
                               events->position < own_logs(resp)->last);
}

void keyspace_events_update(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    if (!events->is_following || !is_wanted(resp))
        return;
    remote_feeds_poll(&events->feeds);
    if (events->epoch != host_map(resp->host)->epoch)
        choose_sources(resp);
}

bool keyspace_events_prepare(struct resp *resp)
{
    struct keyspace_events *events = resp->keyspace_events;
    events->wanted_until_us = resp->run_us + PREPARED_US;
    keyspace_events_run(resp);
    return !events->is_following || (events->epoch != 0 && remote_feeds_have_begun(&events->feeds));
}
