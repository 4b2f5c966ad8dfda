#include "core/strong/storage/storage.h"

#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"

#include <stdlib.h>

enum err storage_init(struct storage *storage, const struct local_node *local,
                      const struct store *data)
{
    *storage = (struct storage){.local = local, .data = data};
    tail_init(&storage->tail, data);
    read_snapshots_init(&storage->snapshots, &storage->tail);
    list_init(&storage->key_counts);
    list_init(&storage->index_scans);
    buf_init(&storage->note, STORE_VALUE_BYTES_MAX);
    enum err error = expiries_init(&storage->expiries, data);
    return error == ERR_OK ? key_counts_load(storage) : error;
}

void storage_release(struct storage *storage)
{
    key_counts_release(storage);
    key_index_release(storage);
    free(storage->prefix_job);
    tail_release(&storage->tail);
    slot_pasts_release(&storage->pasts);
    buf_release(&storage->note);
}
