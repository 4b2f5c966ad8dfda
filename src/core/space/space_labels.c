// Maintains the secondary index. It has one row for each label (index term) of each current version
// of a key, sorted by label and then by slot and key.

#include "base/ascending.h"
#include "core/space/space_labels.h"

#include "base/check.h"
#include "core/space/space_store.h"

#include <stdlib.h>

// The labels (index terms) of several versions of one key.
struct label_list {
    uint64_t *items; // heap array, freed by the list's user
    size_t count;
};

// Appends the labels (index terms) of a version's value to `out`. The value is read from the store,
// or from `arrived` if the version is new. An unreadable value has no labels.
static void append_labels(struct space *space, const struct version *version,
                          const struct operation *arrived, struct label_list *out)
{
    struct space_labels labels = {.count = 0};
    struct slice value = slice_of(NULL, 0);
    struct slice key = version->header.key;
    if (version_has_stored_value(version)) {
        struct space_key name;
        struct slice bytes;
        struct stored stored;
        space_key_operation(&name, space->id, version->header.dot, sha256_head(&version->id));
        if (overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &bytes) != ERR_OK ||
            stored_decode(bytes, space->id, &stored) != ERR_OK)
            return;
        value = stored.operation.value;
    } else if (arrived != NULL && dot_equal(arrived->dot, version->header.dot)) {
        value = arrived->value;
    }
    if (version->header.role == OPERATION_TENTATIVE)
        labels.items[labels.count++] = space->setting.labelling->tentative;
    else
        space->setting.labelling->find(key, value, &labels);
    CHECK(labels.count <= SPACE_LABELS_MAX);
    if (labels.count == 0)
        return;
    out->items = memory_resize(out->items, (out->count + labels.count) * sizeof *out->items);
    memcpy(out->items + out->count, labels.items, labels.count * sizeof *out->items);
    out->count += labels.count;
}

// Sorts the list of labels and removes duplicates.
static void labels_seal(struct label_list *list)
{
    size_t kept = 0;
    if (list->count > 0)
        qsort(list->items, list->count, sizeof *list->items, ascending_compare);
    for (size_t i = 0; i < list->count; i++)
        if (i == 0 || list->items[i] != list->items[i - 1])
            list->items[kept++] = list->items[i];
    list->count = kept;
}

// Inserts the key's index rows if `is_there` is true, and removes them otherwise. Handles only the
// labels (index terms) that are in `list` but not in `others`. Both lists must be sorted.
static void put_difference(struct space *space, struct effects *effects,
                           const struct label_list *list, const struct label_list *others,
                           struct slice key, bool is_there)
{
    struct space_key name;
    for (size_t i = 0, j = 0; i < list->count; i++) {
        uint64_t label = list->items[i];
        while (j < others->count && others->items[j] < label)
            j++;
        if (j < others->count && others->items[j] == label)
            continue;
        space_key_label(&name, space->id, label, slot_of_key(key), key);
        if (is_there)
            overlay_put(space->store, effects, STORE_LABELS, space_key_slice(&name),
                        slice_of(NULL, 0));
        else
            overlay_remove(space->store, effects, STORE_LABELS, space_key_slice(&name));
    }
}

void space_hand_label(struct space *space, struct effects *effects, struct slice key,
                      const struct operation *arrived)
{
    struct label_list before = {0};
    struct label_list after = {0};
    bool changes = false;
    for (uint32_t i = 0; i < space->versions.count; i++)
        changes |=
            version_was_live(&space->versions.list[i]) != version_is_live(&space->versions.list[i]);
    if (!changes || space->setting.labelling == NULL)
        return;
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        if (version_was_live(version))
            append_labels(space, version, arrived, &before);
        if (version_is_live(version))
            append_labels(space, version, arrived, &after);
    }
    labels_seal(&before);
    labels_seal(&after);
    put_difference(space, effects, &before, &after, key, false);
    put_difference(space, effects, &after, &before, key, true);
    free(before.items);
    free(after.items);
}

void space_hand_label_all(struct space *space, struct effects *effects, struct slice key)
{
    struct label_list labels = {0};
    for (uint32_t i = 0; i < space->versions.count; i++)
        if (version_is_live(&space->versions.list[i]))
            append_labels(space, &space->versions.list[i], NULL, &labels);
    labels_seal(&labels);
    put_difference(space, effects, &labels, &(struct label_list){0}, key, true);
    free(labels.items);
}
