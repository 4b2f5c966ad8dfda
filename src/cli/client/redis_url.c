#include "cli/client/redis_url.h"

#include "base/check.h"
#include "base/integer.h"

#include <curl/curl.h>
#include <string.h>

bool redis_url_is_url(const char *text)
{
    return strstr(text, "://") != NULL;
}

static char *url_part(CURLU *url, CURLUPart part, unsigned flags)
{
    char *text = NULL;
    return curl_url_get(url, part, &text, flags) == CURLUE_OK ? text : NULL;
}

static bool parse_scheme(const char *scheme, struct redis_url *out)
{
    out->has_tls = strcmp(scheme, "rediss") == 0 || strcmp(scheme, "valkeys") == 0;
    return out->has_tls || strcmp(scheme, "redis") == 0 || strcmp(scheme, "valkey") == 0;
}

static bool parse_path(const char *path, struct redis_url *out)
{
    return path == NULL || strlen(path) <= 1 ||
           (integer_read(slice_of_text(path + 1), &out->database) && out->database >= 0);
}

static bool parse_query(char *query, struct redis_url *out)
{
    for (char *name; (name = strsep(&query, "&")) != NULL;) {
        char *value = name;
        strsep(&value, "=");
        char **file = strcmp(name, "ssl_ca_certs") == 0   ? &out->authorities_file
                      : strcmp(name, "ssl_certfile") == 0 ? &out->certificate_file
                      : strcmp(name, "ssl_keyfile") == 0  ? &out->key_file
                                                          : NULL;
        if (file == NULL || *file != NULL || value == NULL || !out->has_tls)
            return false;
        *file = curl_easy_unescape(NULL, value, 0, NULL);
    }
    return true;
}

enum err redis_url_parse(const char *text, struct redis_url *out, struct errmsg *detail)
{
    CURLU *url = curl_url();
    CHECK(url != NULL);
    bool is_url = curl_url_set(url, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK;
    *out = (struct redis_url){.host = url_part(url, CURLUPART_HOST, 0),
                              .port = url_part(url, CURLUPART_PORT, 0),
                              .user = url_part(url, CURLUPART_USER, CURLU_URLDECODE),
                              .password = url_part(url, CURLUPART_PASSWORD, CURLU_URLDECODE),
                              .database = -1};
    char *scheme = url_part(url, CURLUPART_SCHEME, 0);
    char *path = url_part(url, CURLUPART_PATH, 0);
    char *query = url_part(url, CURLUPART_QUERY, 0);
    // After an unencoded '#' in a password, the host and the port would be parts of the login.
    bool is_valid = is_url && out->host != NULL && strchr(text, '#') == NULL &&
                    parse_scheme(scheme, out) && parse_path(path, out);
    bool has_valid_query = is_valid && parse_query(query, out);
    curl_free(scheme);
    curl_free(path);
    curl_free(query);
    curl_url_cleanup(url);
    if (!is_valid)
        return errmsg_set(detail, ERR_INVALID,
                          "the URL must have the form redis://[[USER]:PASSWORD@]HOST[:PORT]"
                          "[/DATABASE], with special characters percent-encoded; the scheme may "
                          "also be rediss, valkey or valkeys");
    if (!has_valid_query)
        return errmsg_set(detail, ERR_INVALID,
                          "the URL may have only the parameters ssl_ca_certs, ssl_certfile and "
                          "ssl_keyfile, and only with the scheme rediss or valkeys");
    return ERR_OK;
}

void redis_url_release(struct redis_url *url)
{
    curl_free(url->host);
    curl_free(url->port);
    curl_free(url->user);
    curl_free(url->password);
    curl_free(url->authorities_file);
    curl_free(url->certificate_file);
    curl_free(url->key_file);
}
