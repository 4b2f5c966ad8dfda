// Prints the results of an aMule synchronization as text or JSON.
//
// Notes that flag a file as fake or corrupt come first, and so do their files. A note is printed
// again only if it has changed.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_REPORT_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_REPORT_H

#include "app/annotations/cli/mule_sync.h"

struct mule_report {
    const struct output *output; // output format and colors; not owned
    json_t *told;                // the last printed version of each note, by id
    bool begun;
};

void mule_report_init(struct mule_report *report, const struct output *output);
void mule_report_release(struct mule_report *report);

void mule_report_print(struct mule_report *report, const struct mule_sync *sync);

#endif
