// brusio moderation list, ban, unban, hide and unhide, and brusio channels delete.
#include "app/annotations/annotation.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotation_view.h"
#include "app/annotations/cli/naming.h"
#include "app/annotations/cli/sharing.h"
#include "json/members.h"

enum { CHANNEL_BYTES = ANNOTATION_CHANNEL_BYTES_MAX + 1 };

static enum err copy_channel(struct slice name, char out[CHANNEL_BYTES], struct errmsg *detail)
{
    enum err error = annotation_check_channel(name, detail);
    if (error == ERR_OK)
        snprintf(out, CHANNEL_BYTES, "%.*s", (int)name.length, (const char *)name.bytes);
    return error;
}

static enum err take_channel_option(const struct session *session, char out[CHANNEL_BYTES],
                                    struct errmsg *detail)
{
    return copy_channel(slice_of_text(session->options.text[OPTION_CHANNEL]), out, detail);
}

// --- listing

static void print_hidden(const json_t *note)
{
    printf("hidden ");
    annotation_view_print_text(json_object_get(note, "id"));
    printf(" by ");
    annotation_view_print_author(note);
    putchar('\n');
    static const char *const fields[] = {"link", "text"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (members_slice(note, fields[i]).length == 0)
            continue;
        printf("  ");
        annotation_view_print_text(json_object_get(note, fields[i]));
        putchar('\n');
    }
}

static void print_moderation(const struct session *session, const json_t *answer)
{
    const json_t *bans = json_object_get(answer, "bans");
    const json_t *hidden = json_object_get(answer, "hidden");
    for (size_t i = 0; i < json_array_size(bans); i++) {
        printf("banned ");
        annotation_view_print_author(json_array_get(bans, i));
        putchar('\n');
    }
    for (size_t i = 0; i < json_array_size(hidden); i++)
        print_hidden(json_array_get(hidden, i));
    if (json_array_size(bans) + json_array_size(hidden) == 0 && session->output.terminal)
        printf("the channel has no bans and no hidden annotations\n");
}

enum exit_code moderation_list_command(struct session *session)
{
    struct errmsg detail = {0};
    char channel[CHANNEL_BYTES];
    json_t *answer = NULL;
    if (!options_have(&session->options, OPTION_CHANNEL))
        return session_usage(session, "missing channel: use --channel NAME");
    enum err error = take_channel_option(session, channel, &detail);
    if (error == ERR_OK)
        error =
            sharing_ask(session, METHOD_GET, NULL, &answer, &detail, "/v1/moderation/%s", channel);
    return sharing_finish(session, error, &detail, answer, print_moderation);
}

// --- bans

static void print_change(const struct session *session, const json_t *answer)
{
    const json_t *banned = json_object_get(answer, "banned");
    if (banned != NULL)
        printf(json_is_true(banned) ? "banned " : "unbanned ");
    else
        printf(json_is_true(json_object_get(answer, "hidden")) ? "hid " : "unhid ");
    output_printable(stdout, slice_of_text(session->words[0]));
    printf(" in ");
    annotation_view_print_text(json_object_get(answer, "channel"));
    putchar('\n');
}

static enum exit_code change_ban(struct session *session, enum method method)
{
    struct errmsg detail = {0};
    char channel[CHANNEL_BYTES];
    char author[NAMING_ID_BYTES];
    json_t *answer = NULL;
    if (!options_have(&session->options, OPTION_CHANNEL))
        return session_usage(session, "missing channel: use --channel NAME");
    enum err error = take_channel_option(session, channel, &detail);
    if (error == ERR_OK)
        error = naming_find_author(&session->client, channel, session->words[0], author, &detail);
    if (error == ERR_OK)
        error = sharing_ask(session, method, NULL, &answer, &detail, "/v1/moderation/%s/bans/%s",
                            channel, author);
    return sharing_finish(session, error, &detail, answer, print_change);
}

enum exit_code moderation_ban_command(struct session *session)
{
    return change_ban(session, METHOD_PUT);
}

enum exit_code moderation_unban_command(struct session *session)
{
    return change_ban(session, METHOD_DELETE);
}

// --- hidden notes

static enum err find_visible_note(struct session *session, char channel[CHANNEL_BYTES],
                                  struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = sharing_ask(session, METHOD_GET, NULL, &answer, detail, "/v1/annotations/%s",
                                 session->words[0]);
    if (error == ERR_OK)
        error = copy_channel(members_slice(json_object_get(answer, "annotation"), "channel"),
                             channel, detail);
    json_decref(answer);
    return error;
}

// Returns ERR_NOT_FOUND unless the note is hidden in `channel`.
static enum err check_hidden(struct session *session, const char *channel, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error =
        sharing_ask(session, METHOD_GET, NULL, &answer, detail, "/v1/moderation/%s", channel);
    const json_t *hidden = json_object_get(answer, "hidden");
    bool is_hidden = false;
    for (size_t i = 0; i < json_array_size(hidden); i++)
        is_hidden |= slice_equal(members_slice(json_array_get(hidden, i), "id"),
                                 slice_of_text(session->words[0]));
    json_decref(answer);
    return error != ERR_OK || is_hidden ? error : ERR_NOT_FOUND;
}

static enum err find_hidden_note(struct session *session, char channel[CHANNEL_BYTES],
                                 struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = sharing_ask(session, METHOD_GET, NULL, &answer, detail, "/v1/channels");
    const json_t *channels = json_object_get(answer, "channels");
    error = error == ERR_OK ? ERR_NOT_FOUND : error;
    for (size_t i = 0; i < json_array_size(channels) && error == ERR_NOT_FOUND; i++) {
        const json_t *item = json_array_get(channels, i);
        if (slice_equal(members_slice(item, "role"), slice_of_text("moderate")) &&
            copy_channel(members_slice(item, "name"), channel, detail) == ERR_OK)
            error = check_hidden(session, channel, detail);
    }
    json_decref(answer);
    return error != ERR_NOT_FOUND
               ? error
               : errmsg_set(detail, error,
                            "this annotation is not hidden in any channel that you moderate");
}

static enum err find_channel(struct session *session, enum method method,
                             char channel[CHANNEL_BYTES], struct errmsg *detail)
{
    struct annotation_id id;
    if (annotation_id_parse(slice_of_text(session->words[0]), &id) != ERR_OK)
        return errmsg_set(detail, ERR_INVALID,
                          "'%.100s' is not an annotation id; 'brusio annotate ls' prints the ids",
                          session->words[0]);
    if (options_have(&session->options, OPTION_CHANNEL))
        return take_channel_option(session, channel, detail);
    return method == METHOD_PUT ? find_visible_note(session, channel, detail)
                                : find_hidden_note(session, channel, detail);
}

static enum exit_code change_hide(struct session *session, enum method method)
{
    struct errmsg detail = {0};
    char channel[CHANNEL_BYTES];
    json_t *answer = NULL;
    enum err error = find_channel(session, method, channel, &detail);
    if (error == ERR_OK)
        error = sharing_ask(session, method, NULL, &answer, &detail, "/v1/moderation/%s/hidden/%s",
                            channel, session->words[0]);
    return sharing_finish(session, error, &detail, answer, print_change);
}

enum exit_code moderation_hide_command(struct session *session)
{
    return change_hide(session, METHOD_PUT);
}

enum exit_code moderation_unhide_command(struct session *session)
{
    return change_hide(session, METHOD_DELETE);
}

// --- deleting a channel

static void print_deleted(const struct session *session, const json_t *answer)
{
    (void)answer;
    printf("deleted the channel %s\n", session->words[0]);
}

enum exit_code channels_delete_command(struct session *session)
{
    struct errmsg detail = {0};
    char channel[CHANNEL_BYTES];
    json_t *answer = NULL;
    enum err error = copy_channel(slice_of_text(session->words[0]), channel, &detail);
    if (error == ERR_OK &&
        !session_confirm(session, "delete channel %s and its annotations on every peer?", channel))
        return EXIT_CODE_FAILED;
    if (error == ERR_OK)
        error = sharing_ask(session, METHOD_POST, NULL, &answer, &detail, "/v1/channels/%s/delete",
                            channel);
    return sharing_finish(session, error, &detail, answer, print_deleted);
}
