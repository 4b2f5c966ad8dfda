// Rebuilds the secondary index incrementally if it is missing or was built by a different version
// of the indexing rules.

#include "core/space/space_change.h"

#include "core/space/space_labels.h"
#include "core/space/space_records.h"

// Upper limit of the index rows or keys examined per rebuild step.
#define LABEL_STEP_MAX 1024u

enum { SPACE_RELABEL_FORMAT = 1 };

// --- progress of the index build

static bool has_labels(const struct space *space)
{
    return space->setting.labelling != NULL;
}

static bool note_any(void *context, struct slice name, struct slice value)
{
    (void)name;
    (void)value;
    *(bool *)context = true;
    return false;
}

// Handles a store that has no progress record for the index build. An empty keyspace needs no
// rebuild, because new writes are indexed.
static enum err load_missing(struct space *space)
{
    struct space_key first;
    struct space_key end;
    bool is_any = false;
    space_key_range(&first, &end, space->id);
    enum err error = overlay_scan(space->store, STORE_VERSIONS, space_key_slice(&first),
                                  space_key_slice(&end), note_any, &is_any);
    if (error == ERR_OK && !is_any)
        space->labels_state = LABELS_WHOLE;
    return error;
}

enum err space_labels_load(struct space *space)
{
    struct space_key name;
    struct space_key end;
    struct slice value;
    space->labels_state = LABELS_CLEARING;
    space->labels_noted = false;
    buf_clear(&space->labelled_after);
    if (!has_labels(space))
        return ERR_OK;
    space_key_range(&name, &end, space->id);
    enum err error = overlay_get(space->store, STORE_LABELS, space_key_slice(&name), &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? load_missing(space) : error;
    struct cursor in = cursor_of(value);
    uint8_t format = cursor_u8(&in);
    uint64_t rules = cursor_u64_be(&in);
    uint8_t state = cursor_u8(&in);
    struct slice after = cursor_bytes(&in, cursor_left(&in));
    if (in.failed || format != SPACE_RELABEL_FORMAT || rules != space->setting.labelling->rules ||
        state >= LABELS_STATE_COUNT || after.length > STORE_KEY_BYTES_MAX)
        return ERR_OK; // the progress record is invalid or outdated, so rebuild the index
    space->labels_state = (enum labels_state)state;
    space->labels_noted = true;
    buf_append_slice(&space->labelled_after, after);
    return ERR_OK;
}

static void put_progress(struct space *space, struct effects *effects)
{
    struct space_key name;
    struct space_key end;
    space_key_range(&name, &end, space->id);
    buf_clear(&space->scratch);
    buf_append_u8(&space->scratch, SPACE_RELABEL_FORMAT);
    buf_append_u64_be(&space->scratch, space->setting.labelling->rules);
    buf_append_u8(&space->scratch, (uint8_t)space->labels_state);
    buf_append_slice(&space->scratch, buf_slice(&space->labelled_after));
    overlay_put(space->store, effects, STORE_LABELS, space_key_slice(&name),
                buf_slice(&space->scratch));
    space->labels_noted = true;
}

// --- rebuilding

struct gathered {
    struct buf *names; // length-prefixed store keys
    uint32_t left;
    bool is_full;
};

static bool gather(void *context, struct slice name, struct slice value)
{
    struct gathered *gathered = context;
    (void)value;
    gathered->is_full = gathered->left == 0;
    if (gathered->is_full)
        return false;
    gathered->left--;
    buf_append_counted(gathered->names, name);
    return true;
}

// Collects up to `most` store keys that follow the rebuild's saved position. Sets `*is_last` if no
// more remain.
static enum err gather_names(struct space *space, enum store_table table, uint32_t most,
                             struct buf *out, bool *is_last)
{
    struct space_key first;
    struct space_key end;
    struct gathered gathered = {.names = out, .left = most};
    space_key_range(&first, &end, space->id);
    if (space->labelled_after.length > 0) {
        memcpy(first.bytes, space->labelled_after.bytes, space->labelled_after.length);
        first.length = space->labelled_after.length;
    }
    space_key_step(&first);
    enum err error = overlay_scan(space->store, table, space_key_slice(&first),
                                  space_key_slice(&end), gather, &gathered);
    *is_last = !gathered.is_full;
    return error;
}

static void label_again(struct space *space, struct effects *effects, struct slice name)
{
    struct slice key;
    uint16_t slot;
    if (space_key_read_versions(name, &slot, &key) && space_hand_load(space, key) == ERR_OK)
        space_hand_label_all(space, effects, key);
}

bool space_label(struct space *space, struct effects *effects, uint32_t most)
{
    struct buf names;
    struct slice last = slice_of(NULL, 0);
    bool is_last = false;
    bool is_whole = space->labels_state == LABELS_WHOLE;
    if (!has_labels(space) || (is_whole && space->labels_noted) || space->forgetting)
        return true;
    if (!space_has_room(space, 0))
        return false;
    if (is_whole) {
        put_progress(space, effects);
        return true;
    }
    bool clears = space->labels_state == LABELS_CLEARING;
    buf_init(&names, LABEL_STEP_MAX * (STORE_KEY_BYTES_MAX + 2));
    enum err error = gather_names(space, clears ? STORE_LABELS : STORE_VERSIONS,
                                  most < LABEL_STEP_MAX ? most : LABEL_STEP_MAX, &names, &is_last);
    struct cursor in = cursor_of(buf_slice(&names));
    while (error == ERR_OK && cursor_left(&in) > 0) {
        last = cursor_counted(&in);
        if (clears)
            overlay_remove(space->store, effects, STORE_LABELS, last);
        else
            label_again(space, effects, last);
    }
    if (error == ERR_OK) {
        buf_clear(&space->labelled_after);
        if (is_last)
            space->labels_state = clears ? LABELS_MAKING : LABELS_WHOLE;
        else
            buf_append_slice(&space->labelled_after, last);
        put_progress(space, effects);
    }
    buf_release(&names);
    return space->labels_state == LABELS_WHOLE;
}
