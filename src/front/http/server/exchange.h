// One HTTP request and its answer.
//
// The server makes it, a handler fills it. A handler either answers at once (exchange_fail,
// exchange_answer, exchange_json, exchange_empty, exchange_bytes) or asks the host, whose reply
// comes to the function that it named, during the call or later; that one answers, or asks once
// more. Work that would take long is done a piece at a time (exchange_later), so that nobody else
// waits for all of it.
//
// Invariants
//  1. It is answered at most once; what the host says after that is dropped, but for that of an
//     answer that goes on (stream.h).
//  2. It lives while the connection, the host or the worker may still name it: `connection` is not
//     NULL, or `asked` is not 0.
//  3. It stands in a front's line exactly when its connection is suspended, and among its orphans
//     when the connection has ended while the host owes a reply.
//  4. Handlers see requests whose token was right and whose body is complete and within its limit.
//     What they ask of the host for keys outside of a permit is answered ERR_FORBIDDEN.
//  5. Until it is answered the host or the worker owes it a reply, or it stands in the line of the
//     front's turns, of its background work, of its pollers, or of one of its intake queues.
#ifndef BRUSIO_FRONT_HTTP_SERVER_EXCHANGE_H
#define BRUSIO_FRONT_HTTP_SERVER_EXCHANGE_H

#include "front/entry/access.h"
#include "front/http/server/fields.h"
#include "front/http/server/front.h"

// Replies that the host owes an exchange at once.
#define EXCHANGE_ASKED_MAX 64u

// Of a channel with its family before it, as in "notes/home".
#define KEYSPACE_PATH_BYTES_MAX (2 * KEYSPACE_NAME_BYTES_MAX + 1)

#define ANSWER_COOKIE_BYTES 384

struct MHD_Connection;
struct exchange;
struct person;
struct route;
struct stream;

enum http_method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_PUT,
    METHOD_POST,
    METHOD_PATCH,
    METHOD_DELETE,
    METHOD_COUNT
};

struct answer {
    unsigned status; // 0: none yet
    struct buf body;
    const char *content_type; // static text
    const char *allow;        // static text or NULL
    const char *location;     // static text or NULL
    struct stamp tag;         // zero: no ETag
    uint64_t form;            // of JSON that tells this version; 0 of the bytes themselves
    bool is_unchanged;        // whoever asks has it: 304 goes out, and of the body its length
    const char *coding;       // Content-Encoding; static text or NULL
    const char *policy;       // of a page: what a browser may load for it; static text or NULL
    const char *vary;         // headers that chose what is told; static text or NULL
    unsigned retry_after_s;   // 0: not said
    bool local;               // the value was read without asking whether it is the newest
    uint64_t expiry_ms;       // the value is there until then, UTC; 0: not said
    // of the value, in an optimistic keyspace; static text, NULL: not said
    const char *state;
    unsigned conflicts;               // versions that are in conflict with it; said with `state`
    char cookie[ANSWER_COOKIE_BYTES]; // to be set; empty: none
    bool is_for_page; // repeats X-Brusio-Page, by which the page tells the node from a proxy
    bool authenticate;
    bool close; // the connection ends with this answer
};

// A body's fields, or what is wrong with it.
struct parsed {
    bool is_there;
    enum err error;
    json_t *fields; // owned
    struct errmsg problem;
};

// A large body's part of struct intake.
struct body_intake {
    struct input_claim claim;
    size_t pending_bytes;
    size_t work_bytes;
    unsigned quiet_runs; // of the server, since a piece of the body arrived
};

typedef void exchange_respond(struct exchange *exchange, const struct reply *reply);
typedef void exchange_step(struct exchange *exchange);

struct exchange {
    struct front *front;               // borrowed; NULL once it ended before the host's reply
    struct caller *caller;             // borrowed; as long as the connection
    struct MHD_Connection *connection; // borrowed; NULL once it has ended
    const struct route *route;         // NULL when no path fits
    enum http_method method;           // METHOD_COUNT: one that no route has
    struct access access;              // of whoever asks
    struct person *person;             // owned; NULL unless `access` is personal
    bool uses_cookie;                  // then `session` is the browser's
    struct browser_session session;
    uint64_t token_generation; // the front's, when the request was authenticated
    struct slice rest;         // what follows the route's prefix, still percent-encoded; borrowed
    bool has_length;           // it has a Content-Length
    bool has_conditions;       // it has an If-Match or If-None-Match
    struct buf body;
    bool body_continues;  // `body` is a piece of an upload, and not its last one
    bool keeps_body;      // the handler needs it after a reply too
    size_t drained_bytes; // of a body that is read but not kept
    size_t held_bytes;    // its part of the front's
    struct body_intake intake;
    struct parsed parsed; // of a body that was parsed by the worker (offload.h)
    size_t owed_bytes;    // of what it holds, what the host or the worker works on
    bool answer_is_held;
    struct answer answer;

    exchange_respond *respond;
    uint32_t asked_keyspace; // of the last request
    bool is_over_quota;      // personal_quota_charge has refused a write
    unsigned asked;          // replies that the host or the worker owes
    uint64_t number;         // unique in this process
    uint16_t read_count;     // the reads that it has submitted; wraps around in a stream
    bool asking;             // a reply that comes now comes within exchange_ask
    exchange_step *step;
    struct list turn;      // among the front's turns, until `step` is called; or in a queue
    bool has_begun;        // it had a turn
    bool is_in_background; // it had a turn in the background
    bool suspended;        // the connection waits for `respond` or `step`
    struct stream *stream; // owned; NULL unless the answer goes on
    struct list in_waits;  // see stream_wait
    enum patience patience;
    struct list waiting;
    uint64_t deadline_us;
    uint64_t map_doubted_us; // when a keyspace was first not found (current_map.h), or 0

    // What the handler keeps until the reply.
    struct slice key; // in key_bytes
    uint8_t key_bytes[KEY_BYTES_MAX];
    char keyspace_path[KEYSPACE_PATH_BYTES_MAX + 1]; // the name of the keyspace, decoded
    bool only_stable;                                // what is stable was asked for
    struct change change;
    struct change change_next; // to be asked when `change` is done; CHANGE_NONE for no more
    void *work;                // the handler's own, ended with the exchange by end_work; or NULL
    void (*end_work)(void *work);
};

// Gives an exchange that ends by itself once exchange_end was called and the host owes nothing.
struct exchange *exchange_new(struct front *front, struct caller *caller,
                              struct MHD_Connection *connection);
void exchange_end(struct exchange *exchange);

static inline bool exchange_is_answered(const struct exchange *exchange)
{
    return exchange->answer.status != 0;
}

// The value of a header, of an argument of the query (`+` made a space, still percent-encoded) or
// of a cookie; `bytes` is NULL when it is absent. Borrowed until the exchange ends.
struct slice exchange_header(const struct exchange *exchange, const char *name);
struct slice exchange_argument(const struct exchange *exchange, const char *name);
struct slice exchange_cookie(const struct exchange *exchange, const char *name);

// Returns whether a header such as Accept names the media type application/json.
bool exchange_names_json(const struct exchange *exchange, const char *header);

// Returns whether the client may have given up and written elsewhere (rule 37).
bool exchange_is_outdated(const struct exchange *exchange);

// Like exchange_header, but the header is absent unless the request came from a trusted proxy.
struct slice exchange_proxy_header(const struct exchange *exchange, const char *name);

// Returns the client's address: the one that a trusted proxy forwarded, or else the socket's peer.
union ip_address exchange_address(const struct exchange *exchange);

// Logs a refused request with the client's address. See refusals_log for `who` and `what`.
void exchange_log_refusal(const struct exchange *exchange, const char *who, const char *what);

// Visits the lines of a header, in order, until `visit` returns false; with the name "" of all.
typedef bool exchange_visit(void *context, struct slice name, struct slice value);
void exchange_headers(const struct exchange *exchange, const char *name, exchange_visit *visit,
                      void *context);

// Visits all arguments of the query, in order and repeated ones too, until `visit` returns false.
void exchange_arguments(const struct exchange *exchange, exchange_visit *visit, void *context);

// Counts memory of the handler's own, until the exchange ends. ERR_BUSY when all exchanges together
// hold too much.
WARN_UNUSED enum err exchange_hold(struct exchange *exchange, size_t bytes);

// How long the body is by its Content-Length; 0 when that is not said.
size_t exchange_announced_bytes(const struct exchange *exchange);

// Adds to the body, which must not pass `bytes_max`.
void exchange_body_append(struct exchange *exchange, struct slice bytes, size_t bytes_max);

// Frees what was taken of the body; what the host works on stays counted until it replies.
void exchange_body_drop(struct exchange *exchange);

// Asks the host; the slices of `request` are free to go when this returns, and so is the exchange's
// body. May be called again before the reply came, for at most EXCHANGE_ASKED_MAX in all, by a
// handler that can tell the replies apart.
void exchange_ask(struct exchange *exchange, const struct request *request,
                  exchange_respond *respond);

// The worker begins something for the exchange, which waits as for a reply of the host, with the
// body (moved to `body`), or with `bytes` of its own: false when all exchanges together hold too
// much.
void exchange_lend(struct exchange *exchange, struct buf *body);
WARN_UNUSED bool exchange_owe(struct exchange *exchange, size_t bytes);

// The worker has ended it. Calls `go_on`, unless the exchange was answered meanwhile or its
// connection has ended; the exchange may be gone afterwards.
typedef void exchange_resume(struct exchange *exchange, void *context);
void exchange_go_on(struct exchange *exchange, exchange_resume *go_on, void *context);

// The body is the exchange's again: to be called by `go_on`.
void exchange_take_back(struct exchange *exchange, struct buf *body);

// Goes on with `step` when the server runs next. Work that was begun is done before other work
// begins, so that only one exchange gathers at a time.
void exchange_later(struct exchange *exchange, exchange_step *step);

// Like exchange_later, for long work that must not delay other requests. A few such exchanges take
// turns, and further ones wait until one of those has finished.
void exchange_in_background(struct exchange *exchange, exchange_step *step);

// Calls `step` again within FRONT_POLL_MS. For handlers that wait for a condition.
void exchange_poll(struct exchange *exchange, exchange_step *step);

// Lets the first exchange in the front's line of turns go on.
void exchange_run_turn(struct front *front);
// The same for the exchanges that work in the background.
void exchange_run_background_turn(struct front *front);

// Answers with an error: `name` short and stable, the sentence says what is wrong and what to do.
// Characters outside ASCII become `?`.
void exchange_fail(struct exchange *exchange, unsigned status, const char *name, const char *format,
                   ...) __attribute__((format(printf, 4, 5)));

// Answers that this node has too much to do: it drops what was an answer so far.
void exchange_fail_busy(struct exchange *exchange);

// Answers with what the host said, which is not ERR_OK.
void exchange_fail_reply(struct exchange *exchange, const struct reply *reply);

// The same, of a put.
void exchange_fail_put(struct exchange *exchange, const struct reply *reply);

// Answers in place of a host that owes a reply, or of work that takes too long: a read or listing
// failed, the outcome of all else is unknown. Cancels the reads that are still queued.
void exchange_give_up(struct exchange *exchange, const char *why);

// Answers with JSON, to be written by hand (json_text.h) and appended to the buffer that this
// returns before the handler returns. `bytes` is a guess of its size.
struct buf *exchange_json(struct exchange *exchange, unsigned status, size_t bytes);

// Gives {"status":"success"}, to which the rest of an answer is added.
json_t *exchange_success(void);

// Answers with an object, which is taken.
void exchange_answer(struct exchange *exchange, unsigned status, json_t *object);

// Answers with bytes (copied), or with nothing.
void exchange_bytes(struct exchange *exchange, unsigned status, const char *content_type,
                    struct slice bytes);
void exchange_empty(struct exchange *exchange, unsigned status);

// Waits for the answer with the connection suspended.
void exchange_suspend(struct exchange *exchange);

// The same amid a request, or before it is worked on: keeps the body. The library goes on where it
// was, once exchange_proceed was called or the exchange was answered.
void exchange_pause(struct exchange *exchange, enum patience patience);
void exchange_proceed(struct exchange *exchange);

// Hands the answer to the connection. False when the connection cannot go on.
WARN_UNUSED bool exchange_send(struct exchange *exchange);

#endif
