#include "cli/session/following.h"

#include "cli/util/interrupt.h"

enum { PAUSE_MS = 1000, TRIES_MAX = 30 };

struct following {
    struct event_stream events;
    bool heard; // since the connection was made
    bool begun; // ever
};

static void take(void *context, struct slice piece)
{
    struct following *following = context;
    following->heard = true;
    following->begun = true;
    event_stream_take(&following->events, piece);
}

enum err following_run(struct session *session, const char *path, event_told *told, void *context,
                       struct errmsg *detail)
{
    enum err e = ERR_OK;
    struct answer answer;
    struct following following = {0};
    answer_init(&answer);
    event_stream_init(&following.events, told, context);
    for (unsigned tries = 0; tries < TRIES_MAX && ferror(stdout) == 0; tries++) {
        struct request request = {.method = METHOD_GET,
                                  .path = path,
                                  .take = take,
                                  .context = &following,
                                  .last_event_id = following.events.id};
        following.heard = false;
        e = client_ask(&session->client, &request, &answer, detail);
        event_stream_cut(&following.events);
        bool lost = e == ERR_OK || e == ERR_NETWORK || e == ERR_TIMEOUT || e == ERR_UNAVAILABLE ||
                    e == ERR_BUSY;
        if (!lost || !following.begun)
            break;
        tries = following.heard ? 0 : tries;
        interrupt_sleep(PAUSE_MS);
    }
    event_stream_release(&following.events);
    answer_release(&answer);
    return e;
}
