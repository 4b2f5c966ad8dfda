#include "core/guest/guest_dots.h"

#include "base/check.h"
#include "core/causal/baseline_codec.h"
#include "port/guest_net.h"

void guest_dots_of_person(const struct knowledge *set, uint32_t person, struct knowledge *out)
{
    struct knowledge room = {0};
    const struct knowledge all = knowledge_since(set, NULL, &room);
    knowledge_clear(out);
    for (uint32_t i = 0; i < all.count; i++) {
        const struct intervals *intervals = &all.origins[i];
        if (origin_person(intervals->origin) != person)
            continue;
        for (uint32_t j = 0; j < intervals->count; j++)
            CHECK(knowledge_add_interval(out, intervals->origin, intervals->list[j]) == ERR_OK);
    }
    knowledge_release(&room);
}

void guest_dots_from_cluster(const struct space *space, struct knowledge *out)
{
    struct knowledge own = {0};
    if (space->setting.is_signed) {
        guest_dots_of_person(&space->known, PERSON_MEMBERS, out);
        return;
    }
    guest_dots_of_person(&space->known, space->setting.person, &own);
    knowledge_missing(&space->known, &own, out);
    knowledge_release(&own);
}

bool guest_dots_decode(struct slice bytes, struct knowledge *out)
{
    struct cursor in = cursor_of(bytes);
    knowledge_clear(out);
    knowledge_decode(&in, out);
    if (cursor_finish(&in) == ERR_OK)
        return true;
    knowledge_clear(out);
    return false;
}

struct buf guest_dots_encode(const struct knowledge *set, struct baseline *shared)
{
    struct buf bytes;
    buf_init(&bytes, GUEST_MESSAGE_BYTES_MAX);
    baseline_encode_set(&bytes, set, shared);
    return bytes;
}

enum err guest_dots_walk_all(struct space *space, space_walk *visit, void *context)
{
    const struct interval all = {.first = 1, .last = KNOWLEDGE_SEQUENCE_MAX};
    struct knowledge known = {0};
    enum err error = ERR_OK;
    knowledge_copy(&known, &space->known);
    knowledge_rebase(&known, NULL);
    for (uint32_t i = 0; i < known.count && error == ERR_OK; i++)
        error = space_walk_origin(space, known.origins[i].origin, all, visit, context);
    knowledge_release(&known);
    return error;
}
