// Reads keys through /v1/values, as the entries of a backup (model/snapshot_entry.h).
#ifndef BRUSIO_CLI_CLIENT_VALUES_H
#define BRUSIO_CLI_CLIENT_VALUES_H

#include "cli/client/client.h"

// The most keys that the server accepts in one GET /v1/values request.
enum { VALUES_KEYS_MAX = 128 };

// The type of an entry that stands for a collection, which must be read with values_read_page.
enum { VALUES_TYPE_OMITTED = 255 };

// Reads the values of one or more keys from the front of `keys`, and advances `keys` past them. The
// keys are encoded by buf_append_counted. `entries` must be empty, and receives the entries (see
// snapshot_entry_append) of each key that exists, or one of type VALUES_TYPE_OMITTED. After an
// error, `keys` and `entries` are unchanged. Returns ERR_NOT_FOUND if the keyspace is missing.
WARN_UNUSED enum err values_read(struct client *client, const char *keyspace, struct cursor *keys,
                                 struct buf *entries, struct errmsg *detail);

// Reads one page of a key of any type and length in a strong keyspace, and appends its entries to
// `entries`. `cursor` is empty for the first page, and is empty again after the last. Returns
// ERR_MISMATCH if the key has changed since the first page.
WARN_UNUSED enum err values_read_page(struct client *client, const char *keyspace, struct slice key,
                                      struct buf *cursor, struct buf *entries,
                                      struct errmsg *detail);

#endif
