// Parses timestamps as other programs write them.
//
// The accepted forms are Unix time in seconds, milliseconds or microseconds, a spreadsheet's serial
// date, 20240131 and 20240131123000, and a date (loose_date.h) with an optional time of day and UTC
// offset, which includes all of RFC 3339. The number 0 means that there is no time.
//
// A time without an offset is in this machine's time zone, because people usually import on the
// machine where they exported. An ambiguous date is rejected unless `order` resolves it.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_LOOSE_TIME_H
#define BRUSIO_APP_ANNOTATIONS_FILES_LOOSE_TIME_H

#include "app/annotations/files/loose_date.h"

// Stores Unix time in `*time_ms`. Returns false unless `text` is a time between 1970 and 9999.
bool loose_time_read(struct slice text, enum date_order order, uint64_t *time_ms);

#endif
