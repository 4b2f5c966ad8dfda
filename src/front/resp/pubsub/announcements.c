#include "front/resp/pubsub/announcements.h"

#include "front/resp/connection/resp.h"
#include "front/resp/pubsub/broker.h"
#include "front/resp/pubsub/topics.h"

enum { INTERVAL_US = 1000 * 1000, BODY_BYTES_MAX = 2 * ADDRESS_BYTES_MAX + 64 };

void announcement_encode(struct buf *out, const struct announcement *announcement)
{
    buf_append_varint(out, announcement->incarnation);
    buf_append_varint(out, announcement->missed_us);
    buf_append_varint(out, announcement->missed_age_us);
    buf_append_counted(out, slice_of_text(announcement->address));
    buf_append_counted(out, slice_of_text(announcement->sentinel_address));
    buf_append_u8(out, announcement->reports_replica);
    buf_append_varint(out, announcement->master.node);
    buf_append_varint(out, announcement->master.epoch);
}

static void decode_address(struct cursor *in, char out[ADDRESS_BYTES_MAX + 1])
{
    struct slice text = cursor_counted(in);
    in->failed |= text.length > 0 && !address_copy(out, text);
}

bool announcement_decode(struct cursor *in, struct announcement *out)
{
    *out = (struct announcement){.incarnation = cursor_varint(in)};
    out->missed_us = cursor_varint(in);
    out->missed_age_us = cursor_varint(in);
    decode_address(in, out->address);
    decode_address(in, out->sentinel_address);
    out->reports_replica = cursor_u8(in) != 0;
    out->master.node = (node_id)cursor_varint_max(in, NODES_MAX);
    out->master.epoch = cursor_varint(in);
    return !in->failed;
}

static void send_to(struct resp *resp, const struct map_node *self, node_id to)
{
    const struct announcements *announcements = resp->announcements;
    uint64_t missed_us = announcements->missed_us[to];
    struct announcement announcement = announcements->own;
    struct buf body;
    announcement.incarnation = self->incarnation;
    announcement.missed_us = missed_us;
    announcement.missed_age_us = resp_now_us(resp) - missed_us;
    buf_init(&body, BODY_BYTES_MAX);
    buf_append_u8(&body, QUERY_ANNOUNCEMENT);
    announcement_encode(&body, &announcement);
    (void)resp_send_to_members(
        resp, node_bit(to),
        &(struct message){.kind = MESSAGE_PUBSUB_QUERY, .pubsub_query.body = buf_slice(&body)});
    buf_release(&body);
}

void announcements_send(struct resp *resp)
{
    struct announcements *announcements = resp->announcements;
    const struct cluster_map *map = host_map(resp->host);
    const struct map_node *self = resp_own_member(resp);
    if (self == NULL ||
        (map->epoch == announcements->epoch && resp->run_us < announcements->due_us))
        return;
    announcements->epoch = map->epoch;
    announcements->due_us = resp->run_us + INTERVAL_US;
    node_set others = cluster_map_live(map) & ~node_bit(self->id);
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id))
        send_to(resp, resp_own_member(resp), id);
}

void announcements_receive(struct resp *resp, node_id from, struct cursor *in)
{
    const struct map_node *sender = cluster_map_node(host_map(resp->host), from);
    struct announcement *last = &resp->announcements->heard[from];
    struct announcement heard;
    if (sender == NULL || !announcement_decode(in, &heard))
        return;
    heard.store_id = sender->store_id;
    // The announcement's time in transit only makes the missed message seem more recent.
    uint64_t now_us = resp_now_us(resp);
    if (heard.missed_us != 0 && heard.missed_us != last->missed_us && heard.missed_age_us < now_us)
        topics_disconnect_subscribed_before(resp->topics, now_us - heard.missed_age_us);
    // A process that has just started does not know this node's address yet.
    if (heard.store_id != last->store_id || heard.incarnation != last->incarnation)
        resp->announcements->due_us = 0;
    if (heard.master.epoch > resp->announcements->own.master.epoch)
        resp->announcements->own.master = heard.master;
    *last = heard;
}

void announcements_note_missed(struct resp *resp, node_set nodes)
{
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        resp->announcements->missed_us[id] = resp->run_us;
}

const struct announcement *announcements_of(const struct resp *resp, node_id node)
{
    static const struct announcement none;
    const struct map_node *member = cluster_map_node(host_map(resp->host), node);
    const struct announcement *heard = &resp->announcements->heard[node];
    if (member != NULL && member == resp_own_member(resp))
        return &resp->announcements->own;
    return member != NULL && heard->store_id == member->store_id ? heard : &none;
}
