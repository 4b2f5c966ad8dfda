#include "cli/container/loading_client.h"

#include "redis_format/resp.h"
#include "redis_format/words.h"

#include <strings.h>

enum { LOADING_INPUT_BYTES_MAX = 1 << 20, LOADING_TOPICS_BYTES_MAX = 64 << 10 };
enum { KIND_CHANNEL, KIND_PATTERN, KIND_SHARD };

static const char *const subscribe_names[LOADING_TOPIC_KINDS] = {"subscribe", "psubscribe",
                                                                 "ssubscribe"};
static const char *const unsubscribe_names[LOADING_TOPIC_KINDS] = {"unsubscribe", "punsubscribe",
                                                                   "sunsubscribe"};

void loading_client_init(struct loading_client *client)
{
    *client = (struct loading_client){0};
    buf_init(&client->input, LOADING_INPUT_BYTES_MAX);
    for (size_t kind = 0; kind < LOADING_TOPIC_KINDS; kind++)
        buf_init(&client->topics[kind], LOADING_TOPICS_BYTES_MAX);
}

void loading_client_release(struct loading_client *client)
{
    buf_release(&client->input);
    for (size_t kind = 0; kind < LOADING_TOPIC_KINDS; kind++)
        buf_release(&client->topics[kind]);
}

static bool is_command(struct slice word, const char *name)
{
    return word.length == strlen(name) &&
           strncasecmp((const char *)word.bytes, name, word.length) == 0;
}

// --- subscriptions

static size_t count_topics(const struct buf *topics)
{
    size_t count = 0;
    for (struct cursor in = cursor_of(buf_slice(topics)); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    return count;
}

static void remove_topic(struct buf *topics, struct slice name)
{
    for (struct cursor in = cursor_of(buf_slice(topics)); cursor_left(&in) > 0;) {
        size_t start = topics->length - cursor_left(&in);
        if (!slice_equal(cursor_counted(&in), name))
            continue;
        memmove(topics->bytes + start, topics->bytes + topics->length - cursor_left(&in),
                cursor_left(&in));
        topics->length = start + cursor_left(&in);
        return;
    }
}

static void begin_confirmation(const struct loading_client *client, const char *command,
                               struct buf *out)
{
    buf_append_format(out, "%c3\r\n", client->speaks_resp3 ? '>' : '*');
    resp_append_string(out, slice_of_text(command));
}

// Shard channels are counted apart from the others.
static void end_confirmation(const struct loading_client *client, size_t kind, struct buf *out)
{
    const struct buf *topics = client->topics;
    buf_append_format(out, ":%zu\r\n",
                      kind == KIND_SHARD ? count_topics(&topics[KIND_SHARD])
                                         : count_topics(&topics[KIND_CHANNEL]) +
                                               count_topics(&topics[KIND_PATTERN]));
}

static void subscribe_to(struct loading_client *client, size_t kind, struct slice name,
                         struct buf *out)
{
    begin_confirmation(client, subscribe_names[kind], out);
    resp_append_string(out, name);
    remove_topic(&client->topics[kind], name);
    buf_append_counted(&client->topics[kind], name);
    out->overflown |= client->topics[kind].overflown;
    end_confirmation(client, kind, out);
}

static void unsubscribe_from(struct loading_client *client, size_t kind, struct slice name,
                             struct buf *out)
{
    begin_confirmation(client, unsubscribe_names[kind], out);
    resp_append_string(out, name);
    remove_topic(&client->topics[kind], name);
    end_confirmation(client, kind, out);
}

static void unsubscribe_from_all(struct loading_client *client, size_t kind, struct buf *out)
{
    if (client->topics[kind].length == 0) {
        begin_confirmation(client, unsubscribe_names[kind], out);
        buf_append_format(out, client->speaks_resp3 ? "_\r\n" : "$-1\r\n");
        end_confirmation(client, kind, out);
    }
    while (client->topics[kind].length > 0) {
        struct cursor in = cursor_of(buf_slice(&client->topics[kind]));
        unsubscribe_from(client, kind, cursor_counted(&in), out);
    }
}

// Returns false for any other command.
static bool answer_subscription(struct loading_client *client, struct slice name, struct slice rest,
                                struct buf *out)
{
    for (size_t kind = 0; kind < LOADING_TOPIC_KINDS; kind++) {
        bool subscribes = is_command(name, subscribe_names[kind]) && rest.length > 0;
        if (!subscribes && !is_command(name, unsubscribe_names[kind]))
            continue;
        if (rest.length == 0)
            unsubscribe_from_all(client, kind, out);
        while (rest.length > 0 && !out->overflown)
            (subscribes ? subscribe_to : unsubscribe_from)(client, kind, resp_next(&rest).text,
                                                           out);
        return true;
    }
    return false;
}

// --- other commands

static void answer_hello(struct loading_client *client, struct slice rest, struct buf *out)
{
    static const char *const texts[] = {"server", "redis",      "version", RESP_REDIS_VERSION,
                                        "mode",   "standalone", "role",    "master"};
    if (rest.length > 0) {
        struct slice version = resp_next(&rest).text;
        if (!is_command(version, "2") && !is_command(version, "3")) {
            buf_append_format(out, "-NOPROTO unsupported protocol version\r\n");
            return;
        }
        client->speaks_resp3 = is_command(version, "3");
    }
    buf_append_format(out, "%s\r\n", client->speaks_resp3 ? "%7" : "*14");
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        resp_append_string(out, slice_of_text(texts[i]));
    buf_append_format(out, "$5\r\nproto\r\n:%d\r\n$2\r\nid\r\n:1\r\n$7\r\nmodules\r\n*0\r\n",
                      client->speaks_resp3 ? 3 : 2);
}

static bool only_sets_up(struct slice name, struct slice rest)
{
    struct slice subcommand = resp_next(&rest).text;
    if (is_command(name, "client"))
        return is_command(subcommand, "setname") || is_command(subcommand, "setinfo") ||
               is_command(subcommand, "no-evict") || is_command(subcommand, "no-touch");
    return is_command(name, "auth") || is_command(name, "select") || is_command(name, "quit");
}

// `words` has the strings of a command. Some clients wait until INFO reports the end of the
// loading. AUTH and HELLO accept any password, because they grant nothing, and so reveal nothing.
static void answer_command(struct loading_client *client, struct slice words, struct buf *out)
{
    if (words.length == 0)
        return;
    struct slice name = resp_next(&words).text;
    if (only_sets_up(name, words))
        buf_append_format(out, "+OK\r\n");
    else if (is_command(name, "info"))
        resp_append_string(out, slice_of_text("# Persistence\r\nloading:1\r\n"));
    else if (is_command(name, "hello"))
        answer_hello(client, words, out);
    else if (!answer_subscription(client, name, words, out))
        buf_append_format(out, "-LOADING Redis is loading the dataset in memory\r\n");
}

// --- the input

static enum resp_state cut_inline_command(struct slice *input, struct buf *words)
{
    const uint8_t *end = memchr(input->bytes, '\n', input->length);
    bool is_valid = true;
    struct buf word;
    if (end == NULL)
        return RESP_PARTIAL;
    struct slice line = slice_of(input->bytes, (size_t)(end - input->bytes));
    *input = slice_of(end + 1, input->length - line.length - 1);
    line.length -= line.length > 0 && line.bytes[line.length - 1] == '\r';
    buf_init(&word, SIZE_MAX);
    while (is_valid && words_remain(&line)) {
        buf_clear(&word);
        is_valid = words_take(&line, &word);
        resp_append_string(words, buf_slice(&word));
    }
    buf_release(&word);
    return is_valid ? RESP_COMPLETE : RESP_MALFORMED;
}

// Moves the strings of the next command from `input` to `words`.
static enum resp_state cut_command(struct slice *input, struct buf *words)
{
    struct slice command;
    buf_clear(words);
    if (input->length == 0)
        return RESP_PARTIAL;
    if (input->bytes[0] != RESP_ARRAY)
        return cut_inline_command(input, words);
    enum resp_state state = resp_read_value(input, &command);
    if (state == RESP_COMPLETE) {
        (void)resp_next(&command);
        buf_append_slice(words, command);
    }
    return state;
}

bool loading_client_answer(struct loading_client *client, struct buf *out)
{
    struct slice rest = buf_slice(&client->input);
    struct buf words;
    enum resp_state state = RESP_PARTIAL;
    buf_init(&words, SIZE_MAX);
    while (!out->overflown && (state = cut_command(&rest, &words)) == RESP_COMPLETE)
        answer_command(client, buf_slice(&words), out);
    buf_release(&words);
    buf_consume(&client->input, client->input.length - rest.length);
    return state == RESP_PARTIAL && !client->input.overflown && !out->overflown;
}
