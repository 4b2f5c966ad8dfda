#include "core/guest/recovery/guest_former.h"

#include "base/check.h"
#include "core/causal/origin_range.h"
#include "core/guest/guest_dots.h"
#include "core/space/checkpoint.h"
#include "core/space/space_store.h"

#include <stdlib.h>

void guest_formers_init(struct guest_formers *formers)
{
    list_init(&formers->channels);
}

static void free_former(struct guest_former *former)
{
    for (size_t i = 0; i < former->version_count; i++)
        free(former->versions[i].operation);
    free(former->versions);
    knowledge_release(&former->horizon);
    knowledge_release(&former->seen);
    knowledge_release(&former->known);
    history_release(&former->history);
    buf_release(&former->view);
    buf_release(&former->upload.list);
    free(former);
}

void guest_formers_release(struct guest_formers *formers)
{
    while (!list_empty(&formers->channels))
        free_former(LIST_ITEM(list_take_first(&formers->channels), struct guest_former, link));
}

size_t guest_former_find(const struct guest_former *former, const uint8_t key[CONTROL_NOTE_BYTES])
{
    size_t low = 0;
    for (size_t high = former->version_count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (memcmp(former->versions[middle].key, key, CONTROL_NOTE_BYTES) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool guest_formers_know(const struct guest_formers *formers, uint64_t space, struct dot dot)
{
    if (formers == NULL)
        return false;
    for (const struct list *at = formers->channels.next; at != &formers->channels; at = at->next) {
        const struct guest_former *former = LIST_ITEM(at, const struct guest_former, link);
        if (former->space == space && knowledge_has(&former->known, dot))
            return true;
    }
    return false;
}

void guest_former_insert(struct guest_former *former, size_t at, const struct operation *operation)
{
    struct buf bytes;
    if (former->version_count == former->version_capacity) {
        former->version_capacity = 2 * former->version_capacity + 1;
        former->versions =
            memory_resize(former->versions, former->version_capacity * sizeof *former->versions);
    }
    struct guest_former_version *version = &former->versions[at];
    memmove(version + 1, version, (former->version_count++ - at) * sizeof *version);
    buf_init(&bytes, OPERATION_BYTES_MAX);
    operation_encode(&bytes, operation, operation->dead ? OPERATION_DELETE : OPERATION_PUT);
    *version =
        (struct guest_former_version){.dot = operation->dot,
                                      .counter = operation->is_signed ? 0 : operation->counter,
                                      .is_put = !operation->dead,
                                      .is_due = true,
                                      .operation = memory_copy(bytes.bytes, bytes.length),
                                      .operation_bytes = bytes.length};
    memcpy(version->key, operation->key.bytes,
           operation->key.length < sizeof version->key ? operation->key.length
                                                       : sizeof version->key);
    buf_release(&bytes);
}

void guest_former_decode(const struct guest_former *former, size_t at, struct operation *out)
{
    const struct guest_former_version *version = &former->versions[at];
    struct cursor in = cursor_of(slice_of(version->operation, version->operation_bytes));
    enum operation_form form;
    operation_decode(&in, former->space, out, &form);
    CHECK(!in.failed);
}

// --- loading

struct loader {
    struct guest_formers *formers;
    const struct guest_config *config;
    struct overlay store;
    struct cluster_id cluster;
    uint32_t families[2];
    struct buf view;
};

static enum err load_view(struct loader *loader)
{
    struct cluster_map *map = memory_zeroed(1, sizeof *map);
    struct slice bytes;
    enum err error = overlay_get(&loader->store, STORE_META, slice_of_text(GUEST_VIEW_KEY), &bytes);
    if (error == ERR_OK)
        error = guest_view_decode(bytes, &loader->config->authority, map);
    loader->cluster = map->cluster;
    if (error == ERR_OK)
        buf_append_slice(&loader->view, bytes);
    for (unsigned i = 0; i < map->optimistic_count; i++)
        loader->families[map->optimistic[i].has_owner] = map->optimistic[i].id;
    cluster_map_release(map);
    free(map);
    return error;
}

struct former_walk {
    struct guest_former *former;
    const struct knowledge *queued;
    struct buf superseded; // the key and dot of each own tentative write that is not live
};

static bool add_version(void *context, const struct operation *operation, enum operation_form form,
                        uint64_t id_head)
{
    struct former_walk *walk = context;
    struct guest_former *former = walk->former;
    bool is_own = origin_person(operation->dot.origin) == former->person;
    (void)id_head;
    if (!(operation->is_signed || is_own) || knowledge_has(walk->queued, operation->dot))
        return true;
    if (form != OPERATION_BARE) {
        guest_former_insert(former, former->version_count, operation);
    } else if (operation->role == OPERATION_TENTATIVE) {
        buf_append_counted(&walk->superseded, operation->key);
        buf_append_u64_be(&walk->superseded, operation->dot.origin);
        buf_append_u64_be(&walk->superseded, operation->dot.sequence);
    }
    return true;
}

// A decision that is still hidden is in no list (rule R42), so its write counts as undecided.
static enum err add_if_retained(struct guest_former *former, struct space *space, struct slice key,
                                struct dot dot)
{
    enum err error = checkpoint_load_visible(space, key, &space->versions);
    for (uint32_t i = 0; i < space->versions.count && error == ERR_OK; i++) {
        const struct version *version = &space->versions.list[i];
        struct space_key name;
        struct slice record;
        struct stored stored;
        if (!version_is_live(version) || !dot_equal(version->header.dot, dot))
            continue;
        space_key_operation(&name, space->id, dot, sha256_head(&version->id));
        error = overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &record);
        if (error == ERR_OK)
            error = stored_decode(record, space->id, &stored);
        if (error == ERR_OK)
            guest_former_insert(former, former->version_count, &stored.operation);
    }
    return error;
}

static enum err add_stored(struct guest_former *former, struct space *space)
{
    struct former_walk walk = {.former = former, .queued = &space->queue.dots};
    buf_init(&walk.superseded, SIZE_MAX / 2);
    enum err error = guest_dots_walk_all(space, add_version, &walk);
    // A replica that lacks the view of its last checkpoint lists its hidden decisions instead.
    for (struct cursor in = cursor_of(buf_slice(&walk.superseded));
         error == ERR_OK && cursor_left(&in) > 0 && !space->lacks_view;) {
        struct slice key = cursor_counted(&in);
        uint64_t origin = cursor_u64_be(&in);
        error = add_if_retained(former, space, key, (struct dot){origin, cursor_u64_be(&in)});
    }
    buf_release(&walk.superseded);
    return error;
}

// A write that was sent ahead can be in the replica too, but must keep its place in the queue.
static enum err add_queued(struct guest_former *former, struct space *space)
{
    enum err error = ERR_OK;
    knowledge_subtract(&former->known, &space->queue.dots);
    for (const struct queued_write *write = write_queue_after(&space->queue, 0);
         write != NULL && error == ERR_OK; write = queued_write_next(write)) {
        struct queued_operations stored;
        error = write_queue_read(space, write, &stored);
        for (uint32_t i = 0; i < stored.count && error == ERR_OK; i++)
            guest_former_insert(former, former->version_count, &stored.parts[i]);
        queued_operations_release(&stored);
    }
    return error;
}

static int compare_versions(const void *left, const void *right)
{
    const struct guest_former_version *a = left;
    const struct guest_former_version *b = right;
    if (a->counter != b->counter)
        return a->counter < b->counter ? -1 : 1;
    int order = memcmp(a->key, b->key, sizeof a->key);
    return order != 0 ? order : memcmp(&a->dot, &b->dot, sizeof a->dot);
}

static enum err load_channel(struct loader *loader, uint64_t id, bool is_wanted, void *context)
{
    struct space space;
    enum err error =
        space_open(&space, id, &(struct space_setting){.is_signed = true}, &loader->store, 0);
    if (error != ERR_OK)
        return error;
    struct guest_former *former = memory_new(sizeof *former);
    *former = (struct guest_former){.store = context,
                                    .cluster = loader->cluster,
                                    .space = id,
                                    .person = loader->config->person,
                                    .was_recovered = !is_wanted,
                                    .control_revision = UINT64_MAX};
    memcpy(former->families, loader->families, sizeof former->families);
    buf_init(&former->view, GUEST_VIEW_BYTES_MAX);
    buf_append_slice(&former->view, buf_slice(&loader->view));
    knowledge_copy(&former->known, &space.known);
    // In a damaged replica, a missing version does not prove a deletion.
    if (!space.damaged)
        knowledge_copy(&former->horizon, &space.horizon);
    if (is_wanted)
        error = add_stored(former, &space);
    if (is_wanted && error == ERR_OK)
        error = add_queued(former, &space);
    space_release(&space);
    if (error != ERR_OK || knowledge_is_empty(&former->known)) {
        free_former(former);
        return error;
    }
    if (former->version_count > 0)
        qsort(former->versions, former->version_count, sizeof *former->versions, compare_versions);
    list_append(&loader->formers->channels, &former->link);
    return ERR_OK;
}

static bool read_space_id(void *id, struct slice key, struct slice value)
{
    struct cursor in = cursor_of(key);
    (void)value;
    *(uint64_t *)id = cursor_u64_be(&in);
    return false;
}

static enum err load_channels(struct loader *loader, guest_former_filter *is_wanted, void *context)
{
    enum err first_error = ERR_OK;
    for (uint64_t previous = 0, id = 0; previous < UINT64_MAX; previous = id) {
        struct space_key first, end;
        space_key_range(&first, &end, previous + 1);
        enum err error = overlay_scan(&loader->store, STORE_SPACES, space_key_slice(&first),
                                      slice_of(NULL, 0), read_space_id, &id);
        if (error == ERR_OK && id > previous)
            error = load_channel(loader, id, is_wanted(context, id), context);
        if (first_error == ERR_OK)
            first_error = error;
        if (id <= previous)
            break;
    }
    return first_error;
}

enum err guest_formers_load(struct guest_formers *formers, const struct store *store,
                            const struct guest_config *config, guest_former_filter *is_wanted,
                            void *context)
{
    struct loader loader = {.formers = formers, .config = config};
    buf_init(&loader.view, GUEST_VIEW_BYTES_MAX);
    overlay_init(&loader.store, store);
    enum err error = load_view(&loader);
    if (error == ERR_OK)
        error = load_channels(&loader, is_wanted, context);
    buf_release(&loader.view);
    overlay_release(&loader.store);
    // A store without a view has never received a channel.
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}
