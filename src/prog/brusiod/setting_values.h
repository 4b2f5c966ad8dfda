// Stores the values of brusiod's settings as the rows of settings/settings.def describe.
//
// A function prints an error to standard error before it returns false.
#ifndef BRUSIO_PROG_BRUSIOD_SETTING_VALUES_H
#define BRUSIO_PROG_BRUSIOD_SETTING_VALUES_H

#include "prog/brusiod/daemon_options.h"
#include "settings/setting_table.h"

// Gives every setting its default.
void setting_values_init(struct daemon_options *out);

// `setting` is an enum setting_id. `text` is NULL if no value was given. `out` may borrow it.
bool setting_values_take(size_t setting, const char *text, struct daemon_options *out);

// Reads the secret in a file.
bool setting_values_read_secret(const char *path, char out[SECRET_BYTES_MAX + 1]);

#endif
