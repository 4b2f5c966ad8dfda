#include "app/annotations/cli/annotate_backup_moderation.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/cli/annotate_backup_people.h"
#include "app/annotations/cli/annotations.h"
#include "base/base64.h"
#include "json/members.h"

#define MODERATION_KEY_PREFIX "moderation/"

// The key of a decision is "moderation/CHANNEL/", one byte for its kind, and the ID of the banned
// author or of the hidden note (people/entry.h). A batch has only the decisions that are in
// force. Returns NULL for any other key, and for a channel that is not in `channels`.
static json_t *decision_of(struct slice key, const json_t *channels)
{
    struct annotation_id id = {.number = {0}};
    struct cursor in = cursor_of(key);
    if (!slice_begins(key, slice_of_text(MODERATION_KEY_PREFIX)))
        return NULL;
    (void)cursor_bytes(&in, strlen(MODERATION_KEY_PREFIX));
    const uint8_t *slash = memchr(in.next, '/', cursor_left(&in));
    struct slice channel = cursor_bytes(&in, slash != NULL ? (size_t)(slash - in.next) : 0);
    (void)cursor_bytes(&in, 2);
    size_t length = cursor_left(&in);
    char name[ANNOTATION_CHANNEL_BYTES_MAX + 1];
    if (in.failed || slash == NULL || (length != sizeof id && length != sizeof id.author))
        return NULL;
    snprintf(name, sizeof name, "%.*s", (int)channel.length, (const char *)channel.bytes);
    if (!members_have(channels, name))
        return NULL;
    memcpy(&id, in.next, length);
    bool is_ban = length == sizeof id.author;
    return json_pack("{ss,ss,so}", "channel", name, "list", is_ban ? "bans" : "hidden", "subject",
                     is_ban ? annotation_author_to_json(&id) : annotation_id_to_json("", &id));
}

// Appends the decisions about `channels` in a saved application `state` to `decisions`.
static enum err list_decisions(const json_t *state, const json_t *channels, json_t *decisions,
                               struct errmsg *detail)
{
    const json_t *batches = json_object_get(state, "registry");
    const json_t *listed = json_object_get(state, "moderation");
    bool is_valid = true;
    for (size_t i = 0; i < json_array_size(batches) && is_valid; i++) {
        struct buf batch;
        buf_init(&batch, SIZE_MAX);
        is_valid = base64_read(&batch, slice_of_json(json_array_get(batches, i))) == ERR_OK;
        for (struct cursor in = cursor_of(buf_slice(&batch)); is_valid && cursor_left(&in) > 0;) {
            json_t *decision = decision_of(cursor_counted(&in), channels);
            if (decision != NULL)
                members_append(decisions, decision);
            (void)cursor_counted(&in);
            is_valid = !in.failed;
        }
        buf_release(&batch);
    }
    for (size_t i = 0; i < json_array_size(listed); i++) {
        json_t *decision = json_array_get(listed, i);
        const char *channel, *list, *subject;
        is_valid &= json_unpack(decision, "{ss,ss,ss}", "channel", &channel, "list", &list,
                                "subject", &subject) == 0;
        if (is_valid && members_have(channels, channel))
            json_array_append(decisions, decision);
    }
    return is_valid ? ERR_OK
                    : errmsg_set(detail, ERR_CORRUPT, "the moderation decisions are malformed");
}

static enum err fetch_decisions(struct client *client, const json_t *channels, json_t *decisions,
                                struct errmsg *detail)
{
    json_t *state = json_object();
    enum err error = annotate_backup_save_people(client, state, detail);
    if (error == ERR_OK)
        error = list_decisions(state, channels, decisions, detail);
    json_decref(state);
    return error;
}

enum err annotate_backup_save_moderation(struct client *client, const json_t *channels,
                                         json_t **state, struct errmsg *detail)
{
    json_t *decisions = json_array();
    enum err error = fetch_decisions(client, channels, decisions, detail);
    *state = json_pack("{so}", "moderation", decisions);
    // Such a token cannot read the hidden notes either, so the backup has none.
    return error == ERR_FORBIDDEN ? ERR_OK : error;
}

static enum err apply_decision(struct client *client, const json_t *decision, struct errmsg *detail)
{
    static const char *const segments[] = {"channel", "list", "subject"};
    struct buf path;
    annotations_path_begin(&path, "/v1/moderation");
    for (size_t i = 0; i < sizeof segments / sizeof *segments; i++) {
        buf_append_u8(&path, '/');
        annotations_path_segment(&path, json_string_value(json_object_get(decision, segments[i])));
    }
    const char *text = annotations_path_end(&path, detail);
    enum err error = text != NULL ? client_ask_json(client, METHOD_PUT, text, NULL, NULL, detail)
                                  : ERR_TOO_LARGE;
    // Only a channel that exists can be moderated, and this one may have no notes yet.
    if (error == ERR_NOT_FOUND) {
        json_t *body = json_pack("{sO}", "name", json_object_get(decision, "channel"));
        error = client_ask_json(client, METHOD_POST, "/v1/channels", body, NULL, detail);
        json_decref(body);
        if (error == ERR_OK)
            error = client_ask_json(client, METHOD_PUT, text, NULL, NULL, detail);
    }
    buf_release(&path);
    return error;
}

enum err annotate_backup_restore_moderation(struct client *client, const json_t *state,
                                            const json_t *channels, struct errmsg *detail)
{
    json_t *saved = json_array();
    json_t *current = json_array();
    struct errmsg why = {""};
    enum err error = list_decisions(state, channels, saved, &why);
    if (error == ERR_OK && json_array_size(saved) > 0)
        error = fetch_decisions(client, channels, current, &why);
    for (size_t i = 0; i < json_array_size(saved) && error == ERR_OK; i++)
        if (!members_array_has(current, json_array_get(saved, i)))
            error = apply_decision(client, json_array_get(saved, i), &why);
    json_decref(current);
    json_decref(saved);
    return error == ERR_OK ? ERR_OK
                           : errmsg_set(detail, error,
                                        "cannot restore the bans and the hiding of annotations, "
                                        "which must precede the annotations: %.350s",
                                        why.text);
}
