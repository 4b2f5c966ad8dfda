// Chooses the format of a file for `brusio import` and `brusio export`.
#ifndef BRUSIO_CLI_KEYFILE_KEY_FILE_H
#define BRUSIO_CLI_KEYFILE_KEY_FILE_H

#include "cli/keyfile/key_format.h"

// Returns the format for the extension of `path` (.csv, .tsv or .resp, ignoring case). Any other
// name means JSON Lines.
const struct key_format *key_file_format(const char *path);

// Returns true if `path` ends with an extension such as ".rdb", ignoring case.
bool key_file_has_extension(const char *path, const char *extension);

// Reads all entries of the reader's input. The extension .csv, .tsv or .resp selects the format;
// for other names, the format is detected from the content. On an error it sets `reader->problem`
// and `reader->line`.
WARN_UNUSED enum err key_file_read(struct key_reader *reader, const char *path);

#endif
