#include "sim/runs/transaction_keys.h"

#include "base/check.h"

static uint32_t add_list(struct serial_history *history, const char *name, const char *suffix)
{
    char text[SERIAL_KEY_NAME_BYTES_MAX + 1];
    snprintf(text, sizeof text, "%s%s", name, suffix);
    return serial_add_key(history, text);
}

void transaction_key_init(struct transaction_key *key, struct serial_history *history,
                          const char *name, bool is_temporary)
{
    *key = (struct transaction_key){.is_temporary = is_temporary};
    snprintf(key->name, sizeof key->name, "%s", name);
    key->list = add_list(history, name, is_temporary ? " (creation)" : "");
    if (!is_temporary)
        return;
    key->overwrite_list = add_list(history, name, " (overwrite)");
    key->delete_list = add_list(history, name, " (delete)");
}

void transaction_key_write(struct transaction_key *key, const struct transaction_write *write,
                           struct buf *value)
{
    static const uint8_t padding[TRANSACTION_PADDING_BYTES_MAX];
    CHECK(key->is_temporary == (write->kind != TRANSACTION_APPEND));
    CHECK(write->padding_bytes <= sizeof padding);
    key->write_count++;
    switch (write->kind) {
    case TRANSACTION_APPEND:
        break;
    case TRANSACTION_CREATE:
        key->expires = write->ttl_ms != 0;
        break;
    case TRANSACTION_OVERWRITE:
        key->overwrite = write->element;
        break;
    case TRANSACTION_DELETE:
        key->is_deleted = true;
        return;
    }
    buf_append_u32_be(value, write->element);
    buf_append_counted(value, slice_of(padding, write->padding_bytes));
}

void transaction_key_record_write(const struct transaction_key *key,
                                  const struct transaction_write *write,
                                  struct serial_history *history, uint32_t transaction)
{
    uint32_t list = write->kind == TRANSACTION_OVERWRITE ? key->overwrite_list
                    : write->kind == TRANSACTION_DELETE  ? key->delete_list
                                                         : key->list;
    serial_append(history, transaction, list, write->element);
}

static bool decode(struct slice value, struct transaction_list_read *out)
{
    struct cursor in = cursor_of(value);
    while (cursor_left(&in) > 0 && !in.failed && out->length < TRANSACTION_LIST_LENGTH_MAX) {
        out->elements[out->length++] = cursor_u32_be(&in);
        (void)cursor_counted(&in);
    }
    return cursor_finish(&in) == ERR_OK && out->length > 0;
}

static void add_empty_read(struct transaction_observation *observation, uint32_t list)
{
    observation->reads[observation->count++] = (struct transaction_list_read){.list = list};
}

// Interprets a "not found" reply for a temporary key, which is written at most twice. The reply
// proves that no overwrite took effect, because an overwritten key is never removed. If the key has
// no TTL and no delete was sent, the reply also proves that the key was never created.
static void observe_absent_temporary(const struct transaction_key *key,
                                     struct transaction_observation *out)
{
    add_empty_read(out, key->overwrite_list);
    if (!key->expires && !key->is_deleted)
        add_empty_read(out, key->list);
}

bool transaction_key_observe(const struct transaction_key *key, const struct reply *reply,
                             struct transaction_observation *out)
{
    out->count = 0;
    if (reply->error == ERR_NOT_FOUND && key->is_temporary) {
        observe_absent_temporary(key, out);
        return true;
    }
    add_empty_read(out, key->list);
    if (reply->error == ERR_NOT_FOUND)
        return true;
    struct transaction_list_read *read = &out->reads[0];
    if (reply->error != ERR_OK || !decode(reply->value, read))
        return false;
    if (key->is_temporary && read->elements[0] == key->overwrite) {
        read->list = key->overwrite_list;
    } else if (key->is_temporary) {
        add_empty_read(out, key->overwrite_list);
        add_empty_read(out, key->delete_list);
    }
    return true;
}

void transaction_observation_record(const struct transaction_observation *observation,
                                    struct serial_history *history, uint32_t transaction)
{
    for (unsigned i = 0; i < observation->count; i++) {
        const struct transaction_list_read *read = &observation->reads[i];
        serial_read(history, transaction, read->list, read->elements, read->length);
    }
}
