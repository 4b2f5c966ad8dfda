#include "core/space/queue_changes.h"

#include "core/space/queue_forecast.h"

enum err queue_changes_begin(struct space *space, struct queue_cursor *cursor)
{
    enum err error = queue_forecast_update(space);
    if (cursor->generation != space->queue.generation)
        cursor->position = 0;
    cursor->generation = space->queue.generation;
    knowledge_copy(&cursor->dots, &space->queue.dots);
    return error;
}

bool queue_changes_are_pending(const struct space *space, const struct queue_cursor *cursor)
{
    uint64_t position = cursor->generation == space->queue.generation ? cursor->position : 0;
    return write_queue_after(&space->queue, position) != NULL || queue_forecast_is_due(space);
}

const struct queued_part *queue_changes_next(const struct space *space, struct queue_cursor *cursor)
{
    for (const struct queued_write *write = write_queue_after(&space->queue, cursor->position);
         write != NULL; write = queued_write_next(write)) {
        uint64_t start = write->position - write->count;
        if (cursor->position < start)
            cursor->position = start;
        while (cursor->position < write->position) {
            const struct queued_part *part = &write->parts[cursor->position++ - start];
            if (part->key->parts.previous == &part->link)
                return part;
        }
    }
    return NULL;
}
