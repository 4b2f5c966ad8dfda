#include "base/text.h"
#include "cli/client/client.h"

#include <stdio.h>
#include <string.h>

enum err target_add(struct target *target, const char *endpoint, struct errmsg *detail)
{
    endpoint += strspn(endpoint, " \t\r\n");
    bool has_scheme = strstr(endpoint, "://") != NULL;
    if (has_scheme && strncmp(endpoint, "http://", 7) != 0 && strncmp(endpoint, "https://", 8) != 0)
        return errmsg_set(detail, ERR_INVALID, "the endpoint '%s' must use http:// or https://",
                          endpoint);
    struct slice text = text_trim(slice_of_text(endpoint));
    size_t length = text.length;
    endpoint = (const char *)text.bytes;
    while (length > 0 && endpoint[length - 1] == '/')
        length--;
    if (length == 0 || strcspn(endpoint, " \t\r\n") < length)
        return errmsg_set(detail, ERR_INVALID,
                          "invalid endpoint '%s': expected a URL such as http://127.0.0.1:5000",
                          endpoint);
    if (target->endpoint_count == OPTION_ENDPOINTS_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "too many endpoints: the limit is %d",
                          OPTION_ENDPOINTS_MAX);
    char *place = target->endpoints[target->endpoint_count];
    int written = snprintf(place, ENDPOINT_BYTES_MAX, "%s%.*s", has_scheme ? "" : "http://",
                           (int)length, endpoint);
    if (written < 0 || written >= ENDPOINT_BYTES_MAX)
        return errmsg_set(detail, ERR_INVALID, "an endpoint is too long: the limit is %d bytes",
                          ENDPOINT_BYTES_MAX - 1);
    target->endpoint_count++;
    return ERR_OK;
}

enum err target_set_token(struct target *target, const char *token, struct errmsg *detail)
{
    struct slice text = text_trim(slice_of_text(token));
    size_t length = text.length;
    token = (const char *)text.bytes;
    if (length == 0 || length >= sizeof target->token)
        return errmsg_set(detail, ERR_INVALID, "a token must be 1 to %d characters long",
                          SECRET_BYTES_MAX - 1);
    for (size_t i = 0; i < length; i++) {
        if (token[i] <= ' ' || token[i] > '~')
            return errmsg_set(
                detail, ERR_INVALID,
                "a token may contain only printable ASCII characters, without spaces");
    }
    memcpy(target->token, token, length);
    target->token[length] = '\0';
    return ERR_OK;
}
