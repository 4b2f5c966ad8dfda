// The one store of a test, in a scratch directory of its own.
//
//     TEST_WITH(test_store_lmdb__keeps_what_it_reported, make_scratch, remove_scratch)
//
// make_scratch() makes the directory and opens nothing; the test closes what it opens.
#ifndef BRUSIO_TESTS_ADAPTER_SCRATCH_STORE_H
#define BRUSIO_TESTS_ADAPTER_SCRATCH_STORE_H

#include "scratch_directory.h"
#include "store_fixture.h"

extern struct scratch_directory scratch;
extern struct store_fixture fixture;
extern struct errmsg detail; // of the last opening; empty before it

int make_scratch(void **state);
int remove_scratch(void **state);

// Runs `work` in a child process, which dies at once after it as by a signal; gives its exit code.
int in_child(int (*work)(void));

#endif
