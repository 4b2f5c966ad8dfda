#include "people/publisher.h"

#include "core/gossip/control.h"

void publisher_publish(struct publisher *publisher, struct slice channel,
                       const struct control_record *record)
{
    const struct optimistic_keyspace *family =
        cluster_map_optimistic_named(host_map(publisher->host), slice_of_text(KEYSPACE_CONTROL));
    struct replica *control = control_find(host_gossip(publisher->host), channel);
    struct slice subject = control_record_subject(record);
    struct control_record present;
    struct buf key;
    struct buf value;
    publisher->is_incomplete |= family == NULL;
    if (family == NULL || (control_read(control, record->kind, subject, &present) &&
                           present.sequence >= record->sequence))
        return;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, CONTROL_VALUE_BYTES_MAX);
    control_key_encode(&key, &family->owner, record->kind, subject);
    control_record_encode(&value, record);
    struct request request = {.kind = REQUEST_PUT,
                              .keyspace = family->id,
                              .channel = channel,
                              .key = buf_slice(&key),
                              .value = buf_slice(&value),
                              .item.author = &publisher->control};
    publisher->pending++;
    host_request(publisher->host, &request, publisher->on_written, publisher->context);
    buf_release(&key);
    buf_release(&value);
}

// Returns whether the channel's generation (deletion count) in a registry entry equals the one that
// this member knows. If the entry is ahead, sets `is_incomplete`, so that publishing is retried.
static bool is_current(struct publisher *publisher, const struct channel_name *channel)
{
    uint64_t known = control_generation(host_gossip(publisher->host), slice_of_text(channel->name));
    publisher->is_incomplete |= known < channel->generation;
    return known == channel->generation;
}

static void publish_grant(struct publisher *publisher, const struct person *person,
                          const struct grant *grant)
{
    struct slice channel = slice_of_text(grant->channel.name);
    struct slice author = slice_of(person->id, PERSON_ID_BYTES);
    struct control_record record = control_record_of(CONTROL_GRANT, author);
    record.sequence = person->revision;
    record.role = grant->role;
    record.number = person->number;
    publisher_publish(publisher, channel, &record);

    record = control_record_of(CONTROL_NAME, author);
    record.sequence = person->revision;
    memcpy(record.name, person->name, sizeof record.name);
    publisher_publish(publisher, channel, &record);

    for (unsigned i = 0; i < person->credential_count; i++) {
        const struct credential *credential = &person->credentials[i];
        if (credential->kind != CREDENTIAL_DEVICE)
            continue;
        record = control_record_of_device(credential->id);
        record.sequence = person->revision;
        record.active = !credential->is_revoked;
        memcpy(record.author, person->id, PERSON_ID_BYTES);
        publisher_publish(publisher, channel, &record);
    }
}

static void publish_person(struct publisher *publisher, struct slice id, struct slice value)
{
    struct person person;
    if (entry_decode_person(id, value, &person) != ERR_OK)
        return;
    for (unsigned i = 0; i < person.grant_count; i++)
        if (is_current(publisher, &person.grants[i].channel))
            publish_grant(publisher, &person, &person.grants[i]);
}

static void publish_moderation(struct publisher *publisher, struct slice rest, struct slice value)
{
    struct moderation moderation;
    if (moderation_decode(rest, value, &moderation) == ERR_OK &&
        is_current(publisher, &moderation.channel))
        publisher_publish(publisher, slice_of_text(moderation.channel.name), &moderation.record);
}

static void publish_deletion(struct publisher *publisher, struct slice channel, struct slice value)
{
    uint64_t generation;
    if (!keyspace_name_is_valid(channel) || entry_decode_number(value, &generation) != ERR_OK ||
        generation == 0)
        return;
    struct control_record record = control_record_of(CONTROL_DELETION, channel);
    record.sequence = generation;
    publisher_publish(publisher, slice_of_text(CONTROL_CATALOG), &record);
}

void publisher_publish_entry(struct publisher *publisher, struct slice key, struct slice value)
{
    struct slice rest;
    enum entry_kind kind = entry_kind_of(key, &rest);
    if (kind == ENTRY_PERSON)
        publish_person(publisher, rest, value);
    else if (kind == ENTRY_MODERATION)
        publish_moderation(publisher, rest, value);
    else if (kind == ENTRY_CHANNEL)
        publish_deletion(publisher, rest, value);
}
