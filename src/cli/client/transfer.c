#include "cli/client/transfer.h"

#include "base/number.h"
#include "base/check.h"
#include "base/tcp_progress.h"
#include "cli/client/event_stream.h"
#include "cli/util/interrupt.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum {
    // The endpoints share the timeout for connecting, which includes the TLS handshake. Each gets
    // at least this.
    CONNECT_TIMEOUT_MS_MIN = 3000,
    HEADER_BYTES_MAX = SECRET_BYTES_MAX + EVENT_ID_BYTES_MAX,
    REUSE_IDLE_S_MAX = 1,
    SILENCE_MS = 500,
    SILENCE_MS_MAX = 16000,
    STREAM_SILENCE_MS_MAX = 45000, // nodes send a heartbeat every 15 s
};

static const char *const method_names[] = {"GET", "PUT", "POST", "PATCH", "DELETE"};

struct exchange {
    CURL *curl;
    const struct request *request;
    struct answer *answer;
    bool has_begun_write;
};

static size_t take_body(char *bytes, size_t size, size_t count, void *context)
{
    const struct exchange *exchange = context;
    long status = 0;
    if (exchange->request->take != NULL)
        curl_easy_getinfo(exchange->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status == 200) {
        exchange->request->take(exchange->request->context, slice_of(bytes, size * count));
        return size * count;
    }
    buf_append(&exchange->answer->body, bytes, size * count);
    return exchange->answer->body.overflown ? 0 : size * count;
}

// If `line` is the header `name` (which includes the colon), copies its value without the
// surrounding spaces and quotes. A value that does not fit is ignored.
static void take_value(struct slice line, const char *name, char *value, size_t value_bytes_max)
{
    const char *bytes = (const char *)line.bytes;
    size_t start = strlen(name);
    size_t end = line.length;
    if (end < start || strncasecmp(bytes, name, start) != 0)
        return;
    while (end > start && strchr(" \t\r\n\"", bytes[end - 1]) != NULL)
        end--;
    while (start < end && strchr(" \t\"", bytes[start]) != NULL)
        start++;
    if (end - start < value_bytes_max) {
        memcpy(value, bytes + start, end - start);
        value[end - start] = '\0';
    }
}

static size_t take_header(char *bytes, size_t size, size_t count, void *context)
{
    struct answer *answer = context;
    struct slice line = slice_of(bytes, size * count);
    char conflicts[24] = "";
    char date[EXPIRES_BYTES_MAX] = "";
    take_value(line, "date:", date, sizeof date);
    time_t date_s = date[0] != '\0' ? curl_getdate(date, NULL) : 0;
    if (date_s > 0)
        answer->date_ms = (uint64_t)date_s * 1000;
    take_value(line, "etag:", answer->etag, sizeof answer->etag);
    take_value(line, "brusio-state:", answer->state, sizeof answer->state);
    take_value(line, "brusio-expires:", answer->expires, sizeof answer->expires);
    take_value(line, "brusio-conflicts:", conflicts, sizeof conflicts);
    if (conflicts[0] != '\0' && !number_parse(conflicts, 0, UINT64_MAX, &answer->conflicts))
        answer->conflicts = 0;
    return line.length;
}

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
    char line[HEADER_BYTES_MAX];
    int length = snprintf(line, sizeof line, "%s%s", name, value);
    CHECK(length > 0 && (size_t)length < sizeof line);
    struct curl_slist *longer = curl_slist_append(*headers, line);
    CHECK(longer != NULL);
    *headers = longer;
}

static struct curl_slist *make_headers(const struct target *target, const struct request *request)
{
    struct curl_slist *headers = NULL;
    // An empty Expect header stops libcurl from waiting for "100 Continue" before it sends a large
    // body. A file upload keeps that wait, so that the file is not sent if the server refuses the
    // request.
    if (request->upload == NULL)
        add_header(&headers, "Expect:", "");
    if (target->token[0] != '\0')
        add_header(&headers, "Authorization: Bearer ", target->token);
    if (request->content_type != NULL)
        add_header(&headers, "Content-Type: ", request->content_type);
    if (request->if_match != NULL)
        add_header(&headers, "If-Match: ", request->if_match);
    if (request->if_absent)
        add_header(&headers, "If-None-Match: ", "*");
    if (request->accepts_json)
        add_header(&headers, "Accept: ", "application/json");
    if (request->last_event_id != NULL && request->last_event_id[0] != '\0')
        add_header(&headers, "Last-Event-ID: ", request->last_event_id);
    return headers;
}

static size_t read_upload(char *bytes, size_t size, size_t count, void *file)
{
    size_t length = fread(bytes, 1, size * count, file);
    return ferror(file) ? CURL_READFUNC_ABORT : length;
}

static bool is_stream(const struct request *request)
{
    return request->take != NULL || request->upload != NULL;
}

static void set_body(CURL *curl, const struct request *request)
{
    if (request->upload != NULL) {
        curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(curl, CURLOPT_READFUNCTION, read_upload);
        curl_easy_setopt(curl, CURLOPT_READDATA, request->upload);
        return;
    }
    if (request->method == METHOD_GET || request->method == METHOD_DELETE)
        return;
    const char *bytes = request->body.length > 0 ? (const char *)request->body.bytes : "";
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.length);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, bytes);
}

bool transfer_has_tls(const char *url)
{
    return strncasecmp(url, "https:", strlen("https:")) == 0;
}

void transfer_allow_only_http(void *curl)
{
#if CURL_AT_LEAST_VERSION(7, 85, 0)
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

void transfer_trust_only(void *curl, const char *ca_file)
{
    if (ca_file == NULL)
        return;
    curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file);
    // libcurl would also trust the system's directory, and parse all of it for each connection.
    curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
}

void transfer_set_transport(void *curl)
{
    transfer_allow_only_http(curl);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    const char *ca_file = getenv("BRUSIO_CA_FILE");
    if (ca_file != NULL && ca_file[0] != '\0')
        transfer_trust_only(curl, ca_file);
    // A pinned key identifies the node by itself, whoever has signed its certificate.
    const char *pin = getenv("BRUSIO_PINNED_KEY");
    if (pin != NULL && pin[0] != '\0' &&
        curl_easy_setopt(curl, CURLOPT_PINNEDPUBLICKEY, pin) == CURLE_OK) {
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    }
}

static void set_options(CURL *curl, const struct request *request, size_t endpoint_count,
                        long timeout_ms)
{
    long connect_ms = timeout_ms / (long)endpoint_count;
    if (connect_ms < CONNECT_TIMEOUT_MS_MIN)
        connect_ms = CONNECT_TIMEOUT_MS_MIN;
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
    transfer_set_transport(curl);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS,
                     timeout_ms < connect_ms ? timeout_ms : connect_ms);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, request->take != NULL ? 1L : 0L);
    set_body(curl, request);
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method_names[request->method]);
}

// If a reused connection closes, libcurl resends the request, which could apply a write twice.
static int allow_first_attempt(void *context, char *peer, char *own, int peer_port, int own_port)
{
    struct exchange *exchange = context;
    (void)peer, (void)own, (void)peer_port, (void)own_port;
    if (exchange->has_begun_write)
        return CURL_PREREQFUNC_ABORT;
    exchange->has_begun_write = true;
    return CURL_PREREQFUNC_OK;
}

// A write prefers a new connection, because a failure to connect proves that it has had no effect.
// With TLS, it takes the connection on which the probe has just had its reply.
static void set_write_options(struct exchange *exchange, const char *url)
{
    curl_easy_setopt(exchange->curl, CURLOPT_FRESH_CONNECT, transfer_has_tls(url) ? 0L : 1L);
    curl_easy_setopt(exchange->curl, CURLOPT_MAXAGE_CONN, (long)REUSE_IDLE_S_MAX);
    curl_easy_setopt(exchange->curl, CURLOPT_PREREQFUNCTION, allow_first_attempt);
    curl_easy_setopt(exchange->curl, CURLOPT_PREREQDATA, exchange);
}

static curl_off_t transferred(CURL *curl)
{
    curl_off_t received = 0;
    curl_off_t sent = 0;
    curl_easy_getinfo(curl, CURLINFO_SIZE_DOWNLOAD_T, &received);
    curl_easy_getinfo(curl, CURLINFO_SIZE_UPLOAD_T, &sent);
    return received + sent;
}

// Returns the state of the transfer's connection. libcurl counts an upload as sent once the kernel
// has it, which can be minutes before it has crossed a slow link.
static struct tcp_progress link_of(CURLM *multi)
{
    fd_set sockets, errors;
    int highest = -1;
    FD_ZERO(&sockets);
    FD_ZERO(&errors);
    (void)curl_multi_fdset(multi, &sockets, &sockets, &errors, &highest);
    return highest >= 0 ? tcp_progress_of(highest) : (struct tcp_progress){.moved_bytes = 0};
}

static bool is_silent(const struct transfer *transfer, const struct request *request,
                      const struct tcp_progress *link, uint64_t silence_ms)
{
    uint64_t limit_ms = is_stream(request) ? STREAM_SILENCE_MS_MAX : (uint64_t)transfer->timeout_ms;
    return silence_ms >= limit_ms + link->patience_ms;
}

// Runs the transfer until the reply is complete or the transfer is aborted.
static CURLcode perform(const struct transfer *transfer, CURL *curl, const struct request *request)
{
    int running = 1;
    int left;
    uint64_t patience_ms = SILENCE_MS;
    uint64_t heard_ms = interrupt_now_ms();
    uint64_t received_ms = heard_ms;
    uint64_t heard = 0;
    while (curl_multi_perform(transfer->multi, &running) == CURLM_OK && running > 0) {
        uint64_t now_ms = interrupt_now_ms();
        if (interrupt_seen())
            return CURLE_ABORTED_BY_CALLBACK;
        struct tcp_progress link = link_of(transfer->multi);
        if ((uint64_t)transferred(curl) + link.moved_bytes != heard) {
            heard = (uint64_t)transferred(curl) + link.moved_bytes;
            heard_ms = received_ms = now_ms;
        }
        if (is_silent(transfer, request, &link, now_ms - received_ms))
            return CURLE_OPERATION_TIMEDOUT;
        if (transfer->keep_waiting != NULL && now_ms - heard_ms >= patience_ms) {
            if (!transfer->keep_waiting(transfer->context))
                return CURLE_OPERATION_TIMEDOUT;
            heard_ms = interrupt_now_ms();
            patience_ms = 2 * patience_ms < SILENCE_MS_MAX ? 2 * patience_ms : SILENCE_MS_MAX;
        }
        curl_multi_poll(transfer->multi, NULL, 0, SILENCE_MS / 2, NULL);
    }
    const CURLMsg *message = curl_multi_info_read(transfer->multi, &left);
    return message != NULL ? message->data.result : CURLE_FAILED_INIT;
}

static bool nothing_sent(CURL *curl, CURLcode code)
{
    long request_bytes = 0;
    curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &request_bytes);
    return request_bytes == 0 || code == CURLE_COULDNT_CONNECT ||
           code == CURLE_COULDNT_RESOLVE_HOST;
}

static enum transfer_end end_of(const struct exchange *exchange, CURLcode code)
{
    if (code == CURLE_OK)
        return TRANSFER_ANSWERED;
    if (code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL)
        return TRANSFER_NO_ADDRESS;
    if (exchange->answer->body.overflown)
        return TRANSFER_TOO_LARGE;
    bool is_unsent = !exchange->has_begun_write && nothing_sent(exchange->curl, code);
    return is_unsent ? TRANSFER_UNSENT : TRANSFER_UNANSWERED;
}

enum transfer_end transfer_run(struct transfer *transfer, const struct target *target, size_t at,
                               const struct request *request, struct answer *answer)
{
    CURL *curl = curl_easy_init();
    CHECK(curl != NULL);
    struct exchange exchange = {.curl = curl, .request = request, .answer = answer};
    size_t url_bytes_max = ENDPOINT_BYTES_MAX + strlen(request->path) + 1;
    char *url = memory_new(url_bytes_max);
    snprintf(url, url_bytes_max, "%s%s", target->endpoints[at], request->path);
    buf_clear(&answer->body);
    answer->status = 0;
    answer->etag[0] = '\0';
    answer->state[0] = '\0';
    answer->expires[0] = '\0';
    answer->conflicts = 0;
    answer->date_ms = 0;
    struct curl_slist *headers = make_headers(target, request);
    set_options(curl, request, target->endpoint_count, transfer->timeout_ms);
    if (request->method != METHOD_GET)
        set_write_options(&exchange, url);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &exchange);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, answer);
    CHECK(curl_multi_add_handle(transfer->multi, curl) == CURLM_OK);
    CURLcode code = perform(transfer, curl, request);
    if (code == CURLE_ABORTED_BY_CALLBACK && !interrupt_seen() && request->upload == NULL)
        code = CURLE_GOT_NOTHING; // the reason for the attempt that was not allowed
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer->status);
    enum transfer_end end = end_of(&exchange, code);
    transfer->reason = curl_easy_strerror(code);
    transfer->timed_out = code == CURLE_OPERATION_TIMEDOUT;
    curl_multi_remove_handle(transfer->multi, curl);
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    free(url);
    return end;
}
