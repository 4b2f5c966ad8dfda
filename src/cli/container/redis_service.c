#include "cli/container/redis_service.h"

#include "base/byte_size.h"
#include "base/check.h"
#include "base/glob.h"
#include "base/number.h"
#include "base/secret_file.h"
#include "base/sha256.h"
#include "base/text.h"
#include "cli/container/redis_users.h"
#include "model/database.h"
#include "settings/setting_table.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

enum {
    PORT_DEFAULT = 6379,
    PASSWORD_BYTES_MAX = 1000,
    REFUSAL_BYTES = 240,
    TIME_LIMIT_MS_USUAL = 10 * 1000,
    TIME_LIMIT_MS_LONGEST = 10 * 60 * 1000
};

#define USE_TOKENS "use named tokens instead; see 'brusio tokens --help'"

struct translation {
    const struct redis_config *config;
    struct redis_service *service;
    uint64_t port;
    uint64_t tls_port;
    bool sets_address;
    bool syncs_rarely;
    const char *user_password;   // of the ACL user `default`
    unsigned user_count;         // of those that become tokens
    struct buf disabled;         // command names, separated by commas
    char refusal[REFUSAL_BYTES]; // the text of the latest refusal, if it is not a constant
};

// These return NULL, or why the directive is refused.
typedef const char *value_taker(struct translation *translation, const char *value);
typedef const char *directive_taker(struct translation *translation,
                                    const struct redis_directive *directive);

static bool is_one_of(struct slice word, const char *choices)
{
    for (const char *at = choices;; at++) {
        size_t length = strcspn(at, "|");
        if (length == word.length &&
            (length == 0 || strncasecmp(at, (const char *)word.bytes, length) == 0))
            return true;
        if (*(at += length) == '\0')
            return false;
    }
}

static bool is_choice(const char *value, const char *choices)
{
    return is_one_of(slice_of_text(value), choices);
}

// Returns the value in effect of a directive that has a single one, or NULL.
static const char *find_value(const struct translation *translation, const char *name)
{
    const struct redis_directive *directive = redis_config_find(translation->config, name);
    return directive != NULL && directive->count == 1 ? directive->values[0] : NULL;
}

__attribute__((format(printf, 2, 3))) static const char *add_option(struct translation *translation,
                                                                    const char *format, ...)
{
    struct redis_service *service = translation->service;
    va_list arguments;
    CHECK(service->option_count < REDIS_OPTIONS_MAX);
    va_start(arguments, format);
    int length =
        vsnprintf(service->options[service->option_count++], REDIS_OPTION_BYTES, format, arguments);
    va_end(arguments);
    return length < REDIS_OPTION_BYTES ? NULL : "the value is too long";
}

static const char *add_path_option(struct translation *translation, const char *option,
                                   const char *path)
{
    return path[0] == '/' ? add_option(translation, "%s=%s", option, path)
                          : add_option(translation, "%s=%s/%s", option,
                                       translation->service->files.directory, path);
}

static const char *take_switch(const char *value, bool *out)
{
    *out = is_choice(value, "yes");
    return is_choice(value, "yes|no") ? NULL : "the value must be yes or no";
}

// --- who is admitted

// brusiod reads the password from a file, and must get exactly these bytes from it.
static const char *check_password(const char *value)
{
    struct buf converted;
    struct slice read;
    buf_init(&converted, SIZE_MAX);
    bool is_exact = strlen(value) <= PASSWORD_BYTES_MAX &&
                    secret_file_parse(slice_of_text(value), &converted, &read, NULL) == ERR_OK &&
                    slice_equal(read, slice_of_text(value));
    buf_release(&converted);
    return is_exact ? NULL
                    : "the password must be one line of up to 1000 bytes of UTF-8, without blanks "
                      "at its ends, and must not look like a comment";
}

static const char *take_password(struct translation *translation, const char *value)
{
    if (value[0] == '\0')
        return NULL;
    translation->service->password = value;
    return check_password(value);
}

// CONFIG REWRITE repeats `requirepass` in the user's rule, as '#' and its SHA-256 hash.
static bool is_hash_of_password(const struct translation *translation, const char *word)
{
    const char *password = find_value(translation, "requirepass");
    if (word[0] != '#' || password == NULL || strlen(word + 1) != 2 * SHA256_BYTES)
        return false;
    struct sha256 sum = sha256_of(slice_of_text(password));
    for (size_t i = 0; i < SHA256_BYTES; i++)
        if (text_hex_value((uint8_t)word[1 + 2 * i]) != sum.bytes[i] / 16 ||
            text_hex_value((uint8_t)word[2 + 2 * i]) != sum.bytes[i] % 16)
            return false;
    return true;
}

// An unrestricted user `default` is the same as `requirepass`, if the node can read its password.
// Sets `password` if the rules have it in clear text.
static bool is_plain_default_user(const struct translation *translation,
                                  const struct redis_directive *directive, const char **password)
{
    bool is_enabled = false;
    bool has_keys = false;
    bool has_commands = false;
    size_t logins = 0;
    if (strcmp(directive->values[0], PERMIT_DEFAULT_NAME) != 0)
        return false;
    for (size_t i = 1; i < directive->count; i++) {
        const char *word = directive->values[i];
        if (word[0] == '>' && check_password(word + 1) == NULL)
            *password = word + 1;
        else if (!is_hash_of_password(translation, word) &&
                 !is_choice(word, "alldbs|on|nopass|~*|allkeys|+@all|allcommands|&*|allchannels|"
                                  "sanitize-payload|skip-sanitize-payload"))
            return false;
        logins += word[0] == '>' || word[0] == '#' || is_choice(word, "nopass");
        is_enabled |= is_choice(word, "on");
        has_keys |= is_choice(word, "~*|allkeys");
        has_commands |= is_choice(word, "+@all|allcommands");
    }
    return is_enabled && has_keys && has_commands && logins == 1;
}

static const char *check_user(struct translation *translation, const struct acl_user *user)
{
    for (unsigned gap = ACL_GAP_COUNT; gap-- > 0 && user->has_login;) {
        if (user->gaps[gap][0] == '\0')
            continue;
        snprintf(translation->refusal, sizeof translation->refusal,
                 "no token can express '%s' of the user '%s'%s", user->gaps[gap], user->permit.name,
                 gap == ACL_GAP_KEYS ? ", because a token has one key prefix, such as ~app:*" : "");
        return translation->refusal;
    }
    if (user->is_open && !user->has_login)
        return "the user 'default' cannot be restricted if it has 'nopass'; give it a password, or "
               "'~* &* +@all'";
    translation->user_count += user->has_login;
    return translation->user_count > PERMITS_MAX ? "there can be at most 64 users" : NULL;
}

static const char *take_user(struct translation *translation,
                             const struct redis_directive *directive)
{
    const char *password = NULL;
    struct acl_user user;
    if (directive->count == 0)
        return "it needs a name";
    if (is_plain_default_user(translation, directive, &password)) {
        translation->user_password = password;
        return NULL;
    }
    redis_users_parse(translation->config, directive, &user);
    translation->service->needs_login |= strcmp(directive->values[0], PERMIT_DEFAULT_NAME) == 0;
    redis_users_append(&translation->service->users, translation->config, directive);
    return check_user(translation, &user);
}

static const char *take_protection(struct translation *translation, const char *value)
{
    return take_switch(value, &translation->service->is_protected);
}

static const char *take_rename(struct translation *translation,
                               const struct redis_directive *directive)
{
    struct buf *disabled = &translation->disabled;
    // An unquoted variable in a shell leaves the quotes in the value.
    if (directive->count != 2 || !is_choice(directive->values[1], "|\"\"|''"))
        return "a command can only be disabled, with the new name \"\"; otherwise, " USE_TOKENS;
    buf_append_format(disabled, "%s%s", disabled->length > 0 ? "," : "", directive->values[0]);
    return NULL;
}

// --- limits and logs

static const char *take_limit(struct translation *translation, const char *value)
{
    uint64_t bytes;
    translation->service->sets_limit = true;
    if (!byte_size_parse(slice_of_text(value), &bytes) || bytes > SIZE_LIMIT_BYTES_MAX)
        return "the value must be a size, such as 256mb";
    if (bytes > 0)
        buf_append_format(&translation->service->warnings,
                          "maxmemory limits the size of each database, and not their sum\n");
    return add_option(translation, "--redis-maxmemory=%" PRIu64, bytes);
}

static const char *take_policy(struct translation *translation, const char *value)
{
    translation->service->sets_limit = true;
    for (size_t i = 0; i < EVICTION_POLICY_COUNT; i++)
        if (strcasecmp(value, eviction_policy_names[i]) == 0)
            return add_option(translation, "--redis-maxmemory-policy=%s", eviction_policy_names[i]);
    return "the policies are noeviction, volatile-ttl, and allkeys- or volatile- with lru, lfu or "
           "random";
}

static const char *take_log_level(struct translation *translation, const char *value)
{
    static const char *const levels[][2] = {{"debug", "debug"},
                                            {"verbose", "info"},
                                            {"notice", "info"},
                                            {"warning", "warning"},
                                            {"nothing", "error"}};
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
        if (strcasecmp(value, levels[i][0]) == 0)
            return add_option(translation, "--log-level=%s", levels[i][1]);
    return "the levels are debug, verbose, notice, warning and nothing";
}

static const char *take_log_file(struct translation *translation, const char *value)
{
    translation->service->log_file = value;
    return NULL;
}

// After this time, Redis lets a script continue, whereas Brusio stops it. The node's limit is
// therefore raised, but never lowered.
static const char *take_script_time(struct translation *translation, const char *value)
{
    uint64_t limit_ms;
    if (!number_parse(value, 0, UINT64_MAX, &limit_ms))
        return "the value must be a number of milliseconds";
    if (limit_ms == 0 || limit_ms > TIME_LIMIT_MS_LONGEST) {
        buf_append_format(&translation->service->warnings,
                          "a script is stopped after 10 minutes\n");
        translation->service->time_limit = "10m";
    } else if (limit_ms > TIME_LIMIT_MS_USUAL) {
        translation->service->time_limit = value;
    }
    return NULL;
}

// Redis counts its main thread too.
static const char *take_threads(struct translation *translation, const char *value)
{
    uint64_t count;
    return number_parse(value, 1, UINT32_MAX, &count)
               ? add_option(translation, "--io-threads=%" PRIu64, count - 1)
               : "the value must be a positive number";
}

static const char *take_databases(struct translation *translation, const char *value)
{
    uint64_t count;
    return number_parse(value, 1, DATABASE_NAMED_FIRST, &count)
               ? add_option(translation, "--redis-databases=%s", value)
               : "there can be 1 to 1024 databases, of which 64 can have keys";
}

// --- files

// The caller has already resolved the directory.
static const char *take_directory(struct translation *translation, const char *value)
{
    (void)translation;
    (void)value;
    return NULL;
}

static const char *take_snapshot(struct translation *translation, const char *value)
{
    // With an empty name, Redis loads no snapshot, but an append-only file still needs the node's.
    translation->service->files.snapshot = value[0] != '\0' ? value : "brusio-snapshot.rdb";
    return strchr(value, '/') == NULL ? NULL : "it takes the name of a file; 'dir' has its path";
}

static const char *take_log(struct translation *translation, const char *value)
{
    translation->service->files.log = value;
    return NULL;
}

static const char *take_log_directory(struct translation *translation, const char *value)
{
    translation->service->files.log_directory = value;
    return NULL;
}

static const char *take_append_only(struct translation *translation, const char *value)
{
    return take_switch(value, &translation->service->files.is_append_only);
}

static const char *take_truncation(struct translation *translation, const char *value)
{
    bool is_accepted = true;
    const char *refusal = take_switch(value, &is_accepted);
    translation->service->files.needs_whole_log = !is_accepted;
    return refusal;
}

static const char *take_sync_policy(struct translation *translation, const char *value)
{
    translation->syncs_rarely = is_choice(value, "everysec|no");
    return is_choice(value, "always|everysec|no") ? NULL : "the values are always, everysec and no";
}

// Each directive adds save points, and an empty one removes all. A value may hold several numbers.
static const char *take_save_points(struct translation *translation,
                                    const struct redis_directive *directive)
{
    static const char refusal[] = "it takes pairs of seconds and changes, or \"\"";
    struct buf *points = &translation->service->save_points;
    size_t count = 0;
    translation->service->sets_save_points = true;
    for (size_t i = 0; i < directive->count; i++) {
        for (const char *at = directive->values[i]; *(at += strspn(at, " \"'")) != '\0'; count++) {
            size_t digits = strspn(at, "0123456789");
            if (digits == 0)
                return refusal;
            buf_append_format(points, "%s%.*s", points->length > 0 ? " " : "", (int)digits, at);
            at += digits;
        }
    }
    if (count == 0)
        buf_clear(points);
    return count % 2 == 0 ? NULL : refusal;
}

// --- addresses

static const char *take_port(struct translation *translation, const char *value)
{
    translation->sets_address = true;
    return number_parse(value, 0, UINT16_MAX, &translation->port) ? NULL
                                                                  : "the port must be 0 to 65535";
}

static const char *take_socket(struct translation *translation, const char *value)
{
    return add_path_option(translation, "--redis-socket", value);
}

static bool has_socket(const struct translation *translation)
{
    const char *path = find_value(translation, "unixsocket");
    return path != NULL && path[0] != '\0';
}

static const char *take_socket_mode(struct translation *translation, const char *value)
{
    return has_socket(translation) ? add_option(translation, "--redis-socket-mode=%s", value)
                                   : NULL;
}

static const char *take_tls_port(struct translation *translation, const char *value)
{
    const char *port = find_value(translation, "port");
    const char *verifies = find_value(translation, "tls-auth-clients");
    const char *certificate = find_value(translation, "tls-cert-file");
    const char *key = find_value(translation, "tls-key-file");
    if (!number_parse(value, 1, UINT16_MAX, &translation->tls_port))
        return "the port must be 0 to 65535";
    if (port == NULL || strcmp(port, "0") != 0)
        return "the node cannot also have a port without TLS; set 'port 0'";
    if (verifies == NULL || !is_choice(verifies, "no"))
        return "the node does not verify client certificates; set 'tls-auth-clients no' and a "
               "password";
    if (certificate == NULL || key == NULL)
        return "it needs 'tls-cert-file' and 'tls-key-file'";
    const char *refusal = add_path_option(translation, "--https-certificate", certificate);
    if (refusal == NULL)
        refusal = add_path_option(translation, "--https-key", key);
    return refusal == NULL ? add_option(translation, "--redis-tls") : refusal;
}

// Returns whether a directive configures TLS although that is turned off.
static bool is_unused_tls(const struct translation *translation, const char *name)
{
    const char *port = find_value(translation, "tls-port");
    return slice_begins(slice_of_text(name), slice_of_text("tls-")) &&
           strcmp(name, "tls-port") != 0 && (port == NULL || strcmp(port, "0") == 0);
}

// `bind` needs the port, so list_addresses reads it later.
static const char *take_addresses(struct translation *translation,
                                  const struct redis_directive *directive)
{
    translation->sets_address = true;
    return directive->count > 0 ? NULL : "it needs an address";
}

enum { FAMILY_V4 = 1, FAMILY_V6 = 2 };

struct bound_host {
    struct slice name;
    unsigned family;
    bool is_wildcard;
    bool is_optional;
};

// One value of `bind` may hold several hosts. Returns false at its end.
static bool next_bound_host(const char **at, struct bound_host *out)
{
    *at += strspn(*at, " ");
    if (**at == '\0')
        return false;
    out->is_optional = **at == '-';
    *at += out->is_optional;
    out->name = slice_of(*at, strcspn(*at, " "));
    *at += out->name.length;
    out->family = memchr(out->name.bytes, ':', out->name.length) != NULL ? FAMILY_V6 : FAMILY_V4;
    out->is_wildcard = is_one_of(out->name, "*|0.0.0.0|::*|::|::0");
    if (out->is_wildcard)
        out->name = slice_of_text(out->family == FAMILY_V6 ? "::" : "0.0.0.0");
    return true;
}

// Appends the hosts of `bind` with the port. A wildcard replaces the other hosts of its family.
static void list_addresses(const struct redis_directive *bind, uint64_t port, struct buf *out)
{
    struct bound_host host;
    unsigned wildcards = 0;
    unsigned listed = 0; // the families whose wildcard is in `out`
    for (size_t i = 0; bind != NULL && i < bind->count; i++)
        for (const char *at = bind->values[i]; next_bound_host(&at, &host);)
            wildcards |= host.is_wildcard ? host.family : 0;
    if (bind == NULL || wildcards == (FAMILY_V4 | FAMILY_V6)) {
        buf_append_format(out, ":%" PRIu64, port);
        return;
    }
    for (size_t i = 0; i < bind->count; i++) {
        for (const char *at = bind->values[i]; next_bound_host(&at, &host);) {
            bool is_v6 = host.family == FAMILY_V6;
            if (((host.is_wildcard ? listed : wildcards) & host.family) != 0)
                continue;
            listed |= host.is_wildcard ? host.family : 0;
            buf_append_format(out, "%s%s%s%.*s%s:%" PRIu64, out->length > 0 ? "," : "",
                              host.is_optional ? "-" : "", is_v6 ? "[" : "", (int)host.name.length,
                              (const char *)host.name.bytes, is_v6 ? "]" : "", port);
        }
    }
}

static const char *set_addresses(struct translation *translation, uint64_t port)
{
    struct buf list;
    buf_init(&list, REDIS_OPTION_BYTES - 1);
    list_addresses(redis_config_find(translation->config, "bind"), port, &list);
    bool fits = list.length > 0 && !list.overflown;
    if (fits)
        memcpy(translation->service->addresses, list.bytes, list.length);
    buf_release(&list);
    return fits ? NULL : "it needs 1 to 15 addresses";
}

// The image of Redis 8 loads its own modules unasked, and CONFIG REWRITE then lists them.
static const char *take_module(struct translation *translation,
                               const struct redis_directive *directive)
{
    (void)translation;
    bool is_bundled =
        directive->count == 1 && slice_begins(slice_of_text(directive->values[0]),
                                              slice_of_text("/usr/local/lib/redis/modules/"));
    return is_bundled ? NULL : "modules are not supported";
}

// --- the table

#define NO_FAILOVER "the nodes of a cluster replicate and fail over by themselves"
#define USE_REQUEST_MEMORY "the limit follows from BRUSIOD_REQUEST_MEMORY"

// The first rule that matches applies. It has one of `take`, `take_all`, `same_as` and `refusal`,
// or none if take_tls_port reads the directive. A directive that settings.def names needs no rule.
static const struct rule {
    const char *pattern;
    value_taker *take;
    directive_taker *take_all;
    const char *same_as; // the Redis name of a setting
    const char *refusal;
    const char *usual; // the values, separated by '|', with which the node complies anyway
    bool accumulates;  // otherwise only the last directive of this name counts
} rules[] = {
    {"requirepass", .take = take_password},
    {"user", .take_all = take_user, .accumulates = true},
    {"protected-mode", .take = take_protection},
    {"rename-command", .take_all = take_rename, .accumulates = true},

    {"maxmemory", .take = take_limit},
    {"maxmemory-policy", .take = take_policy},
    {"loglevel", .take = take_log_level},
    {"logfile", .take = take_log_file, .usual = "|/dev/stdout|/dev/stderr|stdout"},
    {"commandlog-execution-slower-than", .same_as = "slowlog-log-slower-than"},
    {"commandlog-slow-execution-max-len", .same_as = "slowlog-max-len"},
    {"lua-time-limit", .take = take_script_time},
    {"busy-reply-threshold", .take = take_script_time},
    {"io-threads", .take = take_threads},
    {"databases", .take = take_databases, .usual = "16"},

    {"dir", .take = take_directory},
    {"dbfilename", .take = take_snapshot},
    {"appendfilename", .take = take_log},
    {"appenddirname", .take = take_log_directory},
    {"appendonly", .take = take_append_only},
    {"aof-load-truncated", .take = take_truncation},
    {"appendfsync", .take = take_sync_policy},
    {"save", .take_all = take_save_points, .accumulates = true},

    {"port", .take = take_port},
    {"bind", .take_all = take_addresses},
    {"unixsocket", .take = take_socket, .usual = ""},
    {"unixsocketperm", .take = take_socket_mode, .usual = "0"},
    {"tls-port", .take = take_tls_port, .usual = "0"},
    {.pattern = "tls-cert-file"},
    {.pattern = "tls-key-file"},
    {.pattern = "tls-auth-clients"},
    {.pattern = "tls-ca-cert-*"}, // only verifies clients and other servers
    {"tls-protocols", .refusal = "the node accepts TLS 1.2 and 1.3", .usual = "TLSv1.2 TLSv1.3"},
    {"tls-*", .refusal = "of the TLS settings, only the certificate and its key can be chosen"},

    {"daemonize", .refusal = "the node must stay in the foreground", .usual = "no"},
    {"syslog-enabled", .refusal = "the node logs to standard error or to a file", .usual = "no"},
    {"maxmemory-clients", .refusal = USE_REQUEST_MEMORY, .usual = "0"},
    {"proto-max-bulk-len", .refusal = USE_REQUEST_MEMORY, .usual = "512mb|536870912"},
    {"client-query-buffer-limit", .refusal = USE_REQUEST_MEMORY, .usual = "1gb|1073741824"},
    // These are the defaults of Redis 6 and 7. Neither affects the user `default`.
    {"acl-pubsub-default", .refusal = "the value must be allchannels or resetchannels",
     .usual = "allchannels|resetchannels"},
    {"tracking-table-max-keys", .refusal = "set it with CONFIG SET", .usual = "1000000"},
    {"cluster-enabled", .refusal = "set BRUSIOD_REDIS_CLUSTER instead", .usual = "no"},
    {"sentinel", .refusal = "set BRUSIOD_SENTINEL on the nodes instead"},
    {"replicaof", .refusal = NO_FAILOVER},
    {"slaveof", .refusal = NO_FAILOVER},
    {"min-*-to-write", .refusal = "set BRUSIOD_MIN_IN_SYNC instead", .usual = "0"},
    {"aclfile", .refusal = USE_TOKENS, .usual = ""}, // redis_config.h reads a file
    {"import-mode", .refusal = "keys always expire", .usual = "no"},
    {"rdma-port", .refusal = "RDMA is not supported", .usual = "0"},
    {"socket-mark-id", .refusal = "mark the container's packets in the firewall", .usual = "0"},
    {"unixsocketgroup", .refusal = "run the container with that group", .usual = ""},
    {"loadmodule", .take_all = take_module, .accumulates = true},
    {"enable-*", .refusal = "DEBUG, modules and protected settings do not exist", .usual = "no"},
};

// The patterns of the ignored directives that no rule matches, separated by blanks.
static const char ignored_patterns[] =
    // The node's own store has every write, and dead connections are detected.
    "no-appendfsync-on-rewrite aof-* auto-aof-* rdb* shutdown-* stop-writes-on-bgsave-error "
    "sanitize-dump-payload tcp-keepalive tcp-backlog "
    // These apply to features that do not exist, or whose use the rules refuse.
    "repl-* replica-* slave-* min-*-max-lag masterauth masteruser primaryauth primaryuser "
    "dual-channel-* cluster-* acllog-* syslog-* array-* stream-idmp-* "
    "commandlog-* bind-source-addr propagation-error-behavior slot-migration-* vset-* rdma-bind "
    "rdma-completion-vector rdma-rx-size "
    // These tune the memory and the process of Redis.
    "*-max-listpack-* *-max-ziplist-* set-max-intset-entries list-compress-depth "
    "hll-sparse-max-bytes stream-node-max-* lazyfree-* active* lfu-* maxmemory-samples "
    "maxmemory-eviction-tenacity client-output-buffer-limit hz dynamic-hz "
    "jemalloc-bg-thread disable-thp always-show-logo set-proc-title proc-title-template pidfile "
    "supervised locale-collate ignore-warnings hide-user-data-from-log crash-* *cpulist "
    "max-new-*-per-cycle prefetch-batch-max-size log-timestamp-format "
    "extended-redis-compatibility latency-* oom-score-adj* key-memory-histograms lookahead mptcp "
    "hash-seed io-threads-* events-per-io-thread min-io-threads-* availability-zone log-format "
    "slowlog-entry-max-* ";

static bool is_ignored(struct slice name)
{
    for (const char *at = ignored_patterns; *at != '\0'; at += strcspn(at, " ") + 1)
        if (glob_matches(slice_of(at, strcspn(at, " ")), name))
            return true;
    return false;
}

static const struct rule *find_rule(struct slice name)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (glob_matches(slice_of_text(rules[i].pattern), name))
            return &rules[i];
    return NULL;
}

bool redis_service_owns_option(const char *argument)
{
    if (strncmp(argument, "--", 2) != 0)
        return false;
    struct slice name = slice_of(argument + 2, strcspn(argument + 2, " ="));
    return (find_rule(name) != NULL || setting_find_redis_name(name) != NULL || is_ignored(name) ||
            is_one_of(name, "include")) &&
           !is_one_of(name, "sentinel|io-threads|log-format");
}

static bool has_usual_value(const struct rule *rule, const struct redis_directive *directive)
{
    struct buf values;
    buf_init(&values, SIZE_MAX);
    for (size_t i = 0; i < directive->count; i++)
        buf_append_format(&values, "%s%s", i > 0 ? " " : "", directive->values[i]);
    bool is_usual =
        rule->usual != NULL && directive->count > 0 && is_one_of(buf_slice(&values), rule->usual);
    buf_release(&values);
    return is_usual;
}

// Further words may be a directive that was meant for a line of its own, such as `requirepass`.
static const char *ignore_directive(struct translation *translation,
                                    const struct redis_directive *directive)
{
    struct buf *ignored = &translation->service->ignored;
    if (directive->count != 1 &&
        !is_choice(directive->name,
                   "client-output-buffer-limit|oom-score-adj-values|ignore-warnings|"
                   "shutdown-on-sigint|shutdown-on-sigterm|tls-protocols|"
                   "latency-tracking-info-percentiles"))
        return "it needs exactly one value";
    buf_append_format(ignored, "%s%s", ignored->length > 0 ? ", " : "", directive->name);
    return NULL;
}

// Passes the value on, unless it is the default. brusiod checks a text itself.
static const char *take_setting(struct translation *translation, const struct option_spec *spec,
                                const struct redis_directive *directive)
{
    uint64_t number;
    if (directive->count != 1)
        return "it needs exactly one value";
    const char *value = directive->values[0];
    if (spec->accepts_minus_one && value[0] == '-')
        value = "-1"; // Redis treats all negative numbers alike
    else if (spec->kind != OPTION_KIND_TEXT) {
        if (!number_parse(value, spec->least, spec->most, &number)) {
            snprintf(translation->refusal, sizeof translation->refusal,
                     "the value must be a number from %" PRIu64 " to %" PRIu64, spec->least,
                     spec->most);
            return translation->refusal;
        }
        if (number == spec->default_value)
            return NULL;
    }
    return add_option(translation, "--%s=%s", spec->name, value);
}

// Returns NULL, or why the directive is refused.
static const char *take_directive(struct translation *translation,
                                  const struct redis_directive *directive)
{
    struct slice name = slice_of_text(directive->name);
    const struct rule *rule = find_rule(name);
    bool is_overridden = redis_config_find(translation->config, directive->name) != directive;
    if (is_overridden && (rule == NULL || !rule->accumulates))
        return NULL;
    const struct option_spec *spec = setting_find_redis_name(
        rule != NULL && rule->same_as != NULL ? slice_of_text(rule->same_as) : name);
    if (spec != NULL)
        return take_setting(translation, spec, directive);
    if (rule == NULL && !is_ignored(name))
        return "it is unknown or has no equivalent; a setting of brusiod needs its variable, "
               "such as BRUSIOD_DURABILITY";
    if (rule == NULL || is_unused_tls(translation, directive->name))
        return ignore_directive(translation, directive);
    if (has_usual_value(rule, directive))
        return rule->refusal != NULL ? ignore_directive(translation, directive) : NULL;
    if (rule->take_all != NULL)
        return rule->take_all(translation, directive);
    if (rule->refusal != NULL)
        return rule->refusal;
    if (directive->count != 1)
        return "it needs exactly one value";
    return rule->take != NULL ? rule->take(translation, directive->values[0]) : NULL;
}

static void note_refusal(struct redis_service *service, const char *name, const char *refusal)
{
    // In "--requirepass=secret", which Redis refuses too, the name holds a password.
    int shown = (int)strcspn(name, "=");
    if (refusal != NULL)
        buf_append_format(&service->refusals, "cannot use the Redis setting '%.*s': %s\n", shown,
                          name, name[shown] == '=' ? "write a blank instead of the '='" : refusal);
}

// Applies what depends on several directives.
static void combine_directives(struct translation *translation)
{
    struct redis_service *service = translation->service;
    const struct buf *disabled = &translation->disabled;
    uint64_t port = translation->tls_port != 0 ? translation->tls_port : translation->port;
    bool never_saves = service->sets_save_points && service->save_points.length == 0;
    service->accepts_lost_second =
        translation->syncs_rarely || (never_saves && !service->files.is_append_only);
    if (translation->user_password != NULL)
        service->password = translation->user_password;
    if (service->needs_login)
        service->password = NULL; // as in Redis, the user overrides `requirepass`
    service->has_no_port = port == 0;
    if (service->has_no_port && !has_socket(translation))
        note_refusal(service, "port", "port 0 needs 'unixsocket' or 'tls-port'");
    if (!service->has_no_port && translation->sets_address)
        note_refusal(service, "bind", set_addresses(translation, port));
    if (disabled->length > 0)
        note_refusal(service, "rename-command",
                     add_option(translation, "--redis-disabled-commands=%.*s",
                                (int)disabled->length, (const char *)disabled->bytes));
}

const struct redis_files redis_default_files = {
    .snapshot = "dump.rdb", .log = "appendonly.aof", .log_directory = "appendonlydir"};

void redis_service_translate(const struct redis_config *config, const char *directory,
                             struct redis_service *out)
{
    struct translation translation = {.config = config, .service = out, .port = PORT_DEFAULT};
    *out = (struct redis_service){.files = redis_default_files};
    out->files.directory = directory;
    buf_init(&out->save_points, SIZE_MAX);
    buf_init(&out->users, SIZE_MAX);
    buf_init(&out->ignored, SIZE_MAX);
    buf_init(&out->warnings, SIZE_MAX);
    buf_init(&out->refusals, SIZE_MAX);
    buf_init(&translation.disabled, SIZE_MAX);
    for (size_t i = 0; i < config->count; i++)
        note_refusal(out, config->items[i].name, take_directive(&translation, &config->items[i]));
    combine_directives(&translation);
    buf_release(&translation.disabled);
}

void redis_service_release(struct redis_service *service)
{
    buf_release(&service->save_points);
    buf_release(&service->users);
    buf_release(&service->ignored);
    buf_release(&service->warnings);
    buf_release(&service->refusals);
}
