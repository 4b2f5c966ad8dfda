#include "cli/client/client.h"

#include "base/check.h"
#include "cli/util/interrupt.h"
#include "cli/client/probe.h"
#include "cli/client/transfer.h"
#include "json/document.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// How long the endpoint that is asked first has for itself.
enum { CHANGE_PATIENCE_MS = 1000, READ_PATIENCE_MS = 500, FEED_PATIENCE_MS = 5000 };
enum { LOOK_MS = 2000, RETRY_PAUSE_MS = 500, AWAITED_MAX = 64 };

enum err client_init(struct client *client, const struct target *target, long timeout_ms,
                     struct errmsg *detail)
{
    CHECK(target->endpoint_count > 0);
    *client = (struct client){.target = *target, .timeout_ms = timeout_ms};
    if (curl_global_init(CURL_GLOBAL_DEFAULT) == 0)
        client->multi = curl_multi_init();
    return client->multi != NULL ? ERR_OK : errmsg_set(detail, ERR_IO, "cannot initialize libcurl");
}

void client_release(struct client *client)
{
    if (client->multi != NULL)
        curl_multi_cleanup(client->multi);
    client->multi = NULL;
}

void client_keep_to_current(struct client *client)
{
    struct target *target = &client->target;
    memmove(target->endpoints[0], target->endpoints[client->current], ENDPOINT_BYTES_MAX);
    target->endpoint_count = 1;
    client->current = 0;
}

void answer_init(struct answer *answer)
{
    *answer = (struct answer){0};
    buf_init(&answer->body, ANSWER_BYTES_MAX);
}

void answer_release(struct answer *answer)
{
    buf_release(&answer->body);
}

// Moves on to an endpoint that answers, the present one if it does.
static enum err find_answering(struct client *client, struct errmsg *detail)
{
    void *multi =
        transfer_has_tls(client->target.endpoints[client->current]) ? client->multi : NULL;
    return probe_endpoints(multi, &client->target, client->current, CHANGE_PATIENCE_MS,
                           client->timeout_ms, &client->current, detail);
}

struct reading {
    struct client *client;
    uint64_t patience_ms;
};

// Whether a read that hears nothing is to wait on: not when another endpoint answers first.
static bool reads_on(void *context)
{
    const struct reading *reading = context;
    struct client *client = reading->client;
    size_t asked = client->current;
    return probe_endpoints(NULL, &client->target, asked, reading->patience_ms,
                           (long)reading->patience_ms + LOOK_MS, &client->current,
                           NULL) != ERR_OK ||
           client->current == asked;
}

static void step(struct client *client)
{
    client->current = (client->current + 1) % client->target.endpoint_count;
}

bool client_pass_on(struct client *client)
{
    size_t from = client->current;
    step(client);
    if (client->target.endpoint_count > 1 && find_answering(client, NULL) == ERR_OK &&
        client->current != from)
        return true;
    client->current = from;
    return false;
}

// A node that is cut off refuses what it cannot do; nothing of it was done.
static bool refused_as_cut_off(const struct answer *answer)
{
    if (answer->status != 503)
        return false;
    json_t *body =
        json_loadb((const char *)answer->body.bytes, answer->body.length, JSON_ALLOW_NUL, NULL);
    const char *name = json_string_value(json_object_get(body, "error"));
    bool cut_off = name != NULL && strcmp(name, err_name(ERR_CUT_OFF)) == 0;
    json_decref(body);
    return cut_off;
}

static enum err explain_end(const struct client *client, const struct transfer *transfer,
                            enum transfer_end end, size_t at, bool changes, struct errmsg *detail)
{
    const char *endpoint = client->target.endpoints[at];
    size_t count = client->target.endpoint_count;
    if (end == TRANSFER_NO_ADDRESS)
        return errmsg_set(detail, ERR_INVALID, "'%s' is not a valid endpoint address", endpoint);
    if (end == TRANSFER_TOO_LARGE)
        return errmsg_set(detail, ERR_TOO_LARGE, "the reply exceeds the limit of %d bytes",
                          ANSWER_BYTES_MAX);
    if (end == TRANSFER_UNANSWERED && changes)
        return errmsg_set(
            detail, ERR_UNKNOWN,
            "%s received the request but did not reply (%s): it may or may not have taken effect",
            endpoint, interrupt_seen() ? "interrupted" : transfer->reason);
    if (interrupt_seen())
        return errmsg_set(detail, ERR_RETRY, "interrupted");
    if (end == TRANSFER_UNSENT && count > 1)
        return errmsg_set(detail, ERR_NETWORK,
                          "none of %zu endpoints is reachable (last tried %s: %s)", count, endpoint,
                          transfer->reason);
    if (end == TRANSFER_UNSENT)
        return errmsg_set(
            detail, ERR_NETWORK,
            "cannot connect to %s: %s (check that the node is running, or use --endpoint or --dir)",
            endpoint, transfer->reason);
    return errmsg_set(detail, transfer->timed_out ? ERR_TIMEOUT : ERR_NETWORK,
                      "no reply from %s: %s%s", endpoint, transfer->reason,
                      transfer->timed_out ? "" : probe_https_advice(endpoint));
}

enum err client_send(struct client *client, const struct request *request, struct answer *answer,
                     struct errmsg *detail)
{
    size_t count = client->target.endpoint_count;
    bool changes = request->method != METHOD_GET && !request->is_idempotent;
    struct reading reading = {.client = client,
                              .patience_ms =
                                  request->take != NULL ? FEED_PATIENCE_MS : READ_PATIENCE_MS};
    struct transfer transfer = {.multi = client->multi,
                                .timeout_ms = client->timeout_ms,
                                .keep_waiting = !changes && count > 1 ? reads_on : NULL,
                                .context = &reading};
    enum err e = ERR_OK;
    for (size_t tried = 1; tried <= count; tried++) {
        if (changes)
            e = find_answering(client, detail);
        if (e != ERR_OK)
            return e;
        size_t at = client->current;
        enum transfer_end end = transfer_run(&transfer, &client->target, at, request, answer);
        if (end == TRANSFER_ANSWERED) {
            if (refused_as_cut_off(answer) && request->upload == NULL && tried < count &&
                client_pass_on(client))
                continue;
            return ERR_OK;
        }
        // The caller resumes a broken stream, because it must first discard an incomplete event.
        bool streamed = request->take != NULL && answer->status == 200;
        bool may_go_on =
            end == TRANSFER_UNSENT || (end == TRANSFER_UNANSWERED && !changes && !streamed);
        if (!may_go_on || interrupt_seen() || tried == count)
            return explain_end(client, &transfer, end, at, changes, detail);
        // Unless it has moved on already.
        if (client->current == at)
            step(client);
    }
    return e;
}

static enum err err_of_status(long status)
{
    switch (status) {
    case 404:
        return ERR_NOT_FOUND;
    case 412:
        return ERR_MISMATCH;
    case 401:
    case 403:
        return ERR_DENIED;
    case 409:
        return ERR_EXISTS;
    case 413:
        return ERR_TOO_LARGE;
    case 429:
        return ERR_BUSY;
    case 503:
        return ERR_UNAVAILABLE;
    case 504:
        return ERR_TIMEOUT;
    default:
        return status >= 500 ? ERR_IO : ERR_INVALID;
    }
}

// " (awaited: node 1, 2)", or nothing.
static void append_awaited(struct buf *text, const json_t *awaited)
{
    size_t count = json_array_size(awaited) < AWAITED_MAX ? json_array_size(awaited) : AWAITED_MAX;
    for (size_t i = 0; i < count; i++)
        buf_append_format(text, "%s%lld", i == 0 ? " (awaited: node " : ", ",
                          (long long)json_integer_value(json_array_get(awaited, i)));
    if (count > 0)
        buf_append_u8(text, ')');
}

// A server names its own paths; here are commands for them.
static void append_message(struct buf *out, const char *message)
{
    static const struct {
        const char *path;
        const char *command;
    } names[] = {
        {"POST /v1/keyspaces/<name>/subscription", "'brusio subscribe NAME'"},
        {"/v1/keyspaces", "'brusio keyspaces'"},
        {"/v1/nodes", "'brusio nodes'"},
        {"/v1/peers", "'brusio peers'"},
        {"/v1/tokens", "'brusio tokens list'"},
        {"/v1/annotations", "'brusio annotate ls'"},
        {"/v1/channels", "'brusio annotate channels'"},
        {"POST /v1/channels", "'brusio annotate subscribe NAME'"},
        {"/nodes", "'brusio nodes'"},
    };
    enum { NAMES = sizeof names / sizeof names[0] };
    while (*message != '\0') {
        size_t i = 0;
        while (i < NAMES && strncmp(message, names[i].path, strlen(names[i].path)) != 0)
            i++;
        buf_append_slice(out, i < NAMES ? slice_of_text(names[i].command) : slice_of(message, 1));
        message += i < NAMES ? strlen(names[i].path) : 1;
    }
}

static enum err explain_answer(const struct client *client, const struct answer *answer,
                               struct errmsg *detail)
{
    json_t *body =
        json_loadb((const char *)answer->body.bytes, answer->body.length, JSON_ALLOW_NUL, NULL);
    const char *name = json_string_value(json_object_get(body, "error"));
    const char *message = json_string_value(json_object_get(body, "message"));
    enum err e = err_of_status(answer->status);
    // The server's own name says more than the status: 503 and 504 stand for several codes.
    for (size_t code = ERR_OK + 1; name != NULL && code < ERR_COUNT; code++) {
        if (strcmp(name, err_name((enum err)code)) == 0)
            e = (enum err)code;
    }
    struct buf text;
    buf_init(&text, ERRMSG_BYTES_MAX);
    if (message != NULL)
        append_message(&text, message);
    else
        buf_append_format(&text, "the server replied with HTTP status %ld", answer->status);
    append_awaited(&text, json_object_get(body, "awaited"));
    if (answer->status == 401)
        buf_append_format(&text,
                          client->target.token[0] == '\0'
                              ? " (no token was given: use --token-file, --dir or BRUSIO_TOKEN)"
                              : " (the token is not valid for this cluster)");
    errmsg_set(detail, e, "%.*s", (int)text.length, (const char *)text.bytes);
    buf_release(&text);
    json_decref(body);
    return e;
}

enum err client_server_time(struct client *client, uint64_t *now_ms, struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    *now_ms = interrupt_wall_clock_ms();
    enum err error = client_send(client, &(struct request){.method = METHOD_GET, .path = "/livez"},
                                 &answer, detail);
    if (answer.date_ms != 0 && *now_ms / 1000 != answer.date_ms / 1000)
        *now_ms = answer.date_ms;
    answer_release(&answer);
    return error;
}

enum err client_ask(struct client *client, const struct request *request, struct answer *answer,
                    struct errmsg *detail)
{
    uint64_t until_ms = interrupt_now_ms() + (uint64_t)client->timeout_ms;
    while (true) {
        enum err e = client_send(client, request, answer, detail);
        if (e == ERR_OK && (answer->status < 200 || answer->status >= 300))
            e = explain_answer(client, answer, detail);
        // A node that was held up took nothing of what it was asked before, and takes it now.
        // A node that is short of memory drops large replies, such as the pages of a backup.
        bool may_repeat = e == ERR_RETRY || (e == ERR_BUSY && request->method == METHOD_GET);
        if (!may_repeat || answer->status != 503 || request->upload != NULL || interrupt_seen() ||
            interrupt_now_ms() + RETRY_PAUSE_MS >= until_ms)
            return e;
        interrupt_sleep(RETRY_PAUSE_MS);
    }
}

enum err client_ask_json(struct client *client, enum method method, const char *path,
                         const json_t *body, json_t **reply, struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    struct request request = {.method = method, .path = path};
    if (text != NULL) {
        request.body = slice_of_text(text);
        request.content_type = "application/json";
    }
    enum err e = client_ask(client, &request, &answer, detail);
    if (e == ERR_OK && reply != NULL) {
        *reply = document_parse(buf_slice(&answer.body), DOCUMENT_KEEPS_LAST_DUPLICATE, NULL);
        if (!json_is_object(*reply)) {
            json_decref(*reply);
            *reply = NULL;
            e = errmsg_set(detail, ERR_CORRUPT,
                           "the reply from %s is not a JSON object: check that it is a Brusio node",
                           client->target.endpoints[client->current]);
        }
    }
    free(text);
    answer_release(&answer);
    return e;
}
