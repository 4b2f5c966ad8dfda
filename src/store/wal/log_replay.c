#include "store/wal/log_replay.h"

// What one file has from the first record on that counts.
struct survey {
    uint64_t first; // UINT64_MAX: none
    uint64_t synced;
};

static struct survey survey_of(struct slice log, struct log_key key, uint64_t first)
{
    struct survey survey = {.first = UINT64_MAX};
    struct log_record record;
    for (size_t position = 0; log_record_find(log, key, first, &position, &record);) {
        if (survey.first == UINT64_MAX)
            survey.first = record.sequence;
        if (record.synced > survey.synced)
            survey.synced = record.synced;
    }
    return survey;
}

enum err log_replay(const struct slice logs[LOG_FILES], struct log_key key, uint64_t first,
                    log_visit *visit, void *context, struct log_end *out)
{
    uint64_t next = first;
    struct survey surveys[LOG_FILES] = {survey_of(logs[0], key, first),
                                        survey_of(logs[1], key, first)};
    unsigned elder = surveys[0].first <= surveys[1].first ? 0 : 1;
    *out = (struct log_end){0};
    for (unsigned i = 0; i < LOG_FILES && !out->gap; i++) {
        unsigned file = (elder + i) % LOG_FILES;
        struct slice log = logs[file];
        struct log_record record;
        for (size_t position = 0; log_record_find(log, key, next, &position, &record);) {
            out->gap = record.sequence > next;
            if (out->gap)
                break;
            enum err error = visit(context, &record);
            if (error != ERR_OK)
                return error;
            out->ends[file] = position;
            out->lasts[file] = next++;
        }
    }
    out->lost_synced = surveys[0].synced >= next || surveys[1].synced >= next;
    return ERR_OK;
}
