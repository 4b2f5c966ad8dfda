#include "cli/client/probe.h"
#include "cli/client/transfer.h"

#include "base/check.h"
#include "cli/util/interrupt.h"

#include <curl/curl.h>
#include <stdio.h>

// The workers of a restore take turns, so each can be idle for seconds.
enum { STEP_MS = 250, IDLE_S_MAX = 20 };

struct probe {
    CURLM *multi;
    const struct target *target;
    CURL *handles[OPTION_ENDPOINTS_MAX]; // in the order of the requests
    size_t first;
    size_t asked;
    size_t failed;
    CURLcode reason; // why the most recent request failed
};

static size_t endpoint_index(const struct probe *probe, size_t order)
{
    CHECK(probe->target->endpoint_count > 0);
    return (probe->first + order) % probe->target->endpoint_count;
}

static size_t drop(char *bytes, size_t size, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return size * count;
}

static void ask_next(struct probe *probe, long timeout_ms)
{
    char url[ENDPOINT_BYTES_MAX + 8];
    snprintf(url, sizeof url, "%s/livez",
             probe->target->endpoints[endpoint_index(probe, probe->asked)]);
    CURL *curl = curl_easy_init();
    CHECK(curl != NULL);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    transfer_set_transport(curl);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, timeout_ms);
    curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, (long)IDLE_S_MAX);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, drop);
    CHECK(curl_multi_add_handle(probe->multi, curl) == CURLM_OK);
    probe->handles[probe->asked++] = curl;
}

// Returns the position in `handles` of a request that has succeeded, or `asked` if there is none.
static size_t collect_results(struct probe *probe)
{
    int left;
    for (const CURLMsg *message = curl_multi_info_read(probe->multi, &left); message != NULL;
         message = curl_multi_info_read(probe->multi, &left)) {
        size_t order = 0;
        while (probe->handles[order] != message->easy_handle)
            order++;
        if (message->data.result == CURLE_OK)
            return order;
        probe->failed++;
        probe->reason = message->data.result;
    }
    return probe->asked;
}

const char *probe_https_advice(const char *endpoint)
{
    return transfer_has_tls(endpoint)
               ? ""
               : "; if the node uses HTTPS, pass --endpoint https://HOST:PORT";
}

static enum err explain_failure(const struct probe *probe, struct errmsg *detail)
{
    size_t count = probe->target->endpoint_count;
    const char *last = probe->target->endpoints[endpoint_index(probe, count - 1)];
    const char *reason = curl_easy_strerror(probe->reason);
    if (probe->reason == CURLE_URL_MALFORMAT || probe->reason == CURLE_UNSUPPORTED_PROTOCOL)
        return errmsg_set(detail, ERR_INVALID, "'%s' is not a valid endpoint address", last);
    if (count > 1)
        return errmsg_set(detail, ERR_NETWORK, "none of %zu endpoints responds (last tried %s: %s)",
                          count, last, reason);
    if (probe->reason == CURLE_GOT_NOTHING || probe->reason == CURLE_RECV_ERROR)
        return errmsg_set(detail, ERR_NETWORK, "no reply from %s: %s%s", last, reason,
                          probe_https_advice(last));
    return errmsg_set(
        detail, ERR_NETWORK,
        "no reply from %s: %s (check that the node is running, or use --endpoint or --dir)", last,
        reason);
}

static enum err run_probe(struct probe *probe, uint64_t patience_ms, long timeout_ms, size_t *found,
                          struct errmsg *detail)
{
    size_t count = probe->target->endpoint_count;
    uint64_t next_ms = 0;
    int running;
    for (;;) {
        uint64_t now_ms = interrupt_now_ms();
        if (probe->asked < count && (probe->failed == probe->asked || now_ms >= next_ms)) {
            ask_next(probe, timeout_ms);
            next_ms = now_ms + (probe->asked == 1 ? patience_ms : STEP_MS);
        }
        curl_multi_perform(probe->multi, &running);
        size_t order = collect_results(probe);
        if (order < probe->asked) {
            *found = endpoint_index(probe, order);
            return ERR_OK;
        }
        if (probe->failed == count)
            return explain_failure(probe, detail);
        if (interrupt_seen())
            return errmsg_set(detail, ERR_RETRY, "interrupted");
        if (probe->failed < probe->asked)
            curl_multi_poll(probe->multi, NULL, 0, STEP_MS / 5, NULL);
    }
}

enum err probe_endpoints(void *multi, const struct target *target, size_t first,
                         uint64_t patience_ms, long timeout_ms, size_t *found,
                         struct errmsg *detail)
{
    struct probe probe = {
        .multi = multi != NULL ? multi : curl_multi_init(), .target = target, .first = first};
    CHECK(probe.multi != NULL);
    enum err e = run_probe(&probe, patience_ms, timeout_ms, found, detail);
    for (size_t i = 0; i < probe.asked; i++) {
        curl_multi_remove_handle(probe.multi, probe.handles[i]);
        curl_easy_cleanup(probe.handles[i]);
    }
    if (multi == NULL)
        curl_multi_cleanup(probe.multi);
    return e;
}
