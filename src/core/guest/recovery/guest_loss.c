#include "core/guest/recovery/guest_loss.h"

#include "core/guest/guest_dots.h"
#include "core/guest/guest_upload.h"
#include "core/space/changes.h"
#include "core/space/checkpoint.h"
#include "core/space/space_change.h"

void guest_loss_expect(const struct space *space, struct knowledge *out)
{
    struct knowledge unconfirmed = {0};
    guest_dots_from_cluster(space, out);
    knowledge_missing(&space->known, out, &unconfirmed);
    knowledge_missing(&unconfirmed, &space->stable, &unconfirmed);
    knowledge_missing(&space->known, &unconfirmed, out);
    knowledge_release(&unconfirmed);
}

void guest_loss_compare(struct guest_local *local, node_id member, uint64_t space,
                        const struct knowledge *expected, const struct knowledge *known)
{
    struct guest_loss *loss = &local->loss;
    struct knowledge missing = {0};
    if (loss->space == space ? knowledge_has(known, loss->dot)
                             : replica_find(local->gossip, loss->space) == NULL)
        loss->space = 0;
    knowledge_missing(expected, known, &missing);
    if (loss->space == 0 && missing.count > 0)
        *loss = (struct guest_loss){
            .space = space, .dot = {missing.origins[0].origin, missing.origins[0].list[0].first}};
    if (loss->space == space && knowledge_has(&missing, loss->dot)) {
        loss->lacking |= node_bit(member);
        local->must_start_over |=
            (cluster_map_members(&local->node.agreement->map) & ~loss->lacking) == 0;
    }
    knowledge_release(&missing);
}

struct parents {
    uint32_t person; // whose own writes are left out
    struct buf list; // of keys and versions
};

static void add_parent(struct parents *parents, struct slice key, struct stamp version)
{
    if (stamp_is_zero(version) || origin_person(version.id) == parents->person)
        return;
    buf_append_counted(&parents->list, key);
    stamp_encode(&parents->list, version);
}

// Another device's write is ignored, because it can arrive before its parent.
static bool visit_unsent(void *context, const struct operation *operation, enum operation_form form,
                         uint64_t id_head)
{
    struct parents *parents = context;
    (void)id_head;
    if (form == OPERATION_PUT && operation->role == OPERATION_TENTATIVE &&
        origin_person(operation->dot.origin) == parents->person)
        add_parent(parents, operation->key, operation->parent);
    return true;
}

// An outcome can arrive after the operation that supersedes its write, but both become stable
// together.
static bool has_vanished(struct space *space, struct slice key, struct stamp version)
{
    if (space_hand_load(space, key) != ERR_OK)
        return false;
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct operation *header = &space->versions.list[i].header;
        if (header->role != OPERATION_TENTATIVE && !knowledge_has(&space->stable, header->dot))
            return false;
    }
    return !guest_upload_is_present(space, key, version);
}

void guest_loss_check_parents(struct guest_local *local, struct space *space,
                              const struct knowledge *known)
{
    const struct queued_write *next = write_queue_after(&space->queue, 0);
    struct parents parents = {.person = space->setting.person};
    struct knowledge sent = {0};
    if (checkpoint_is_awaited(space) || !knowledge_contains(known, &space->stable))
        return;
    buf_init(&parents.list, SIZE_MAX / 2);
    for (uint32_t i = 0; next != NULL && i < next->count; i++)
        add_parent(&parents, next->parts[i].key->name, next->parts[i].parent);
    knowledge_copy(&sent, known);
    enum err error = changes_walk(space, &space->known, &sent, visit_unsent, &parents);
    for (struct cursor in = cursor_of(buf_slice(&parents.list));
         error == ERR_OK && cursor_left(&in) > 0;) {
        struct slice key = cursor_counted(&in);
        local->must_start_over |= has_vanished(space, key, stamp_decode(&in));
    }
    knowledge_release(&sent);
    buf_release(&parents.list);
}
