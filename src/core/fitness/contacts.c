#include "core/fitness/contacts.h"

// At the default lease: see cluster_map_paced_us.
enum { NOT_ASKING_US = 450 * 1000, UNRESPONSIVE_US = 700 * 1000 };
enum { MISSING_LEASES = 2 };
// Together with one lease period, this covers the proposer's next attempt and its longest backoff.
enum { MISSED_US = 1500 * 1000 };

void contacts_init(struct contacts *contacts, const struct cluster_map *map, uint64_t now_us)
{
    *contacts = (struct contacts){0};
    for (unsigned i = 0; i < map->node_count; i++) {
        struct contact *contact = &contacts->of[map->nodes[i].id];
        if (map->nodes[i].state != NODE_DOWN)
            contact->no_message_since_us = contact->no_request_since_us = now_us;
    }
}

void contacts_on_map(struct contacts *contacts, const struct cluster_map *before,
                     const struct cluster_map *after, uint64_t now_us)
{
    // The map that the missed members held up has been decided, so their messages count again.
    contacts->missed = 0;
    for (unsigned i = 0; i < after->node_count; i++) {
        const struct map_node *node = &after->nodes[i];
        const struct map_node *known = cluster_map_node(before, node->id);
        struct contact *contact = &contacts->of[node->id];
        bool is_down = node->state == NODE_DOWN;
        bool is_new = known == NULL || known->store_id != node->store_id;
        if (is_new)
            *contact = (struct contact){0};
        if (is_new || known->incarnation != node->incarnation) {
            // A dead member must not look like a running one whose links are broken.
            contact->no_message_since_us = is_down ? 0 : now_us;
            contact->no_request_since_us = now_us;
        } else if (is_down != (known->state == NODE_DOWN)) {
            // A member that is down counts as silent until it asks again. One that is up again gets
            // a full period before it can be marked as down once more.
            contact->no_request_since_us = is_down ? 0 : now_us;
        }
    }
}

bool contacts_on_process(struct contacts *contacts, node_id id, uint64_t incarnation,
                         uint64_t now_us)
{
    struct contact *contact = &contacts->of[id];
    if (incarnation <= contact->incarnation)
        return false;
    contact->incarnation = incarnation;
    contact->first_heard_us = now_us;
    return true;
}

void contacts_on_sign(struct contacts *contacts, node_id id, enum contact_sign sign,
                      uint64_t now_us)
{
    struct contact *contact = &contacts->of[id];
    if (now_us >= contacts->missed_until_us)
        contacts->missed = 0;
    contact->no_sign_since_us = now_us;
    // A member that has missed an answer may be able only to send, so no proposal relies on it.
    if (sign == CONTACT_MESSAGE && !node_set_has(contacts->missed, id))
        contact->heard_us = now_us;
    // A member in a long turn can send nothing but BUSY, which therefore ends both silences.
    if (sign == CONTACT_MESSAGE || sign == CONTACT_LONG_TURN)
        contact->no_message_since_us = now_us;
    if (sign == CONTACT_LEASE_REQUEST || sign == CONTACT_LONG_TURN)
        contact->no_request_since_us = now_us;
}

void contacts_doubt(struct contacts *contacts, node_id id)
{
    contacts->of[id].heard_us = 0;
}

void contacts_on_missed(struct contacts *contacts, const struct cluster_map *map, node_set members,
                        uint64_t now_us)
{
    for (node_id id = node_set_first(members); id != NODE_NONE; id = node_set_after(members, id))
        contacts_doubt(contacts, id);
    if (members == 0)
        return;
    contacts->missed |= members;
    contacts->missed_until_us = now_us + MISSED_US + map->lease_ms * UINT64_C(1000);
}

// A time of 0 stays 0, so that a silent member remains silent until its next sign.
static uint64_t later_us(uint64_t time_us, uint64_t by_us)
{
    return time_us != 0 ? time_us + by_us : 0;
}

void contacts_on_pause(struct contacts *contacts, uint64_t pause_us)
{
    for (node_id id = 1; id <= NODES_MAX; id++) {
        struct contact *contact = &contacts->of[id];
        contact->no_sign_since_us = later_us(contact->no_sign_since_us, pause_us);
        contact->no_message_since_us = later_us(contact->no_message_since_us, pause_us);
        contact->no_request_since_us = later_us(contact->no_request_since_us, pause_us);
    }
}

uint64_t contacts_deadline_us(const struct contacts *contacts, const struct cluster_map *map,
                              node_id id, enum silence silence)
{
    const struct contact *contact = &contacts->of[id];
    uint64_t lease_us = map->lease_ms * UINT64_C(1000);
    switch (silence) {
    case SILENCE_NOT_ASKING:
        return later_us(contact->no_request_since_us, cluster_map_paced_us(map, NOT_ASKING_US));
    case SILENCE_UNRESPONSIVE: // a proposal relies on the member, so it needs a recent message
        return later_us(contact->heard_us, cluster_map_paced_us(map, UNRESPONSIVE_US));
    case SILENCE_UNHEARD:
        return later_us(contact->no_message_since_us, lease_us);
    case SILENCE_LAPSED:
        return later_us(contact->no_request_since_us, lease_us);
    case SILENCE_MISSING:
        break;
    }
    return later_us(contact->no_sign_since_us, MISSING_LEASES * lease_us);
}

node_set contacts_silent(const struct contacts *contacts, const struct cluster_map *map,
                         enum silence silence, uint64_t now_us)
{
    node_set silent = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (now_us > contacts_deadline_us(contacts, map, map->nodes[i].id, silence))
            silent |= node_bit(map->nodes[i].id);
    return silent;
}
