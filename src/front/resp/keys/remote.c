#include "front/resp/keys/remote.h"

#include "base/check.h"
#include "core/executor/runner.h"
#include "front/resp/connection/remote_view.h"

#include <stdlib.h>

enum {
    PROMPT_ATTEMPTS = 3, // attempts that are made without delay; later ones wait briefly first
    CONFLICTS_US_MAX = 30 * 1000 * 1000
};

struct remote {
    struct slice program;
    struct slice resolved;
    client_respond *respond;
    struct remote_view view;
    size_t next; // the next key to read
    size_t base; // index of the first key in the current round of concurrent reads
    size_t read_bytes;
    enum err error;
    struct writer results; // the reply to send if the writes succeed
    unsigned attempts;
    uint64_t began_us;
};

// --- which commands can run

static bool is_one_of(struct slice name, const char *const *names)
{
    while (*names != NULL && !argument_is(name, *names))
        names++;
    return *names != NULL;
}

static bool has_option(struct arguments arguments, const char *const *options)
{
    for (size_t i = 3; i < arguments.count; i++)
        if (is_one_of(arguments.items[i], options))
            return true;
    return false;
}

static bool is_set_without(struct arguments arguments, const char *const *options)
{
    return argument_is(arguments.items[0], "set") && !has_option(arguments, options);
}

// Whether the command's effect and reply do not depend on the keys' current state.
static bool is_blind(struct arguments arguments)
{
    static const char *const names[] = {"mset", "psetex", "setex", NULL};
    static const char *const options[] = {"get", "ifeq", "ifne", "keepttl", "nx", "xx", NULL};
    return is_one_of(arguments.items[0], names) || is_set_without(arguments, options);
}

// Returns whether a write command is safe in an optimistic (eventually consistent) keyspace. It is
// safe if it writes one key and depends at most on whether that key exists. Any other write could
// lose a concurrent update.
static bool suits_optimistic(struct arguments arguments)
{
    static const char *const names[] = {"psetex", "restore", "setex", "setnx", NULL};
    static const char *const without_options[] = {"delex", "getex", NULL};
    static const char *const options[] = {"get", "ifeq", "ifne", "keepttl", NULL};
    return is_one_of(arguments.items[0], names) || is_set_without(arguments, options) ||
           (is_one_of(arguments.items[0], without_options) && arguments.count == 2);
}

static void refuse_optimistic(struct client *client, uint32_t keyspace, const char *what)
{
    writer_error(&client->out, "ERR '%s' is optimistic: such keyspaces do not support %s",
                 cluster_map_optimistic(host_map(client->resp->host), keyspace)->name, what);
}

void remote_refuse_transaction(struct client *client, uint32_t keyspace)
{
    refuse_optimistic(client, keyspace, "transactions or atomic multi-key commands");
}

bool remote_admit(struct client *client, const struct command *command, uint32_t keyspace)
{
    struct key_iterator keys = command_keys(command, client->arguments);
    struct slice key;
    while (key_iterator_next(&keys, &key))
        if (!client_check_key(client, keyspace, key))
            return false;
    if ((command->flags & PORTABLE) == 0)
        refuse_optimistic(client, keyspace, "scripts or types other than strings");
    else if ((command->flags & WRITES) == 0 || suits_optimistic(client->arguments))
        return true;
    else if (command->keys.last != command->keys.first)
        remote_refuse_transaction(client, keyspace);
    else
        refuse_optimistic(client, keyspace, "read-modify-write commands");
    return false;
}

// --- the end

static void end_remote(void *work)
{
    struct remote *remote = work;
    remote_view_release(&remote->view);
    buf_release(&remote->results.bytes);
    free(remote);
}

static void finish(struct client *client, enum err error)
{
    struct remote *remote = client->task.work;
    struct reply reply = {.error = error};
    if (error == ERR_OK)
        reply.value = buf_slice(&remote->results.bytes);
    remote->respond(client, 0, &reply);
    client_end_work(client);
}

// --- committing

static void read_keys(struct client *client);

static bool is_first_wins(const struct client *client, uint32_t keyspace)
{
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic(host_map(client->resp->host), keyspace);
    return optimistic != NULL && optimistic->is_first_wins;
}

// The Redis protocol cannot call a write tentative, so a conditional one succeeds only if it is
// final. Returns whether the command has failed for lack of an outcome.
static bool fail_without_outcome(struct client *client, const struct reply *reply)
{
    struct remote *remote = client->task.work;
    bool is_tentative = reply->error == ERR_OK && !reply->is_stable;
    if (remote->view.count == 0 || !is_first_wins(client, remote->view.keyspace) ||
        (!is_tentative && reply->error != ERR_CUT_OFF))
        return false;
    buf_clear(&remote->results.bytes);
    size_t start = result_begin(&remote->results.bytes);
    if (is_tentative)
        writer_error(&remote->results,
                     "ERR the primary has not decided this conditional write in time, and it may "
                     "still take effect: read the key before you retry");
    else
        writer_error(&remote->results,
                     "CLUSTERDOWN no primary can decide this conditional write, so nothing was "
                     "written: retry later, or write tentatively over HTTP");
    result_end(&remote->results.bytes, start, &(struct result){.kind = RESULT_REPLY});
    finish(client, ERR_OK);
    return true;
}

static void respond_commit(struct client *client, unsigned place, const struct reply *reply)
{
    struct remote *remote = client->task.work;
    bool is_conflict = reply->error == ERR_MISMATCH || reply->error == ERR_NOT_FOUND;
    (void)place;
    if (fail_without_outcome(client, reply))
        return;
    if (!is_conflict || remote->view.count == 0) {
        finish(client, reply->error);
    } else if (resp_now_us(client->resp) - remote->began_us > CONFLICTS_US_MAX) {
        finish(client, ERR_TIMEOUT);
    } else {
        remote->next = remote->read_bytes = 0;
        client_then(client, read_keys);
        if (remote->attempts > PROMPT_ATTEMPTS)
            client_delay(client);
    }
}

static void submit_write(struct client *client)
{
    struct remote *remote = client->task.work;
    struct request request = *remote->view.write;
    if (remote->view.count > 0)
        request.item.condition = remote->view.keys[0].exists ? CONDITION_PRESENT : CONDITION_ABSENT;
    request.outcome_wait = OUTCOME_WAIT_ALWAYS;
    client_submit(client, 0, &request, respond_commit);
}

static void run_command(struct client *client)
{
    struct remote *remote = client->task.work;
    struct resp *resp = client->resp;
    struct buf *results = &remote->results.bytes;
    buf_clear(results);
    remote->attempts++;
    remote_view_begin(&remote->view, &resp->txn, &resp->rng, resp_utc_ms(resp));
    struct request request = {
        .kind = REQUEST_RUN, .value = remote->program, .run.resolved = remote->resolved};
    enum err error = runner_run(&resp->commands, &resp->txn, &request);
    buf_append_slice(results, buf_slice(&resp->txn.output));
    if (error == ERR_OK && remote->view.write != NULL)
        submit_write(client);
    else
        finish(client, error);
}

// --- reading

static void respond_read(struct client *client, unsigned place, const struct reply *reply)
{
    struct remote *remote = client->task.work;
    remote->read_bytes += reply->value.length;
    enum err error = remote->read_bytes > client->resp->memory->shares[SHARE_READ]
                         ? ERR_TOO_LARGE
                         : remote_view_store(&remote->view, remote->base + place, reply);
    if (error != ERR_OK)
        remote->error = error;
}

static void read_keys(struct client *client)
{
    struct remote *remote = client->task.work;
    struct request request = {.kind = REQUEST_READ, .keyspace = remote->view.keyspace};
    if (remote->error != ERR_OK) {
        finish(client, remote->error);
        return;
    }
    if (remote->next == remote->view.count) {
        run_command(client);
        return;
    }
    remote->base = remote->next;
    client_then(client, read_keys);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && remote->next < remote->view.count; i++) {
        request.key = remote->view.keys[remote->next++].text;
        client_submit(client, i, &request, respond_read);
    }
}

// Adds the keys that the command reads to the view.
static void collect_keys(struct resp *resp, struct remote *remote)
{
    struct cursor in = cursor_of(remote->program);
    struct slice key;
    (void)program_read_header(&in);
    struct arguments arguments = program_read_command(&in, &resp->arguments);
    CHECK(arguments.count > 0 && cursor_left(&in) == 0);
    struct cursor resolved = cursor_of(remote->resolved);
    struct key_iterator keys = command_keys(program_read_resolved(&resolved), arguments);
    while (!is_blind(arguments) && key_iterator_next(&keys, &key))
        remote_view_add(&remote->view, key);
    remote_view_sort(&remote->view);
}

void remote_run(struct client *client, uint32_t keyspace, struct slice program,
                struct slice resolved, client_respond *respond)
{
    struct resp *resp = client->resp;
    struct remote *remote = memory_new(sizeof *remote);
    *remote = (struct remote){.program = program,
                              .resolved = resolved,
                              .respond = respond,
                              .began_us = resp_now_us(resp)};
    remote_view_init(&remote->view, keyspace);
    writer_init(&remote->results);
    client->task.work = remote;
    client->task.end_work = end_remote;
    collect_keys(resp, remote);
    read_keys(client);
}
