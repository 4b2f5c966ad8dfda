#include "front/http/server/browser_session.h"

#include "base/hash.h"
#include "base/mac.h"
#include "base/text.h"
#include "front/http/server/forwarded.h"
#include "front/http/server/personal.h"
#include "front/http/server/sign_out.h"
#include "people/registry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { NAME_BYTES = 24, VALUE_BYTES = 160, TIME_DIGITS_MAX = 12, ATTRIBUTES_BYTES = 72 };
enum { OTHER_COOKIES_MAX = 16, SESSION_ID_DIGITS = 16 };
// A bit of the session's ID. A renewal has no Origin header, and must still keep the attribute.
enum { SESSION_IS_SECURE = 1 };

struct cookie {
    struct browser_session session;
    bool has_id; // otherwise the ID is a hash of the cookie, which its renewals inherit
};

_Static_assert(NAME_BYTES + VALUE_BYTES + FORWARDED_PREFIX_BYTES_MAX + ATTRIBUTES_BYTES <=
                   ANSWER_COOKIE_BYTES,
               "truncation would drop the cookie's Secure attribute");

#define NAME_START "brusio-"
#define SESSION_S (BROWSER_SESSION_DAYS * UINT64_C(24) * 3600)

static uint64_t wall_s(const struct exchange *exchange)
{
    struct clock clock = exchange->front->clock;
    return clock.ops->wall_ms(clock.self) / 1000;
}

static void browser_session_name_of(const struct front *front, const struct cluster_map *map,
                                    char name[NAME_BYTES])
{
    // A guest's node has its own token, so it cannot share a cookie with other nodes on its host.
    if (front->is_guest) {
        struct mac mac = mac_of(front->token, slice_of_text("cookie name"));
        snprintf(name, NAME_BYTES, NAME_START "%02x%02x%02x%02x", mac.bytes[0], mac.bytes[1],
                 mac.bytes[2], mac.bytes[3]);
        return;
    }
    snprintf(name, NAME_BYTES, NAME_START "%08" PRIx64, map->cluster.high >> 32);
}

// A person's cookie is portable: it depends only on the personal token, which a restore preserves.
static void value_of(struct slice token, const struct cluster_map *map, const struct access *access,
                     const struct cookie *cookie, char value[VALUE_BYTES])
{
    const struct permit *permit = &access->permit;
    bool is_named = permit->name[0] != '\0';
    bool is_portable = access->is_personal;
    struct cluster_id cluster = is_portable ? (struct cluster_id){0} : map->cluster;
    struct buf message;
    struct buf text;
    buf_init(&message, 2 * VALUE_BYTES);
    buf_append_format(&message, "session of %016" PRIx64 "%016" PRIx64 " until %" PRIu64,
                      cluster.high, cluster.low, cookie->session.end_s);
    if (cookie->has_id)
        buf_append_format(&message, " as %016" PRIx64, cookie->session.id);
    if (is_named) {
        buf_append_format(&message, " for %s ", permit->name);
        text_append_hex(&message, slice_of(permit->sum.bytes, SHA256_BYTES));
    }
    struct mac mac = mac_of(is_portable ? slice_of(permit->sum.bytes, SHA256_BYTES) : token,
                            buf_slice(&message));
    buf_init(&text, VALUE_BYTES);
    buf_append_format(&text, "%" PRIu64, cookie->session.end_s);
    if (cookie->has_id)
        buf_append_format(&text, "-%016" PRIx64, cookie->session.id);
    buf_append_u8(&text, '.');
    personal_append_handle(&text, access);
    if (is_named)
        buf_append_u8(&text, '.');
    text_append_hex(&text, slice_of(mac.bytes, MAC_BYTES));
    snprintf(value, VALUE_BYTES, "%.*s", (int)text.length, (const char *)text.bytes);
    buf_release(&text);
    buf_release(&message);
}

// Parses the fields before the first '.'. The caller's comparison with the expected value rejects
// anything malformed.
static struct cookie cookie_of(struct slice value)
{
    struct cookie cookie = {0};
    struct cursor in = cursor_of(value);
    uint8_t next = cursor_u8(&in);
    for (unsigned digits = 0; text_is_digit(next) && digits < TIME_DIGITS_MAX; digits++) {
        cookie.session.end_s = cookie.session.end_s * 10 + (uint64_t)(next - '0');
        next = cursor_u8(&in);
    }
    cookie.has_id =
        next == '-' && text_read_hex_u64(cursor_bytes(&in, SESSION_ID_DIGITS), &cookie.session.id);
    if (!cookie.has_id)
        cookie.session.id = hash64(value, 0) & ~(uint64_t)SESSION_IS_SECURE;
    return cookie;
}

// Looks up the token that a session cookie claims to belong to. A cookie without a token name
// claims the root token. The caller still has to verify the cookie's HMAC.
static enum err find_browser_session_access(const struct front *front, struct slice value,
                                            struct access *out)
{
    const uint8_t *first = memchr(value.bytes, '.', value.length);
    const uint8_t *last = memrchr(value.bytes, '.', value.length);
    if (first == last) {
        *out = access_of_root();
        return ERR_OK;
    }
    return personal_find_handle(front, slice_of(first + 1, (size_t)(last - first) - 1), out);
}

static bool has_any_session_cookie(const struct exchange *exchange)
{
    struct slice cookies = exchange_header(exchange, "Cookie");
    return cookies.length > 0 &&
           memmem(cookies.bytes, cookies.length, NAME_START, strlen(NAME_START)) != NULL;
}

static enum err check_cookie(const struct exchange *exchange, const struct cluster_map *map,
                             const char *name, struct access *out)
{
    char expected[VALUE_BYTES];
    struct slice given = exchange_cookie(exchange, name);
    struct cookie cookie = cookie_of(given);
    struct access claimed;
    if (cookie.session.end_s <= wall_s(exchange))
        return ERR_NOT_FOUND;
    enum err error = find_browser_session_access(exchange->front, given, &claimed);
    if (error != ERR_OK)
        return error;
    value_of(exchange->front->token, map, &claimed, &cookie, expected);
    if (!mac_text_equal(given, slice_of_text(expected)))
        return ERR_NOT_FOUND;
    *out = claimed;
    return ERR_OK;
}

// Returns whether a cookie with another cluster's name holds a session of this one, even if it has
// been revoked or cannot be checked now. Only a person's handle is unique across clusters.
static bool is_inherited(const struct exchange *exchange, const struct cluster_map *map,
                         const char *name)
{
    struct access access;
    struct slice value = exchange_cookie(exchange, name);
    enum err error = check_cookie(exchange, map, name, &access);
    return error == ERR_OK || (error != ERR_NOT_FOUND && value.length > 0 &&
                               memmem(value.bytes, value.length, "._", 2) != NULL);
}

// Finds the name of the browser's cookie for this cluster. A session from before a restore keeps
// the name of the former cluster.
static void find_name(const struct exchange *exchange, const struct cluster_map *map,
                      char name[NAME_BYTES])
{
    struct slice rest = exchange_header(exchange, "Cookie");
    browser_session_name_of(exchange->front, map, name);
    size_t length = strlen(name);
    if (host_status(exchange->front->host).roams || exchange_cookie(exchange, name).length > 0)
        return;
    for (unsigned tried = 0; rest.length > length && tried < OTHER_COOKIES_MAX;
         rest = slice_of(rest.bytes + 1, rest.length - 1)) {
        if (!text_begins(rest, NAME_START) || rest.bytes[length] != '=')
            continue;
        tried++;
        memcpy(name, rest.bytes, length);
        if (is_inherited(exchange, map, name))
            return;
    }
    browser_session_name_of(exchange->front, map, name);
}

struct browser_session browser_session_of(const struct exchange *exchange)
{
    char name[NAME_BYTES];
    find_name(exchange, host_map(exchange->front->host), name);
    return cookie_of(exchange_cookie(exchange, name)).session;
}

enum err browser_session_check(const struct exchange *exchange, struct access *out)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    char name[NAME_BYTES];
    struct access access;
    if (map == NULL)
        return has_any_session_cookie(exchange) ? ERR_UNAVAILABLE : ERR_NOT_FOUND;
    find_name(exchange, map, name);
    enum err error = check_cookie(exchange, map, name, &access);
    if (error != ERR_OK)
        return error;
    error = sign_out_check(exchange->front, &access, browser_session_of(exchange));
    if (error == ERR_OK)
        *out = access;
    return error == ERR_DENIED ? ERR_NOT_FOUND : error;
}

bool browser_session_is_valid(const struct exchange *exchange, struct access *out)
{
    return browser_session_check(exchange, out) == ERR_OK;
}

bool browser_session_is_of_page(const struct exchange *exchange)
{
    return slice_equal(exchange_header(exchange, "X-Brusio-Page"), slice_of_text("1"));
}

// These headers count from any address, because a false one harms only the client that sends it.
static bool is_reached_over_https(const struct exchange *exchange)
{
    return exchange->front->is_secret ||
           text_begins(exchange_header(exchange, "Origin"), "https://") ||
           forwarded_is_https(exchange_header(exchange, "X-Forwarded-Proto"));
}

static void set_cookie(struct exchange *exchange, const struct cluster_map *map, const char *value,
                       uint64_t seconds, bool is_secure)
{
    char name[NAME_BYTES];
    find_name(exchange, map, name);
    struct slice path = forwarded_prefix(exchange_proxy_header(exchange, "X-Forwarded-Prefix"));
    snprintf(exchange->answer.cookie, sizeof exchange->answer.cookie,
             "%s=%s; Path=%.*s; Max-Age=%" PRIu64 "; HttpOnly; SameSite=Strict%s", name, value,
             (int)path.length, (const char *)path.bytes, seconds, is_secure ? "; Secure" : "");
}

// No cookie that has been issued for the token expires later.
static uint64_t latest_end_s(const struct exchange *exchange, const struct access *access)
{
    return sign_out_first_valid_end_s(exchange->front, access, wall_s(exchange) + SESSION_S);
}

static uint64_t issue_cookie(struct exchange *exchange, const struct cluster_map *map,
                             const struct access *access, uint64_t id)
{
    char value[VALUE_BYTES];
    const struct cookie cookie = {.session = {.id = id, .end_s = latest_end_s(exchange, access)},
                                  .has_id = sign_out_is_stored(exchange->front, map)};
    value_of(exchange->front->token, map, access, &cookie, value);
    set_cookie(exchange, map, value, SESSION_S,
               (id & SESSION_IS_SECURE) != 0 || is_reached_over_https(exchange));
    return cookie.session.end_s * 1000;
}

void browser_session_begin(struct exchange *exchange, const struct cluster_map *map,
                           const struct access *access)
{
    uint64_t id;
    registry_random(&id, sizeof id);
    id &= ~(uint64_t)SESSION_IS_SECURE;
    (void)issue_cookie(exchange, map, access,
                       is_reached_over_https(exchange) ? id | SESSION_IS_SECURE : id);
}

uint64_t browser_session_renew(struct exchange *exchange, const struct cluster_map *map,
                               const struct access *access)
{
    return issue_cookie(exchange, map, access, browser_session_of(exchange).id);
}

static void delete_cookie(struct exchange *exchange)
{
    exchange_empty(exchange, 204);
    set_cookie(exchange, host_map(exchange->front->host), "", 0, is_reached_over_https(exchange));
}

void browser_session_end(struct exchange *exchange, const struct cluster_map *map)
{
    struct access access;
    enum err error = browser_session_check(exchange, &access);
    if (error == ERR_UNAVAILABLE) {
        exchange_fail(exchange, 503, "unavailable", "this node is starting: retry in a moment");
    } else if (error == ERR_OK && sign_out_is_stored(exchange->front, map)) {
        struct browser_session session = browser_session_of(exchange);
        uint64_t end_s = latest_end_s(exchange, &access);
        session.end_s = end_s > session.end_s ? end_s : session.end_s;
        sign_out_store(exchange, &access, session, delete_cookie);
    } else {
        delete_cookie(exchange);
    }
}
