#include "front/http/server.h"

#include "base/check.h"
#include "base/hash.h"
#include "front/http/server/admission.h"
#include "front/http/server/offload.h"
#include "front/http/admin/cluster_publisher.h"
#include "front/http/server/framing.h"
#include "front/http/server/intake.h"
#include "front/http/admin/metrics_history.h"
#include "front/entry/listener.h"
#include "front/http/routes.h"
#include "front/http/server/personal.h"
#include "front/http/server/stream.h"
#include "front/http/server/upload.h"
#include "front/http/server/worker.h"
#include "model/snapshot_entry.h"

#include <errno.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    // The library clears this much after each request, so more than the longest URL and the headers
    // of a browser need would cost time. It keeps cookies twice, and a browser sends those of all
    // servers on this machine's other ports too.
    CONNECTION_BYTES = 32 << 10,
    CONNECTION_BYTES_STEP = 4 << 10,
    FIELDS_BYTES_MAX = 16 << 10,
    // It is parsed and read between two turns of the loop.
    DOCUMENT_BYTES_MAX = 1 << 20,
    COMMANDS_BYTES_MAX = 32 << 20,
    // A byte of a JSON string may be written as six characters; then the names, quotes and blanks.
    JSON_BYTES_PER_BYTE = 6,
    JSON_BYTES_BESIDES = 16 << 10,
    // Of a body that is refused this much is read, so that the client can finish and see the
    // answer.
    DRAINED_BYTES_MAX = 64 << 20,
    IDLE_TIMEOUT_S = 60,
    REQUEST_TIMEOUT_MS = 30000,
    CHANGE_TIMEOUT_MS = 120000,
    // More at once would only wait elsewhere: what a node takes in goes through several disks and
    // sockets.
    INTAKE_BYTES_MAX = 16 << 20,
    // Of the time for a request, a body may wait so long for room.
    ROOM_TIMEOUT_PARTS = 2,
    // Descriptors for all but callers: stores, peers, the loop.
    OTHER_DESCRIPTORS = 256,
    // Callers that were cut and that the library has not closed yet.
    ENDING_MAX = 64,
    CONNECTIONS_LEAST = 16,
};

// Background work advances also while requests keep the server busy.
enum { STEPS_PER_BACKGROUND_STEP = 16 };

struct http_server {
    struct repair *repair;
    uint64_t recheck_us; // when the personal tokens of open streams are checked next
    unsigned steps_since_background;
    struct front front;
    struct MHD_Daemon *daemon;
    int fd; // of an epoll: readable when the library or the worker has something to do
    uint16_t port;
    uint8_t token[TOKEN_BYTES_MAX];
};

static enum http_method parse_method(const char *text)
{
    static const char *const names[METHOD_COUNT] = {
        [METHOD_GET] = "GET",   [METHOD_HEAD] = "HEAD",   [METHOD_PUT] = "PUT",
        [METHOD_POST] = "POST", [METHOD_PATCH] = "PATCH", [METHOD_DELETE] = "DELETE",
    };
    enum http_method method = METHOD_GET;
    while (method < METHOD_COUNT && strcmp(text, names[method]) != 0)
        method++;
    return method;
}

static size_t body_bytes_max(const struct exchange *exchange)
{
    size_t value = exchange->front->value_bytes_max;
    const size_t limits[BODY_RULE_COUNT] = {
        [BODY_NONE] = FIELDS_BYTES_MAX,
        [BODY_FIELDS] = FIELDS_BYTES_MAX,
        [BODY_DOCUMENT] = DOCUMENT_BYTES_MAX,
        [BODY_RECORD] = (value + KEY_BYTES_MAX) * JSON_BYTES_PER_BYTE + JSON_BYTES_BESIDES,
        [BODY_VALUE] = value,
        [BODY_ENTRIES] = value + SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX,
        [BODY_COMMANDS] = COMMANDS_BYTES_MAX,
        [BODY_UPLOAD] = FIELDS_BYTES_MAX, // applies only to a request that was refused
    };
    bool sends = exchange->method == METHOD_PUT || exchange->method == METHOD_POST ||
                 exchange->method == METHOD_PATCH;
    if (exchange->route == NULL || !sends)
        return FIELDS_BYTES_MAX;
    size_t share = host_memory(exchange->front->host)->shares[SHARE_COMMAND];
    return limits[exchange->route->body] < share ? limits[exchange->route->body] : share;
}

// What was refused for another reason stays so.
static void refuse_body(struct exchange *exchange)
{
    if (!exchange_is_answered(exchange))
        exchange_fail(exchange, 413, "too_large",
                      "the body is too large: the limit for this request is %zu bytes",
                      body_bytes_max(exchange));
    exchange->answer.close = true;
}

// Does the request announce a body that is over the limit, and would wait for a 100 or send too
// much to be read for nothing? Then it is answered before the body.
static bool is_hopeless(const struct exchange *exchange)
{
    size_t length = exchange_announced_bytes(exchange);
    return length > body_bytes_max(exchange) &&
           (length > DRAINED_BYTES_MAX || exchange_header(exchange, "Expect").bytes != NULL);
}

static struct caller *caller_of(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    CHECK(info != NULL && info->socket_context != NULL);
    return info->socket_context;
}

// The path of `http://host/path`, as clients of a proxy write it (RFC 9112 section 3.2.2).
static const char *path_of(const char *target)
{
    static const char scheme[] = "http://";
    if (strncasecmp(target, scheme, sizeof scheme - 1) != 0)
        return target;
    const char *path = strchr(target + sizeof scheme - 1, '/');
    return path == NULL ? "/" : path;
}

static enum MHD_Result begin(struct http_server *server, struct MHD_Connection *connection,
                             const char *path, const char *method, void **state)
{
    struct exchange *exchange = exchange_new(&server->front, caller_of(connection), connection);
    *state = exchange;
    caller_enter(exchange->caller, CALLER_RECEIVING);
    exchange->method = parse_method(method);
    exchange->route = route_find(server->front.added, path_of(path), &exchange->rest);
    if (exchange->route != NULL && exchange->route->is_for != NULL &&
        !exchange->route->is_for(exchange))
        exchange->route = NULL;
    if (!framing_check(exchange))
        return exchange_send(exchange) ? MHD_YES : MHD_NO;
    admission_check(exchange);
    if (upload_begin(exchange) || !is_hopeless(exchange))
        return MHD_YES;
    refuse_body(exchange);
    return exchange_send(exchange) ? MHD_YES : MHD_NO;
}

// Is the body kept when `bytes` more of it come?
static bool is_kept(const struct exchange *exchange, size_t bytes)
{
    size_t limit = body_bytes_max(exchange);
    size_t seen = exchange->drained_bytes + exchange->body.length;
    return exchange->method != METHOD_GET && exchange->method != METHOD_HEAD &&
           exchange->method != METHOD_DELETE && !exchange_is_answered(exchange) && bytes <= limit &&
           seen <= limit - bytes;
}

// Returns whether `bytes` more of the body may be taken. Otherwise they stay unread for now.
static bool may_take(struct exchange *exchange, size_t bytes)
{
    return !is_kept(exchange, bytes) || intake_may_read(exchange, bytes, body_bytes_max(exchange));
}

// Takes a piece of the body. False when the client sends more than anyone would read.
static bool take_body(struct exchange *exchange, struct slice piece)
{
    size_t limit = body_bytes_max(exchange);
    size_t seen = exchange->drained_bytes + exchange->body.length;
    if (is_kept(exchange, piece.length)) {
        exchange_body_append(exchange, piece, limit);
        caller_received(exchange->caller, exchange->body.length);
        return true;
    }
    if (piece.length > limit || seen > limit - piece.length)
        refuse_body(exchange);
    exchange->drained_bytes += exchange->body.length + piece.length;
    exchange_body_drop(exchange);
    intake_leave(exchange);
    caller_received(exchange->caller, exchange->drained_bytes);
    return exchange->drained_bytes <= DRAINED_BYTES_MAX;
}

static enum MHD_Result finish(struct exchange *exchange)
{
    exchange->body_continues = false;
    if (!exchange_is_answered(exchange))
        (void)admission_recheck(exchange);
    if (!exchange_is_answered(exchange) && !intake_may_process(exchange))
        return MHD_YES;
    if (!exchange_is_answered(exchange) && !offload_parse(exchange))
        exchange->route->handlers[exchange->method](exchange);
    if (exchange_is_answered(exchange))
        return exchange_send(exchange) ? MHD_YES : MHD_NO;
    exchange_suspend(exchange);
    return MHD_YES;
}

// The library calls this with the headers, then with each piece of the body, then without a piece;
// and once more, with the same, after a suspended connection was resumed.
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *piece, size_t *piece_bytes, void **state)
{
    (void)version;
    if (*state == NULL)
        return begin(context, connection, path, method, state);
    if (*piece_bytes == 0)
        return finish(*state);
    if (((struct exchange *)*state)->body_continues) {
        *piece_bytes -= upload_take(*state, slice_of(piece, *piece_bytes));
        return MHD_YES;
    }
    if (!may_take(*state, *piece_bytes))
        return MHD_YES;
    bool goes_on = take_body(*state, slice_of(piece, *piece_bytes));
    *piece_bytes = 0;
    return goes_on ? MHD_YES : MHD_NO;
}

static void on_end(void *context, struct MHD_Connection *connection, void **state,
                   enum MHD_RequestTerminationCode code)
{
    (void)context;
    (void)code;
    if (*state != NULL)
        exchange_end(*state);
    *state = NULL;
    caller_enter(caller_of(connection), CALLER_IDLE);
}

static void on_connection(void *context, struct MHD_Connection *connection, void **state,
                          enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        const union MHD_ConnectionInfo *info =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
        CHECK(info != NULL);
        *state = caller_new(&server->front.callers, info->connect_fd);
    } else if (*state != NULL) {
        caller_end(*state);
        *state = NULL;
    }
}

// Paths and arguments stay percent-encoded, so that %00 and %2F reach the handlers.
static size_t keep_escapes(void *context, struct MHD_Connection *connection, char *text)
{
    (void)context;
    (void)connection;
    return strlen(text);
}

static uint32_t or_default(uint32_t value, uint32_t standard)
{
    return value > 0 ? value : standard;
}

static enum err watch(struct http_server *server, int library_fd, struct errmsg *detail)
{
    struct epoll_event readable = {.events = EPOLLIN};
    enum err error = worker_new(&server->front.worker, detail);
    if (error != ERR_OK)
        return error;
    server->fd = epoll_create1(EPOLL_CLOEXEC);
    if (server->fd >= 0 && epoll_ctl(server->fd, EPOLL_CTL_ADD, library_fd, &readable) == 0 &&
        epoll_ctl(server->fd, EPOLL_CTL_ADD, worker_fd(server->front.worker), &readable) == 0)
        return ERR_OK;
    return errmsg_set(detail, ERR_IO, "cannot poll for HTTP requests: %s", strerror(errno));
}

static enum err start(struct http_server *server, int listener,
                      const struct http_server_config *config, struct errmsg *detail)
{
    bool has_tls = config->certificate_callback != NULL;
    const struct MHD_OptionItem options[] = {
        {MHD_OPTION_LISTEN_SOCKET, listener, NULL},
        // At this limit the library stops accepting.
        {MHD_OPTION_CONNECTION_LIMIT,
         server->front.callers.max + CALLERS_TURNED_AWAY_MAX + ENDING_MAX, NULL},
        {MHD_OPTION_CONNECTION_MEMORY_LIMIT, CONNECTION_BYTES, NULL},
        {MHD_OPTION_CONNECTION_MEMORY_INCREMENT, CONNECTION_BYTES_STEP, NULL},
        {MHD_OPTION_NOTIFY_COMPLETED, (intptr_t)on_end, NULL},
        {MHD_OPTION_NOTIFY_CONNECTION, (intptr_t)on_connection, server},
        {MHD_OPTION_UNESCAPE_CALLBACK, (intptr_t)keep_escapes, NULL},
        {has_tls ? MHD_OPTION_HTTPS_CERT_CALLBACK2 : MHD_OPTION_END, 0,
         config->certificate_callback},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)(uintptr_t)config->tls_priorities},
        {MHD_OPTION_END, 0, NULL},
    };
    unsigned flags =
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (has_tls ? (unsigned)MHD_USE_TLS : 0);
    server->daemon = MHD_start_daemon(flags, 0, NULL, NULL, on_request, server, MHD_OPTION_ARRAY,
                                      options, MHD_OPTION_END);
    if (server->daemon == NULL)
        return errmsg_set(detail, ERR_NETWORK, "cannot start the HTTP server");
    const union MHD_DaemonInfo *info =
        MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    CHECK(info != NULL);
    return watch(server, info->epoll_fd, detail);
}

enum err http_server_set_token(struct http_server *server, const char *token, struct errmsg *detail)
{
    size_t length;
    if (token != NULL && server->front.token.length > 0 &&
        token_is(slice_of_text(token), server->front.token))
        return ERR_OK;
    enum err error = token_take(token, server->token, &length, detail);
    if (error != ERR_OK)
        return error;
    server->front.token = slice_of(server->token, length);
    server->front.login_limiter.seed = hash64(server->front.token, 0);
    server->front.repeat_limiter.seed = server->front.login_limiter.seed;
    server->front.sign_out_limiter.seed = server->front.login_limiter.seed;
    server->front.token_generation++;
    stream_end_revoked(&server->front);
    return ERR_OK;
}

void http_server_set_proxies(struct http_server *server, const struct trusted_proxies *proxies)
{
    server->front.proxies = *proxies;
}

static enum err check_config(const struct http_server_config *config, struct errmsg *detail)
{
    if (config->connections_max > HTTP_CONNECTIONS_MAX)
        return errmsg_set(detail, ERR_INVALID, "the connection limit cannot exceed %d",
                          HTTP_CONNECTIONS_MAX);
    if (config->value_bytes_max > VALUE_BYTES_MAX)
        return errmsg_set(detail, ERR_INVALID, "the value size limit cannot exceed %u bytes",
                          VALUE_BYTES_MAX);
    return ERR_OK;
}

static uint32_t connections_standard(void)
{
    return listener_clients_max(CONNECTIONS_LEAST, HTTP_CONNECTIONS_MAX,
                                CALLERS_TURNED_AWAY_MAX + ENDING_MAX + OTHER_DESCRIPTORS);
}

static void set_limits(struct front *front, const struct http_server_config *config)
{
    uint64_t request_ms = or_default(config->request_timeout_ms, REQUEST_TIMEOUT_MS);
    uint64_t change_ms = or_default(config->change_timeout_ms, CHANGE_TIMEOUT_MS);
    front->limit_us[PATIENCE_RECORD] = request_ms * 1000;
    front->limit_us[PATIENCE_CHANGE] = change_ms * 1000;
    front->limit_us[PATIENCE_WAIT] = (FRONT_WAIT_S_MAX * UINT64_C(1000) + request_ms) * 1000;
    front->limit_us[PATIENCE_ROOM] = request_ms * 1000 / ROOM_TIMEOUT_PARTS;
    front->value_bytes_max =
        config->value_bytes_max > 0 ? config->value_bytes_max : VALUE_BYTES_MAX;
    front->held_bytes_max = config->held_bytes_max > 0
                                ? config->held_bytes_max
                                : host_memory(config->host)->shares[SHARE_HTTP];
    intake_init(front, config->intake_bytes_max > 0 ? config->intake_bytes_max : INTAKE_BYTES_MAX);
    uint32_t connections_max =
        config->connections_max > 0 ? config->connections_max : connections_standard();
    uint64_t idle_ms = or_default(config->idle_timeout_s, IDLE_TIMEOUT_S) * UINT64_C(1000);
    callers_init(&front->callers, config->clock, connections_max, idle_ms);
}

// The exchanges that the worker works for end with it, once their connections have.
static void end(struct http_server *server)
{
    if (server->daemon != NULL)
        MHD_stop_daemon(server->daemon);
    worker_free(server->front.worker);
    registry_close(server->front.registry);
    repair_close(server->repair);
    if (server->fd >= 0)
        close(server->fd);
}

enum err http_server_open(const struct http_server_config *config, struct http_server **out,
                          struct errmsg *detail)
{
    *out = NULL;
    struct http_server *server = NULL;
    int listener = -1;
    enum err error = check_config(config, detail);
    if (error != ERR_OK)
        goto done;
    server = memory_zeroed(1, sizeof *server);
    server->fd = -1;
    front_init(&server->front, config->host, config->clock);
    set_limits(&server->front, config);
    server->front.added = config->routes;
    server->front.registry = registry_open(config->host, config->clock);
    server->repair = repair_open(server->front.registry, config->host, config->clock,
                                 config->routes != NULL ? config->routes->read_name : NULL);
    server->front.is_secret = config->certificate_callback != NULL;
    server->front.callers.is_secret = server->front.is_secret;
    server->front.reporter = config->routes != NULL ? config->routes->reporter : NULL;
    server->front.measure = config->measure;
    server->front.room_bytes = config->room_bytes;
    server->front.compactor = config->compactor;
    server->front.has_default_pops = config->has_default_pops;
    server->front.default_pops = config->default_pops;
    server->front.is_guest = config->is_guest;
    server->front.guest_addresses = config->guest_addresses;
    server->front.join_options = config->join_options;
    server->front.measure_load = config->measure_load;
    server->front.call_redis = config->call_redis;
    server->front.measure_context = config->measure_context;
    error = http_server_set_token(server, config->token, detail);
    if (error == ERR_OK)
        error = listener_open(config->listen_address, &listener, &server->port, detail);
    if (error != ERR_OK)
        goto done;
    server->front.listener = listener;
    error = start(server, listener, config, detail);
    if (error != ERR_OK)
        goto done;
    metrics_history_begin(&server->front);
    server->front.task = config->routes != NULL ? config->routes->task : NULL;
    if (server->front.task != NULL)
        server->front.task_state = server->front.task->begin(&server->front);
    *out = server;
    return ERR_OK;
done:
    if (server != NULL)
        end(server);
    if (listener >= 0)
        close(listener);
    free(server);
    return error;
}

void http_server_close(struct http_server *server)
{
    if (server == NULL)
        return;
    front_dismiss(&server->front);
    stream_end_all(&server->front);
    MHD_run(server->daemon);
    // Requests that came in meanwhile may wait by now.
    front_dismiss(&server->front);
    stream_end_all(&server->front);
    end(server);
    front_release(&server->front);
    free(server);
}

int http_server_fd(const struct http_server *server)
{
    return server->fd;
}

struct registry *http_server_registry(const struct http_server *server)
{
    return server->front.registry;
}

uint16_t http_server_port(const struct http_server *server)
{
    return server->port;
}

static bool report_is_due(const struct front *front)
{
    return front->report != NULL && front->reporter->is_due(front->report);
}

static bool task_is_due(const struct front *front)
{
    return front->task != NULL && front->task->is_due(front->task_state);
}

// Runs a step of a request, or else of the background work.
static void run_steps(struct http_server *server)
{
    struct front *front = &server->front;
    bool has_requests = !list_empty(&front->turns);
    exchange_run_turn(front);
    if (has_requests && ++server->steps_since_background < STEPS_PER_BACKGROUND_STEP)
        return;
    server->steps_since_background = 0;
    if (task_is_due(front))
        front->task->run(front->task_state);
    exchange_run_background_turn(front);
}

// Personal tokens are revoked in the registry, without a new cluster map.
static void recheck_streams(struct http_server *server)
{
    struct front *front = &server->front;
    bool is_due = front->streams.count > 0 && front_now_us(front) >= server->recheck_us;
    if (!is_due && !front_has_new_map(front))
        return;
    server->recheck_us = front_now_us(front) + PERSONAL_RECHECK_MS * UINT64_C(1000);
    stream_end_revoked(front);
}

static uint64_t registry_timeout_ms(const struct http_server *server)
{
    uint64_t jobs_us = registry_due_us(server->front.registry);
    uint64_t repair_us = repair_due_us(server->repair);
    uint64_t due_us = jobs_us < repair_us ? jobs_us : repair_us;
    if (due_us == UINT64_MAX)
        return UINT64_MAX;
    uint64_t now_us = front_now_us(&server->front);
    return due_us <= now_us ? 0 : (due_us - now_us + 999) / 1000;
}

void http_server_run(struct http_server *server)
{
    front_look_for_pause(&server->front);
    recheck_streams(server);
    front_look_at_map(&server->front);
    front_expire(&server->front);
    callers_expire(&server->front.callers);
    server->front.resumed = false;
    worker_collect(server->front.worker);
    repair_run(server->repair);
    registry_run(server->front.registry);
    intake_run(&server->front);
    run_steps(server);
    if (cluster_publisher_is_due(&server->front))
        cluster_publisher_run(&server->front);
    if (metrics_history_is_due(&server->front))
        metrics_history_sample(&server->front);
    if (report_is_due(&server->front))
        server->front.reporter->run(server->front.report);
    stream_run_some(&server->front);
    MHD_run(server->daemon);
    host_memory(server->front.host)->used[USE_HTTP] = server->front.held_bytes;
}

uint64_t http_server_timeout_ms(struct http_server *server)
{
    front_look_for_pause(&server->front);
    uint64_t expiry_ms = front_expiry_ms(&server->front);
    uint64_t callers_ms = callers_expiry_ms(&server->front.callers);
    uint64_t streams_ms = stream_expiry_ms(&server->front);
    uint64_t history_ms = metrics_history_due_ms(&server->front);
    uint64_t registry_ms = registry_timeout_ms(server);
    if (registry_ms < expiry_ms)
        expiry_ms = registry_ms;
    if (callers_ms < expiry_ms)
        expiry_ms = callers_ms;
    if (streams_ms < expiry_ms)
        expiry_ms = streams_ms;
    if (history_ms < expiry_ms)
        expiry_ms = history_ms;
    MHD_UNSIGNED_LONG_LONG library_ms = 0;
    if (MHD_get_timeout(server->daemon, &library_ms) == MHD_NO || library_ms > expiry_ms)
        return expiry_ms;
    return library_ms;
}

bool http_server_wants_run(struct http_server *server)
{
    MHD_UNSIGNED_LONG_LONG library_ms = 0;
    return server->front.resumed || registry_wants_run(server->front.registry) ||
           !list_empty(&server->front.turns) || !list_empty(&server->front.background) ||
           task_is_due(&server->front) || front_has_new_map(&server->front) ||
           cluster_publisher_is_due(&server->front) || report_is_due(&server->front) ||
           stream_any_is_ready(&server->front) ||
           (MHD_get_timeout(server->daemon, &library_ms) == MHD_YES && library_ms == 0);
}

void http_server_append_history(const struct http_server *server, struct buf *out)
{
    buf_append_u8(out, '{');
    metrics_history_append_fields(&server->front, out);
    buf_append_u8(out, '}');
}
