// Chooses the format of a file for `brusio import` and `brusio export`.
#ifndef BRUSIO_CLI_KEYFILE_KEY_FILE_H
#define BRUSIO_CLI_KEYFILE_KEY_FILE_H

#include "cli/keyfile/key_format.h"

// Returns the format for the extension of `path`, in any case: .csv, .tsv or .resp. Any other name
// means JSON Lines.
const struct key_format *key_file_format(const char *path);

// Reads all entries of the reader's input. One of the three extensions above selects the format;
// otherwise the content does. On an error it sets `reader->problem` and `reader->line`.
WARN_UNUSED enum err key_file_read(struct key_reader *reader, const char *path);

#endif
