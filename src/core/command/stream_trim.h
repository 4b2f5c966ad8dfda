// Removes the oldest entries of a stream, for XADD and XTRIM.
#ifndef BRUSIO_CORE_COMMAND_STREAM_TRIM_H
#define BRUSIO_CORE_COMMAND_STREAM_TRIM_H

#include "core/command/stream_call.h"

enum trim_kind { TRIM_NONE, TRIM_BY_LENGTH, TRIM_BY_ID };

struct trim {
    enum trim_kind kind;
    bool is_approximate;
    int64_t length_max;
    struct stream_id id_min;
    int64_t limit; // 0 means no limit; -1 if the option is absent
    enum deletion_mode mode;
};

// Returns the number of entries removed.
uint64_t stream_trim(struct stream *stream, const struct trim *trim);

#endif
