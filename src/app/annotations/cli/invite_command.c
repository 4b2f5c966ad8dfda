// brusio invite, and brusio invitations list and revoke.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/naming.h"
#include "app/annotations/cli/sharing.h"
#include "cli/util/advice.h"
#include "json/members.h"

enum { INVITE_CHANNELS_TEXT_BYTES_MAX = 2048 };

static void append_names(struct buf *out, const char *prefix, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        buf_append_format(out, "%s%s", out->length > 0 ? "," : "", prefix);
        buf_append_slice(out, slice_of_json(json_array_get(names, i)));
    }
}

// Initializes `out` with the invitation's channels and keyspaces, separated by commas.
static void join_channels(const json_t *invitation, struct buf *out)
{
    buf_init(out, INVITE_CHANNELS_TEXT_BYTES_MAX);
    append_names(out, "", json_object_get(invitation, "channels"));
    append_names(out, "keyspace ", json_object_get(invitation, "keyspaces"));
}

// --- invite

static void print_loopback_hint(const struct session *session, const json_t *answer)
{
    bool in_join = json_is_true(json_object_get(answer, "guest_loopback"));
    bool in_browser = json_is_true(json_object_get(answer, "loopback")) &&
                      !options_have(&session->options, OPTION_KEYSPACE);
    const char *directory = session_directory(session);
    if (!in_join && !in_browser)
        return;
    fprintf(stderr,
            "\nThe link contains a loopback address, which works only on this machine. To invite\n"
            "someone elsewhere, restart the node as follows and create a new invitation. HOST is\n"
            "an address of this machine that they can reach.\n");
    if (directory != NULL) {
        struct buf command;
        buf_init(&command, ADVICE_BYTES_MAX);
        advice_add(&command, directory, "cluster restart --host HOST");
        fprintf(stderr, "  %.*s\n", (int)command.length, (const char *)command.bytes);
        buf_release(&command);
        return;
    }
    if (in_join)
        fprintf(stderr, "  for 'brusio join', with the setting:  guest-listen = HOST:5200\n");
    if (in_browser)
        fprintf(stderr, "  for a browser, with the settings:     http = 0.0.0.0:5000\n"
                        "                                        advertise-http = HOST:5000\n");
}

// Prints only the link to standard output, so that a script can capture it.
static void print_link(const struct session *session, const json_t *answer)
{
    const json_t *invitation = json_object_get(answer, "invitation");
    struct buf channels;
    join_channels(invitation, &channels);
    fprintf(stderr, "This link can be used once, until ");
    output_printable(stderr, members_slice(invitation, "expires"));
    if (channels.length > 0) {
        fprintf(stderr, ". It grants the role %s in ", sharing_role(session));
        output_printable(stderr, buf_slice(&channels));
    } else {
        fprintf(stderr, ". It adds no channel; to restore a revoked one, pass --channel too");
    }
    fprintf(stderr, ".\nSend it privately. %s: brusio join 'LINK'\n",
            options_have(&session->options, OPTION_KEYSPACE) ? "On the device, run"
                                                             : "It opens in a browser, or with");
    output_printable(stdout, members_slice(answer, "link"));
    putchar('\n');
    fflush(stdout);
    print_loopback_hint(session, answer);
    buf_release(&channels);
}

enum exit_code invite_command(struct session *session)
{
    const struct options *options = &session->options;
    struct errmsg detail = {0};
    char person[NAMING_ID_BYTES] = "";
    json_t *answer = NULL;
    if (!options_have(options, OPTION_CHANNEL) && !options_have(options, OPTION_KEYSPACE) &&
        !options_have(options, OPTION_PERSON))
        return session_usage(session, "missing channel: use --channel NAME, or --keyspace NAME");
    if (sharing_role(session) == NULL)
        return session_usage(session, SHARING_ROLE_CONFLICT);
    if (options_have(options, OPTION_PERSON) && options_have(options, OPTION_NAME))
        return session_usage(session, "--name is only for a new person: omit it or --person");
    enum err error =
        options_have(options, OPTION_PERSON)
            ? naming_find_person(&session->client, options->text[OPTION_PERSON], person, &detail)
            : ERR_OK;
    if (error != ERR_OK)
        return session_fail(session, error, &detail);
    json_t *body =
        json_pack("{so,ss}", "channels", sharing_channels(session), "role", sharing_role(session));
    if (options_have(options, OPTION_KEYSPACE))
        members_put(body, "keyspaces", sharing_names(options->text[OPTION_KEYSPACE]));
    if (person[0] != '\0')
        members_put(body, "person", sharing_string(person));
    if (options_have(options, OPTION_NAME))
        members_put(body, "name", sharing_string(options->text[OPTION_NAME]));
    if (options_have(options, OPTION_EXPIRES))
        members_put_number(body, "expires_s", options->number[OPTION_EXPIRES]);
    error = sharing_ask(session, METHOD_POST, body, &answer, &detail, "/v1/invitations");
    return sharing_finish(session, error, &detail, answer, print_link);
}

// --- invitations

static void print_invitations(const struct session *session, const json_t *answer)
{
    static const char *const titles[] = {"ID", "NAME", "CHANNELS", "ROLE", "EXPIRES"};
    const json_t *invitations = json_object_get(answer, "invitations");
    struct grid grid;
    if (json_array_size(invitations) == 0) {
        printf("there are no open invitations; use 'brusio invite' to create one\n");
        return;
    }
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(invitations) && i < GRID_CELLS_MAX / GRID_COLUMNS_MAX;
         i++) {
        const json_t *invitation = json_array_get(invitations, i);
        struct buf channels;
        join_channels(invitation, &channels);
        sharing_add_text(&grid, members_slice(invitation, "id"));
        sharing_add_text(&grid, members_slice(invitation, "name"));
        sharing_add_text(&grid, buf_slice(&channels));
        sharing_add_text(&grid, members_slice(invitation, "role"));
        sharing_add_time(&grid, invitation, "expires");
        buf_release(&channels);
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
}

enum exit_code invitations_list_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    enum err error = sharing_ask(session, METHOD_GET, NULL, &answer, &detail, "/v1/invitations");
    return sharing_finish(session, error, &detail, answer, print_invitations);
}

static void print_revoked(const struct session *session, const json_t *answer)
{
    (void)session;
    printf("revoked the invitation ");
    output_printable(stdout, members_slice(answer, "id"));
    putchar('\n');
}

enum exit_code invitations_revoke_command(struct session *session)
{
    struct errmsg detail = {0};
    char id[NAMING_ID_BYTES] = "";
    json_t *listed = NULL;
    enum err error = sharing_ask(session, METHOD_GET, NULL, &listed, &detail, "/v1/invitations");
    if (error == ERR_OK)
        error = naming_match(json_object_get(listed, "invitations"), session->words[0],
                             "open invitation", id, &detail);
    json_decref(listed);
    if (error == ERR_OK)
        error = sharing_ask(session, METHOD_DELETE, NULL, NULL, &detail, "/v1/invitations/%s", id);
    return sharing_finish(session, error, &detail,
                          json_pack("{ss,ss}", "status", "success", "id", id), print_revoked);
}
