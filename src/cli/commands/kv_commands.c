#include "cli/commands/kv_commands.h"

#include "cli/backup/dump_commands.h"
#include "cli/client/kv.h"
#include "cli/client/version_list.h"
#include "cli/commands/get_collection.h"
#include "cli/commands/outcome_commands.h"

#include <stdlib.h>
#include <unistd.h>

static struct slice key_of(const struct session *session)
{
    return slice_of_text(session->words[0]);
}

static struct kv_condition condition_of(const struct session *session)
{
    return (struct kv_condition){.etag = session->options.text[OPTION_IF_MATCH],
                                 .absent = options_have(&session->options, OPTION_IF_ABSENT)};
}

// Gathers the value that put writes: a word, a file, or standard input.
static enum err read_value(const struct session *session, struct buf *value, struct errmsg *detail)
{
    const char *path = session->options.text[OPTION_FILE];
    const char *word = session->word_count > 1 ? session->words[1] : "-";
    if (path != NULL && strcmp(path, "-") != 0)
        return file_read(value, path, detail);
    if (strcmp(word, "-") == 0)
        return file_read_descriptor(value, STDIN_FILENO, "standard input", detail);
    buf_append_slice(value, slice_of_text(word));
    return ERR_OK;
}

static void print_put(const struct session *session, const struct kv_outcome *outcome)
{
    if (session->output.json) {
        json_t *object = json_object();
        json_object_set_new(object, "status", json_string("success"));
        output_json_bytes(object, "key", key_of(session));
        json_object_set_new(object, "created", json_boolean(outcome->created));
        json_object_set_new(object, "etag",
                            outcome->etag[0] != '\0' ? json_string(outcome->etag) : json_null());
        if (outcome->state != NULL)
            json_object_set_new(object, "outcome", json_string(outcome->state));
        output_json(object);
        return;
    }
    printf("%s ", outcome->created ? "created" : "updated");
    output_printable(stdout, key_of(session));
    if (outcome->state != NULL)
        printf("  (%s, etag %s)", outcome->state, outcome->etag);
    else if (outcome->etag[0] != '\0')
        printf("  (etag %s)", outcome->etag);
    putchar('\n');
}

static enum exit_code fail_put(const struct session *session, enum err e, struct errmsg *detail)
{
    if (e == ERR_MISMATCH && options_have(&session->options, OPTION_IF_ABSENT))
        errmsg_set(detail, e, "the key already exists");
    else if (e == ERR_MISMATCH)
        errmsg_set(detail, e, "the key does not exist, or its ETag differs from --if-match");
    return session_fail(session, e, detail);
}

enum exit_code put_command(struct session *session)
{
    bool has_file = options_have(&session->options, OPTION_FILE);
    if (has_file == (session->word_count == 2))
        return session_usage(session, has_file ? "give either VALUE or --file, not both"
                                               : "missing value: give VALUE, - or --file FILE");
    struct kv_condition condition = condition_of(session);
    if (condition.absent && condition.etag != NULL)
        return session_usage(session, "--if-match and --if-absent cannot be combined");
    struct errmsg detail = {0};
    struct kv_outcome outcome;
    struct buf value;
    buf_init(&value, ANSWER_BYTES_MAX);
    enum err e = read_value(session, &value, &detail);
    if (e == ERR_OK)
        e = outcome_check_wait(session, &detail);
    if (e == ERR_OK)
        e = kv_put_for(&session->client, session_keyspace(session), key_of(session),
                       buf_slice(&value), session->options.number[OPTION_TTL], &condition, &outcome,
                       &detail);
    buf_release(&value);
    if (e != ERR_OK)
        return fail_put(session, e, &detail);
    if (options_have(&session->options, OPTION_WAIT))
        return outcome_report(session, outcome.etag);
    print_put(session, &outcome);
    return session_finish(session);
}

// The server's message for an absent key, and the exit code that scripts wait for.
static enum exit_code fail_for_key(const struct session *session, enum err e,
                                   const struct errmsg *detail)
{
    enum exit_code code = session_fail(session, e, detail);
    return e == ERR_NOT_FOUND ? EXIT_CODE_NOT_FOUND : code;
}

// Members of a version: its value, size and ETag.
static void add_value(json_t *object, struct slice value, const char *etag)
{
    output_json_bytes(object, "value", value);
    json_object_set_new(object, "size", json_integer((json_int_t)value.length));
    json_object_set_new(object, "etag", etag[0] != '\0' ? json_string(etag) : json_null());
}

static void print_value(const struct session *session, const struct answer *answer)
{
    if (session->output.json) {
        json_t *object = json_object();
        json_object_set_new(object, "status", json_string("success"));
        output_json_bytes(object, "key", key_of(session));
        add_value(object, buf_slice(&answer->body), answer->etag);
        output_json(object);
        return;
    }
    if (answer->body.length > 0)
        fwrite(answer->body.bytes, 1, answer->body.length, stdout);
    if (session->output.terminal)
        putchar('\n');
    kv_commands_note(session, answer);
}

void kv_commands_note(const struct session *session, const struct answer *answer)
{
    if (session->output.terminal && answer->state[0] != '\0')
        printf("%s(%s)%s\n", output_color(&session->output, COLOR_DIM), answer->state,
               output_plain(&session->output));
    fflush(stdout);
    if (answer->conflicts > 0)
        fprintf(stderr,
                "%llu other version%s in conflict with this one: see 'brusio get --conflicts'\n",
                (unsigned long long)answer->conflicts, answer->conflicts == 1 ? " is" : "s are");
}

static void print_versions_json(const struct session *session, const struct version_list *list)
{
    json_t *object = json_object();
    json_t *conflicts = json_array();
    json_object_set_new(object, "status", json_string("success"));
    output_json_bytes(object, "key", key_of(session));
    for (size_t i = 0; i < list->count; i++) {
        const struct version_entry *entry = &list->entries[i];
        json_t *version = i == 0 ? object : json_object();
        add_value(version, buf_slice(&entry->value), entry->etag);
        json_object_set_new(version, "state", json_string(entry->state));
        if (entry->expires[0] != '\0')
            json_object_set_new(version, "expires", json_string(entry->expires));
        if (i > 0)
            json_array_append_new(conflicts, version);
    }
    json_object_set_new(object, "conflicts", conflicts);
    output_json(object);
}

static void print_versions(const struct session *session, const struct version_list *list)
{
    static const char *const titles[] = {"ETAG", "STATE", "EXPIRES", "VALUE"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < list->count; i++) {
        const struct version_entry *entry = &list->entries[i];
        bool stable = strcmp(entry->state, "stable") == 0;
        grid_add(&grid, COLOR_DIM, "%s", entry->etag);
        grid_add(&grid, stable ? COLOR_GREEN : COLOR_YELLOW, "%s", entry->state);
        grid_add(&grid, COLOR_DIM, "%s", entry->expires[0] != '\0' ? entry->expires : "never");
        grid_add_bytes(&grid, buf_slice(&entry->value));
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
}

// A server shows some conflicts at a time.
static enum err gather_versions(struct session *session, const struct answer *first,
                                struct version_list *list, struct errmsg *detail)
{
    struct kv_view view = {.versions = true};
    enum err e = version_list_decode(list, buf_slice(&first->body), detail);
    while (e == ERR_OK && list->count < list->total) {
        struct answer answer;
        answer_init(&answer);
        view.after = list->entries[list->count - 1].etag;
        e = kv_get(&session->client, session_keyspace(session), key_of(session), &view, &answer,
                   detail);
        if (e == ERR_OK)
            e = version_list_add(list, buf_slice(&answer.body), detail);
        answer_release(&answer);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e; // the rest was replaced meanwhile
}

// All versions of a key, if its keyspace is an optimistic one.
static enum err show_versions(struct session *session, const struct answer *answer,
                              struct errmsg *detail)
{
    struct version_list list;
    if (answer->state[0] == '\0')
        return errmsg_set(detail, ERR_INVALID, "a strong keyspace has no conflicts");
    version_list_init(&list);
    enum err e = gather_versions(session, answer, &list, detail);
    // With this ETag, a conditional write replaces all the versions that are shown.
    if (e == ERR_OK && list.count > 1 && answer->etag[0] != '\0')
        memcpy(list.entries[0].etag, answer->etag, sizeof answer->etag);
    if (e == ERR_OK && session->output.json)
        print_versions_json(session, &list);
    else if (e == ERR_OK)
        print_versions(session, &list);
    version_list_release(&list);
    return e;
}

enum exit_code get_command(struct session *session)
{
    struct errmsg detail = {0};
    struct answer answer;
    bool conflicts = options_have(&session->options, OPTION_CONFLICTS);
    struct kv_view view = {.local = options_have(&session->options, OPTION_LOCAL),
                           .stable = options_have(&session->options, OPTION_STABLE),
                           .versions = conflicts || session->output.json};
    answer_init(&answer);
    enum err e = kv_get(&session->client, session_keyspace(session), key_of(session), &view,
                        &answer, &detail);
    enum exit_code code = EXIT_CODE_OK;
    if (e == ERR_TYPE && !conflicts) {
        e = get_collection(session, key_of(session), &detail);
        code = e == ERR_OK ? session_finish(session) : fail_for_key(session, e, &detail);
        goto done;
    }
    if (e != ERR_OK) {
        code = fail_for_key(session, e, &detail);
        goto done;
    }
    if (conflicts || (view.versions && answer.state[0] != '\0'))
        e = show_versions(session, &answer, &detail);
    else
        print_value(session, &answer);
    code = e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
done:
    answer_release(&answer);
    return code;
}

enum exit_code delete_command(struct session *session)
{
    if (options_have(&session->options, OPTION_PREFIX) == (session->word_count == 1))
        return session_usage(session, "give either a KEY or --prefix");
    if (session->word_count == 0 && options_have(&session->options, OPTION_IF_MATCH))
        return session_usage(session, "--if-match cannot be combined with --prefix");
    if (session->word_count == 0 && options_have(&session->options, OPTION_WAIT))
        return session_usage(session, "--wait cannot be combined with --prefix");
    if (session->word_count == 0)
        return delete_many(session);
    struct errmsg detail = {0};
    struct kv_condition condition = condition_of(session);
    struct kv_outcome outcome;
    enum err e = outcome_check_wait(session, &detail);
    if (e == ERR_OK)
        e = kv_delete_with_outcome(&session->client, session_keyspace(session), key_of(session),
                                   &condition, &outcome, &detail);
    if (e != ERR_OK)
        return fail_for_key(session, e, &detail);
    if (options_have(&session->options, OPTION_WAIT))
        return outcome_report(session, outcome.etag);
    if (session->output.json) {
        json_t *object = json_object();
        json_object_set_new(object, "status", json_string("success"));
        output_json_bytes(object, "key", key_of(session));
        if (outcome.state != NULL)
            json_object_update_new(
                object, json_pack("{ss,ss}", "etag", outcome.etag, "outcome", outcome.state));
        output_json(object);
    } else {
        printf("deleted ");
        output_printable(stdout, key_of(session));
        if (outcome.state != NULL)
            printf("  (%s, etag %s)", outcome.state, outcome.etag);
        putchar('\n');
    }
    return session_finish(session);
}
