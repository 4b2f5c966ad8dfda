#include "app/annotations/http/local_read.h"

#include "base/check.h"

#include <stdlib.h>

struct reading {
    host_reply *on_reply;
    void *context;
    // Set by `forward` or local_read, whichever finishes first. The function that finishes second
    // frees this struct.
    bool is_over;
};

static void end_once(struct reading *reading)
{
    if (reading->is_over)
        free(reading);
    else
        reading->is_over = true;
}

static void forward(void *context, const struct reply *reply)
{
    struct reading *reading = context;
    if (!reading->is_over)
        reading->on_reply(reading->context, reply);
    end_once(reading);
}

void local_read(struct host *host, const struct request *request, host_reply *on_reply,
                void *context)
{
    struct reading *reading = memory_new(sizeof *reading);
    *reading = (struct reading){.on_reply = on_reply, .context = context};
    host_request(host, request, forward, reading);
    end_once(reading);
}
