#include "prog/brusio/recover_voters.h"

#include "base/number.h"
#include "base/check.h"
#include "cli/util/advice.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_survivors.h"
#include "prog/offline/offline_voter.h"
#include "prog/offline/saved_copy.h"

#include <stdlib.h>
#include <unistd.h>

enum { NODES_TEXT_BYTES = 256, LOSSES_TEXT_BYTES = 300, ANSWER_BYTES = 16, NODE_ID_DIGITS = 3 };

struct rescue {
    const struct session *session;
    struct cluster *cluster; // of --dir, locked; NULL when the directories were named
    const char *directories[CLUSTER_NODES_MAX];
    unsigned directory_count;
    char paths[CLUSTER_NODES_MAX][FILE_PATH_BYTES_MAX]; // of `cluster`
    cluster_destroyed destroyed;
    struct recovery_request request;
    struct recovery_survivor *survivors;
    struct offline_voter *voters[NODES_MAX];
    struct recovery recovery;
};

// "1, 2 and 5"; "none" for nobody.
static const char *nodes_text(node_set nodes, char out[NODES_TEXT_BYTES])
{
    size_t length = 0;
    unsigned left = node_set_count(nodes);
    snprintf(out, NODES_TEXT_BYTES, "none");
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        left--;
        length += (size_t)snprintf(out + length, NODES_TEXT_BYTES - length, "%u%s", id,
                                   left > 1    ? ", "
                                   : left == 1 ? " and "
                                               : "");
        CHECK(length < NODES_TEXT_BYTES);
    }
    return out;
}

// "1,2,5" as a set of nodes.
static bool parse_nodes(const char *text, node_set *out)
{
    *out = 0;
    for (;;) {
        char number[NODE_ID_DIGITS + 1] = "";
        uint64_t id;
        size_t length = strcspn(text, ",");
        if (length > NODE_ID_DIGITS)
            return false;
        memcpy(number, text, length);
        if (!number_parse(number, 1, NODES_MAX, &id))
            return false;
        *out |= node_bit((node_id)id);
        if (text[length] == '\0')
            return true;
        text += length + 1;
    }
}

static enum err open_survivors(struct rescue *rescue, struct errmsg *detail)
{
    for (unsigned i = 0; i < rescue->directory_count; i++) {
        enum err error = offline_voter_open(rescue->directories[i], &rescue->voters[i], detail);
        if (error == ERR_OK)
            error = offline_voter_read(rescue->voters[i], &rescue->survivors[i], detail);
        if (error != ERR_OK)
            return error;
        rescue->request.survivor_count++;
    }
    return ERR_OK;
}

// --- what cannot be done

static const char *losses_text(const struct recovery *recovery, char out[LOSSES_TEXT_BYTES])
{
    size_t length = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < recovery->map.keyspace_count && length < LOSSES_TEXT_BYTES; i++)
        if (recovery->lost_slots[i] > 0)
            length += (size_t)snprintf(out + length, LOSSES_TEXT_BYTES - length,
                                       "%s%u of %u in keyspace '%s'", length > 0 ? ", " : "",
                                       recovery->lost_slots[i], SLOTS,
                                       recovery->map.keyspaces[i].keyspace.name);
    return out;
}

static enum err describe_survivor(const struct rescue *rescue, struct errmsg *detail)
{
    const char *directory = rescue->directories[rescue->recovery.survivor];
    switch (rescue->recovery.verdict) {
    case RECOVERY_FOREIGN:
        return errmsg_set(detail, ERR_FOREIGN,
                          "%.200s belongs to a different cluster than the other directories",
                          directory);
    case RECOVERY_REPEATED:
        return errmsg_set(detail, ERR_INVALID,
                          "%.200s is a copy of another given directory: give each node only once",
                          directory);
    case RECOVERY_DIVIDED:
        return errmsg_set(
            detail, ERR_FOREIGN,
            "%.200s and an earlier directory hold different cluster maps with the same epoch: "
            "two parts of the cluster were recovered separately. Choose one part, and rejoin the "
            "other part's nodes as new nodes",
            directory);
    case RECOVERY_STRANGER:
        return errmsg_set(
            detail, ERR_FOREIGN,
            "the node in %.200s is not a member according to the newest cluster map: omit it",
            directory);
    default:
        return errmsg_set(
            detail, ERR_FOREIGN,
            "%.200s is an old copy: the node has restarted since the copy was made. Give the "
            "current directory, or list the node in --destroyed",
            directory);
    }
}

// The whole way for a local cluster: what follows this command in a line of commands is not run.
static void advise(const struct rescue *rescue, const char *what, bool accept_loss)
{
    const struct session *session = rescue->session;
    if (rescue->cluster == NULL || session->output.json)
        return;
    struct buf text;
    buf_init(&text, ADVICE_BYTES_MAX);
    buf_append_format(&text, "%s:\n", what);
    advice_recover(&text, rescue->cluster->directory, session->options.text[OPTION_DESTROYED],
                   node_set_count(rescue->request.destroyed), accept_loss);
    fprintf(stderr, "%.*s\n", (int)text.length, (const char *)text.bytes);
    buf_release(&text);
}

static enum err describe(const struct rescue *rescue, struct errmsg *detail)
{
    const struct recovery *recovery = &rescue->recovery;
    char nodes[NODES_TEXT_BYTES];
    char losses[LOSSES_TEXT_BYTES];
    nodes_text(recovery->nodes, nodes);
    switch (recovery->verdict) {
    case RECOVERY_UNKNOWN:
        return errmsg_set(detail, ERR_NOT_FOUND, "the cluster has no node %s", nodes);
    case RECOVERY_PRESENT:
        return errmsg_set(
            detail, ERR_INVALID,
            "node %s cannot be listed as destroyed, because its data directory was given", nodes);
    case RECOVERY_MISSING:
        return errmsg_set(
            detail, ERR_ILLEGAL,
            "a voter is missing: node %s. Give its data directory, or list it in --destroyed if "
            "it is permanently lost",
            nodes);
    case RECOVERY_LOSS:
        return errmsg_set(
            detail, ERR_ILLEGAL,
            "no survivor has the data of these slots in full: %s. Bring back a node that had "
            "them, or continue from the best remaining copies with --accept-loss",
            losses_text(recovery, losses));
    case RECOVERY_INCOMPLETE:
        return errmsg_set(detail, ERR_ILLEGAL,
                          "%u slots have only a copy that may be incomplete, in which collections "
                          "and transactions may be damaged. Restore a backup into a new cluster, "
                          "or use that copy by adding --accept-incomplete",
                          recovery->incomplete_total);
    case RECOVERY_EXHAUSTED:
        return errmsg_set(detail, ERR_TOO_LARGE, "the cluster has run out of epoch numbers");
    default:
        return describe_survivor(rescue, detail);
    }
}

// --- what was found, and the plan

static void print_found(const struct rescue *rescue)
{
    static const char *const titles[] = {">NODE",  "DIRECTORY", ">GENERATION",
                                         ">EPOCH", "VOTER",     "PENDING MAP"};
    const struct cluster_map *taken = &rescue->recovery.taken;
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (unsigned i = 0; i < rescue->request.survivor_count; i++) {
        const struct recovery_survivor *survivor = &rescue->survivors[i];
        const struct map_node *node = cluster_map_node_of_store(taken, survivor->identity.store_id);
        bool accepted = survivor->acceptor.accepted.counter != 0 &&
                        survivor->acceptor.base_epoch == survivor->map.epoch;
        grid_add(&grid, COLOR_NONE, "%u", node->id);
        grid_add_bytes(&grid, slice_of_text(rescue->directories[i]));
        grid_add(&grid, COLOR_NONE, "%llu", (unsigned long long)survivor->map.generation);
        grid_add(&grid, COLOR_NONE, "%llu", (unsigned long long)survivor->map.epoch);
        grid_add(&grid, COLOR_NONE, "%s", node_set_has(taken->voters, node->id) ? "yes" : "no");
        if (accepted)
            grid_add(&grid, COLOR_NONE, "epoch %llu",
                     (unsigned long long)survivor->acceptor.base_epoch + 1);
        else
            grid_add(&grid, COLOR_DIM, "none");
    }
    grid_print(&grid, &rescue->session->output);
    grid_release(&grid);
}

static void print_source(const char *keyspace, node_id id, const struct recovery_source *source)
{
    if (source->complete > 0)
        printf(
            "Keyspace '%s': %u slots continue from the complete copy of node %u, which lacks the "
            "writes made after epoch %u.\n",
            keyspace, source->complete, id, source->epoch);
    if (source->incomplete > 0)
        printf("Keyspace '%s': %u slots continue from the copy of node %u, which may be "
               "INCOMPLETE.\n",
               keyspace, source->incomplete, id);
    if (source->empty > 0)
        printf("Keyspace '%s': %u slots have no copy left, and start empty on node %u.\n", keyspace,
               source->empty, id);
}

static void print_sources(const struct recovery *recovery)
{
    char nodes[NODES_TEXT_BYTES];
    for (unsigned i = 0; i < recovery->map.keyspace_count; i++)
        for (node_id id = 1; id <= NODES_MAX; id++)
            print_source(recovery->map.keyspaces[i].keyspace.name, id, &recovery->sources[i][id]);
    if (recovery->overwritten != 0)
        printf("Copies that will be replaced: node %s. Each such node first saves its stores in "
               "'before-recovery-N' in its data directory.\n",
               nodes_text(recovery->overwritten, nodes));
}

static void print_plan(const struct rescue *rescue)
{
    const struct recovery *recovery = &rescue->recovery;
    const struct cluster_map *taken = &recovery->taken;
    const struct cluster_map *map = &recovery->map;
    char nodes[NODES_TEXT_BYTES];
    printf("\nNewest map: generation %llu, epoch %llu%s; voters: %s.\n",
           (unsigned long long)taken->generation, (unsigned long long)taken->epoch,
           recovery->taken_was_accepted ? " (accepted by a survivor)" : "",
           nodes_text(taken->voters, nodes));
    printf("Declared destroyed: %s.\n", nodes_text(rescue->request.destroyed, nodes));
    printf("New map: generation %llu, epoch %llu; ", (unsigned long long)map->generation,
           (unsigned long long)map->epoch);
    printf("nodes: %s; ", nodes_text(cluster_map_members(map), nodes));
    printf("voters: %s.\n", nodes_text(map->voters, nodes));
    if (recovery->absent != 0)
        printf("No data directory given, and not listed in --destroyed: node %s. If that node "
               "has a newer cluster map, the writes made under that map are lost.\n",
               nodes_text(recovery->absent, nodes));
    print_sources(recovery);
    printf("A write is lost if only destroyed nodes had acknowledged it. Never start a destroyed "
           "node on its old data again.\n");
}

// A loss is said wherever people look, whether they asked for JSON or not.
static void warn_of_loss(const struct rescue *rescue)
{
    char losses[LOSSES_TEXT_BYTES];
    if (rescue->recovery.lost_total > 0)
        fprintf(stderr,
                "brusio: LOSS ACCEPTED: no survivor has the data of these slots in full: %s\n",
                losses_text(&rescue->recovery, losses));
}

static bool is_agreed(const struct rescue *rescue)
{
    const struct session *session = rescue->session;
    char answer[ANSWER_BYTES] = "";
    if (options_have(&session->options, OPTION_YES))
        return true;
    if (session->output.json || isatty(STDIN_FILENO) != 1)
        return false;
    printf("Write the new cluster map (data directories: %u)? Type 'yes': ",
           rescue->request.survivor_count);
    fflush(stdout);
    return fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0;
}

// --- doing it

// Runs before any map is written, because a repeated recovery no longer sees the lost slots.
static enum err save_overwritten(const struct rescue *rescue, struct errmsg *detail)
{
    const struct recovery *recovery = &rescue->recovery;
    enum err error = ERR_OK;
    for (unsigned i = 0; error == ERR_OK && i < rescue->request.survivor_count; i++) {
        const struct map_node *node =
            cluster_map_node_of_store(&recovery->map, rescue->survivors[i].identity.store_id);
        if (node_set_has(recovery->overwritten, node->id))
            error = saved_copy_begin(rescue->directories[i], detail);
    }
    return error;
}

static enum err write_all(struct rescue *rescue, struct errmsg *detail)
{
    for (unsigned i = 0; i < rescue->request.survivor_count; i++) {
        struct errmsg reason = {""};
        enum err error = offline_voter_write(rescue->voters[i], &rescue->recovery.map, &reason);
        if (error != ERR_OK)
            return errmsg_set(
                detail, error,
                "%.350s. Do NOT start any node until this command succeeds: fix the cause and "
                "run it again",
                reason.text);
    }
    return ERR_OK;
}

static json_t *nodes_json(node_set nodes)
{
    json_t *array = json_array();
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        json_array_append_new(array, json_integer(id));
    return array;
}

static void print_done(const struct rescue *rescue)
{
    const struct recovery *recovery = &rescue->recovery;
    const struct cluster_map *map = &recovery->map;
    if (rescue->session->output.json) {
        output_json(json_pack(
            "{ss sI sI so so sI}", "status", "success", "generation", (json_int_t)map->generation,
            "epoch", (json_int_t)map->epoch, "voters", nodes_json(map->voters), "nodes",
            nodes_json(cluster_map_members(map)), "lost_slots", (json_int_t)recovery->lost_total));
        return;
    }
    if (rescue->cluster != NULL) {
        printf("\n"
               "Wrote the new cluster map (data directories: %u). Run 'brusio cluster start' to "
               "start these nodes, and 'brusio cluster add' to add new ones.\n",
               rescue->request.survivor_count);
        return;
    }
    printf("\n"
           "Wrote the new cluster map (data directories: %u). If you used copies, move them back "
           "to their data directories.\n"
           "Then start these nodes as usual. They serve requests after one lease period (%u ms). "
           "New nodes can then join with empty directories.\n",
           rescue->request.survivor_count, map->lease_ms);
}

static enum exit_code plan_and_write(struct rescue *rescue)
{
    const struct session *session = rescue->session;
    struct errmsg detail = {""};
    enum err error = open_survivors(rescue, &detail);
    if (error != ERR_OK) {
        enum exit_code code = session_fail(session, error, &detail);
        if (error == ERR_LOCKED)
            advise(rescue, "The nodes must be stopped first", rescue->request.accept_loss);
        return code;
    }
    recovery_compute(&rescue->request, &rescue->recovery);
    if (rescue->recovery.present != 0 && rescue->recovery.map.epoch != 0 && !session->output.json) {
        print_found(rescue);
        print_plan(rescue);
    }
    if (rescue->recovery.verdict != RECOVERY_OK) {
        enum exit_code code = session_fail(session, describe(rescue, &detail), &detail);
        if (rescue->recovery.verdict == RECOVERY_LOSS)
            advise(rescue, "To accept the loss", true);
        return code;
    }
    warn_of_loss(rescue);
    if (!is_agreed(rescue))
        return session_fail(
            session, ERR_INVALID,
            &(struct errmsg){"nothing was written: type 'yes' to confirm, or pass --yes"});
    error = save_overwritten(rescue, &detail);
    if (error == ERR_OK)
        error = write_all(rescue, &detail);
    if (error == ERR_OK && rescue->cluster != NULL)
        error = cluster_forget(rescue->cluster, rescue->destroyed, &detail);
    if (error != ERR_OK)
        return session_fail(session, error, &detail);
    print_done(rescue);
    return session_finish(session);
}

// Those that were named, or the survivors of a local cluster.
static enum exit_code find_directories(struct rescue *rescue)
{
    const struct session *session = rescue->session;
    enum exit_code code = EXIT_CODE_OK;
    for (node_id id = 1; id <= NODES_MAX; id++)
        rescue->destroyed[id] = node_set_has(rescue->request.destroyed, id);
    if (options_have(&session->options, OPTION_DIR) == (session->word_count > 0))
        return session_usage(
            session, "give either the data directories of the survivors, or a local cluster's "
                     "directory with --dir");
    rescue->directory_count = (unsigned)session->word_count;
    if (session->word_count == 0) {
        rescue->cluster = cluster_commands_open(session, true, &code);
        if (rescue->cluster == NULL)
            return code;
        rescue->directory_count =
            (unsigned)cluster_survivors(rescue->cluster, rescue->destroyed, rescue->paths);
    }
    for (unsigned i = 0; i < rescue->directory_count; i++)
        rescue->directories[i] = session->word_count > 0 ? session->words[i] : rescue->paths[i];
    return rescue->directory_count > 0
               ? EXIT_CODE_OK
               : session_usage(session, "--destroyed lists every node, so no survivor is left");
}

enum exit_code recover_voters_command(struct session *session)
{
    const struct options *options = &session->options;
    node_set destroyed;
    if (!options_have(options, OPTION_DESTROYED))
        return session_usage(session,
                             "missing --destroyed: list the nodes that are permanently lost");
    if (!parse_nodes(options->text[OPTION_DESTROYED], &destroyed))
        return session_usage(session,
                             "--destroyed must be a list of node ids such as 2,3, not '%s'",
                             options->text[OPTION_DESTROYED]);
    struct rescue *rescue = memory_zeroed(1, sizeof *rescue);
    rescue->session = session;
    rescue->request = (struct recovery_request){
        .destroyed = destroyed,
        .accept_loss = options_have(options, OPTION_ACCEPT_LOSS),
        .accept_incomplete = options_have(options, OPTION_ACCEPT_INCOMPLETE)};
    enum exit_code code = find_directories(rescue);
    if (code == EXIT_CODE_OK) {
        rescue->survivors = memory_zeroed(rescue->directory_count, sizeof *rescue->survivors);
        rescue->request.survivors = rescue->survivors;
        code = plan_and_write(rescue);
    }
    recovery_release(&rescue->recovery);
    for (unsigned i = 0; rescue->survivors != NULL && i < rescue->directory_count; i++) {
        cluster_map_release(&rescue->survivors[i].map);
        offline_voter_close(rescue->voters[i]);
    }
    if (rescue->cluster != NULL)
        cluster_commands_close(rescue->cluster);
    free(rescue->survivors);
    free(rescue);
    return code;
}
