#include "cli/keyfile/chunker.h"

// Limits on one chunk of an imported collection. The server writes a chunk in one transaction. The
// elements are unsorted, so each may change a different B+tree page, and these limits keep that
// transaction well below its size limit.
enum { CHUNK_ITEMS = 1024, CHUNK_BYTES = 256 << 10 };

void chunker_init(struct chunker *chunker, uint64_t series, chunker_visit *visit, void *context)
{
    *chunker = (struct chunker){.visit = visit, .context = context, .series = series};
    buf_init(&chunker->items, CHUNK_BYTES_MAX);
    buf_init(&chunker->chunk, CHUNK_BYTES_MAX);
}

void chunker_release(struct chunker *chunker)
{
    buf_release(&chunker->items);
    buf_release(&chunker->chunk);
}

void chunker_begin(struct chunker *chunker)
{
    chunker->position = chunker->item_count = 0;
    buf_clear(&chunker->items);
}

static enum err visit_chunk(struct chunker *chunker, bool is_last)
{
    const struct chunk_header header = {
        .is_last = is_last, .position = chunker->position, .series = chunker->series};
    buf_clear(&chunker->chunk);
    chunk_append_header(&chunker->chunk, &header);
    buf_append_slice(&chunker->chunk, buf_slice(&chunker->items));
    buf_clear(&chunker->items);
    chunker->position += chunker->item_count;
    chunker->item_count = 0;
    chunker->entry.value = buf_slice(&chunker->chunk);
    return chunker->visit(chunker->context, &chunker->entry);
}

enum err chunker_add(struct chunker *chunker, const struct chunk_item *item)
{
    bool is_full = chunker->item_count == CHUNK_ITEMS ||
                   chunker->items.length + item->key.length + item->value.length > CHUNK_BYTES;
    enum err error = is_full && chunker->item_count > 0 ? visit_chunk(chunker, false) : ERR_OK;
    chunk_append_item(&chunker->items, item);
    chunker->item_count++;
    return error;
}

enum err chunker_finish(struct chunker *chunker)
{
    return visit_chunk(chunker, true);
}
