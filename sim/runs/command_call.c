#include "sim/runs/command_call.h"

#include "base/check.h"
#include "sim/runs/redis_call.h"
#include "sim/workloads/redis_client.h"

#include <stdlib.h>
#include <string.h>

enum { ARGUMENTS_MAX = MODEL_FIELDS + 2, TEXT_BYTES_MAX = 1 << 16 };

static bool is_blocking(const struct command_transaction *transaction)
{
    return transaction->steps[0].operation->access == MODEL_BLOCKS;
}

// --- the request

struct encoder {
    struct cluster_sim *cluster;
    struct buf attachments;
    struct buf commands; // the encoded commands of the current transaction
    size_t command_count;
    struct buf words; // the arguments of the current command, each followed by a zero byte
    struct buf trace; // the current transaction as text
};

static void add_word(struct encoder *encoder, const char *word)
{
    buf_append(&encoder->words, word, strlen(word) + 1);
    buf_append_format(&encoder->trace, " %s", word);
}

static void add_number(struct encoder *encoder, unsigned number)
{
    char word[sizeof "4294967295"];
    snprintf(word, sizeof word, "%u", number);
    add_word(encoder, word);
}

static void add_key(struct encoder *encoder, enum model_family family, unsigned key)
{
    char name[MODEL_KEY_BYTES];
    model_key_name(family, key, name);
    add_word(encoder, name);
}

// Adds a Lua script as an argument of the current command. It also attaches an empty value under
// the script's text, which tells the primary that the script is already in the script cache.
static void add_script(struct encoder *encoder, const char *script)
{
    buf_append(&encoder->words, script, strlen(script) + 1);
    buf_append_counted(&encoder->attachments, slice_of_text(script));
    buf_append_counted(&encoder->attachments, slice_of(NULL, 0));
}

// Encodes the current command. If `last` is not empty, it becomes the last argument.
static void end_command(struct encoder *encoder, struct slice last)
{
    struct slice items[ARGUMENTS_MAX + 1];
    size_t count = 0;
    for (size_t at = 0; at < encoder->words.length; at += items[count++].length + 1) {
        CHECK(count < ARGUMENTS_MAX);
        items[count] = slice_of_text((const char *)encoder->words.bytes + at);
    }
    if (last.length > 0)
        items[count++] = last;
    program_append_command(&encoder->commands, (struct arguments){items, count});
    encoder->command_count++;
    buf_clear(&encoder->words);
    buf_append_u8(&encoder->trace, ';');
}

// Adds one word of a command template. A placeholder such as KEY is replaced by the step's
// argument.
static void expand(struct encoder *encoder, const struct model_step *step, const char *word)
{
    if (strcmp(word, ";") == 0)
        end_command(encoder, slice_of(NULL, 0));
    else if (strcmp(word, "KEY") == 0)
        add_key(encoder, step->family, step->key);
    else if (strcmp(word, "OTHER") == 0)
        add_key(encoder, step->family, step->other);
    else if (strcmp(word, "JOURNAL") == 0)
        add_word(encoder, COMMAND_JOURNAL_KEY);
    else if (strcmp(word, "VALUE") == 0)
        add_number(encoder, step->value);
    else if (strcmp(word, "SCRIPT") == 0)
        add_script(encoder, step->operation->script);
    else if (strcmp(word, "FIELDS") == 0)
        for (unsigned field = 0; field < MODEL_FIELDS; field++)
            add_number(encoder, MODEL_FIELD_FIRST + field);
    else if (word[0] == 'F')
        add_number(encoder, MODEL_FIELD_FIRST + step->fields[word[1] - '0']);
    else
        add_word(encoder, word);
}

static void add_step(struct encoder *encoder, const struct model_step *step)
{
    char *text = memory_copy(step->operation->commands, strlen(step->operation->commands) + 1);
    for (char *rest = text; rest != NULL;)
        expand(encoder, step, strsep(&rest, " "));
    if (step->operation->access != MODEL_BLOCKS)
        end_command(encoder, slice_of(NULL, 0));
    free(text);
}

// Adds a command that returns the length of the journal key, which lists the order of all writes.
// If the transaction writes, the command first appends the transaction's `number` to that key.
// A blocking pop does this itself (pop_command.h), and only needs its last two arguments.
static void add_journal_command(struct encoder *encoder,
                                const struct command_transaction *transaction, uint32_t number)
{
    struct buf entry;
    buf_init(&entry, COMMAND_JOURNAL_ENTRY_BYTES);
    if (transaction->writes)
        buf_append_u32_be(&entry, number);
    if (!is_blocking(transaction))
        add_word(encoder, transaction->writes ? "append" : "strlen");
    add_word(encoder, COMMAND_JOURNAL_KEY);
    end_command(encoder, buf_slice(&entry));
    buf_release(&entry);
}

static void add_transaction(struct encoder *encoder, const struct command_transaction *transaction,
                            uint32_t number, struct buf *out)
{
    for (unsigned i = 0; i < transaction->step_count; i++)
        add_step(encoder, &transaction->steps[i]);
    add_journal_command(encoder, transaction, number);
    if (!is_blocking(transaction))
        program_append_multi(out, slice_of(NULL, 0), encoder->command_count);
    buf_append_slice(out, buf_slice(&encoder->commands));
    cluster_sim_trace(encoder->cluster, "T%u begins:%.*s", number, (int)encoder->trace.length,
                      (const char *)encoder->trace.bytes);
    encoder->command_count = 0;
    buf_clear(&encoder->commands);
    buf_clear(&encoder->trace);
}

static void encode(const struct command_call *call, struct buf *program)
{
    struct encoder encoder = {.cluster = call->cluster};
    struct buf body;
    struct buf *const buffers[] = {&encoder.attachments, &encoder.commands, &encoder.words,
                                   &encoder.trace, &body};
    const size_t buffer_count = sizeof buffers / sizeof(struct buf *);
    for (size_t i = 0; i < buffer_count; i++)
        buf_init(buffers[i], TEXT_BYTES_MAX);
    for (unsigned i = 0; i < call->transaction_count; i++)
        add_transaction(&encoder, &call->transactions[i], call->first_number + i, &body);
    redis_call_begin(program, buf_slice(&encoder.attachments));
    buf_append_slice(program, buf_slice(&body));
    for (size_t i = 0; i < buffer_count; i++)
        buf_release(buffers[i]);
}

// --- the reply

// Converts one RESP2 reply to space-separated words, the format in which command_model.h predicts
// replies. No string in the workload contains spaces or line breaks, so the reply can be converted
// line by line.
static void flatten(struct slice reply, struct buf *out)
{
    struct cursor in = cursor_of(reply);
    while (cursor_left(&in) > 0) {
        const uint8_t *end = memchr(in.next, '\r', cursor_left(&in));
        CHECK(end != NULL);
        struct slice line = cursor_bytes(&in, (size_t)(end - in.next) + 2);
        CHECK(!in.failed);
        const char *text = (const char *)line.bytes;
        bool is_first = line.bytes == reply.bytes;
        if (text[0] == '$' || text[0] == '*') {
            buf_append_format(out, "%s", text[1] == '-' ? "nil " : "");
            continue;
        }
        // Skip the RESP type byte. A leading minus marks an error only on the reply's first line.
        // On other lines, it is the sign of a number.
        size_t start = text[0] == ':' || (is_first && (text[0] == '+' || text[0] == '-'));
        size_t length = 0;
        while (text[start + length] != ' ' && text[start + length] != '\r')
            length++;
        buf_append_format(out, "%.*s ", (int)length, text + start);
    }
}

// Appends all elements of an array but the last to `replies`, and returns the last one.
static struct slice read_elements(struct slice array, struct buf *replies)
{
    struct cursor in = redis_reply_elements(array);
    struct slice last = redis_reply_next(&in);
    for (; cursor_left(&in) > 0; last = redis_reply_next(&in))
        flatten(last, replies);
    return last;
}

// Reads the results of one transaction. Returns false if the transaction did not run. Otherwise,
// appends the replies of its commands to `replies`, and sets `last` to the final reply, the length
// of the journal key.
static bool read_results(const struct command_transaction *transaction, struct cursor *in,
                         struct buf *replies, struct slice *last)
{
    struct result result;
    if (!result_next(in, &result) ||
        result.kind != (is_blocking(transaction) ? RESULT_REPLY : RESULT_REPLIES))
        return false;
    if (is_blocking(transaction)) {
        *last = read_elements(result.body, replies);
        return true;
    }
    struct cursor body = cursor_of(result.body);
    for (*last = result_next_reply(&body); cursor_left(&body) > 0; *last = result_next_reply(&body))
        flatten(*last, replies);
    return true;
}

// Records that the pipeline's transaction `i` has committed, and clears its `replies`.
static void record_commit(struct command_call *call, unsigned i, struct buf *replies,
                          struct slice last)
{
    uint32_t number = call->first_number + i;
    CHECK(last.length > 0 && last.bytes[0] == ':');
    uint32_t position = (uint32_t)(redis_reply_number(last) / COMMAND_JOURNAL_ENTRY_BYTES);
    if (position < call->position + call->transactions[i].writes)
        cluster_sim_violation(call->cluster, "T%u ran out of order in its pipeline", number);
    call->position = position;
    call->committed++;
    call->cluster->coverage.kinds[COVERAGE_OUTCOME_DONE]++;
    command_history_commit(call->history, number, position, buf_slice(replies));
    cluster_sim_trace(call->cluster, "T%u commits at position %u: %.*s", number, position,
                      (int)replies->length,
                      replies->length > 0 ? (const char *)replies->bytes : "");
    buf_clear(replies);
    // A client has now seen data in the journal key's slot (tracked slot 0). Tell the simulator, so
    // that its faults do not destroy all copies of that data.
    cluster_sim_told(call->cluster, 0);
}

static bool promises_no_effect(enum err error)
{
    return error == ERR_BUSY || error == ERR_CUT_OFF || error == ERR_FULL || error == ERR_ILLEGAL ||
           error == ERR_NETWORK || error == ERR_NOT_YET || error == ERR_RETRY ||
           error == ERR_TIMEOUT || error == ERR_UNAVAILABLE;
}

// ERR_OK stands for a transaction before which the executor has stopped.
static void record_failure(const struct command_call *call, unsigned i, enum err error)
{
    bool is_known = error == ERR_OK || promises_no_effect(error);
    cluster_sim_trace(call->cluster, "T%u ends: %s", call->first_number + i,
                      error == ERR_OK ? "not run" : err_name(error));
    if (is_known)
        command_history_refuse(call->history, call->first_number + i);
    call->cluster->coverage.kinds[is_known ? COVERAGE_OUTCOME_REFUSED : COVERAGE_OUTCOME_UNKNOWN]++;
}

static void on_command_reply(void *context, const struct reply *reply)
{
    struct command_call *call = context;
    struct cursor in = cursor_of(reply->value);
    struct buf replies;
    struct slice last;
    buf_init(&replies, TEXT_BYTES_MAX);
    for (unsigned i = 0; i < call->transaction_count; i++) {
        if (reply->error == ERR_OK && i == call->committed &&
            read_results(&call->transactions[i], &in, &replies, &last))
            record_commit(call, i, &replies, last);
        else
            record_failure(call, i, reply->error);
    }
    buf_release(&replies);
    call->on_end(call->context, call->committed);
}

// --- through the Redis server

static void on_resp_replies(void *context, struct cursor in)
{
    struct command_call *call = context;
    struct buf replies;
    buf_init(&replies, TEXT_BYTES_MAX);
    for (unsigned i = 0; i < call->transaction_count; i++) {
        for (size_t skipped = 0; skipped <= call->command_counts[i]; skipped++)
            (void)redis_reply_next(&in);
        struct slice last = redis_reply_next(&in);
        if (redis_reply_error(last) != ERR_OK) {
            record_failure(call, i, redis_reply_error(last));
            continue;
        }
        record_commit(call, i, &replies, read_elements(last, &replies));
    }
    buf_release(&replies);
    call->on_end(call->context, call->committed);
}

static void send_as_resp(struct command_call *call, struct sim_node *node, struct slice program)
{
    struct redis_client *client = redis_client_temporary(node, on_resp_replies, call);
    struct cursor in = cursor_of(program);
    struct argument_list list = {0};
    struct slice watches;
    (void)program_read_header(&in);
    for (unsigned i = 0; i < call->transaction_count; i++) {
        CHECK(program_read_multi(&in, &watches, &call->command_counts[i]));
        redis_client_add(client, "multi");
        for (size_t left = call->command_counts[i]; left > 0; left--)
            redis_client_add_arguments(client, program_read_command(&in, &list));
        redis_client_add(client, "exec");
    }
    free(list.items);
    redis_client_send(client);
}

void command_call_send(struct command_call *call, struct sim_node *node)
{
    struct request request = {.kind = REQUEST_RUN,
                              .slot = slot_of_key(slice_of_text(COMMAND_JOURNAL_KEY))};
    struct buf program;
    for (unsigned i = 0; i < call->transaction_count; i++) {
        call->first_number = command_history_begin(call->history, &call->transactions[i]) - i;
        request.run.for_primary |= call->transactions[i].writes;
    }
    if (is_blocking(&call->transactions[0])) {
        request.run.wait_ms = call->wait_ms;
        request.run.wait_since_ms = sim_node_wall_ms(node);
    }
    encode(call, &program);
    request.value = buf_slice(&program);
    cluster_sim_trace(call->cluster, "T%u goes to node %u", call->first_number, node->index + 1);
    call->position = call->committed = 0;
    // The Redis server does not know the command that records a blocking pop.
    if (client_net_sim_accepts(node->client_net) && !is_blocking(&call->transactions[0]))
        send_as_resp(call, node, request.value);
    else
        cluster_sim_request(node, &request, on_command_reply, call);
    buf_release(&program);
}
