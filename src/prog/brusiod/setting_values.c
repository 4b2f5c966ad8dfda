#include "prog/brusiod/setting_values.h"

#include "adapter/net/beacon.h"
#include "base/check.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "front/entry/unix_listener.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/topology/sentinel.h"
#include "prog/brusiod/daemon_addresses.h"
#include "redis_format/rdb_target.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SOCKET_MODE_MAX = 0777, OPTION_NAME_BYTES = 64 };

static bool parse_number(size_t setting, const char *text, uint64_t *out)
{
    struct errmsg detail;
    if (option_spec_take(&setting_specs[setting], text, out, &detail) == ERR_OK)
        return true;
    fprintf(stderr, "brusiod: %s; see brusiod --help\n", detail.text);
    return false;
}

// --- secrets

static bool parse_secret(const char *path, struct slice bytes, char out[SECRET_BYTES_MAX + 1])
{
    struct buf room;
    struct slice word;
    struct errmsg why;
    buf_init(&room, SECRET_BYTES_MAX);
    enum err error = secret_file_parse(bytes, &room, &word, &why);
    if (error == ERR_OK) {
        memcpy(out, word.bytes, word.length);
        out[word.length] = '\0';
    } else {
        fprintf(stderr, "brusiod: %s cannot be used: %s\n", path, why.text);
    }
    buf_release(&room);
    return error == ERR_OK;
}

bool setting_values_read_secret(const char *path, char out[SECRET_BYTES_MAX + 1])
{
    char bytes[SECRET_BYTES_MAX];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        fprintf(stderr, "brusiod: cannot read %s: %s\n", path, strerror(errno));
        return false;
    }
    size_t length = fread(bytes, 1, sizeof bytes, file);
    bool failed = ferror(file) != 0;
    if (failed)
        fprintf(stderr, "brusiod: cannot read %s: %s\n", path, strerror(errno));
    fclose(file);
    return !failed && parse_secret(path, slice_of(bytes, length), out);
}

static bool take_token_file(const char *path, struct daemon_options *out)
{
    out->token_file = path;
    return setting_values_read_secret(path, out->token);
}

static bool take_key_file(const char *path, struct daemon_options *out)
{
    return setting_values_read_secret(path, out->key);
}

static bool take_password_file(const char *path, struct daemon_options *out)
{
    out->redis.password = out->redis_password;
    return setting_values_read_secret(path, out->redis_password);
}

// --- the node

static bool take_join_addresses(const char *text, struct daemon_options *out)
{
    return addresses_add(ADDRESS_OF_NODE, "--join", text, out->join);
}

static bool take_guest_address(const char *text, struct daemon_options *out)
{
    out->guest_listen = text;
    return strcmp(text, "off") == 0 || address_is_good(ADDRESS_OF_NODE, "--guest-listen", text);
}

static bool take_beacon_port(const char *text, struct daemon_options *out)
{
    uint64_t port = BEACON_PORT_DEFAULT;
    if (text != NULL && !parse_number(SETTING_BEACON, text, &port))
        return false;
    out->beacon_port = (uint16_t)port;
    return true;
}

static bool take_min_in_sync(const char *text, struct daemon_options *out)
{
    uint64_t count = 0;
    if (strcmp(text, "auto") != 0 && !parse_number(SETTING_MIN_IN_SYNC, text, &count))
        return false;
    out->min_in_sync = (uint8_t)count;
    return true;
}

static bool take_durability(const char *text, struct daemon_options *out)
{
    uint64_t choice;
    if (!parse_number(SETTING_DURABILITY, text, &choice))
        return false;
    out->durability = choice == DURABILITY_INTERVAL ? DURABILITY_INTERVAL : DURABILITY_COMMIT;
    out->uses_quorum = choice > DURABILITY_INTERVAL;
    return true;
}

static bool take_keyspace(const char *name, struct daemon_options *out)
{
    if (!keyspace_name_is_valid(slice_of_text(name)))
        return option_refuse("invalid keyspace name", name);
    if (out->keyspace_count == DAEMON_KEYSPACES_MAX)
        return option_refuse("too many keyspaces (the limit is 256)", name);
    out->keyspaces[out->keyspace_count++] = name;
    return true;
}

static bool take_zone(const char *name, struct daemon_options *out)
{
    return zone_copy(out->zone, slice_of_text(name)) ||
           option_refuse("--zone takes up to 63 letters, digits, '.', '_' and '-'", name);
}

static bool take_proxies(const char *list, struct daemon_options *out)
{
    struct errmsg detail;
    if (trusted_proxies_add(&out->proxies, list, &detail) == ERR_OK)
        return true;
    fprintf(stderr, "brusiod: --trusted-proxy: %s\n", detail.text);
    return false;
}

// --- the Redis server

// Sentinel's events separate the name from the addresses with spaces.
static bool take_sentinel_name(const char *text, struct daemon_options *out)
{
    size_t length = 0;
    while (text_is_unreserved((uint8_t)text[length]))
        length++;
    out->sentinel_name = text;
    if (length == 0 || length > SENTINEL_NAME_BYTES_MAX || text[length] != '\0')
        return option_refuse("--sentinel-name must have 1 to 64 letters, digits or any of -._~",
                             text);
    return true;
}

static bool take_redis_addresses(const char *text, struct daemon_options *out)
{
    out->redis_listen = out->redis_addresses;
    out->redis_addresses[0] = '\0';
    return addresses_add(ADDRESS_FOR_CLIENTS, "--redis", text, out->redis_addresses);
}

static bool take_socket(const char *text, struct daemon_options *out)
{
    out->redis.socket_path = text;
    if (text[0] != '\0' && strlen(text) <= UNIX_LISTENER_PATH_BYTES_MAX)
        return true;
    fprintf(stderr,
            "brusiod: --redis-socket takes a path of 1 to %d bytes: %s; see brusiod --help\n",
            UNIX_LISTENER_PATH_BYTES_MAX, text);
    return false;
}

static bool take_socket_mode(const char *text, struct daemon_options *out)
{
    bool is_octal = text[0] != '\0' && text[strspn(text, "01234567")] == '\0';
    unsigned long mode = strtoul(text, NULL, 8);
    out->redis.socket_mode = (unsigned)mode;
    return (is_octal && mode <= SOCKET_MODE_MAX) ||
           option_refuse("--redis-socket-mode takes octal permissions up to 777, such as 770",
                         text);
}

static bool take_disabled_commands(const char *text, struct daemon_options *out)
{
    struct errmsg detail;
    return disabled_commands_add(&out->redis.disabled, text, &detail) == ERR_OK ||
           option_refuse("--redis-disabled-commands", detail.text);
}

static bool take_keyspace_events(const char *text, struct daemon_options *out)
{
    out->redis.keyspace_events = text;
    return topics_are_notices(slice_of_text(text)) ||
           option_refuse("--redis-keyspace-events takes the letters of Redis's "
                         "notify-keyspace-events, such as Ex",
                         text);
}

static bool take_save_points(const char *text, struct daemon_options *out)
{
    return save_points_parse(slice_of_text(strcmp(text, "off") == 0 ? "" : text),
                             &out->redis.save_points) ||
           option_refuse("--redis-save takes pairs of seconds and changes, such as \"3600 1 300 "
                         "100\", or off",
                         text);
}

static bool take_snapshot_file(const char *text, struct daemon_options *out)
{
    char *path = out->redis_snapshot_file;
    bool is_relative = text[0] != '/';
    path[0] = '\0';
    if (is_relative && getcwd(path, PATH_MAX) == NULL)
        return option_refuse("--redis-snapshot-file needs an absolute path here", text);
    size_t length = strcmp(path, "/") == 0 ? 0 : strlen(path);
    length +=
        (size_t)snprintf(path + length, PATH_MAX - length, "%s%s", is_relative ? "/" : "", text);
    out->redis.snapshot_file = path;
    return (length < PATH_MAX && path[length - 1] != '/') ||
           option_refuse("--redis-snapshot-file takes the path of a file", text);
}

static bool take_snapshot_format(const char *text, struct daemon_options *out)
{
    struct rdb_target target;
    out->redis_snapshot_format = text;
    if (rdb_target_parse(text, &target) && !target.accepts_any)
        return true;
    return option_refuse(
        "--redis-snapshot-format takes redis or valkey, with or without a release, "
        "such as redis-6.2",
        text);
}

// --- the table

#define MEMBER(member)                                                                             \
    .offset = offsetof(struct daemon_options, member),                                             \
    .bytes = sizeof(((struct daemon_options *)NULL)->member)
#define FIELD(member) MEMBER(member), .factor = 1
#define SCALED(member, scale) MEMBER(member), .factor = (scale)
#define ADDRESS(member, kind) MEMBER(member), .is_address = true, .use = (kind)
#define DATABASE_OPTION(member, bit) FIELD(redis.limits.member), .database_option = (bit)
#define PARSER(function) .parse = (function)
#define NOT_STORED .parse = NULL

static const struct destination {
    bool (*parse)(const char *text, struct daemon_options *out); // or NULL, to use the rest
    size_t offset;
    size_t bytes;
    uint64_t factor;
    bool is_address;
    enum address_use use;
    unsigned database_option; // a bit of enum keyspace_option, or 0
} destinations[SETTING_COUNT] = {
#define SETTING(id, store, ...) {store},
#include "settings/settings.def"
};

static void store_number(const struct destination *to, uint64_t number, struct daemon_options *out)
{
    void *member = (char *)out + to->offset;
    number *= to->factor;
    if (to->bytes == sizeof(uint8_t))
        *(uint8_t *)member = (uint8_t)number;
    else if (to->bytes == sizeof(uint16_t))
        *(uint16_t *)member = (uint16_t)number;
    else if (to->bytes == sizeof(uint32_t))
        *(uint32_t *)member = (uint32_t)number;
    else {
        CHECK(to->bytes == sizeof number);
        *(uint64_t *)member = number;
    }
}

static bool store_text(size_t setting, const char *text, struct daemon_options *out)
{
    const struct destination *to = &destinations[setting];
    char option[OPTION_NAME_BYTES];
    CHECK(to->bytes == sizeof text);
    memcpy((char *)out + to->offset, &text, sizeof text);
    snprintf(option, sizeof option, "--%s", setting_specs[setting].name);
    return !to->is_address || address_is_good(to->use, option, text);
}

void setting_values_init(struct daemon_options *out)
{
    *out = (struct daemon_options){0};
    for (size_t i = 0; i < SETTING_COUNT; i++)
        if (setting_specs[i].default_value != 0)
            store_number(&destinations[i], setting_specs[i].default_value, out);
}

bool setting_values_take(size_t setting, const char *text, struct daemon_options *out)
{
    const struct destination *to = &destinations[setting];
    enum option_kind kind = setting_specs[setting].kind;
    uint64_t number = true; // the value of a flag
    if (to->parse != NULL)
        return to->parse(text, out);
    if (kind == OPTION_KIND_TEXT)
        return store_text(setting, text, out);
    if (kind != OPTION_KIND_FLAG && !parse_number(setting, text, &number))
        return false;
    store_number(to, number, out);
    out->redis.given_limits |= to->database_option;
    return true;
}
