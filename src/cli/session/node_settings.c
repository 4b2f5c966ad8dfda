#include "cli/session/node_settings.h"

#include "base/address.h"
#include "base/check.h"

#include <stdlib.h>
#include <unistd.h>

// Where the package of brusiod keeps them.
#define SYSTEM_CONFIG_FILE "/etc/brusio/brusiod.conf"
#define SYSTEM_TOKEN_FILE "/etc/brusio/token"

static const struct settings_table table = {.specs = setting_specs,
                                            .count = SETTING_COUNT,
                                            .shared_count = SETTING_CONFIG,
                                            .config = SETTING_CONFIG,
                                            .alone = SETTING_COUNT,
                                            .is_partial = true,
                                            .program = "brusio",
                                            .prefix = "BRUSIOD_"};

struct settings *node_settings_read(int count, char **arguments)
{
    struct settings *settings = memory_new(sizeof *settings);
    if (settings_read(&table, count, arguments, settings))
        return settings;
    node_settings_free(settings);
    return NULL;
}

void node_settings_free(struct settings *settings)
{
    settings_release(settings);
    free(settings);
}

static enum err add_endpoint(struct target *target, const struct settings *settings,
                             struct errmsg *detail)
{
    const char *address = settings_value(settings, SETTING_HTTP);
    const char *advertised = settings_value(settings, SETTING_ADVERTISE_HTTP);
    bool uses_tls = settings_value(settings, SETTING_HTTPS_CERTIFICATE) != NULL;
    char endpoint[ENDPOINT_BYTES_MAX];
    address = address != NULL ? address : ":5000";
    unsigned port = address_port(address);
    // The certificate is valid for the name that clients use.
    if (uses_tls && advertised != NULL)
        address = advertised;
    struct slice host = address_host(address);
    if (address_port(address) == 0)
        snprintf(endpoint, sizeof endpoint, "https://%s:%u", address, port);
    else if (host.length > 0 && !slice_equal(host, slice_of_text("0.0.0.0")) &&
             !slice_equal(host, slice_of_text("::")))
        snprintf(endpoint, sizeof endpoint, "%s://%s", uses_tls ? "https" : "http", address);
    else if (uses_tls)
        snprintf(endpoint, sizeof endpoint, "https://localhost:%u", port);
    else
        snprintf(endpoint, sizeof endpoint, "http://%s:%u",
                 slice_equal(host, slice_of_text("::")) ? "[::1]" : "127.0.0.1", port);
    return port != 0 ? target_add(target, endpoint, detail)
                     : errmsg_set(detail, ERR_INVALID,
                                  "the local node's setting 'http' has no fixed port; pass its "
                                  "address with --endpoint");
}

enum err node_settings_find_local(struct target *target, char token_file[FILE_PATH_BYTES_MAX],
                                  struct errmsg *detail)
{
    char program[] = "brusio";
    char config[] = "--config=" SYSTEM_CONFIG_FILE;
    char *arguments[] = {program, config, NULL};
    const char *named = getenv("BRUSIOD_CONFIG");
    bool uses_package =
        (named == NULL || named[0] == '\0') && access(SYSTEM_CONFIG_FILE, R_OK) == 0;
    struct settings *settings = node_settings_read(uses_package ? 2 : 1, arguments);
    if (settings == NULL)
        return errmsg_set(detail, ERR_INVALID,
                          "cannot find the local node in its settings; pass --endpoint");
    const char *path = settings_value(settings, SETTING_TOKEN_FILE);
    path = path != NULL ? path : SYSTEM_TOKEN_FILE;
    snprintf(token_file, FILE_PATH_BYTES_MAX, "%s", access(path, F_OK) == 0 ? path : "");
    enum err error = add_endpoint(target, settings, detail);
    node_settings_free(settings);
    return error;
}
