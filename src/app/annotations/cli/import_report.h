// Prints the result of `annotate import`, as text or as JSON.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_IMPORT_REPORT_H
#define BRUSIO_APP_ANNOTATIONS_CLI_IMPORT_REPORT_H

#include "app/annotations/cli/channel_transfer.h"
#include "app/annotations/files/import_plan.h"
#include "cli/session/command.h"

// Text output shows only the first lines of each list in `report`. JSON output has the full lists.
// If the import `is_refused`, `sums` count what it would have written.
void import_report_print(const struct session *session, const long long sums[CHANNEL_SUMS],
                         const struct import_report *report, bool is_refused);

#endif
