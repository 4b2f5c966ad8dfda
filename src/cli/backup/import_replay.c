#include "cli/backup/import_replay.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/client/call.h"
#include "cli/util/interrupt.h"
#include "json/byte_keys.h"

// After this many bytes of commands, all keyspaces apply their queues. That bounds the memory, and
// keeps the import alive in the keyspaces that get no commands.
enum { REPLAY_STEP_BYTES = 1 << 20 };

#define REWRITE_ADVICE "let Redis rewrite the file with BGREWRITEAOF"

// --- the first pass

struct replay_check {
    struct session *session;
    struct import_databases *databases;
    int64_t only;
    uint64_t count;
    uint64_t selected;
    json_t *known;                     // the names of the commands that Brusio has
    struct import_functions functions; // only to check the FUNCTION commands
};

static enum err ask_for_command(struct session *session, struct slice name, bool *exists,
                                struct errmsg *detail)
{
    const struct slice words[] = {slice_of_text("COMMAND"), slice_of_text("INFO"), name};
    struct buf question;
    struct answer answer;
    buf_init(&question, SIZE_MAX);
    answer_init(&answer);
    resp_append_words(&question, words, sizeof words / sizeof *words);
    enum err error = call_send(&session->client, session_keyspace(session), buf_slice(&question),
                               CALL_IDEMPOTENT, &answer, detail);
    struct slice reply = buf_slice(&answer.body);
    struct resp_item list = resp_next(&reply);
    if (error == ERR_OK && list.type == RESP_ERROR)
        error = call_error_of(list.text, detail);
    *exists = resp_next(&reply).type == RESP_ARRAY;
    answer_release(&answer);
    buf_release(&question);
    return error;
}

static enum err require_known_command(struct replay_check *check,
                                      const struct source_command *command, struct errmsg *detail)
{
    struct slice name = command->words[0];
    bool exists = false;
    if (byte_keys_get(check->known, name) != NULL)
        return ERR_OK;
    enum err error = ask_for_command(check->session, name, &exists, detail);
    if (error != ERR_OK)
        return error;
    if (!exists)
        return follow_refuse_command(command->encoded, ERR_INVALID,
                                     "Brusio does not have it; " REWRITE_ADVICE, detail);
    byte_keys_put(check->known, name, json_true());
    return ERR_OK;
}

// Returns why a command cannot be replayed although Brusio may have it, or NULL.
static const char *find_replay_obstacle(struct replay_check *check,
                                        const struct source_command *command)
{
    static const char *const scripts[] = {"eval", "evalsha", "fcall", NULL};
    uint64_t destination = 0;
    if (source_command_is(command, "select"))
        return integer_read_unsigned(command->words[1], &check->selected) &&
                       check->selected < RDB_DATABASES_MAX
                   ? NULL
                   : "the database number must be below 1024";
    if (source_command_is(command, "function"))
        return import_functions_replay(&check->functions, command->encoded)
                   ? NULL
                   : "it is unknown or malformed";
    if (source_command_is_among(command, scripts))
        return "an import does not run scripts; " REWRITE_ADVICE;
    if (source_command_copies_across(command, check->selected, &destination))
        return "commands cannot span databases; " REWRITE_ADVICE;
    return NULL;
}

static enum err check_logged_command(void *context, struct slice encoded, bool is_first,
                                     struct errmsg *detail)
{
    static const char *const of_all_databases[] = {"function", "flushall", NULL};
    struct replay_check *check = context;
    struct source_command command;
    CHECK(source_command_read(&encoded, &command) == RESP_COMPLETE);
    if (is_first)
        check->selected = 0;
    const char *obstacle = find_replay_obstacle(check, &command);
    if (obstacle != NULL)
        return follow_refuse_command(command.encoded, ERR_INVALID, obstacle, detail);
    if (!source_command_has_data(&command) || source_command_is(&command, "select"))
        return ERR_OK;
    check->count++;
    if (source_command_is_among(&command, of_all_databases))
        return ERR_OK;
    check->databases->is_wanted[check->selected] = true;
    if (check->only < 0 && options_have(&check->session->options, OPTION_KEYSPACE))
        check->only = (int64_t)check->selected;
    return require_known_command(check, &command, detail);
}

enum err import_replay_check(struct append_only *log, struct session *session,
                             struct import_databases *databases, int64_t *only, uint64_t *count,
                             struct errmsg *detail)
{
    struct replay_check check = {
        .session = session, .databases = databases, .only = *only, .known = json_object()};
    import_functions_init(&check.functions);
    enum err error = append_only_check(log, check_logged_command, &check, detail);
    import_functions_release(&check.functions);
    json_decref(check.known);
    *only = check.only;
    *count = check.count;
    return error;
}

// --- the second pass

struct replay {
    struct follower *follower;
    struct progress progress;
    uint64_t left_bytes;
    uint64_t queued_bytes;
};

static enum err apply_logged_command(void *context, struct slice encoded, bool is_first,
                                     struct errmsg *detail)
{
    struct replay *replay = context;
    struct source_command command;
    CHECK(source_command_read(&encoded, &command) == RESP_COMPLETE);
    if (interrupt_seen())
        return errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (is_first)
        replay->follower->selected = 0;
    enum err error = follower_take(replay->follower, &command, detail);
    replay->queued_bytes += command.encoded.length;
    if (error != ERR_OK || replay->queued_bytes < REPLAY_STEP_BYTES)
        return error;
    replay->left_bytes -=
        replay->queued_bytes < replay->left_bytes ? replay->queued_bytes : replay->left_bytes;
    replay->queued_bytes = 0;
    progress_step(&replay->progress, replay->left_bytes);
    return follower_apply(replay->follower, detail);
}

enum err import_replay_apply(const struct append_only *log, struct follower *follower,
                             struct errmsg *detail)
{
    struct replay replay = {.follower = follower, .left_bytes = log->bytes};
    progress_init(&replay.progress, &follower->session->output, "bytes of commands");
    enum err error = append_only_replay(log, apply_logged_command, &replay, detail);
    progress_end(&replay.progress);
    return error == ERR_OK ? follower_apply(follower, detail) : error;
}

enum err import_replay_count_keys(const struct follower *follower, uint64_t *keys,
                                  struct errmsg *detail)
{
    const struct slice command = slice_of_text("DBSIZE");
    struct buf reply;
    enum err error = ERR_OK;
    buf_init(&reply, SIZE_MAX);
    *keys = 0;
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++) {
        const char *keyspace = follower->databases->keyspaces[number];
        uint64_t count = 0;
        if (keyspace == NULL)
            continue;
        error = call_ask(&follower->session->client, keyspace, &command, 1, &reply, detail);
        if (error == ERR_OK && !integer_read_unsigned(buf_slice(&reply), &count))
            error = errmsg_set(detail, ERR_CORRUPT, "the reply to DBSIZE is malformed");
        *keys += count;
    }
    buf_release(&reply);
    return error;
}
