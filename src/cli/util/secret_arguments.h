// Keeps the secrets in a command line out of the process list, which all users can read.
#ifndef BRUSIO_CLI_UTIL_SECRET_ARGUMENTS_H
#define BRUSIO_CLI_UTIL_SECRET_ARGUMENTS_H

#include <stddef.h>

// Returns a copy of main's arguments that ends with NULL, and overwrites the originals that contain
// a token, an invitation or a URL's login. The caller frees the copy with one call of free.
char **secret_arguments_hide(size_t count, char **arguments);

#endif
