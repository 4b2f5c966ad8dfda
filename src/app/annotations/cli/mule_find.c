// Determines the address and password of the aMule to synchronize with.
#include "app/annotations/amule/mule_config.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/mule.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { CONFIG_BYTES_MAX = 64 * 1024 * 1024 };

static const char http[] = "http://";
static const char https[] = "https://";

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static bool is_rest(const char *address)
{
    return strncmp(address, http, strlen(http)) == 0 || strncmp(address, https, strlen(https)) == 0;
}

static enum err set_address(struct mule_place *place, const char *address, struct errmsg *detail)
{
    const char *colon = strrchr(address, ':');
    bool has_port = is_rest(address) || (colon != NULL && strchr(colon, ']') == NULL);
    int length =
        snprintf(place->address, sizeof place->address, "%s%s", address, has_port ? "" : ":4712");
    return length > 0 && (size_t)length < sizeof place->address
               ? ERR_OK
               : errmsg_set(detail, ERR_INVALID, "the address of aMule is too long");
}

// Reads aMule's password from --amule-password-file or BRUSIO_AMULE_PASSWORD, if either is set.
static enum err read_password(const struct session *session, struct mule_place *place,
                              struct errmsg *detail)
{
    const char *path = session->options.text[OPTION_AMULE_PASSWORD_FILE];
    const char *given = environment("BRUSIO_AMULE_PASSWORD");
    if (path != NULL)
        return file_read_secret(place->password, path, detail);
    if (given != NULL && strlen(given) >= sizeof place->password)
        return errmsg_set(detail, ERR_TOO_LARGE, "BRUSIO_AMULE_PASSWORD is too long");
    if (given != NULL)
        memcpy(place->password, given, strlen(given) + 1);
    return ERR_OK;
}

static void use_hash(struct mule_place *place, struct slice digits)
{
    for (size_t i = 0; i < digits.length && digits.length == EC_PASSWORD_DIGITS; i++)
        place->password_hash[i] = (char)text_lower(digits.bytes[i]);
}

// Writes to `out` the address that a local client should connect to. The server listens on `bound`
// and `port`. A wildcard address becomes the loopback address.
static void write_address(const char *scheme, struct slice bound, uint64_t port,
                          char out[ENDPOINT_BYTES_MAX])
{
    struct slice host = bound;
    if (bound.length == 0 || slice_equal(bound, slice_of_text("0.0.0.0")))
        host = slice_of_text("127.0.0.1");
    else if (slice_equal(bound, slice_of_text("::")))
        host = slice_of_text("::1");
    bool needs_brackets = host.bytes[0] != '[' && memchr(host.bytes, ':', host.length) != NULL;
    snprintf(out, ENDPOINT_BYTES_MAX, "%s%s%.*s%s:%" PRIu64, scheme, needs_brackets ? "[" : "",
             (int)host.length, (const char *)host.bytes, needs_brackets ? "]" : "", port);
}

// Chooses the protocol (External Connections or REST) and aMule's address from amule.conf.
static enum err use_config(struct mule_place *place, const struct mule_config *config,
                           const char *path, struct errmsg *detail)
{
    char address[ENDPOINT_BYTES_MAX];
    bool by_rest = config->has_rest && place->password[0] != '\0';
    if (!by_rest && config->needs_rest)
        return errmsg_set(detail, ERR_DENIED,
                          "this aMule requires its REST API: enable amuleapi, and pass its admin "
                          "password with --amule-password-file");
    if (!by_rest && (!config->takes_connections || config->password.length == 0))
        return errmsg_set(detail, ERR_UNAVAILABLE,
                          "aMule does not accept external connections: in its preferences, under "
                          "Remote Controls, allow external connections and set a password (%.200s)",
                          path);
    if (by_rest)
        write_address(http, config->rest_address, config->rest_port, address);
    else
        write_address("", config->address, config->port, address);
    return set_address(place, address, detail);
}

// Returns the path of amule.conf in --amule-dir, or in ~/.aMule by default.
static enum err config_path(const struct session *session, char path[FILE_PATH_BYTES_MAX],
                            struct errmsg *detail)
{
    const char *directory = session->options.text[OPTION_AMULE_DIR];
    const char *home = environment("HOME");
    if (directory != NULL)
        return file_path(path, detail, "%s/amule.conf", directory);
    return file_path(path, detail, "%s/.aMule/amule.conf", home != NULL ? home : "");
}

static enum err read_config(const struct session *session, struct mule_place *place,
                            struct errmsg *detail)
{
    const char *address = session->options.text[OPTION_AMULE];
    char path[FILE_PATH_BYTES_MAX];
    struct mule_config config;
    struct buf bytes;
    buf_init(&bytes, CONFIG_BYTES_MAX);
    enum err e = config_path(session, path, detail);
    if (e == ERR_OK)
        e = file_read(&bytes, path, detail);
    if (e == ERR_NOT_FOUND)
        e = errmsg_set(detail, e,
                       "cannot find aMule: %.200s does not exist (use --amule-dir for another "
                       "directory, or --amule for a remote aMule)",
                       path);
    if (e == ERR_OK) {
        mule_config_read(buf_slice(&bytes), &config);
        use_hash(place, config.password);
        if (address == NULL)
            e = use_config(place, &config, path, detail);
    }
    buf_release(&bytes);
    return e;
}

enum err mule_find(const struct session *session, struct mule_place *place, struct errmsg *detail)
{
    const char *address = session->options.text[OPTION_AMULE];
    bool has_directory = options_have(&session->options, OPTION_AMULE_DIR);
    *place = (struct mule_place){.address = ""};
    enum err e = read_password(session, place, detail);
    // amule.conf holds the local aMule's password hash, which must not leak to another host. If
    // --amule gives an address, read amule.conf only if the user also passed --amule-dir.
    if (e == ERR_OK && (address == NULL || has_directory))
        e = read_config(session, place, detail);
    if (e == ERR_OK && address != NULL)
        e = set_address(place, address, detail);
    if (e != ERR_OK)
        return e;
    if (place->password[0] != '\0')
        ec_hash_password(slice_of_text(place->password), place->password_hash);
    if (place->password[0] == '\0' && (is_rest(place->address) || place->password_hash[0] == '\0'))
        return errmsg_set(detail, ERR_DENIED,
                          "no password for aMule at %.200s: use --amule-password-file or set "
                          "BRUSIO_AMULE_PASSWORD",
                          place->address);
    return ERR_OK;
}

enum err mule_open(struct mule *mule, long timeout_ms, struct errmsg *detail)
{
    mule->transport = is_rest(mule->place.address) ? &mule_transport_rest : &mule_transport_ec;
    mule->timeout_ms = timeout_ms;
    return mule->transport->open(mule, detail);
}
