#include "cli/backup/restore_keyspaces.h"

#include "base/check.h"
#include "cli/backup/cluster_settings.h"
#include "cli/backup/restore_lineage.h"
#include "cli/client/keyspace_list.h"
#include "cli/client/node_list.h"
#include "cli/session/key_pages.h"
#include "cli/util/omissions.h"
#include "json/members.h"
#include "model/keyspace.h"

#include <inttypes.h>
#include <stdlib.h>

#define SIZE_LIMIT "size_limit_bytes"

// A keyspace that must exist before keys are restored. For a channel, this is its parent keyspace.
struct needed {
    char name[KEYSPACE_NAME_BYTES];
    const json_t *settings;          // borrowed from the backup
    json_t *inherited;               // borrowed from restore_lineage_keyspaces, or NULL
    uint64_t id;                     // the id in the backup; 0 if the keyspace is renamed
    struct database_number database; // in the backup; not set if the keyspace is renamed
    bool is_family;
    bool holds_keys; // the destination keyspace had keys before the restore
};

struct plan {
    struct restore *restore;
    struct client *client;
    json_t *existing; // owned: the destination's keyspaces, as /v1/keyspaces lists them
    uint64_t node_count;
    struct needed *needed; // owned; sorted by id
    size_t count;
};

static const char *text_of(const json_t *settings, const char *name)
{
    const char *text = json_string_value(json_object_get(settings, name));
    return text != NULL ? text : "";
}

static bool is_set(const json_t *settings, const char *name)
{
    return json_is_true(json_object_get(settings, name));
}

static bool is_strong(const json_t *settings)
{
    return strcmp(text_of(settings, "mode"), "strong") == 0;
}

static bool is_channel_of(const char *name, const char *family)
{
    size_t length = strlen(family);
    return strncmp(name, family, length) == 0 && name[length] == '/';
}

// --- inspecting the destination

static enum err fetch_existing(struct plan *plan, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error =
        client_ask_json(plan->client, METHOD_GET, "/v1/keyspaces", NULL, &answer, detail);
    json_decref(plan->existing);
    plan->existing = json_incref(json_object_get(answer, "keyspaces"));
    json_decref(answer);
    return error;
}

static const json_t *find_existing(const struct plan *plan, const char *name)
{
    for (size_t i = 0; i < json_array_size(plan->existing); i++)
        if (strcmp(text_of(json_array_get(plan->existing, i), "name"), name) == 0)
            return json_array_get(plan->existing, i);
    return NULL;
}

static bool has_family_for(const struct plan *plan, const char *channel)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(plan->existing); i++) {
        const json_t *keyspace = json_array_get(plan->existing, i);
        found |= is_set(keyspace, "family") && is_channel_of(channel, text_of(keyspace, "name"));
    }
    for (size_t i = 0; i < plan->count; i++)
        found |= plan->needed[i].is_family && is_channel_of(channel, plan->needed[i].name);
    return found;
}

static bool note_restored_key(void *context, struct slice key)
{
    (void)key;
    *(bool *)context = true;
    return false;
}

static enum err holds_keys(struct plan *plan, const char *name, bool *holds, struct errmsg *detail)
{
    *holds = false;
    enum err error = key_pages_walk(plan->client, name, NULL, note_restored_key, holds, detail);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

static enum err check_cluster_empty(struct plan *plan, struct errmsg *detail)
{
    enum err error = ERR_OK;
    bool holds = false;
    for (size_t i = 0; i < json_array_size(plan->existing) && error == ERR_OK && !holds; i++) {
        const json_t *keyspace = json_array_get(plan->existing, i);
        json_t *channels = NULL;
        error = is_set(keyspace, "family")
                    ? keyspace_channels(plan->client, text_of(keyspace, "name"), &channels, detail)
                    : holds_keys(plan, text_of(keyspace, "name"), &holds, detail);
        holds |= json_array_size(channels) > 0;
        json_decref(channels);
    }
    plan->restore->is_cluster_empty = error == ERR_OK && !holds;
    // ERR_NOT_FOUND means that a keyspace was deleted meanwhile, so the cluster is in use.
    return error == ERR_NOT_FOUND || cluster_settings_is_refusal(error) ? ERR_OK : error;
}

// Returns the keyspace to create for `content`. For a channel, this is the parent keyspace. A
// channel that is renamed to a name without a slash becomes a keyspace of its own.
static struct needed needed_for(const struct content *content, const char *destination)
{
    bool keeps_name = strcmp(content->name, destination) == 0;
    const char *slash = strrchr(destination, '/');
    size_t length = strlen(destination);
    size_t channel_length = strlen(text_of(content->settings, "channel"));
    struct needed needed = {.settings = content->settings,
                            .id = keeps_name ? members_number(content->settings, "id") : 0,
                            .is_family = content->is_family || (content->is_channel && slash)};
    if (content->is_channel && keeps_name && channel_length < length)
        length -= channel_length + 1;
    else if (content->is_channel && slash != NULL)
        length = (size_t)(slash - destination);
    snprintf(needed.name, sizeof needed.name, "%.*s", (int)length, destination);
    return needed;
}

// The advice must not be to delete the keyspace, because offline peers may have writes for it.
static enum err refuse_existing(const struct content *content, const char *destination,
                                const char *problem, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_EXISTS,
                      "keyspace '%s' %s; restore the others with '--exclude %s', or "
                      "restore a copy with '--keyspace %s --as NAME'",
                      destination, problem, content->name, content->name);
}

static struct database_number saved_database(const struct plan *plan, const struct content *content)
{
    const struct contents *contents = &plan->restore->backup.contents;
    json_t *all = json_array();
    for (size_t i = 0; i < contents->count; i++)
        members_append(all, json_incref(contents->items[i].settings));
    struct database_number number = keyspace_database_of(content->settings, all);
    json_decref(all);
    return number;
}

static enum err plan_keyspace(struct plan *plan, const struct content *content,
                              const char *destination, struct errmsg *detail)
{
    const json_t *existing = find_existing(plan, destination);
    bool holds = false;
    if (existing != NULL && (is_strong(existing) != content->is_strong ||
                             is_set(existing, "family") != content->is_family ||
                             is_set(existing, "first_wins") != content->is_first_wins ||
                             is_set(existing, "signed") != content->is_signed))
        return refuse_existing(content, destination, "already exists with another mode", detail);
    bool has_family = existing == NULL && has_family_for(plan, destination);
    if (content->is_first_wins && (existing != NULL ? !is_set(existing, "paused")
                                                    : has_family && content->name != destination))
        return refuse_existing(
            content, destination,
            "exists, and a first-wins keyspace cannot be restored into an existing one", detail);
    enum err error = content->is_family || content->is_omitted || (existing == NULL && !has_family)
                         ? ERR_OK
                         : holds_keys(plan, destination, &holds, detail);
    if (holds && !options_have(&plan->restore->session->options, OPTION_REPLACE))
        return errmsg_set(detail, ERR_EXISTS,
                          "keyspace '%s' is not empty; use --replace to replace its contents, "
                          "or --if-absent to add the missing keys",
                          destination);
    if (!has_family || (!content->is_channel && content->name == destination)) {
        plan->needed[plan->count] = needed_for(content, destination);
        if (strcmp(content->name, destination) == 0)
            plan->needed[plan->count].database = saved_database(plan, content);
        plan->needed[plan->count++].holds_keys = holds;
    }
    return error;
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t left = ((const struct needed *)a)->id;
    uint64_t right = ((const struct needed *)b)->id;
    return (left > right) - (left < right);
}

// The reserved keyspaces are added here, because the backup's contents do not list them.
static void plan_inherited(struct plan *plan, const json_t *keyspaces)
{
    plan->needed = memory_resize(plan->needed, (plan->count + json_array_size(keyspaces) + 1) *
                                                   sizeof *plan->needed);
    for (size_t i = 0; i < json_array_size(keyspaces); i++) {
        json_t *keyspace = json_array_get(keyspaces, i);
        uint64_t id = members_number(keyspace, "id");
        size_t at = 0;
        while (at < plan->count && plan->needed[at].id != id)
            at++;
        if (at == plan->count)
            plan->needed[plan->count++] = (struct needed){.id = id};
        plan->needed[at].inherited = keyspace;
    }
    qsort(plan->needed, plan->count, sizeof *plan->needed, compare_ids);
}

static enum err make_plan(struct plan *plan, struct errmsg *detail)
{
    struct restore *restore = plan->restore;
    const struct contents *contents = &restore->backup.contents;
    struct node_list nodes;
    node_list_init(&nodes);
    enum err error = node_list_fetch(&nodes, plan->client, detail);
    plan->node_count = nodes.count;
    node_list_release(&nodes);
    if (error == ERR_OK)
        error = fetch_existing(plan, detail);
    if (error == ERR_OK && restore_is_whole(restore))
        error = check_cluster_empty(plan, detail);
    plan->needed = memory_zeroed(contents->count + 1, sizeof *plan->needed);
    for (size_t i = 0; i < contents->count && error == ERR_OK; i++)
        if (restore->destinations[i] != NULL)
            error = plan_keyspace(plan, &contents->items[i], restore->destinations[i], detail);
    return error;
}

// --- creating

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// Returns 0 for an automatic minimum, because its saved value suits only the source cluster.
static uint64_t minimum_of(const json_t *saved, uint64_t nodes)
{
    uint64_t copies = strcmp(text_of(saved, "strategy"), "full") == 0
                          ? nodes
                          : least(nodes, members_number(saved, "replication_factor"));
    return is_set(saved, "min_in_sync_auto") ? 0
                                             : least(members_number(saved, "min_in_sync"), copies);
}

// Returns the keyspace's settings from the backup, with the replica counts lowered if the
// destination cluster has too few nodes for them.
static struct keyspace_settings settings_of(const struct plan *plan, const struct needed *needed)
{
    const json_t *saved = needed->settings;
    uint64_t nodes = plan->node_count;
    if (is_strong(saved))
        return (struct keyspace_settings){
            .strategy = text_of(saved, "strategy"),
            .replication_factor =
                least(members_number(saved, "replication_factor"),
                      nodes > REPLICATION_FACTOR_DEFAULT ? nodes : REPLICATION_FACTOR_DEFAULT),
            .min_in_sync = minimum_of(saved, nodes),
            .primaries = json_string_value(json_object_get(saved, "primaries"))};
    return (struct keyspace_settings){.mode = text_of(saved, "mode"),
                                      .is_family = needed->is_family,
                                      .is_signed = is_set(saved, "signed"),
                                      .is_first_wins = is_set(saved, "first_wins"),
                                      .is_paused = is_set(saved, "first_wins"),
                                      .rumor_k = members_number(saved, "rumor_k"),
                                      .rumor_ms = members_number(saved, "rumor_ms"),
                                      .anti_entropy_ms = members_number(saved, "anti_entropy_ms"),
                                      .audit_ms = members_number(saved, "audit_ms"),
                                      .retention_ms = members_number(saved, "retention_ms"),
                                      .outcome_retention_ms =
                                          members_number(saved, "outcome_retention_ms"),
                                      .stability_ms = members_number(saved, "stability_ms")};
}

// report_differences tells the user if the cluster refuses the keyspace's database number.
static enum err create_numbered(struct plan *plan, const struct needed *needed,
                                struct keyspace_settings settings, struct errmsg *detail)
{
    settings.database = needed->database.value;
    enum err error = keyspace_create(plan->client, needed->name, &settings, NULL, detail);
    if (settings.database == 0 || (error != ERR_EXISTS && !cluster_settings_is_refusal(error)))
        return error;
    settings.database = 0;
    return keyspace_create(plan->client, needed->name, &settings, NULL, detail);
}

// Creates the keyspace, or applies the backup's settings to an existing empty strong keyspace.
static enum err apply(struct plan *plan, const struct needed *needed, struct errmsg *detail)
{
    const json_t *existing = find_existing(plan, needed->name);
    if (needed->inherited != NULL)
        return restore_lineage_create(plan->restore, needed->inherited, detail);
    struct keyspace_settings settings = settings_of(plan, needed);
    if (existing == NULL)
        return create_numbered(plan, needed, settings, detail);
    if (needed->holds_keys || !is_strong(existing) || settings.strategy == NULL)
        return ERR_OK;
    bool is_same = strcmp(text_of(existing, "strategy"), settings.strategy) == 0 &&
                   members_number(existing, "replication_factor") == settings.replication_factor &&
                   (settings.min_in_sync == 0 ||
                    (members_number(existing, "min_in_sync") == settings.min_in_sync &&
                     !is_set(existing, "min_in_sync_auto"))) &&
                   (settings.primaries == NULL ||
                    strcmp(text_of(existing, "primaries"), settings.primaries) == 0);
    enum err error =
        is_same ? ERR_OK : keyspace_change(plan->client, needed->name, &settings, NULL, detail);
    // report_differences tells the user if the cluster rejected the keyspace's new settings.
    return cluster_settings_is_refusal(error) ? ERR_OK : error;
}

// Fetches the id that the next new keyspace will get. It is 0 for a scoped token, which can neither
// read the id nor create a keyspace.
static enum err fetch_next_id(struct plan *plan, uint64_t *next, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error =
        client_ask_json(plan->client, METHOD_GET, "/v1/counters", NULL, &answer, detail);
    *next = members_number(answer, "next_keyspace_id");
    json_decref(answer);
    return error == ERR_FORBIDDEN ? ERR_OK : error;
}

static enum err skip_ids(struct plan *plan, uint64_t *next, uint64_t id, struct errmsg *detail)
{
    if (id <= *next)
        return ERR_OK;
    *next = id;
    enum err error = cluster_settings_raise(plan->client, "next_keyspace_id", id, detail);
    // report_differences tells the user if a keyspace gets a different id.
    return cluster_settings_is_refusal(error) ? ERR_OK : error;
}

// Creates the keyspaces. The cluster assigns ids in increasing order, so keyspaces that can keep
// their ids from the backup go first, sorted by id. The others get ids that the source cluster
// never used. The id is the default database number, so a reused id could send a Redis client to
// the wrong keyspace.
static enum err apply_all(struct plan *plan, struct errmsg *detail)
{
    const struct restore *restore = plan->restore;
    uint64_t next;
    enum err error = fetch_next_id(plan, &next, detail);
    size_t first_kept = 0;
    while (first_kept < plan->count && plan->needed[first_kept].id < next)
        first_kept++;
    for (size_t i = first_kept; i < plan->count && error == ERR_OK; i++) {
        bool is_new = find_existing(plan, plan->needed[i].name) == NULL;
        error = is_new ? skip_ids(plan, &next, plan->needed[i].id, detail) : ERR_OK;
        if (error == ERR_OK)
            error = apply(plan, &plan->needed[i], detail);
        next += is_new;
    }
    if (error == ERR_OK && restore_is_whole(restore))
        error = skip_ids(plan, &next, members_number(restore->backup.cluster, "next_keyspace_id"),
                         detail);
    for (size_t i = 0; i < first_kept && error == ERR_OK; i++)
        error = apply(plan, &plan->needed[i], detail);
    return error;
}

static const char *const option_names[] = {"eviction",       "pipeline_order", "preferred_node",
                                           "preferred_zone", "key_index",      "pops"};

static enum err set_option(struct client *client, const char *keyspace, const char *name,
                           json_t *value, struct errmsg *detail)
{
    struct keyspace_settings settings = {.options = json_pack("{sO}", name, value)};
    enum err error = keyspace_change(client, keyspace, &settings, NULL, detail);
    json_decref(settings.options);
    return error;
}

// A keyspace can be above its limit when it is backed up, so it has none while it is restored.
static enum err lift_size_limit(struct plan *plan, const struct needed *needed,
                                struct errmsg *detail)
{
    uint64_t current = members_number(find_existing(plan, needed->name), SIZE_LIMIT);
    bool keeps_current = needed->holds_keys || !members_have(needed->settings, SIZE_LIMIT);
    uint64_t wanted = keeps_current ? current : members_number(needed->settings, SIZE_LIMIT);
    json_t *none = json_integer(0);
    enum err error =
        current != 0 ? set_option(plan->client, needed->name, SIZE_LIMIT, none, detail) : ERR_OK;
    json_decref(none);
    if (cluster_settings_is_refusal(error))
        return ERR_OK;
    if (wanted != 0)
        members_put_number(plan->restore->size_limits, needed->name, wanted);
    return error;
}

void restore_size_limits(struct restore *restore)
{
    const char *name;
    json_t *bytes;
    json_object_foreach(restore->size_limits, name, bytes)
    {
        struct errmsg why = {""};
        if (set_option(&restore->session->client, name, SIZE_LIMIT, bytes, &why) != ERR_OK)
            omissions_add(restore->omissions,
                          "the size limit of keyspace '%s' (%s); run 'brusio keyspaces change %s "
                          "--size-limit %" JSON_INTEGER_FORMAT "'",
                          name, why.text, name, json_integer_value(bytes));
    }
}

// In a backup from before redelivery was the default, `once` does not show a choice.
static bool is_former_default(const struct plan *plan, const char *name, const json_t *saved)
{
    return strcmp(name, "pops") == 0 && slice_equal(slice_of_json(saved), slice_of_text("once")) &&
           strverscmp(text_of(plan->restore->backup.cluster, "release"), "0.8") < 0;
}

static bool is_setting_met(const struct plan *plan, const char *name, const json_t *saved,
                           const json_t *now)
{
    return saved == NULL || now == NULL || json_equal(saved, now) ||
           is_former_default(plan, name, saved);
}

// Sets each option with a request of its own, so that one that the cluster rejects, such as a node
// that it does not have, does not hold back the others. report_differences tells the user.
static enum err apply_options(struct plan *plan, const struct needed *needed, struct errmsg *detail)
{
    const json_t *existing = find_existing(plan, needed->name);
    for (size_t i = 0; i < sizeof option_names / sizeof *option_names; i++) {
        json_t *saved = json_object_get(needed->settings, option_names[i]);
        const json_t *now = json_object_get(existing, option_names[i]);
        if (needed->holds_keys || is_setting_met(plan, option_names[i], saved, now))
            continue;
        enum err error = set_option(plan->client, needed->name, option_names[i], saved, detail);
        if (error != ERR_OK && !cluster_settings_is_refusal(error))
            return error;
    }
    return ERR_OK;
}

static struct database_number present_database(const struct plan *plan, const struct needed *needed)
{
    return keyspace_database_of(find_existing(plan, needed->name), plan->existing);
}

static bool has_other_number(const struct plan *plan, const struct needed *needed)
{
    struct database_number present = present_database(plan, needed);
    return needed->database.is_set && present.is_set && present.value != needed->database.value;
}

// An inherited keyspace was created without its number. One that existed before keeps its own,
// because applications may have selected it.
static enum err renumber_inherited(struct plan *plan, const struct needed *needed,
                                   struct errmsg *detail)
{
    const struct keyspace_settings settings = {.database = needed->database.value};
    if (needed->inherited == NULL || !has_other_number(plan, needed))
        return ERR_OK;
    enum err error = keyspace_change(plan->client, needed->name, &settings, NULL, detail);
    return error == ERR_EXISTS || cluster_settings_is_refusal(error) ? ERR_OK : error;
}

// --- reporting

static void report_setting(struct plan *plan, const struct needed *needed, const json_t *actual,
                           const char *name)
{
    const json_t *saved = json_object_get(needed->settings, name);
    const json_t *now = json_object_get(actual, name);
    if (is_setting_met(plan, name, saved, now))
        return;
    char *saved_text = json_dumps(saved, JSON_ENCODE_ANY);
    char *now_text = json_dumps(now, JSON_ENCODE_ANY);
    CHECK(saved_text != NULL && now_text != NULL);
    omissions_add(plan->restore->omissions, "%s of keyspace '%s': it was %s and is %s here", name,
                  needed->name, saved_text, now_text);
    free(saved_text);
    free(now_text);
}

static void report_differences(struct plan *plan, const struct needed *needed)
{
    static const char *const names[] = {
        "strategy",     "replication_factor",  "primaries", "rumor_k",
        "rumor_ms",     "anti_entropy_ms",     "audit_ms",  "retention_ms",
        "stability_ms", "outcome_retention_ms"};
    const json_t *actual = find_existing(plan, needed->name);
    if (has_other_number(plan, needed))
        omissions_add(plan->restore->omissions,
                      "the Redis database number of keyspace '%s': it was %" PRIu32
                      " and is %" PRIu32 " here",
                      needed->name, needed->database.value, present_database(plan, needed).value);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        report_setting(plan, needed, actual, names[i]);
    if (!is_set(needed->settings, "min_in_sync_auto"))
        report_setting(plan, needed, actual, "min_in_sync");
    for (size_t i = 0; i < sizeof option_names / sizeof *option_names; i++)
        report_setting(plan, needed, actual, option_names[i]);
    if (needed->holds_keys)
        report_setting(plan, needed, actual, SIZE_LIMIT);
    if (is_set(needed->settings, CONTENT_OMITTED) && needed->inherited == NULL)
        omissions_add(
            plan->restore->omissions,
            "the contents of signed keyspace '%s': its signatures are not valid in this cluster",
            needed->name);
}

// Returns why single keys cannot be restored into the destination, or NULL if they can.
static const char *obstacle_to_match(const struct plan *plan, const struct content *content,
                                     const char *destination)
{
    if (content->is_signed)
        return "its items are signed";
    return !has_family_for(plan, destination) && find_existing(plan, destination) == NULL
               ? "it does not exist in this cluster"
               : NULL;
}

enum err restore_select_existing(struct restore *restore, struct errmsg *detail)
{
    struct plan plan = {.restore = restore, .client = &restore->session->client};
    enum err error = fetch_existing(&plan, detail);
    for (size_t i = 0; i < restore->backup.contents.count && error == ERR_OK; i++) {
        const char *name = restore->destinations[i];
        const char *obstacle =
            name != NULL ? obstacle_to_match(&plan, &restore->backup.contents.items[i], name)
                         : NULL;
        if (obstacle == NULL)
            continue;
        restore->destinations[i] = NULL;
        if (options_have(&restore->session->options, OPTION_KEYSPACE))
            error = errmsg_set(detail, ERR_ILLEGAL,
                               "cannot restore single keys into '%.100s', because %s; restore it "
                               "without --match and --if-absent",
                               name, obstacle);
        else
            omissions_add(restore->omissions, "keyspace '%s': %s", name, obstacle);
    }
    json_decref(plan.existing);
    return error;
}

enum err restore_check_rename(struct restore *restore, struct errmsg *detail)
{
    const struct contents *contents = &restore->backup.contents;
    const char *destination = restore->destinations[0];
    struct plan plan = {.restore = restore, .client = &restore->session->client};
    if (options_have(&restore->session->options, OPTION_AS) || destination == NULL ||
        strcmp(destination, contents->items[0].name) == 0)
        return ERR_OK;
    const char *saved = contents->items[0].name;
    bool holds = false;
    enum err error = json_is_false(json_object_get(restore->backup.cluster, "whole"))
                         ? ERR_OK
                         : holds_keys(&plan, destination, &holds, detail);
    if (holds)
        return errmsg_set(detail, ERR_NOT_FOUND,
                          "the backup does not contain keyspace '%.100s', but only '%.100s'; to "
                          "restore that into '%.100s', pass '--keyspace %.100s --as %.100s'",
                          destination, saved, destination, saved, destination);
    if (error == ERR_OK)
        fprintf(stderr, "brusio: restoring the backup's keyspace '%s' as '%s'\n", saved,
                destination);
    return error;
}

enum err restore_check_keyspaces(struct restore *restore, struct errmsg *detail)
{
    struct plan plan = {.restore = restore, .client = &restore->session->client};
    enum err error = make_plan(&plan, detail);
    json_decref(plan.existing);
    free(plan.needed);
    return error;
}

enum err restore_keyspaces(struct restore *restore, struct errmsg *detail)
{
    struct plan plan = {.restore = restore, .client = &restore->session->client};
    enum err error = make_plan(&plan, detail);
    if (error == ERR_OK)
        error = restore_lineage_begin(restore, detail);
    plan_inherited(&plan, restore_lineage_keyspaces(restore));
    if (error == ERR_OK)
        error = apply_all(&plan, detail);
    if (error == ERR_OK)
        error = fetch_existing(&plan, detail);
    for (size_t i = 0; i < plan.count && error == ERR_OK; i++)
        error = apply_options(&plan, &plan.needed[i], detail);
    for (size_t i = 0; i < plan.count && error == ERR_OK; i++)
        error = renumber_inherited(&plan, &plan.needed[i], detail);
    if (error == ERR_OK)
        error = fetch_existing(&plan, detail);
    for (size_t i = 0; i < plan.count && error == ERR_OK; i++)
        report_differences(&plan, &plan.needed[i]);
    for (size_t i = 0; i < plan.count && error == ERR_OK; i++)
        error = lift_size_limit(&plan, &plan.needed[i], detail);
    json_decref(plan.existing);
    free(plan.needed);
    return error;
}
