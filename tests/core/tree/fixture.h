// A keyspace in memory for the tests of collections.
#ifndef BRUSIO_TESTS_CORE_TREE_FIXTURE_H
#define BRUSIO_TESTS_CORE_TREE_FIXTURE_H

#include "core/tree/collection.h"
#include "memory_source.h"

// Commits the current transaction, which must succeed.
void fixture_commit(struct memory_source *source);
// Fails the test unless all collections are intact.
void fixture_verify(struct memory_source *source);
// Runs one step of the first system record that has this tag. Returns false if there is none.
bool fixture_step(struct memory_source *source, enum system_tag tag);
// Runs all background tasks that are due.
void fixture_run_due(struct memory_source *source);
// Opens a collection, which must not have another type.
struct tree *fixture_open(struct memory_source *source, const char *key, enum value_type type,
                          struct collection *out);

#endif
