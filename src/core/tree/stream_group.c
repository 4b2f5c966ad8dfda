#include "core/tree/stream_group.h"

enum { STREAM_GROUP_NUMBER_BYTES = sizeof(uint64_t) };

bool stream_span_first(const struct stream_span *span, struct tree_cursor *out)
{
    return span->count > 0 && tree_at(span->tree, span->first, out);
}

bool stream_span_next(struct stream_span *span, struct tree_cursor *at)
{
    span->first++;
    return --span->count > 0 && tree_next(at);
}

// Returns the entries with first <= key < end.
static struct stream_span span_between(struct tree *tree, struct slice first, struct slice end)
{
    uint64_t before = tree_count_below(tree, first);
    uint64_t through = tree_count_below(tree, end);
    return (struct stream_span){tree, before, through > before ? through - before : 0};
}

// Returns the entries of a tree that belong to a group.
static struct stream_span span_of_group(const struct stream_group *group, enum stream_tree tree)
{
    struct stream_key first = {0};
    struct stream_key end = {0};
    stream_key_append(&first, group->number);
    stream_key_append(&end, group->number + 1);
    return span_between(stream_tree(group->stream, tree), slice_of(first.bytes, first.length),
                        slice_of(end.bytes, end.length));
}

static void remove_span(struct stream_span span)
{
    tree_remove_range(span.tree, span.first, span.count);
}

static uint64_t take_number(struct stream *stream)
{
    uint64_t number = stream->next_number++;
    stream_save(stream);
    return number;
}

// Stores `value` and releases it.
static void put_value(struct tree *tree, struct slice key, struct buf *value)
{
    if (value->overflown)
        txn_fail(tree->pager->txn, ERR_TOO_LARGE);
    tree_put(tree, key, buf_slice(value));
    buf_release(value);
}

// --- groups

struct stream_group stream_group_at(struct stream *stream, const struct tree_cursor *at)
{
    struct stream_group group = {.stream = stream, .name = tree_key(at)};
    struct cursor in = cursor_of(tree_value(at));
    group.number = cursor_varint(&in);
    group.last_id.ms = cursor_varint(&in);
    group.last_id.sequence = cursor_varint(&in);
    group.entries_read = (int64_t)(cursor_varint(&in) - 1);
    stream_check_decoded(stream, &in);
    return group;
}

bool stream_group_find(struct stream *stream, struct slice name, struct stream_group *out)
{
    struct tree_cursor at;
    if (!tree_find(stream_tree(stream, STREAM_GROUPS), name, &at))
        return false;
    *out = stream_group_at(stream, &at);
    out->name = name;
    return true;
}

struct stream_group stream_group_new(struct stream *stream, struct slice name)
{
    return (struct stream_group){.stream = stream,
                                 .name = name,
                                 .number = take_number(stream),
                                 .entries_read = STREAM_COUNT_UNKNOWN};
}

void stream_group_save(const struct stream_group *group)
{
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_varint(&value, group->number);
    buf_append_varint(&value, group->last_id.ms);
    buf_append_varint(&value, group->last_id.sequence);
    buf_append_varint(&value, (uint64_t)group->entries_read + 1);
    put_value(stream_tree(group->stream, STREAM_GROUPS), group->name, &value);
}

void stream_group_remove(const struct stream_group *group)
{
    remove_span(span_of_group(group, STREAM_CONSUMERS));
    remove_span(span_of_group(group, STREAM_PENDING));
    remove_span(span_of_group(group, STREAM_CONSUMER_PENDING));
    tree_remove(stream_tree(group->stream, STREAM_GROUPS), group->name);
}

// Returns whether XDEL has removed an entry at or after `id`.
static bool has_gap_from(const struct stream *stream, struct stream_id id)
{
    return stream_id_compare(stream->max_deleted_id, STREAM_ID_MIN) > 0 &&
           stream_id_compare(stream->max_deleted_id, id) >= 0;
}

// Returns how many entries were added to the stream up to and including `id`, or
// STREAM_COUNT_UNKNOWN if the stream's counters do not determine that number.
static int64_t count_added_through(struct stream *stream, struct stream_id id)
{
    uint64_t length = stream_length(stream);
    int to_last = stream_id_compare(id, stream->last_id);
    if (stream->entries_added == 0 || to_last == 0 || (to_last < 0 && length == 0))
        return (int64_t)stream->entries_added;
    struct stream_id first = stream_first_id(stream);
    int to_first = stream_id_compare(id, first);
    if (to_last > 0 || to_first > 0 || has_gap_from(stream, first))
        return STREAM_COUNT_UNKNOWN;
    return (int64_t)(stream->entries_added - length + (to_first == 0));
}

static bool is_before_first(const struct stream_group *group)
{
    return stream_id_compare(group->last_id, stream_first_id(group->stream)) < 0;
}

// Returns whether the group's `entries_read` counter can be relied on: it is known, and XDEL has
// removed no entry from the group's last ID on.
static bool is_counter_usable(const struct stream_group *group)
{
    return group->entries_read != STREAM_COUNT_UNKNOWN &&
           !has_gap_from(group->stream, group->last_id);
}

void stream_group_advance(struct stream_group *group, struct stream_id id)
{
    if (is_counter_usable(group) && !is_before_first(group))
        group->entries_read = (int64_t)((uint64_t)group->entries_read + 1);
    else
        group->entries_read = count_added_through(group->stream, id);
    group->last_id = id;
}

int64_t stream_group_lag(const struct stream_group *group)
{
    struct stream *stream = group->stream;
    uint64_t length = stream_length(stream);
    if (length == 0 || (is_before_first(group) && !has_gap_from(stream, stream_first_id(stream))))
        return (int64_t)length;
    int64_t read = is_counter_usable(group) ? group->entries_read
                                            : count_added_through(stream, group->last_id);
    if (read == STREAM_COUNT_UNKNOWN)
        return STREAM_COUNT_UNKNOWN;
    // The ENTRIESREAD option of XGROUP can set the read count above the number of entries ever
    // added.
    if ((uint64_t)read >= stream->entries_added)
        return 0;
    return (int64_t)(stream->entries_added - (uint64_t)read);
}

// --- consumers

// Builds a consumer's tree key: the group's number, then the name. The caller releases `key`.
static struct slice consumer_key(const struct stream_group *group, struct slice name,
                                 struct buf *key)
{
    buf_init(key, VALUE_BYTES_MAX);
    buf_append_u64_be(key, group->number);
    buf_append_slice(key, name);
    if (key->overflown)
        txn_fail(group->stream->collection.pager.txn, ERR_TOO_LARGE);
    return buf_slice(key);
}

struct stream_span stream_consumers(const struct stream_group *group)
{
    return span_of_group(group, STREAM_CONSUMERS);
}

struct stream_consumer stream_consumer_at(const struct stream_group *group,
                                          const struct tree_cursor *at)
{
    struct stream_consumer consumer;
    struct cursor key = cursor_of(tree_key(at));
    struct cursor in = cursor_of(tree_value(at));
    cursor_bytes(&key, STREAM_GROUP_NUMBER_BYTES);
    consumer.name = cursor_bytes(&key, cursor_left(&key));
    consumer.number = cursor_varint(&in);
    consumer.seen_ms = cursor_varint(&in);
    consumer.active_ms = cursor_varint(&in);
    stream_check_decoded(group->stream, &key);
    stream_check_decoded(group->stream, &in);
    return consumer;
}

bool stream_consumer_find(const struct stream_group *group, struct slice name,
                          struct stream_consumer *out)
{
    struct tree_cursor at;
    struct buf key;
    bool is_found = tree_find(stream_tree(group->stream, STREAM_CONSUMERS),
                              consumer_key(group, name, &key), &at);
    buf_release(&key);
    if (is_found) {
        *out = stream_consumer_at(group, &at);
        out->name = name;
    }
    return is_found;
}

struct stream_consumer stream_consumer_new(const struct stream_group *group, struct slice name)
{
    return (struct stream_consumer){.name = name,
                                    .number = take_number(group->stream),
                                    .seen_ms = group->stream->collection.pager.txn->setting.now_ms};
}

void stream_consumer_save(const struct stream_group *group, const struct stream_consumer *consumer)
{
    struct buf key;
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_varint(&value, consumer->number);
    buf_append_varint(&value, consumer->seen_ms);
    buf_append_varint(&value, consumer->active_ms);
    put_value(stream_tree(group->stream, STREAM_CONSUMERS),
              consumer_key(group, consumer->name, &key), &value);
    buf_release(&key);
}

static struct slice pending_key(const struct stream_group *group, struct stream_id id,
                                struct stream_key *key)
{
    key->length = 0;
    stream_key_append(key, group->number);
    return stream_key_append_id(key, id);
}

static struct slice consumer_pending_key(const struct stream_group *group, uint64_t consumer,
                                         struct stream_id id, struct stream_key *key)
{
    key->length = 0;
    stream_key_append(key, group->number);
    stream_key_append(key, consumer);
    return stream_key_append_id(key, id);
}

uint64_t stream_consumer_remove(const struct stream_group *group,
                                const struct stream_consumer *consumer)
{
    struct stream_span pending = stream_pending(group, consumer, STREAM_ID_MIN, STREAM_ID_MAX);
    struct stream_span left = pending;
    struct stream_key id_key;
    struct tree_cursor at;
    struct buf key;
    for (bool more = stream_span_first(&left, &at); more; more = stream_span_next(&left, &at))
        tree_remove(stream_tree(group->stream, STREAM_PENDING),
                    pending_key(group, stream_id_at(&at), &id_key));
    remove_span(pending);
    tree_remove(stream_tree(group->stream, STREAM_CONSUMERS),
                consumer_key(group, consumer->name, &key));
    buf_release(&key);
    return pending.count;
}

// --- pending entries

struct stream_span stream_pending(const struct stream_group *group,
                                  const struct stream_consumer *consumer, struct stream_id first,
                                  struct stream_id last)
{
    struct stream_key from;
    struct stream_key end;
    // Turn `last` into an exclusive bound. If it is the greatest possible ID, the bound is the
    // lowest ID of the next group or consumer.
    uint64_t carry = !stream_id_increment(&last);
    if (carry != 0)
        last = STREAM_ID_MIN;
    if (consumer != NULL)
        return span_between(stream_tree(group->stream, STREAM_CONSUMER_PENDING),
                            consumer_pending_key(group, consumer->number, first, &from),
                            consumer_pending_key(group, consumer->number + carry, last, &end));
    struct stream_group bound = {.number = group->number + carry};
    return span_between(stream_tree(group->stream, STREAM_PENDING),
                        pending_key(group, first, &from), pending_key(&bound, last, &end));
}

static struct stream_delivery decode_delivery(struct stream *stream, const struct tree_cursor *at)
{
    struct stream_delivery delivery = {.id = stream_id_at(at)};
    struct cursor in = cursor_of(tree_value(at));
    delivery.consumer = cursor_varint(&in);
    delivery.time_ms = cursor_varint(&in);
    delivery.count = cursor_varint(&in);
    delivery.consumer_name = cursor_bytes(&in, cursor_left(&in));
    stream_check_decoded(stream, &in);
    return delivery;
}

bool stream_delivery_find(const struct stream_group *group, struct stream_id id,
                          struct stream_delivery *out)
{
    struct stream_key key;
    struct tree_cursor at;
    if (!tree_find(stream_tree(group->stream, STREAM_PENDING), pending_key(group, id, &key), &at))
        return false;
    *out = decode_delivery(group->stream, &at);
    return true;
}

struct stream_delivery stream_delivery_at(const struct stream_group *group,
                                          const struct tree_cursor *at)
{
    struct stream_delivery delivery = {0};
    if (at->tree == stream_tree(group->stream, STREAM_PENDING))
        return decode_delivery(group->stream, at);
    if (!stream_delivery_find(group, stream_id_at(at), &delivery))
        txn_fail(at->tree->pager->txn, ERR_CORRUPT);
    return delivery;
}

void stream_deliver(const struct stream_group *group, const struct stream_consumer *consumer,
                    struct stream_id id, uint64_t time_ms, uint64_t count)
{
    struct tree *by_consumer = stream_tree(group->stream, STREAM_CONSUMER_PENDING);
    struct stream_delivery former;
    struct stream_key key;
    struct buf value;
    bool was_pending = stream_delivery_find(group, id, &former);
    if (was_pending && former.consumer != consumer->number)
        tree_remove(by_consumer, consumer_pending_key(group, former.consumer, id, &key));
    if (!was_pending || former.consumer != consumer->number)
        tree_put(by_consumer, consumer_pending_key(group, consumer->number, id, &key),
                 slice_of(NULL, 0));
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_varint(&value, consumer->number);
    buf_append_varint(&value, time_ms);
    buf_append_varint(&value, count);
    buf_append_slice(&value, consumer->name);
    put_value(stream_tree(group->stream, STREAM_PENDING), pending_key(group, id, &key), &value);
}

bool stream_acknowledge(const struct stream_group *group, struct stream_id id)
{
    struct stream_delivery delivery;
    struct stream_key key;
    if (!stream_delivery_find(group, id, &delivery))
        return false;
    tree_remove(stream_tree(group->stream, STREAM_CONSUMER_PENDING),
                consumer_pending_key(group, delivery.consumer, id, &key));
    return tree_remove(stream_tree(group->stream, STREAM_PENDING), pending_key(group, id, &key));
}

enum entry_use stream_prepare_deletion(struct stream *stream, struct stream_id id,
                                       enum deletion_mode mode)
{
    struct tree_cursor at;
    struct stream_delivery delivery;
    enum entry_use use = ENTRY_UNUSED;
    if (mode != DELETION_DELREF && mode != DELETION_ACKED)
        return use;
    for (uint64_t i = 0; tree_at(stream_tree(stream, STREAM_GROUPS), i, &at); i++) {
        struct stream_group group = stream_group_at(stream, &at);
        if (mode == DELETION_DELREF)
            (void)stream_acknowledge(&group, id);
        else if (stream_id_compare(id, group.last_id) > 0)
            return ENTRY_UNREAD;
        else if (stream_delivery_find(&group, id, &delivery))
            use = ENTRY_PENDING;
    }
    return use;
}
