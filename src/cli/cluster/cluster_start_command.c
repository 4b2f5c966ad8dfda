#include "base/check.h"
#include "base/percent.h"
#include "cli/util/advice.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_return.h"
#include "cli/cluster/cluster_sharing.h"
#include "cli/cluster/cluster_start.h"
#include "cli/cluster/cluster_watch.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static bool any_runs(const struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        if (process_running(&cluster->file.nodes[i].process))
            return true;
    }
    return false;
}

// The address of the page. On a terminal it signs the browser in by the token behind its #, which
// no browser sends; anywhere else it could end up in a log.
static void print_page(const struct session *session, const struct cluster *cluster)
{
    const struct cluster_file_node *node = cluster->file.nodes;
    while (!process_running(&node->process))
        node++;
    char path[FILE_PATH_BYTES_MAX];
    char token[SECRET_BYTES_MAX];
    struct errmsg detail;
    struct buf part;
    buf_init(&part, 3 * SECRET_BYTES_MAX);
    if (session->output.terminal &&
        file_path(path, &detail, "%s/token", cluster->directory) == ERR_OK &&
        file_read_secret(token, path, &detail) == ERR_OK)
        percent_append(&part, slice_of_text(token));
    printf("Open this in a browser:  http://127.0.0.1:%u/%s%.*s\n\n", node->http_port,
           part.length > 0 ? "#token=" : "", (int)part.length,
           part.length > 0 ? (const char *)part.bytes : "");
    buf_release(&part);
    cluster_sharing_print(&cluster->file);
}

static void print_sentinels(const struct cluster_file *file)
{
    unsigned count = 0;
    for (size_t i = 0; i < file->node_count; i++)
        if (file->nodes[i].sentinel_port > 0)
            printf("%s127.0.0.1:%u", count++ == 0 ? "Sentinels: " : ", ",
                   file->nodes[i].sentinel_port);
    if (count > 0)
        printf("\n");
}

static void print_redis(const struct cluster *cluster)
{
    unsigned port = cluster->file.nodes[0].redis_port;
    char path[FILE_PATH_BYTES_MAX];
    struct buf text;
    if (port == 0 || file_path(path, NULL, "%s/token", cluster->directory) != ERR_OK)
        return;
    buf_init(&text, ADVICE_BYTES_MAX);
    advice_quote(&text, path);
    printf("REDISCLI_AUTH=$(cat %.*s) redis-cli -p %u\n", (int)text.length,
           (const char *)text.bytes, port);
    buf_release(&text);
}

static void print_started(const struct session *session, const struct cluster *cluster, bool whole)
{
    if (!session->output.json && any_runs(cluster))
        print_page(session, cluster);
    cluster_commands_print(session, cluster);
    if (session->output.json || !whole)
        return;
    struct buf text;
    buf_init(&text, ADVICE_BYTES_MAX);
    advice_add(&text, cluster->directory, "put greeting hello");
    printf("\n"
           "Every node serves requests. The token is in ");
    output_printable(stdout, slice_of_text(cluster->directory));
    printf("/token; try:\n%.*s\n", (int)text.length, (const char *)text.bytes);
    print_redis(cluster);
    print_sentinels(&cluster->file);
    buf_release(&text);
}

static enum exit_code start_new(const struct session *session, struct cluster *cluster)
{
    struct errmsg detail = {0};
    enum err e = cluster_start_new(cluster, session, &detail);
    cluster_unlock(cluster);
    if (e == ERR_INVALID)
        return session_usage(session, "%s", detail.text);
    return e == ERR_OK ? EXIT_CODE_OK : session_fail(session, e, &detail);
}

static enum exit_code start_again(const struct session *session, struct cluster *cluster)
{
    struct errmsg detail = {0};
    enum err e = cluster_load(cluster, &detail);
    if (e == ERR_OK)
        e = cluster_start_compare(cluster, &session->options, &detail);
    if (e == ERR_OK)
        e = cluster_start_change(cluster, &session->options, &detail);
    if (e == ERR_MISMATCH)
        return session_usage(session, "%s", detail.text);
    // Those of its nodes that run already have none until they are started again.
    if (options_have(&session->options, OPTION_REDIS_PORT))
        cluster->file.redis_port = (unsigned)session->options.number[OPTION_REDIS_PORT];
    if (options_have(&session->options, OPTION_SENTINEL_PORT))
        cluster->file.sentinel_port = (unsigned)session->options.number[OPTION_SENTINEL_PORT];
    return e == ERR_OK ? cluster_return_all(session, cluster) : session_fail(session, e, &detail);
}

static enum exit_code run(const struct session *session, struct cluster *cluster)
{
    struct errmsg detail = {0};
    enum err e = cluster_lock(cluster, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    bool exists = cluster_start_exists(cluster);
    enum exit_code code = exists ? start_again(session, cluster) : start_new(session, cluster);
    cluster_unlock(cluster);
    // Nodes of a cluster that exists serve without those that do not.
    if (code != EXIT_CODE_OK && !(exists && code == EXIT_CODE_FAILED && any_runs(cluster)))
        return code;
    print_started(session, cluster, code == EXIT_CODE_OK);
    if (!options_have(&session->options, OPTION_FOREGROUND))
        return code == EXIT_CODE_OK ? session_finish(session) : code;
    if (!session->output.json)
        printf("Ctrl-C stops all nodes.\n");
    fflush(stdout);
    e = cluster_watch(cluster, session, &detail);
    return e == ERR_OK ? code : session_fail(session, e, &detail);
}

enum exit_code cluster_start_command(struct session *session)
{
    if (options_have(&session->options, OPTION_SENTINEL_PORT) &&
        !options_have(&session->options, OPTION_REDIS_PORT))
        return session_usage(session, "--sentinel-port requires --redis-port");
    const char *directory = session->options.text[OPTION_DIR];
    directory = directory != NULL ? directory : getenv("BRUSIO_DIR");
    if (directory == NULL || directory[0] == '\0')
        return session_usage(session, "specify the cluster's directory with --dir DIR");
    bool made = mkdir(directory, 0700) == 0;
    struct errmsg detail = {0};
    if (!made && errno != EEXIST) {
        errmsg_set(&detail, ERR_IO, "cannot create the directory %.300s: %s", directory,
                   strerror(errno));
        return session_fail(session, ERR_IO, &detail);
    }
    interrupt_init();
    struct cluster *cluster = memory_zeroed(1, sizeof *cluster);
    enum err e = cluster_init(cluster, directory, &detail);
    enum exit_code code = e == ERR_OK ? run(session, cluster) : session_fail(session, e, &detail);
    free(cluster);
    // Only an empty one goes: a start that came to nothing leaves nothing but logs.
    if (made && code != EXIT_CODE_OK)
        rmdir(directory);
    return code;
}
