// Lets 'brusio backup' and 'brusio restore' handle annotations.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_H

#include "cli/client/signed_family.h"

extern const struct signed_family annotate_backup;

#endif
