// A test fixture: one store in a temporary directory.
//
//     TEST_WITH(test_store_lmdb__keeps_what_it_reported, make_scratch, remove_scratch)
//
// make_scratch() only creates the directory. The test opens and closes the store.
#ifndef BRUSIO_TESTS_ADAPTER_SCRATCH_STORE_H
#define BRUSIO_TESTS_ADAPTER_SCRATCH_STORE_H

#include "scratch_directory.h"
#include "store_fixture.h"

extern struct scratch_directory scratch;
extern struct store_fixture fixture;
extern struct errmsg detail; // the error of the last open, if any

int make_scratch(void **state);
int remove_scratch(void **state);

// Runs `work` in a child process that then exits without cleanup, as in a crash. Returns its exit
// code.
int in_child(int (*work)(void));

// Scales a number of chunked values that fit into a store with 4 KiB pages to this machine. Larger
// pages keep the chunks in leaves, which may be only half full.
unsigned scale_to_page_size(unsigned values);

#endif
