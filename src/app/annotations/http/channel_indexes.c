#include "app/annotations/http/channel_indexes.h"

#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/moderation.h"
#include "app/annotations/index_lookup.h"
#include "base/check.h"
#include "base/log.h"
#include "core/gossip/answers.h"
#include "core/gossip/control.h"

#include <stdlib.h>

enum {
    // A step of a pass takes about 0.3 ms, and less than 2 ms if it verifies signatures.
    PASS_STEP_KEYS = 48,
    VERIFYING_STEP_KEYS = 8,
    // If more notes may have changed at once, a pass reads the whole channel.
    REFRESHED_KEYS_MAX = 256
};

enum index_state {
    INDEX_BUILDING, // a pass has not yet read all notes that may be missing or outdated
    INDEX_READY,
    INDEX_TOO_LARGE,
    INDEX_UNREADABLE // a read of the store has failed
};

struct channel_index {
    char name[ANNOTATION_CHANNEL_BYTES_MAX + 1];
    enum index_state state;
    struct annotation_index index;
    // The values of space.change_count that the changes seen so far add up to.
    uint64_t note_changes;
    uint64_t control_changes;
    size_t bytes_per_note; // that the index needed when it last became too large
    // A pass reads every note of the channel, in steps.
    struct list in_passes;
    uint16_t pass_slot;
    struct buf pass_key;
};

struct channel_indexes {
    struct front *front;         // borrowed
    struct sorted_list channels; // by name; owns them
    struct list passes;          // the channels that have a pass, in the order of their next steps
    uint64_t feed_position;
    uint32_t replica_count; // when the replicas were last compared with the indexes
    struct buf versions;    // of the note that is being read
};

static int compare_channel_indexes(const void *left, const void *right)
{
    const struct channel_index *a = left;
    const struct channel_index *b = right;
    return strcmp(a->name, b->name);
}

static struct channel_index *index_named(const struct channel_indexes *indexes, struct slice name)
{
    struct channel_index probe = {.name = ""};
    if (name.length >= sizeof probe.name)
        return NULL;
    memcpy(probe.name, name.bytes, name.length);
    return sorted_list_find(&indexes->channels, &probe, compare_channel_indexes);
}

// --- replicas

// Returns the ID of the annotations' keyspace, or 0 if there is none.
static uint32_t indexed_family(const struct channel_indexes *indexes)
{
    const struct cluster_map *map = host_map(indexes->front->host);
    const struct optimistic_keyspace *family =
        map != NULL ? cluster_map_optimistic_named(map, slice_of_text(ANNOTATION_FAMILY)) : NULL;
    return family != NULL && family->is_family && family->is_signed ? family->id : 0;
}

// Returns the channel's replica, prepared for reads, or NULL if this node does not have it.
static struct space *channel_space(const struct channel_indexes *indexes, struct slice name)
{
    const struct gossip *gossip = host_gossip(indexes->front->host);
    struct replica *replica = replica_find_named(gossip, indexed_family(indexes), name);
    if (replica == NULL)
        return NULL;
    replica->space.utc_ms = clocks_now_ms(&gossip->clocks, front_now_us(indexes->front));
    return &replica->space;
}

static uint64_t control_change_count(const struct channel_indexes *indexes, const char *name)
{
    const struct replica *control =
        control_find(host_gossip(indexes->front->host), slice_of_text(name));
    return control != NULL ? control->space.change_count : 0;
}

// --- the contents of one index

static size_t *indexes_bytes(const struct channel_indexes *indexes)
{
    return &host_memory(indexes->front->host)->used[USE_INDEX];
}

static bool indexes_have_room(const struct channel_indexes *indexes, uint64_t bytes)
{
    return *indexes_bytes(indexes) + bytes < host_memory(indexes->front->host)->shares[SHARE_INDEX];
}

static bool is_maintained(const struct channel_index *channel)
{
    return channel->state == INDEX_BUILDING || channel->state == INDEX_READY;
}

static void discard_index(struct channel_indexes *indexes, struct channel_index *channel,
                          enum index_state state)
{
    *indexes_bytes(indexes) -= channel->index.bytes;
    annotation_index_release(&channel->index);
    annotation_index_init(&channel->index, slice_of_text(channel->name));
    list_remove(&channel->in_passes);
    channel->state = state;
}

static void begin_index_pass(struct channel_indexes *indexes, struct channel_index *channel)
{
    channel->pass_slot = 0;
    buf_clear(&channel->pass_key);
    list_remove(&channel->in_passes);
    list_append(&indexes->passes, &channel->in_passes);
}

static void discard_too_large(struct channel_indexes *indexes, struct channel_index *channel)
{
    size_t bytes_per_note = channel->index.bytes / (channel->index.notes.count + 1) + 1;
    // The margin keeps a channel near the limit from being indexed and discarded in turn.
    channel->bytes_per_note = bytes_per_note + bytes_per_note / 4;
    log_line(LOG_WARNING,
             "the index of the channel \"%s\" does not fit in memory, so its listings are slow; "
             "raise --request-memory",
             channel->name);
    discard_index(indexes, channel, INDEX_TOO_LARGE);
}

static enum note_visibility visibility_of(const struct host *host, struct slice channel,
                                          const struct scan_entry *scanned)
{
    struct cursor versions = cursor_of(scanned->versions);
    struct version_entry winner;
    CHECK(version_entry_next(&versions, &winner));
    if (!moderation_hides(host, channel, scanned->key, &winner))
        return NOTE_VISIBLE;
    winner.is_stable = true;
    return moderation_hides(host, channel, scanned->key, &winner) ? NOTE_HIDDEN
                                                                  : NOTE_HIDDEN_WHILE_TENTATIVE;
}

// Makes the index agree with the store about one note. It may discard the index instead.
static void refresh_note(struct channel_indexes *indexes, struct channel_index *channel,
                         struct space *space, struct slice key)
{
    struct annotation_id id;
    size_t bytes_before = channel->index.bytes;
    if (!is_maintained(channel))
        return;
    buf_clear(&indexes->versions);
    enum err error = key.length == sizeof id
                         ? answers_append_versions(space, key, &indexes->versions)
                         : ERR_INVALID;
    const struct scan_entry scanned = {.key = key, .versions = buf_slice(&indexes->versions)};
    if (error == ERR_OK) {
        annotation_index_put(
            &channel->index, &scanned,
            visibility_of(indexes->front->host, slice_of_text(channel->name), &scanned));
    } else if (error == ERR_NOT_FOUND) {
        memcpy(&id, key.bytes, sizeof id);
        annotation_index_remove(&channel->index, &id);
    } else {
        discard_index(indexes, channel, INDEX_UNREADABLE);
        return;
    }
    *indexes_bytes(indexes) += channel->index.bytes - bytes_before;
    if (channel->index.bytes > bytes_before && !indexes_have_room(indexes, 0))
        discard_too_large(indexes, channel);
}

// Takes a buffer of IDs, which has overflowed if there are too many to read at once.
static void refresh_notes(struct channel_indexes *indexes, struct channel_index *channel,
                          struct space *space, struct buf *ids)
{
    if (ids->overflown) {
        channel->state = INDEX_BUILDING;
        begin_index_pass(indexes, channel);
    } else {
        for (struct cursor in = cursor_of(buf_slice(ids)); cursor_left(&in) > 0;)
            refresh_note(indexes, channel, space, cursor_bytes(&in, ANNOTATION_KEY_BYTES));
    }
    buf_release(ids);
}

static void step_index_pass(struct channel_indexes *indexes, struct channel_index *channel)
{
    struct space *space = channel_space(indexes, slice_of_text(channel->name));
    struct list_cursor cursor = {.slot = channel->pass_slot, .key = buf_slice(&channel->pass_key)};
    uint32_t limit = channel->index.checks_signatures ? VERIFYING_STEP_KEYS : PASS_STEP_KEYS;
    struct list_entry listed;
    struct buf entries;
    buf_init(&entries, VALUE_BYTES_MAX);
    if (space == NULL || space_list(space, slice_of(NULL, 0), &cursor, limit, &entries) != ERR_OK) {
        discard_index(indexes, channel, INDEX_UNREADABLE);
    } else {
        channel->pass_slot = cursor.slot;
        buf_clear(&channel->pass_key);
        buf_append_slice(&channel->pass_key, cursor.key);
        for (struct cursor in = cursor_of(buf_slice(&entries)); list_entry_next(&in, &listed);)
            refresh_note(indexes, channel, space, listed.key);
    }
    buf_release(&entries);
    if (is_maintained(channel) && channel->pass_slot < SLOTS)
        list_append(&indexes->passes, &channel->in_passes);
    else if (is_maintained(channel))
        channel->state = INDEX_READY;
}

// --- which channels have an index

static bool must_build(const struct channel_indexes *indexes, const struct channel_index *channel,
                       const struct space *space)
{
    if (channel->state == INDEX_TOO_LARGE)
        return indexes_have_room(indexes, space->digests.total.count * channel->bytes_per_note);
    return channel->note_changes != space->change_count ||
           channel->control_changes != control_change_count(indexes, channel->name);
}

// Returns the channel's entry, and starts to build its index if that is missing or has missed a
// change. All changes of the feed must have been applied.
static struct channel_index *ensure_index(struct channel_indexes *indexes, struct slice name,
                                          const struct space *space)
{
    struct channel_index *channel = index_named(indexes, name);
    if (channel == NULL) {
        channel = memory_zeroed(1, sizeof *channel);
        memcpy(channel->name, name.bytes, name.length);
        channel->state = INDEX_TOO_LARGE; // until must_build has found room
        list_init(&channel->in_passes);
        buf_init(&channel->pass_key, KEY_BYTES_MAX);
        sorted_list_add(&indexes->channels, channel, compare_channel_indexes);
    }
    if (must_build(indexes, channel, space)) {
        host_follow(indexes->front->host);
        discard_index(indexes, channel, INDEX_BUILDING);
        channel->note_changes = space->change_count;
        channel->control_changes = control_change_count(indexes, channel->name);
        begin_index_pass(indexes, channel);
    }
    return channel;
}

static void free_channel_index(struct channel_indexes *indexes, struct channel_index *channel)
{
    sorted_list_remove(&indexes->channels, channel, compare_channel_indexes);
    discard_index(indexes, channel, INDEX_UNREADABLE);
    buf_release(&channel->pass_key);
    free(channel);
}

// Frees the indexes of the channels that are gone.
static void prune_indexes(struct channel_indexes *indexes)
{
    struct sorted_cursor cursor = sorted_list_start(&indexes->channels);
    for (struct channel_index *channel; (channel = sorted_cursor_next(&cursor)) != NULL;) {
        if (channel_space(indexes, slice_of_text(channel->name)) != NULL)
            continue;
        free_channel_index(indexes, channel);
        cursor = sorted_list_start(&indexes->channels);
    }
}

static void index_all_channels(struct channel_indexes *indexes)
{
    const struct gossip *gossip = host_gossip(indexes->front->host);
    uint32_t family = indexed_family(indexes);
    indexes->replica_count = gossip->replica_count;
    prune_indexes(indexes);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        struct slice name = slice_of_text(replica->channel);
        if (replica->keyspace == family && !replica->leaving &&
            annotation_check_channel(name, NULL) == ERR_OK)
            (void)ensure_index(indexes, name, &replica->space);
    }
}

// --- the change feed

static void apply_moderation(struct channel_indexes *indexes, struct channel_index *channel,
                             struct space *space, struct slice key)
{
    enum control_kind kind = control_key_kind(key);
    struct buf ids;
    // A grant decides whether its author's tentative notes are shown.
    if (kind != CONTROL_BAN && kind != CONTROL_HIDE && kind != CONTROL_GRANT)
        return;
    buf_init(&ids, REFRESHED_KEYS_MAX * ANNOTATION_KEY_BYTES);
    annotation_index_append_moderated(&channel->index, control_key_subject(key), &ids);
    refresh_notes(indexes, channel, space, &ids);
}

static void apply_feed_change(struct channel_indexes *indexes, const struct feed_change *change)
{
    const struct gossip *gossip = host_gossip(indexes->front->host);
    const struct replica *replica = replica_find(gossip, change->space);
    if (replica == NULL || replica_is_keyspace(replica))
        return;
    struct slice name = slice_of_text(replica->channel);
    struct channel_index *channel = index_named(indexes, name);
    struct space *space = channel_space(indexes, name);
    if (channel == NULL || space == NULL || !is_maintained(channel))
        return;
    if (space == &replica->space) {
        channel->note_changes++;
        refresh_note(indexes, channel, space, change->key);
    } else if (replica == control_find(gossip, name)) {
        channel->control_changes++;
        apply_moderation(indexes, channel, space, change->key);
    }
}

// Indexing a change takes a small part of the time that verifying and storing it took, so all
// changes are applied at once.
static void follow_feed(struct channel_indexes *indexes)
{
    const struct gossip *gossip = host_gossip(indexes->front->host);
    struct feed_change change;
    while (feed_after(&gossip->feed, indexes->feed_position, &change) == ERR_OK) {
        indexes->feed_position = change.number;
        apply_feed_change(indexes, &change);
    }
    bool has_missed_changes = indexes->feed_position != gossip->feed.last;
    indexes->feed_position = gossip->feed.last;
    if (has_missed_changes || indexes->replica_count != gossip->replica_count)
        index_all_channels(indexes);
}

// --- listings

// Returns whether the index is ready after the notes that change without a write were read again.
static bool settle_index(struct channel_indexes *indexes, struct channel_index *channel,
                         struct space *space)
{
    struct buf ids;
    if (channel->state != INDEX_READY)
        return false;
    buf_init(&ids, REFRESHED_KEYS_MAX * ANNOTATION_KEY_BYTES);
    annotation_index_append_unsettled(&channel->index, &ids);
    refresh_notes(indexes, channel, space, &ids);
    return channel->state == INDEX_READY;
}

const struct annotation_index *channel_indexes_find(const struct exchange *exchange,
                                                    struct slice name,
                                                    const struct annotation_query *query)
{
    struct channel_indexes *indexes = exchange->front->task_state;
    const struct access *access = &exchange->access;
    if (permit_is_limited(&access->permit) && !access_has_all_of(access, indexed_family(indexes)))
        return NULL;
    follow_feed(indexes);
    struct space *space = channel_space(indexes, name);
    if (space == NULL)
        return NULL;
    struct channel_index *channel = ensure_index(indexes, name, space);
    if (!settle_index(indexes, channel, space))
        return NULL;
    if (!index_lookup_needs_signatures(&channel->index, query))
        return &channel->index;
    if (!channel->index.checks_signatures) {
        channel->index.checks_signatures = true;
        begin_index_pass(indexes, channel);
    }
    return NULL;
}

static enum err read_selected_note(void *context, struct slice name, struct slice key,
                                   struct buf *versions)
{
    struct space *space = channel_space(context, name);
    return space != NULL ? answers_append_versions(space, key, versions) : ERR_NOT_FOUND;
}

bool channel_indexes_load(const struct exchange *exchange, struct annotation_selection *selection)
{
    return annotation_selection_load(selection, read_selected_note, exchange->front->task_state) ==
           ERR_OK;
}

// --- the server's callbacks

static void *begin_indexes(struct front *front)
{
    struct channel_indexes *indexes = memory_zeroed(1, sizeof *indexes);
    indexes->front = front;
    list_init(&indexes->passes);
    buf_init(&indexes->versions, ANNOTATION_VERSIONS_BYTES_MAX);
    return indexes;
}

static bool are_indexes_due(const void *state)
{
    const struct channel_indexes *indexes = state;
    const struct gossip *gossip = host_gossip(indexes->front->host);
    return gossip != NULL &&
           (!list_empty(&indexes->passes) || indexes->feed_position != gossip->feed.last ||
            indexes->replica_count != gossip->replica_count);
}

static void run_indexes(void *state)
{
    struct channel_indexes *indexes = state;
    follow_feed(indexes);
    struct list *next = list_take_first(&indexes->passes);
    if (next != NULL)
        step_index_pass(indexes, LIST_ITEM(next, struct channel_index, in_passes));
}

static void end_indexes(void *state)
{
    struct channel_indexes *indexes = state;
    while (indexes->channels.count > 0)
        free_channel_index(indexes, sorted_list_last(&indexes->channels));
    buf_release(&indexes->versions);
    free(indexes);
}

const struct background_task channel_indexes_task = {
    .begin = begin_indexes, .is_due = are_indexes_due, .run = run_indexes, .end = end_indexes};
