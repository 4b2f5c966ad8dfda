// The setting `save` of Redis: when a snapshot is written without a command.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_SAVE_POINTS_H
#define BRUSIO_FRONT_RESP_CONNECTION_SAVE_POINTS_H

#include "base/buf.h"

#define SAVE_POINTS_MAX 32

struct save_point {
    uint64_t seconds; // since the last snapshot
    uint64_t changes;
};

// A zeroed value has no points, and saves only at a clean shutdown.
struct save_points {
    unsigned count;
    struct save_point items[SAVE_POINTS_MAX];
    bool skips_shutdown; // as with `save ""`
};

// Parses pairs such as "3600 1 300 100". The empty text also disables the save at a shutdown.
WARN_UNUSED bool save_points_parse(struct slice text, struct save_points *out);
void save_points_append(struct buf *out, const struct save_points *points);

bool save_points_are_reached(const struct save_points *points, uint64_t seconds, uint64_t changes);

#endif
