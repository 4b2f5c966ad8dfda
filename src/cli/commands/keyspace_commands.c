#include "cli/commands/keyspace_commands.h"

#include "base/byte_size.h"
#include "base/number.h"
#include "cli/client/device_list.h"
#include "cli/session/key_pages.h"
#include "cli/client/keyspace_list.h"
#include "cli/commands/consequences.h"
#include "json/members.h"

#include <inttypes.h>

static void add_number(struct grid *grid, uint64_t number)
{
    if (number > 0)
        grid_add(grid, COLOR_NONE, "%llu", (unsigned long long)number);
    else
        grid_add(grid, COLOR_DIM, "-");
}

static void add_strong(struct grid *grid, const struct keyspace_entry *entry)
{
    grid_add(grid, COLOR_NONE, "%s", entry->strategy);
    if (entry->copies.held < entry->copies.wanted)
        grid_add(grid, COLOR_YELLOW, "%llu of %llu", (unsigned long long)entry->copies.held,
                 (unsigned long long)entry->copies.wanted);
    else if (entry->copies.wanted > 0)
        add_number(grid, entry->copies.wanted);
    else if (strcmp(entry->strategy, "full") == 0)
        grid_add(grid, COLOR_NONE, "all");
    else
        add_number(grid, entry->replication_factor);
    add_number(grid, entry->min_in_sync);
    if (entry->primary == 0 && entry->shards > 1)
        grid_add(grid, COLOR_NONE, "several");
    else
        add_number(grid, entry->primary);
    grid_add(grid, COLOR_DIM, "-");
}

static void add_optimistic(struct grid *grid, const struct keyspace_entry *entry)
{
    char retention[OUTPUT_DURATION_BYTES];
    for (size_t i = 0; i < 3; i++)
        grid_add(grid, COLOR_DIM, "-");
    add_number(grid, entry->primary);
    output_duration(retention, entry->retention_ms);
    grid_add(grid, COLOR_NONE, "%s", retention);
}

static void add_size(struct grid *grid, bool is_shown, uint64_t bytes)
{
    char text[BYTE_SIZE_TEXT_BYTES];
    byte_size_format(bytes, text);
    grid_add(grid, is_shown ? COLOR_NONE : COLOR_DIM, "%s", is_shown ? text : "-");
}

static void add_usage(struct grid *grid, const struct keyspace_entry *entry)
{
    add_size(grid, entry->has_size, entry->size_bytes);
    add_size(grid, entry->size_limit_bytes != 0, entry->size_limit_bytes);
    if (entry->eviction[0] != '\0')
        grid_add_bytes(grid, slice_of_text(entry->eviction));
    else
        grid_add(grid, COLOR_DIM, "-");
}

static void print_list(const struct session *session, const struct keyspace_list *list)
{
    static const char *const titles[] = {"NAME",    ">DATABASE",    "MODE",     "STRATEGY",
                                         ">COPIES", ">MIN IN SYNC", ">PRIMARY", ">RETENTION",
                                         ">SIZE",   ">LIMIT",       "EVICTION"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < list->count; i++) {
        const struct keyspace_entry *entry = &list->entries[i];
        bool optimistic = strcmp(entry->mode, "optimistic") == 0;
        grid_add_bytes(&grid, slice_of_text(entry->name));
        if (entry->database.is_set)
            grid_add(&grid, COLOR_NONE, "%" PRIu32, entry->database.value);
        else
            grid_add(&grid, COLOR_DIM, "-");
        grid_add(&grid, COLOR_NONE, "%s%s%s%s%s", entry->mode, entry->is_family ? ",family" : "",
                 entry->is_signed ? ",signed" : "", entry->is_first_wins ? ",first-wins" : "",
                 entry->is_paused ? ",paused" : "");
        if (optimistic)
            add_optimistic(&grid, entry);
        else
            add_strong(&grid, entry);
        add_usage(&grid, entry);
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    for (size_t i = 0; i < list->count; i++)
        if (list->entries[i].is_scattered)
            fprintf(stderr,
                    "brusio: many small shards slow down writes; "
                    "run 'brusio keyspaces regroup %s'\n",
                    list->entries[i].name);
}

// What the server answered, as it is.
static enum exit_code print_json(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    enum err e =
        client_ask_json(&session->client, METHOD_GET, "/v1/keyspaces", NULL, &answer, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    output_json(answer);
    return session_finish(session);
}

enum exit_code keyspaces_command(struct session *session)
{
    if (session->output.json)
        return print_json(session);
    struct errmsg detail = {0};
    struct keyspace_list list;
    keyspace_list_init(&list);
    enum err e = keyspace_list_fetch(&list, &session->client, &detail);
    enum exit_code code;
    if (e != ERR_OK) {
        code = session_fail(session, e, &detail);
    } else {
        print_list(session, &list);
        code = session_finish(session);
    }
    keyspace_list_release(&list);
    return code;
}

static json_t *options_of(const struct options *options)
{
    static const struct {
        const char *name;
        enum option_id id;
        bool is_number;
    } fields[] = {{"size_limit_bytes", OPTION_SIZE_LIMIT, true},
                  {"eviction", OPTION_EVICTION, false},
                  {"pipeline_order", OPTION_PIPELINE_ORDER, false},
                  {"pops", OPTION_POPS, false},
                  {"preferred_node", OPTION_PREFERRED_NODE, true},
                  {"preferred_zone", OPTION_PREFERRED_ZONE, false}};
    json_t *object = json_object();
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (!options_have(options, fields[i].id))
            continue;
        if (fields[i].is_number)
            members_put_number(object, fields[i].name, options->number[fields[i].id]);
        else
            output_json_bytes(object, fields[i].name, slice_of_text(options->text[fields[i].id]));
    }
    if (options_have(options, OPTION_KEY_INDEX))
        members_put(object, "key_index",
                    json_boolean(strcmp(options->text[OPTION_KEY_INDEX], "on") == 0));
    return object;
}

// The caller releases the member `options`.
static struct keyspace_settings settings_of(const struct session *session)
{
    const struct options *options = &session->options;
    return (struct keyspace_settings){
        .database = options->number[OPTION_DATABASE],
        .strategy = options->text[OPTION_STRATEGY],
        .replication_factor = options->number[OPTION_REPLICATION_FACTOR],
        .min_in_sync = options->number[OPTION_MIN_IN_SYNC],
        .primaries = options->text[OPTION_PRIMARIES],
        .options = options_of(options),
        .mode = options->text[OPTION_MODE],
        .is_family = options_have(options, OPTION_FAMILY),
        .is_signed = options_have(options, OPTION_SIGNED),
        .is_first_wins = options_have(options, OPTION_FIRST_WINS),
        .rumor_k = options->number[OPTION_RUMOR_K],
        .rumor_ms = options->number[OPTION_RUMOR],
        .anti_entropy_ms = options->number[OPTION_ANTI_ENTROPY],
        .audit_ms = options->number[OPTION_AUDIT],
        .retention_ms = options->number[OPTION_RETENTION],
        .outcome_retention_ms = options->number[OPTION_OUTCOME_RETENTION],
        .stability_ms = options->number[OPTION_STABILITY],
    };
}

// The change stands even if this request fails.
static struct database_number fetch_database_number(struct session *session)
{
    struct keyspace_list list;
    keyspace_list_init(&list);
    const struct keyspace_entry *entry = NULL;
    if (keyspace_list_fetch(&list, &session->client, &(struct errmsg){0}) == ERR_OK)
        entry = keyspace_list_find(&list, session->words[0]);
    struct database_number number = entry != NULL ? entry->database : (struct database_number){0};
    keyspace_list_release(&list);
    return number;
}

static enum exit_code finish(struct session *session, enum err e, const char *done,
                             const struct copies *copies, const struct errmsg *detail)
{
    if (e != ERR_OK)
        return session_fail(session, e, detail);
    bool is_numbered =
        strcmp(done, "created") == 0 || options_have(&session->options, OPTION_DATABASE);
    struct database_number database =
        is_numbered ? fetch_database_number(session) : (struct database_number){0};
    if (session->output.json) {
        json_t *object = json_pack("{ss}", "status", "success");
        if (database.is_set)
            members_put_number(object, "database", database.value);
        output_json_bytes(object, "name", slice_of_text(session->words[0]));
        copies_add_json(copies, object);
        output_json(object);
    } else {
        printf("%s keyspace ", done);
        output_printable(stdout, slice_of_text(session->words[0]));
        putchar('\n');
        copies_print(copies);
        if (database.is_set)
            printf("Redis clients select it with SELECT %" PRIu32 "\n", database.value);
    }
    return session_finish(session);
}

enum exit_code keyspaces_create_command(struct session *session)
{
    struct errmsg detail = {0};
    struct copies copies = {0};
    struct keyspace_settings settings = settings_of(session);
    enum err e = keyspace_create(&session->client, session->words[0], &settings, &copies, &detail);
    json_decref(settings.options);
    return finish(session, e, "created", &copies, &detail);
}

static bool spreads_primaries(const struct options *options)
{
    const char *strategy = options->text[OPTION_STRATEGY];
    const char *primaries = options->text[OPTION_PRIMARIES];
    return (strategy != NULL && strcmp(strategy, "consistent") == 0) ||
           (primaries != NULL && strcmp(primaries, "spread") == 0);
}

static void describe_cross_slot(struct buf *out, json_t *report)
{
    const char *separator = ": ";
    const char *name;
    json_t *calls;
    buf_append_format(out, "in the last day, these commands had keys in several slots, and will "
                           "fail with CROSSSLOT");
    json_object_foreach(json_object_get(report, "commands"), name, calls)
    {
        buf_append_format(out, "%s%s (%" JSON_INTEGER_FORMAT ")", separator, name,
                          json_integer_value(calls));
        separator = ", ";
    }
}

// Returns EXIT_CODE_OK if the change may proceed. A server of the previous release does not count
// commands, and the change itself reports a keyspace that is missing or optimistic.
static enum exit_code confirm_sharding(struct session *session)
{
    struct errmsg detail = {0};
    json_t *report = NULL;
    enum err e = keyspace_cross_slot(&session->client, session->words[0], &report, &detail);
    bool is_confirmed = options_have(&session->options, OPTION_YES);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND || e == ERR_INVALID || e == ERR_ILLEGAL || is_confirmed
                   ? EXIT_CODE_OK
                   : session_fail(session, e, &detail);
    enum exit_code code = EXIT_CODE_OK;
    struct buf text;
    buf_init(&text, SIZE_MAX);
    describe_cross_slot(&text, report);
    if (json_array_size(json_object_get(report, "missing")) > 0 && !session->output.json)
        fputs("brusio: some members have not reported which commands their clients send\n", stderr);
    bool breaks_commands = members_number(report, "calls") > 0;
    if (breaks_commands && !is_confirmed && !session_asks(session)) {
        code = session_usage(session, "%.*s; give their keys a common hash tag, or pass --yes",
                             (int)text.length, (const char *)text.bytes);
    } else if (breaks_commands && !session->output.json) {
        fprintf(stderr, "brusio: %.*s\n", (int)text.length, (const char *)text.bytes);
        if (!session_confirm(session, "shard keyspace %s anyway?", session->words[0]))
            code = EXIT_CODE_FAILED;
    }
    buf_release(&text);
    json_decref(report);
    return code;
}

enum exit_code keyspaces_change_command(struct session *session)
{
    struct errmsg detail = {0};
    struct copies copies = {0};
    if ((session->options.given &
         ~(OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_JSON) | OPTION_BIT(OPTION_YES))) == 0)
        return session_usage(
            session, "nothing to change: use an option such as --strategy or --min-in-sync");
    const char *strategy = session->options.text[OPTION_STRATEGY];
    if (strategy != NULL && strcmp(strategy, "consistent") == 0)
        consequences_print_for_sharding(session, session->words[0]);
    enum exit_code code =
        spreads_primaries(&session->options) ? confirm_sharding(session) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    struct keyspace_settings settings = settings_of(session);
    enum err e = keyspace_change(&session->client, session->words[0], &settings, &copies, &detail);
    json_decref(settings.options);
    return finish(session, e, "changed", &copies, &detail);
}

enum exit_code keyspaces_regroup_command(struct session *session)
{
    const char *name = session->words[0];
    struct errmsg detail = {0};
    struct copies copies = {0};
    json_t *plan = NULL;
    enum err e = keyspace_plan_regroup(&session->client, name, &plan, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    const char *sentence = json_string_value(json_object_get(plan, "sentence"));
    bool is_possible = json_is_true(json_object_get(plan, "possible"));
    bool proceeds = is_possible && !options_have(&session->options, OPTION_DRY_RUN);
    if (session->output.json && !proceeds)
        output_json(json_incref(plan));
    else if (!session->output.json && !is_possible)
        printf("keyspace %s needs no regrouping\n", name);
    else if (!session->output.json && sentence != NULL)
        puts(sentence);
    json_decref(plan);
    if (!proceeds)
        return session_finish(session);
    fflush(stdout);
    if (!session_confirm(session, "regroup keyspace %s?", name))
        return EXIT_CODE_FAILED;
    e = keyspace_regroup(&session->client, name, &copies, &detail);
    return finish(session, e, "regrouped", &copies, &detail);
}

enum exit_code keyspaces_handover_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    uint64_t node = 0;
    if (session->word_count > 1 && !number_parse(session->words[1], 1, INT64_MAX, &node))
        return session_usage(session, "'%s' is not a node id", session->words[1]);
    enum err e = keyspace_hand_over(&session->client, session->words[0], node, &answer, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        output_json(json_incref(answer));
    else
        printf("node %" PRIu64 " is the primary of keyspace %s\n",
               members_number(answer, "primary"), session->words[0]);
    json_decref(answer);
    return session_finish(session);
}

// --- deleting

static bool count_key(void *context, struct slice key)
{
    uint64_t *count = context;
    (void)key;
    (*count)++;
    return true;
}

// Of a family, those of its channels.
static enum err count_keys(struct session *session, const char *name, uint64_t *count,
                           struct errmsg *detail)
{
    json_t *channels = NULL;
    enum err e = keyspace_channels(&session->client, name, &channels, detail);
    if (e == ERR_OK && channels == NULL)
        e = key_pages_walk(&session->client, name, NULL, count_key, count, detail);
    for (size_t i = 0; i < json_array_size(channels) && e == ERR_OK; i++) {
        char channel[KEYSPACE_NAME_BYTES];
        snprintf(channel, sizeof channel, "%s/%s", name,
                 json_string_value(json_array_get(channels, i)));
        e = key_pages_walk(&session->client, channel, NULL, count_key, count, detail);
    }
    json_decref(channels);
    return e;
}

enum exit_code keyspaces_delete_command(struct session *session)
{
    const char *name = session->words[0];
    struct errmsg detail = {0};
    uint64_t keys = 0;
    enum err e = count_keys(session, name, &keys, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    device_list_warn(&session->client, name);
    if (!session_asks(session) && !options_have(&session->options, OPTION_YES))
        return session_usage(
            session,
            "%" PRIu64 " key%s would be permanently deleted on every node: pass --yes to confirm",
            keys, keys == 1 ? "" : "s");
    if (!session->output.json)
        printf("%" PRIu64 " key%s will be permanently deleted on every node\n", keys,
               keys == 1 ? "" : "s");
    if (!session_confirm(session, "delete keyspace %s?", name))
        return EXIT_CODE_FAILED;
    e = keyspace_delete(&session->client, name, &detail);
    return finish(session, e, "deleted", &(struct copies){.wanted = 0}, &detail);
}
