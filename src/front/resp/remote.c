#include "front/resp/remote.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/integer.h"
#include "core/command/runner.h"
#include "front/resp/remote_view.h"
#include "model/group.h"

#include <stdlib.h>

enum {
    PROMPT_ATTEMPTS = 3, // attempts that are made without delay; later ones wait briefly first
    CONFLICTS_US_MAX = 30 * 1000 * 1000
};

struct remote {
    struct slice program;
    client_respond *respond;
    bool is_optimistic;
    bool is_multi;
    bool may_write;
    struct slice watches;
    bool watches_absent_key;
    struct remote_view view;
    size_t next; // the next key to read
    size_t base; // index of the first key in the current round of concurrent reads
    size_t read_bytes;
    enum err error;
    struct writer results; // the reply to send if the writes succeed
    unsigned attempts;
    uint64_t began_us;
    uint64_t versions; // a hash of the key versions that the previous attempt read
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
    bool is_optimistic = keyspace_mode(host_map(client->resp->host), keyspace) == MODE_OPTIMISTIC;
    struct key_iterator keys = command_keys(command, client->arguments);
    struct slice key;
    while (key_iterator_next(&keys, &key))
        if (!client_check_key(client, keyspace, key))
            return false;
    if ((command->flags & PORTABLE) == 0 && is_optimistic)
        refuse_optimistic(client, keyspace, "scripts or types other than strings");
    else if ((command->flags & PORTABLE) == 0)
        writer_error(&client->out, "ERR '%s' is not available yet: %s", command->name,
                     err_sentence(ERR_NOT_YET));
    else if (!is_optimistic || (command->flags & WRITES) == 0 ||
             suits_optimistic(client->arguments))
        return true;
    else if (command->keys.last != command->keys.first)
        remote_refuse_transaction(client, keyspace);
    else
        refuse_optimistic(client, keyspace, "conditional or read-modify-write commands");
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
    struct remote *remote = client->work;
    struct reply reply = {.error = error};
    if (error == ERR_OK)
        reply.value = buf_slice(&remote->results.bytes);
    remote->respond(client, 0, &reply);
    client_end_work(client);
}

// --- counters and APPEND

static void respond_edit(struct client *client, unsigned place, const struct reply *reply)
{
    struct remote *remote = client->work;
    size_t start = result_begin(&remote->results.bytes);
    int64_t number = 0;
    (void)place;
    (void)integer_read(reply->value, &number);
    writer_integer(&remote->results, number);
    result_end(&remote->results.bytes, start, &(struct result){.kind = RESULT_REPLY});
    finish(client, reply->error);
}

// Submits APPEND, INCR, INCRBY, DECR or DECRBY as a single read-modify-write request. Returns false
// for other commands and for invalid arguments.
static bool submit_edit(struct client *client, uint32_t keyspace, struct arguments arguments)
{
    static const char *const adding[] = {"incr", "incrby", NULL};
    static const char *const subtracting[] = {"decr", "decrby", NULL};
    char text[INTEGER_TEXT_BYTES_MAX];
    struct slice name = arguments.items[0];
    struct request request = {.kind = REQUEST_PUT, .keyspace = keyspace, .edit = EDIT_ADD};
    int64_t amount = 1;
    if (argument_is(name, "append")) {
        request.edit = EDIT_APPEND;
        request.value = arguments.items[2];
    } else if ((!is_one_of(name, adding) && !is_one_of(name, subtracting)) ||
               (arguments.count > 2 && !integer_read(arguments.items[2], &amount)) ||
               amount == INT64_MIN) {
        return false;
    } else {
        request.value =
            slice_of(text, integer_write(is_one_of(name, adding) ? amount : -amount, text));
    }
    request.key = arguments.items[1];
    client_ask(client, 0, &request, respond_edit);
    return true;
}

// --- committing

static void read_keys(struct client *client);

static void respond_commit(struct client *client, unsigned place, const struct reply *reply)
{
    struct remote *remote = client->work;
    bool is_conflict = reply->error == ERR_MISMATCH || reply->error == ERR_NOT_FOUND;
    (void)place;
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

// Makes a request conditional on the key being unchanged since it was read.
static void guard(const struct remote *remote, const struct remote_key *key,
                  struct request *request)
{
    request->condition = !key->exists            ? CONDITION_ABSENT
                         : remote->is_optimistic ? CONDITION_PRESENT
                                                 : CONDITION_STAMP;
    if (request->condition == CONDITION_STAMP)
        request->expected = key->record.stamp;
}

static void submit_write(struct client *client)
{
    struct remote *remote = client->work;
    struct cursor in = cursor_of(buf_slice(&remote->view.writes));
    struct group_part part;
    CHECK(group_part_next(&in, &part));
    if (remote->view.count > 0)
        guard(remote, &remote->view.keys[0], &part.request);
    if (remote->is_optimistic)
        part.request.now_ms = resp_utc_ms(client->resp);
    client_ask(client, 0, &part.request, respond_commit);
}

static void append_guards(const struct remote *remote, struct buf *parts)
{
    const struct group_part empty = {
        .kind = GROUP_GUARD, .request = {.kind = REQUEST_READ, .keyspace = remote->view.keyspace}};
    struct cursor watches = cursor_of(remote->watches);
    struct watch watch;
    for (size_t i = 0; i < remote->view.count; i++) {
        struct group_part part = empty;
        part.request.key = remote->view.keys[i].text;
        guard(remote, &remote->view.keys[i], &part.request);
        group_part_append(parts, &part);
    }
    while (watch_next(&watches, &watch)) {
        struct group_part part = empty;
        part.request.key = watch.key;
        part.request.condition = CONDITION_ABSENT;
        part.request.expected = watch.stamp;
        if (!watch.exists)
            group_part_append(parts, &part);
    }
}

static void submit_group(struct client *client)
{
    struct remote *remote = client->work;
    struct group_part first;
    struct buf parts;
    buf_init(&parts, VALUE_BYTES_MAX);
    append_guards(remote, &parts);
    buf_append_slice(&parts, buf_slice(&remote->view.writes));
    struct cursor in = cursor_of(buf_slice(&parts));
    if (!parts.overflown && group_part_next(&in, &first))
        client_ask(client, 0,
                   &(struct request){.kind = REQUEST_GROUP,
                                     .keyspace = remote->view.keyspace,
                                     .key = first.request.key,
                                     .value = buf_slice(&parts)},
                   respond_commit);
    else
        finish(client, ERR_TOO_LARGE);
    buf_release(&parts);
}

// Returns whether a WATCH has failed. If an attempt conflicted although the keys still have the
// same versions, a watched key that was absent must have been created and deleted again.
static bool has_failed_watch(struct remote *remote)
{
    uint64_t previous = remote->versions;
    remote->versions = 0;
    for (size_t i = 0; i < remote->view.count; i++)
        remote->versions = hash64(
            slice_of(&remote->view.keys[i].record.stamp, sizeof(struct stamp)), remote->versions);
    return remote->attempts++ > 0 && remote->watches_absent_key && remote->versions == previous;
}

static void run_commands(struct client *client)
{
    struct remote *remote = client->work;
    struct resp *resp = client->resp;
    const struct remote_view *view = &remote->view;
    struct buf *results = &remote->results.bytes;
    buf_clear(results);
    if (has_failed_watch(remote)) {
        result_end(results, result_begin(results), &(struct result){.kind = RESULT_CONFLICT});
        finish(client, ERR_OK);
        return;
    }
    remote_view_begin(&remote->view, &resp->txn, &resp->rng, resp_utc_ms(resp));
    enum err error = runner_run(&resp->commands, &resp->txn, remote->program);
    buf_append_slice(results, buf_slice(&resp->txn.output));
    struct cursor in = cursor_of(buf_slice(results));
    struct result result;
    bool has_run = error == ERR_OK && result_next(&in, &result) &&
                   (result.kind == RESULT_REPLY || result.kind == RESULT_REPLIES);
    // The keys were read separately. They form a consistent snapshot only if the primary confirms
    // that none has changed, so such a transaction must go to the primary even if it writes
    // nothing.
    bool needs_guards =
        (view->count > 1 && (remote->is_multi || remote->may_write)) || remote->watches_absent_key;
    if (view->writes.overflown)
        finish(client, ERR_TOO_LARGE);
    else if (!has_run || (!needs_guards && view->write_count == 0))
        finish(client, error);
    else if (needs_guards || view->write_count > 1)
        submit_group(client);
    else
        submit_write(client);
}

// --- reading

static void respond_read(struct client *client, unsigned place, const struct reply *reply)
{
    struct remote *remote = client->work;
    enum err error = remote_view_store(&remote->view, remote->base + place, reply);
    remote->read_bytes += reply->value.length;
    if (error != ERR_OK)
        remote->error = error;
    else if (remote->read_bytes > TXN_READ_BYTES_MAX)
        remote->error = ERR_TOO_LARGE;
}

static void read_keys(struct client *client)
{
    struct remote *remote = client->work;
    struct request request = {.kind = REQUEST_READ, .keyspace = remote->view.keyspace};
    if (remote->error != ERR_OK) {
        finish(client, remote->error);
        return;
    }
    if (remote->next == remote->view.count) {
        run_commands(client);
        return;
    }
    if (remote->is_optimistic)
        request.now_ms = resp_utc_ms(client->resp);
    remote->base = remote->next;
    client_then(client, read_keys);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && remote->next < remote->view.count; i++) {
        request.key = remote->view.keys[remote->next++].text;
        client_ask(client, i, &request, respond_read);
    }
}

// Adds the keys that the transaction reads to the view. Returns the arguments of its last command.
static struct arguments collect_keys(struct resp *resp, struct remote *remote)
{
    struct cursor in = cursor_of(remote->program);
    struct arguments arguments = {0};
    struct watch watch;
    struct slice key;
    size_t count = 0;
    (void)program_read_header(&in);
    remote->is_multi = program_read_multi(&in, &remote->watches, &count);
    for (struct cursor watches = cursor_of(remote->watches); watch_next(&watches, &watch);) {
        remote_view_add(&remote->view, watch.key);
        remote->watches_absent_key |= !watch.exists;
    }
    while (cursor_left(&in) > 0) {
        arguments = program_read_command(&in, &resp->arguments);
        const struct command *command =
            command_resolve(&resp->commands.table, arguments, &resp->discarded);
        struct key_iterator keys = command_keys(command, arguments);
        remote->may_write |= (command->flags & WRITES) != 0;
        while ((remote->is_multi || !is_blind(arguments)) && key_iterator_next(&keys, &key))
            remote_view_add(&remote->view, key);
    }
    remote_view_sort(&remote->view);
    return arguments;
}

void remote_run(struct client *client, uint32_t keyspace, struct slice program,
                client_respond *respond)
{
    struct resp *resp = client->resp;
    struct remote *remote = memory_new(sizeof *remote);
    *remote = (struct remote){.program = program,
                              .respond = respond,
                              .is_optimistic =
                                  keyspace_mode(host_map(resp->host), keyspace) == MODE_OPTIMISTIC,
                              .began_us = resp_now_us(resp)};
    remote_view_init(&remote->view, keyspace);
    writer_init(&remote->results);
    client->work = remote;
    client->end_work = end_remote;
    struct arguments last = collect_keys(resp, remote);
    CHECK(remote->is_multi || last.count > 0);
    if (remote->is_multi || !submit_edit(client, keyspace, last))
        read_keys(client);
}
