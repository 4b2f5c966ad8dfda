#include "front/resp/admin/client_filter.h"

#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/pubsub/tracking.h"

#include <inttypes.h>
#include <stdlib.h>

enum { FILTER_ID_BYTES = 8 };

// --- CLIENT LIST

static void append_flags(struct buf *out, const struct client *client)
{
    const struct tracking *tracking = client->tracking;
    size_t start = out->length;
    buf_append_format(out, "%s%s%s%s%s%s%s%s%s", list_empty(&client->monitor_link) ? "" : "O",
                      list_empty(&client->subscriber->subscriptions) ? "" : "P",
                      client_queues(client) ? "x" : "", batch_is_blocked(client->batch) ? "b" : "",
                      tracking != NULL ? "t" : "",
                      tracking != NULL && tracking->receiver == NULL ? "R" : "",
                      tracking != NULL && tracking->options.is_broadcast ? "B" : "",
                      client->is_unix ? "U" : "", client->reads_replicas ? "r" : "");
    if (out->length == start)
        buf_append_u8(out, 'N');
}

static void append_field(struct buf *out, const char *name, const struct buf *value)
{
    buf_append_format(out, " %s=", name);
    buf_append_slice(out, buf_slice(value));
}

void client_filter_describe(struct buf *out, const struct client *client)
{
    const unsigned *counts = client->subscriber->counts;
    uint64_t now_us = resp_now_us(client->resp);
    char peer[CLIENT_ADDRESS_BYTES];
    char own[CLIENT_ADDRESS_BYTES];
    client_address(client, true, peer);
    client_address(client, false, own);
    buf_append_format(out, "id=%" PRIu64 " addr=%s laddr=%s fd=%d", client->id, peer, own,
                      client->stream.ops->descriptor(client->stream.socket));
    append_field(out, "name", &client->profile.name);
    buf_append_format(out, " age=%" PRIu64 " idle=%" PRIu64 " flags=",
                      (now_us - client->profile.since_us) / 1000000,
                      (now_us - client->profile.active_us) / 1000000);
    append_flags(out, client);
    buf_append_format(
        out,
        " db=%" PRIu32 " sub=%u psub=%u ssub=%u multi=%d qbuf=%zu qbuf-free=%zu argv-mem=0 "
        "multi-mem=0 rbs=0 rbp=0 obl=%zu oll=0 omem=0 tot-mem=%zu events=r cmd=%s user=%s "
        "redir=%" PRId64 " resp=%d",
        client->database, counts[TOPIC_CHANNEL], counts[TOPIC_PATTERN], counts[TOPIC_SHARD_CHANNEL],
        client_queues(client) ? (int)transaction_count(client) : -1, client->stream.in.length,
        client->stream.in.capacity - client->stream.in.length, client_output_bytes(client),
        client->profile.held, client->profile.recent != NULL ? client->profile.recent->name : "",
        access_name(&client->access), tracking_redirection(client->tracking),
        (int)client->out.version);
    append_field(out, "lib-name", &client->profile.library);
    append_field(out, "lib-ver", &client->profile.library_version);
    buf_append_u8(out, '\n');
}

// --- permissions

// Returns the name of the only token whose connections the caller may affect, or a NULL slice.
static struct slice owner_for(const struct client *caller, enum filter_action action)
{
    const struct permit *permit = &caller->access.permit;
    bool is_free = !permit_is_limited(permit) &&
                   (action == ACTION_LIST || role_includes(permit->role, ROLE_ADMIN));
    return is_free ? slice_of(NULL, 0) : slice_of_text(access_name(&caller->access));
}

static bool has_user(const struct client *client, struct slice user)
{
    return user.bytes == NULL || slice_equal(user, slice_of_text(access_name(&client->access)));
}

static bool has_owner(const struct client *client, struct slice owner)
{
    return owner.bytes == NULL || (client_has_token(client) && has_user(client, owner));
}

bool client_filter_may_control(const struct client *caller, const struct client *other)
{
    return has_owner(other, owner_for(caller, ACTION_KILL));
}

void client_filter_restrict(struct client_filter *filter, const struct client *caller)
{
    filter->caller_id = caller->id;
    filter->owner = owner_for(caller, filter->action);
}

// --- encoding

static void append_optional(struct buf *out, struct slice text)
{
    buf_append_u8(out, text.bytes != NULL);
    buf_append_counted(out, text);
}

static struct slice read_optional(struct cursor *in)
{
    bool is_present = cursor_u8(in) != 0;
    struct slice text = cursor_counted(in);
    return !is_present ? slice_of(NULL, 0) : text.length > 0 ? text : slice_of_text("");
}

void client_filter_encode(struct buf *out, const struct client_filter *filter)
{
    buf_append_varint(out, filter->caller_id);
    append_optional(out, filter->owner);
    buf_append_varint(out, filter->action);
    buf_append_varint(out, filter->type);
    buf_append_varint(out, filter->min_age_s);
    buf_append_varint(out, filter->skipped_id);
    append_optional(out, filter->ids);
    append_optional(out, filter->address);
    append_optional(out, filter->local_address);
    append_optional(out, filter->user);
}

bool client_filter_decode(struct slice encoded, struct client_filter *out)
{
    struct cursor in = cursor_of(encoded);
    out->caller_id = cursor_varint(&in);
    out->owner = read_optional(&in);
    out->action = (enum filter_action)cursor_varint_max(&in, ACTION_UNBLOCK_WITH_ERROR);
    out->type = (enum client_type)cursor_varint_max(&in, TYPE_REPLICATION);
    out->min_age_s = cursor_varint(&in);
    out->skipped_id = cursor_varint(&in);
    out->ids = read_optional(&in);
    out->address = read_optional(&in);
    out->local_address = read_optional(&in);
    out->user = read_optional(&in);
    return cursor_finish(&in) == ERR_OK;
}

// --- applying

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, FILTER_ID_BYTES);
}

void client_filter_sort_ids(struct buf *ids)
{
    qsort(ids->bytes, ids->length / FILTER_ID_BYTES, FILTER_ID_BYTES, compare_ids);
}

static bool has_address(const struct client *client, bool is_peer, struct slice wanted)
{
    char address[CLIENT_ADDRESS_BYTES];
    if (wanted.bytes == NULL)
        return true;
    client_address(client, is_peer, address);
    return slice_equal(slice_of_text(address), wanted);
}

static bool matches(const struct client_filter *filter, const struct client *client)
{
    enum client_type type =
        list_empty(&client->subscriber->subscriptions) ? TYPE_NORMAL : TYPE_PUBSUB;
    uint64_t age_s = (resp_now_us(client->resp) - client->profile.since_us) / 1000000;
    return client->id != filter->skipped_id && (filter->type == TYPE_ANY || filter->type == type) &&
           age_s >= filter->min_age_s && has_user(client, filter->user) &&
           has_address(client, true, filter->address) &&
           has_address(client, false, filter->local_address);
}

// Returns whether the connection was affected.
static bool control(const struct client_filter *filter, struct client *client)
{
    if (filter->action != ACTION_KILL)
        return batch_unblock(client, filter->action == ACTION_UNBLOCK_WITH_ERROR);
    if (client->id == filter->caller_id)
        client_close(client, CLOSE_AFTER_COMMAND);
    else
        client_disconnect(client);
    return true;
}

// Returns whether the connection was killed or unblocked.
static bool apply_to(const struct client_filter *filter, struct client *client, struct buf *answer)
{
    if (client->closing == CLOSE_NOW || !has_owner(client, filter->owner) ||
        !matches(filter, client))
        return false;
    if (filter->action != ACTION_LIST)
        return control(filter, client);
    if (filter->marks_anonymous && !client_has_token(client))
        buf_append_format(answer, "token=none ");
    client_filter_describe(answer, client);
    return false;
}

static uint64_t apply_to_ids(struct resp *resp, const struct client_filter *filter,
                             struct buf *answer)
{
    uint64_t count = 0;
    uint64_t previous = 0;
    for (struct cursor in = cursor_of(filter->ids); cursor_left(&in) >= FILTER_ID_BYTES;) {
        uint64_t id = cursor_u64_be(&in);
        struct client *client = id != previous ? clients_find(resp, id) : NULL;
        count += client != NULL && apply_to(filter, client, answer);
        previous = id;
    }
    return count;
}

static void apply_encoded(struct resp *resp, struct slice encoded, bool marks_anonymous,
                          struct buf *answer)
{
    struct client_filter filter;
    uint64_t count = 0;
    if (!client_filter_decode(encoded, &filter))
        return;
    filter.marks_anonymous = marks_anonymous;
    if (filter.ids.bytes != NULL)
        count = apply_to_ids(resp, &filter, answer);
    else
        for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next)
            count += apply_to(&filter, LIST_ITEM(at, struct client, link), answer);
    if (filter.action != ACTION_LIST)
        buf_append_varint(answer, count);
}

void client_filter_apply(struct resp *resp, struct slice encoded, struct buf *answer)
{
    apply_encoded(resp, encoded, false, answer);
}

void client_filter_report(struct resp *resp, struct slice encoded, struct buf *answer)
{
    apply_encoded(resp, encoded, true, answer);
}
