// brusio people list, show, add, grant, rename, token and revoke.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/naming.h"
#include "app/annotations/cli/sharing.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

enum { CHANNELS_TEXT_BYTES_MAX = 8192 };

// --- printing

static long count_credentials(const json_t *person, const char *kind)
{
    const json_t *credentials = json_object_get(person, "credentials");
    long count = 0;
    for (size_t i = 0; i < json_array_size(credentials); i++)
        count +=
            slice_equal(members_slice(json_array_get(credentials, i), "kind"), slice_of_text(kind));
    return count;
}

static void add_channels(struct grid *grid, const json_t *person)
{
    const json_t *channels = json_object_get(person, "channels");
    struct buf text;
    if (json_is_true(json_object_get(person, "revoked")) && json_array_size(channels) == 0) {
        grid_add(grid, COLOR_DIM, "(revoked)");
        return;
    }
    buf_init(&text, CHANNELS_TEXT_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const json_t *channel = json_array_get(channels, i);
        bool is_banned = json_is_true(json_object_get(channel, "banned"));
        buf_append_slice(&text, slice_of_text(i > 0 ? ", " : ""));
        buf_append_slice(&text, members_slice(channel, "name"));
        buf_append_slice(&text, slice_of_text(" ("));
        buf_append_slice(&text,
                         is_banned ? slice_of_text("banned") : members_slice(channel, "role"));
        buf_append_u8(&text, ')');
    }
    sharing_add_text(grid, buf_slice(&text));
    buf_release(&text);
}

// Adds the time at which each of the person's devices last synchronized.
static void add_last_syncs(struct grid *grid, const json_t *person)
{
    enum { DAY_BYTES = 10, MINUTE_BYTES = 5 };
    const json_t *credentials = json_object_get(person, "credentials");
    struct buf text;
    buf_init(&text, CHANNELS_TEXT_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(credentials); i++) {
        const json_t *credential = json_array_get(credentials, i);
        struct slice time = members_slice(credential, "last_synced");
        if (!slice_equal(members_slice(credential, "kind"), slice_of_text("device")))
            continue;
        buf_append_slice(&text, slice_of_text(text.length > 0 ? ", " : ""));
        if (time.length > DAY_BYTES + MINUTE_BYTES)
            buf_append_format(&text, "%.*s %.*s", DAY_BYTES, (const char *)time.bytes, MINUTE_BYTES,
                              (const char *)time.bytes + DAY_BYTES + 1);
        else
            buf_append_slice(&text, slice_of_text("unknown"));
    }
    sharing_add_text(grid, buf_slice(&text));
    buf_release(&text);
}

static void print_table(const struct session *session, const json_t *const *people, size_t count)
{
    static const char *const titles[] = {"ID",    "NAME",     ">TOKENS",    ">DEVICES",
                                         "ADDED", "CHANNELS", "LAST SYNCED"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < count && i < GRID_CELLS_MAX / GRID_COLUMNS_MAX; i++) {
        struct slice id = members_slice(people[i], "id");
        sharing_add_text(
            &grid,
            slice_of(id.bytes, id.length < NAMING_SHORT_DIGITS ? id.length : NAMING_SHORT_DIGITS));
        sharing_add_text(&grid, members_slice(people[i], "name"));
        grid_add(&grid, COLOR_NONE, "%ld", count_credentials(people[i], "token"));
        grid_add(&grid, COLOR_NONE, "%ld", count_credentials(people[i], "device"));
        sharing_add_time(&grid, people[i], "created");
        add_channels(&grid, people[i]);
        add_last_syncs(&grid, people[i]);
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
}

static void print_person(const struct session *session, const json_t *answer)
{
    const json_t *person = json_object_get(answer, "person");
    print_table(session, &person, 1);
}

static void print_details(const struct session *session, const json_t *answer)
{
    static const char *const titles[] = {"CREDENTIAL", "KIND", "ADDED", "LAST SYNCED"};
    const json_t *credentials = json_object_get(json_object_get(answer, "person"), "credentials");
    struct grid grid;
    print_person(session, answer);
    if (json_array_size(credentials) == 0)
        return;
    putchar('\n');
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(credentials) && i < GRID_CELLS_MAX / GRID_COLUMNS_MAX;
         i++) {
        const json_t *credential = json_array_get(credentials, i);
        sharing_add_text(&grid, members_slice(credential, "id"));
        sharing_add_text(&grid, members_slice(credential, "kind"));
        sharing_add_time(&grid, credential, "created");
        sharing_add_time(&grid, credential, "last_synced");
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
}

// Prints only the token to standard output, so that a script can capture it.
static void print_token(const struct session *session, const json_t *answer)
{
    (void)session;
    fprintf(stderr, "created a personal token for ");
    output_printable(stderr, members_slice(json_object_get(answer, "person"), "name"));
    fprintf(stderr, "; it is shown only once:\n");
    output_printable(stdout, members_slice(answer, "token"));
    putchar('\n');
}

// --- listing

static int compare_people(const void *a, const void *b)
{
    const json_t *first = *(const json_t *const *)a;
    const json_t *second = *(const json_t *const *)b;
    int order = slice_compare(members_slice(first, "name"), members_slice(second, "name"));
    return order != 0 ? order
                      : slice_compare(members_slice(first, "id"), members_slice(second, "id"));
}

static void print_people(const struct session *session, const json_t *answer)
{
    const json_t *people = json_object_get(answer, "people");
    size_t count = json_array_size(people);
    if (count == 0) {
        printf("there are no people; use 'brusio invite' or 'brusio people add' to add one\n");
        return;
    }
    const json_t **sorted = memory_new(count * sizeof(const json_t *));
    for (size_t i = 0; i < count; i++)
        sorted[i] = json_array_get(people, i);
    qsort(sorted, count, sizeof(const json_t *), compare_people);
    print_table(session, sorted, count);
    free(sorted);
}

static bool has_channel(const json_t *person, const char *name)
{
    const json_t *channels = json_object_get(person, "channels");
    for (size_t i = 0; i < json_array_size(channels); i++)
        if (slice_equal(members_slice(json_array_get(channels, i), "name"), slice_of_text(name)))
            return true;
    return false;
}

enum exit_code people_list_command(struct session *session)
{
    const char *channel = session->options.text[OPTION_CHANNEL];
    struct errmsg detail = {0};
    json_t *people = NULL;
    json_t *selected = json_array();
    enum err error = naming_fetch_people(&session->client, &people, &detail);
    for (size_t i = 0; i < json_array_size(people); i++)
        if (channel == NULL || has_channel(json_array_get(people, i), channel))
            json_array_append(selected, json_array_get(people, i));
    json_decref(people);
    return sharing_finish(session, error, &detail,
                          json_pack("{ss,so}", "status", "success", "people", selected),
                          print_people);
}

// --- one person

// Resolves the command's first operand to a person, sends a request to /v1/people/ID followed by
// `suffix`, and prints the result. Takes ownership of `body`.
static enum exit_code ask_about_person(struct session *session, enum method method,
                                       const char *suffix, json_t *body, sharing_print *print)
{
    struct errmsg detail = {0};
    char id[NAMING_ID_BYTES];
    json_t *answer = NULL;
    enum err error = naming_find_person(&session->client, session->words[0], id, &detail);
    if (error == ERR_OK)
        error = sharing_ask(session, method, json_incref(body), &answer, &detail, "/v1/people/%s%s",
                            id, suffix);
    json_decref(body);
    return sharing_finish(session, error, &detail, answer, print);
}

// Sets the person's role in each channel that --channel lists. If `role` is NULL, removes the
// person's access to these channels.
static enum exit_code set_roles(struct session *session, const char *role)
{
    json_t *channels = sharing_channels(session);
    json_t *roles = json_object();
    for (size_t i = 0; i < json_array_size(channels); i++)
        members_put(roles, json_string_value(json_array_get(channels, i)),
                    role != NULL ? json_string(role) : json_null());
    json_decref(channels);
    if (json_object_size(roles) > 0)
        return ask_about_person(session, METHOD_PATCH, "", json_pack("{so}", "channels", roles),
                                print_person);
    json_decref(roles);
    return session_usage(session, "missing channel: use --channel NAME");
}

enum exit_code people_show_command(struct session *session)
{
    return ask_about_person(session, METHOD_GET, "", NULL, print_details);
}

enum exit_code people_add_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    if (!options_have(&session->options, OPTION_CHANNEL))
        return session_usage(session, "missing channel: use --channel NAME");
    if (sharing_role(session) == NULL)
        return session_usage(session, SHARING_ROLE_CONFLICT);
    json_t *body = json_pack("{so,so,ss}", "name", sharing_string(session->words[0]), "channels",
                             sharing_channels(session), "role", sharing_role(session));
    enum err error = sharing_ask(session, METHOD_POST, body, &answer, &detail, "/v1/people");
    return sharing_finish(session, error, &detail, answer, print_token);
}

enum exit_code people_grant_command(struct session *session)
{
    const char *role = sharing_role(session);
    return role != NULL ? set_roles(session, role) : session_usage(session, SHARING_ROLE_CONFLICT);
}

enum exit_code people_rename_command(struct session *session)
{
    return ask_about_person(session, METHOD_PATCH, "",
                            json_pack("{so}", "name", sharing_string(session->words[1])),
                            print_person);
}

enum exit_code people_token_command(struct session *session)
{
    return ask_about_person(session, METHOD_POST, "/credentials", NULL, print_token);
}

static enum exit_code revoke_credential(struct session *session)
{
    struct errmsg detail = {0};
    char id[NAMING_ID_BYTES];
    char credential[NAMING_ID_BYTES];
    json_t *found = NULL;
    json_t *answer = NULL;
    enum err error = naming_find_person(&session->client, session->words[0], id, &detail);
    if (error == ERR_OK)
        error = sharing_ask(session, METHOD_GET, NULL, &found, &detail, "/v1/people/%s", id);
    if (error == ERR_OK)
        error = naming_match(json_object_get(json_object_get(found, "person"), "credentials"),
                             session->words[1], "credential of this person", credential, &detail);
    json_decref(found);
    if (error == ERR_OK)
        error = sharing_ask(session, METHOD_DELETE, NULL, &answer, &detail,
                            "/v1/people/%s/credentials/%s", id, credential);
    return sharing_finish(session, error, &detail, answer, print_details);
}

enum exit_code people_revoke_command(struct session *session)
{
    bool has_channel_option = options_have(&session->options, OPTION_CHANNEL);
    if (session->word_count > 1 && has_channel_option)
        return session_usage(session, "give either CREDENTIAL or --channel, not both");
    if (session->word_count > 1)
        return revoke_credential(session);
    return has_channel_option ? set_roles(session, NULL)
                              : ask_about_person(session, METHOD_DELETE, "", NULL, print_person);
}
