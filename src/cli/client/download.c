#include "cli/client/download.h"

#include "base/check.h"
#include "cli/client/transfer.h"
#include "cli/util/interrupt.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { DOWNLOAD_HEADER_BYTES_MAX = 256, REDIRECTIONS_MAX = 5 };

bool download_is_address(const char *text)
{
    return strncasecmp(text, "http://", 7) == 0 || strncasecmp(text, "https://", 8) == 0;
}

static size_t take_download_body(char *bytes, size_t size, size_t count, void *context)
{
    struct buf *out = context;
    buf_append(out, bytes, size * count);
    return out->overflown ? 0 : size * count;
}

static enum err explain_download_error(CURLcode code, CURL *curl, const struct buf *out,
                                       const char *address, struct errmsg *detail)
{
    long status = 0;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (code == CURLE_OK)
        return status < 400
                   ? ERR_OK
                   : errmsg_set(detail, ERR_NOT_FOUND, "cannot download %.300s: HTTP status %ld",
                                address, status);
    if (interrupt_seen())
        return errmsg_set(detail, ERR_RETRY, "interrupted");
    if (out->overflown)
        return errmsg_set(detail, ERR_TOO_LARGE,
                          "the download exceeds the limit of %zu bytes: %.300s", out->max, address);
    return errmsg_set(detail, code == CURLE_OPERATION_TIMEDOUT ? ERR_TIMEOUT : ERR_NETWORK,
                      "cannot download %.300s: %s", address, curl_easy_strerror(code));
}

enum err download(struct buf *out, const char *address, const char *accept, long timeout_ms,
                  struct errmsg *detail)
{
    char header[DOWNLOAD_HEADER_BYTES_MAX];
    CURL *curl = curl_easy_init();
    int length = snprintf(header, sizeof header, "Accept: %s", accept);
    struct curl_slist *headers = curl_slist_append(NULL, header);
    CHECK(curl != NULL && headers != NULL && length < (int)sizeof header);
    curl_easy_setopt(curl, CURLOPT_URL, address);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    transfer_allow_only_http(curl);
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(curl, CURLOPT_MAXREDIRS, (long)REDIRECTIONS_MAX);
    curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, timeout_ms);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, timeout_ms / 1000 + 1);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, interrupt_stops);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_download_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, out);
    enum err e = explain_download_error(curl_easy_perform(curl), curl, out, address, detail);
    curl_slist_free_all(headers);
    curl_easy_cleanup(curl);
    return e;
}

static bool is_same_part(CURLU *a, CURLU *b, CURLUPart part)
{
    char *left = NULL;
    char *right = NULL;
    bool same = curl_url_get(a, part, &left, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                curl_url_get(b, part, &right, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                strcasecmp(left, right) == 0;
    curl_free(left);
    curl_free(right);
    return same;
}

bool download_resolve(const char *base, const char *reference, char out[DOWNLOAD_ADDRESS_BYTES_MAX])
{
    CURLU *from = curl_url();
    CURLU *to = curl_url();
    char *text = NULL;
    CHECK(from != NULL && to != NULL);
    bool found = curl_url_set(from, CURLUPART_URL, base, 0) == CURLUE_OK &&
                 curl_url_set(to, CURLUPART_URL, base, 0) == CURLUE_OK &&
                 curl_url_set(to, CURLUPART_URL, reference, CURLU_URLENCODE) == CURLUE_OK &&
                 is_same_part(from, to, CURLUPART_SCHEME) &&
                 is_same_part(from, to, CURLUPART_HOST) && is_same_part(from, to, CURLUPART_PORT) &&
                 curl_url_get(to, CURLUPART_URL, &text, 0) == CURLUE_OK &&
                 strlen(text) < DOWNLOAD_ADDRESS_BYTES_MAX;
    if (found)
        memcpy(out, text, strlen(text) + 1);
    curl_free(text);
    curl_url_cleanup(from);
    curl_url_cleanup(to);
    return found;
}
