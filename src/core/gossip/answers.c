#include "core/gossip/answers.h"

#include "core/gossip/deferred.h"
#include "core/gossip/pace.h"
#include "core/gossip/upkeep.h"
#include "core/gossip/write_replies.h"
#include "core/space/space_damage.h"

// A page ends past so much.
enum { PAGE_BYTES = 4 << 20 };

struct gathered {
    struct buf *versions;
    uint32_t count;
    struct dot first; // the one that is read
    uint64_t first_head;
};

// What says the same as another one is left out.
static bool gather_version(void *context, const struct space_version *version)
{
    struct gathered *gathered = context;
    struct version_entry entry = {.stamp = version->stamp,
                                  .is_stable = version->is_stable,
                                  .expiry_ms = version->expiry_ms,
                                  .value = version->value};
    if (version->is_repeated)
        return true;
    if (gathered->count == 0) {
        gathered->first = version->dot;
        gathered->first_head = sha256_head(&version->id);
    }
    version_entry_append(gathered->versions, &entry);
    return ++gathered->count < VERSIONS_LIVE_MAX;
}

enum err answers_append_versions(struct space *space, struct slice key, struct buf *out)
{
    return space_read(space, key, SPACE_LATEST, gather_version,
                      &(struct gathered){.versions = out});
}

// What a read gathers: the winner, and what is in conflict with it, unless it is to begin further
// below.
struct reading {
    struct reply *reply;
    struct buf *value;
    struct gathered conflicts;
    bool begins_below;
};

static bool gather(void *context, const struct space_version *version)
{
    struct reading *reading = context;
    if (reading->conflicts.count > 0)
        return gather_version(&reading->conflicts, version);
    reading->reply->stamp = version->stamp;
    reading->reply->is_stable = version->is_stable;
    reading->reply->expiry_ms = version->expiry_ms;
    reading->reply->conflicts = version->others;
    buf_append_slice(reading->value, version->value);
    reading->conflicts.count = 1;
    return !reading->begins_below;
}

// Only its author writes a signed key, so no other writer can take it for free.
static bool may_be_lost(struct replica *replica, struct slice key)
{
    return !replica->space.setting.is_signed && space_damage_affects(&replica->space, key);
}

static enum err list_whole(struct replica *replica, const struct request *request, uint64_t label,
                           struct list_cursor *cursor, struct buf *out)
{
    struct space *space = &replica->space;
    struct slice prefix = request->list.prefix;
    if (!space->setting.is_signed && space_damage_affects_prefix(space, prefix))
        return ERR_UNAVAILABLE;
    return label != 0 ? space_list_labelled(space, label, prefix, cursor, request->list.limit, out)
                      : space_list(space, prefix, cursor, request->list.limit, out);
}

void answers_read(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request)
{
    struct reply reply = {.error = ERR_OK};
    struct buf versions;
    buf_init(&versions, VERSIONS_LIVE_MAX * (VALUE_BYTES_MAX + 64u));
    buf_clear(&gossip->scratch);
    bool begins_below = !stamp_is_zero(request->item.expected);
    struct reading reading = {.reply = &reply,
                              .value = &gossip->scratch,
                              .conflicts = {.versions = &versions},
                              .begins_below = begins_below};
    reply.error = space_read(&replica->space, request->key,
                             request->only_stable ? SPACE_STABLE : SPACE_LATEST, gather, &reading);
    if (reply.error == ERR_NOT_FOUND && may_be_lost(replica, request->key))
        reply.error = ERR_UNAVAILABLE;
    if (reply.error == ERR_OK && begins_below && !request->only_stable)
        reply.error = space_read_below(&replica->space, request->key, request->item.expected,
                                       gather_version, &reading.conflicts);
    if (reply.error == ERR_OK) {
        reply.value = buf_slice(&gossip->scratch);
        reply.versions = buf_slice(&versions);
        if (!request->only_stable && !replica->space.setting.is_first_wins)
            reply.versions_hash = versions_hash(&replica->space.versions, replica->space.utc_ms);
    }
    effects_reply(effects, handle, &reply);
    buf_release(&versions);
}

void answers_list(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request)
{
    struct reply reply = {.cursor = request->list.cursor};
    buf_clear(&gossip->scratch);
    reply.error = list_whole(replica, request, 0, &reply.cursor, &gossip->scratch);
    reply.entries = buf_slice(&gossip->scratch);
    effects_reply(effects, handle, &reply);
}

// The client's TTL was added to the time of reads. If the clocks disagree, it may really be later.
static uint64_t expiry_of(const struct gossip *gossip, const struct request *request)
{
    const struct clocks *clocks = &gossip->clocks;
    uint64_t begin_ms = clocks_begin_ms(clocks, gossip->now_us);
    uint64_t now_ms = clocks_now_ms(clocks, gossip->now_us);
    return request->item.expiry_ms > now_ms ? request->item.expiry_ms - now_ms + begin_ms
                                            : request->item.expiry_ms;
}

void answers_write(struct gossip *gossip, struct effects *effects, struct replica *replica,
                   uint64_t handle, const struct request *request)
{
    bool dead = request->kind == REQUEST_DELETE;
    const struct signing_secret *author =
        request->item.author != NULL ? request->item.author : gossip->author;
    struct space_written written = {0};
    struct space_write write = {.key = request->key,
                                .value = request->value,
                                .dead = dead,
                                .deletes_absent = replica->space.setting.is_signed &&
                                                  request->item.condition == CONDITION_ABSENT,
                                .expiry_ms = expiry_of(gossip, request),
                                .condition = request->item.condition,
                                .expected = request->item.expected,
                                .keeps_conflicts = request->item.keeps_conflicts,
                                .versions_hash = request->item.versions_hash,
                                .author = replica->space.setting.is_signed ? author : NULL};
    if (!request->item.dismisses && may_be_lost(replica, write.key)) {
        write.deletes_absent = true;
        // A delete cannot supersede the lost versions, which another member would bring back.
        if (write.condition != CONDITION_NONE || (dead && !upkeep_has_loss(replica))) {
            effects_reply(effects, handle, &(struct reply){.error = ERR_UNAVAILABLE});
            return;
        }
    }
    bool is_conditional = replica->space.setting.is_first_wins && write.condition != CONDITION_NONE;
    enum outcome_wait outcome_wait = is_conditional ? request->outcome_wait : OUTCOME_WAIT_NEVER;
    if (outcome_wait == OUTCOME_WAIT_ALWAYS && !write_replies_expect_outcome(gossip, replica)) {
        effects_reply(effects, handle, &(struct reply){.error = ERR_CUT_OFF});
        return;
    }
    enum err error =
        request->item.dismisses
            ? space_dismiss(&replica->space, effects, write.key, write.expected, &written)
            : space_write(&replica->space, effects, &write, &written);
    struct reply reply = {.error = error, .existed = written.existed, .stamp = written.stamp};
    if (error != ERR_OK) {
        effects_reply(effects, handle, &reply);
        return;
    }
    upkeep_on_write(effects, replica);
    write_replies_add(gossip, effects, replica,
                      &(struct stored_write){handle, &reply, &written, write.key, outcome_wait});
}

static enum err append_operation(struct replica *replica, const struct gathered *gathered,
                                 struct buf *out)
{
    struct operation operation;
    enum operation_form form;
    enum err error =
        space_find(&replica->space, gathered->first, gathered->first_head, &operation, &form);
    if (error != ERR_OK)
        return error;
    buf_append_u64_be(out, operation.space);
    operation_encode(out, &operation, form);
    return ERR_OK;
}

// Appends a key's versions; a key without any is left out.
static enum err scan_key(struct replica *replica, const struct request *request, struct slice key,
                         struct buf *out)
{
    struct buf versions;
    struct buf operation;
    struct gathered gathered = {.versions = &versions};
    buf_init(&versions, (size_t)VERSIONS_LIVE_MAX * (VALUE_BYTES_MAX + 64u));
    buf_init(&operation, 8 + OPERATION_BYTES_MAX);
    enum err error =
        space_read(&replica->space, key, request->only_stable ? SPACE_STABLE : SPACE_LATEST,
                   gather_version, &gathered);
    if (error == ERR_OK && request->list.with_operations)
        error = append_operation(replica, &gathered, &operation);
    struct scan_entry entry = {
        .key = key, .versions = buf_slice(&versions), .operation = buf_slice(&operation)};
    if (error == ERR_OK)
        scan_entry_append(out, &entry);
    buf_release(&versions);
    buf_release(&operation);
    return error == ERR_NOT_FOUND || error == ERR_UNAVAILABLE ? ERR_OK : error;
}

// Of a page of keys, as many as fit; where it goes on is behind the last one that was scanned.
static enum err scan_page(struct replica *replica, const struct request *request, struct slice page,
                          struct list_cursor *next, struct buf *last_key, struct buf *out)
{
    struct cursor in = cursor_of(page);
    struct list_entry listed;
    while (list_entry_next(&in, &listed)) {
        enum err error = scan_key(replica, request, listed.key, out);
        if (error != ERR_OK)
            return error;
        if (out->length < PAGE_BYTES || cursor_left(&in) == 0)
            continue;
        buf_clear(last_key);
        buf_append_slice(last_key, listed.key);
        *next = (struct list_cursor){.slot = slot_of_key(listed.key), .key = buf_slice(last_key)};
        return ERR_OK;
    }
    return ERR_OK;
}

void answers_scan(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request)
{
    struct reply reply = {.cursor = request->list.cursor};
    struct buf entries;
    struct buf last_key;
    buf_init(&entries, EFFECTS_BYTES_MAX / 2);
    buf_init(&last_key, KEY_BYTES_MAX);
    buf_clear(&gossip->scratch);
    reply.error =
        list_whole(replica, request, request->list.label, &reply.cursor, &gossip->scratch);
    // The cursor's key lies in what the next reads overwrite.
    buf_append_slice(&last_key, reply.cursor.key);
    reply.cursor.key = buf_slice(&last_key);
    if (reply.error == ERR_OK)
        reply.error = scan_page(replica, request, buf_slice(&gossip->scratch), &reply.cursor,
                                &last_key, &entries);
    reply.entries = buf_slice(&entries);
    effects_reply(effects, handle, &reply);
    buf_release(&entries);
    buf_release(&last_key);
}

// --- what users keep for themselves

static struct slice own_prefix(void)
{
    return slice_of_text("user/");
}

static void own_name(struct buf *out, struct slice key)
{
    buf_init(out, STORE_KEY_BYTES_MAX);
    buf_append_slice(out, own_prefix());
    buf_append_slice(out, key);
}

// A page of what is kept.
struct kept {
    struct slice prefix;
    struct buf *out;
    uint32_t left;
    struct buf last_key; // empty until the page is full
};

static bool gather_kept(void *context, struct slice name, struct slice value)
{
    struct kept *kept = context;
    struct slice key =
        slice_of(name.bytes + own_prefix().length, name.length - own_prefix().length);
    struct buf version;
    if (key.length < kept->prefix.length ||
        !slice_equal(slice_of(key.bytes, kept->prefix.length), kept->prefix))
        return false;
    buf_init(&version, value.length + 64);
    version_entry_append(&version, &(struct version_entry){.value = value});
    scan_entry_append(kept->out, &(struct scan_entry){.key = key, .versions = buf_slice(&version)});
    buf_release(&version);
    if (--kept->left > 0 && kept->out->length < PAGE_BYTES)
        return true;
    buf_append_slice(&kept->last_key, key);
    return false;
}

// A full page may be the last one: then the next one is empty.
static void answer_kept(struct gossip *gossip, struct effects *effects, uint64_t handle,
                        const struct request *request)
{
    struct buf first;
    bool goes_on = slice_compare(request->list.cursor.key, request->list.prefix) >= 0;
    struct kept kept = {
        .prefix = request->list.prefix, .out = &gossip->scratch, .left = request->list.limit};
    struct reply reply = {.cursor = {.slot = SLOTS}};
    own_name(&first, goes_on ? request->list.cursor.key : request->list.prefix);
    if (goes_on && request->list.cursor.key.length > 0)
        buf_append_u8(&first, 0);
    buf_init(&kept.last_key, KEY_BYTES_MAX);
    buf_clear(&gossip->scratch);
    reply.error = overlay_scan(&gossip->overlay, STORE_META, buf_slice(&first),
                               slice_of_text("user0"), gather_kept, &kept);
    if (kept.last_key.length > 0)
        reply.cursor = (struct list_cursor){.slot = 0, .key = buf_slice(&kept.last_key)};
    reply.entries = buf_slice(&gossip->scratch);
    effects_reply(effects, handle, &reply);
    buf_release(&first);
    buf_release(&kept.last_key);
}

void answers_own(struct gossip *gossip, struct effects *effects, uint64_t handle,
                 const struct request *request)
{
    struct reply reply = {.error = request_check(request)};
    struct buf name;
    gossip->now_us = effects->now_us;
    if (reply.error == ERR_OK && request->kind == REQUEST_KEPT) {
        answer_kept(gossip, effects, handle, request);
        return;
    }
    if (reply.error == ERR_OK && request->value.length > VALUE_BYTES_MAX)
        reply.error = ERR_TOO_LARGE;
    if (reply.error == ERR_OK && gossip->room_low && request->value.length > 0)
        reply.error = ERR_FULL;
    if (reply.error == ERR_OK && deferred_is_busy(gossip))
        reply.error = ERR_BUSY;
    if (reply.error != ERR_OK) {
        effects_reply(effects, handle, &reply);
        return;
    }
    own_name(&name, request->key);
    if (request->value.length > 0)
        overlay_put(&gossip->overlay, effects, STORE_META, buf_slice(&name), request->value);
    else
        overlay_remove(&gossip->overlay, effects, STORE_META, buf_slice(&name));
    buf_release(&name);
    deferred_reply(gossip, effects, handle, &reply);
}

bool answers_find_setting(const struct gossip *gossip, struct slice key, struct slice *value)
{
    struct buf name;
    own_name(&name, key);
    enum err error = overlay_get(&gossip->overlay, STORE_META, buf_slice(&name), value);
    buf_release(&name);
    return error == ERR_OK && value->length > 0;
}

void answers_remove_setting(struct gossip *gossip, struct effects *effects, struct slice key)
{
    struct buf name;
    own_name(&name, key);
    overlay_remove(&gossip->overlay, effects, STORE_META, buf_slice(&name));
    buf_release(&name);
}
