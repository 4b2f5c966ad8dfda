// `brusio keyspaces resume`, which first restores the decisions that only devices have, and the
// values in doubt that the operator chooses.
#include "cli/client/device_list.h"
#include "cli/client/keyspace_list.h"
#include "cli/commands/keyspace_commands.h"
#include "cli/commands/resume_doubts.h"
#include "json/members.h"

#include <inttypes.h>

enum { FIELD_BYTES_MAX = 1024 };

static bool has_changes(const json_t *lost)
{
    return members_number(lost, "puts") + members_number(lost, "deletes") +
               members_number(lost, "outcomes") >
           0;
}

// --- the preview

static struct slice name_of(const json_t *devices, struct slice id)
{
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        if (slice_equal(members_slice(device, "id"), id) &&
            members_slice(device, "name").length > 0)
            return members_slice(device, "name");
    }
    return id;
}

static void add_row(struct grid *grid, const json_t *key, const json_t *claim,
                    const json_t *devices)
{
    struct buf text;
    buf_init(&text, FIELD_BYTES_MAX);
    (void)output_read_bytes(&text, key, "key");
    grid_add_bytes(grid, buf_slice(&text));
    if (claim == key)
        grid_add_bytes(grid, members_slice(key, "action"));
    else
        grid_add(grid, COLOR_YELLOW, "overruled");
    grid_add_bytes(grid, members_have(claim, "device")
                             ? name_of(devices, members_slice(claim, "device"))
                             : slice_of_text("-"));
    buf_clear(&text);
    if (!output_read_bytes(&text, claim, "value"))
        buf_append_format(&text, "-");
    else if (text.length < members_number(claim, "size"))
        buf_append_format(&text, "...");
    grid_add_bytes(grid, buf_slice(&text));
    buf_release(&text);
}

static void print_keys(const struct session *session, const json_t *lost, const json_t *devices)
{
    static const char *const titles[] = {"KEY", "ACTION", "DEVICE", "VALUE"};
    const json_t *keys = json_object_get(lost, "keys");
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        const json_t *overruled = json_object_get(key, "overruled");
        add_row(&grid, key, key, devices);
        for (size_t j = 0; j < json_array_size(overruled); j++)
            add_row(&grid, key, json_array_get(overruled, j), devices);
    }
    if (json_array_size(keys) > 0)
        grid_print(&grid, &session->output);
    grid_release(&grid);
    if (members_number(lost, "omitted") > 0)
        printf("and %" PRIu64 " more keys\n", members_number(lost, "omitted"));
    printf("lost values: %" PRIu64 ", deletions: %" PRIu64 ", outcomes: %" PRIu64
           "; keys with disagreements: %" PRIu64 "\n",
           members_number(lost, "puts"), members_number(lost, "deletes"),
           members_number(lost, "outcomes"), members_number(lost, "disputed"));
    fflush(stdout);
}

static void warn_if_missing(const json_t *lost, const json_t *devices, const json_t *device)
{
    const json_t *listed = json_object_get(lost, "devices");
    struct slice id = members_slice(device, "id");
    if (!slice_equal(members_slice(device, "access"), slice_of_text("write")))
        return;
    for (size_t i = 0; i < json_array_size(listed); i++)
        if (slice_equal(slice_of_json(json_array_get(listed, i)), id))
            return;
    fputs("no list of lost decisions has arrived from ", stderr);
    output_printable(stderr, name_of(devices, id));
    fputc('\n', stderr);
}

static void warn_if_behind(const json_t *lost, const json_t *devices)
{
    const json_t *behind = json_object_get(lost, "behind");
    for (size_t i = 0; i < json_array_size(behind); i++) {
        fputs("the copies of ", stderr);
        output_printable(stderr, name_of(devices, slice_of_json(json_array_get(behind, i))));
        fputs(" may be outdated, because it has missed some decisions\n", stderr);
    }
}

static enum err show_lost(struct session *session, bool has_doubts, json_t **lost,
                          struct errmsg *detail)
{
    bool is_only_preview = options_have(&session->options, OPTION_DRY_RUN) && !has_doubts;
    json_t *devices = NULL;
    enum err e = keyspace_lost_decisions(&session->client, session->words[0], NULL, lost, detail);
    // Resuming reports a wrong keyspace itself.
    if (e != ERR_OK)
        return !is_only_preview && (e == ERR_NOT_FOUND || e == ERR_INVALID) ? ERR_OK : e;
    if (json_is_true(json_object_get(*lost, "paused")) ||
        json_is_true(json_object_get(*lost, "damaged")))
        e = device_list_fetch(&session->client, session->words[0], &devices, detail);
    if (!session->output.json &&
        (is_only_preview || json_array_size(json_object_get(*lost, "devices")) > 0))
        print_keys(session, *lost, devices);
    for (size_t i = 0; i < json_array_size(devices); i++)
        warn_if_missing(*lost, devices, json_array_get(devices, i));
    warn_if_behind(*lost, devices);
    json_decref(devices);
    return e;
}

// --- resuming

// A failure only warns, because discarding is also the remedy for lists that cannot be read.
static void reject_lost(struct session *session)
{
    struct errmsg detail = {0};
    enum err e = keyspace_discard_lost(&session->client, session->words[0], &detail);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        fprintf(stderr, "the discarded writes get no outcome: %s\n", detail.text);
}

static enum err resume(struct session *session, const json_t *lost, struct errmsg *detail)
{
    const char *name = session->words[0];
    struct client *client = &session->client;
    enum err e = ERR_OK;
    if (options_have(&session->options, OPTION_DISCARD_LOST))
        reject_lost(session);
    // Even without changes, this finishes an interrupted attempt.
    if (json_array_size(json_object_get(lost, "devices")) > 0)
        e = keyspace_lost_decisions(
            client, name, json_string_value(json_object_get(lost, "digest")), NULL, detail);
    if (e != ERR_OK)
        return e;
    e = keyspace_resume(client, name, detail);
    // Only the primary knows that it is stalled.
    for (size_t tried = 1;
         e == ERR_ILLEGAL && tried < client->target.endpoint_count && client_pass_on(client);
         tried++)
        e = keyspace_resume(client, name, detail);
    return e;
}

// The next audit ends the damage of a node whose doubts are resolved, so there may be nothing else
// to resume.
static enum err resolve_and_resume(struct session *session, const json_t *lost,
                                   const json_t *doubts, struct errmsg *detail)
{
    enum err e = doubts != NULL ? resume_doubts_resolve(session, detail) : ERR_OK;
    if (e != ERR_OK)
        return e;
    e = resume(session, lost, detail);
    bool has_nothing_else = e == ERR_ILLEGAL || e == ERR_NOT_FOUND || e == ERR_ROAMING;
    return doubts != NULL && has_nothing_else ? ERR_OK : e;
}

static void print_resume_result(const struct session *session, json_t *lost, json_t *doubts)
{
    struct slice name = slice_of_text(session->words[0]);
    if (session->output.json) {
        json_t *object =
            json_pack("{ss,sO*,sO*}", "status", "success", "lost", lost, "doubts", doubts);
        output_json_bytes(object, "name", name);
        output_json(object);
    } else if (!options_have(&session->options, OPTION_DRY_RUN)) {
        printf("%sresumed keyspace ", has_changes(lost) ? "restored the lost decisions\n" : "");
        output_printable(stdout, name);
        putchar('\n');
    }
}

static enum exit_code run(struct session *session, json_t **lost, json_t **doubts)
{
    const struct options *options = &session->options;
    struct errmsg detail = {0};
    device_list_warn(&session->client, session->words[0]);
    enum err e = resume_doubts_show(session, doubts, &detail);
    if (e == ERR_OK && !options_have(options, OPTION_DISCARD_LOST))
        e = show_lost(session, *doubts != NULL, lost, &detail);
    if (e == ERR_OK && !options_have(options, OPTION_DRY_RUN))
        e = resume_doubts_check(session, *doubts, &detail);
    if (e == ERR_OK && !options_have(options, OPTION_DRY_RUN)) {
        if (has_changes(*lost) && !options_have(options, OPTION_YES) && !session_asks(session))
            return session_fail(
                session,
                errmsg_set(
                    &detail, ERR_ILLEGAL,
                    "the keyspace was not resumed, because devices list decisions that it lacks; "
                    "restore them with --yes, or give them up with --discard-lost"),
                &detail);
        if (!session_confirm(session,
                             "a decision that only an absent peer has may be contradicted; "
                             "%sresume keyspace %s?",
                             has_changes(*lost) ? "restore these decisions and " : "",
                             session->words[0]))
            return EXIT_CODE_FAILED;
        e = resolve_and_resume(session, *lost, *doubts, &detail);
    }
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    print_resume_result(session, *lost, *doubts);
    return session_finish(session);
}

enum exit_code keyspaces_resume_command(struct session *session)
{
    json_t *lost = NULL;
    json_t *doubts = NULL;
    enum exit_code code = run(session, &lost, &doubts);
    json_decref(doubts);
    json_decref(lost);
    return code;
}
