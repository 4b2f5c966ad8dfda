// Reads those settings of a brusiod on this machine that the command line needs.
#ifndef BRUSIO_CLI_SESSION_NODE_SETTINGS_H
#define BRUSIO_CLI_SESSION_NODE_SETTINGS_H

#include "base/settings.h"
#include "cli/client/client.h"

enum node_setting {
    NODE_DATA,
    NODE_HTTP,
    NODE_ADVERTISE_HTTP,
    NODE_HTTPS_CERTIFICATE,
    NODE_TOKEN_FILE,
    NODE_REDIS,
    NODE_REDIS_SOCKET,
    NODE_REDIS_PASSWORD_FILE,
    NODE_REDIS_NO_PASSWORD,
    NODE_REDIS_MAXMEMORY,
    NODE_REDIS_SNAPSHOT_FILE,
    NODE_REDIS_SAVE,
    NODE_REDIS_OUTAGE,
    NODE_DURABILITY,
    NODE_LISTEN,
    NODE_ADVERTISE_PEER,
    NODE_INIT,
    NODE_JOIN,
    NODE_PEER,
    NODE_GUEST,
    NODE_BEACON,
    NODE_CONFIG,
    NODE_SETTING_COUNT
};

// Reads the settings as brusiod would with these arguments. Returns NULL after printing an error.
// Otherwise the caller frees the result with node_settings_free.
struct settings *node_settings_read(int count, char **arguments);
void node_settings_free(struct settings *settings);

// Finds the local node, from the variables BRUSIOD_* and from the settings file of the package.
// Adds its address to `target`, and sets `token_file` to its token's file, or to "" if there is
// none. Without settings, the address is http://127.0.0.1:5000.
WARN_UNUSED enum err node_settings_find_local(struct target *target,
                                              char token_file[FILE_PATH_BYTES_MAX],
                                              struct errmsg *detail);

#endif
