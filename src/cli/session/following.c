#include "cli/session/following.h"

#include "cli/util/interrupt.h"

enum { FOLLOWING_PAUSE_MS = 1000, FAILURES_MAX = 30 };

struct following {
    struct event_stream events;
    bool has_started;  // some connection has delivered data
    unsigned failures; // connection attempts since data last arrived
    bool has_warned;   // the user has been warned about the current outage
};

static void take(void *context, struct slice piece)
{
    struct following *following = context;
    if (following->has_warned)
        fprintf(stderr, "brusio: reconnected\n");
    following->has_warned = false;
    following->has_started = true;
    following->failures = 0;
    event_stream_take(&following->events, piece);
}

// Returns whether reconnecting may help after `e`. ERR_OK counts too: it means that the node closed
// the event stream.
static bool is_transient(enum err e)
{
    return e == ERR_OK || e == ERR_NETWORK || e == ERR_TIMEOUT || e == ERR_UNAVAILABLE ||
           e == ERR_CUT_OFF || e == ERR_BUSY;
}

// Follows the event stream until it ends. If a node cannot serve the stream, tries the next
// endpoint, but each endpoint at most once.
static enum err follow_once(struct client *client, const char *path, struct following *following,
                            struct errmsg *detail)
{
    struct request request = {.method = METHOD_GET,
                              .path = path,
                              .take = take,
                              .context = following,
                              .last_event_id = following->events.id};
    struct answer answer;
    enum err e;
    size_t tried = 0;
    answer_init(&answer);
    do
        e = client_ask(client, &request, &answer, detail);
    while ((answer.status == 503 || e == ERR_ROAMING) && ++tried < client->target.endpoint_count &&
           client_pass_on(client));
    answer_release(&answer);
    event_stream_cut(&following->events);
    return e;
}

enum err following_run(struct session *session, const char *path, event_told *handler,
                       void *context, struct errmsg *detail)
{
    enum err e = ERR_OK;
    struct following following = {0};
    event_stream_init(&following.events, handler, context);
    while (following.failures++ < FAILURES_MAX && ferror(stdout) == 0) {
        e = follow_once(&session->client, path, &following, detail);
        if (!is_transient(e) || !following.has_started)
            break;
        if (following.failures > 0 && !following.has_warned && !session->output.json) {
            fprintf(stderr, "brusio: the stream is interrupted, retrying: %s\n", detail->text);
            following.has_warned = true;
        }
        interrupt_sleep(FOLLOWING_PAUSE_MS);
    }
    event_stream_release(&following.events);
    return e;
}
