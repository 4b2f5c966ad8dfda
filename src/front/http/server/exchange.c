#include "front/http/server/exchange.h"

#include "base/check.h"
#include "front/http/server/answer.h"
#include "front/http/server/browser_session.h"
#include "front/http/server/compression.h"
#include "front/http/server/forwarded.h"
#include "front/http/server/intake.h"
#include "front/http/server/personal.h"
#include "front/http/server/personal_quota.h"
#include "front/http/server/stream.h"
#include "json/members.h"

#include <microhttpd.h>
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <strings.h>

enum { JSON_BYTES_GUESS = 1024 };

// Each exchange that works in the background may have gathered a page of a few MiB.
enum { BACKGROUND_EXCHANGES_MAX = 4 };

// An exchange is large, and most live for some microseconds: the memory of the last ones is used
// again. The address sanitizer takes it for freed meanwhile.
static struct exchange *make(struct front *front)
{
    if (front->spare_count == 0)
        return memory_zeroed(1, sizeof(struct exchange));
    struct exchange *exchange = front->spares[--front->spare_count];
    ASAN_UNPOISON_MEMORY_REGION(exchange, sizeof *exchange);
    memset(exchange, 0, sizeof *exchange);
    return exchange;
}

static void unmake(struct exchange *exchange)
{
    struct front *front = exchange->front;
    if (front == NULL || front->spare_count == FRONT_SPARES_MAX) {
        free(exchange);
        return;
    }
    ASAN_POISON_MEMORY_REGION(exchange, sizeof *exchange);
    front->spares[front->spare_count++] = exchange;
}

struct exchange *exchange_new(struct front *front, struct caller *caller,
                              struct MHD_Connection *connection)
{
    struct exchange *exchange = make(front);
    exchange->front = front;
    exchange->number = front->exchange_count++;
    exchange->caller = caller;
    exchange->connection = connection;
    list_init(&exchange->waiting);
    list_init(&exchange->turn);
    list_init(&exchange->in_waits);
    list_init(&exchange->intake.claim.link);
    buf_init(&exchange->body, SIZE_MAX / 2);
    buf_init(&exchange->answer.body, SIZE_MAX / 2);
    return exchange;
}

static void release(struct exchange *exchange)
{
    if (exchange->work != NULL)
        exchange->end_work(exchange->work);
    json_decref(exchange->parsed.fields);
    free(exchange->person);
    unmake(exchange);
}

static void hold(struct exchange *exchange, size_t bytes)
{
    exchange->held_bytes += bytes;
    exchange->front->held_bytes += bytes;
}

static void let_go(struct exchange *exchange, size_t bytes)
{
    CHECK(bytes <= exchange->held_bytes && bytes <= exchange->front->held_bytes);
    exchange->held_bytes -= bytes;
    exchange->front->held_bytes -= bytes;
}

void exchange_body_drop(struct exchange *exchange)
{
    if (exchange->asked > 0)
        exchange->owed_bytes += exchange->body.length;
    else
        let_go(exchange, exchange->body.length);
    buf_release(&exchange->body);
}

void exchange_end(struct exchange *exchange)
{
    exchange_body_drop(exchange);
    let_go(exchange, exchange->held_bytes - exchange->owed_bytes);
    if (exchange->asked == 0)
        intake_leave(exchange);
    buf_release(&exchange->answer.body);
    list_remove(&exchange->waiting);
    list_remove(&exchange->turn);
    stream_end_wait(exchange);
    stream_free(exchange->stream);
    exchange->stream = NULL;
    exchange->connection = NULL;
    if (exchange->asked > 0)
        list_append(&exchange->front->orphans, &exchange->waiting);
    else
        release(exchange);
}

static struct slice lookup(const struct exchange *exchange, enum MHD_ValueKind kind,
                           const char *name)
{
    const char *value = NULL;
    size_t length = 0;
    if (MHD_lookup_connection_value_n(exchange->connection, kind, name, strlen(name), &value,
                                      &length) == MHD_NO)
        return slice_of(NULL, 0);
    return value == NULL ? slice_of_text("") : slice_of(value, length);
}

struct slice exchange_header(const struct exchange *exchange, const char *name)
{
    return lookup(exchange, MHD_HEADER_KIND, name);
}

struct slice exchange_argument(const struct exchange *exchange, const char *name)
{
    return lookup(exchange, MHD_GET_ARGUMENT_KIND, name);
}

struct slice exchange_cookie(const struct exchange *exchange, const char *name)
{
    return lookup(exchange, MHD_COOKIE_KIND, name);
}

bool exchange_names_json(const struct exchange *exchange, const char *header)
{
    struct slice types = exchange_header(exchange, header);
    static const char json[] = "application/json";
    const size_t length = sizeof json - 1;
    for (size_t i = 0; i + length <= types.length; i++) {
        bool begins = i == 0 || types.bytes[i - 1] == ',' || types.bytes[i - 1] == ' ';
        bool ends = i + length == types.length || types.bytes[i + length] == ',' ||
                    types.bytes[i + length] == ';' || types.bytes[i + length] == ' ';
        if (begins && ends && strncasecmp((const char *)types.bytes + i, json, length) == 0)
            return true;
    }
    return false;
}

static union ip_address peer_address(const struct exchange *exchange)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    CHECK(info != NULL && info->client_addr != NULL);
    return ip_address_of(info->client_addr);
}

static bool is_from_proxy(const struct exchange *exchange)
{
    union ip_address peer = peer_address(exchange);
    return trusted_proxies_contain(&exchange->front->proxies, &peer);
}

struct slice exchange_proxy_header(const struct exchange *exchange, const char *name)
{
    return is_from_proxy(exchange) ? exchange_header(exchange, name) : slice_of(NULL, 0);
}

static bool read_forwarded_for(void *context, struct slice name, struct slice value)
{
    (void)name;
    forwarded_for_read(context, value);
    return true;
}

union ip_address exchange_address(const struct exchange *exchange)
{
    struct forwarded_for forwarded = {.proxies = &exchange->front->proxies};
    if (is_from_proxy(exchange))
        exchange_headers(exchange, "X-Forwarded-For", read_forwarded_for, &forwarded);
    return forwarded.has_client ? forwarded.client : peer_address(exchange);
}

void exchange_log_refusal(const struct exchange *exchange, const char *who, const char *what)
{
    struct front *front = exchange->front;
    union ip_address client = exchange_address(exchange);
    refusals_log(&front->refusals, front_now_us(front), &client.any, who, what);
}

struct visiting {
    exchange_visit *visit;
    void *context;
    struct slice only; // of this name, in whatever case; empty: of all
};

static enum MHD_Result visit_value(void *context, enum MHD_ValueKind kind, const char *name,
                                   size_t name_bytes, const char *value, size_t value_bytes)
{
    const struct visiting *visiting = context;
    (void)kind;
    if (visiting->only.length > 0 &&
        (name_bytes != visiting->only.length ||
         strncasecmp(name, (const char *)visiting->only.bytes, name_bytes) != 0))
        return MHD_YES;
    struct slice text = value == NULL ? slice_of_text("") : slice_of(value, value_bytes);
    return visiting->visit(visiting->context, slice_of(name, name_bytes), text) ? MHD_YES : MHD_NO;
}

void exchange_arguments(const struct exchange *exchange, exchange_visit *visit, void *context)
{
    struct visiting visiting = {.visit = visit, .context = context};
    MHD_get_connection_values_n(exchange->connection, MHD_GET_ARGUMENT_KIND, visit_value,
                                &visiting);
}

void exchange_headers(const struct exchange *exchange, const char *name, exchange_visit *visit,
                      void *context)
{
    struct visiting visiting = {.visit = visit, .context = context, .only = slice_of_text(name)};
    MHD_get_connection_values_n(exchange->connection, MHD_HEADER_KIND, visit_value, &visiting);
}

enum err exchange_hold(struct exchange *exchange, size_t bytes)
{
    if (!front_has_room(exchange->front, exchange->held_bytes, bytes))
        return ERR_BUSY;
    hold(exchange, bytes);
    return ERR_OK;
}

size_t exchange_announced_bytes(const struct exchange *exchange)
{
    if (!exchange->has_length)
        return 0;
    struct slice text = exchange_header(exchange, "Content-Length");
    return text.bytes == NULL ? 0 : strtoull((const char *)text.bytes, NULL, 10);
}

void exchange_body_append(struct exchange *exchange, struct slice bytes, size_t bytes_max)
{
    CHECK(bytes.length <= bytes_max && exchange->body.length <= bytes_max - bytes.length);
    hold(exchange, bytes.length);
    buf_append_slice(&exchange->body, bytes);
}

// Counts the answer from when it is made. One that there is no room for, and that can be asked for
// again without harm, is dropped.
static void hold_answer(struct exchange *exchange)
{
    bool can_drop = exchange->method == METHOD_GET || exchange->method == METHOD_HEAD;
    if (exchange->answer_is_held)
        return;
    if (can_drop &&
        !front_has_room(exchange->front, exchange->held_bytes, exchange->answer.body.length))
        exchange_fail_busy(exchange);
    hold(exchange, exchange->answer.body.length);
    exchange->answer_is_held = true;
}

static void resume_connection(struct exchange *exchange)
{
    exchange->suspended = false;
    list_remove(&exchange->waiting);
    list_remove(&exchange->turn);
    exchange->front->resumed = true;
    MHD_resume_connection(exchange->connection);
}

static void wake(struct exchange *exchange)
{
    hold_answer(exchange);
    resume_connection(exchange);
}

static bool is_under_way(const struct exchange *exchange)
{
    return exchange->asked > 0 || !list_empty(&exchange->turn);
}

// A piece of the work is done.
static void go_on(struct exchange *exchange)
{
    if (exchange->body_continues) {
        if (exchange->suspended)
            exchange_proceed(exchange);
        return;
    }
    CHECK(exchange_is_answered(exchange) || is_under_way(exchange));
    if (exchange_is_answered(exchange) && exchange->suspended)
        wake(exchange);
}

static void drop_owed(struct exchange *exchange)
{
    if (exchange->front != NULL) {
        let_go(exchange, exchange->owed_bytes);
        intake_leave(exchange);
    }
    exchange->owed_bytes = 0;
}

static void end_orphan(struct exchange *exchange)
{
    list_remove(&exchange->waiting);
    release(exchange);
}

static void on_reply(void *context, const struct reply *reply)
{
    struct exchange *exchange = context;
    CHECK(exchange->asked > 0);
    if (--exchange->asked == 0)
        drop_owed(exchange);
    if (exchange->connection == NULL) {
        if (exchange->asked == 0)
            end_orphan(exchange);
    } else if (exchange->stream != NULL) {
        exchange->respond(exchange, reply);
        stream_send(exchange);
    } else if (!exchange_is_answered(exchange)) {
        exchange->respond(exchange, reply);
        // Otherwise whoever asks goes on.
        if (!exchange->asking)
            go_on(exchange);
    }
}

static void refuse(struct exchange *exchange)
{
    exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
    on_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
}

static void refuse_over_quota(struct exchange *exchange)
{
    exchange->is_over_quota = true;
    on_reply(exchange, &(struct reply){.error = ERR_FULL});
}

bool exchange_is_outdated(const struct exchange *exchange)
{
    return exchange->caller->is_outdated ||
           (host_was_long_busy(exchange->front->host) && caller_has_hung_up(exchange->caller));
}

// The highest bit separates these tags from those of Redis clients.
static uint64_t tag_of(const struct exchange *exchange, uint16_t read)
{
    return UINT64_C(1) << 63 | exchange->number << 16 | read;
}

static void submit(struct exchange *exchange, const struct request *request)
{
    struct request tagged = *request;
    if (request_is_forwardable(request) && !request_is_write(request))
        tagged.tag = tag_of(exchange, exchange->read_count++);
    host_request(exchange->front->host, &tagged, on_reply, exchange);
}

// Cancels the pending reads of a request that has timed out, so that they do not delay its retry.
static void cancel_reads(struct exchange *exchange)
{
    for (uint16_t left = exchange->read_count; left > 0 && exchange->asked > 0; left--) {
        const struct request cancel = {.kind = REQUEST_CANCEL,
                                       .tag = tag_of(exchange, (uint16_t)(left - 1))};
        host_request_part(exchange->front->host, &cancel, host_ignore_reply, NULL);
    }
}

void exchange_ask(struct exchange *exchange, const struct request *request,
                  exchange_respond *respond)
{
    CHECK(exchange->asked < EXCHANGE_ASKED_MAX);
    CHECK(!exchange_is_answered(exchange) || exchange->stream != NULL);
    exchange->asked++;
    exchange->respond = respond;
    exchange->asked_keyspace = request->keyspace;
    exchange->patience = request->kind == REQUEST_CHANGE ? PATIENCE_CHANGE : PATIENCE_RECORD;
    bool within = exchange->asking;
    exchange->asking = true;
    front_look_for_pause(exchange->front);
    struct request room;
    const struct request *allowed = exchange->access.is_personal
                                        ? personal_narrow(exchange, request, &room)
                                        : access_narrow(&exchange->access, request, &room);
    if (allowed == NULL)
        refuse(exchange);
    else if (exchange_is_outdated(exchange) && exchange->stream == NULL)
        on_reply(exchange, &(struct reply){.error = ERR_RETRY});
    else if (exchange->access.is_personal && !personal_quota_charge(exchange, allowed))
        refuse_over_quota(exchange);
    else
        submit(exchange, allowed);
    exchange->asking = within;
}

void exchange_lend(struct exchange *exchange, struct buf *body)
{
    exchange->asked++;
    exchange->owed_bytes += exchange->body.length;
    *body = exchange->body;
    buf_init(&exchange->body, body->max);
}

void exchange_take_back(struct exchange *exchange, struct buf *body)
{
    exchange->owed_bytes -= body->length;
    exchange->body = *body;
    buf_init(body, exchange->body.max);
}

bool exchange_owe(struct exchange *exchange, size_t bytes)
{
    if (!front_has_room(exchange->front, exchange->held_bytes, bytes))
        return false;
    exchange->asked++;
    exchange->owed_bytes += bytes;
    hold(exchange, bytes);
    return true;
}

void exchange_go_on(struct exchange *exchange, exchange_resume *resume, void *context)
{
    CHECK(exchange->asked > 0);
    if (exchange->connection != NULL && !exchange_is_answered(exchange))
        resume(exchange, context);
    if (--exchange->asked == 0)
        drop_owed(exchange);
    if (exchange->connection != NULL)
        go_on(exchange);
    else if (exchange->asked == 0)
        end_orphan(exchange);
}

void exchange_later(struct exchange *exchange, exchange_step *step)
{
    CHECK(!exchange_is_answered(exchange) && list_empty(&exchange->turn));
    struct list *turns = &exchange->front->turns;
    exchange->step = step;
    list_append(exchange->has_begun ? turns->next : turns, &exchange->turn);
}

void exchange_in_background(struct exchange *exchange, exchange_step *step)
{
    CHECK(!exchange_is_answered(exchange) && list_empty(&exchange->turn));
    struct list *queue = &exchange->front->background;
    struct list *successor = exchange->is_in_background ? queue->next : queue;
    for (unsigned ahead = 1; ahead < BACKGROUND_EXCHANGES_MAX && successor != queue; ahead++)
        successor = successor->next;
    exchange->step = step;
    list_append(successor, &exchange->turn);
}

void exchange_poll(struct exchange *exchange, exchange_step *step)
{
    CHECK(!exchange_is_answered(exchange) && list_empty(&exchange->turn));
    struct front *front = exchange->front;
    if (list_empty(&front->pollers))
        front->poll_us = front_now_us(front) + FRONT_POLL_MS * UINT64_C(1000);
    exchange->step = step;
    list_append(&front->pollers, &exchange->turn);
}

void exchange_run_turn(struct front *front)
{
    struct list *first = list_take_first(&front->turns);
    if (first == NULL)
        return;
    struct exchange *exchange = LIST_ITEM(first, struct exchange, turn);
    exchange->has_begun = true;
    exchange->step(exchange);
    go_on(exchange);
}

void exchange_run_background_turn(struct front *front)
{
    struct list *first = list_take_first(&front->background);
    if (first == NULL)
        return;
    struct exchange *exchange = LIST_ITEM(first, struct exchange, turn);
    exchange->is_in_background = true;
    exchange->step(exchange);
    go_on(exchange);
}

void exchange_give_up(struct exchange *exchange, const char *why)
{
    CHECK(exchange->suspended && (is_under_way(exchange) || exchange->patience == PATIENCE_ROOM));
    if (exchange->patience == PATIENCE_ROOM) {
        intake_leave(exchange);
        exchange_fail_busy(exchange);
        wake(exchange);
        // The rest of the body is read first.
        caller_enter(exchange->caller, CALLER_RECEIVING);
        return;
    }
    if (exchange->method == METHOD_GET || exchange->method == METHOD_HEAD)
        exchange_fail(exchange, 504, "timeout", "%s: retry, or try another node", why);
    else
        exchange_fail(exchange, 504, "outcome_unknown",
                      "%s: the request may have taken effect, or may still take effect later", why);
    wake(exchange);
    cancel_reads(exchange);
}

struct buf *exchange_json(struct exchange *exchange, unsigned status, size_t bytes)
{
    exchange->answer.status = status;
    exchange->answer.content_type = "application/json";
    struct buf *body = &exchange->answer.body;
    // Room for all of it at once, then written from the start.
    (void)buf_extend(body, bytes);
    buf_clear(body);
    return body;
}

json_t *exchange_success(void)
{
    json_t *object = json_object();
    members_put(object, "status", json_string("success"));
    return object;
}

void exchange_answer(struct exchange *exchange, unsigned status, json_t *object)
{
    members_write(exchange_json(exchange, status, JSON_BYTES_GUESS), object);
}

void exchange_bytes(struct exchange *exchange, unsigned status, const char *content_type,
                    struct slice bytes)
{
    exchange->answer.status = status;
    exchange->answer.content_type = content_type;
    buf_clear(&exchange->answer.body);
    buf_append_slice(&exchange->answer.body, bytes);
}

void exchange_empty(struct exchange *exchange, unsigned status)
{
    exchange_bytes(exchange, status, NULL, slice_of(NULL, 0));
}

void exchange_suspend(struct exchange *exchange)
{
    CHECK(is_under_way(exchange) && !exchange_is_answered(exchange));
    if (!exchange->keeps_body)
        exchange_body_drop(exchange);
    exchange_pause(exchange, exchange->patience);
}

void exchange_pause(struct exchange *exchange, enum patience patience)
{
    exchange->patience = patience;
    exchange->suspended = true;
    caller_enter(exchange->caller, CALLER_WORKING);
    MHD_suspend_connection(exchange->connection);
    front_add(exchange->front, exchange);
}

void exchange_proceed(struct exchange *exchange)
{
    exchange->patience = PATIENCE_RECORD;
    resume_connection(exchange);
    caller_enter(exchange->caller, CALLER_RECEIVING);
}

// A 304 says how long the body is, and the library sends none.
static unsigned status_of(const struct answer *answer)
{
    return answer->is_unchanged && answer->status == 200 ? 304 : answer->status;
}

bool exchange_send(struct exchange *exchange)
{
    CHECK(exchange_is_answered(exchange));
    exchange_body_drop(exchange);
    if (exchange->asked == 0)
        intake_leave(exchange);
    hold_answer(exchange);
    compression_apply(exchange);
    exchange->answer.is_for_page = browser_session_is_of_page(exchange);
    exchange->answer.close |= exchange->caller->is_outdated;
    caller_enter(exchange->caller, CALLER_SENDING);
    struct MHD_Response *response =
        exchange->stream != NULL ? stream_response(exchange) : answer_response(&exchange->answer);
    if (response == NULL)
        return false;
    enum MHD_Result queued =
        MHD_queue_response(exchange->connection, status_of(&exchange->answer), response);
    MHD_destroy_response(response);
    return queued == MHD_YES;
}
