// Finds what an application uses on its Redis server besides the data: commands that Brusio lacks,
// and a memory limit.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_SURVEY_H
#define BRUSIO_CLI_BACKUP_IMPORT_SURVEY_H

#include "cli/keyfile/key_report.h"
#include "cli/session/session.h"

// `info` holds the replies of one or more servers to INFO ALL. `keyspace` is any that the token may
// use.
WARN_UNUSED enum err import_survey(struct client *client, const char *keyspace, struct slice info,
                                   struct key_report *report, struct errmsg *detail);

#endif
