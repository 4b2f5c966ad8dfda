#include "cli/commands/outcome_commands.h"

#include "cli/client/keyspace_list.h"
#include "cli/client/kv.h"
#include "cli/commands/json_result.h"
#include "json/members.h"

#include <inttypes.h>

// A long wait is divided into requests that end before a proxy gives up.
enum { REQUEST_WAIT_S = 10 };

static bool member_is(const json_t *object, const char *name, const char *text)
{
    return slice_equal(members_slice(object, name), slice_of_text(text));
}

static void print_write(const json_t *write)
{
    if (members_have(write, "outcome"))
        json_result_print(write, "outcome");
    else
        printf("conflict");
    putchar(' ');
    json_result_print(write, "key");
    printf("  (etag ");
    json_result_print(write, "version");
    putchar(')');
    if (members_have(write, "conflicts"))
        printf(": %" PRIu64 " versions", members_number(write, "conflicts") + 1);
    else if (member_is(write, "reason", "dependent"))
        printf(": it was built on a rejected write");
    else if (member_is(write, "reason", "discarded"))
        printf(": the cluster lost it, and an operator discarded it");
    else if (members_have(write, "reason"))
        printf(": another write became final first");
    putchar('\n');
}

enum err outcome_wait(struct session *session, struct slice key, const char *version,
                      json_t **write, struct errmsg *detail)
{
    uint64_t left_s = session->options.number[OPTION_WAIT];
    enum err e;
    session->client.timeout_ms += (long)REQUEST_WAIT_S * 1000;
    do {
        uint64_t wait_s = left_s < REQUEST_WAIT_S ? left_s : REQUEST_WAIT_S;
        left_s -= wait_s;
        json_decref(*write);
        *write = NULL;
        e = kv_write_outcome(&session->client, session_keyspace(session), key, version, wait_s,
                             write, detail);
    } while (left_s > 0 && (e == ERR_NOT_FOUND || member_is(*write, "outcome", "tentative")));
    if (e == ERR_OK)
        return e;
    const struct errmsg reason = *detail;
    return errmsg_set(detail, e, "cannot get the outcome of write %.64s: %.400s", version,
                      reason.text);
}

enum exit_code outcome_exit_code(const json_t *write)
{
    if (member_is(write, "outcome", "final"))
        return EXIT_CODE_OK;
    if (member_is(write, "outcome", "forgotten"))
        return EXIT_CODE_NOT_FOUND;
    return member_is(write, "outcome", "rejected") ? EXIT_CODE_CONDITION : EXIT_CODE_TENTATIVE;
}

enum exit_code outcome_report(struct session *session, const char *version)
{
    struct errmsg detail = {0};
    json_t *write = NULL;
    enum err e = outcome_wait(session, slice_of_text(session->words[0]), version, &write, &detail);
    if (e != ERR_OK) {
        enum exit_code code = session_fail(session, e, &detail);
        return e == ERR_NOT_FOUND ? EXIT_CODE_NOT_FOUND : code;
    }
    enum exit_code outcome = outcome_exit_code(write);
    bool is_rejected = member_is(write, "outcome", "rejected");
    if (session->output.json)
        output_json(json_incref(write));
    else
        print_write(write);
    if (!session->output.json && is_rejected &&
        (members_have(write, "value") || members_have(write, "value_base64"))) {
        json_result_print(write, "value");
        putchar('\n');
    }
    json_decref(write);
    enum exit_code code = session_finish(session);
    return code != EXIT_CODE_OK ? code : outcome;
}

enum err outcome_check_wait(struct session *session, struct errmsg *detail)
{
    if (!options_have(&session->options, OPTION_WAIT))
        return ERR_OK;
    struct keyspace_list list;
    bool is_first_wins = false;
    keyspace_list_init(&list);
    enum err e = keyspace_list_fetch(&list, &session->client, detail);
    for (size_t i = 0; e == ERR_OK && i < list.count; i++)
        is_first_wins |= list.entries[i].is_first_wins &&
                         strcmp(list.entries[i].name, session_keyspace(session)) == 0;
    keyspace_list_release(&list);
    if (e != ERR_OK || is_first_wins)
        return e;
    return errmsg_set(
        detail, ERR_INVALID,
        "cannot wait for an outcome: \"%s\" is not a first-wins keyspace; omit --wait",
        session_keyspace(session));
}

enum exit_code outcome_command(struct session *session)
{
    return outcome_report(session, session->words[1]);
}

enum exit_code dismiss_command(struct session *session)
{
    struct errmsg detail = {0};
    enum err e = kv_dismiss(&session->client, session_keyspace(session),
                            slice_of_text(session->words[0]), session->words[1], &detail);
    if (e != ERR_OK) {
        enum exit_code code = session_fail(session, e, &detail);
        return e == ERR_NOT_FOUND ? EXIT_CODE_NOT_FOUND : code;
    }
    if (session->output.json)
        output_json(json_pack("{ss}", "status", "success"));
    else
        puts("dismissed the rejected write");
    return session_finish(session);
}

static enum err fetch_conflicts(struct session *session, json_t *found, struct errmsg *detail)
{
    json_t *page = NULL;
    enum err e;
    do {
        json_t *previous = page;
        e = kv_conflicts(&session->client, session_keyspace(session),
                         session->options.text[OPTION_PREFIX], members_slice(previous, "cursor"),
                         &page, detail);
        json_decref(previous);
        if (json_is_true(json_object_get(page, "reset")))
            json_array_clear(found);
        json_array_extend(found, json_object_get(page, "changes"));
    } while (json_is_true(json_object_get(page, "more")));
    json_decref(page);
    return e;
}

enum exit_code conflicts_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *found = json_array();
    enum err e = fetch_conflicts(session, found, &detail);
    if (e == ERR_OK && session->output.json)
        output_json(json_pack("{ss,sO}", "status", "success", "conflicts", found));
    for (size_t i = 0; e == ERR_OK && !session->output.json && i < json_array_size(found); i++) {
        const json_t *change = json_array_get(found, i);
        print_write(change);
    }
    json_decref(found);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
