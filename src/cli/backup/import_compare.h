// Compares the keys of an import's input with a keyspace, for `brusio import --compare`.
//
// It compares types, expiry times and contents. It ignores what may differ between a Redis primary
// and its replicas: the encoding of a HyperLogLog, idle consumers, and the times and counters of
// consumer groups. It keeps 8 bytes per key in memory.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_COMPARE_H
#define BRUSIO_CLI_BACKUP_IMPORT_COMPARE_H

#include "cli/keyfile/key_report.h"
#include "cli/session/session.h"
#include "model/snapshot_entry.h"

struct import_compare;

// Adds each difference to `report`. Both pointers are borrowed. With `has_inexact_times`, expiry
// times may differ by a second.
struct import_compare *import_compare_new(struct client *client, struct key_report *report,
                                          bool has_inexact_times);
void import_compare_free(struct import_compare *compare);

// Takes the input's next entry. `keyspace` is borrowed.
WARN_UNUSED enum err import_compare_add(struct import_compare *compare, const char *keyspace,
                                        const struct snapshot_entry *entry, struct errmsg *detail);

// Call this for each keyspace after the last entry. It finds the keys that the input lacks.
WARN_UNUSED enum err import_compare_finish(struct import_compare *compare, const char *keyspace,
                                           struct errmsg *detail);

#endif
