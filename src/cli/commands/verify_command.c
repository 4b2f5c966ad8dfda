#include "cli/commands/verify_command.h"

#include "base/number.h"
#include "base/text.h"
#include "cli/session/node_clients.h"
#include "cli/util/file.h"
#include "cli/util/interrupt.h"
#include "cli/util/progress.h"
#include "json/members.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#define SCRUB_PATH "/v1/scrub"

enum { POLL_MS = 100, CATCH_UP_MS = 5000 };

// What the command has found on all nodes.
struct findings {
    json_t *nodes;
    bool has_damage;
    bool is_incomplete;
};

// Polls until the scrub that `start` describes has ended. The caller owns `*status`.
static enum err await_end(struct session *session, struct client *client, const json_t *start,
                          json_t **status, struct errmsg *detail)
{
    struct progress progress;
    progress_init(&progress, &session->output, "percent");
    enum err error = ERR_OK;
    while (error == ERR_OK &&
           members_number(*status, "finished") < members_number(start, "started")) {
        progress_step(&progress, 100 - members_number(*status, "percent"));
        json_decref(*status);
        *status = NULL;
        interrupt_sleep(POLL_MS);
        error = client_ask_json(client, METHOD_GET, SCRUB_PATH, NULL, status, detail);
        if (error == ERR_OK &&
            members_number(*status, "incarnation") != members_number(start, "incarnation"))
            error = errmsg_set(detail, ERR_UNAVAILABLE, "it was restarted; run the command again");
    }
    progress_end(&progress);
    return error;
}

// Saves a node's copy of a lost record, and adds the file's path to `copy`.
static enum err save_copy(struct client *client, const char *directory, uint64_t node, json_t *copy,
                          struct errmsg *detail)
{
    const json_t *text = json_object_get(copy, "id");
    char route[sizeof SCRUB_PATH + 32];
    char path[FILE_PATH_BYTES_MAX];
    struct answer answer;
    uint64_t id;
    if (!text_read_hex_u64(slice_of(json_string_value(text), json_string_length(text)), &id))
        return errmsg_set(detail, ERR_INVALID, "it has listed a copy without a valid ID");
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return errmsg_set(detail, ERR_IO, "cannot create %s: %s", directory, strerror(errno));
    snprintf(route, sizeof route, SCRUB_PATH "/copy?id=%016" PRIx64, id);
    answer_init(&answer);
    enum err error = file_path(path, detail, "%s/node%" PRIu64 "-%016" PRIx64, directory, node, id);
    if (error == ERR_OK)
        error = client_ask(client, &(struct request){.method = METHOD_GET, .path = route}, &answer,
                           detail);
    if (error == ERR_OK)
        error = file_write(path, buf_slice(&answer.body), 0600, detail);
    if (error == ERR_OK)
        members_put(copy, "file", json_string_nocheck(path));
    answer_release(&answer);
    return error;
}

static void print_copies(const json_t *copies)
{
    for (size_t i = 0; i < json_array_size(copies); i++) {
        const char *description =
            json_string_value(json_object_get(json_array_get(copies, i), "description"));
        const char *file = json_string_value(json_object_get(json_array_get(copies, i), "file"));
        printf("  %s, but this node has a copy that may be older: %s\n",
               description != NULL ? description : "",
               file != NULL ? file : "save it with --save-copies DIR");
    }
}

static bool has_copy(const json_t *copies, const json_t *description)
{
    for (size_t i = 0; i < json_array_size(copies); i++)
        if (json_equal(json_object_get(json_array_get(copies, i), "description"), description))
            return true;
    return false;
}

static uint64_t damage_number(const json_t *status, const char *name)
{
    return members_number(json_object_get(status, "damage"), name);
}

static void print_verify_result(uint64_t id, const json_t *status, bool is_intact, uint64_t repairs)
{
    const char *description =
        json_string_value(json_object_get(json_object_get(status, "damage"), "description"));
    const json_t *lost;
    size_t i;
    printf("node %llu: ", (unsigned long long)id);
    if (!is_intact)
        printf("%s\n", description != NULL ? description : "its store is damaged");
    else if (repairs > 0)
        printf("intact after %llu repair%s; check its disk\n", (unsigned long long)repairs,
               repairs == 1 ? "" : "s");
    else
        printf("intact\n");
    json_array_foreach(json_object_get(status, "lost"), i, lost)
    {
        if (!has_copy(json_object_get(status, "copies"), lost))
            printf("  %s\n", json_is_string(lost) ? json_string_value(lost) : "");
    }
    print_copies(json_object_get(status, "copies"));
    fflush(stdout);
}

static void verify_report(const struct session *session, uint64_t id, const json_t *start,
                          const json_t *status, struct findings *findings)
{
    uint64_t repairs = damage_number(status, "repairs") - damage_number(start, "repairs");
    bool is_intact =
        damage_number(status, "slots") == 0 && damage_number(status, "lost_records") == 0 &&
        damage_number(status, "metadata") == 0 &&
        json_array_size(json_object_get(status, "lost")) == 0 &&
        damage_number(status, "unverified_slots") == damage_number(start, "unverified_slots");
    findings->has_damage |= !is_intact;
    members_append(findings->nodes, json_pack("{sI sb sI sO? sO? sO?}", "node_id", (json_int_t)id,
                                              "intact", is_intact, "repairs", (json_int_t)repairs,
                                              "damage", json_object_get(status, "damage"), "lost",
                                              json_object_get(status, "lost"), "copies",
                                              json_object_get(status, "copies")));
    if (!session->output.json)
        print_verify_result(id, status, is_intact, repairs);
}

static enum err verify_node(struct session *session, const struct node_list *list,
                            const struct node_entry *entry, struct findings *findings,
                            struct errmsg *detail)
{
    struct client client;
    json_t *start = NULL;
    json_t *status = NULL;
    if (strcmp(entry->state, "down") == 0)
        return errmsg_set(detail, ERR_UNAVAILABLE, "it is down");
    enum err error = node_client_open_listed(session, list, entry, &client, detail);
    if (error != ERR_OK)
        return error;
    error = client_ask_json(&client, METHOD_POST, SCRUB_PATH, NULL, &start, detail);
    if (error == ERR_OK)
        error = await_end(session, &client, start, &status, detail);
    const char *directory = session->options.text[OPTION_SAVE_COPIES];
    const json_t *copies = json_object_get(status, "copies");
    for (size_t i = 0; directory != NULL && error == ERR_OK && i < json_array_size(copies); i++)
        error = save_copy(&client, directory, entry->id, json_array_get(copies, i), detail);
    if (error == ERR_OK)
        verify_report(session, entry->id, start, status, findings);
    json_decref(start);
    json_decref(status);
    client_release(&client);
    return error;
}

// Verifies node `only`, or all nodes if `only` is 0. A node that fails does not stop the others.
static enum err verify_nodes(struct session *session, const struct node_list *list, uint64_t only,
                             struct findings *findings, struct errmsg *detail)
{
    if (only != 0 && node_list_find(list, only) == NULL)
        return errmsg_set(detail, ERR_NOT_FOUND, "there is no node %llu; see 'brusio nodes'",
                          (unsigned long long)only);
    for (size_t i = 0; i < list->count; i++) {
        const struct node_entry *entry = &list->entries[i];
        enum err error = only == 0 || entry->id == only
                             ? verify_node(session, list, entry, findings, detail)
                             : ERR_OK;
        if (error == ERR_DENIED || error == ERR_FORBIDDEN)
            return error;
        findings->is_incomplete |= error != ERR_OK;
        if (error != ERR_OK)
            fprintf(stderr, "cannot verify node %llu: %s\n", (unsigned long long)entry->id,
                    detail->text);
    }
    return ERR_OK;
}

static bool is_behind(const struct node_entry *entry, uint64_t only)
{
    return (only == 0 || entry->id == only) && entry->catching_up[0] != '\0';
}

// A store without damage can still lack data. A node that has just restarted gets some time.
static enum err check_catch_up(struct session *session, struct node_list *list, uint64_t only,
                               struct findings *findings, struct errmsg *detail)
{
    uint64_t end_ms = interrupt_now_ms() + (findings->has_damage ? 0 : CATCH_UP_MS);
    enum err error = node_list_fetch(list, &session->client, detail);
    while (error == ERR_OK && node_list_is_catching_up(list) && interrupt_now_ms() < end_ms) {
        interrupt_sleep(POLL_MS);
        error = node_list_fetch(list, &session->client, detail);
    }
    for (size_t i = 0; error == ERR_OK && i < list->count; i++) {
        if (!is_behind(&list->entries[i], only))
            continue;
        findings->is_incomplete = true;
        fprintf(stderr, "node %" PRIu64 " is still catching up: %s; run the command again later\n",
                list->entries[i].id, list->entries[i].catching_up);
    }
    return error;
}

enum exit_code verify_command(struct session *session)
{
    uint64_t only = 0;
    if (session->word_count > 0 && !number_parse(session->words[0], 1, INT64_MAX, &only))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    struct errmsg detail = {0};
    struct node_list list;
    struct findings findings = {.nodes = json_array()};
    node_list_init(&list);
    enum err error = node_list_fetch(&list, &session->client, &detail);
    if (error == ERR_OK)
        error = verify_nodes(session, &list, only, &findings, &detail);
    if (error == ERR_OK && !findings.is_incomplete)
        error = check_catch_up(session, &list, only, &findings, &detail);
    if (error == ERR_OK && session->output.json)
        output_json(json_pack("{ss sb sO}", "status", "success", "complete",
                              !findings.is_incomplete, "nodes", findings.nodes));
    json_decref(findings.nodes);
    node_list_release(&list);
    if (error != ERR_OK)
        return session_fail(session, error, &detail);
    enum exit_code code = session_finish(session);
    return findings.has_damage      ? EXIT_CODE_FAILED
           : findings.is_incomplete ? EXIT_CODE_UNAVAILABLE
                                    : code;
}
