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

struct loose_time {
    uint64_t unix_ms;
    // Of a time without an offset, the Unix time that it would be in UTC, which is the same on
    // every machine. Otherwise 0.
    uint64_t wall_ms;
};

// Returns false, and leaves `out` unchanged, unless `text` is a time between 1970 and 9999.
bool loose_time_read(struct slice text, enum date_order order, struct loose_time *out);

#endif
