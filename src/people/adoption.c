#include "people/adoption.h"

#include "core/gossip/control.h"

enum { RECORDS_PER_STEP = 128 };

void adoption_release(struct adoption *adoption)
{
    knowledge_release(&adoption->seen);
}

// --- comparing with this member's copy of the registry, which needs no quorum

static bool has_moderation(struct registry *registry, const struct moderation *published)
{
    struct entry_key key = entry_key_of_moderation(published);
    struct moderation stored;
    struct slice rest;
    struct buf value;
    entry_kind_of(entry_key_slice(&key), &rest);
    bool has = registry_entry(registry, key, &value) == ERR_OK &&
               moderation_decode(rest, buf_slice(&value), &stored) == ERR_OK &&
               stored.record.sequence >= published->record.sequence;
    buf_release(&value);
    return has;
}

static bool has_access(struct registry *registry, const struct moderation *published)
{
    const struct control_record *record = &published->record;
    struct cursor subject = cursor_of(control_record_subject(record));
    struct person person;
    enum err error = registry_person(
        registry, record->kind == CONTROL_DEVICE ? record->author : record->subject, &person);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND && record->kind != CONTROL_GRANT;
    if (record->kind != CONTROL_DEVICE)
        return !change_is_unknown_to(&person, published);
    const struct credential *device = person_credential(&person, cursor_u64_be(&subject));
    return device != NULL && (record->active || device->is_revoked);
}

static bool is_in_registry(struct registry *registry, const struct moderation *published)
{
    enum control_kind kind = published->record.kind;
    return kind == CONTROL_BAN || kind == CONTROL_HIDE ? has_moderation(registry, published)
                                                       : has_access(registry, published);
}

// --- the scan

// Returns a control channel with a dot that has not been examined, or NULL.
static struct replica *find_unseen(struct adoption *adoption, const struct gossip *gossip)
{
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *control = LIST_ITEM(at, struct replica, link);
        struct knowledge unseen = {0};
        if (!control->space.setting.has_owner || control->leaving ||
            strcmp(control->channel, CONTROL_CATALOG) == 0 ||
            knowledge_contains(&adoption->seen, &control->space.known))
            continue;
        knowledge_missing(&control->space.known, &adoption->seen, &unseen);
        adoption->dot = (struct dot){unseen.origins[0].origin, unseen.origins[0].list[0].first};
        knowledge_release(&unseen);
        return control;
    }
    return NULL;
}

// Reads the current record of the key that `dot` wrote. Returns false if there is none.
static bool read_published(const struct gossip *gossip, struct replica *control, struct dot dot,
                           struct moderation *out)
{
    struct operation operation;
    enum operation_form form;
    if (space_find_dot(&control->space, dot, &operation, &form) != ERR_OK ||
        form != OPERATION_PUT || control_key_kind(operation.key) == CONTROL_NONE)
        return false;
    const struct control_record wanted =
        control_record_of(control_key_kind(operation.key), control_key_subject(operation.key));
    memcpy(out->channel.name, control->channel, sizeof out->channel.name);
    out->channel.generation = control_generation(gossip, slice_of_text(control->channel));
    return control_read(control, wanted.kind, control_record_subject(&wanted), &out->record);
}

static void on_adopted(void *context, enum err error, const struct errmsg *detail)
{
    struct adoption *adoption = context;
    bool is_final = error == ERR_OK || error == ERR_TOO_LARGE || error == ERR_CORRUPT;
    (void)detail;
    adoption->is_waiting = false;
    adoption->has_failed = !is_final || knowledge_add(&adoption->seen, adoption->dot) != ERR_OK;
}

bool adoption_step(struct adoption *adoption, struct registry *registry,
                   const struct gossip *gossip)
{
    if (adoption->has_failed) {
        adoption->has_failed = false;
        return false;
    }
    for (unsigned i = 0; i < RECORDS_PER_STEP && !adoption->is_waiting; i++) {
        struct replica *control = find_unseen(adoption, gossip);
        if (control == NULL)
            return false;
        if (read_published(gossip, control, adoption->dot, &adoption->published) &&
            !is_in_registry(registry, &adoption->published)) {
            adoption->is_waiting = registry_submit(registry, change_adopt, &adoption->published,
                                                   on_adopted, adoption) == ERR_OK;
            return adoption->is_waiting;
        }
        if (knowledge_add(&adoption->seen, adoption->dot) != ERR_OK)
            return false;
    }
    return true;
}
