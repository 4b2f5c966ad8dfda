#include "adapter/guest_port/guest_call.h"

#include "adapter/guest_port/guest_tcp.h"
#include "base/check.h"

#include <uv.h>

enum { SILENCE_MS = 60 * 1000 };

struct call {
    uv_loop_t loop;
    uint64_t deadline_ms; // guest_tcp.h limits the time until the connection opens
    const char *address;
    struct slice request;
    struct buf *reply;
    struct errmsg *detail;
    struct guest_net net;
    bool is_done;
    enum err error;
};

static void finish(struct call *call, enum err error, const char *reason)
{
    if (call->is_done)
        return;
    call->is_done = true;
    if (error != ERR_OK)
        call->error =
            errmsg_set(call->detail, error, "cannot connect to %s: %s", call->address, reason);
}

static void on_active(void *context, uint64_t connection)
{
    struct call *call = context;
    (void)connection;
    call->deadline_ms = uv_now(&call->loop) + SILENCE_MS;
}

static void on_opened(void *context, uint64_t connection, const struct guest_identity *identity,
                      const char *host)
{
    struct call *call = context;
    (void)host;
    on_active(call, connection);
    if (identity->role == GUEST_ROLE_MEMBER)
        call->net.ops->send(call->net.self, connection, call->request);
    else
        finish(call, ERR_DENIED, "it is a guest, not a member of the cluster");
}

static void on_message(void *context, uint64_t connection, const struct guest_identity *identity,
                       struct slice message)
{
    struct call *call = context;
    (void)connection;
    (void)identity;
    if (!call->is_done)
        buf_append_slice(call->reply, message);
    finish(call, call->reply->overflown ? ERR_TOO_LARGE : ERR_OK, "its reply is too large");
}

static void on_closed(void *context, uint64_t connection, const char *reason)
{
    (void)connection;
    finish(context, ERR_NETWORK, reason);
}

enum err guest_call(const struct signing_key *authority, const char *address, struct slice request,
                    struct buf *reply, struct errmsg *detail)
{
    struct guest_tcp *tcp = NULL;
    struct call call = {.deadline_ms = UINT64_MAX,
                        .address = address,
                        .request = request,
                        .reply = reply,
                        .detail = detail};
    struct guest_tcp_config config = {.loop = &call.loop,
                                      .uses_proxy = true,
                                      .authority = *authority,
                                      .events = {.opened = on_opened,
                                                 .message = on_message,
                                                 .active = on_active,
                                                 .closed = on_closed,
                                                 .context = &call}};
    CHECK(uv_loop_init(&call.loop) == 0);
    call.error = guest_tcp_open(&config, &tcp, detail);
    if (call.error == ERR_OK) {
        call.net = guest_tcp_port(tcp);
        call.net.ops->connect(call.net.self, GUEST_CONNECTION_OUTGOING, address, GUEST_ROLE_MEMBER);
        while (!call.is_done && uv_now(&call.loop) < call.deadline_ms)
            uv_run(&call.loop, UV_RUN_ONCE);
        finish(&call, ERR_NETWORK, "it did not reply in time");
    }
    guest_tcp_close(tcp);
    uv_run(&call.loop, UV_RUN_DEFAULT);
    uv_loop_close(&call.loop);
    return call.error;
}
