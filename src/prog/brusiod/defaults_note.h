// The file `applied-defaults` in the data directory. It records what the node's settings have given
// to the Redis databases, so that a restart with the same settings changes no database.
#ifndef BRUSIO_PROG_BRUSIOD_DEFAULTS_NOTE_H
#define BRUSIO_PROG_BRUSIOD_DEFAULTS_NOTE_H

#include "front/resp/connection/resp_settings.h"

// Both log a failure, after which the next start applies the settings as if they were new.
struct applied_defaults defaults_note_read(const char *directory);
void defaults_note_write(const char *directory, const struct applied_defaults *applied);

#endif
