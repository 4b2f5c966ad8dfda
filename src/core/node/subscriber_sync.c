#include "core/node/subscriber_sync.h"

enum {
    // A message that is sent in pieces could be overtaken by the next one.
    CHANGES_BYTES = PARCEL_BYTES_MIN / 2,
    // Changes that follow each other faster than this share a message.
    GATHER_US = 200,
    INTERVAL_US = 1000 * 1000
};

void subscriber_sync_init(struct subscriber_sync *sync, const struct agreement *agreement,
                          struct subscribers *subscribers)
{
    *sync = (struct subscriber_sync){.agreement = agreement, .subscribers = subscribers};
    buf_init(&sync->changes, PARCEL_BYTES_MIN);
}

void subscriber_sync_release(struct subscriber_sync *sync)
{
    for (unsigned node = 0; node <= NODES_MAX; node++)
        subscribers_clear(sync->subscribers, (node_id)node);
    buf_release(&sync->changes);
}

// --- sending

static void send_changes(struct subscriber_sync *sync, struct effects *effects, bool resets)
{
    struct message message = {.kind = MESSAGE_SUBSCRIBERS,
                              .subscribers = {.number = ++sync->number,
                                              .resets = resets,
                                              .counts = buf_slice(&sync->changes)}};
    agreement_send_all(sync->agreement, effects, cluster_map_live(&sync->agreement->map), &message);
    buf_clear(&sync->changes);
    sync->sent_us = effects->now_us;
}

static void add_change(struct subscriber_sync *sync, struct effects *effects,
                       const struct topic_count *topic)
{
    buf_append_varint(&sync->changes, topic->kind);
    buf_append_counted(&sync->changes, topic->name);
    buf_append_varint(&sync->changes, topic->count);
    if (sync->changes.length >= CHANGES_BYTES)
        send_changes(sync, effects, false);
}

static void repeat_all(struct subscriber_sync *sync, struct effects *effects)
{
    sync->is_wanted = false;
    sync->repeat_us = effects->now_us + INTERVAL_US;
    send_changes(sync, effects, true);
    for (unsigned kind = 0; kind < TOPIC_KINDS; kind++) {
        const struct table *table = &sync->subscribers->tables[NODE_NONE][kind];
        for (const struct table_node *at = table_first(table); at != NULL;
             at = table_next(table, at))
            add_change(sync, effects, &((const struct subscribers_entry *)(const void *)at)->topic);
    }
    send_changes(sync, effects, false);
}

void subscriber_sync_tick(struct subscriber_sync *sync, struct effects *effects)
{
    if (sync->number == 0 && sync->changes.length == 0)
        return;
    uint64_t due_us = sync->sent_us + (sync->changes.length > 0 ? GATHER_US : INTERVAL_US);
    if (sync->is_wanted && effects->now_us >= sync->repeat_us)
        repeat_all(sync, effects);
    else if (effects->now_us >= due_us)
        send_changes(sync, effects, false);
    else
        effects_wake(effects, due_us);
}

void subscriber_sync_set(struct subscriber_sync *sync, struct effects *effects,
                         const struct topic_count *topic)
{
    if (topic->name.length > SUBSCRIBER_SYNC_NAME_BYTES_MAX)
        return;
    subscribers_set(sync->subscribers, NODE_NONE, topic);
    add_change(sync, effects, topic);
    subscriber_sync_tick(sync, effects);
}

// --- receiving

void subscriber_sync_on_message(struct subscriber_sync *sync, struct effects *effects,
                                const struct map_node *from, const struct message *message)
{
    if (message->kind == MESSAGE_SUBSCRIBERS_WANT) {
        sync->is_wanted = true;
        subscriber_sync_tick(sync, effects);
        return;
    }
    const struct message_subscribers *body = &message->subscribers;
    struct subscriber_source *source = &sync->sources[from->id];
    bool has_gap = !body->resets && (source->has_gap || body->number != source->number + 1);
    *source = (struct subscriber_source){from->store_id, from->incarnation, body->number, has_gap};
    if (body->resets)
        subscribers_clear(sync->subscribers, from->id);
    if (has_gap)
        agreement_send(sync->agreement, effects, from->id,
                       &(struct message){.kind = MESSAGE_SUBSCRIBERS_WANT});
    for (struct cursor in = cursor_of(body->counts); cursor_left(&in) > 0;) {
        struct topic_count topic = {.kind =
                                        (enum topic_kind)cursor_varint_max(&in, TOPIC_KINDS - 1)};
        topic.name = cursor_counted(&in);
        topic.count = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
        if (!in.failed)
            subscribers_set(sync->subscribers, from->id, &topic);
    }
}

void subscriber_sync_on_map(struct subscriber_sync *sync)
{
    for (unsigned id = 1; id <= NODES_MAX; id++) {
        struct subscriber_source *source = &sync->sources[id];
        if (source->number == 0)
            continue;
        const struct map_node *node = cluster_map_node(&sync->agreement->map, (node_id)id);
        if (node == NULL || node->state == NODE_DOWN || node->store_id != source->store_id ||
            node->incarnation != source->incarnation) {
            subscribers_clear(sync->subscribers, (node_id)id);
            *source = (struct subscriber_source){0};
        }
    }
}
