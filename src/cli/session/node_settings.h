// Reads the settings of a brusiod on this machine.
#ifndef BRUSIO_CLI_SESSION_NODE_SETTINGS_H
#define BRUSIO_CLI_SESSION_NODE_SETTINGS_H

#include "base/settings.h"
#include "cli/client/client.h"
#include "settings/setting_table.h"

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
