#include "core/guest/guest_loss.h"

#include "core/guest/guest_dots.h"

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
